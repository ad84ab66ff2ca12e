# Installs and queries the servers that pages have in common. Each function also works after `on HOST`.

# install_package leaves the files, the user and the unit that the Debian package leaves.
install_package() {
	execute sh -ec '
		rm /usr/local/bin/panda
		sh /src/firmware/install.sh /opt/manual/panda "" /usr
		sed -i "s/^DynamicUser=yes/User=panda/" /usr/lib/systemd/system/panda.service
		mkdir -p /etc/panda
		mv /usr/share/doc/panda/panda.toml /etc/panda/
		sh /src/firmware/deb/postinst configure'
	hash -r
}

# set_setting SECTION NAME VALUE edits /etc/panda/panda.toml as an operator would.
set_setting() {
	execute sed -i -E "/^\[$1\]/,/^\[/ s|^#? ?$2 = .*|$2 = $3|" /etc/panda/panda.toml
	execute grep -qxF "$2 = $3" /etc/panda/panda.toml
}

# install_mysql 5.5|8.4 [LINE...] installs the original as the running service mysql, with Debian's paths. Each LINE is
# added to the section [mysqld] of /etc/mysql/my.cnf. root has no password.
install_mysql() {
	local base=$PEERS/mysql-8.4 program=bin/mysqld
	[ "$1" != 5.5 ] || base=$PEERS/mysql-5.5.9 program=mysqld
	needs "$base/complete" mysql
	execute bash -es "$1" "$base" "$program" "${@:2}" <<-'END'
		getent passwd mysql >/dev/null || useradd --system --user-group mysql
		install -d -o mysql -g mysql /var/lib/mysql /var/log/mysql /run/mysqld
		mkdir -p /etc/mysql
		printf '%s\n' '[client]' socket=/run/mysqld/mysqld.sock '[mysqld]' user=mysql datadir=/var/lib/mysql \
			socket=/run/mysqld/mysqld.sock pid-file=/run/mysqld/mysqld.pid "${@:4}" >/etc/mysql/my.cnf
		ln -sf "$2/$3" /usr/sbin/mysqld
		if [ "$1" = 5.5 ]; then
			mkdir -p /usr/share/mysql-5.5
			cp -R "$2"/share/share/* /usr/share/mysql-5.5/
			printf '%s\n' basedir=/usr lc-messages-dir=/usr/share/mysql-5.5 character-sets-dir=/usr/share/mysql-5.5/charsets >>/etc/mysql/my.cnf
			cp -R "$2"/data/{mysql,performance_schema} /var/lib/mysql/
			chown -R mysql: /var/lib/mysql
		else
			mysqld --initialize-insecure 2>/var/log/mysql/initialize.log
		fi
		printf '%s\n' '[Service]' ExecStart=/usr/sbin/mysqld \
			"ExecStartPost=/bin/sh -c 'until mysqladmin -s ping; do kill -0 \$MAINPID || exit 1; sleep 0.1; done'" >/etc/systemd/system/mysql.service
		systemctl daemon-reload
		systemctl start mysql
	END
}

# query STATEMENTS [OPTION...] prints the rows that the mysql client receives. Without options, it connects to 127.0.0.1:3306.
query() {
	[ $# -gt 1 ] || set -- "$1" -h 127.0.0.1
	execute mysql -u root -N "${@:2}" -e "$1"
}

# memcache REQUESTS [PORT [HOST]] sends text requests, separated by \r\n, and prints the replies.
memcache() {
	printf "$1\r\nquit\r\n" | execute nc "${3:-127.0.0.1}" "${2:-11211}" | tr -d '\r'
}

# start_service [SETTING...] installs the package, and starts a node that keeps keys and tables.
start_service() {
	install_package
	printf '%s\n' 'persist.mode = "log"' 'mysql.enabled = true' "$@" | execute tee /etc/panda/panda.d/local.toml >/dev/null
	execute systemctl start panda
}

# sql STATEMENTS prints the rows that the service's root receives, as CSV without a header.
sql() {
	execute panda sql --format csv -e "$1" | tr -d '\r' | tail -n +2
}

# shop prints statements that create the InnoDB table shop.orders and the MyISAM table shop.log, with 4096 rows each.
shop() {
	local rows
	echo 'CREATE DATABASE shop; USE shop; CREATE TABLE orders (id INT PRIMARY KEY, note VARCHAR(100), KEY (note)) ENGINE=InnoDB;'
	echo 'INSERT INTO orders VALUES (1, MD5(0));'
	for ((rows = 1; rows < 4096; rows *= 2)); do
		echo "INSERT INTO orders SELECT id + $rows, MD5(id + $rows) FROM orders;"
	done
	echo 'CREATE TABLE log (id INT PRIMARY KEY, note VARCHAR(100)) ENGINE=MyISAM; INSERT INTO log SELECT * FROM orders;'
}

# mysql8_clients puts MySQL 8.4's clients in front of Debian's.
mysql8_clients() {
	needs "$PEERS/mysql-8.4/complete"
	execute ln -s "$PEERS"/mysql-8.4/bin/{mysql,mysqldump} /usr/local/bin/
	hash -r
}
