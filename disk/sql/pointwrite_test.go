package sql_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/sqltest"
	"github.com/pandabeardb/panda/internal/alloctest"
	"github.com/pandabeardb/panda/internal/testenv"
)

// TestShortWritePaths sends random single-row statements through the caches and their short paths. A second server gets
// them with a comment, which bypasses the caches, and compiles every inserted value.
func TestShortWritePaths(t *testing.T) {
	types := []string{"TINYINT", "BIGINT UNSIGNED NOT NULL", "DECIMAL(6,2)", "FLOAT", "DOUBLE(6,1)", "CHAR(4)", "VARCHAR(30) CHARSET ucs2", "BINARY(3)", "TEXT",
		"ENUM('1','a','-3')", "SET('a','5')", "BIT(5)", "YEAR", "DATE", "TIME(1)", "DATETIME NOT NULL", "JSON"}
	literals := strings.Fields(`0 1 2 5 007 -3 -200 300 20240229 999999999999999999 18446744073709551615 99999999999999999999 0.0 1.5 2.5 -0.5 -1.5 00.10 12.345 99999.99
		'' 'a' '5' '1x' 'é' 'a''b' '2024-02-29' NULL NOW() PI()
		1+1 0-0 1-4 2000+24 007*010 999999999*999999999 3*1.25 0*1.50 0.0-0.00 1.5-2.25 0.0000001*0.0000001 9999999.9*999999999`)
	shapes := []string{"INSERT INTO t VALUES (#, @, 0)", "INSERT IGNORE t (id, c) VALUES (#, @)", "REPLACE t VALUES (#, @, 1),(#, @, n)", "INSERT t VALUES (#, @, 1), (#, 1, 2) ON DUPLICATE KEY UPDATE n = c, c = VALUES(c)",
		"INSERT t VALUES (#, @, 1) ON DUPLICATE KEY UPDATE n = n + 1, c = VALUES(c)", "INSERT t VALUES (#, 1, 1) ON DUPLICATE KEY UPDATE c = c + @",
		"UPDATE t SET c = @ WHERE id = #", "UPDATE t SET c = c + @, n = n + 1 WHERE id = #", "UPDATE IGNORE t SET c = c - @, n = c WHERE id = # LIMIT 1",
		"UPDATE t SET c = c - @ WHERE id = #", "DELETE FROM t WHERE id = #", "SELECT n, c FROM t WHERE id = # FOR UPDATE"}
	settings := []string{"BEGIN", "COMMIT", "ROLLBACK", "SET sql_mode = ''", "SET sql_mode = TRADITIONAL"}
	random, rounds := rand.New(rand.NewPCG(testenv.Seed(t), 0)), 12
	if testenv.Long() {
		rounds = 200
	}
	pick := func(from []string) string { return from[random.IntN(len(from))] }
	for _, p := range []personality.Personality{personality.MySQL55, personality.MySQL84} {
		short, plain := openHouseOf(t, t.TempDir(), p).guest("test"), openHouseOf(t, t.TempDir(), p).guest("test")
		for i, columnType := range types {
			both := func(statements ...string) {
				for _, s := range statements {
					have := sqltest.Run(short.Session, s)
					if want := sqltest.Run(plain.Session, "/**/"+s); have != want {
						t.Fatalf("%v, %s: %s: %s:\n%swant\n%s", p, columnType, statements[0], s, have, want)
					}
				}
			}
			keyType, keys := "INT", []string{"1", "2", "3", "'2'"}
			if i%2 == 1 {
				keyType, keys = "CHAR(3)", []string{"'a'", "'A'", "'b'", "'b '"}
			}
			both("SET timestamp = 1000000000", "SET GLOBAL innodb_flush_log_at_trx_commit = 2", "CREATE TABLE t (id "+keyType+" PRIMARY KEY, c "+columnType+", n INT, KEY (n)) ENGINE=InnoDB")
			for range rounds {
				shape, literal := pick(shapes), pick(literals)
				plain.run(fmt.Sprint("SET panda_optimizer = ", !strings.Contains(shape, "VALUES")), "")
				both(pick(settings), "REPLACE t VALUES ("+pick(keys)+", "+pick(literals)+", 0)")
				for range 6 { // a plan is reused only for the same kinds of value
					if random.IntN(3) == 0 {
						literal = pick(literals)
					}
					both(strings.NewReplacer("#", pick(keys), "@", literal).Replace(shape), "SHOW WARNINGS", "SELECT * FROM t ORDER BY id")
				}
			}
			both("CHECK TABLE t")
			short.run("DROP TABLE t", "")
			plain.run("DROP TABLE t", "")
		}
	}
}

