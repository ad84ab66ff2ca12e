#!/bin/sh
# Builds a whole release in one folder:
#
#     dist.sh FOLDER ARCHITECTURE...
#
# The folder gets the files of package.sh, the container image, the boot image (which exists only for
# amd64) and a SHA256SUMS file for all of them. Both images contain the archives' binaries. The same
# commit, Go release, kernel and IMAGE_KEY produce the same bytes; see image/image.sh.
set -eu

if [ $# -lt 2 ]; then
	echo "usage: dist.sh FOLDER ARCHITECTURE..." >&2
	exit 64
fi
out=$1
shift
here=$(dirname "$0")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 1' INT TERM
umask 022

case " $* " in
*" amd64 "*) sh "$here/image/image.sh" --check ;; # before the compiler has spent minutes
esac
sh "$here/package.sh" "$out" "$@" >/dev/null
out=$(cd "$out" && pwd)
mv "$out/SHA256SUMS" "$work" # an incomplete release has no checksums
VERSION=$(sed -n "s/.*  panda-\(.*\)-linux-$1\.tar\.gz\$/\1/p" "$work/SHA256SUMS")
export VERSION

for arch; do
	mkdir "$work/$arch"
	tar -C "$work/$arch" --strip-components=2 -xzf "$out/panda-$VERSION-linux-$arch.tar.gz" "panda-$VERSION-linux-$arch/bin/panda"
	shift
	set -- "$@" "$arch=$work/$arch/panda"
done
images=panda-$VERSION-oci.tar
sh "$here/container/image.sh" "$out/$images" "$@"
if [ -d "$work/amd64" ]; then
	sh "$here/image/image.sh" "$work/amd64/panda" "$out" >/dev/null
	images="$images panda.efi panda.img panda.update"
fi

# shellcheck disable=SC2086 # one word per file
(cd "$out" && sha256sum $images) >>"$work/SHA256SUMS"
mv "$work/SHA256SUMS" "$out"
cat "$out/SHA256SUMS"
