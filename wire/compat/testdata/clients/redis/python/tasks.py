"""Exercises typical uses of Celery: tasks.py host port. It prints the answers."""

import sys

import redis
from celery import Celery, chain, chord, group
from celery.contrib.testing.worker import start_worker

address = f"redis://{sys.argv[1]}:{sys.argv[2]}"
app = Celery("tasks", broker=f"{address}/0", backend=f"{address}/1")
app.conf.update(worker_hijack_root_logger=False, broker_connection_retry_on_startup=True)


@app.task
def add(a, b):
    return a + b


@app.task
def total(numbers):
    return sum(numbers)


@app.task(bind=True, max_retries=1)
def fails_once(self):
    if self.request.retries == 0:
        raise self.retry(countdown=0)
    return "the second time"


redis.Redis(sys.argv[1], int(sys.argv[2])).flushall()
with start_worker(app, perform_ping_check=False, concurrency=1, pool="solo", loglevel="error"):
    print("task:", add.delay(1, 2).get(timeout=40))
    print("later:", add.apply_async((3, 4), countdown=0.2).get(timeout=40))
    print("group:", group(add.s(i, i) for i in range(5))().get(timeout=40))
    print("chain:", chain(add.s(1, 1), add.s(10))().get(timeout=40))
    print("chord:", chord((add.s(i, 1) for i in range(5)), total.s())().get(timeout=40))
    print("retry:", fails_once.delay().get(timeout=40))
