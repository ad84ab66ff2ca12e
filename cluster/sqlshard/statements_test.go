package sqlshard

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/sql/errno"
)

const everyKindOfChange = `
CREATE DATABASE d CHARACTER SET utf8; USE d
CREATE TABLE kinds (id INT AUTO_INCREMENT PRIMARY KEY, a BIT(11), b DECIMAL(30,9), c FLOAT, d DOUBLE, e YEAR, f DATE, g TIME, h DATETIME, i TIMESTAMP, j CHAR(200), k VARBINARY(300), l MEDIUMTEXT, m ENUM('x','y'), n SET('p','q'), o POINT, p BINARY(3), q MEDIUMINT, UNIQUE (j(5)))
INSERT INTO kinds VALUES (NULL, 1029, -RAND(), RAND(), -0.0, 2020, '0000-00-00', '-800:00:01', SYSDATE(), NULL, UUID(), 'a  ', REPEAT('x', 70000), 'z', 'p,q', POINT(1,2), 'a', -5), (NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, '', '', '', NULL, '', NULL, '', NULL)
UPDATE kinds SET id = id + 10, l = CONCAT(l, 'y') ORDER BY id DESC
SET sql_mode = NO_AUTO_VALUE_ON_ZERO; INSERT INTO kinds (id) VALUES (0); SET sql_mode = ''
CREATE TABLE later (a DATETIME(6) DEFAULT CURRENT_TIMESTAMP(6), b TIME(3), c TIMESTAMP(2) NULL, d JSON); INSERT INTO later (b, c, d) VALUES ('-00:00:01.5', NOW(2), '{"b": [1, 2.5], "a": null}'), (NULL, NULL, NULL)
UPDATE later SET d = JSON_SET(d, '$.a', RAND()); ALTER TABLE later ADD e DATETIME(6) NOT NULL DEFAULT CURRENT_TIMESTAMP(6); DELETE FROM later WHERE d IS NULL
# no key
CREATE TABLE bag (a INT, b VARCHAR(10), c BLOB, d FLOAT)
INSERT INTO bag VALUES (1,'a',NULL,0.1), (1,'A',NULL,0.1), (1,'a ',NULL,0.1), (1,'a',NULL,0.1), (NULL,NULL,'',NULL), (2,'b','x',1e30)
DELETE FROM bag WHERE BINARY b = 'A'
UPDATE bag SET a = a + 1 LIMIT 2
UPDATE bag SET a = a + 1
# foreign keys
CREATE TABLE parent (id INT PRIMARY KEY, up INT, FOREIGN KEY (up) REFERENCES parent (id) ON DELETE CASCADE)
CREATE TABLE child (id INT PRIMARY KEY, p INT, q INT, FOREIGN KEY (p) REFERENCES parent (id) ON DELETE CASCADE ON UPDATE CASCADE, FOREIGN KEY (q) REFERENCES parent (id) ON DELETE SET NULL)
INSERT INTO parent VALUES (1,NULL), (2,1), (3,2), (4,NULL), (5,NULL), (6,NULL), (7,6); INSERT INTO child VALUES (1,1,4), (2,3,NULL), (3,4,2), (4,5,NULL), (5,6,NULL)
DELETE FROM parent WHERE id <= 3
UPDATE parent SET id = 50 WHERE id = 5
REPLACE INTO parent VALUES (6,NULL)
SET foreign_key_checks = 0; DELETE FROM parent WHERE id = 50; INSERT INTO child VALUES (9,99,99); SET foreign_key_checks = 1
DELETE parent, child FROM parent JOIN child ON child.p = parent.id
!DROP TABLE parent, missing
# triggers and routines
CREATE TABLE audit (id INT AUTO_INCREMENT PRIMARY KEY, what VARCHAR(60) UNIQUE)
CREATE TABLE t (id INT PRIMARY KEY, v INT, u INT UNIQUE)
CREATE TRIGGER ti AFTER INSERT ON t FOR EACH ROW INSERT INTO audit (what) VALUES (UUID())
CREATE TRIGGER tu BEFORE UPDATE ON t FOR EACH ROW BEGIN DECLARE CONTINUE HANDLER FOR 1062 SET NEW.v = NEW.v + 100; INSERT INTO audit (what) VALUES (UUID()), ('once'); END
CREATE FUNCTION f(x INT) RETURNS INT BEGIN INSERT INTO audit (what) VALUES (UUID()); RETURN x; END
CREATE PROCEDURE p() BEGIN DECLARE CONTINUE HANDLER FOR SQLEXCEPTION DO f(0); INSERT INTO t VALUES (7,7,7), (1,1,1); CREATE TABLE made (a INT); INSERT INTO made VALUES (f(1)); END
INSERT INTO t VALUES (1,1,1), (2,2,2), (3,3,3)
UPDATE t SET v = f(v)
!INSERT INTO t VALUES (4,4,4), (1,1,1)
INSERT IGNORE INTO t VALUES (5,5,5), (1,1,1), (6,f(6),2)
INSERT INTO t VALUES (1,0,0), (8,8,8) ON DUPLICATE KEY UPDATE v = v + 1
REPLACE INTO t VALUES (2,0,3)
SELECT f(1) FROM t; SET @a = f(2); CALL p()
!SELECT f(1), (SELECT id FROM t)
!SELECT f(id) FROM t WHERE (SELECT id FROM t t2 WHERE t2.id <= t.id)
ALTER PROCEDURE p COMMENT 'changed'; DROP TRIGGER tu
CREATE VIEW v AS SELECT id, v FROM t; UPDATE v SET v = RAND() * 100; ALTER VIEW v AS SELECT id FROM t
# transactions
CREATE TABLE heap (a INT) ENGINE=MEMORY; CREATE TEMPORARY TABLE tmp (a INT) ENGINE=MyISAM
BEGIN; INSERT INTO t VALUES (20,0,20); SAVEPOINT s; INSERT INTO t VALUES (21,0,21); INSERT INTO heap VALUES (1); INSERT INTO tmp VALUES (1); ROLLBACK TO s; COMMIT
BEGIN; INSERT INTO t VALUES (22,0,22); CREATE TEMPORARY TABLE tmp2 SELECT f(1) a; DROP TEMPORARY TABLE tmp2; UPDATE heap SET a = 2; ROLLBACK
BEGIN; SELECT * FROM t; UPDATE t SET v = 0 WHERE id = 20; REPLACE INTO t VALUES (20,0,20); COMMIT; BEGIN; SAVEPOINT s; UPDATE t SET v = 0 WHERE id = 20; ROLLBACK TO s; UPDATE t SET v = 1 WHERE id = 20; UPDATE t SET v = 1 WHERE id = 20; COMMIT
XA START 'x'; INSERT INTO t VALUES (23,0,23); XA END 'x'; XA PREPARE 'x'; XA COMMIT 'x'
LOCK TABLES bag WRITE; INSERT INTO bag (a) VALUES (5); ALTER TABLE bag ADD KEY (a); UNLOCK TABLES
SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED; UPDATE t, heap SET t.v = heap.a, heap.a = 3
PREPARE q FROM 'INSERT INTO t VALUES (?,0,NULL)'; SET @a = 24; EXECUTE q USING @a
# temporary tables
CREATE TEMPORARY TABLE made (a INT); INSERT INTO made VALUES (77); ALTER TABLE made ADD b INT; TRUNCATE made; CREATE TABLE liked LIKE made; DROP TABLE made, tmp
# DDL
CREATE TABLE selected (id INT AUTO_INCREMENT PRIMARY KEY) SELECT UUID() u, f(v) v FROM t
!CREATE TABLE failed (PRIMARY KEY (a)) SELECT 1 a FROM t
CREATE TABLE IF NOT EXISTS selected SELECT 1; CREATE TABLE empty SELECT * FROM t WHERE 0; CREATE TABLE heap2 ENGINE=MEMORY SELECT * FROM t
ALTER TABLE t ADD at TIMESTAMP DEFAULT CURRENT_TIMESTAMP, ADD d DATETIME DEFAULT '2020-06-01 12:00:00'
SET time_zone = '+05:00'; ALTER TABLE t MODIFY d TIMESTAMP NULL; SET time_zone = SYSTEM
!ALTER TABLE bag ADD UNIQUE (b)
BEGIN; INSERT INTO selected (v) VALUES (1), (2); ROLLBACK; ALTER TABLE selected DROP id, ADD n INT AUTO_INCREMENT PRIMARY KEY
CREATE TABLE numbered SELECT CONCAT('same prefix ', id) s FROM t; SET insert_id = 500, max_sort_length = 4; ALTER TABLE numbered ADD n INT AUTO_INCREMENT UNIQUE; SET max_sort_length = DEFAULT
CREATE TABLE a (x INT); CREATE TABLE b LIKE a; INSERT INTO a VALUES (1); RENAME TABLE a TO c, b TO a, c TO b
!RENAME TABLE a TO c, missing TO e
TRUNCATE audit; ALTER TABLE a RENAME TO c, ADD y INT; DROP TABLE IF EXISTS missing, c; DROP TABLE IF EXISTS missing
ANALYZE TABLE t; OPTIMIZE TABLE bag; CHECK TABLE t; REPAIR TABLE missing; FLUSH TABLES
SET storage_engine = MEMORY; CREATE TABLE heap3 (a INT); SET storage_engine = MyISAM; CREATE TABLE was_myisam (a INT); INSERT INTO was_myisam VALUES (1); SET storage_engine = InnoDB
ALTER TABLE b ENGINE=MEMORY; DELETE FROM b; ALTER TABLE b ENGINE=InnoDB
CREATE TABLE parts (a INT, b INT, KEY (b)) PARTITION BY RANGE (a) (PARTITION p0 VALUES LESS THAN (10), PARTITION p1 VALUES LESS THAN (20), PARTITION p2 VALUES LESS THAN (30))
INSERT INTO parts VALUES (1,1), (1,1), (11,1), (21,1); UPDATE parts SET a = a + 10 WHERE a < 20 LIMIT 1; ALTER TABLE parts TRUNCATE PARTITION p2; ALTER TABLE parts DROP PARTITION p0; DELETE FROM parts LIMIT 1
ALTER TABLE parts TRUNCATE PARTITION p2; ALTER TABLE parts REORGANIZE PARTITION p2 INTO (PARTITION p3 VALUES LESS THAN (30), PARTITION p4 VALUES LESS THAN (40)); ALTER TABLE parts ADD PARTITION (PARTITION p5 VALUES LESS THAN (50)); INSERT INTO parts VALUES (25,1), (35,1), (45,1)
CREATE DATABASE gone; CREATE TABLE gone.t (a INT); CREATE PROCEDURE gone.p() DO 1; ALTER DATABASE gone CHARACTER SET utf8; DROP DATABASE gone
# loads and online index builds
CREATE TABLE loaded (id INT AUTO_INCREMENT PRIMARY KEY, a INT, at TIMESTAMP, u CHAR(36), KEY (a)); LOAD DATA INFILE 'FILE' INTO TABLE loaded (a) SET u = UUID()
!LOAD DATA INFILE 'FILE' INTO TABLE loaded (id)
LOAD DATA INFILE 'FILE' REPLACE INTO TABLE loaded (id) SET a = RAND() * 9; CREATE TABLE loaded2 LIKE loaded; INSERT INTO loaded2 SELECT * FROM loaded
ALTER TABLE loaded2 ADD UNIQUE (id, a), DROP KEY a; CREATE TABLE archived ENGINE=ARCHIVE SELECT a FROM loaded
CREATE TABLE flagged (flag INT, a INT, KEY (flag), KEY (a)) SELECT 0 flag, id % 2 a FROM loaded LIMIT 300; UPDATE flagged SET flag = 1 LIMIT 200; DELETE FROM flagged LIMIT 290
# system tables
CREATE USER u IDENTIFIED BY 'p', w; GRANT SELECT (id), INSERT ON d.t TO u; GRANT ALL ON d.* TO x@h IDENTIFIED BY 'q'; REVOKE INSERT ON d.t FROM u
!CREATE USER y, u
SET old_passwords = 1; GRANT USAGE ON *.* TO old IDENTIFIED BY 'o'; SET PASSWORD FOR w = PASSWORD('n'); RENAME USER w TO w2; DROP USER y
CREATE DEFINER = u PROCEDURE others() DO 1; DROP FUNCTION f
UPDATE mysql.user SET Select_priv = 'Y' WHERE User = 'u'; FLUSH PRIVILEGES; DELETE FROM mysql.db WHERE 0
!INSERT INTO mysql.time_zone_name VALUES ('a', 1), ('b', 2), ('a', 3)
CREATE TABLE mysql.own (a INT) ENGINE=MyISAM SELECT 1 a; ALTER TABLE mysql.own ADD b INT; TRUNCATE mysql.own; CREATE TABLE users LIKE mysql.user
CREATE TABLE mysql.archived (a INT) ENGINE=ARCHIVE; INSERT INTO mysql.archived VALUES (1); CREATE TABLE mysql.csv (a INT NOT NULL) ENGINE=CSV; RENAME TABLE mysql.csv TO moved_csv
!INSERT INTO moved_csv VALUES (1)
CREATE EVENT e ON SCHEDULE EVERY 1 DAY STARTS NOW() + INTERVAL FLOOR(1 + RAND() * 1000) HOUR DO DO 1; ALTER EVENT e RENAME TO e2
INSTALL PLUGIN rpl_semi_sync_slave SONAME 'semisync_slave.so'
FLUSH LOGS; INSERT INTO bag (a) VALUES (6); FLUSH LOGS; PURGE BINARY LOGS TO 'mysql-bin.000002'
`

