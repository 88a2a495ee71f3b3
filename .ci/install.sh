# shellcheck shell=bash
# Installers that the scripts in .ci/steps share.

# install_conda FOLDER PACKAGE...
install_conda() {
	local folder=$1
	shift
	if [ ! -f "$folder/installed" ] || [ "$(<"$folder/installed")" != "$*" ]; then
		rm -rf "$folder"
		micromamba create --yes --quiet --prefix "$folder" --channel conda-forge "$@"
		echo "$*" >"$folder/installed"
	fi
}

# install_npm FOLDER
install_npm() {
	if [ "$1/package-lock.json" -nt "$1/node_modules/.package-lock.json" ]; then
		npm ci --prefix "$1" --ignore-scripts --no-audit --no-fund
		# A dependency of eslint ships Go code, which ./... would take for ours.
		find "$1/node_modules" -name '*.go' -delete
	fi
}

# install_postgres sets LOCKSIM_POSTGRES to the binaries of PostgreSQL 18, unless it is set, and removes them at exit.
install_postgres() {
	if [ -z "${LOCKSIM_POSTGRES:-}" ]; then
		# Under root the server runs as nobody, who cannot read root's cache folder.
		postgres_folder=$(mktemp -d /tmp/locksim-ci-XXXXXX)
		trap 'rm -rf "$postgres_folder"' EXIT
		chmod 755 "$postgres_folder"
		install_conda "$postgres_folder/postgres" postgresql=18
		export LOCKSIM_POSTGRES=$postgres_folder/postgres/bin
	fi
}
