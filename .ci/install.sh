# shellcheck shell=bash
# Installers and linters that the scripts in .ci/steps share. Each server and interpreter is installed once, in $cache.

repository=$PWD
node_guest=internal/harness/guest/node
python_guest=internal/harness/guest/python
cache=${XDG_CACHE_HOME:-$HOME/.cache}/locksim-ci
if [ "$EUID" -eq 0 ]; then
	# Under root the database servers run as nobody, who cannot read root's home.
	cache=/var/cache/locksim-ci
fi
mkdir -p "$cache"
chmod 755 "$cache"

# exclusively NAME COMMAND... waits for the other steps that run a command under that name.
exclusively() (
	flock 9
	"${@:2}" 9>&-
) 9>"$cache/${1//\//_}.lock"

# provide FOLDER CONTENT COMMAND... fills the folder by running the command, unless it already has that content.
provide() { exclusively "$1" refill "$@"; }

refill() {
	if [ ! -f "$1/installed" ] || [ "$(<"$1/installed")" != "$2" ]; then
		rm -rf "$1"
		"${@:3}"
		echo "$2" >"$1/installed"
	fi
}

# install_debian PACKAGE...
install_debian() {
	if [ "$(dpkg-query -W -f '${db:Status-Status}\n' "$@" 2>&1 | sort -u)" != installed ]; then
		exclusively apt apt-get update -qq
		# dpkg would otherwise wait for the disk after each file.
		DEBIAN_FRONTEND=noninteractive exclusively apt apt-get install -y -qq --no-install-recommends \
			-o Dpkg::Options::=--force-unsafe-io "$@" >/dev/null
	fi
}

# install_conda NAME PACKAGE... installs into $cache/NAME.
install_conda() { provide "$cache/$1" "${*:2}" create_conda "$cache/$1" "${@:2}"; }

create_conda() { exclusively conda micromamba create --yes --quiet --prefix "$1" --channel conda-forge "${@:2}"; }

# install_venv NAME PYTHON [REQUIREMENT]... makes $cache/NAME a virtual environment with only these packages.
install_venv() {
	provide "$cache/$1" "${*:2}" create_venv "$cache/$1" "${@:2}"
}

