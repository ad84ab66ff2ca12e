"""Uses the polls through the admin pages and the ORM, and prints the results."""
from datetime import timedelta

from django.contrib import admin
from django.contrib.auth.models import User
from django.db import DatabaseError, transaction
from django.db.models import Avg, Count, F, Max, OuterRef, Prefetch, Q, Subquery, Sum, Window
from django.db.models.functions import JSONObject, Rank, TruncMonth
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

Answer.objects.bulk_update([Answer(id=n, votes=n + 20) for n in (2, 3)], ["votes"])
print(Answer.objects.aggregate(Avg("votes"), Max("points"), many=Count("id", filter=Q(votes__gt=3))))
print([[a.id for a in poll.top] for poll in Poll.objects.order_by("id").prefetch_related(
    Prefetch("answer_set", Answer.objects.order_by("-votes", "id")[:2], to_attr="top"))])
print(list(Poll.objects.order_by("id").values_list(
    TruncMonth("opened"), F("opened") + timedelta(days=1, microseconds=5), "options__tags__0", JSONObject(t="title"),
    Subquery(Answer.objects.filter(poll=OuterRef("id")).order_by("-votes").values("votes")[:1]))))
print(sorted(Answer.objects.values_list("votes").difference(Answer.objects.filter(poll=1).values_list("votes"))))
assert Poll.objects.explain() and Poll.objects.explain(format="json") and Poll.objects.explain(analyze=True)
print(Poll.objects.get(id=2).delete())
