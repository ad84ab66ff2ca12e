"""Creates and uses a MySQL schema with Django over a Unix socket, and prints the results."""
import collections
import collections.abc
import datetime
import decimal
import sys
import warnings

import pymysql

pymysql.install_as_MySQLdb()
for name in collections.abc.__all__:  # Django 2.0, the last one for MySQL 5.5, is older than Python 3.10
    setattr(collections, name, getattr(collections.abc, name))

import django
from django.apps import AppConfig
from django.conf import settings


class Books(AppConfig):
    name, label = "__main__", "books"


here = {"ENGINE": "django.db.backends.mysql", "NAME": "site", "USER": "root", "OPTIONS": {"unix_socket": sys.argv[1], "charset": "utf8"}}
with pymysql.connect(unix_socket=sys.argv[1], user="root") as db:
    db.cursor().execute("DROP DATABASE IF EXISTS site")
    db.cursor().execute("CREATE DATABASE site CHARACTER SET utf8")
apps = ["django.contrib." + name for name in ("contenttypes", "auth", "sessions", "admin", "messages", "sites", "redirects", "flatpages")] + ["__main__.Books"]
settings.configure(DATABASES={"default": here}, INSTALLED_APPS=apps, USE_I18N=False, USE_TZ=False, TIME_ZONE="UTC", SITE_ID=1, PASSWORD_HASHERS=["django.contrib.auth.hashers.MD5PasswordHasher"])
django.setup()

from django.contrib.auth.models import Group, Permission, User
from django.contrib.sessions.backends.db import SessionStore
from django.core import management, serializers
from django.db import DatabaseError, connection, models, transaction
from django.db.models import Avg, Case, Count, Exists, F, Max, OuterRef, Q, StdDev, Subquery, Sum, Value, When
from django.db.models.functions import Cast, Coalesce, Concat, ExtractWeekDay, Length, Lower, StrIndex, Substr, TruncDate, TruncMonth, Upper


def show(title, *things):
    print(title + ":", *[repr(t) for t in things])


def failing(title, work):
    try:
        with transaction.atomic():
            work()
        show(title, "no error")
    except DatabaseError as e:
        show(title, type(e).__name__, e.args)


class Author(models.Model):
    name = models.CharField(max_length=50, unique=True)
    rate = models.DecimalField(max_digits=8, decimal_places=2, null=True)

    class Meta:
        app_label = "books"


class Book(models.Model):
    author = models.ForeignKey(Author, models.CASCADE, related_name="books")
    others = models.ManyToManyField(Author, related_name="helped")
    title = models.CharField(max_length=80, db_index=True)
    text = models.TextField(blank=True)
    raw = models.BinaryField(null=True)
    sold = models.PositiveIntegerField(default=0)
    weight = models.FloatField(null=True)
    hard = models.BooleanField(default=False)
    printed = models.DateField(null=True)
    seen = models.DateTimeField(null=True)
    at = models.TimeField(null=True)
    took = models.DurationField(null=True)
    key = models.UUIDField(null=True)
    address = models.GenericIPAddressField(null=True)

    class Meta:
        app_label = "books"
        unique_together = [("author", "title")]
        ordering = ["id"]


warnings.simplefilter("ignore")
management.call_command("migrate", verbosity=0)
show("tables", sorted(connection.introspection.table_names()))
with connection.schema_editor() as schema:
    schema.create_model(Author)
    schema.create_model(Book)
    old = Book._meta.get_field("title")
    new = models.CharField(max_length=120, default="none")
    new.set_attributes_from_name("title")
    new.model = Book
    schema.alter_field(Book, old, new)
    pages = models.BigIntegerField(null=True)
    pages.contribute_to_class(Book, "pages")
    schema.add_field(Book, pages)
    schema.add_index(Book, models.Index(fields=["sold", "-printed"], name="sold_printed"))
    schema.remove_field(Book, Book._meta.get_field("address"))
Book._meta.local_fields = [f for f in Book._meta.local_fields if f.name != "address"]
Book._meta._expire_cache()
with connection.cursor() as c:
    for table in ("books_book", "books_author", "auth_permission", "django_session"):
        c.execute("SHOW CREATE TABLE " + table)
        show("made", c.fetchone())
    show("constraints", sorted(connection.introspection.get_constraints(c, "books_book").items()))
    show("columns", connection.introspection.get_table_description(c, "books_book"))

