needs apt make mysql redis-cli
[ "$(uname -m)" = x86_64 ] || needs 'an amd64 machine'
rm /usr/local/bin/panda
# The module cache has nfpm from firmware/install-peers.sh, and serves as the proxy.
needs "$GOMODCACHE/cache/download/github.com/goreleaser/nfpm/v2/@v/list"
GOPROXY=file://$GOMODCACHE/cache/download GOSUMDB=off make -s -C /src package PROFILE=off ARCHITECTURES=amd64
cp /src/bin/packages/* .
shows '\.deb: OK$' sha256sum --check --ignore-missing SHA256SUMS

# The page's ways to install exclude each other, so their commands are saved, and each is then followed to the end.
block 'apt install'
text >/tmp/package
skip 'rpm --upgrade' 'needs a system whose packages rpm knows; firmware.TestPackages installs the .rpm'
block 'tar -C /usr/local'
text >/tmp/archive
block 'make install'
{ echo 'cd /src' && text; } >/tmp/source
block 'systemctl enable --now panda'
text >/tmp/start
block 'systemctl disable'
text >/tmp/remove
block 'rm -rf /var/lib/panda'

follow() {
	echo "=== $1"
	bash -e "/tmp/$1" >$out 2>&1 || fail "$(cat $out)"
	hash -r
}

# serves PREFIX starts the service, and checks that it keeps the data of all protocols where the page says.
serves() {
	refused inactive systemctl is-active panda
	follow start
	expect '8\.4\.'
	prints STORED memcache 'set greeting 0 0 5\r\nhello'
	panda sql -e 'CREATE DATABASE d; CREATE TABLE d.t SELECT 41 n'
	systemctl restart panda
	prints hello redis-cli get greeting
	shows 41 panda sql -e 'SELECT n FROM d.t'
	test -f /var/lib/panda/panda-data/mysql/ibdata1
	shows "^Manual: $1/share/doc/panda/docs/README.md" panda --help
	shows started journalctl -u panda
}

# upgrades installs again while the node runs, and switches the node to the new file.
upgrades() {
	local before
	before=$(systemctl show -p MainPID --value panda)
	"$@"
	prints "$before" systemctl show -p MainPID --value panda
	panda upgrade
	refused '' test "$before" = "$(systemctl show -p MainPID --value panda)"
	prints hello redis-cli get greeting
}

for way in archive source; do
	follow $way
	serves /usr/local
	prints 41 query 'SELECT n FROM d.t'
	upgrades follow $way
	panda secure >/dev/null
	systemctl restart panda
	follow remove
	prints '' find /usr/local/{bin,lib/systemd,share} -name '*panda*'
	test -f /var/lib/panda/panda-data/mysql/ibdata1
	run
	rm -r /etc/panda /run/panda /run/private/panda 2>/dev/null || true
	userdel panda
done

follow package
serves /usr
refused 'Access denied' query 'DO 1'
upgrades apt-get -q -y install --reinstall ./panda_*.deb
apt-get -q -y remove panda
refused inactive systemctl is-active panda
test -f /etc/panda/panda.d/local.toml
apt-get -q -y purge panda
test ! -e /etc/panda
prints panda stat -c %U /var/lib/panda/panda-data/mysql/ibdata1
run
test ! -e /var/lib/panda
