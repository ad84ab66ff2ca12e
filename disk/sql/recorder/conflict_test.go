package recorder_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/sqltest"
	"github.com/pandabeardb/panda/internal/testenv"
)

// Another session holds row 2 of l and of lp. The tables m and rm are not transactional.
const conflictSchema = `CREATE TABLE l (n INT PRIMARY KEY, v INT, KEY (v)); CREATE TABLE lp (n INT PRIMARY KEY, v INT) PARTITION BY HASH (n) PARTITIONS 2;
	CREATE TABLE keyed (n INT PRIMARY KEY, v INT); INSERT keyed VALUES (2, 2); CREATE TABLE own (n INT PRIMARY KEY, v INT); CREATE TABLE heavy (n INT, v INT); CREATE TABLE trail (n INT, v INT, KEY (n)); CREATE TABLE w (n INT PRIMARY KEY, v TINYINT);
	CREATE TABLE m (n INT, v INT) ENGINE MyISAM; CREATE TABLE r (n INT PRIMARY KEY, v TINYINT, u INT); CREATE TABLE rm (n INT, v INT) ENGINE MyISAM; CREATE TABLE g (n INT, v INT);
	CREATE TABLE parent (n INT PRIMARY KEY, v INT); CREATE TABLE child (n INT, v INT, FOREIGN KEY (n) REFERENCES l (n));
	INSERT l VALUES (1, 1), (2, 2), (3, 3); INSERT lp SELECT * FROM l; INSERT parent SELECT * FROM l; INSERT rm SELECT * FROM l; INSERT r SELECT n, v, v FROM l; INSERT own VALUES (1, 1);
	ALTER TABLE l ADD FOREIGN KEY (v) REFERENCES parent (n) ON DELETE CASCADE ON UPDATE CASCADE;
	INSERT heavy SELECT a.n, 0 FROM l a, l b, l c, l d; CREATE VIEW lv AS SELECT * FROM l; CREATE ALGORITHM = TEMPTABLE VIEW lt AS SELECT * FROM l;
	CREATE FUNCTION waits() RETURNS INT DETERMINISTIC RETURN (SELECT v FROM l WHERE n = 2 FOR UPDATE);
	CREATE FUNCTION writes() RETURNS INT DETERMINISTIC BEGIN INSERT g VALUES (0, 0); SAVEPOINT a; UPDATE l SET v = v WHERE n = 2; RETURN 2; END;
	CREATE FUNCTION mixes() RETURNS INT DETERMINISTIC BEGIN INSERT m VALUES (0, 0); RETURN writes(); END;
	CREATE FUNCTION handles() RETURNS INT DETERMINISTIC BEGIN DECLARE CONTINUE HANDLER FOR SQLEXCEPTION, 1205, 1213 BEGIN END; DO writes(); RETURN 2; END;
	CREATE FUNCTION fetches() RETURNS INT DETERMINISTIC BEGIN DECLARE c CURSOR FOR SELECT n FROM l FOR UPDATE; DECLARE EXIT HANDLER FOR SQLEXCEPTION RETURN 2; OPEN c; RETURN 2; END;
	CREATE FUNCTION fails() RETURNS INT DETERMINISTIC BEGIN SIGNAL SQLSTATE '45000'; RETURN 1; END;
	CREATE FUNCTION swallows() RETURNS INT DETERMINISTIC BEGIN DECLARE CONTINUE HANDLER FOR SQLEXCEPTION BEGIN END; DO COALESCE(~0 + 1, waits()); INSERT w VALUES (1, 1); RETURN fails(); END;
	CREATE PROCEDURE takes(x INT) BEGIN END;
	CREATE TRIGGER gi BEFORE INSERT ON g FOR EACH ROW BEGIN DECLARE CONTINUE HANDLER FOR SQLEXCEPTION BEGIN END; IF NEW.n = 2 THEN SET NEW.v = waits(); END IF; END`

// These expressions wait for the locked row.
var conflictExpressions = []string{
	"(SELECT v FROM l WHERE n = 2 FOR UPDATE)", "waits()", "writes()", "mixes()", "handles()", "fetches()", "(SELECT MAX(n) FROM lp WHERE n < 3 FOR UPDATE)",
	"(SELECT SUM(v) FROM (SELECT v FROM l FOR UPDATE) d)", "(2 IN (SELECT n FROM lv LOCK IN SHARE MODE))", "(5 > ALL (SELECT n + v FROM l FOR UPDATE))",
	"EXISTS (SELECT 1 FROM keyed WHERE n = waits())", "(SELECT x FROM (SELECT writes() x) d)", "(SELECT 1 FROM l WHERE n = 2 AND v = 0 UNION SELECT waits())",
}

