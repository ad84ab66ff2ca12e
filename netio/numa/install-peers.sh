#!/bin/sh
# Installs the dependencies of TestInQEMU: QEMU, and Debian's kernel as .cache/peers/numa-kernel/vmlinuz.
# The script can be rerun, and never fails: it prints what it could not install, and the test is then skipped.
set -u
[ "${PANDA_TEST:-}" = long ] || exit 0

kernel=$(cd "$(dirname "$0")/../.." && pwd)/.cache/peers/numa-kernel/vmlinuz

missing() { # arguments: the missing item, and the reason
	echo "install-peers: could not install $1 ($2)"
	exit 0
}

command -v qemu-system-x86_64 >/dev/null && [ -e "$kernel" ] && exit 0
command -v apt-get >/dev/null || missing "QEMU and a kernel" "there is no apt-get"
[ -n "$(apt-cache search --names-only '^linux-image-cloud-amd64$')" ] || apt-get -q update >/dev/null 2>&1
command -v qemu-system-x86_64 >/dev/null ||
	apt-get -q -y -o DPkg::Lock::Timeout=120 --no-install-recommends install qemu-system-x86 >/dev/null 2>&1 ||
	missing QEMU "apt-get install failed"
[ -e "$kernel" ] && exit 0

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
package=$(apt-cache depends linux-image-cloud-amd64 | sed -n 's/.*Depends: \(linux-image-[0-9][^ ]*\)$/\1/p' | head -n 1)
(cd "$work" && apt-get download -q "$package" && dpkg-deb -x ./*.deb root) >/dev/null 2>&1 || missing "a kernel" "apt-get download failed"
mkdir -p "$(dirname "$kernel")"
mv "$work"/root/boot/vmlinuz-* "$kernel" || missing "a kernel" "$package has none"
