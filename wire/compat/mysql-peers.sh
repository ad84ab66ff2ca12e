#!/bin/sh
# Puts a real MySQL 5.5.9 into .cache/peers/mysql-5.5.9. It comes from Maven Central, where it was bundled with MySQL's
# Java connector. Debian's MariaDB and the MyISAM tools go to .cache/peers/mariadb. They are unpacked and not installed,
# so that no service runs. MariaDB's own tests include data files of old servers. These files go to
# .cache/peers/mariadb-test-data.
#
# install-peers.sh calls this script. It is safe to rerun, and never fails: anything that could not be installed is
# listed on standard output, and the tests that need it are skipped with a message.
set -u

root=$(cd "$(dirname "$0")/../.." && pwd)
mkdir -p "$root/.cache/peers"
cache=$(realpath "$root/.cache/peers") # a venv records its path, and .ci/run shares the folder through a link
server=$cache/mysql-5.5.9
tools=$cache/mariadb
artifact=mysql:mysql-connector-mxj-db-files:5.0.12

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

missing() { # arguments: the missing item, and the reason
	echo "mysql-peers: could not install $1 ($2)"
}

install_server() {
	[ -e "$server/complete" ] && return 0
	for program in mvn unzip; do
		command -v $program >/dev/null && continue
		missing "MySQL 5.5.9" "there is no $program"
		return 0
	done
	if ! mvn -q -B org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy \
		"-Dartifact=$artifact" "-DoutputDirectory=$work" >"$work/log" 2>&1; then
		missing "MySQL 5.5.9" "$(tail -n 1 "$work/log")"
		return 0
	fi
	rm -rf "$server"
	mkdir -p "$server/data" "$server/share"
	(cd "$work" && unzip -q mysql-connector-*.jar '5-5-9/Linux-x86_64/mysqld' '5-5-9/*.jar') &&
		cp "$work/5-5-9/Linux-x86_64/mysqld" "$server/mysqld" && chmod +x "$server/mysqld" &&
		unzip -q "$work/5-5-9/data_dir.jar" -d "$server/data" && rm -rf "$server/data/META-INF" &&
		unzip -q "$work/5-5-9/share_dir.jar" -d "$server/share" &&
		"$server/mysqld" --version >"$work/log" 2>&1 && touch "$server/complete" && return 0
	missing "MySQL 5.5.9" "$(tail -n 1 "$work/log")"
}

install_tools() {
	[ -e "$tools/complete" ] && [ -e "$tools/usr/sbin/mariadbd" ] && return 0
	if ! command -v apt-get >/dev/null; then
		missing "myisampack, myisamchk" "there is no apt-get"
		return 0
	fi
	rm -rf "$tools"
	mkdir -p "$tools"
	(cd "$work" && { apt-get -q download mariadb-server mariadb-server-core || { apt-get -q update && apt-get -q download mariadb-server mariadb-server-core; }; }) >"$work/log" 2>&1 &&
		dpkg -x "$work"/mariadb-server_*.deb "$tools" && dpkg -x "$work"/mariadb-server-core_*.deb "$tools" && "$tools/usr/bin/myisampack" --version >"$work/log" 2>&1 &&
		touch "$tools/complete" && return 0
	missing "myisampack, myisamchk" "$(tail -n 1 "$work/log")"
}

install_data() {
	data=$cache/mariadb-test-data
	[ -e "$data/complete" ] && return 0
	command -v apt-get >/dev/null || return 0 # a missing tool has already been reported
	rm -rf "$data"
	mkdir -p "$data"
	(cd "$work" && apt-get -q download mariadb-test-data) >"$work/log" 2>&1 &&
		dpkg --fsys-tarfile "$work"/mariadb-test-data_*.deb | tar xf - -C "$data" --wildcards '*/std_data/*' 2>"$work/log" &&
		touch "$data/complete" && return 0
	missing "files of old servers" "$(tail -n 1 "$work/log")"
}

# MariaDB's tests of the client protocol, unpacked and not installed.
install_client_test() {
	tests=$cache/mariadb-client-test
	[ -e "$tests/complete" ] && return 0
	command -v apt-get >/dev/null || return 0 # a missing tool has already been reported
	rm -rf "$tests"
	mkdir -p "$tests"
	(cd "$work" && apt-get -q download mariadb-test) >"$work/log" 2>&1 &&
		dpkg --fsys-tarfile "$work"/mariadb-test_*.deb | tar xf - -C "$tests" ./usr/bin/mariadb-client-test 2>"$work/log" &&
		touch "$tests/complete" && return 0
	missing "mysql_client_test" "$(tail -n 1 "$work/log")"
}

