# shellcheck shell=sh
# Usage: supervise.sh BINDIR FOLDER [SERVER OPTION]...
#
# Runs a new cluster in FOLDER until standard input ends, then removes FOLDER.
# The input also ends when the simulator is killed, so nothing is left behind.
bin=$1 folder=$2
shift 2
trap 'rm -rf "$folder"' EXIT
trap '' PIPE

if [ ! -d "$folder/data" ]; then
	"$bin/initdb" -D "$folder/data" --no-sync --auth=trust --username=postgres --encoding=UTF8 --no-locale >/dev/null || exit
	cp -R "$folder/data" "$folder/pristine" || exit
fi
if [ "$(cat "$folder/data/PG_VERSION")" -ge 18 ]; then
	set -- "$@" --io_method=sync
fi
LD_PRELOAD="$folder/step.so" LOCKSIM_CONTROL="$folder/control" "$bin/postgres" -D "$folder/data" -k "$folder" "$@" &
server=$!
exec 2>/dev/null # Standard error now ends when the server does.

read -r _
kill -QUIT "$server"
kill -TERM "$server" # A server that has only just started ignores SIGQUIT.
wait
