#!/bin/sh
# Installs the application $1 in the current folder, uses it, and prints the results. PEER is the folder of its packages.
# The database is app at 127.0.0.1:$PORT, and the account is app with the password secret.
set -eu
here=$(dirname "$0")
export PATH="$PEER/bin:$PEER/usr/bin:$PATH" ADDRESS="app:secret@127.0.0.1:$PORT/app" TZ=UTC LC_ALL=C.UTF-8 PYTHONHASHSEED=0
export NODE_PATH="$PEER/node_modules"

manage() { python manage.py "$@" -v 0; }

use_django() { # arguments: the file of settings, and the program
	cat >>"$1" <<-END
		ALLOWED_HOSTS = ["testserver"]
		DATABASES = {"default": dict(ENGINE="django.db.backends.mysql", NAME="app", USER="app", PASSWORD="secret", HOST="${DJANGO_SOCKET:-127.0.0.1}", PORT=$PORT)}
	END
	manage makemigrations
	manage migrate
	manage shell -c "exec(open('$here/python/$2').read(), {})"
	manage inspectdb
}

run_django() {
	django-admin startproject project .
	manage startapp polls
	cp "$here/python/polls_models.py" polls/models.py
	echo 'INSTALLED_APPS.append("polls")' >>project/settings.py
	use_django project/settings.py polls_use.py
	sed -i 's/ text = / label = /; s/=120/=200/; s/=1000/=500/; s/"other"/"other", db_comment="shown"/' polls/models.py
	sed -i 's/opened/started/' polls/models.py
	yes | manage makemigrations
	manage migrate
	manage migrate polls 0001
	manage migrate
	manage makemigrations --check
	manage dumpdata polls -o polls.json
	manage flush --no-input
	manage loaddata polls.json
}

run_wagtail() {
	wagtail start project . >&2
	use_django project/settings/base.py wagtail_use.py
}

run_airflow() {
	export AIRFLOW_HOME="$PWD" AIRFLOW__CORE__LOAD_EXAMPLES=false AIRFLOW__DATABASE__SQL_ALCHEMY_CONN="mysql+mysqldb://$ADDRESS"
	mkdir dags && cp "$here/python/airflow_dags.py" dags
	python "$here/python/airflow_use.py" 3>&1 >&2
}

run_drizzle() {
	ln -s "$PEER/node_modules" .
	kit() { node_modules/.bin/drizzle-kit "$@" --config config.json >&2; }
	echo '{"dialect": "mysql", "schema": "schema.js", "out": "out", "dbCredentials": {"url": "mysql://'"$ADDRESS"'"}}' >config.json
	cp "$here/node/drizzle_schema.js" schema.js
	kit generate --name first
	kit migrate
	node "$here/node/drizzle.js"
	sed -i 's/length: 40/length: 60/' schema.js
	kit generate --name second
	kit migrate
	rm -r out
	kit pull
	cat out/schema.ts
}

run_java() { java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp "$PEER/*" "$@" "jdbc:mysql://$ADDRESS"; }

# Without TLS, mysql2 refuses an account's first login unless it may fetch the server's key. Later logins use the server's cache.
[ ! -d "$NODE_PATH/mysql2" ] || node -e "require('mysql2').createConnection('mysql://$ADDRESS?allowPublicKeyRetrieval=true').end()"

case $1 in
django | wagtail | airflow | drizzle) "run_$1" ;;
sqlalchemy | mlflow | gitea) python3 "$here/python/$1_use.py" ;;
strapi | typeorm | sequelize | mikroorm | ghost) node "$here/node/$1.js" ;;
hibernate) javac -J-XX:TieredStopAtLevel=1 -proc:none -cp "$PEER/*" -d . "$here/java/UseHibernate.java" && run_java -cp ".:$PEER/*" UseHibernate ;;
flyway) cp "$here"/java/*.sql . && run_java "$here/java/UseFlyway.java" ;;
liquibase) cp "$here/java/changes.yaml" . && run_java "$here/java/UseLiquibase.java" ;;
gorm) go -C "$here/gorm" run . ;;
wordpress) WORDPRESS=$PEER php "$here/../../../mysqlclients/testdata/wordpress.php" "127.0.0.1:$PORT" app app secret ;;
mediawiki) . "$here/php/mediawiki.sh" ;;
*) exit 2 ;;
esac
