package sql_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/sqltest"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/internal/alloctest"
	"github.com/pandabeardb/panda/internal/testenv"
)

// TestCachedInsertPlan checks that an INSERT with a cached plan stores the same rows and raises the same warnings as one
// that is planned each time. The cached INSERT must also reflect later changes to settings, the table, its triggers and the
// user's privileges.
func TestCachedInsertPlan(t *testing.T) {
	g := newHouse(t).guest("test")
	types := []string{"INT", "TINYINT UNSIGNED", "DECIMAL(5,2)", "DOUBLE", "BIT(9)", "YEAR", "DATE", "DATETIME", "TIMESTAMP NULL", "TIME", "CHAR(3)",
		"VARCHAR(5) CHARACTER SET utf8", "VARBINARY(4)", "TEXT", "ENUM('a','5')", "SET('a','b','7')"}
	values := []string{"5", "0", "300", "20010203", "'5'", "'a'", "'2001-02-03'", "'a,b'", "'12:13'", "'longer than that'", "''", "' 7x'"}
	for i, kind := range types {
		g.run(fmt.Sprintf("CREATE TABLE t%d (id INT AUTO_INCREMENT PRIMARY KEY, c %s) ENGINE=InnoDB", i, kind), "")
	}
	for _, mode := range []string{"", "STRICT_ALL_TABLES"} {
		g.run("SET sql_mode='"+mode+"'", "")
		for i, kind := range types {
			said := func(insert string) string {
				answer := sqltest.Run(g.Session, insert)
				return answer + sqltest.Run(g.Session, "SHOW WARNINGS") + sqltest.Run(g.Session, fmt.Sprintf("SELECT HEX(c), c+0 FROM t%d ORDER BY id DESC LIMIT 1", i))
			}
			for range 3 {
				for _, v := range values {
					kept := said(fmt.Sprintf("INSERT INTO t%d (c) VALUES (%s)", i, v))
					if planned := said(fmt.Sprintf("INSERT INTO t%d (c) VALUES (%s) -- new", i, v)); kept != planned {
						t.Errorf("%s into %s, %q: %s\nwant %s", v, kind, mode, kept, planned)
					}
				}
			}
		}
	}
	g.run("CREATE TABLE log (n INT) ENGINE=InnoDB", "")
	insert := func(v int, want string) { t.Helper(); g.run(fmt.Sprintf("INSERT INTO t0 VALUES (%d, 1)", v), want) }
	for v := range 3 {
		insert(1000+v, "1 affected")
	}
	g.run("CREATE TRIGGER r AFTER INSERT ON t0 FOR EACH ROW INSERT INTO log VALUES (NEW.id)", "")
	insert(1010, "1 affected")
	g.run("SELECT n FROM log", "1010")
	g.run("DROP TRIGGER r", "")
	insert(1011, "1 affected")
	g.run("SELECT COUNT(*) FROM log", "1")
	g.run("ALTER TABLE t0 ADD d INT", "")
	insert(1012, "Column count doesn't match")
	g.run("ALTER TABLE t0 DROP d, MODIFY c VARCHAR(9)", "")
	insert(1013, "1 affected")
	g.run("CREATE TEMPORARY TABLE t0 (a INT, b INT)", "")
	insert(1014, "1 affected")
	g.run("SELECT a FROM t0", "1014")
	g.run("DROP TEMPORARY TABLE t0", "")
	if have := sqltest.Run(g.Session, "SELECT MAX(id) FROM t0"); !strings.Contains(have, "1013") {
		t.Error(have)
	}
	g.run("LOCK TABLES t0 READ", "")
	insert(1015, "locked with a READ lock")
	g.run("UNLOCK TABLES", "")
	insert(1015, "1 affected")
}

// TestCachedInsertPlanThroughView checks that a repeated INSERT into a view waits for an ALTER TABLE of the base table, and
// stores its row in the altered table.
func TestCachedInsertPlanThroughView(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHouse(t)
		a, reads, alters := h.guest("test"), h.guest("test"), h.guest("test")
		a.run("CREATE TABLE t (a INT) ENGINE=InnoDB", "")
		a.run("CREATE VIEW v AS SELECT a FROM t", "")
		for range 3 {
			a.run("INSERT INTO v VALUES (1)", "1 affected")
		}
		reads.run("BEGIN", "")
		reads.run("SELECT COUNT(*) FROM t", "3")
		altered, inserted := make(chan string, 1), make(chan string, 1)
		go func() { altered <- sqltest.Run(alters.Session, "ALTER TABLE t ADD b INT") }()
		synctest.Wait()
		go func() { inserted <- sqltest.Run(a.Session, "INSERT INTO v VALUES (2)") }()
		synctest.Wait()
		reads.run("COMMIT", "")
		if said := <-altered + <-inserted; strings.Contains(said, "ERROR") {
			t.Error(said)
		}
		a.run("SELECT COUNT(*) FROM t", "4")
	})
}

