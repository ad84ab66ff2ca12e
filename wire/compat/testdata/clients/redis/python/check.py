"""Checks typical uses of redis-py and RQ: check.py host port. It prints the number of checks."""

import sys
import threading
import time

import redis
from rq import Queue, SimpleWorker

host, port = sys.argv[1], int(sys.argv[2])
checks = 0


def same(have, want):
    global checks
    checks += 1
    if have != want:
        raise SystemExit(f"check {checks}: have {have!r}, want {want!r}")


def strings(r):
    same(r.set("name", "panda", ex=100), True)
    same(r.get("name"), "panda")
    same(r.set("name", "bear", nx=True), None)
    same(0 < r.ttl("name") <= 100, True)
    same(r.incrby("count", 5), 5)
    same(r.incrbyfloat("count", 0.5), 5.5)
    same(r.mset({"a": "1", "b": "2"}), True)
    same(r.mget("a", "b", "c"), ["1", "2", None])
    same(r.getdel("a"), "1")
    same(r.setbit("bits", 7, 1), 0)
    same(r.bitcount("bits"), 1)
    same(r.delete("name", "count", "b", "nothing"), 3)


def containers(r):
    same(r.hset("user:1", mapping={"name": "Ann", "age": 30}), 2)
    same(r.hgetall("user:1"), {"name": "Ann", "age": "30"})
    same(r.hincrby("user:1", "age", 1), 31)
    same(r.rpush("jobs", *range(5)), 5)
    same(r.lrange("jobs", 1, -2), ["1", "2", "3"])
    same(r.lmove("jobs", "done", "LEFT", "RIGHT"), "0")
    same(r.sadd("tags", "x", "y"), 2)
    same(r.smembers("tags"), {"x", "y"})
    same(r.zadd("board", {"ann": 10, "bob": 20, "eve": 15}), 3)
    same(r.zrange("board", 0, -1, desc=True, withscores=True)[0][0], "bob")
    same(r.zincrby("board", 10, "ann"), 20.0)
    same(r.zrangebyscore("board", 16, "+inf"), ["ann", "bob"])
    same(r.geoadd("places", (13.361389, 38.115556, "Palermo", 15.087269, 37.502669, "Catania")), 2)
    same(round(r.geodist("places", "Palermo", "Catania", "km")), 166)
    same(r.pfadd("visitors", "a", "b", "a"), 1)
    same(r.pfcount("visitors"), 2)
    same(sorted(r.scan_iter("user:*", count=5)), ["user:1"])


def streams(r):
    r.xgroup_create("events", "workers", mkstream=True)
    first = r.xadd("events", {"kind": "login"}, maxlen=100, approximate=True)
    same(r.xlen("events"), 1)
    got = r.xreadgroup("workers", "w1", {"events": ">"}, count=10)
    same((got["events"][0] if isinstance(got, dict) else got[0][1])[0][0] if not isinstance(got, dict) else got["events"][0][0][0], first)
    same(r.xpending("events", "workers")["pending"], 1)
    same(r.xack("events", "workers", first), 1)


def transactions(r):
    r.set("balance", 10)

    def pay(pipe):
        have = int(pipe.get("balance"))
        pipe.multi()
        pipe.set("balance", have - 3)
        pipe.get("balance")

    same(r.transaction(pay, "balance"), [True, "7"])
    with r.pipeline() as pipe:
        pipe.watch("balance")
        r.set("balance", 100)
        pipe.multi()
        pipe.set("balance", 0)
        try:
            pipe.execute()
            same("executed", "refused")
        except redis.WatchError:
            same(r.get("balance"), "100")


def waiting(r):
    threading.Timer(0.1, lambda: r.rpush("inbox", "hello")).start()
    same(r.blpop("inbox", timeout=5), ["inbox", "hello"] if r.connection_pool.connection_kwargs.get("protocol") == 3 else ("inbox", "hello"))
    same(r.blpop("inbox", timeout=0.1), None)


def channels(r):
    p = r.pubsub()
    p.subscribe("news")
    p.psubscribe("n*")
    for _ in range(2):
        same(p.get_message(timeout=5)["type"] in ("subscribe", "psubscribe"), True)
    same(r.publish("news", "hi"), 2)
    same({p.get_message(timeout=5)["type"] for _ in range(2)}, {"message", "pmessage"})
    p.close()


def scripts(r):
    same(r.eval("return {KEYS[1], ARGV[1], 3}", 1, "k", "v"), ["k", "v", 3])
    twice = r.register_script("return redis.call('incrby', KEYS[1], ARGV[1] * 2)")
    same(twice(keys=["n"], args=[4]), 8)
    with r.lock("lock:a", timeout=5, blocking_timeout=1) as lock:
        same(lock.owned(), True)
        same(r.lock("lock:a", timeout=5, blocking_timeout=0.2).acquire(), False)
    same(r.exists("lock:a"), 0)


def queue():
    r = redis.Redis(host, port)
    jobs = [Queue(connection=r).enqueue(pow, 2, n) for n in range(5)]
    SimpleWorker([Queue(connection=r)], connection=r).work(burst=True, logging_level="ERROR")
    same([j.return_value() for j in jobs], [1, 2, 4, 8, 16])


for protocol in 2, 3:
    r = redis.Redis(host, port, decode_responses=True, protocol=protocol)
    for part in strings, containers, streams, transactions, waiting, channels, scripts:
        r.flushall()
        part(r)
r.flushall()
queue()
print(checks)
