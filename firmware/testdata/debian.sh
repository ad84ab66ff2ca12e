# Installs a .deb in a Debian chroot, serves a client with the unit's command, and purges
# the package. The caller provides private network and mount namespaces.
#
#     debian.sh ROOT FILE.deb
root=$1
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
# shellcheck disable=SC2086 # a command with its arguments
STATE_DIRECTORY=/var/lib/panda chroot --userspec="$user:$user" "$root" $command --persist log --mysql 2>"$root/tmp/log" &
node=$!

work=$(mktemp -d)
echo 'kept by panda' >"$work/greeting"
tries=0
until memccp --servers=127.0.0.1:11211 "$work/greeting" 2>"$work/why"; do
	tries=$((tries + 1))
	if [ $tries = 100 ] || ! kill -0 $node; then
		cat "$work/why" "$root/tmp/log"
		exit 1
	fi
	sleep 0.2 # until the node serves
done
echo "the client has: $(memccat --servers=127.0.0.1:11211 greeting)"
rm -r "$work"
tries=0
until inside panda sql -e 'SELECT CURRENT_USER()' 2>/dev/null | grep root@localhost; do
	tries=$((tries + 1))
	[ $tries != 100 ] || exit 1
	sleep 0.2 # until MySQL's directory is made
done
chroot --userspec=nobody "$root" panda sql -e 'DO 1' 2>&1 | grep 'Access denied'
inside panda sql 127.0.0.1 -e 'DO 1' 2>&1 | grep 'Access denied'
kill $node
wait $node
rm "$root/tmp/log"

inside dpkg --purge panda
inside test -f /var/lib/panda/panda-data/mysql/ibdata1
inside rm -r /var/lib/panda
inside userdel panda
umount "$root/proc"