// TestCachedQueryPlan checks that the cached plan of a query does not depend on a table's earlier row count.
func TestCachedQueryPlan(t *testing.T) {
	g := newHouse(t).guest("test")
	g.run("CREATE TABLE t (a INT) ENGINE=MyISAM", "")
	for range 2 {
		for range 3 {
			g.run("SELECT MAX(7) FROM t WHERE a = 2", "\nNULL\n")
		}
		g.run("INSERT INTO t VALUES (2)", "")
		for range 3 {
			g.run("SELECT MAX(7) FROM t WHERE a = 2", "\n7\n")
		}
		g.run("DELETE FROM t", "")
	}
}

// TestRowsAllocateNothing checks that a repeated query does not allocate for rows that it skips, aggregates or discards
// as duplicates.
func TestRowsAllocateNothing(t *testing.T) {
	g := newHouse(t).guest("test")
	g.run("CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, n INT, c CHAR(9)) ENGINE=InnoDB", "")
	g.run("INSERT INTO t (n, c) VALUES (1, 'a'), (2, 'A'), (3, 'b'), (4, 'a'), (5, 'a'), (6, 'B'), (7, 'c'), (8, 'C')", "")
	for range 6 {
		g.run("INSERT INTO t (n, c) SELECT n, c FROM t", "")
	}
	for query, want := range map[string]string{
		"SELECT SUM(n), COUNT(c) FROM t WHERE id BETWEEN 1 AND 1000": "2304|512",
		"SELECT DISTINCT c FROM t WHERE n BETWEEN 1 AND 8":           "a\nb\nc\n",
	} {
		g.run(query, want)
		alloctest.AtMost(t, query, 100, func() {
			if err := g.Run([]byte(query), results.Discard{}); err != nil {
				t.Fatal(err)
			}
		})
	}
}

// TestBetween checks that BETWEEN finds the same rows with and without an index, when the index range covers the whole
// condition.
func TestBetween(t *testing.T) {
	g := newHouse(t).guest("test")
	for _, kind := range []string{"TINYINT", "TINYINT UNSIGNED", "INT", "BIGINT", "BIGINT UNSIGNED", "YEAR", "BIT(9)", "DECIMAL(5,1)", "CHAR(5)"} {
		g.run("CREATE TABLE t (id INT PRIMARY KEY, c "+kind+", KEY (c)) ENGINE=InnoDB", "")
		g.run("INSERT IGNORE INTO t VALUES (1, NULL), (2, 0), (3, 1), (4, 7), (5, 70), (6, 99), (7, 127), (8, 9223372036854775808), (9, -3)", "")
		g.run("BEGIN", "")
		g.run("UPDATE t SET c=8 WHERE id=4", "")
		for _, low := range []string{"-500", "-3", "0", "1", "'1'", "8", "NULL", "1.5"} {
			for _, high := range []string{"-1", "7", "8", "80", "500", "'8'", "'9x'", "18446744073709551615"} {
				for range 3 {
					between := " BETWEEN " + low + " AND " + high
					have := sqltest.Run(g.Session, "SELECT id FROM t FORCE INDEX (c) WHERE c"+between+" ORDER BY id")
					if want := sqltest.Run(g.Session, "SELECT id FROM t IGNORE INDEX (c) WHERE c"+between+" ORDER BY id"); have != want {
						t.Errorf("%s%s: %q, want %q", kind, between, have, want)
					}
				}
			}
		}
		g.run("COMMIT", "")
		g.run("DROP TABLE t", "")
	}
}

// TestCachedPreparedPlan checks that a prepared query finds the same rows as its text with the parameters inlined, whichever
// parameters it was planned with.
func TestCachedPreparedPlan(t *testing.T) {
	g := newHouse(t).guest("test")
	g.run("CREATE TABLE t (i INT, d DATE, v VARCHAR(9)) ENGINE=InnoDB", "")
	g.run("INSERT INTO t VALUES (1, '2001-01-01', '1'), (2, '2002-01-01', '2x'), (3, NULL, 'a')", "")
	parameters := []values.Value{values.OfInt(1), values.OfInt(2), values.OfString([]byte("1")), values.OfString([]byte("2x")), values.OfString([]byte("3x")),
		values.OfString([]byte("2001-01-01")), values.OfString([]byte("2002-01-01")), values.OfString([]byte("a"))}
	for _, column := range []string{"i", "d", "v", "i+1"} {
		for _, condition := range []string{"%s = ?", "%s > ?", "%s IN (?, 2)", "%s BETWEEN ? AND '3'", "(%s, 1) IN ((?, 1))", "CASE %s WHEN ? THEN 1 WHEN 5 THEN 1 ELSE 0 END", "? = 1 OR %s = 2"} {
			text := "SELECT i FROM t WHERE " + fmt.Sprintf(condition, column)
			p, err := g.Prepare([]byte(text))
			if err != nil {
				t.Fatal(err)
			}
			for _, v := range parameters {
				out := &answer{}
				if err := p.Execute([]values.Value{v}, out); err != nil {
					t.Fatal(err)
				}
				literal := v.Text(nil)
				if v.Kind == values.String {
					literal = fmt.Appendf(nil, "'%s'", literal)
				}
				have := "ok " + strings.Join(out.rows, "; ")
				if want := answered(g.Session, strings.Replace(text, "?", string(literal), 1)+" -- new"); strings.TrimSpace(have) != want {
					t.Errorf("%s with %s: %s, want %s", text, literal, have, want)
				}
			}
			p.Close()
		}
	}
}