// In these statements, $ is one of conflictExpressions, and ? names a file. BEGIN … END is the body of a procedure.
var conflictStatements = []string{
	"SELECT $", "SELECT $ INTO @v", "DO $", "SET @v = $", "SET @v = 1, sort_buffer_size = 100000 + $", "CALL takes($)", "SELECT * FROM r WHERE n = $", "SELECT * FROM r WHERE n > $",
	"SELECT * FROM r WHERE n IN (7, $)", "SELECT * FROM lp WHERE n = 1 + 0 * $", "SELECT MIN(n) FROM r WHERE n > $", "SELECT * FROM r WHERE $", "SELECT * FROM r WHERE v LIKE $",
	"SELECT * FROM r WHERE v REGEXP $", "SELECT * FROM r ORDER BY v + $ LIMIT 1", "SELECT SUM(v + $) FROM r GROUP BY u WITH ROLLUP", "SELECT v FROM r GROUP BY v HAVING v > $",
	"SELECT * FROM r LEFT JOIN rm ON rm.n = $", "SELECT COUNT(*) FROM heavy a, heavy b WHERE a.n > $", "SELECT 1 UNION SELECT $", "SELECT * FROM (SELECT $) d", "SELECT ROUND(1.5, $)",
	"SELECT GROUP_CONCAT(v ORDER BY v + $) FROM r", "SELECT CURDATE() + INTERVAL $ DAY", "SHOW OPEN TABLES WHERE $", "SHOW COLUMNS FROM r WHERE $",
	"SELECT 1 FROM information_schema.TABLES WHERE table_schema = 'test' AND table_name = CONCAT('r', LEFT($, 0))", "PREPARE s FROM 'SELECT * FROM r WHERE n = $'; EXECUTE s",
	"LOAD DATA INFILE ? IGNORE INTO TABLE w (n) SET v = $", "INSERT w VALUES (1, 1), (2, $)", "INSERT IGNORE w VALUES (1, 1), (2, $)", "REPLACE w SELECT n, $ FROM r", "INSERT w SELECT x, x FROM (SELECT $ x) d",
	"INSERT IGNORE r VALUES (1, 1, 1) ON DUPLICATE KEY UPDATE v = $", "INSERT rm VALUES (9, 9), (9, $)", "UPDATE IGNORE r SET v = 9 + $", "UPDATE r SET v = 9 WHERE n = $",
	"UPDATE rm SET v = v + IF(n = 2, $, 1)", "UPDATE IGNORE r, rm SET r.v = 9, rm.v = $ WHERE r.n = rm.n", "UPDATE r, (SELECT $ x) d SET v = x", "DELETE IGNORE FROM r WHERE n = $",
	"DELETE FROM r ORDER BY v + $ LIMIT 1", "DELETE r FROM r, (SELECT $ x) d", "CREATE TEMPORARY TABLE tmp SELECT $ x", "CREATE TEMPORARY TABLE tmp SELECT * FROM (SELECT $ x) d",
	"BEGIN DECLARE x INT DEFAULT $; END", "BEGIN IF $ THEN DO 1; END IF; END", "BEGIN CASE $ WHEN 0 THEN DO 1; ELSE DO 2; END CASE; END", "BEGIN DECLARE x INT; SELECT $ INTO x; END",
	"BEGIN DECLARE c CURSOR FOR SELECT * FROM (SELECT $) d; OPEN c; END", "BEGIN DECLARE EXIT HANDLER FOR SQLEXCEPTION RESIGNAL; INSERT w VALUES (1, 1), (2, $); END",
	"BEGIN DECLARE EXIT HANDLER FOR SQLSTATE '45000' DO $; DO fails(); END",

	"SELECT * FROM l WHERE n = 2 FOR UPDATE", "SELECT * FROM r JOIN lp USING (n) FOR UPDATE", "SELECT MAX(n) FROM l WHERE n < 3 FOR UPDATE", "SELECT * FROM l ORDER BY n DESC FOR UPDATE",
	"INSERT IGNORE l VALUES (2, 2)", "REPLACE lp VALUES (2, 2)", "INSERT l VALUES (2, 2) ON DUPLICATE KEY UPDATE v = 1", "INSERT IGNORE child VALUES (1, 1), (2, 2)", "INSERT IGNORE g VALUES (1, 1), (2, 2)",
	"UPDATE IGNORE lv SET v = 1 WHERE n = 2", "UPDATE IGNORE lp SET n = 2 WHERE n = 1", "UPDATE IGNORE parent SET n = n + 10", "DELETE IGNORE FROM parent", "DELETE IGNORE parent, r FROM parent JOIN r USING (n)",
}

