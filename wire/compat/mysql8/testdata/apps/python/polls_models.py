"""A site for polls, whose schema uses the features that Django offers on MySQL 8."""
from django.db import models
from django.db.models import F, Q
from django.db.models.functions import Lower, Now


class Poll(models.Model):
    title = models.CharField(max_length=120)
    opened = models.DateTimeField(db_default=Now())
    options = models.JSONField(default=dict, blank=True)

    class Meta:
        constraints = [models.UniqueConstraint(Lower("title"), name="one_title")]
        indexes = [models.Index(fields=["-opened"], name="newest")]


class Answer(models.Model):
    poll = models.ForeignKey(Poll, models.CASCADE)
    text = models.TextField(db_default="other")
    votes = models.PositiveIntegerField(default=0)
    points = models.GeneratedField(expression=F("votes") * 10, output_field=models.IntegerField(), db_persist=True)

    class Meta:
        constraints = [models.CheckConstraint(condition=Q(votes__lt=1000), name="plausible")]