func TestPointWritesLock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHouse(t)
		a, b := h.guest("test"), h.guest("test")
		a.run("CREATE TABLE t (id INT PRIMARY KEY, n INT) ENGINE=InnoDB", "")
		statements := []string{"UPDATE t SET n = 0 WHERE id = ", "DELETE FROM t WHERE id = ", "SELECT n FROM t WHERE id = "}
		for round := range 4 * len(statements) {
			statement, tail := statements[round%3], []string{"", "", " FOR UPDATE"}[round%3]
			a.run("REPLACE t VALUES (1, 0), (5, 0)", "")
			a.run("BEGIN", "")
			b.run("BEGIN", "")
			a.run(statement+"1"+tail, "")
			b.run(statement+"1"+tail, "Lock wait timeout")
			a.run(statement+"9"+tail, "")
			b.run("INSERT t VALUES (8, 0)", "Lock wait timeout")
			b.run("INSERT t VALUES (0, 0), (2, 0)", "")
			a.run("ROLLBACK", "")
			b.run("ROLLBACK", "")
		}
	})
}

func TestPointSelectAfterXAEnd(t *testing.T) {
	g := openHouseOf(t, t.TempDir(), personality.MySQL84).guest("test")
	const query = "SELECT id FROM t WHERE id = 1 FOR UPDATE"
	g.run("CREATE TABLE t (id INT PRIMARY KEY) SELECT 1 AS id", "")
	g.run("XA START 'a'", "")
	g.repeat(query, "id\n1\n")
	g.run("XA END 'a'", "")
	g.run(query, "XAER_RMFAIL")
	g.run("XA PREPARE 'a'", "")
	g.run(query, "XAER_RMFAIL")
	g.run("SELECT id FROM t FOR SHARE", "XAER_RMFAIL")
	g.run("SELECT id FROM t", "id\n1\n")
	g.run("XA ROLLBACK 'a'", "")
}

func TestCachedWriteKeepsNoTime(t *testing.T) {
	g := newHouse(t).guest("test")
	g.run("CREATE TABLE t (id INT PRIMARY KEY, a INT, b CHAR(20)) ENGINE=InnoDB SELECT 1 AS id", "")
	for _, second := range "1112" {
		g.run("SET timestamp = "+string(second), "")
		g.run("UPDATE t SET a = 'a' LIKE '2a' ESCAPE (UNIX_TIMESTAMP()) WHERE id = 1", "")
		g.run("UPDATE t SET b = STR_TO_DATE('10', ELT(UNIX_TIMESTAMP(), '%H', '%Y')) WHERE id = 1", "")
	}
	g.run("SELECT a, b FROM t", "1|2010-00-00")
}

// TestSingleRowWriteAllocations checks that cached writes allocate nothing, unless they add to a row's versions.
func TestSingleRowWriteAllocations(t *testing.T) {
	alloctest.SkipUnderRace(t)
	g := newHouse(t).guest("test")
	g.run("CREATE TABLE t (id INT PRIMARY KEY, n INT, c CHAR(20), k INT, KEY (k)) ENGINE=InnoDB", "")
	g.run("INSERT INTO t VALUES (1, 1, 'a', 1)", "")
	atMost := func(most int, statements string) {
		list := bytes.Split([]byte(statements), []byte("; "))
		run := func() {
			for _, text := range list {
				if err := g.Run(text, results.Discard{}); err != nil {
					t.Fatal(err)
				}
			}
		}
		testing.AllocsPerRun(5, run) // fills the caches
		// The average is rounded down, because a pool allocates again after each garbage collection.
		if n := testing.AllocsPerRun(100, run); n > float64(most) {
			t.Errorf("%s: %v allocations, want at most %d", statements, n, most)
		}
	}
	const update, insertAndDelete = "UPDATE t SET n = n + 1 WHERE id = 1", "INSERT INTO t VALUES (2, 2, 'b', 2); DELETE FROM t WHERE id = 2"
	atMost(0, update)
	atMost(0, "UPDATE t SET k = k + 1 WHERE id = 1")
	atMost(0, "UPDATE t SET c = '1' WHERE id = 1; UPDATE t SET c = 'x' WHERE id = 1") // two plans
	g.run("CREATE TABLE numbered (id INT AUTO_INCREMENT PRIMARY KEY, n INT NOT NULL) ENGINE=InnoDB", "")
	atMost(0, "INSERT INTO numbered (n) VALUES (1)")
	atMost(0, insertAndDelete)
	g.run("BEGIN", "")
	atMost(8, update)
	atMost(0, "SELECT n FROM t WHERE id = 1 FOR UPDATE")
}
