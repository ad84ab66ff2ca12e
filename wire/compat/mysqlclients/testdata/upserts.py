"""Prints the affected-row count and insert id of upserts over a MySQL Unix socket. Frameworks rely on both."""
import sys

import pymysql
from pymysql.constants import CLIENT

OR = " ON DUPLICATE KEY UPDATE b = VALUES(b)"
STATEMENTS = [
    "INSERT IGNORE INTO t (a, b) VALUES (1, 1), (2, 3), (9, 9)" + OR,
    "INSERT IGNORE INTO t (a, b) VALUES (1, 1), (2, 3), (9, 9)" + OR,
    "INSERT IGNORE INTO t (a, b) VALUES (1, 1) ON DUPLICATE KEY UPDATE c = 3",
    "DELETE FROM t WHERE a > 3",
    "INSERT INTO t (a, b) SELECT a, b FROM u WHERE a < 3" + OR,
    "INSERT INTO t (a, b) SELECT a, b + 1 FROM u WHERE a = 2" + OR,
    "INSERT INTO t (a, b) SELECT a, b FROM u" + OR,
    "INSERT INTO t (a, b) SELECT a + 100, b FROM u WHERE a IS NOT NULL",
    "INSERT INTO t (a, b) VALUES (50, 1)" + OR,
    "INSERT INTO t (a, b) VALUES (50, 2)" + OR,
    "INSERT INTO t (a, b) VALUES (50, 2), (51, 1)" + OR,
    "INSERT INTO t (a, b) VALUES (NULL, 2), (51, 1)" + OR,
    "SELECT ROW_COUNT(), LAST_INSERT_ID()",
    "INSERT INTO t (b, c) VALUES (7, 1)" + OR,
    "INSERT INTO t (b, c) VALUES (7, 1)" + OR,
    "INSERT INTO t (b, c) VALUES (7, 1) ON DUPLICATE KEY UPDATE a = LAST_INSERT_ID(a)",
    "INSERT INTO t (b, c) VALUES (7, 1), (8, 2) ON DUPLICATE KEY UPDATE b = b + 1",
    "REPLACE INTO t (b, c) SELECT 7, 1 FROM u",
    "UPDATE t SET b = 7 WHERE a < 50",
    "SELECT * FROM t",
]

for flag in (0, CLIENT.FOUND_ROWS):
    c = pymysql.connect(unix_socket=sys.argv[1], user="root", charset="utf8", client_flag=flag).cursor()
    c.execute("CREATE DATABASE upserts")
    c.execute("CREATE TABLE upserts.t (a INT PRIMARY KEY AUTO_INCREMENT, b INT, c INT UNIQUE)")
    c.execute("CREATE TABLE upserts.u (a INT, b INT)")
    c.execute("USE upserts")
    c.execute("INSERT INTO t VALUES (1, 1, 1), (2, 2, 2), (3, 3, 3)")
    c.execute("INSERT INTO u VALUES (1, 1), (2, 3), (9, 9), (NULL, 2)")
    for statement in STATEMENTS:
        print(flag, statement, c.execute(statement), c.lastrowid, c._result.message, c.fetchall())
    c.execute("DROP DATABASE upserts")
