needs redis-cli
start_service 'mysql.version = "8.4"'
shop | panda sql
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
run
prints 4000 sql 'SELECT COUNT(*) FROM shop.orders'
prints archived redis-cli get greeting
await shows '^panda_archive_failing.*tables.* 0$' curl -s http://127.0.0.1:8088/metrics

block '--mysql-datadir'
fill '2026-05-01 14:29:07' "$moment"
sql 'DROP TABLE shop.orders'
run
panda sql <orders.sql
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
