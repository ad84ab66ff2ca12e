"""Uses the polls through the admin pages and the ORM, and prints the results."""
from django.contrib import admin
from django.contrib.auth.models import User
from django.db import DatabaseError, transaction
from django.db.models import Count, F, Sum, Window
from django.db.models.functions import Rank
from django.test import Client
from polls.models import Answer, Poll

admin.site.register(Poll, search_fields=["title"])
browser = Client()
browser.force_login(User.objects.create_superuser("admin"))
for title in "Café or tea? ☕", "Best bear 🐼":
    form = {"title": title, "opened_0": "2024-05-01", "opened_1": "10:00", "options": '{"tags": ["fun"]}'}
    assert browser.post("/admin/polls/poll/add/", form).status_code == 302
assert "Poll object (1)" in browser.get("/admin/polls/poll/?q=cafe").text

Answer.objects.bulk_create(Answer(poll=poll, votes=n * n % 5) for poll in Poll.objects.order_by("id") for n in range(4))
Answer.objects.bulk_create([Answer(id=1, poll_id=1, votes=9)], update_conflicts=True, update_fields=["votes"])
with transaction.atomic():
    first = Answer.objects.select_for_update(skip_locked=True, of=["self"]).select_related("poll").first()
    Answer.objects.filter(id=first.id).update(votes=F("votes") + 1)

for query in (
    Poll.objects.annotate(n=Count("answer"), total=Sum("answer__points")),
    Poll.objects.filter(title__iregex=r"^best\s", options__tags__contains="fun"),
    Answer.objects.annotate(rank=Window(Rank(), partition_by="poll", order_by="-votes")).filter(rank__lte=2),
    Answer.objects.filter(votes__gt=0).intersection(Answer.objects.filter(poll=2)),
):
    print(list(query.order_by("id").values_list()))

for row in Poll(title="BEST BEAR 🐼"), Poll(title="x" * 121), Answer(poll_id=1, votes=1000):
    try:
        row.save()
    except DatabaseError as error:
        print(type(error).__name__, error.args[0])
