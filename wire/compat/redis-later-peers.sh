#!/bin/sh
# Installs the later versions that the long tier compares panda with: Redis 7.2, Redis 8.8 and Valkey 9.1 from
# conda-forge, and Valkey's own tests from Debian's source package. They go to .cache/peers, if they are missing.
# The script never fails: whatever it cannot install is listed, and the tests that need it are skipped with a message.
set -u
cache=$(cd "$(dirname "$0")/../.." && pwd)/.cache/peers
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

missing() { echo "install-peers: could not install $1 ($(tail -n 1 "$work/log" 2>/dev/null))"; }

install_server() { # folder, package
	[ -e "$cache/$1/complete" ] && return 0
	rm -rf "${cache:?}/$1"
	micromamba create -q -y -p "$cache/$1" -c conda-forge "$2" >"$work/log" 2>&1 && touch "$cache/$1/complete" && return 0
	missing "$2"
}

# install_suite asks the system's Debian archive for the source package from Debian unstable, with a private list of
# sources.
install_suite() {
	suite=$cache/valkey-tests
	[ -e "$suite/complete" ] && return 0
	archive=$(apt-get indextargets --format "\$(REPO_URI)" 'Created-By: Packages' 'Label: Debian' 2>"$work/log" | head -n 1)
	echo "deb-src [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $archive sid main" >"$work/sources.list"
	mkdir -p "$work/lists/partial" "$work/archives/partial" "$suite"
	private="-q -o Dir::Etc::sourcelist=$work/sources.list -o Dir::Etc::sourceparts=/dev/null
		-o Dir::State::lists=$work/lists -o Dir::Cache=$work/archives -o APT::Sandbox::User="
	# shellcheck disable=SC2086 # a list of options
	(cd "$work" && apt-get $private update && apt-get $private source --download-only valkey &&
		tar xf valkey_9.1.*.orig.tar.* -C "$suite" --strip-components=1 --wildcards --no-wildcards-match-slash '*/tests' '*/runtest' '*/valkey.conf' '*/src/version.h') \
		>"$work/log" 2>&1 && touch "$suite/complete" && return 0
	missing "Valkey 9.1's own tests"
}

mkdir -p "$cache"
install_server redis-7.2 redis-server=7.2.11
install_server redis-8.8 redis-server=8.8.0
install_server valkey-9.1 valkey-server=9.1.0
install_suite
exit 0
