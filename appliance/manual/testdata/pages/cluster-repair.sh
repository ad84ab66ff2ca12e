needs redis-cli mysql
address 10.0.0.1
host b 10.0.0.2
host c 10.0.0.3
host d 10.0.0.4

serve() {
	spawn panda serve --data panda-data --mysql --cluster-listen "10.0.0.$1:21211"
	listening 8088
}
crash() { signal=KILL status=137 stop "$1"; }
intact() { await prints $'3\t6' query 'SELECT COUNT(*), SUM(i) FROM shop.t'; }

serve 1
first=$started
await query 'SELECT 1'
panda cluster init --mysql
on b serve 2
second=$started
on b panda cluster join --wait 10.0.0.1:21211 "$(panda cluster token)"
on c serve 3
on c panda cluster join --wait 10.0.0.1:21211 "$(panda cluster token)"
query 'SET GLOBAL innodb_file_per_table = ON; CREATE DATABASE shop; CREATE TABLE shop.t (i INT PRIMARY KEY); INSERT INTO shop.t VALUES (1), (2), (3)'
prints OK redis-cli set greeting hello
panda cluster slots --check

block 'panda cluster status'
crash $started
await shows 'down|dead' panda cluster status
run

block 'panda cluster replace'
on d serve 4
fourth=$started
fill TOKEN "$(panda cluster token)"
on d run
on d prints hello redis-cli get greeting
on d intact

block 'panda cluster slots --check'
stop $second
on b bash -ec 'file=$(find panda-data -path "*/shard-0-*/data/shop/t.ibd"); printf damage | dd of="$file" bs=1 seek=$((3 * 16384 + 200)) conv=notrunc'
on b serve 2
second=$started
on b intact
status=1 run
await panda cluster slots --check
on b bash -ec 'cp -R "$(find panda-data -type d -name replaced)" old; rm old/panda-replica'
on b shows '^\| shop' panda sql old -e 'SHOW DATABASES'

block 'panda cluster repair-mysql'
status=1 on b run 1
on b run 2
intact
await panda cluster slots --check

# A shard loses its majority, and the cluster keeps its voters.
for job in $second $fourth; do crash $job; done
for node in b d; do on $node bash -ec 'rm -r "$(dirname "$(find panda-data -name disk.json)")"'; done
on b serve 2
second=$started
on d serve 4
fourth=$started
await shows 'force' panda cluster recover-mysql
panda cluster recover-mysql --force
on d intact
await panda cluster slots --check

block 'panda cluster leave --force'
for job in $second $fourth; do crash $job; done
await bash -c '[ "$(panda cluster status | grep -c "down for")" = 2 ]'
run
intact
query 'INSERT INTO shop.t VALUES (4)'
stop $first
