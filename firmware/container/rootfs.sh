#!/bin/sh
# Writes the container image's root file system to standard output, as a tar archive:
#
#     rootfs.sh BINARY
#
# The Dockerfile and image.sh both use it. It needs GNU tar, but not root. All files are dated by
# SOURCE_DATE_EPOCH.
set -eu

root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT
trap 'exit 1' INT TERM
umask 022

install -D -m 755 "$1" "$root/usr/local/bin/panda"
install -m 644 "$(dirname "$0")/../../LICENSE" "$root/LICENSE"
cd "$root"
for name in memcached redis-server mysqld; do
	ln -s panda "usr/local/bin/$name"
done

# The three official images' user names all stand for the user of memcached's image.
mkdir -p etc/mysql/conf.d etc/panda docker-entrypoint-initdb.d var/lib
for name in memcache mysql redis; do
	echo "$name:x:11211:11211::/:/" >>etc/passwd
	echo "$name:x:11211:" >>etc/group
done
echo '!includedir /etc/mysql/conf.d' >etc/mysql/my.cnf

# A new volume inherits its directory's owner and mode. The mode lets the container run as any user.
volumes='data var/lib/mysql var/lib/panda'
mkdir -m 1777 tmp var/tmp $volumes

list() { find * | LC_ALL=C sort | grep -x "$@" "$(echo $volumes | tr ' ' '\n')"; }
pack() { tar --format=ustar --numeric-owner --no-recursion --mode=a-s --mtime="@${SOURCE_DATE_EPOCH:-0}" -T - "$@"; }
list -v | pack --owner=0 --group=0 -cf .layer
list | pack --owner=11211 --group=11211 -rf .layer
cat .layer
