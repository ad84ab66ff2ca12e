#!/bin/sh
# Installs the dependencies of the firmware tests: memcached's command-line clients, rpm, QEMU, the
# boot image's tools, and a clean Debian 12 as a tar file, .cache/peers/debian-12.tar, made by
# debootstrap.
#
# The script can be rerun, and leaves installed items alone. It never fails: if it cannot
# install an item, it prints the item's name, and the tests that need the item are skipped.
set -u
[ "${PANDA_TEST:-}" = long ] || exit 0 # only long tests need these

root=$(cd "$(dirname "$0")/.." && pwd)
debian=$root/.cache/peers/debian-12.tar

missing() { # arguments: the missing item, and the reason
	echo "install-peers: could not install $1 ($2)"
	exit 0
}

[ "$(id -u)" = 0 ] || missing "a clean Debian 12" "debootstrap needs root"
command -v apt-get >/dev/null || missing "a clean Debian 12" "there is no apt-get to install debootstrap with"
for package in debootstrap libmemcached-tools rpm qemu-user-static qemu-system-x86 ovmf binutils dosfstools fdisk kmod mtools xz-utils zstd; do
	[ "$(dpkg-query -W -f '${db:Status-Status}' "$package" 2>/dev/null)" = installed ] ||
		apt-get -q -y -o DPkg::Lock::Timeout=120 --no-install-recommends install "$package" >/dev/null 2>&1 ||
		{ apt-get -q update && apt-get -q -y -o DPkg::Lock::Timeout=120 --no-install-recommends install "$package"; } >/dev/null 2>&1 ||
		echo "install-peers: could not install $package (apt-get install failed)"
done
# The boot image's test fetches a kernel, so apt needs its package lists.
[ -n "$(apt-cache search --names-only '^linux-image-amd64$')" ] || apt-get -q update >/dev/null 2>&1
# The manual's test builds the packages without a network, so the module cache needs nfpm.
nfpm=$(sed -n 's/^nfpm=//p' "$root/firmware/package.sh")
CGO_ENABLED=0 go install -n "$nfpm" >/dev/null 2>&1 || echo "install-peers: could not download $nfpm"
[ -e "$debian" ] && exit 0

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 1' INT TERM
mkdir -p "$(dirname "$debian")"
debootstrap --variant=minbase bookworm "$work/root" >"$work/log" 2>&1 ||
	missing "a clean Debian 12" "$(tail -n 1 "$work/log")"
rm -rf "$work"/root/var/cache/apt/archives/*.deb "$work"/root/var/lib/apt/lists/*
tar -C "$work/root" --one-file-system -cf "$debian.new" . && mv "$debian.new" "$debian"
exit 0
