#!/bin/sh
# Creates a Wagtail project in the current folder, migrates it and uses it. The argument is MySQL's socket.
set -eu
wagtail start project .
cat >>project/settings/base.py <<END
import pymysql
pymysql.install_as_MySQLdb()
DATABASES = {"default": {"ENGINE": "django.db.backends.mysql", "NAME": "app", "USER": "root", "HOST": "$1"}}
END
python manage.py migrate -v 0
python manage.py shell -v 0 -c "exec(open('$(dirname "$0")/../../mysql8/testdata/apps/python/wagtail_use.py').read(), {})"
