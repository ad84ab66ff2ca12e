# Serves all three protocols in a new directory, and checks that the data survives a stop and a kill.
# The caller provides a private network namespace.
#
#     serve.sh DIRECTORY PANDA...
. testdata/clients.sh
ip link set lo up
cd "$1"
shift
log=$PWD/log
start() {
	"$@" serve --config /dev/null --data data --mysql --set persist.fsync=always >>"$log" 2>&1 &
	node=$!
}

start "$@"
write
compute
"$@" status >/dev/null
kill -KILL "$node"
wait "$node" || true

start "$@"
check
kill "$node"
wait "$node"

start "$@"
check
kill "$node"
wait "$node"
