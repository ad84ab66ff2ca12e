#!/bin/sh
# Creates a project in the current folder, migrates it and uses it. Arguments: polls or wagtail, and MySQL's socket.
set -eu
here=$(dirname "$0")

if [ "$1" = wagtail ]; then
	wagtail start project . >/dev/null
	settings=project/settings/base.py
else
	django-admin startproject project .
	python manage.py startapp polls
	cp "$here/polls_models.py" polls/models.py
	settings=project/settings.py
	echo 'INSTALLED_APPS.append("polls")' >>$settings
fi
cat >>$settings <<END
import pymysql
pymysql.install_as_MySQLdb()
ALLOWED_HOSTS = ["testserver"]
DATABASES = {"default": {"ENGINE": "django.db.backends.mysql", "NAME": "app", "USER": "root", "HOST": "$2"}}
END
python manage.py makemigrations -v 0
python manage.py migrate -v 0
python manage.py shell -v 0 -c "exec(open('$here/$1_use.py').read(), {})"
python manage.py inspectdb
