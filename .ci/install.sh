# shellcheck shell=bash
# Installers that the scripts in .ci/steps share.

# exclusively NAME COMMAND... waits for the other steps that run a command under that name.
exclusively() {
	flock "${TMPDIR:-/tmp}/locksim-ci-$1.lock" "${@:2}"
}

# install_debian PACKAGE...
install_debian() {
	if [ "$(dpkg-query -W -f '${db:Status-Status}\n' "$@" 2>&1 | sort -u)" != installed ]; then
		exclusively apt apt-get update -qq
		DEBIAN_FRONTEND=noninteractive exclusively apt apt-get install -y -qq --no-install-recommends "$@" >/dev/null
	fi
}

# install_conda FOLDER PACKAGE...
install_conda() {
	local folder=$1
	shift
	if [ ! -f "$folder/installed" ] || [ "$(<"$folder/installed")" != "$*" ]; then
		rm -rf "$folder"
		exclusively conda micromamba create --yes --quiet --prefix "$folder" --channel conda-forge "$@"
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
