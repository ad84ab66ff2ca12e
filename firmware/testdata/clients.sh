# Functions that use a node on the default ports through the clients of all three protocols. The caller provides a
# private network namespace, and sets $node to the node's process and $log to the file with its output.

# await repeats a command until it succeeds, for up to two minutes.
await() {
	tries=0
	until why=$("$@" 2>&1); do
		tries=$((tries + 1))
		if [ $tries = 600 ] || ! kill -0 "$node"; then
			echo "$*: $why"
			cat "$log"
			exit 1
		fi
		sleep 0.2
	done
}

# prints TEXT COMMAND... fails unless the command prints exactly that text.
prints() {
	want=$1
	shift
	got=$("$@")
	[ "$got" = "$want" ] || { echo "$* prints '$got', want '$want'" && exit 1; }
}

query() { mysql --no-defaults --batch --skip-column-names ${mysql_address:---host=127.0.0.1} --user=root --execute="$1"; }

listening() {
	await query 'DO 1'
	await prints PONG redis-cli ping
}

# write stores something through each protocol, and reads it back.
write() {
	listening
	folder=$(mktemp -d)
	printf 'by memcache' >"$folder/first"
	memccp --servers=127.0.0.1 "$folder/first"
	rm -r "$folder"
	prints 2 redis-cli zadd ranks 1.5 low 2.5 high
	prints OK redis-cli eval 'return redis.call("set", KEYS[1], "by " .. ARGV[1])' 1 second Redis
	query "CREATE DATABASE shop; USE shop; CREATE TABLE t (id INT PRIMARY KEY AUTO_INCREMENT, name VARCHAR(20), KEY (name)) ENGINE=InnoDB;
		INSERT INTO t (name) VALUES ('a'), ('B');
		$(for _ in $(seq 10); do echo 'INSERT INTO t (name) SELECT name FROM t;'; done)
		BEGIN; DELETE FROM t; ROLLBACK"
	check
}

# check reads what write has stored.
check() {
	listening
	prints 'by Redis' memccat --servers=127.0.0.1 second
	prints 'by memcache' redis-cli get first
	prints 2.5 redis-cli zscore ranks high
	prints 1024 query "SELECT COUNT(*) FROM shop.t WHERE name = 'b'"
	prints 'by Redis' query "SELECT value FROM panda.items WHERE \`key\` = 'second'"
}

# compute checks results that change if the compiler fuses a multiplication with an addition, as it may on arm64.
compute() {
	prints '2.25 1.6e19 0.2914567944778671' query "SELECT CONCAT_WS(' ', POW(-1.5, 2), POW(4e9, 2), ATAN(0.3))"
	prints 2 redis-cli geoadd cities 13.361389 38.115556 Palermo -3.70325 40.4167 Madrid
	prints Palermo redis-cli geosearch cities frommember Palermo byradius 0 m
	redis-cli geopos cities Madrid | grep -x 40.41670046528100357
}
