needs redis-cli curl mysql
data=/var/lib/panda/panda-data
install -d /var/lib/panda
mount -t tmpfs -o size=200m tmpfs /var/lib/panda
start_service 'mysql.version = "8.4"' 'mysql.binary_log = true'
shop | panda sql
sql 'CREATE TABLE shop.items (id INT PRIMARY KEY, order_id INT, FOREIGN KEY (order_id) REFERENCES shop.orders (id)); INSERT INTO shop.items SELECT id, id FROM shop.orders; INSERT INTO shop.items VALUES (0, NULL)'
sql 'CREATE TRIGGER shop.lowercase BEFORE INSERT ON shop.orders FOR EACH ROW SET NEW.note = LOWER(NEW.note)'

# start_fails REGEXP checks the log of a start that fails.
start_fails() {
	refused 'failed' systemctl restart panda
	await shows "$1" journalctl -u panda -n 20 --no-pager
	systemctl stop panda
	systemctl reset-failed
}
damage() { printf 'garbage' | dd of="$1" bs=1 seek="$2" conv=notrunc status=none; }

block 'panda status --once'
run
expect '^ok'
expect '"started"'

block '--print-config'
run
cp /etc/panda/panda.toml good.toml
echo 'memory.limit = "1GB"' >>/etc/panda/panda.toml
status=78 run
expect 'panda.toml:[0-9]+: unknown setting'
start_fails 'unknown setting'
cp good.toml /etc/panda/panda.toml

systemctl start memcached
listening 11211
start_fails '[Aa]ddress already in use'
shows memcached ss -ltnp
systemctl stop memcached
systemctl start redis-server panda
await shows 'WARN.*6379' journalctl -u panda -n 20 --no-pager
systemctl stop redis-server panda

chown root: $data/KEYSPACE
start_fails 'permission denied'
chown -R panda: /var/lib/panda
systemctl start panda

block 'authentication_string'
sql "ALTER USER root@localhost IDENTIFIED BY 'forgotten'"
run
refused 'Access denied' panda sql --login <(echo root:forgotten) -e 'SELECT 1'
panda sql --login <(echo 'root:new one') -e "ALTER USER root@localhost IDENTIFIED BY ''"

block 'UPDATE mysql.user'
old=(panda serve --config /dev/null --data old --mysql --mysql-listen 127.0.0.1:3355 --port -1 --redis-listen 127.0.0.1:6355 --admin '')
spawn "${old[@]}"
await panda sql 127.0.0.1:3355 -e "UPDATE mysql.user SET password = PASSWORD('forgotten'); FLUSH PRIVILEGES"
stop
panda sql old/mysql -e "$(text)"
spawn "${old[@]}"
echo 'root:new one' >login
await panda sql 127.0.0.1:3355 --login login -e 'SELECT 1'
stop

block 'sudo panda check'
systemctl stop panda
damage $data/mysql/shop/orders.ibd $((16384 * 6 + 3000))
damage $data/mysql/shop/log.MYI 5000
systemctl start panda
refused 'the page is damaged' sql 'SELECT * FROM shop.orders IGNORE INDEX (note)'
refused 'marked as crashed' sql 'SELECT SUM(id) FROM shop.log'
for file in orders.ibd log.MYI; do
	await shows "found a damaged table.*$file" journalctl -u panda --no-pager
done
shows '^panda_mysql_damage_found_timestamp_seconds [1-9]' curl -s http://127.0.0.1:8088/metrics
refused 'damaged' panda backup /backups/damaged
prints 4097 sql 'SELECT COUNT(*) FROM shop.items'
status=1 run
expect '^shop.orders: DAMAGED'
expect '^shop.log: DAMAGED'

block '--repair'
run
expect 'repaired, 4096 rows$'

block '--force'
status=1 run
expect 'skipped: shop/orders.ibd: page 6'

block 'DROP TABLE'
run

block 'sudo systemctl start panda'
run
prints 1 sql 'SELECT COUNT(*) BETWEEN 3600 AND 4095 FROM shop.orders'
prints 4096 sql 'SELECT COUNT(*) FROM shop.log'
prints lowercase sql 'SELECT TRIGGER_NAME FROM information_schema.TRIGGERS'
refused 'foreign key constraint fails' sql 'DELETE FROM shop.orders WHERE id = 1'
panda backup /backups/repaired

block 'LEFT JOIN'
lost=$(sql 'SELECT 4096 - COUNT(*) FROM shop.orders')
prints "$lost" grep -c . <(sql "$(text)")

block 'panda inspect log'
for key in first damaged-key last; do
	redis-cli set $key value
	await grep -qa $key $data/*.log
done
systemctl stop panda
grep -Hboa damaged-key $data/*.log | IFS=: read -r segment offset _
damage "$segment" "$offset"
start_fails 'the data folder cannot be used.*damaged'
status=1 run
expect '^damage: '

block 'persist.salvage'
run
systemctl restart panda
prints $'value\n\nvalue' redis-cli mget first damaged-key last

block 'PURGE BINARY LOGS'
sql 'CREATE TABLE shop.large (a LONGBLOB)'
for _ in $(seq 20); do sql "INSERT INTO shop.large VALUES (REPEAT('x', 1000000))"; done
sql 'FLUSH BINARY LOGS'
flushed=$SECONDS
refused 'No space left' cp /dev/zero /var/lib/panda/filler
await shows 'free|full' curl -s http://127.0.0.1:8088/healthz/writes
refused 'full|space' sql "INSERT INTO shop.large VALUES (REPEAT('x', 8000000))"
prints 20 sql 'SELECT COUNT(*) FROM shop.large'
prints value redis-cli get first
await eval '[ $SECONDS -gt $((flushed + 1)) ]' # a purge compares whole seconds
run
expect filler
await prints ok curl -s http://127.0.0.1:8088/healthz/writes
sql "INSERT INTO shop.large VALUES ('x')"
rm /var/lib/panda/filler

block 'INNODB_LOCK_WAITS'
mkfifo statements
exec 7<>statements
spawn sh -c 'exec mysql -n -N -S /run/panda/mysql.sock <statements'
echo "BEGIN; UPDATE shop.orders SET note = 'held' WHERE id = 1; SELECT CONNECTION_ID();" >&7
await test -s $log
blocker=$(<$log)
spawn panda sql -e "UPDATE shop.orders SET note = 'waited' WHERE id = 1"
update=$started
await shows "waited.*,$blocker," sql "$(text)"

block 'ORDER BY trx_started'
spawn panda sql -e 'ALTER TABLE shop.orders ADD extra INT'
await shows 'Waiting for table metadata lock' sql 'SHOW PROCESSLIST'
shows "^$blocker," sql "$(text)"

block 'KILL'
fill 42 "$blocker"
text | panda sql
finish $update
finish
prints waited, sql 'SELECT note, extra FROM shop.orders WHERE id = 1'