func TestEveryKindOfChangeReachesAllReplicas(t *testing.T) {
	simulateBoth(t, 3, func(c *cluster) {
		k, seeded := c.connect(c.leader(), false), c.copies()
		var numbers []byte
		for n := range 2000 {
			numbers = fmt.Appendln(numbers, n+1)
		}
		file := filepath.Join(c.t.TempDir(), "numbers")
		c.check(os.WriteFile(file, numbers, 0o644))
		c.runScript(k, strings.ReplaceAll(everyKindOfChange, "'FILE'", "'"+file+"'"))
		if !c.hasOlderNode.Load() {
			c.wantEqualFiles()
		}
		c.wantEqual()
		for _, query := range []string{"SHOW DATABASES", "SHOW TABLES FROM d", "SHOW GRANTS FOR u", "SELECT * FROM mysql.event", "SHOW EVENTS FROM d", "SHOW PROCEDURE STATUS", "SHOW FUNCTION STATUS"} {
			c.wantEverywhere(query, k.run(query))
		}
		c.wantEverywhere("SELECT table_name, engine FROM information_schema.tables WHERE table_name IN ('archived', 'heap3', 'own', 'users', 'was_myisam') ORDER BY 1",
			"archived InnoDB\narchived InnoDB\nheap3 MEMORY\nown MyISAM\nusers InnoDB\nwas_myisam InnoDB")
		c.wantEverywhere("SELECT id FROM d.t WHERE id >= 20", "20\n23\n24")

		k.run("RESET MASTER; INSERT INTO bag (a) VALUES (7)")
		c.wantEqual()

		// Rows without a key are stored in insertion order on the leader, and in commit order on followers.
		other := c.connect(c.leader(), false)
		k.run("CREATE TABLE unordered (a CHAR(1)); CREATE TABLE twins LIKE unordered; BEGIN; INSERT INTO unordered VALUES ('a'); INSERT INTO twins VALUES ('a')")
		other.run("INSERT INTO d.unordered VALUES ('A'); INSERT INTO d.twins VALUES ('A')")
		k.run("COMMIT; ALTER TABLE unordered ADD id INT AUTO_INCREMENT PRIMARY KEY; ALTER IGNORE TABLE twins ADD UNIQUE (a)")
		c.wantEqual()

		k.want("CREATE TABLE csv (a INT NOT NULL) ENGINE=CSV; SHOW WARNINGS", "Warning 1266 Using storage engine InnoDB for table 'csv'")
		k.refuses("CREATE TABLE words (a TEXT, FULLTEXT (a)) ENGINE=MyISAM", errno.TableCantHandleFt)
		for _, text := range []string{"CREATE TABLE m (a INT) ENGINE=MERGE", "ALTER TABLE heap ENGINE=InnoDB", "SET sql_log_bin = 0", "SET GLOBAL sql_log_bin = OFF", "SET binlog_format = STATEMENT"} {
			k.refuses(text, errno.NotSupportedYet)
		}

		reader := c.connect(c.leader(), true)
		reader.run("USE d; CREATE TEMPORARY TABLE mine SELECT * FROM t; DELETE FROM mine")
		reader.want("SHOW CREATE TABLE heap; DESCRIBE heap", c.run("SHOW CREATE TABLE d.heap; DESCRIBE d.heap"))
		reader.refuses("SELECT * FROM heap", errno.NotSupportedYet)
		for _, text := range []string{"INSERT INTO bag (a) VALUES (1)", "DELETE FROM mysql.db", "SELECT * FROM t FOR UPDATE", "DROP TABLE t", "GRANT ALL ON *.* TO z", "CALL p2()",
			"SET PASSWORD = ''", "RESET MASTER", "PURGE BINARY LOGS TO 'x'", "START SLAVE", "UNINSTALL PLUGIN rpl_semi_sync_slave", "BINLOG 'AAAA'", "OPTIMIZE TABLE t"} {
			if text == "CALL p2()" {
				k.run("CREATE PROCEDURE p2() UPDATE t SET v = 0")
			}
			reader.refuses(text, errno.OptionPreventsStatement)
		}

		// A new leader has everything except the rows of MEMORY tables. AUTO_INCREMENT continues above the highest
		// stored number.
		next := k.run("SELECT MAX(n) + 1 FROM selected")
		c.transfer(c.followers()[0])
		k = c.connect(c.leader(), false)
		k.want("SELECT COUNT(*) FROM d.heap", "0")
		k.want("INSERT INTO d.selected (v) VALUES (0); SELECT LAST_INSERT_ID()", next)
		if events := k.run("SHOW BINLOG EVENTS"); !strings.Contains(events, "DELETE FROM `d`.`heap`") {
			c.t.Errorf("the log does not show slaves that a MEMORY table is empty:\n%s", events)
		}
		if c.wantEqual(); c.copies() != seeded {
			c.t.Error("a replica was replaced by a copy")
		}
	})
}

