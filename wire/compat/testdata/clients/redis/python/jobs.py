"""Enqueues and runs jobs with RQ or Celery, see package redissentinel: jobs.py rq|celery."""

import itertools
import os
import sys
import time

SERVER, PASSWORD = os.environ.get("SERVER"), os.environ["PASSWORD"]
SENTINELS = os.environ["SENTINELS"].split(",")
SENTINEL_OPTIONS = {"password": os.environ["SENTINEL_PASSWORD"], "socket_timeout": 1}


def path(name):
    return os.path.join(os.environ["JOBS_DIR"], name)


def record(name, *numbers):
    with open(path(name), "a") as f:
        f.write("".join(f"{number}\n" for number in numbers))


def start_rq():
    """If a worker loses its connection, RQ marks its job as failed. Retry then runs the job again."""
    import redis
    import rq

    def connect():
        if SERVER:
            return redis.Redis.from_url(f"redis://:{PASSWORD}@{SERVER}/3")
        addresses = [tuple(address.split(":")) for address in SENTINELS]
        return redis.Sentinel(addresses, sentinel_kwargs=SENTINEL_OPTIONS).master_for("mymaster", password=PASSWORD, db=3, socket_timeout=15)

    for _ in range(4):
        if os.fork() == 0:
            while True:  # a worker exits when its connection breaks, and RQ's manual asks for a supervisor
                try:
                    connection = connect()
                    connection.delete("rq:clean_registries:default")  # a worker that exits leaves this lock for 15 minutes
                    rq.SimpleWorker(["default"], connection=connection, worker_ttl=20, maintenance_interval=10).work(logging_level="WARNING")
                except Exception as e:
                    print("worker:", e)
                time.sleep(0.2)

    queue = rq.Queue(connection=connect())
    options = {"timeout": 30, "result_ttl": 0, "retry": rq.Retry(max=10)}
    return 100, lambda numbers: queue.enqueue_many([queue.prepare_data("jobs.record", ("done", number), **options) for number in numbers])


def start_celery():
    """Celery repeats the jobs that a worker had prefetched when their visibility timeout has passed."""
    from celery import Celery
    from kombu.transport.redis import QoS

    urls = [f"redis://:{PASSWORD}@{SERVER}/1"] if SERVER else [f"sentinel://:{PASSWORD}@{address}/1" for address in SENTINELS]
    app = Celery("jobs", broker=";".join(urls))
    app.conf.broker_transport_options = {"master_name": "mymaster", "sentinel_kwargs": SENTINEL_OPTIONS, "visibility_timeout": 20, "unacked_mutex_expire": 10}
    app.conf.broker_connection_retry_on_startup = True

    @app.task(name="job")
    def task(number):
        record("done", number)

    # A worker pops a job, and then stores it as unacknowledged. If that second request fails, Celery forgets the job.
    store_unacknowledged = QoS.append

    def note_if_dropped(self, message, tag):
        try:
            store_unacknowledged(self, message, tag)
        except Exception:
            record("dropped", message.headers["argsrepr"].strip("(,)"))
            raise

    QoS.append = note_if_dropped

    for i in range(3):
        if os.fork() == 0:
            app.worker_main(["worker", f"--hostname=worker{i}", "--pool=solo", "--without-gossip", "--without-mingle", "--without-heartbeat"])
            sys.exit("a worker has ended")
    return 1, lambda numbers: task.delay(*numbers)


if __name__ == "__main__":
    batch, enqueue = start_rq() if sys.argv[1] == "rq" else start_celery()
    sent, counter = 0, itertools.count(1)
    while True:
        numbers = list(itertools.islice(counter, min(batch, os.path.getsize(path("wanted")) - sent)))
        try:
            if numbers:
                enqueue(numbers)
                record("sent", *numbers)
                sent += len(numbers)
        except Exception as e:
            print("not enqueued:", e)
            numbers = []
        if len(numbers) != 1:
            time.sleep(0.05)
