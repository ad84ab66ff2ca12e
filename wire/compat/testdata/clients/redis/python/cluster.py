"""Checks typical uses of redis-py's Redis Cluster client: cluster.py host port."""

import sys

import redis
from redis.cluster import RedisCluster

checks = 0


def same(have, want):
    global checks
    checks += 1
    if have != want:
        raise SystemExit(f"check {checks}: have {have!r}, want {want!r}")


r = RedisCluster(host=sys.argv[1], port=int(sys.argv[2]), decode_responses=True)
same(len(r.get_primaries()), 3)
r.flushall(target_nodes=RedisCluster.PRIMARIES)

keys = [f"key{i}" for i in range(300)]
same(len({r.get_node_from_key(k).name for k in keys}), 3)
for k in keys:
    same(r.set(k, k + "!"), True)
for k in keys:
    same(r.get(k), k + "!")
same(sum(r.dbsize(target_nodes=[node]) >= 0 for node in r.get_primaries()), 3)
same(r.mget_nonatomic(*keys), [k + "!" for k in keys])
same(r.exists(*keys), 300)

pipe = r.pipeline()
for i, k in enumerate(keys):
    pipe.set(k, i)
    pipe.incr(k)
same(pipe.execute(), [v for i in range(300) for v in (True, i + 1)])

same(r.mset({"{user}a": 1, "{user}b": 2}), True)
same(r.mget("{user}a", "{user}b"), ["1", "2"])
same(r.eval("return redis.call('incrby', KEYS[1], ARGV[1]) + redis.call('get', KEYS[2])", 2, "{user}a", "{user}b", 5), 8)
same(r.rename("{user}a", "{user}c"), True)
same(r.zadd("board", {"a": 1, "b": 2}), 2)
same(r.zrange("board", 0, -1, withscores=True), [("a", 1.0), ("b", 2.0)])
same(r.xadd("stream", {"f": "v"}, id="1-1"), "1-1")
try:
    r.execute_command("MSET", "a", 1, "b", 2)
    same("it was done", "an error")
except redis.exceptions.RedisClusterException:
    same(True, True)

listener = r.pubsub()
listener.subscribe("news")
same(listener.get_message(timeout=10)["type"], "subscribe")
r.publish("news", "x")
same(listener.get_message(timeout=10)["data"], "x")
listener.close()

seen = set(r.scan_iter(count=50))
same(seen >= set(keys), True)
same(r.delete(*keys), 300)

replicas = RedisCluster(host=sys.argv[1], port=int(sys.argv[2]), decode_responses=True, read_from_replicas=True)
same(r.set("shared", "x"), True)
same(r.wait(1, 5000, target_nodes=r.get_node_from_key("shared")) >= 0, True)
for _ in range(20):
    same(replicas.get("shared") in ("x", None), True)
print(f"{checks} checks")
