import sys

import MySQLdb

c = MySQLdb.connect(host="127.0.0.1", port=int(sys.argv[1]), user="root", db=sys.argv[2])
c.cursor().execute("UPDATE account SET balance = balance - %s WHERE id = 1", (30,))
print("ready", flush=True)
sys.stdin.readline()
for check in (c.ping, c.show_warnings, lambda: c.select_db(sys.argv[2])):
    try:
        check()
    except MySQLdb.Error:
        pass
try:
    c.cursor().execute("UPDATE account SET balance = balance + %s WHERE id = 2", (30,))
    c.commit()
    print("committed")
except MySQLdb.Error as e:
    print(e.args[0])
