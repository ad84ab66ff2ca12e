"""Runs typical PyMySQL calls against a MySQL server on a Unix socket, and prints the results."""
import datetime
import decimal
import sys

import pymysql
import pymysql.cursors


def show(title, *things):
    print(title + ":", *[repr(t) for t in things])


def failing(title, cursor, statement, args=None):
    try:
        cursor.execute(statement, args)
        show(title, "no error")
    except pymysql.MySQLError as e:
        show(title, type(e).__name__, *e.args)


db = pymysql.connect(unix_socket=sys.argv[1], user="root", charset="utf8")
c = db.cursor()
c.execute("DROP DATABASE IF EXISTS py")
c.execute("CREATE DATABASE py CHARACTER SET utf8")
db.select_db("py")
c.execute(
    "CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, name VARCHAR(20) NOT NULL, amount DECIMAL(8,2), "
    "ratio DOUBLE, small FLOAT, born DATE, at DATETIME, long_text TEXT, raw VARBINARY(10), flag TINYINT(1), big BIGINT UNSIGNED, "
    "kind ENUM('a','b'), parts SET('x','y','z'), span TIME, y YEAR, UNIQUE KEY name (name)) ENGINE=InnoDB"
)
row = ("Zoë", decimal.Decimal("12.50"), 0.1, 1.25, datetime.date(2001, 2, 3), datetime.datetime(2001, 2, 3, 4, 5, 6), "lang",
       b"\x00\xff", 1, 2**64 - 1, "b", "x,z", datetime.timedelta(hours=-30, minutes=-1), 1999)
marks = ", ".join(["%s"] * len(row))
columns = "name, amount, ratio, small, born, at, long_text, raw, flag, big, kind, parts, span, y"
show("insert", c.execute(f"INSERT INTO t ({columns}) VALUES ({marks})", row), c.lastrowid)
show("many", c.executemany("INSERT INTO t (name, amount) VALUES (%s, %s)", [("b", 1), ("c", None), ("d'\\", 3)]), c.lastrowid)
c.execute("SELECT * FROM t ORDER BY id")
show("types", [(d[0], d[1], d[3], d[5], d[6]) for d in c.description])
for r in c:
    show("row", r)
failing("duplicate", c, "INSERT INTO t (name) VALUES ('b')")
failing("no table", c, "SELECT * FROM nosuch")
failing("no column", c, "SELECT nosuch FROM t")
failing("syntax", c, "SELEC 1")
failing("null", c, "INSERT INTO t (name) VALUES (NULL)")
db.rollback()
show("after rollback", c.execute("SELECT * FROM t"))
c.execute("INSERT INTO t (name) VALUES ('kept')")
db.commit()
db.begin()
c.execute("DELETE FROM t")
show("deleted", c.rowcount)
db.rollback()
c.execute("SELECT COUNT(*), MAX(name), SUM(amount) FROM t")
show("kept", c.fetchall())
c.execute("UPDATE t SET amount = 1 WHERE name = 'kept'")
show("changed", c.rowcount)
c.execute("UPDATE t SET amount = 1 WHERE name = 'kept'")
show("changed again", c.rowcount)
db.autocommit(True)
with db.cursor(pymysql.cursors.DictCursor) as d:
    d.execute("SELECT id, name FROM t")
    show("dictionary", d.fetchall())
with db.cursor(pymysql.cursors.SSCursor) as s:
    s.execute("SELECT a.name, b.name FROM t a JOIN t b ON a.id = b.id")
    show("unbuffered", s.fetchone())
c.execute("SELECT 1 AS one, 'x' AS x, NULL AS n, 1.50 AS d, 1e0 AS e, CAST('2001-02-03' AS DATE) AS day")
show("constants", c.fetchall(), [(d[0], d[1]) for d in c.description])
c.execute("INSERT INTO t (name, born) VALUES ('warned', '2001-99-99')")
c.execute("SHOW WARNINGS")
show("warnings", c.fetchall())
db.ping(reconnect=False)
many = pymysql.connect(unix_socket=sys.argv[1], user="root", charset="utf8", client_flag=pymysql.constants.CLIENT.MULTI_STATEMENTS)
m = many.cursor()
m.execute("SELECT 1; SET @a = 2; SELECT @a, 'é'")
show("first", m.fetchall())
while m.nextset():
    show("next", m.fetchall())
c.execute("SHOW TABLES")
show("tables", c.fetchall())
c.execute("SHOW CREATE TABLE t")
show("definition", c.fetchall())
c.execute("DESCRIBE t")
show("columns", c.fetchall())
c.execute("DROP DATABASE py")