# Both generations of the driver for Java; they are skipped if maven is missing.
install_drivers() {
	command -v mvn >/dev/null || return 0
	for driver in com.mysql:mysql-connector-j:8.0.33 mysql:mysql-connector-java:5.1.49; do
		mvn -q -B org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy \
			"-Dartifact=$driver" "-DoutputDirectory=$clients/java" >"$work/log" 2>&1 || return 1
	done
}

# Clients of other languages: mysql2, Connector/J.
install_clients() {
	clients=$cache/mysql-clients
	[ -e "$clients/complete" ] && return 0
	for program in node npm; do
		command -v $program >/dev/null && continue
		missing "clients of MySQL" "there is no $program"
		return 0
	done
	rm -rf "$clients"
	mkdir -p "$clients/node"
	(cd "$clients/node" && npm install --silent --no-audit --no-fund --ignore-scripts --prefix . mysql2@3.27.0) >"$work/log" 2>&1 &&
		mkdir -p "$clients/java" && install_drivers && touch "$clients/complete" && return 0
	missing "clients of MySQL" "$(tail -n 1 "$work/log")"
}

# Frameworks that use mysql2, each in a folder of its own.
install_node() { # name, version
	framework=$cache/mysql-$1
	[ -e "$framework/complete" ] && return 0
	command -v npm >/dev/null || return 0 # a missing tool has already been reported
	rm -rf "$framework"
	mkdir -p "$framework/node"
	(cd "$framework/node" && npm install --silent --no-audit --no-fund --ignore-scripts --prefix . "$1@$2" mysql2@3.27.0) >"$work/log" 2>&1 &&
		touch "$framework/complete" && return 0
	missing "$1" "$(tail -n 1 "$work/log")"
}

# PyMySQL, and frameworks that use it. Django 2.0 is the last release that supports MySQL 5.5. It imports distutils and
# cgi, which Python no longer has; setuptools and legacy-cgi provide them.
install_frameworks() {
	frameworks=$cache/mysql-frameworks
	[ -e "$frameworks/complete" ] && "$frameworks/bin/python" -c "import cgi, distutils" 2>/dev/null && return 0
	command -v python3 >/dev/null || return 0
	rm -rf "$frameworks"
	python3 -m venv "$frameworks" >"$work/log" 2>&1 &&
		"$frameworks/bin/pip" install -q --disable-pip-version-check pymysql==1.2.4 django==2.0.13 sqlalchemy==2.0.59 \
			setuptools==84.2.1 legacy-cgi==2.6.4 >"$work/log" 2>&1 &&
		touch "$frameworks/complete" && return 0
	missing "PyMySQL, Django, SQLAlchemy" "$(tail -n 1 "$work/log")"
}

# Debian's package of WordPress, a common MySQL application, unpacked and not installed.
install_wordpress() {
	site=$cache/wordpress
	[ -e "$site/complete" ] && return 0
	command -v apt-get >/dev/null && command -v php >/dev/null || return 0
	rm -rf "$site"
	mkdir -p "$site"
	(cd "$work" && apt-get -q download wordpress) >"$work/log" 2>&1 && dpkg -x "$work"/wordpress_*.deb "$site" && touch "$site/complete" && return 0
	missing "WordPress" "$(tail -n 1 "$work/log")"
}

# MySQL 5.7 from conda-forge, as a newer master and slave.
install_mysql57() {
	newer=$cache/mysql-5.7
	[ -e "$newer/complete" ] && return 0
	rm -rf "$newer"
	micromamba create -q -y -p "$newer" -c conda-forge mysql=5.7 >"$work/log" 2>&1 && touch "$newer/complete" && return 0
	missing "MySQL 5.7" "$(tail -n 1 "$work/log")"
}

# Galera's library, for the comparison of clusters.
install_galera() {
	galera=$cache/galera
	[ -e "$galera/complete" ] && return 0
	command -v apt-get >/dev/null || return 0 # a missing tool has already been reported
	rm -rf "$galera"
	mkdir -p "$galera"
	(cd "$work" && apt-get -q download galera-4) >"$work/log" 2>&1 && dpkg -x "$work"/galera-4_*.deb "$galera" && touch "$galera/complete" && return 0
	missing "Galera" "$(tail -n 1 "$work/log")"
}

install_server
install_tools
install_frameworks
[ "${PANDA_TEST:-}" = long ] || exit 0
install_data
install_client_test
install_clients
install_node sequelize 6.37.8
install_node typeorm 0.3.31
install_wordpress
install_mysql57
install_galera
"$(dirname "$0")/mysql-follower-peers.sh"
"$(dirname "$0")/mysql-app-peers.sh"
exit 0