// These statements need not wait, because they fail first, skip $, or lock only in some configurations.
var possibleConflicts = []string{
	"SELECT fails() + $", "SELECT CONCAT(~0 + n, $) FROM r", "SELECT COALESCE(~0 + 1, $)", "SELECT IF(fails(), 1, $)", "SET @v = (SELECT n FROM r) <=> $", "INSERT w VALUES (1, 1000 + 0 * CAST('x' AS SIGNED) + $)",
	"INSERT w VALUES (1, 1000), (2, $)", "UPDATE r SET v = 1000, u = $", "UPDATE r SET v = IFNULL(1 / 0, $)", "UPDATE r SET v = 0 WHERE IFNULL(n / 0, $)", "DELETE FROM r WHERE IFNULL(n / 0, $)",
	"UPDATE rm SET v = IF(n = 2, COALESCE(~0 + n, $), 0)", "INSERT w SELECT x, x FROM (SELECT IFNULL(1 / 0, $) x) d", "INSERT w SELECT x, x FROM (SELECT COALESCE(~0 + 1, $) x) d",
	"INSERT r VALUES (1, 1, 1) ON DUPLICATE KEY UPDATE v = 1000, u = $", "BEGIN DECLARE x INT; SET x = IFNULL(1 / 0, $); END",
	"DELETE r FROM r, keyed k WHERE IFNULL(r.n / 0, $)", "UPDATE r, keyed k SET r.v = 1000, u = $", "UPDATE r, keyed k SET r.v = 0 WHERE IFNULL(r.n / 0, $)", "UPDATE r SET v = 0 ORDER BY IFNULL(n / 0, $) + n LIMIT 1",
	"UPDATE rm, keyed k SET rm.v = 0 WHERE IFNULL(rm.n / 0, $)", "UPDATE rm SET v = 0 WHERE IFNULL(n / 0, $)", "INSERT w SELECT n, v FROM r WHERE IFNULL(n / 0, $)", "INSERT w (v, n) VALUES (1000, $)", "INSERT w VALUES (1, IFNULL(1 / 0, $))",
	"INSERT w SELECT 1, 1000 UNION ALL SELECT 2, $", "INSERT r SELECT n, v, IF(n = 2, $, 0) FROM r x", "INSERT r SELECT 1, 1, 1 ON DUPLICATE KEY UPDATE v = IFNULL(1 / 0, $)", "SELECT n, IF(n = 3, $, 0) FROM r INTO @a, @b",
	"CREATE TEMPORARY TABLE tmp SELECT IFNULL(1 / 0, $) x", "SELECT IF(n = 1, ~0 + n, $) FROM r ORDER BY 1", "SELECT SUM(~0 + n), SUM($) FROM r", "SELECT ~0 + n, $ FROM r", "SELECT * FROM r ORDER BY ~0 + n, v + $", "INSERT w VALUES (~0 + 1, $)",
	"SELECT * FROM r WHERE n = ~0 + 1 OR n = $", "SELECT * FROM r WHERE n BETWEEN fails() AND $", "SELECT (~0 + n, 1) = (1, $) FROM r",
	"SELECT * FROM r WHERE n = 7 AND v = $", "SELECT * FROM r WHERE n = $ LIMIT 0", "EXPLAIN SELECT * FROM r WHERE n = $", "EXPLAIN SELECT * FROM r WHERE n > $", "EXPLAIN SELECT * FROM (SELECT $) d",
	"EXPLAIN SELECT * FROM l WHERE n = 2 FOR UPDATE", "EXPLAIN SELECT MAX(n) FROM l WHERE n < 3 FOR UPDATE", "PREPARE s FROM 'SELECT * FROM (SELECT $) d'", "HANDLER r OPEN; HANDLER r READ FIRST WHERE n = $",
	"HANDLER r OPEN; HANDLER r READ `PRIMARY` = ($)", "KILL 1000 + $", "INSERT w SELECT * FROM lt", "CHECKSUM TABLE l", "SELECT * FROM lt", "SELECT COUNT(*) FROM l", "SELECT * FROM l WHERE n = 2",
	"WITH c AS (SELECT $ x) SELECT * FROM c, c d", "WITH RECURSIVE c (x) AS (SELECT 1 UNION SELECT x + $ FROM c WHERE x < 2) DELETE r FROM r, c", "SELECT SUM($) OVER (ORDER BY n) FROM r",
	"SELECT * FROM r, LATERAL (SELECT n + $) d", "SELECT * FROM JSON_TABLE(JSON_ARRAY($), CONCAT(CHAR(36), '[*]') COLUMNS (n FOR ORDINALITY)) j", "EXPLAIN ANALYZE SELECT * FROM r WHERE n = $", "EXPLAIN UPDATE r SET v = 1 WHERE n = $",
	"BEGIN DECLARE CONTINUE HANDLER FOR 1690 BEGIN END; DO COALESCE(~0 + 1, $); END", "SELECT swallows()",
}

