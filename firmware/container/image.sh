#!/bin/sh
# Builds the container image for several architectures, without a container engine:
#
#     image.sh OUT.tar ARCHITECTURE=BINARY...
#
# OUT.tar is an OCI image layout with one image, panda:VERSION. The files come from rootfs.sh, and
# the settings from the Dockerfile's last stage. VERSION defaults to the source's release.
#
# The build is reproducible: everything is dated by SOURCE_DATE_EPOCH, which defaults to the time
# of the last commit.
set -eu

fail() {
	echo "image.sh: $*" >&2
	exit 1
}

[ $# -ge 2 ] || fail "usage: image.sh OUT.tar ARCHITECTURE=BINARY..."
out=$1
shift
here=$(dirname "$0")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 1' INT TERM
umask 022
mkdir -p "$work/layout/blobs/sha256"

: "${SOURCE_DATE_EPOCH:=$(git -C "$here" log -1 --format=%ct 2>/dev/null || echo 0)}"
: "${VERSION:=$(sed -n 's/^const release = "\(.*\)"$/\1/p' "$here/../../appliance/cli/version.go")}"
[ -n "$VERSION" ] || fail "VERSION is not set"
export SOURCE_DATE_EPOCH
created=$(date -u -d "@$SOURCE_DATE_EPOCH" +%Y-%m-%dT%H:%M:%SZ)
settings=$(awk -f "$here/settings.awk" "$here/Dockerfile")
type=application/vnd.oci.image

digest() { sha256sum <"$1" | cut -d ' ' -f 1; }

# The function `store` makes $work/blob a blob of the given media type. It sets $blob to the blob's
# path, and $descriptor to the fields that refer to it.
store() {
	blob=blobs/sha256/$(digest "$work/blob")
	descriptor="\"mediaType\":\"$type.$1\",\"digest\":\"sha256:${blob##*/}\",\"size\":$(wc -c <"$work/blob")"
	mv "$work/blob" "$work/layout/$blob"
}

manifests= images= tags="\"panda:$VERSION\","
for pair; do
	arch=${pair%%=*} binary=${pair#*=}
	case $arch in # the machine field of an ELF header
	amd64) machine=3e00 ;;
	arm64) machine=b700 ;;
	*) fail "$pair: expected amd64=BINARY or arm64=BINARY" ;;
	esac
	[ "$(od -An -tx1 -j18 -N2 "$binary" | tr -d ' ')" = $machine ] || fail "$binary is not a program for $arch"
	platform="\"architecture\":\"$arch\",\"os\":\"linux\""

	sh "$here/rootfs.sh" "$binary" >"$work/layer"
	gzip -n <"$work/layer" >"$work/blob"
	store layer.v1.tar+gzip
	layer=$descriptor layer_blob=$blob

	printf '{"created":"%s",%s,"config":{%s},"rootfs":{"type":"layers","diff_ids":["sha256:%s"]},"history":[{"created":"%s"}]}' \
		"$created" "$platform" "$settings" "$(digest "$work/layer")" "$created" >"$work/blob"
	store config.v1+json
	images="$images,{\"Config\":\"$blob\",\"RepoTags\":[$tags\"panda:$VERSION-$arch\"],\"Layers\":[\"$layer_blob\"]}"
	tags=

	printf '{"schemaVersion":2,"mediaType":"%s.manifest.v1+json","config":{%s},"layers":[{%s}]}' $type "$descriptor" "$layer" >"$work/blob"
	store manifest.v1+json
	manifests="$manifests,{$descriptor,\"platform\":{$platform}}"
done

index() { printf '{"schemaVersion":2,"mediaType":"%s.index.v1+json","manifests":[%s]}' $type "$1"; }
index "${manifests#,}" >"$work/blob"
store index.v1+json
index "{$descriptor,\"annotations\":{\"io.containerd.image.name\":\"docker.io/library/panda:$VERSION\",\"org.opencontainers.image.ref.name\":\"panda:$VERSION\"}}" >"$work/layout/index.json"
printf '{"imageLayoutVersion":"1.0.0"}' >"$work/layout/oci-layout"
# Docker without containerd's image store reads only this file. Its tags have one architecture each.
printf '[%s]' "${images#,}" >"$work/layout/manifest.json"

tar -C "$work/layout" --sort=name --format=ustar --owner=0 --group=0 --numeric-owner --mode=a-s --mtime="@$SOURCE_DATE_EPOCH" \
	-cf - blobs index.json manifest.json oci-layout >"$out"
