"""Increments a counter through Sentinel with redis-py (see package redissentinel): counter.py name."""

import os
import sys
import time

import redis

name = sys.argv[1]
options = {"protocol": 3 if name.endswith("resp3") else 2, "socket_timeout": 2}  # redis-py 5 cannot read a sentinel's RESP3
addresses = [tuple(address.split(":")) for address in os.environ["SENTINELS"].split(",")]
sentinel = redis.Sentinel(addresses, min_other_sentinels=2, sentinel_kwargs={"password": os.environ.get("SENTINEL_PASSWORD"), "socket_timeout": 2})
master, replica = (find("mymaster", password=os.environ.get("PASSWORD"), **options) for find in (sentinel.master_for, sentinel.slave_for))
while True:
    try:
        replica.get(name)
        master.incr(name)
    except redis.RedisError as e:
        print(e, flush=True)
    time.sleep(0.1)
