needs redis-cli
start_service 'mysql.version = "8.4"'
shop | panda sql
sql 'CREATE TRIGGER shop.noted BEFORE INSERT ON shop.orders FOR EACH ROW SET NEW.note = UPPER(NEW.note)'
redis-cli set greeting hello

# next_second sets $moment to a second that begins after all earlier changes, and waits for it.
next_second() {
	local second=$(($(date +%s) + 2))
	moment=$(date -d @$second '+%F %T')
	await sh -c "[ \$(date +%s) -ge $second ]"
}

block 'panda backup /backups'
run

block 'panda-data.old'
sql 'DROP DATABASE shop'
redis-cli flushall
run
prints 4096 sql 'SELECT COUNT(*) FROM shop.orders'
prints hello redis-cli get greeting

block 'archive.conf'
mkdir /var/lib/panda-archive
mount -t tmpfs tmpfs /var/lib/panda-archive
run
await panda backup --verify /var/lib/panda-archive
sql 'DELETE FROM shop.orders WHERE id > 4000'
redis-cli set greeting archived
next_second
sql 'DROP TABLE shop.orders'
redis-cli flushall

block 'panda-data.mistake'
fill '2026-05-01 14:29:07' "$moment"
run 1-4
sleep 2 # the downtime must include a whole second
run 5
prints 4000 sql 'SELECT COUNT(*) FROM shop.orders'
prints archived redis-cli get greeting
await shows '^panda_archive_failing.*tables.* 0$' curl -s http://127.0.0.1:8088/metrics
await sh -c 'panda backup --verify /var/lib/panda-archive; [ $? = 2 ]'
shows 'has a gap' panda backup --verify /var/lib/panda-archive

block '--mysql-datadir'
fill '2026-05-01 14:29:07' "$moment"
sql 'DELETE FROM shop.orders WHERE id > 10'
run
shows '^4000$' panda sql /var/tmp/before --format csv -e 'SELECT COUNT(*) FROM shop.orders'

block 'orders_old'
sql 'CREATE TABLE shop.orders_old (n INT)'
status=1 run 1
expect 1050
prints 10 sql 'SELECT COUNT(*) FROM shop.orders' # a failed copy drops nothing
sql 'DROP TABLE shop.orders_old'
run
prints 10 sql 'SELECT COUNT(*) FROM shop.orders_old'
prints orders sql "SELECT EVENT_OBJECT_TABLE FROM information_schema.TRIGGERS WHERE TRIGGER_NAME = 'noted'"
prints 4000 sql 'SELECT COUNT(*) FROM shop.orders'

block '--only tables'
panda backup /backups/2026-05-02
sql 'DELETE FROM shop.orders WHERE id > 3000'
next_second
sql 'DELETE FROM shop.orders'
fill '2026-05-02 09:00:00' "$moment"
run
shows '^3000' panda sql /var/lib/panda/restored/mysql --format csv -e 'SELECT COUNT(*) FROM shop.orders'

block '--live'
status=1 run
expect 'overwrite'
redis-cli flushall
run
prints hello redis-cli get greeting

# A restored backup stops the archive, and the advice of the status continues it.
systemctl stop panda
mv /var/lib/panda/panda-data /var/lib/panda/panda-data.archived
panda restore /backups/2026-05-01 --data /var/lib/panda/panda-data
systemctl start panda
await shows 'does not belong.* cp -p.*data/archive-id and to .*/mysql/archive-id' sh -c 'panda status | tr -s "\n " " "'
for file in archive-id mysql/archive-id; do
	cp -p /var/lib/panda-archive/ARCHIVE /var/lib/panda/panda-data/$file
done
for part in keys tables; do
	await shows "^panda_archive_failing.*$part.* 0$" curl -s http://127.0.0.1:8088/metrics
done

# On a secured node, the page's panda sql commands ask for the password.
panda secure >/dev/null
echo 'mysql.listen = ["*"]' >/etc/panda/panda.d/listen.toml
systemctl restart panda
await shows 'mysql.listen = .* keeps them out' journalctl -u panda --no-pager
refused 'Access denied' setsid -w panda sql -e 'SELECT 1'
refused '--login' setsid -w panda sql -e 'SELECT 1'
echo 'SELECT 6 * 7' >answer.sql
echo "root:$(</etc/panda/panda.d/mysql-root-password)" >login
shows '\b42\b' setsid -w panda sql --login login <answer.sql
for command in "panda sql -e 'SELECT 6 * 7'" 'panda sql <answer.sql | cat'; do
	on_terminal "$command"
	answer 'Password of root' "$(</etc/panda/panda.d/mysql-root-password)\r"
	finish
	expect '\b42\b'
done

# The unit of the .tar.gz has a dynamic user, whose directories are in /var/lib/private.
host plain 10.0.0.2
on plain sh -ec '
	sh /src/firmware/install.sh /opt/manual/panda "" /usr/local
	mkdir -p /etc/panda/panda.d /etc/systemd/system/panda.service.d /var/lib/private/panda-archive
	chmod 700 /var/lib/private
	mount -t tmpfs tmpfs /var/lib/private/panda-archive
	touch /etc/panda/panda.toml'
for file in /etc/panda/panda.d/{local,archive}.toml /etc/systemd/system/panda.service.d/archive.conf; do
	on plain tee $file <$file >/dev/null
done
on plain systemctl start panda
on plain redis-cli set greeting plain
on plain await panda backup --verify /var/lib/panda-archive
on plain sh -ec '
	systemctl stop panda
	mv /var/lib/panda/panda-data /var/lib/panda/panda-data.old
	panda restore /var/lib/panda-archive --data /var/lib/panda/panda-data --until end
	systemctl start panda'
on plain prints plain redis-cli get greeting
# After a restore, the archive continues only once it has a new full copy.
on plain await sh -c '[ "$(journalctl -u panda | grep -c "a backup of the tables was taken")" -ge 2 ]'

# The way of troubleshooting.md for a table that was damaged while the node was stopped.
shop | on plain panda sql
on plain sh -ec '
	systemctl stop panda
	printf garbage | dd of=/var/lib/panda/panda-data/mysql/shop/orders.ibd bs=1 seek=101304 conv=notrunc status=none
	systemctl start panda'
on plain refused 'damaged' panda sql -e 'SELECT * FROM shop.orders IGNORE INDEX (note)'
on plain panda sql -e 'DELETE FROM shop.log WHERE id > 10'
on plain sh -ec 'systemctl stop panda; mv /var/lib/panda/panda-data /var/lib/panda/panda-data.damaged'
restore=(panda restore /var/lib/panda-archive --data /var/lib/panda/panda-data --until end)
on plain refused 'another program has changed shop/orders.ibd' "${restore[@]}"
on plain "${restore[@]}" --allow-inexact
on plain systemctl start panda
on plain prints 4096,10 sql 'SELECT SUM(note = MD5(id) OR id = 1), (SELECT COUNT(*) FROM shop.log) FROM shop.orders IGNORE INDEX (note)'
