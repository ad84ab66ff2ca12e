needs redis-server
install_package

block '--add /usr/bin/redis-server'
systemctl start redis-server
redis-cli hset user:1 name Ada
run
expect 'redis_build_id:panda-'
prints Ada redis-cli hget user:1 name
redis-cli hset user:1 name Grace
panda upgrade
systemctl restart redis-server # systemd must wait for the new process's dump
prints Grace redis-cli hget user:1 name

block '--remove /usr/bin/redis-server'
run
shows 'redis_build_id:[0-9a-f]+$' redis-cli info server
prints Grace redis-cli hget user:1 name
systemctl stop redis-server

block '--pause 30s'
address 10.0.0.1
host old 10.0.0.5
on old spawn redis-server --protected-mode no --repl-diskless-sync-delay 0
await prints OK redis-cli -h old set session copied ex 1000
systemctl start panda
start
await prints copied redis-cli get session
redis-cli -h old rpush queue followed
await prints followed redis-cli lindex queue 0
stop
expect 'ACL users.* not copied'
refused 'pass --overwrite.*FLUSHALL.*memcache items' panda import --from redis://old --once
shows '^(9[0-9][0-9]|1000)$' redis-cli ttl session
status=0; timeout 1 redis-cli -h old set late write || status=$?
[ $status = 124 ] # the source is paused
unset status
redis-cli -h old client unpause

redis-cli flushall
start
await prints copied redis-cli get session
signal=KILL status=137 stop
shows '^[0-9]{10}$' redis-cli ttl session

block '--restore-expiry'
run
shows '^9[0-9][0-9]$' redis-cli ttl session

block '--from dump.rdb'
redis-cli -h old --rdb dump.rdb
panda secure >/dev/null
systemctl restart panda
run
prints copied env REDISCLI_AUTH="$(</etc/panda/panda.d/redis-password)" redis-cli --tls --cacert /etc/panda/panda.d/ca.pem get session
systemctl stop panda

block 'replicaof 127.0.0.1 6379'
systemctl start redis-server
start 1
listening 6380
run 2
await shows master_link_status:up redis-cli -p 6380 info replication
run 3-4
prints Grace redis-cli -p 6380 hget user:1 name

block 'replicaof 127.0.0.1 6380'
run
redis-cli -p 6380 hset user:1 name Edsger
await prints Edsger redis-cli -p 6379 hget user:1 name
stop
