needs memcached saslpasswd2 openssl
install_package
systemd-tmpfiles --create memcached.conf
address 10.0.0.5

program() { readlink "/proc/$(systemctl show -P MainPID memcached)/exe"; }

block '--add /usr/bin/memcached'
systemctl start memcached
run 1-3
listening 11211
run 4
expect 'VERSION 1.6.45'
prints /usr/bin/panda program
prints STORED memcache 'set a 0 0 4\r\nkept'
panda upgrade
shows '^kept$' memcache 'get a'
await prints /usr/bin/panda program
systemctl stop memcached
prints success systemctl show -P Result memcached

block '--remove /usr/bin/memcached'
run
await prints /usr/bin/memcached program
listening 11211
systemctl stop memcached

block 'panda import'
spawn memcached -u memcache -l 10.0.0.5
await prints STORED memcache 'set a 7 1000 6\r\ncopied' 11211 10.0.0.5
systemctl start panda
run
prints $'VALUE a 7 6\ncopied\nEND' memcache 'get a'
shows '^HD t(9[0-9][0-9]|1000)$' memcache 'mg a t'
stop
systemctl stop panda

block 'enable --now panda'
systemctl enable --now memcached
run
prints 'VERSION 1.6.45' memcache version
systemctl stop panda
systemctl enable --now panda.socket
prints 'VERSION 1.6.45' memcache version
systemctl disable --now panda.socket panda

block 'ExecStart='
mkdir -p /etc/systemd/system/panda.service.d
text >/etc/systemd/system/panda.service.d/override.conf
systemctl daemon-reload
systemctl restart panda
shows 'limit_maxbytes 1073741824' memcache stats 11211 10.0.0.5
systemctl stop panda

block 'memcached -d'
run
await shows 'max_connections 4096' memcache stats 11211 10.0.0.5
daemon=$(</run/memcached/memcached.pid)
kill "$daemon"
await test ! -e "/proc/$daemon"

block 'ssl_chain_cert'
openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=cache -keyout /etc/ssl/private/cache.key -out /etc/ssl/cache.pem 2>/dev/null
cp /etc/ssl/cache.pem /etc/ssl/ca.pem
start 1
listening 11211 10.0.0.5
run 2
expect 'VERSION 1.6.45'
stop

block '-Y /etc/panda/users'
run 1
start 2
listening 11211 10.0.0.5
run 3
expect '^STORED'
printf 'get a\r\n' | shows 'unauthenticated' nc -N 10.0.0.5 11211
stop

# sasl PASSWORD prints the status of a binary PLAIN login: 0000 or, for a wrong password, 0020. PASSWORD has six characters.
sasl() {
	printf '\x80\x21\0\x05\0\0\0\0\0\0\0\x12\0\0\0\0\0\0\0\0\0\0\0\0PLAIN\0cache\0%s' "$1" | nc -N 10.0.0.5 11211 | od -An -tx1 -j6 -N2 | tr -d ' '
}

block 'MEMCACHED_SASL_PWDB'
start
await prints 0000 sasl secret
prints 0020 sasl wrong1
stop

block 'saslpasswd2'
echo sasldb | run 1-3
start 4
await prints 0000 sasl sasldb
prints 0020 sasl secret
stop
