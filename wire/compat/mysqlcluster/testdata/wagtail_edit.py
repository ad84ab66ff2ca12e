"""Edits pages until its input ends, and prints a line for each edit. Arguments: a seed, the server's socket, and mysql or panda."""
import os
import random
import select
import sys

import django
from django.conf import settings
from django.db import IntegrityError, OperationalError

sys.path.insert(0, ".")
os.environ["DJANGO_SETTINGS_MODULE"] = "project.settings.dev"
settings.DATABASES["default"]["HOST"] = sys.argv[2]
django.setup()

from home.models import HomePage
from wagtail.models import Page

DEADLOCK = 1213
OUT_OF_RANGE = 1690


def check_search(word, page):
    try:
        assert [found.id for found in Page.objects.search(word)] == [page.id]
    except IntegrityError as error:
        # MySQL computes an infinite relevance while its estimate of the table's rows is 0.
        if error.args[0] != OUT_OF_RANGE or sys.argv[3] != "mysql":
            raise


def edit(word):
    pages = list(HomePage.objects.order_by("id"))
    page = random.choice(pages)
    if len(pages) > 8 and page.is_leaf():
        page.delete()
    else:
        if random.random() < 0.6:
            page = page.add_child(instance=HomePage(title="New", slug=word))
        page.title = f"Bambus 🐼 {word}"
        page.save_revision().publish()
        check_search(word, page)


deadlocks = 0
random.seed(sys.argv[1])
while not select.select([sys.stdin], [], [], 0.2)[0]:
    word = "word%x" % random.getrandbits(40)
    try:
        edit(word)
        print(word, flush=True)
    except OperationalError as error:
        deadlocks += 1
        if error.args[0] != DEADLOCK or deadlocks > 3:  # the test runs three DDL statements
            raise
