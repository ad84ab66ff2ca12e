#!/bin/sh
# Builds a .tar.gz, a .deb and an .rpm for each architecture, and a SHA256SUMS file for them:
#
#     package.sh FOLDER ARCHITECTURE...
#
# The build is reproducible: all files are dated by SOURCE_DATE_EPOCH, which defaults to
# the time of the last commit. nfpm writes the .deb and the .rpm. nfpm is run as a tool, and is
# not in go.mod.
set -eu

nfpm=github.com/goreleaser/nfpm/v2/cmd/nfpm@v2.49.1

if [ $# -lt 2 ]; then
	echo "usage: package.sh FOLDER ARCHITECTURE..." >&2
	exit 64
fi
mkdir -p "$1"
out=$(cd "$1" && pwd)
shift
cd "$(dirname "$0")/.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 1' INT TERM
umask 022
mkdir "$work/made"

: "${GO:=go}"
: "${SOURCE_DATE_EPOCH:=$(git log -1 --format=%ct 2>/dev/null || echo 0)}"
export SOURCE_DATE_EPOCH CGO_ENABLED=0 LC_ALL=C

build() { # system, architecture
	[ -e "$work/panda-$1-$2" ] ||
		GOOS=$1 GOARCH=$2 $GO build -trimpath -pgo="${PROFILE:-off}" -ldflags='-s -w' -o "$work/panda-$1-$2" ./appliance/cmd/panda
}

# The function `stage` installs the files of $ARCH under an empty $work/stage.
stage() { # prefix
	rm -rf "$work/stage"
	sh firmware/install.sh "$work/panda-linux-$ARCH" "$work/stage" "$1" "$work/panda"
}

# The archive is laid out for unpacking in /usr/local.
archive() {
	name=panda-$VERSION-linux-$ARCH
	stage /usr/local
	mv "$work/stage/usr/local" "$work/stage/$name"
	tar -C "$work/stage" --sort=name --owner=0 --group=0 --numeric-owner --mtime="@$SOURCE_DATE_EPOCH" --format=ustar -cf "$work/$name.tar" "$name"
	gzip -9n <"$work/$name.tar" >"$work/made/$name.tar.gz"
}

package() { # format, file
	stage /usr
	unit=$work/stage/usr/lib/systemd/system/panda.service
	documents=$work/stage/usr/share/doc/panda
	# The package creates a permanent user, who can own files.
	sed -e 's,^DynamicUser=yes,User=panda,' -e 's,^# Without a user panda\, systemd allocates one\.,# The package creates this user.,' "$unit" >"$work/unit"
	mv "$work/unit" "$unit"
	mkdir -p "$work/stage/etc/panda"
	mv "$documents/panda.toml" "$work/stage/etc/panda/panda.toml"
	if [ "$1" = deb ]; then
		cp "$documents/LICENSE" "$documents/copyright"
		mv "$work/stage/usr/share/zsh/site-functions" "$work/stage/usr/share/zsh/vendor-completions"
	fi
	gzip -9n "$work"/stage/usr/share/man/man1/*.1
	find "$work/stage" -exec touch -h -d "@$SOURCE_DATE_EPOCH" {} +
	sed -e "s,\$STAGE,$work/stage,g" firmware/deb/nfpm.yaml >"$work/nfpm.yaml"
	"$work/nfpm" package --config "$work/nfpm.yaml" --packager "$1" --target "$work/made/$2" >/dev/null
}

GOBIN=$work $GO install -trimpath "$nfpm"
build "$($GO env GOHOSTOS)" "$($GO env GOHOSTARCH)"
ln "$work"/panda-* "$work/panda" # generates the man pages, completions and settings of every architecture
VERSION=$("$work/panda" version | cut -d ' ' -f 2)
export VERSION

for ARCH in "$@"; do
	export ARCH
	build linux "$ARCH"
	archive
	package deb "panda_${VERSION}_$ARCH.deb"
	package rpm "panda-$VERSION-1.$(echo "$ARCH" | sed 's/amd64/x86_64/; s/arm64/aarch64/').rpm"
done

(cd "$work/made" && sha256sum -- *) >"$work/SHA256SUMS"
mv "$work"/made/* "$work/SHA256SUMS" "$out"
cat "$out/SHA256SUMS"