func TestCatalogTablesInInnoDB(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		k, term := c.connect(c.leader(), false), c.leader().Group().Status().Term
		k.want("ALTER TABLE mysql.db ENGINE=InnoDB; SHOW WARNINGS", "Warning 1266 Using storage engine MyISAM for table 'db'")
		c.runScript(k, `
USE mysql; CREATE DATABASE d; CREATE TABLE d.t (a INT); CREATE PROCEDURE d.p() DO 1; GRANT SELECT ON d.* TO u
CREATE TABLE d2 LIKE db; ALTER TABLE d2 ENGINE=InnoDB; RENAME TABLE db TO d3, d2 TO db
!GRANT SELECT ON d.* TO w
ALTER TABLE proc RENAME p2; ALTER TABLE p2 ENGINE=InnoDB; ALTER TABLE p2 RENAME proc
!CREATE PROCEDURE d.q() DO 1
!DROP DATABASE d
ALTER TABLE db ENGINE=MyISAM; ALTER TABLE proc ENGINE=MyISAM; GRANT SELECT ON d.* TO w; DROP DATABASE d`)
		if c.wantEqual(); c.leader().Group().Status().Term != term {
			c.t.Error("the leader has stepped down")
		}
	})
}

func TestCatalogTablesWithoutAColumn(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		c.run("CREATE DATABASE d; CREATE PROCEDURE d.p() DO 1")
		for i, column := range [][2]string{{"event", "starts"}, {"proc", "comment"}, {"plugin", "name"}, {"user", "max_updates"}, {"db", "Drop_priv"}, {"tables_priv", "Grantor"}} {
			c.run(fmt.Sprintf("USE mysql; CREATE TABLE kept LIKE %s; INSERT kept SELECT * FROM %[1]s; ALTER TABLE %[1]s DROP %s", column[0], column[1]))
			k, copies := c.connect(c.leader(), false), c.copies()
			for _, statement := range []string{"CREATE USER u", "GRANT DROP ON d.* TO u", "DROP USER u", "CREATE PROCEDURE d.q() DO 1", "DROP PROCEDURE d.q"} {
				k.try(statement) // some of these statements fail
			}
			if c.wantEqual(); c.copies() != copies {
				c.t.Fatalf("%s: a replica was copied", column)
			}
			n := c.nodes[(i+1)%3]
			c.stop(n)
			c.start(n)
			c.transfer(n)
			c.run(fmt.Sprintf("USE mysql; DROP TABLE %s; RENAME TABLE kept TO %[1]s; FLUSH PRIVILEGES", column[0]))
		}
		c.wantEqual()
	})
}

