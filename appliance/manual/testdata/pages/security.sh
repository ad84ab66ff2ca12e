needs redis-cli mysql
address 10.0.0.5 db.example.com
host client 10.0.0.6
start_service 'mysql.version = "8.4"'
prints OK redis-cli set greeting hello
secrets=/etc/panda/panda.d

block 'panda secure --host'
run
root_password=$(<$secrets/mysql-root-password)
expect "$root_password"
shows "$root_password" panda secure
refused '' redis-cli -e ping
refused 'Access denied' setsid -w panda sql -e 'SELECT 1'
refused 'denied' sudo -u nobody cat $secrets/redis-password

block 'listen.toml'
on client refused '' nc -z db.example.com 6379
run

block 'CREATE USER shop'
text | panda sql --login <(echo "root:$root_password")

block '--askpass'
on client tee ca.pem <$secrets/ca.pem >/dev/null
on client run 1 <$secrets/redis-password
expect PONG
fill '-p shop' "'-pchoose one' shop"
echo 'CREATE TABLE t (a INT); SHOW STATUS LIKE "Ssl_version"' | on client run 2
expect TLSv1
on client refused 'denied|not allowed' mysql -h db.example.com -u root "-p$root_password" -e 'SELECT 1'
on client shows NOAUTH redis-cli -h db.example.com --tls --cacert ca.pem get greeting

# The certificate is renewed, and a reload serves it.
old=$(<$secrets/cert.pem)
old_authority=$(<$secrets/ca.pem)
rm $secrets/cert.pem
panda secure --host db.example.com >/dev/null
[ "$old" != "$(<$secrets/cert.pem)" ]
[ "$old_authority" != "$(<$secrets/ca.pem)" ]
systemctl reload panda
await prints hello env REDISCLI_AUTH="$(<$secrets/redis-password)" redis-cli -h db.example.com --tls --cacert $secrets/ca.pem get greeting

# The archive's service was started without a user panda. The error's steps create it, and the data stays.
host plain 10.0.0.7
on plain sh -ec '
	sh /src/firmware/install.sh /opt/manual/panda "" /usr/local
	mkdir -p /etc/panda
	echo "persist.mode = \"log\"" >/etc/panda/panda.toml
	systemctl start panda
	redis-cli set greeting plain'
on plain refused 'useradd' panda secure --group panda
steps=$(on plain panda secure 2>&1 | sed -n 's/^ *sudo //p') || true
on plain sh -ec "$steps"
on plain sh -ec 'panda secure >/dev/null; systemctl start panda'
on plain prints plain sh -c "REDISCLI_AUTH=\$(cat $secrets/redis-password) redis-cli --tls --cacert $secrets/ca.pem get greeting"
