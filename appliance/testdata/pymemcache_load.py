"""Runs a pymemcache workload on one node: HOST PORT NAME. When standard input closes, it prints the request count.

Each reply must match what this client stored. A mismatch or a library exception ends the program.
"""
import random
import select
import sys

from pymemcache.client.base import Client

KEYS = 200
TIMEOUT = 60  # longer than any test waits, so that a late reply is not reported as missing


def main(host, port, name):
    client = Client((host, int(port)), connect_timeout=TIMEOUT, timeout=TIMEOUT, default_noreply=False)
    rng, has, requests = random.Random(name), {}, 0

    def want(what, got, wanted):
        if got != wanted:
            raise SystemExit(f"after {requests} requests {what} gives {got!r}, not {wanted!r}")

    while not select.select([sys.stdin], [], [], 0)[0]:
        key, value = f"{name}.{rng.randrange(KEYS)}", str(requests).encode()
        had = has.get(key)
        what = rng.choice(["set", "add", "incr", "cas", "delete", "append", "get", "get_many", "get_many"])
        if what == "set":
            want(what, client.set(key, value), True)
            has[key] = value
        elif what == "add":
            want(what, client.add(key, value), had is None)
            has.setdefault(key, value)
        elif what == "incr":
            want(what, client.incr(key, 1), None if had is None else int(had) + 1)
            if had is not None:
                has[key] = str(int(had) + 1).encode()
        elif what == "cas":
            got, token = client.gets(key)
            want("gets", got, had)
            if had is not None:
                want(what, client.cas(key, value, token), True)
                has[key] = value
        elif what == "delete":
            want(what, client.delete(key), had is not None)
            has.pop(key, None)
        elif what == "append" and had is not None and len(had) < 15:
            want(what, client.append(key, b"1"), True)
            has[key] = had + b"1"
        elif what == "get":
            want(what, client.get(key), had)
        else:
            keys = [f"{name}.{rng.randrange(KEYS)}" for _ in range(16)]
            want(what, client.get_many(keys), {k: has[k] for k in keys if k in has})
        requests += 1
    want("get_many", client.get_many([f"{name}.{i}" for i in range(KEYS)]), has)
    print(requests)


main(*sys.argv[1:])