// TestCachedUpdatePlan checks that an UPDATE or DELETE with a cached plan reflects the current time, triggers and changes to
// the table.
func TestCachedUpdatePlan(t *testing.T) {
	g := newHouse(t).guest("test")
	g.run("CREATE TABLE t (at TIME, n INT, KEY (n)) ENGINE=InnoDB", "")
	g.run("INSERT INTO t VALUES ('11:00:00', 0)", "")
	g.run("SET time_zone='+00:00', timestamp=1300010400", "") // 10:00
	for range 4 {
		g.run("UPDATE t SET n=n+1 WHERE at<=CURTIME()", "")
	}
	g.run("SELECT n FROM t", "0")
	g.run("SET timestamp=1300017600", "") // 12:00
	g.run("UPDATE t SET n=n+1 WHERE at<=CURTIME()", "1 affected")
	for range 3 {
		g.run("UPDATE t SET n=5 WHERE n=1", "affected")
		g.run("UPDATE t SET n=1 WHERE n=5", "1 affected")
	}
	g.run("CREATE TRIGGER r BEFORE UPDATE ON t FOR EACH ROW SET NEW.n=7", "")
	g.run("UPDATE t SET n=5 WHERE n=1", "1 affected")
	g.run("SELECT n FROM t", "7")
	g.run("ALTER TABLE t ADD first INT DEFAULT 3 FIRST", "")
	for range 3 {
		g.run("DELETE FROM t WHERE n=8", "")
	}
	g.run("DELETE FROM t WHERE n=7", "1 affected")
	g.run("CREATE TEMPORARY TABLE own (n INT)", "")
	for range 3 {
		g.run("SELECT n FROM own", "")
	}
	g.run("SELECT CAST('12x' AS SIGNED)", "12")
	g.run("SELECT n FROM own", "")
	if have := answered(g.Session, "SHOW WARNINGS"); have != "ok" {
		t.Errorf("after a query of a table: %s", have)
	}
}

// TestCachedChoiceOfIndex runs lookups that several indexes can serve, on skewed data. Whichever values a plan was cached
// for, it must find the rows of a new plan, and read about as few.
func TestCachedChoiceOfIndex(t *testing.T) {
	g, random := newHouse(t).guest("test"), rand.New(rand.NewPCG(testenv.Seed(t), 0))
	g.run("CREATE TABLE t (a INT, id INT, b INT, c INT, d INT, PRIMARY KEY (a, id), KEY (a, b), KEY (c)) ENGINE=InnoDB", "")
	skewed := func() int { return random.IntN(2) * random.IntN(40) }
	var rows []string
	for id := range 1000 {
		rows = append(rows, fmt.Sprintf("(%d, %d, %d, %d, %d)", skewed(), id, skewed(), skewed(), random.Int32()))
	}
	g.run("INSERT INTO t VALUES "+strings.Join(rows, ", "), "")
	measure := func(query string) (answer string, reads int) {
		g.run("FLUSH STATUS", "")
		answer = sqltest.Run(g.Session, query)
		fmt.Sscanf(sqltest.Run(g.Session, "SHOW STATUS LIKE 'Handler_read_next'"), "Variable_name|Value\nHandler_read_next|%d", &reads)
		return answer, reads
	}
	most := 0
	for _, shape := range []string{"a = %d AND b = %d ORDER BY d", "a = %d AND b = %d ORDER BY id LIMIT 2", "a = %d AND c = %d ORDER BY d", "a = %d AND b = 0 AND c = %d ORDER BY d"} {
		for range 30 {
			query := "SELECT * FROM t WHERE " + fmt.Sprintf(shape, skewed(), skewed())
			have, reads := measure(query)
			want, least := measure("/**/" + query)
			if most = max(most, least); have != want || reads > least+20 {
				t.Fatalf("%s: %d reads:\n%swant %d reads:\n%s", query, reads, have, least, want)
			}
		}
	}
	if most < 100 {
		t.Errorf("the largest lookup read only %d rows", most)
	}
	query := []byte("SELECT * FROM t WHERE a = 0 AND b = 50 ORDER BY d, id")
	run := func() { g.Run(query, results.Discard{}) }
	run()
	run()
	alloctest.AtMost(t, "a lookup whose index has all equalities", 60, run)
}
