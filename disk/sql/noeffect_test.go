package sql_test

import (
	"testing"

	"github.com/pandabeardb/panda/disk/sql/results"
)

// A columnCounter counts the columns of a result.
type columnCounter struct {
	results.Discard
	count int
}

func (c *columnCounter) Columns(columns []results.Column) error {
	c.count = len(columns)
	return nil
}

// listFields checks the number of columns that COM_FIELD_LIST sends.
func (g *guest) listFields(table string, want int) {
	g.t.Helper()
	var out columnCounter
	if err := g.Fields(table, "", &out); err != nil || out.count != want {
		g.t.Errorf("%s has %d fields, want %d: %v", table, out.count, want, err)
	}
}

func TestFieldListIsNoQuery(t *testing.T) {
	g := newHouse(t).guest("test")
	g.run("CREATE TABLE t (a INT, b INT, c INT)", "")
	g.run("SET sql_select_limit = 1", "")
	g.run("SELECT * FROM t", "")
	g.listFields("t", 3)
	g.run("SELECT FOUND_ROWS(), @@sql_select_limit", "\n0|1\n")
}

func TestDescribingKeepsNoLock(t *testing.T) {
	h := newHouse84(t)
	g, other := h.guest("test"), h.guest("test")
	g.run("CREATE TABLE t (id INT PRIMARY KEY, n INT)", "")
	g.run("INSERT INTO t VALUES (1, 1)", "")
	other.run("SET lock_wait_timeout = 1", "")
	g.run("BEGIN", "")
	g.listFields("t", 2)
	other.run("ALTER TABLE t COMMENT 'after the field list'", "")
	g.run("EXPLAIN SELECT * FROM t WHERE id = 1 FOR UPDATE", "const")
	other.run("SELECT * FROM t FOR UPDATE NOWAIT", "1|1")
	g.run("BEGIN", "")
	g.run("HANDLER t OPEN", "")
	other.run("LOCK TABLES t WRITE", "Lock wait timeout")
}

func TestMaxJoinSizeAppliesOnlyToPlansThatRun(t *testing.T) {
	_, g := newHouseWithDigits(t)
	g.run("CREATE TABLE t (id INT PRIMARY KEY) ENGINE=InnoDB SELECT a.n * 100 + b.n * 10 + c.n id FROM d a, d b, d c", "")
	g.run("SET max_join_size = 50, @last = 998", "")
	g.run("SELECT * FROM t", "MAX_JOIN_SIZE")
	g.run("PREPARE p FROM 'SELECT * FROM t WHERE id > ?'", "")
	g.run("EXECUTE p USING @last", "\n999\n")
	g.run("CREATE VIEW v AS SELECT * FROM t", "")
	g.run("SELECT * FROM v", "MAX_JOIN_SIZE")
	g.run("SELECT column_name FROM information_schema.columns WHERE table_name = 'v'", "\nid\n")
	g.run("EXPLAIN EXTENDED SELECT * FROM t", "SIMPLE")
	g.run("LOCK TABLES v READ", "")
	g.run("UNLOCK TABLES", "")
	g.run("HANDLER t OPEN", "")
	g.run("HANDLER t READ FIRST", "\n0\n")
	g.listFields("t", 1)
}

// The query reads no row of the InnoDB table.
func TestQueryUsesUpSetTransaction(t *testing.T) {
	g := newHouse84(t).guest("test")
	g.run("CREATE TABLE t (n INT) ENGINE=InnoDB", "")
	g.run("CREATE TABLE m (n INT) ENGINE=MyISAM SELECT 1 n", "")
	g.run("SET TRANSACTION READ ONLY", "")
	g.run("SELECT * FROM m STRAIGHT_JOIN t WHERE m.n = 7", "")
	g.run("INSERT INTO t VALUES (1)", "1 affected")
}

func TestReadsWithoutAutocommitOpenATransaction(t *testing.T) {
	g := newHouse(t).guest("test")
	g.run("CREATE TABLE t (n INT) ENGINE=InnoDB SELECT 1 n", "")
	for statement, want := range map[string]string{
		"CHECKSUM TABLE t": "test.t",
		"INSERT INTO t SELECT n, n FROM (SELECT n FROM t) d": "Column count",
		"UPDATE t, (SELECT n FROM t) d SET missing = 1":      "Unknown column",
	} {
		g.run("SET autocommit = 0", "")
		if g.run(statement, want); g.Flags()&results.StatusInTransaction == 0 {
			t.Errorf("%s has not opened a transaction", statement)
		}
		g.run("SET autocommit = 1", "")
	}
}
