#!/bin/sh
# Puts programs that read a master's binary log into .cache/peers, for the long tier of
# wire/compat/mysqlslave: MySQL 8.0 and 8.4, Percona Toolkit, mydumper, MariaDB's clients,
# Debezium, and libraries for Python and Java.
# Debian's packages are unpacked and not installed.
#
# mysql-peers.sh calls this script, which may be rerun at any time and never fails.
set -u

cache=$(cd "$(dirname "$0")/../.." && pwd)/.cache/peers
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

install() { # arguments: the folder, a description, and the install function
	home=$cache/$1
	[ -e "$home/complete" ] && return 0
	rm -rf "$home"
	$3 >"$work/log" 2>&1 && touch "$home/complete" && return 0
	echo "mysql-peers: could not install $2 ($(tail -n 1 "$work/log"))"
}

mysql80() {
	micromamba create -q -y -p "$home" -c conda-forge 'mysql-server=8.0'
}

mysql80_client() {
	micromamba create -q -y -p "$home" -c conda-forge 'mysql-client=8.0'
}

mysql84() {
	micromamba create -q -y -p "$home" -c conda-forge 'mysql-server=8.4' 'mysql-client=8.4'
}

tools() {
	mkdir -p "$home" "$work/debs" && cd "$work/debs" &&
		apt-get -q download percona-toolkit libdbi-perl libdbd-mysql-perl libterm-readkey-perl libmariadb3 mariadb-client mariadb-client-core \
			mydumper libglib2.0-0 libpcre3 || return 1
	for package in *.deb; do
		dpkg -x "$package" "$home" || return 1
	done
}

python_library() {
	python3 -m venv "$home" && "$home/bin/pip" install -q --disable-pip-version-check mysql-replication==1.0.17
}

java_library() {
	mvn -q -B org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy \
		-Dartifact=com.zendesk:mysql-binlog-connector-java:0.30.1 "-DoutputDirectory=$home"
}

debezium() {
	{
		echo '<project><modelVersion>4.0.0</modelVersion><groupId>test</groupId><artifactId>test</artifactId><version>1</version><dependencies>'
		for part in embedded connector-mysql; do
			echo "<dependency><groupId>io.debezium</groupId><artifactId>debezium-$part</artifactId><version>3.2.0.Final</version></dependency>"
		done
		echo '</dependencies></project>'
	} >"$work/pom.xml"
	mvn -q -B -f "$work/pom.xml" org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy-dependencies "-DoutputDirectory=$home"
}

install mysql-8.0 "MySQL 8.0" mysql80
install mysql-8.0-client "MySQL 8.0's clients" mysql80_client
install mysql-8.4 "MySQL 8.4" mysql84
install mysql-tools "Percona Toolkit, mydumper, MariaDB's clients" tools
install mysql-replication-python "python-mysql-replication" python_library
install mysql-replication-java "mysql-binlog-connector-java" java_library
install debezium "Debezium" debezium
exit 0