const lockRows = `BEGIN; UPDATE heavy SET v = 1; SELECT * FROM l WHERE n = 2 FOR UPDATE; SELECT * FROM l WHERE v = 2 FOR UPDATE; SELECT * FROM lp WHERE n = 2 FOR UPDATE`

// A conflict is a way in which a second session blocks the victim, which has changed the table `own`.
type conflict struct {
	name, locks       string
	isDeadlock        bool
	locksTables       bool
	rollbackOnTimeout string
}

// Wherever a statement meets a lock conflict, the client learns of it, and the error tells what was rolled back.
func TestLockConflicts(t *testing.T) {
	for i, kind := range []conflict{
		{"deadlock", lockRows + "; SELECT * FROM own FOR UPDATE", true, false, "OFF"},
		{"timeout", lockRows, false, false, "OFF"},
		{"rollback on timeout", lockRows, false, false, "ON"},
		{"table deadlock", "LOCK TABLES l WRITE, lp WRITE, own WRITE", true, true, "OFF"},
		{"table timeout", "LOCK TABLES l WRITE, lp WRITE", false, true, "ON"},
	} {
		for n, version := range []string{"5.5", "8.4"} {
			c := &conflictTest{conflict: kind, newer: n == 1, step: i}
			t.Run(kind.name+" "+version, func(t *testing.T) { synctest.Test(t, c.run) })
		}
	}
}

type conflictTest struct {
	conflict
	newer          bool
	step           int
	file           string
	victim, holder *sql.Session
}

