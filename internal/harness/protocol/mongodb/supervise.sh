# shellcheck shell=sh
# Usage: supervise.sh BINDIR FOLDER [SERVER OPTION]...
#
# Runs a new server in FOLDER until standard input ends, then removes FOLDER.
# The input also ends when the simulator is killed, so nothing is left behind.
bin=$1 folder=$2
shift 2
trap 'rm -rf "$folder"' EXIT
trap '' PIPE

cd "$folder" && mkdir data || exit
"$bin/mongod" --dbpath data "$@" >&2 &
server=$!
exec 2>/dev/null # Standard error now ends when the server does.

read -r _
kill -KILL "$server"
wait
