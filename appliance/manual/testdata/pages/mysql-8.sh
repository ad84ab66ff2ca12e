needs mysql

block '--mysql-version 8.4'
start 1
await shows '^8\.4\.' query 'SELECT VERSION()'
stop
getent passwd mysql >/dev/null || useradd --system --user-group mysql
install -d -o mysql -g mysql /var/lib/mysql
start 2
await shows '^8\.4\.' query 'SELECT VERSION()'
signal=TERM stop

block 'panda convert'
rm -r /var/lib/mysql
install -d -o mysql -g mysql /var/lib/mysql
serve() { spawn panda mysqld --user=mysql --datadir=/var/lib/mysql; }
serve
await query 'CREATE DATABASE shop; CREATE TABLE shop.t (i INT); INSERT INTO shop.t VALUES (7)'
signal=TERM stop
run
serve
await shows $'^8\\.4\\..*\t7$' query 'SELECT VERSION(), i FROM shop.t'
signal=TERM stop