func (c *conflictTest) run(t *testing.T) {
	folder := diotest.New
	if c.newer {
		folder = func() *diotest.FS { return newerFolder(t) }
	}
	c.file = filepath.Join(t.TempDir(), "rows")
	if err := os.WriteFile(c.file, []byte("1\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	s := start(t, folder(), "binlog_format", "MIXED", "innodb_rollback_on_timeout", c.rollbackOnTimeout, "tmpdir", t.TempDir(), "secure_file_priv", filepath.Dir(c.file))
	defer s.close()
	c.holder = connect(t, s.Server, "test")
	defer c.holder.Close()
	must(t, c.holder, "SET sql_mode = TRADITIONAL; "+conflictSchema)
	stride, first := testenv.Scale(17, 1), c.step
	for i, statement := range slices.Concat(conflictStatements, possibleConflicts) {
		for n := (first + i) % stride; n < len(conflictExpressions); n += stride {
			c.victim = connect(t, s.Server, "test")
			c.check(t, strings.ReplaceAll(statement, "$", conflictExpressions[n]), i < len(conflictStatements))
			c.victim.Close()
		}
	}
	other := start(t, folder(), "tmpdir", t.TempDir())
	defer other.close()
	must(t, connect(t, other.Server, ""), "DROP DATABASE test")
	replayed, err := s.replayInto(t, other.Server)
	if have := content(t, s.Server); err != nil || replayed != have {
		t.Errorf("%v\nthe tables:\n%s\nthe log:\n%s", err, have, replayed)
	}
}

// check runs a statement after a write and a savepoint, while the other session holds its locks.
func (c *conflictTest) check(t *testing.T, text string, mustWait bool) {
	const rows = "SELECT * FROM w; SELECT * FROM r; SELECT * FROM g; SELECT * FROM l; SELECT * FROM lp; SELECT * FROM parent; SELECT * FROM child"
	c.step++
	statement := strings.Replace(text, "?", "'"+c.file+"'", 1)
	if strings.HasPrefix(text, "BEGIN") {
		must(t, c.holder, "DROP PROCEDURE IF EXISTS p; CREATE PROCEDURE p() "+text)
		statement = "CALL p()"
	}
	begin, commit, level := []string{"BEGIN", "SET autocommit = 0", "XA START 'x'"}[c.step%3], "COMMIT", "SERIALIZABLE"
	isXA := strings.HasPrefix(begin, "XA")
	if isXA {
		commit = "XA END 'x'; XA COMMIT 'x' ONE PHASE"
	}
	if strings.Contains(text, "waits") || strings.Contains(text, "UPDATE") {
		level = "REPEATABLE READ"
	}
	before := sqltest.Run(c.holder, rows)
	must(t, c.victim, fmt.Sprintf(`SET sql_mode = TRADITIONAL, innodb_lock_wait_timeout = 1, lock_wait_timeout = 1, binlog_format = %s; SET SESSION TRANSACTION ISOLATION LEVEL %s;
		%s; INSERT trail VALUES (%d, 1); UPDATE own SET v = v + 1; SAVEPOINT a`, []string{"MIXED", "ROW"}[c.step/3%2], level, begin, c.step))
	locked := make(chan error, 1)
	go func() { locked <- run(c.holder, c.locks) }()
	synctest.Wait()

	began := time.Now()
	failure := run(c.victim, statement)
	synctest.Wait()
	fail := func(format string, args ...any) {
		t.Errorf("%s; %s: %v: %s", begin, text, failure, fmt.Sprintf(format, args...))
	}
	met, told := time.Since(began) > 0, strings.Contains(fmt.Sprint(failure), "Lock wait timeout")
	aborted := met && c.rollbackOnTimeout == "ON"
	if c.isDeadlock {
		met, told = len(locked) > 0, strings.Contains(fmt.Sprint(failure), "Deadlock")
		aborted = met
	}
	if c.locksTables { // foreign keys may ignore table locks, and a handler may catch the error
		met, mustWait = told, mustWait && !strings.Contains(text, "fetches") && !strings.Contains(text, "parent") && !strings.Contains(text, "child")
		aborted = told && c.isDeadlock
	}
	if told && !met || !told && (aborted || mustWait || met && failure == nil) {
		fail("the statement has met the lock: %v", met)
	}
	if failure == nil {
		run(c.victim, "ROLLBACK TO a")
	}
	if err := run(c.victim, "RELEASE SAVEPOINT a"); (err != nil) != aborted {
		fail("RELEASE SAVEPOINT: %v", err)
	}
	if !isXA { // 8.4 also leaves the transaction that it has rolled back
		if err := run(c.victim, "SELECT * FROM w; SAVEPOINT b; RELEASE SAVEPOINT b"); (err != nil) != (aborted && c.newer && begin == "BEGIN") {
			fail("the next statements: %v", err)
		}
	}
	if err := run(c.victim, commit); (err != nil) != (aborted && isXA) {
		fail("%s: %v", commit, err)
	}
	run(c.victim, "XA ROLLBACK 'x'")
	if err := <-locked; err != nil {
		fail("the other session: %v", err)
	}
	must(t, c.holder, "ROLLBACK; UNLOCK TABLES")
	if stored := strings.Contains(sqltest.Run(c.holder, fmt.Sprint("SELECT 'stored' x FROM trail WHERE n = ", c.step)), "stored"); stored == aborted {
		fail("the earlier write is stored: %v", stored)
	}
	if sqltest.Run(c.holder, rows) != before {
		fail("the statement has left changes")
	}
}

func TestRollbackOnTimeoutGivesUpTheGTID(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := start(t, newerFolder(t), append([]string{"innodb_rollback_on_timeout", "ON"}, withGTIDs...)...)
		defer s.close()
		holder, victim := connect(t, s.Server, "test"), connect(t, s.Server, "test")
		defer holder.Close()
		defer victim.Close()
		must(t, holder, "CREATE TABLE l (n INT PRIMARY KEY); BEGIN; INSERT l VALUES (1)")
		must(t, victim, "SET autocommit = 0; SET gtid_next = '"+otherUUID+":1'; INSERT l VALUES (2)")
		if run(victim, "INSERT l VALUES (1)") == nil {
			t.Fatal("the insert has not timed out")
		}
		run(victim, "COMMIT")
		if executed := sqltest.Run(holder, "SELECT @@GLOBAL.gtid_executed"); strings.Contains(executed, otherUUID) {
			t.Error(executed)
		}
	})
}
