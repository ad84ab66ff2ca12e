install_mysql 5.5 innodb_file_per_table
query "CREATE DATABASE shop; USE shop;
	CREATE TABLE log (i INT PRIMARY KEY) ENGINE=MyISAM; INSERT INTO log VALUES (1), (2);
	CREATE TABLE orders (i INT AUTO_INCREMENT PRIMARY KEY, note CHAR(200)) ENGINE=InnoDB; INSERT INTO orders (note) VALUES ('a');
	$(for _ in $(seq 9); do echo 'INSERT INTO orders (note) SELECT note FROM orders;'; done)"
systemctl stop mysql
cp -a /var/lib/mysql intact
damage() { printf damage | dd of="/var/lib/mysql/shop/$1" bs=1 seek="$2" conv=notrunc status=none; }
serve() {
	spawn panda mysqld --user=mysql --datadir=/var/lib/mysql
	await query 'SELECT 1'
}

block 'panda check'
run 1
damage log.MYI 1026
status=1 run 1
run 2
run 1

block 'shop.orders --force'
damage orders.ibd $((6 * 16384 + 200))
status=1 run
serve
query 'DROP TABLE shop.orders'
mysql -h 127.0.0.1 -u root <orders.sql
shows '^4[0-9][0-9]$' query 'SELECT COUNT(*) FROM shop.orders' # all but one page of 512 rows
prints 3 query 'INSERT INTO shop.log VALUES (3); SELECT COUNT(*) FROM shop.log'
signal=TERM stop

block 'panda export /var/lib/mysql >'
rm -r /var/lib/mysql
mv intact /var/lib/mysql
name_address 127.0.0.1 new-server
spawn panda serve --data panda-data --mysql
await query 'SELECT 1'
run
prints 512 query 'SELECT COUNT(*) FROM shop.orders'
stop
