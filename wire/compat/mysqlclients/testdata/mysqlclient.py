"""Runs typical mysqlclient calls against a MySQL server on a Unix socket, and prints the results."""
import datetime
import decimal
import sys

import MySQLdb
import MySQLdb.constants.CLIENT
import MySQLdb.cursors


def show(title, *things):
    print(title + ":", *[repr(t) for t in things])


db = MySQLdb.connect(unix_socket=sys.argv[1], user="root", charset="utf8", sql_mode="STRICT_ALL_TABLES", client_flag=MySQLdb.constants.CLIENT.MULTI_STATEMENTS)
c = db.cursor()
c.execute("CREATE DATABASE mc CHARACTER SET utf8")
db.select_db("mc")
c.execute(
    "CREATE TABLE t (id INT UNSIGNED AUTO_INCREMENT PRIMARY KEY, name VARCHAR(20), amount DECIMAL(8,2), ratio DOUBLE, at DATETIME, born DATE, "
    "span TIME, raw BLOB, bits BIT(9), parts SET('x','y','z'), note TEXT) ENGINE=InnoDB"
)
row = ("Zoë'", decimal.Decimal("12.50"), 0.1, datetime.datetime(2001, 2, 3, 4, 5, 6), datetime.date(2001, 2, 3), datetime.timedelta(hours=30), b"\x00\xff'", "x,z", "lang")
show("insert", c.execute("INSERT INTO t (name, amount, ratio, at, born, span, raw, parts, note) VALUES (%s, %s, %s, %s, %s, %s, %s, %s, %s)", row), c.lastrowid)
show("many", c.executemany("INSERT INTO t (name, amount) VALUES (%s, %s)", [("b", 1), ("c", None), ("d", 3)]), c.lastrowid, db.info(), db.warning_count())
c.execute("UPDATE t SET bits = 257")
c.execute("SELECT * FROM t ORDER BY id")
show("types", c.description, c.description_flags)
show("rows", c.fetchall())
for statement in ("INSERT INTO t (id) VALUES (1)", "SELECT nosuch", "SELECT 1 FROM", "INSERT INTO t (name) VALUES (REPEAT('x', 30))", "DROP TABLE nosuch"):
    try:
        c.execute(statement)
        show("no error", statement)
    except MySQLdb.Error as e:
        show("error", type(e).__name__, e.args)
db.rollback()
c.execute("SELECT COUNT(*) FROM t")
show("after rollback", c.fetchone())
c.execute("SELECT 'it''s %% ok', %s, %s", ("a\\b\n\0", None))
show("escaped", c.fetchone())
c.execute("SELECT 1; SELECT 2, 3; SET @x = 1")
show("first", c.fetchall())
while c.nextset():
    show("next", c.description and c.fetchall())
d = db.cursor(MySQLdb.cursors.SSDictCursor)
d.execute("SELECT 1 AS a, 'x' AS a UNION ALL SELECT 2, 'y'")
show("dictionary", d.fetchall())
d.close()
c.execute("CREATE PROCEDURE p(IN a INT, INOUT b INT) BEGIN SELECT a, b; SET b = a + b; END")
c.callproc("p", (1, 2))
show("procedure", c.fetchall())
while c.nextset():
    pass
c.execute("SELECT @_p_0, @_p_1")
show("out", c.fetchall())
show("server", db.character_set_name(), db.escape_string("a'b"))
db.ping()
c.execute("DROP DATABASE mc")
