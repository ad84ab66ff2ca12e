# Installs, upgrades and removes a package in a Debian chroot, where systemctl only records its arguments. The node
# runs with the unit's user and command. The caller provides private network, mount and process namespaces.
#
#     lifecycle.sh ROOT OLD NEW
#
# OLD and NEW are two .deb or two .rpm files. OLD is an earlier version with another panda.toml.
. testdata/clients.sh
root=$1 old=$2 new=$3
log=$root/tmp/log
mysql_address=--socket=$root/run/panda/mysql.sock
ip link set lo up
mount -t proc proc "$root/proc"
inside() { chroot "$root" "$@"; }

case $new in
*.deb)
	manager() { dpkg --root "$root" --log "$root/tmp/dpkg.log" "$@"; }
	put() { manager --force-confdef --refuse-downgrade -i "$1"; }
	erase() { manager --purge panda; }
	;;
*.rpm)
	manager() { rpm --root "$root" --dbpath /var/lib/rpm "$@"; }
	put() { manager --nodeps -U "$1"; } # rpm does not know Debian's packages
	erase() { manager -e panda; }
	rpm --checksig "$new"
	for file in $(rpm -qp --requires "$new" | grep '^/'); do inside test -x "$file"; done
	;;
esac

mkdir -p "$root/run/systemd/system"
printf '#!/bin/sh\necho "$*" >>/tmp/calls\n' >"$root/usr/bin/systemctl"
chmod 755 "$root/usr/bin/systemctl"
calls() { sort -u "$root/tmp/calls" | paste -s -d ';' && rm "$root/tmp/calls"; }

start() {
	unit=$root/usr/lib/systemd/system/panda.service
	user=$(sed -n 's/^User=//p' "$unit")
	inside install -d -o "$user" -g "$user" /var/lib/panda /run/panda
	# shellcheck disable=SC2046 # a command with its arguments
	STATE_DIRECTORY=/var/lib/panda chroot --userspec="$user:$user" "$root" $(sed -n 's/^ExecStart=//p' "$unit") >>"$log" 2>&1 &
	node=$!
}
stop() {
	kill "$node"
	wait "$node"
}
configure() { sed -i -e '/^\[persist\]/a mode = "log"' -e '/^\[mysql\]/a enabled = true' "$root/etc/panda/panda.toml"; }

echo '--- a new installation starts nothing'
put "$old"
prints daemon-reload calls
configure
start
write
setsid -w chroot "$root" panda sql 127.0.0.1 -e 'DO 1' 2>&1 | grep 'Access denied'

echo '--- an upgrade keeps the node running, and keeps the settings'
mv "$root/etc/panda/panda.d/installation.service.toml" "$root/etc/panda/panda.d/mine.toml"
cp "$root/etc/panda/panda.toml" "$root/tmp/edited"
put "$new" 2>&1 | grep 'panda upgrade'
prints '--quiet is-active panda.service;daemon-reload' calls
cmp "$root/etc/panda/panda.toml" "$root/tmp/edited"
prints mine.toml ls "$root/etc/panda/panda.d"
manager --verify panda | grep -v ' /etc/panda/panda.toml$' && exit 1
check
stop
start
check
stop

echo '--- an earlier version does not replace a later one'
version=$(inside panda version)
put "$old" || true
prints "$version" inside panda version

echo '--- the help, the man page and the settings name the manual'
index=/usr/share/doc/panda/docs/README.md
inside test -f $index
inside panda serve --help | grep -x "Manual: $index"
zcat "$root/usr/share/man/man1/panda.1.gz" | grep -x ".I $index"
grep -x "# Manual: $index" "$root/etc/panda/panda.toml"

echo '--- removal stops the service, and keeps the data and its owner'
mkdir "$root/etc/panda/panda-data"
cp -R "$root/var/lib/panda" "$root/tmp/before"
erase 2>&1 | grep 'the data in /var/lib/panda is kept'
prints '--quiet disable --now panda.socket panda.service panda-tune.service;daemon-reload' calls
prints '' find "$root/usr" -name '*panda*'
diff -r "$root/tmp/before" "$root/var/lib/panda"
test -d "$root/etc/panda/panda-data"
prints panda inside stat -c %U /var/lib/panda/panda-data

echo '--- a later installation serves that data'
put "$new"
configure
start
check
stop
