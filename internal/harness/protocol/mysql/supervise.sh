# shellcheck shell=sh
# Usage: supervise.sh BINDIR FOLDER [SERVER OPTION]...
#
# Runs a new server in FOLDER until standard input ends, then removes FOLDER.
# The input also ends when the simulator is killed, so nothing is left behind.
bin=$1 folder=$2
shift 2
trap 'rm -rf "$folder"' EXIT
trap '' PIPE

case $("$bin/mysqld" --no-defaults --version) in
*MariaDB*)
	echo "This is MariaDB, which does not show its locks as MySQL does. Install MySQL 8.4 or later, and set LOCKSIM_MYSQL." >&2
	exit 1
	;;
esac
set -- --no-defaults --datadir="$folder/data" --tmpdir="$folder" --plugin-dir="$folder" "$@"
if [ ! -d "$folder/data" ]; then
	"$bin/mysqld" "$@" --initialize-insecure || exit
	cp -R "$folder/data" "$folder/pristine" || exit
fi
LD_PRELOAD="$folder/step.so" LOCKSIM_CONTROL="$folder/control" "$bin/mysqld" "$@" --socket="$folder/socket" &
server=$!
exec 2>/dev/null # Standard error now ends when the server does.

read -r _
kill -KILL "$server"
wait
