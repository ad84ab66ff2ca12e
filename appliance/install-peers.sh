#!/bin/sh
# Installs the tools for the long tests of the console and the metrics: Chromium, Playwright's library, promtool and
# the three exporters. All except Chromium go to .cache/peers/console.
#
# It may be run again at any time. It never fails: anything that could not be installed is listed on standard output,
# and the tests that need it are skipped with a message.
set -u
[ "${PANDA_TEST:-}" = long ] || exit 0

to=$(cd "$(dirname "$0")/.." && pwd)/.cache/peers/console
mkdir -p "$to/bin"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 1' INT TERM

missing() { echo "install-peers: could not install $1"; }
have() { [ -x "$to/bin/$1" ] || command -v "$1" >/dev/null; }

# unpack PROGRAM PACKAGE unpacks a package, because installing it would start its service.
unpack() {
	have "$1" || (cd "$work" && apt-get download "$2" && dpkg -x "$2"_*.deb "$2" && cp "$2/usr/bin/$1" "$to/bin/") >/dev/null 2>&1 ||
		missing "$1 (Debian's package $2)"
}
unpack promtool prometheus
unpack prometheus-redis-exporter prometheus-redis-exporter
unpack prometheus-mysqld-exporter prometheus-mysqld-exporter

have memcached_exporter || GOBIN="$to/bin" go install github.com/prometheus/memcached_exporter/cmd/memcached_exporter@v0.15.0 >/dev/null 2>&1 ||
	missing "memcached_exporter (go install failed)"
have chromium || apt-get -q -y -o DPkg::Lock::Timeout=120 --no-install-recommends install chromium fonts-inter >/dev/null 2>&1 ||
	missing "chromium (apt-get install needs root)"
[ -d "$to/node_modules/playwright-core" ] || npm install --prefix "$to" --no-audit --no-fund playwright-core@1.66.1 >/dev/null 2>&1 ||
	missing "playwright-core (it needs Node.js and npm)"
exit 0
