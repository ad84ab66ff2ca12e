needs mysql "$PEERS/mysql-5.7/complete"
address 10.0.0.1
host old 10.0.0.2
host panda 10.0.0.3
name_address 10.0.0.3 master
name_address 10.0.0.2 slave
mysql8_clients

# serve [OPTION...] starts panda mysqld on the host panda, with a new directory.
serve() {
	on panda sh -c 'rm -rf /var/lib/mysql; install -d -o nobody /var/lib/mysql'
	on panda spawn panda mysqld --defaults-file=/etc/my.cnf --datadir=/var/lib/mysql --user=nobody "$@"
	on panda await query 'SELECT 1'
}
# admit HOST lets root log in there from this host.
admit() { on "$1" query "SET sql_log_bin = 0; CREATE USER root@10.0.0.1; GRANT ALL ON *.* TO root@10.0.0.1 WITH GRANT OPTION" -h 127.0.0.1 "${@:2}"; }
count() { query 'SELECT COUNT(*) FROM shop.orders' -h "$1"; }

block 'server-id = 1'
mapfile -t options < <(text | tail -n +2)
on old install_mysql 5.5 "${options[@]}" skip-name-resolve
{ text | sed 's/server-id = 1/server-id = 2/'; echo read-only; } | on panda tee /etc/my.cnf >/dev/null
serve
admit old
admit panda
shop | mysql -h old

block 'START SLAVE; SHOW SLAVE STATUS'
create_account=$(text 1)
PATH=$PEERS/mysql-5.7/bin:$PATH run # later versions of mysqldump cannot dump MySQL 5.5
query 'DELETE FROM shop.orders WHERE id > 4000' -h old
await prints 4000 count panda

# The example of MySQL 8.4 runs on two further hosts.
host cluster 10.0.0.4
host mysql8 10.0.0.5
on mysql8 install_mysql 8.4 gtid_mode=ON enforce_gtid_consistency=ON server-id=2
on mysql8 mysql -e "SET sql_log_bin = 0; CREATE USER root@10.0.0.1; GRANT ALL ON *.* TO root@10.0.0.1"

block 'OFF_PERMISSIVE'
on cluster spawn panda serve --data panda-data --mysql --mysql-version 8.4 --mysql-listen '*' --mysql-binary-log
on cluster await panda sql -e 'CREATE USER root@10.0.0.1; GRANT ALL ON *.* TO root@10.0.0.1 WITH GRANT OPTION'
text | mysql -h cluster
shop | mysql -h cluster
sed 's/-h old/-h cluster/; s/repl@/second@/g' <<<"$create_account" | sh -e # it must also work under 8.4

block 'SOURCE_AUTO_POSITION'
fill '-h source' '-h cluster'
fill "'source'" "'cluster'"
fill '-h replica' '-h mysql8'
run
query 'DELETE FROM shop.orders WHERE id > 8' -h cluster
await prints 8 count mysql8

block 'MASTER_POS_WAIT'
switch_back=$(text 3 | sed 's/-h panda/-h old/; s/RESET SLAVE ALL/RESET SLAVE/')
run 1
tail -n 1 $out | read -r file position _
fill "'mysql-bin.000042', 107" "'$file', $position"
run 2
expect '^[0-9]+$'
run 3
tail -n 1 $out | read -r file position _
query 'DELETE FROM shop.orders WHERE id > 3000' -h panda

block 'MASTER_LOG_POS=107'
fill "'mysql-bin.000001', MASTER_LOG_POS=107" "'$file', MASTER_LOG_POS=$position"
run
await prints 3000 count old

# The old server takes over, and then follows panda again.
query 'SET sql_log_bin = 0; GRANT SELECT, REPLICATION CLIENT ON *.* TO mover' -h old
verify=(panda import --verify --from mysql://root@panda/shop --to mysql://mover@old)
refused "GRANT SUPER ON \*\.\* TO .mover" "${verify[@]}"
query 'SET sql_log_bin = 0; GRANT SUPER ON *.* TO mover' -h old
"${verify[@]}"
sh -ec "$switch_back"
prints 0 query 'SELECT @@read_only' -h old
followed="'$file', MASTER_LOG_POS=$position"
query 'SHOW MASTER STATUS' -h panda | read -r file position _
fill "$followed" "'$file', MASTER_LOG_POS=$position"
run 2

block 'rpl_semi_sync_master_enabled'
# This MySQL has no plugin files, so the slave is a second panda on its directory.
on old systemctl stop mysql
on old spawn panda mysqld
await count slave
run
await prints $'Rpl_semi_sync_master_clients\t1' query "SHOW STATUS LIKE 'Rpl_semi_sync_master_clients'" -h master
query 'DELETE FROM shop.orders WHERE id > 2000' -h master
prints $'Rpl_semi_sync_master_yes_tx\t1' query "SHOW STATUS LIKE 'Rpl_semi_sync_master_yes_tx'" -h master
