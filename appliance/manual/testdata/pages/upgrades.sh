needs redis-cli mysql
spawn panda serve --data panda-data --mysql --pid-file panda.pid
await query 'CREATE DATABASE shop; CREATE TABLE shop.m (i INT) ENGINE=MEMORY; INSERT INTO shop.m VALUES (7); SET GLOBAL wait_timeout = 777'
prints OK redis-cli set greeting hello
prints OK redis-cli config set timeout 555

block 'panda upgrade'
old=$(<panda.pid)
run
finish
[ "$(<panda.pid)" != "$old" ]
prints hello redis-cli get greeting
prints $'timeout\n555' redis-cli config get timeout
prints $'7\t777' query 'SELECT i, @@global.wait_timeout FROM shop.m'

# Only the command is checked here. The tests of appliance upgrade from 1.0.0-rc1 itself.
block '--mysql-password-file'
query "UPDATE mysql.user SET password = PASSWORD('secret'); FLUSH PRIVILEGES"
echo secret >/root/mysql-password
run
prints hello redis-cli get greeting
