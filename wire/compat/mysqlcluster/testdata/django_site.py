"""A Django site with a persistent connection and a transaction per request. POST creates a page and GET lists them.

Without an argument it migrates the database; with a port it serves. DATABASE is the address of the cluster.
"""
import collections
import collections.abc
import os
import sys
from wsgiref.simple_server import make_server

import pymysql

pymysql.install_as_MySQLdb()
for name in collections.abc.__all__:  # Django 2.0, the last one for MySQL 5.5, is older than Python 3.10
    setattr(collections, name, getattr(collections.abc, name))

from django.conf import settings
from django.core.wsgi import get_wsgi_application

host, port = os.environ["DATABASE"].split(":")
database = {"ENGINE": "django.db.backends.mysql", "NAME": "tenant_site", "USER": "site", "PASSWORD": "secret", "HOST": host, "PORT": port,
            "CONN_MAX_AGE": None, "ATOMIC_REQUESTS": True}
settings.configure(
    DATABASES={"default": database}, ROOT_URLCONF=__name__, SECRET_KEY="test", ALLOWED_HOSTS=["*"], SITE_ID=1, USE_I18N=False,
    INSTALLED_APPS=["django.contrib." + name for name in ("contenttypes", "auth", "sessions", "sites", "flatpages")],
    MIDDLEWARE=["django.contrib.sessions.middleware.SessionMiddleware"])
application = get_wsgi_application()

from django.contrib.flatpages.models import FlatPage
from django.core import management
from django.http import JsonResponse
from django.urls import path


def pages(request):
    if request.method == "POST":
        title = request.session["last"] = request.POST["title"]
        FlatPage.objects.create(url="/" + title, title=title).sites.add(1)
    return JsonResponse(list(FlatPage.objects.filter(sites=1).order_by("-id").values("title")[:10]), safe=False)


urlpatterns = [path("", pages)]
if len(sys.argv) == 1:
    management.call_command("migrate", verbosity=0)
else:
    make_server("127.0.0.1", int(sys.argv[1]), application).serve_forever()
