#!/bin/sh
# Puts the applications of wire/compat/mysql8 into .cache/peers/apps-NAME. Arguments: the names; by default all of them.
# Debian's packages are unpacked and not installed.
#
# mysql-peers.sh calls this script, which may be rerun at any time and never fails.
set -u

here=$(cd "$(dirname "$0")" && pwd)
programs=$here/mysql8/testdata/apps
cache=$(cd "$here/../.." && pwd)/.cache/peers
log=$(mktemp)
trap 'rm -f "$log"' EXIT

from_pypi() {
	python3 -m venv --without-pip . && python3 -m pip --python bin/python install -q --disable-pip-version-check --no-compile "$@"
}

# Unpacks the source archive of the package $1 in version $2, which has its tests.
source_from_pypi() {
	python3 -m pip download -q --disable-pip-version-check --no-deps --no-binary "$1" "$1==$2" && tar xf "$1-$2.tar.gz" && mv "$1-$2" "$1"
}

from_conda() {
	micromamba create -q -y -p "$PWD/usr" -c conda-forge "$@"
}

from_npm() {
	from_conda nodejs=22 && PATH=$PWD/usr/bin:$PATH npm install --no-audit --no-fund --ignore-scripts --legacy-peer-deps --prefix . "$@"
}

from_debian() {
	apt-get -q download "$@" || return 1
	for package in *.deb; do
		dpkg -x "$package" . && rm "$package" || return 1
	done
}

install() {
	case $1 in
	python) from_pypi mysqlclient==2.3.1 django==5.2.20 wagtail==8.1.1 'pymysql[rsa]==1.2.4' sqlalchemy==2.1.9 alembic==1.20.1 ;;
	suites)
		from_pypi mysqlclient==2.3.1 django==5.2.20 sqlalchemy==2.1.10 pytest==9.2.0 && source_from_pypi django 5.2.20 && source_from_pypi sqlalchemy 2.1.10
		;;
	airflow) from_pypi mysqlclient==2.3.1 aiomysql==0.3.2 apache-airflow==3.3.2 ;;
	mlflow) from_pypi mysql-connector-python==26.10.0 mlflow-skinny==3.17.2 sqlalchemy==2.0.59 alembic==1.20.1 ;;
	node)
		from_npm mysql2@3.27.0 drizzle-orm@0.45.4 drizzle-kit@0.31.11 @strapi/database@5.54.0 typeorm@1.1.4 sequelize@6.37.8 \
			@mikro-orm/core@7.2.1 @mikro-orm/mysql@7.2.1
		;;
	ghost) # its package has a lock file for pnpm
		from_npm pnpm@12.4.2 && npm pack --silent ghost@6.65.0 && tar xf ghost-*.tgz &&
			(PATH=$PWD/usr/bin:$PATH && cd package && ../node_modules/.bin/pnpm install --prod --frozen-lockfile --ignore-scripts)
		;;
	java) mvn -q -B -f "$programs/java/pom.xml" org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy-dependencies "-DoutputDirectory=$PWD" ;;
	gorm) go -C "$programs/gorm" mod download ;;
	gitea) from_conda gitea=1.25.5 ;;
	php) from_debian mediawiki mediawiki-classes php8.2-mbstring php8.2-xml php8.2-intl libonig5 ;;
	*) echo "unknown name" && false ;;
	esac
}

for name in ${*:-python suites airflow mlflow node ghost java gorm gitea php}; do
	home=$cache/apps-$name
	[ -e "$home/complete" ] && continue
	rm -rf "$home" && mkdir -p "$home"
	(cd -P "$home" && install "$name" && touch complete) >"$log" 2>&1 || echo "mysql-peers: could not install apps-$name ($(tail -n 3 "$log"))"
done
exit 0
