"""Enqueues and runs jobs with default settings: jobs.py rq|celery host port."""

import os
import subprocess
import sys
import time

from celery import Celery

if __name__ == "__main__":
    os.environ["BROKER"] = f"redis://{sys.argv[2]}:{sys.argv[3]}/1"
app = Celery("jobs", broker=os.environ["BROKER"])


def record(name, number):
    with open(os.path.join(os.environ["JOBS_DIR"], name), "a") as f:
        f.write(f"{number}\n")


@app.task(name="job")
def task(number):
    record("done", number)


if __name__ == "__main__":
    scripts = os.path.dirname(sys.executable)
    if sys.argv[1] == "rq":
        import redis
        import rq

        # RQ's worker exits if the connection breaks during a job; its manual asks for a supervisor.
        subprocess.Popen(["sh", "-c", f'while :; do "{scripts}/rq" worker -q --url "$BROKER"; done'])
        queue = rq.Queue(connection=redis.Redis.from_url(os.environ["BROKER"]))
        enqueue = lambda number: queue.enqueue("jobs.record", "done", number)
    else:
        subprocess.Popen([f"{scripts}/celery", "-A", "jobs", "worker"])
        enqueue = task.delay
    for number in range(int(os.environ["JOBS"])):
        try:
            enqueue(number)
            record("sent", number)
        except Exception as e:
            print("not enqueued:", number, e)
        time.sleep(0.01)
    record("sent", "end")
    time.sleep(3600)
