#!/bin/sh
# Starts a cluster of three nodes on this machine in a temporary folder, and runs it until Ctrl-C.
# `make cluster` calls this script as: try.sh PANDA PORT NODEPORT [REDISPORT [MYSQLPORT]]
# Each port argument is the first port of a range, for clients or for the nodes.
set -eu
panda=$1 port=$2 nodes=$3 redis=${4:-} mysql=${5:-}
[ "$(uname)" = Linux ] || mysql= # only on Linux can a node verify that a command comes from its own user
folder=$(mktemp -d "${TMPDIR:-/tmp}/panda-cluster.XXXXXX")
pids=
end() {
	trap - INT TERM EXIT
	for pid in $pids; do kill "$pid" 2>/dev/null || true; done
	wait
	rm -rf "$folder"
}
trap end EXIT
trap 'exit 0' INT TERM

# A node's admin port is the third of its ports.
admin() { echo "127.0.0.1:$((nodes + 10 * $1 + 2))"; }

for i in 0 1 2; do
	"$panda" serve --port $((port + i)) --redis-listen "${redis:+127.0.0.1:$((redis + i))}" --admin "$(admin $i)" --cluster-listen "127.0.0.1:$((nodes + 10 * i))" \
		${mysql:+--mysql-datadir "$folder/node$((i + 1))/own" --mysql-listen "127.0.0.1:$((mysql + i))" --mysql-read-listen "127.0.0.1:$((mysql + 10 + i))"} \
		--cluster-dir "$folder/node$((i + 1))" --set cluster.host="host$((i + 1))" 2>"$folder/node$((i + 1)).log" &
	pids="$pids $!"
done
for i in 0 1 2; do
	tries=0
	until "$panda" cluster status --at "$(admin $i)" >/dev/null 2>&1; do
		tries=$((tries + 1))
		if [ $tries = 300 ] || ! kill -0 $pids 2>/dev/null; then cat "$folder"/*.log >&2; exit 1; fi # a port is in use, or the machine is very busy
		sleep 0.1
	done
done
"$panda" cluster init ${mysql:+--mysql} --at "$(admin 0)"
for i in 1 2; do
	"$panda" cluster join --wait --at "$(admin $i)" "127.0.0.1:$nodes" "$("$panda" cluster token --at "$(admin 0)")"
done
set -- $pids
cat <<TEXT
Three nodes serve memcache on 127.0.0.1, ports $port, $((port + 1)) and $((port + 2)). Each node serves all keys:

  printf 'set key 0 0 5\r\nhello\r\nquit\r\n' | nc 127.0.0.1 $port
  printf 'get key\r\nquit\r\n' | nc 127.0.0.1 $((port + 2))
  $panda cluster status --at $(admin 0)

${redis:+  redis-cli -c -p $redis set key hello

}${mysql:+They serve MySQL on ports $mysql, $((mysql + 1)) and $((mysql + 2)), and read-only on $((mysql + 10)) to $((mysql + 12)). A commit survives the loss of the leader:

  mysql -h 127.0.0.1 -P $mysql -u root -e 'CREATE DATABASE shop; CREATE TABLE shop.t (n INT); INSERT shop.t VALUES (1)'
  kill -9 $1    # node 1, which leads at first; nodes 2 and 3 are $2 and $3
  mysql -h 127.0.0.1 -P $((mysql + 1)) -u root -e 'SELECT * FROM shop.t'

}To add a fourth node:

  $panda serve --port $((port + 3)) --redis-listen '' --admin $(admin 3) --cluster-listen 127.0.0.1:$((nodes + 30)) \\
    --cluster-dir $folder/node4 --set cluster.host=host4 &
  $panda cluster join --at $(admin 3) 127.0.0.1:$nodes \$($panda cluster token --at $(admin 0))

Logs are in $folder. Ctrl-C stops the three nodes and removes the folder.
TEXT
wait