create_venv() {
	"$2" -m venv --without-pip "$1"
	if [ $# -gt 2 ]; then
		"$2" -m pip --python "$1/bin/python" install --quiet --disable-pip-version-check "${@:3}"
	fi
}

# install_npm FOLDER
install_npm() { exclusively "$(realpath "$1")" update_node_modules "$1"; }

update_node_modules() {
	if [ "$1/package-lock.json" -nt "$1/node_modules/.package-lock.json" ]; then
		npm ci --prefix "$1" --ignore-scripts --no-audit --no-fund
		# A dependency of eslint ships Go code, which ./... would take for ours.
		find "$1/node_modules" -name '*.go' -delete
	fi
}

# generate_prisma NPM_FOLDER SCHEMA
generate_prisma() {
	# Generating a client needs no engine, but Prisma would download one unless it is named.
	CHECKPOINT_DISABLE=1 PRISMA_SCHEMA_ENGINE_BINARY=/bin/false "$1/node_modules/.bin/prisma" generate --no-hints --schema "$2" >/dev/null
}

# maven ARGUMENT... is mvn for short builds, which end before the optimizing compiler pays off.
# Two builds must not download into Maven's local repository at once.
maven() {
	MAVEN_OPTS="-XX:TieredStopAtLevel=1 -XX:+UseSerialGC ${MAVEN_OPTS:-}" exclusively maven mvn --quiet --batch-mode "$@" </dev/null
}

# install_python_with NAME 'CONDA_PACKAGE...' REQUIREMENT... installs into $cache/NAME.
install_python_with() { provide "$cache/$1" "${*:2}" create_python "$cache/$1" "${@:2}"; }

create_python() {
	local packages
	read -ra packages <<<"$2"
	create_conda "$1" pip "${packages[@]}"
	"$1/bin/python" -m pip install --quiet --disable-pip-version-check --root-user-action ignore "${@:3}"
}

# install_newest puts the newest Node.js and Python, with their linters, first in PATH.
install_newest() {
	install_python_with newest python=3.15 ruff==0.17.8 mypy==2.5.0 \
		redis==8.2.1 hiredis==3.5.0 requests==2.34.2 pg8000==1.31.8 psycopg2-binary==2.9.13
	exclusively node link_node "$cache/newest/bin/node"
	PATH=$cache/newest/bin:$PATH
}

# link_node LINK takes Node.js from PATH, because conda-forge builds it without Temporal.
link_node() {
	if [[ $(node --version) != v26.* ]]; then
		echo "want Node.js 26 in PATH, not $(node --version)" >&2
		return 1
	fi
	if [ ! -e "$1" ]; then
		ln -sf "$(node --print process.execPath)" "$1"
	fi
}

# install_oldest fills $cache/oldest with the oldest interpreters that a program under test may use.
# It lacks hiredis, so that both of redis-py's parsers are tested.
install_oldest() { install_python_with oldest 'nodejs=20 python=3.10' redis==8.1.0 requests==2.34.2; }

# install_redis fills $cache/redis with a newer server than Debian's.
install_redis() { install_conda redis redis-server=8.8.0; }

# install_postgres sets LOCKSIM_POSTGRES to the binaries of PostgreSQL 18, unless it is set.
install_postgres() {
	if [ -z "${LOCKSIM_POSTGRES:-}" ]; then
		install_conda postgres postgresql=18
		export LOCKSIM_POSTGRES=$cache/postgres/bin
	fi
}

# install_mysql sets LOCKSIM_MYSQL to the binaries of MySQL 8.4, unless it is set.
install_mysql() {
	if [ -z "${LOCKSIM_MYSQL:-}" ]; then
		install_conda mysql mysql-server=8.4
		export LOCKSIM_MYSQL=$cache/mysql/bin
	fi
}

# install_mongodb sets LOCKSIM_MONGODB to the binaries of MongoDB 8.0, unless it is set.
install_mongodb() {
	if [ -z "${LOCKSIM_MONGODB:-}" ]; then
		install_conda mongodb mongodb=8.0
		export LOCKSIM_MONGODB=$cache/mongodb/bin
	fi
}

# run_suite ARGUMENT... is go test for a suite that runs programs. A test binary does not know its version of wazero,
# and without it would compile each Go program again instead of sharing simrun's cache.
run_suite() {
	local wazero=github.com/tetratelabs/wazero version
	version=$(go -C "$repository" list -m -f '{{.Version}}' $wazero)
	go test -count=1 -timeout 50m -ldflags "-X $wazero/internal/version.version=$version" "$@"
}

# lint_go PACKAGE... works in any module of the repository.
# It always has the build tags of all suites: for each other list, go vet would analyze every dependency again.
lint_go() {
	local tags
	tags=$(<"$repository/.ci/tags")
	GOGC=off GOMEMLIMIT=1GiB go vet -tags "$tags" "$@"
	"$(go -C "$repository" tool -n staticcheck)" -tags "$tags" "$@"
}

# lint_module FOLDER
lint_module() (
	cd "$1"
	go mod tidy -diff
	lint_go ./...
)

# lint_js PATH... and the linters below need install_newest.
lint_js() {
	install_npm $node_guest
	$node_guest/node_modules/.bin/eslint --config $node_guest/eslint.config.cjs "$@"
}

# lint_python PATH...
lint_python() {
	ruff check --no-cache --config $python_guest/pyproject.toml "$@"
	ruff format --no-cache --diff --config $python_guest/pyproject.toml "$@"
}

# check_python_types [FLAG]... PATH...
check_python_types() { exclusively mypy mypy --cache-dir "$cache/mypy" --config-file $python_guest/pyproject.toml "$@"; }