ann, bob = Author.objects.create(name="Ann Ö", rate=decimal.Decimal("12.50")), Author.objects.create(name="Bob's %s")
for i in range(6):
    b = Book.objects.create(
        author=(ann, bob)[i % 2], title="t%d" % i, text="long " * i, raw=b"\x00\xff'", sold=i * 10, weight=i / 3, hard=i > 2, printed=datetime.date(2001, i + 1, 3),
        seen=datetime.datetime(2001, 2, 3, 4, 5, i), at=datetime.time(1, 2, i), took=datetime.timedelta(hours=i), pages=2**40 + i)
    b.others.add(ann, bob)
books = Book.objects
show("rows", list(books.values_list()))
show("filtered", list(books.filter(Q(title__in=["t1", "t2"]) | Q(sold__gte=40), author__name__icontains="ö").values_list("title", flat=True)))
show("texts", [books.filter(**{"title__" + how: "T1"}).count() for how in ("exact", "iexact", "contains", "icontains", "startswith", "istartswith", "endswith", "regex", "iregex")])
show("dates", books.filter(printed__year=2001, printed__month__gt=3, seen__second=4).count(), list(books.dates("printed", "month")), list(books.datetimes("seen", "minute")))
show("sums", books.aggregate(Sum("sold"), Avg("weight"), Max("printed"), StdDev("sold"), Count("author", distinct=True)))
show("groups", list(Author.objects.annotate(n=Count("books"), s=Sum("books__sold")).filter(n__gt=1).order_by("-s").values_list("name", "n", "s")))
show("months", list(books.order_by().annotate(m=TruncMonth("printed"), d=TruncDate("seen"), w=ExtractWeekDay("printed")).values("m", "d", "w").annotate(Count("id")).order_by("m")))
newest = books.filter(author=OuterRef("pk")).order_by("-printed")
show("subqueries", list(Author.objects.annotate(last=Subquery(newest.values("title")[:1]), any=Exists(newest.filter(hard=True))).order_by("id").values_list("name", "last", "any")))
show("functions", list(books.annotate(
    a=Concat("title", Value("-"), "author__name"), b=Coalesce("author__rate", Value(0)), c=Length("text"), d=Upper(Lower("title")), e=Substr("title", 2, 1), f=StrIndex("text", Value("n")),
    g=Cast("sold", models.CharField(max_length=5)), h=Case(When(sold__lt=20, then=Value("few")), default=Value("many"), output_field=models.CharField())).values_list(*"abcdefgh")))
show("changed", books.filter(sold__gt=20).update(sold=F("sold") + 1, printed=None), books.filter(printed=None).count(), books.exclude(printed=None).order_by("-sold").first().title)
show("again", Author.objects.get_or_create(name="ann ö", defaults={"rate": 1})[1], Author.objects.update_or_create(name="Cy", defaults={"rate": 1})[1])
show("many", len(books.bulk_create([Book(author=ann, title="m%d" % i) for i in range(50)])), books.filter(title__startswith="m")[10:13].values_list("title"))
show("joined", [(b.title, b.author.name, [o.name for o in b.others.all()]) for b in books.select_related("author").prefetch_related("others")[:2]])
show("union", list(books.filter(sold=0, title="t0").values_list("title").union(books.filter(title="t1").values_list("title")).order_by("title")))
failing("duplicate", lambda: Author.objects.create(name="Cy"))
failing("no parent", lambda: books.filter(title="t0").update(author=999))
failing("too long", lambda: Author.objects.create(name="x" * 60))
failing("no table", lambda: connection.cursor().execute("SELECT * FROM nosuch"))
failing("null", lambda: Author.objects.filter(name="Cy").update(name=None))
try:
    with transaction.atomic():
        show("locked", Author.objects.select_for_update().get(name=bob.name).rate)
        with transaction.atomic():
            Author.objects.filter(name=bob.name).delete()
            raise KeyError("back")
except KeyError:
    show("kept", Author.objects.filter(name=bob.name).exists())

user = User.objects.create_user("zoë", "zoe@example.org", "secret")
user.groups.add(Group.objects.create(name="editors"))
user.user_permissions.set(Permission.objects.filter(content_type__app_label="auth"))
show("user", user.check_password("secret"), User.objects.get(username="ZOË").get_all_permissions() == user.get_all_permissions(), user.has_perm("auth.add_user"))
session = SessionStore()
session["cart"] = [1, "ö"]
session.save()
show("session", SessionStore(session.session_key)["cart"])
show("dumped", serializers.serialize("json", Author.objects.order_by("id")))
show("deleted", ann.delete()[0], books.count())
management.call_command("inspectdb", "books_book", "auth_user")
management.call_command("flush", interactive=False, verbosity=0)
show("flushed", User.objects.count(), Permission.objects.count())
with connection.schema_editor() as schema:
    schema.delete_model(Book)
    schema.delete_model(Author)
show("left", sorted(connection.introspection.table_names()))
