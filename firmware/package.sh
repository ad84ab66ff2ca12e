#!/bin/sh
# Builds a .deb and a .tar.gz for each architecture, and a SHA256SUMS file for them:
#
#     package.sh FOLDER ARCHITECTURE...
#
# The build is reproducible: all files are dated by SOURCE_DATE_EPOCH, which defaults to
# the time of the last commit. nfpm writes the .deb. nfpm is run as a tool, and is not
# in go.mod.
set -eu

nfpm=github.com/goreleaser/nfpm/v2/cmd/nfpm@v2.48.0

mkdir -p "$1"
out=$(cd "$1" && pwd)
shift
cd "$(dirname "$0")/.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 1' INT TERM
umask 022

: "${GO:=go}"
: "${SOURCE_DATE_EPOCH:=$(git log -1 --format=%ct 2>/dev/null || echo 0)}"
export SOURCE_DATE_EPOCH

build() { # architecture, file
	GOARCH=$1 CGO_ENABLED=0 $GO build -trimpath -pgo="${PROFILE:-off}" -ldflags='-s -w' -o "$2" ./appliance/cmd/panda
}

# The function `dated` sets the time of all files under a folder to SOURCE_DATE_EPOCH.
dated() {
	find "$1" -exec touch -h -d "@$SOURCE_DATE_EPOCH" {} +
}

build "$($GO env GOHOSTARCH)" "$work/runs"
VERSION=$("$work/runs" version | cut -d ' ' -f 2)
export VERSION

for ARCH in "$@"; do
	export ARCH
	GOOS=linux build "$ARCH" "$work/panda"

	# The archive is laid out for unpacking in /usr/local.
	name=panda-$VERSION-linux-$ARCH
	sh firmware/install.sh "$work/panda" "$work/$name" "" "$work/runs"
	sed -i.old 's,^\(ExecSt[a-z]*\)=/bin/panda,\1=/usr/local/bin/panda,' "$work/$name/lib/systemd/system/"panda*.service
	rm "$work/$name/lib/systemd/system/"*.old
	dated "$work/$name"
	(cd "$work" && tar --sort=name --owner=0 --group=0 --numeric-owner --format=ustar -cf - "$name") | gzip -9n >"$out/$name.tar.gz"

	STAGE=$work/deb
	export STAGE
	rm -rf "$STAGE"
	ZSH_COMPLETION=share/zsh/vendor-completions sh firmware/install.sh "$work/panda" "$STAGE" /usr "$work/runs"
	# The package creates a permanent user, who can own files.
	sed -i.old -e 's,^DynamicUser=yes,User=panda,' -e 's,^# The user exists only while the service runs\.,# The package creates this user.,' "$STAGE/usr/lib/systemd/system/panda.service"
	rm "$STAGE/usr/lib/systemd/system/panda.service.old"
	mkdir -p "$STAGE/etc/panda"
	mv "$STAGE/usr/share/doc/panda/panda.toml" "$STAGE/etc/panda/panda.toml"
	mv "$STAGE/usr/share/doc/panda/LICENSE" "$STAGE/usr/share/doc/panda/copyright"
	gzip -9n "$STAGE"/usr/share/man/man1/*.1
	dated "$STAGE"
	sed -e "s,\$STAGE,$STAGE,g" firmware/deb/nfpm.yaml >"$work/nfpm.yaml"
	GOFLAGS= $GO run "$nfpm" package --config "$work/nfpm.yaml" --packager deb --target "$out/panda_${VERSION}_$ARCH.deb"
done

cd "$out"
sha256sum panda[-_]"$VERSION"[-_]*.deb panda-"$VERSION"-*.tar.gz >SHA256SUMS
cat SHA256SUMS