// A restored dump stores programs as rows. Each replica must load them, or DROP DATABASE would leave their rows there.
func TestProgramsStoredAsRowsAreDroppedEverywhere(t *testing.T) {
	simulateBoth(t, 3, func(c *cluster) {
		c.run(`CREATE DATABASE d; CREATE PROCEDURE d.p() DO 1; CREATE EVENT d.e ON SCHEDULE EVERY 1 DAY STARTS NOW() + INTERVAL 1 DAY DO DO 1;
			CREATE DATABASE dump; CREATE TABLE dump.proc SELECT * FROM mysql.proc; CREATE TABLE dump.event SELECT * FROM mysql.event; DROP DATABASE d`)
		const restore = "INSERT mysql.proc SELECT * FROM dump.proc; INSERT mysql.event SELECT * FROM dump.event"
		const lock = "LOCK TABLES mysql.proc WRITE, mysql.event WRITE, dump.proc WRITE, dump.event WRITE; "
		for _, script := range []string{restore, lock + restore} {
			c.connect(c.leader(), false).run("CREATE DATABASE d; " + script)
			c.transfer(c.followers()[0]) // this ends the session, and with it any locks
			c.wantEverywhere("SELECT (SELECT COUNT(*) FROM information_schema.routines), (SELECT COUNT(*) FROM information_schema.events)", "1 1")
			c.run("DROP DATABASE d")
			c.wantEverywhere("SELECT name FROM mysql.proc UNION ALL SELECT name FROM mysql.event", "")
			c.wantEqual()
		}
		if c.hasOlderNode.Load() { // followers then run the statement's text
			return
		}

		// The leader has not loaded these rows yet, so DROP DATABASE must leave them on the followers too.
		k := c.connect(c.leader(), false)
		k.run("CREATE DATABASE d; " + lock + restore)
		c.run("DROP DATABASE d")
		k.run("UNLOCK TABLES")
		c.wantEverywhere("SELECT name FROM mysql.proc UNION ALL SELECT name FROM mysql.event", "p\ne")
		c.wantEqual()
	})
}
