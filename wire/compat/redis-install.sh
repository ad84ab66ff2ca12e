#!/bin/sh
# Puts Redis 7.0.15's own tests, as Debian's source package has them, into the folder given as the argument, unless they
# are already there. It also installs the programs that the tests need. It uses a private sources list, so the system's
# configuration does not change.
set -u
suite=$1
version=7.0.15
[ -e "$suite/complete" ] && exit 0

if ! command -v redis-server >/dev/null || ! command -v tclsh >/dev/null || ! command -v ip >/dev/null; then
	apt-get -q -y -o DPkg::Lock::Timeout=300 install redis-server redis-tools tcl iproute2 >/dev/null || exit 1
fi
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
keyring=/usr/share/keyrings/debian-archive-keyring.gpg
signed=
[ -e $keyring ] && signed="[signed-by=$keyring] "
apt-get indextargets --format "deb-src $signed\$(REPO_URI) \$(RELEASE) \$(COMPONENT)" \
	'Created-By: Packages' 'Origin: Debian' | sort -u >"$work/sources.list"
mkdir -p "$work/state/lists/partial" "$work/archives/partial" "$work/source" "$suite"
private="-q -o Dir::Etc::sourcelist=$work/sources.list -o Dir::Etc::sourceparts=/dev/null
	-o Dir::State::lists=$work/state/lists -o Dir::Cache=$work/archives -o APT::Sandbox::User="
# shellcheck disable=SC2086 # a list of options
apt-get $private update >"$work/log" 2>&1
# shellcheck disable=SC2086
(cd "$work/source" && apt-get $private source --download-only redis) >>"$work/log" 2>&1
archive=$(find "$work/source" -name "redis_$version*.orig.tar.gz")
if [ -z "$archive" ] || ! tar xzf "$archive" -C "$suite" --strip-components=1 --wildcards '*/tests' '*/runtest' '*/src/mkreleasehdr.sh' '*/redis.conf'; then
	echo "redis-install: could not install Redis's own tests ($(tail -n 1 "$work/log"))" >&2
	exit 1
fi
touch "$suite/complete"
