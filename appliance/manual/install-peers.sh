#!/bin/sh
# Installs the programs that the manual's test needs besides the original servers. The script can be rerun, and never
# fails: it prints what it could not install, and the pages that need it are skipped.
[ "$(id -u)" = 0 ] && command -v apt-get >/dev/null || exit 0 # the test needs root and Debian
packages="netcat-openbsd procps iproute2 curl"
[ "${PANDA_TEST:-}" != long ] || command -v mysql >/dev/null || packages="$packages mariadb-client"
for package in $packages; do
	dpkg-query -W -f '${db:Status-Status}' $package 2>/dev/null | grep -qx installed ||
		apt-get -q -y -o DPkg::Lock::Timeout=120 --no-install-recommends install $package >/dev/null 2>&1 ||
		echo "install-peers: could not install $package (apt-get install failed)"
done
