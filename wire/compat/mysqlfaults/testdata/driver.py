"""Uses mysqlclient to execute the calls described in drivers_test.go. The pool pings first, as SQLAlchemy's can."""
import sys

import MySQLdb
from MySQLdb.constants import CLIENT

pool = {}
c = None


def take(host):
    global c
    c = pool.pop(host, None)
    try:
        if c:
            c.ping()
    except MySQLdb.Error:
        c = None
    c = pool[host] = c or MySQLdb.connect(host=host, user="root", local_infile=True, client_flag=CLIENT.MULTI_STATEMENTS)
    c.autocommit(True)


def execute(statement, *values):
    with c.cursor() as cursor:
        cursor.execute(statement.replace("?", "%s"), [int(v) for v in values] or None)


calls = {
    "take": take,
    "use": lambda database: c.select_db(database),
    "begin": lambda: c.autocommit(False),
    "commit": lambda: c.commit(),
    "rollback": lambda: c.rollback(),
    "ping": lambda: c.ping(),
    "text": execute,
    "execute": execute,
}

for line in sys.stdin:
    verb, *words = line.rstrip("\n").split("\t")
    try:
        calls[verb](*words)
        print("ok", flush=True)
    except MySQLdb.Error as e:
        print(e.args[0] if isinstance(e.args[0], int) else 0, e, flush=True)
