# Installs a .deb in a Debian chroot, serves a client with the unit's command, follows the manual's
# backups and restores, and purges the package.
# The caller provides private network, mount and process namespaces.
#
#     debian.sh ROOT FILE.deb
. testdata/clients.sh
root=$1
log=$root/tmp/log
ip link set lo up
mount -t proc proc "$root/proc"
cp "$2" "$root/tmp/panda.deb"
inside() { chroot "$root" "$@"; }

inside dpkg -i /tmp/panda.deb
rm "$root/tmp/panda.deb"
inside dpkg -s panda | grep '^Status: install ok installed'
for file in /usr/share/man/man1/panda.1.gz /usr/share/man/man1/panda-serve.1.gz /usr/share/bash-completion/completions/panda; do
	inside dpkg -S $file
done
inside bash -n /usr/share/bash-completion/completions/panda
inside dpkg-query -W -f '${Conffiles}' panda | grep ' /etc/panda/panda.toml '

# Imitate systemd, using the unit's user, state folder and command.
unit=$root/usr/lib/systemd/system/panda.service
user=$(sed -n 's/^User=//p' "$unit")
command=$(sed -n 's/^ExecStart=//p' "$unit")
inside install -d -o "$user" -g "$user" -m 750 /var/lib/panda
states=/var/lib/panda
systemctl() {
	case $1 in
	start)
		# shellcheck disable=SC2086 # a command with its arguments
		STATE_DIRECTORY=$states chroot --userspec="$user:$user" "$root" $command --persist log --mysql 2>"$log" &
		node=$!
		await inside panda sql -e 'DO 1'
		;;
	stop)
		kill "$node"
		wait "$node"
		;;
	restart)
		systemctl stop
		systemctl start
		;;
	daemon-reload)
		added=/var/lib/$(sed -n 's/^StateDirectory=//p' "$root"/etc/systemd/system/panda.service.d/*.conf)
		inside install -d -o "$user" -g "$user" -m 750 "$added"
		states=$states:$added
		;;
	esac
}
systemctl start

work=$(mktemp -d)
echo 'kept by panda' >"$work/greeting"
await memccp --servers=127.0.0.1:11211 "$work/greeting"
rm -r "$work"
inside panda sql -e 'SELECT CURRENT_USER()' | grep root@localhost
setsid -w chroot --userspec=nobody "$root" panda sql -e 'DO 1' 2>&1 | grep 'Access denied'
setsid -w chroot "$root" panda sql 127.0.0.1 -e 'DO 1' 2>&1 | grep 'Access denied'

# manual N runs the Nth block of commands in the page about backups, with $moment as the time to restore.
sudo() { if [ "$1" = systemctl ]; then "$@"; else inside "$@"; fi; }
manual() {
	eval "$(awk -v n="$1" '/^```/ { on = /sh/ && ++block == n; next } on' ../docs/backup.md | sed "s/2026-05-01 14:29:07/${moment-}/")"
}
inside panda sql -e 'CREATE DATABASE d; CREATE TABLE d.t SELECT 41 n'
manual 1
inside panda sql -e 'DROP DATABASE d'
manual 2
inside rm -r /backups /var/lib/panda/panda-data.old
inside sed -i '/^\[archive\]/a folder = "/var/lib/panda-archive"' /etc/panda/panda.toml
manual 3
await inside panda backup --verify /var/lib/panda-archive
inside panda sql -e 'UPDATE d.t SET n = n + 1; DO SLEEP(1)'
moment=$(inside date '+%F %T')
inside panda sql -e 'DROP DATABASE d'
manual 4
inside panda sql -e 'SELECT n FROM d.t' | grep -w 42
echo "the client has: $(memccat --servers=127.0.0.1:11211 greeting)"
systemctl stop
rm "$log"

inside dpkg --purge panda
inside test -f /var/lib/panda/panda-data/mysql/ibdata1
inside rm -r /var/lib/panda /var/lib/panda-archive
inside userdel panda
umount "$root/proc"
