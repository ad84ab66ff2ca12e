address 10.0.0.1 panda
host db1 10.0.0.2
host old 10.0.0.3
on db1 install_mysql 8.4
on old install_mysql 5.5 log-bin=/var/log/mysql/mysql-bin server-id=1 binlog_format=ROW
install_package
source8() { on db1 query "$1" -h localhost; }
shop | on db1 mysql
shop | on old mysql

block 'CREATE USER mover'
text | on db1 mysql
text | on old mysql

block 'mysql.toml'
run

# import runs the selected block against the host $1, through a change that is replicated, to the switch-over.
import() {
	converse 1
	answer '[Pp]assword' 'secret\n'
	await prints 4096 sql 'SELECT COUNT(*) FROM shop.log'
	await shows ',Yes,Yes,' sql 'SHOW REPLICA STATUS'
	await shows 's behind' cat $log
	prints 0 grep -c 'stopped or disconnected' $log
	on "$1" mysql -e 'DELETE FROM shop.orders WHERE id > 4000'
	await prints 4000 sql 'SELECT COUNT(*) FROM shop.orders'
	panda import --verify --from "mysql://mover@$1" --from-auth-file <(echo mover:secret) --to mysql+unix://root@/run/panda/mysql.sock
	answer '' '\003'
	finish
	prints '' sql 'SHOW REPLICA STATUS'
}

block 'sudo panda import'
fill @db1 @old
import old
expect 'WARNING: switching back by replication is not possible'
prints 0 grep -c 'the source can follow' $out
sql "$(grep -o 'DROP USER .*;' $out)"
prints root@localhost sql "SELECT CONCAT(user, '@', host) FROM mysql.user WHERE user IN ('', 'root')"
sql 'DROP DATABASE shop; DROP USER mover'
fill @old @db1
import db1
prints 0 grep -c WARNING $out
position=$(grep -oE "LOG_FILE ?= ?'[^']+', \w+_LOG_POS ?= ?[0-9]+" $out)

block 'CHANGE REPLICATION SOURCE'
echo 'mysql.listen = ["*"]' >/etc/panda/panda.d/listen.toml
systemctl restart panda
sql 'DELETE FROM shop.orders WHERE id > 3000'
fill "LOG_FILE='mysql-bin.000001', SOURCE_LOG_POS=1234" "$position"
text | on db1 mysql
await prints 3000 source8 'SELECT COUNT(*) FROM shop.orders'

block 'RESET REPLICA ALL'
sql 'GRANT REPLICATION_SLAVE_ADMIN ON *.* TO mover'
await shows REPLICATION_SLAVE_ADMIN source8 'SHOW GRANTS FOR mover'
panda import --verify --from mysql://mover@panda --from-auth-file <(echo mover:secret) --to mysql://mover@db1 --to-auth-file <(echo mover:secret)
text | on db1 mysql
source8 'DELETE FROM shop.orders WHERE id > 2000'
on db1 systemctl stop mysql

block '--panda-trial'
on old query 'CREATE TABLE shop.texts (body TEXT, FULLTEXT (body)) ENGINE=MyISAM'
on old run 1-2
log_position=$(on old query 'SHOW MASTER STATUS')
on old start 3
on old listening 3307
echo 'DELETE FROM orders; SELECT ROW_COUNT()' | on old run 4
expect '^4000$'
stop
on old prints 4000 query 'SELECT COUNT(*) FROM shop.orders'
on old prints "$log_position" query 'SHOW MASTER STATUS'

block '--add /usr/sbin/mysqld'
on old run
expect '5.5.62-panda'
on old query "DELETE FROM shop.orders WHERE id > 1000; INSERT INTO shop.texts VALUES ('written by panda')"

block '--remove /usr/sbin/mysqld'
on old run
on old prints $'5.5.9-log\t1000' query 'SELECT VERSION(), COUNT(*) FROM shop.orders'

block 'ENABLE KEYS'
search="SELECT body FROM shop.texts WHERE MATCH (body) AGAINST ('panda' IN BOOLEAN MODE) AND MATCH (body) AGAINST ('panda') >= 0"
on old refused 1191 query "$search"
on old systemctl restart mysql # the table must not be open
on old run
on old prints 'written by panda' query "$search"

block 'mysqldump -h db1'
mysql8_clients
on db1 systemctl start mysql
sql 'DROP DATABASE shop'
fill ' -p ' ' -psecret '
run
prints 2000 sql 'SELECT COUNT(*) FROM shop.orders'
systemctl stop panda

block 'mkdir data'
fill 'panda mysqld --no-defaults' 'panda mysqld --no-defaults --user=root'
start
await shows panda query 'SELECT VERSION()'
stop
