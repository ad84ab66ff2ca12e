needs mysql "$PEERS/mysql-tools/complete"
ln -s "$PEERS/mysql-tools/usr/bin/mariadb-binlog" /usr/local/bin/
export MYSQL_UNIX_PORT=/tmp/mysql.sock
mkdir logged replayed
spawn panda mysqld --no-defaults --user=root --datadir=logged --socket=$MYSQL_UNIX_PORT --log-bin=mysql-bin --server-id=1 --binlog-format=ROW
await mysql -e 'SELECT 1'
shop | mysql
stop
cp logged/mysql-bin.000001 .

block 'mariadb-binlog'
spawn panda mysqld --no-defaults --user=root --datadir=replayed --socket=$MYSQL_UNIX_PORT
await mysql -e 'SELECT 1'
run
prints 4096 query 'SELECT COUNT(*) FROM shop.orders JOIN shop.log USING (id, note)'
stop
