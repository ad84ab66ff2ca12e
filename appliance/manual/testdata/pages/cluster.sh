needs redis-cli mysql
address 10.0.0.1
host b 10.0.0.2
host c 10.0.0.3
host d 10.0.0.4

block 'panda serve --data'
start
first=$started
fill 10.0.0.1 10.0.0.2
on b start
second=$started
fill 10.0.0.2 10.0.0.3
on c start
third=$started
for node in '' b c; do on "$node" await query 'SELECT 1'; done
query 'CREATE DATABASE earlier; CREATE TABLE earlier.t (i INT PRIMARY KEY); INSERT INTO earlier.t VALUES (7)'

block 'panda cluster init --mysql'
run
token=$(tail -n 1 $out)
next=$(panda cluster token)

block 'panda cluster join --wait'
fill TOKEN "$token"
on b run
fill "$token" "$next"
on c run

block 'redis-cli set greeting'
on b run
on c prints hello redis-cli get greeting
on c prints shop query "SHOW DATABASES LIKE 'shop'"
on c prints 7 query 'SELECT i FROM earlier.t'

# The fourth node is the packaged service.
on d install_package
on d set_setting persist mode '"log"'
on d set_setting mysql enabled true
on d set_setting cluster listen '"10.0.0.4:21211"'
on d set_setting memcache listen '["localhost", "10.0.0.4"]'
on d set_setting redis listen '["localhost", "10.0.0.4"]'
on d systemctl start panda
on d panda cluster join --wait 10.0.0.1:21211 "$(panda cluster token)"
on d await prints hello redis-cli get greeting
on d await shows '^7$' panda sql -e 'SELECT i FROM earlier.t' --format csv
await shows '10\.0\.0\.4\|10\.0\.0\.4\|11211' memcache 'config get cluster'
shows '10\.0\.0\.4:11211' panda cluster status
for command in 'drain --wait 4' 'resume --wait 4' 'copies --wait 3' nodes slots hints keys; do
	panda cluster $command >/dev/null
done

block 'panda cluster leave --wait'
on d run
on d await prints '' redis-cli get greeting # the node forwards requests until its gossip has ended
prints hello redis-cli get greeting

# A second cluster, on the host that has left.
block 'panda cluster init --one-owner'
on d systemctl stop panda
on d spawn panda serve --data queue --cluster-listen 10.0.0.4:21211
on d listening 8088
on d run
on d await prints OK redis-cli mset a 1 b 2
stop

block 'sentinel_listen'
text | on d tee sentinel.toml
on d spawn panda serve --config sentinel.toml --data queue --cluster-listen 10.0.0.4:21211 --redis-listen localhost,10.0.0.4
on d await prints $'10.0.0.4\n6379' redis-cli -p 26379 sentinel get-master-addr-by-name mymaster
stop

block 'panda cluster spread'
query 'CREATE DATABASE tenant_1; CREATE TABLE tenant_1.t (i INT PRIMARY KEY); INSERT INTO tenant_1.t VALUES (8)'
run 1
run 2
expect '[1-9]'
on c prints 8 query 'SELECT i FROM tenant_1.t'
on c refused 1235 query 'SELECT * FROM tenant_1.t, earlier.t'
for job in $third $second $first; do stop $job; done
