#!/bin/sh
# Runs MySQL 5.5's own tests on panda: mysql-suite.sh FOLDER [pattern of names [flags of the test]]
# FOLDER is the folder mysql-test of MySQL 5.5's source. PANDA may name a binary that is built already. The flags are
# those of wire/compat/mysqlsuite; -test.run=TestSuite or -test.run=TestReplication/master selects a part.
# With the folder of MySQL 8.0.40, pass -test.run=TestMySQL8Statements.
# The clients are Debian's MariaDB programs, unpacked and not installed. Servers and tests have no network access.
set -eu

root=$(cd "$(dirname "$0")/../.." && pwd)
tests=$(cd "$1" && pwd)
only=${2:-}
shift $(($# < 2 ? $# : 2))
cache=$root/.cache/peers/mariadb-test
if [ ! -x "$cache/usr/bin/mariadb-dump" ]; then
	work=$(mktemp -d)
	(cd "$work" && apt-get -q download mariadb-test mariadb-client mariadb-client-core libpcre2-posix3 &&
		for package in *.deb; do dpkg -x "$package" "$cache"; done)
	rm -rf "$work"
fi
cd "$root"
if [ -z "${PANDA:-}" ]; then
	PANDA=$root/.cache/panda
	go build -o "$PANDA" ./appliance/cmd/panda
fi
go test -c -o .cache/mysqlsuite.test ./wire/compat/mysqlsuite
export MYSQL_TESTS="$tests" MYSQL_ONLY="$only" PANDA MYSQL_CLIENTS="$cache/usr/bin"
export LD_LIBRARY_PATH="$(echo "$cache"/usr/lib/*-linux-gnu)"
cd wire/compat/mysqlsuite
exec unshare -n sh -c 'ip link set lo up; exec ../../../.cache/mysqlsuite.test -test.v -test.timeout 6h "$@"' - "$@"
