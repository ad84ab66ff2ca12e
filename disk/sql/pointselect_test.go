package sql_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/sqltest"
	"github.com/pandabeardb/panda/internal/alloctest"
	"github.com/pandabeardb/panda/internal/testenv"
)

// repeat runs a statement until its plan is cached, and once more.
func (g *guest) repeat(statement, want string) {
	g.t.Helper()
	for range 4 {
		if have := sqltest.Run(g.Session, statement); have != want {
			g.t.Errorf("%s:\n%swant\n%s", statement, have, want)
		}
	}
}

// TestPointSelectKeys compares point selects with the same queries under an extra condition that disables the fast
// path.
func TestPointSelectKeys(t *testing.T) {
	g := newHouse(t).guest("test")
	keys := []string{"0", "1", "-1", "127", "128", "255", "256", "-128", "-129", "4294967295", "9223372036854775807", "18446744073709551615", "1.0", "1.5", "1e0",
		"'1'", "'01'", "'1x'", "''", "'a'", "'A'", "'a '", "'é'", "'e'", "'abcdefgh'", "NULL"}
	for _, keyType := range []string{"TINYINT", "TINYINT UNSIGNED", "MEDIUMINT", "INT UNSIGNED", "BIGINT", "BIGINT UNSIGNED", "YEAR", "VARCHAR(4)",
		"CHAR(4) CHARSET utf8", "VARCHAR(4) COLLATE utf8_bin", "VARBINARY(4)", "BINARY(2)", "CHAR(2) CHARSET ucs2"} {
		g.run("CREATE TABLE t (id "+keyType+", n INT, d DECIMAL(5,2), e ENUM('x','y'), b TEXT, PRIMARY KEY (id, n)) ENGINE=InnoDB", "")
		for i, key := range keys {
			g.run(fmt.Sprintf("INSERT IGNORE INTO t VALUES (%s, 1, %d.5, 'y', NULLIF(REPEAT('b', %d), ''))", key, i, i%3*i%2*20_000), "")
		}
		for _, key := range keys {
			query := "SELECT d, t.* FROM t WHERE n = 1 AND id = " + key
			g.repeat(query+" LIMIT 1", sqltest.Run(g.Session, query+" AND d IS NOT NULL LIMIT 1"))
			g.repeat(query+" LIMIT 0", "d|id|n|d|e|b\n")
		}
		g.run("DROP TABLE t", "")
	}
}

func TestPointSelectInTransactions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const query = "SELECT n FROM t WHERE id = 1"
		h := newHouse(t)
		a, b := h.guest("test"), h.guest("test")
		a.run("CREATE TABLE t (id INT PRIMARY KEY, n INT) ENGINE=InnoDB", "")
		a.repeat(query, "n\n")
		a.run("SELECT FOUND_ROWS()", "\n0\n")
		for level, want := range map[string]string{"READ UNCOMMITTED": "2 2 2", "READ COMMITTED": "1 1 2", "REPEATABLE READ": "1 1 1"} {
			sees := func(step int) { a.repeat(query, "n\n"+strings.Fields(want)[step]+"\n") }
			b.run("REPLACE INTO t VALUES (1, 1)", "")
			a.run("SET SESSION TRANSACTION ISOLATION LEVEL "+level, "")
			b.run("BEGIN", "")
			b.run("UPDATE t SET n = 2", "")
			sees(0)
			a.run("BEGIN", "")
			sees(1)
			b.run("COMMIT", "")
			sees(2)
			a.run("UPDATE t SET n = 3", "")
			a.repeat(query, "n\n3\n")
			a.run("ROLLBACK", "")
			a.repeat(query, "n\n2\n")
		}

		b.run("TRUNCATE t", "")
		a.repeat(query, "n\n")
		b.run("INSERT INTO t VALUES (1, 2)", "")
		b.run("FLUSH TABLES", "")
		a.run("BEGIN", "")
		a.repeat(query, "n\n2\n")
		altered := make(chan string)
		go func() { altered <- sqltest.Run(b.Session, "ALTER TABLE t CHANGE n m INT") }()
		synctest.Wait()
		a.repeat(query, "n\n2\n") // the transaction holds its metadata lock
		a.run("COMMIT", "")
		<-altered
		a.run(query, "Unknown column")
	})
}

func TestPointSelectAllocatesNothing(t *testing.T) {
	g := newHouse(t).guest("test")
	g.run("CREATE TABLE t (id VARCHAR(20) PRIMARY KEY, d DECIMAL(5,2), at DATETIME) ENGINE=InnoDB", "")
	g.run("INSERT INTO t VALUES ('a', 1, NOW())", "")
	query := []byte("SELECT * FROM t WHERE id = 'a' LIMIT 1")
	run := func() {
		if err := g.Run(query, results.Discard{}); err != nil {
			t.Fatal(err)
		}
	}
	run()
	run()
	alloctest.Zero(t, "under autocommit", run)
	g.run("BEGIN", "")
	alloctest.Zero(t, "in a transaction", run)
	g.run("UPDATE t SET d = 2", "")
	alloctest.Zero(t, "after a change of the row", run)
}

// TestPointSelectsOfChangedRows interleaves transactions that change and read rows. A second server gets the same statements
// with a comment, which bypasses the caches. Each session writes its own rows, so none waits.
func TestPointSelectsOfChangedRows(t *testing.T) {
	const sessions = 3
	writes := []string{"BEGIN", "BEGIN", "COMMIT", "COMMIT AND CHAIN", "ROLLBACK", "SAVEPOINT s", "ROLLBACK TO s", "REPLACE t VALUES (#, @, '', NULL)",
		"REPLACE t VALUES (#, NULL, 'é ', REPEAT('b', @ * @ * 3))", "UPDATE t SET n = @, c = n WHERE id = #", "DELETE FROM t WHERE id = #"}
	reads := []string{"SELECT n, c FROM t WHERE id = #", "SELECT * FROM t WHERE id = #"}
	random := rand.New(rand.NewPCG(testenv.Seed(t), 0))
	var short, plain []*guest
	for _, guests := range []*[]*guest{&short, &plain} {
		h := newHouse(t)
		for range sessions {
			*guests = append(*guests, h.guest("test"))
		}
		g := (*guests)[0]
		g.run("SET GLOBAL innodb_flush_log_at_trx_commit = 2", "")
		g.run("CREATE TABLE t (id INT PRIMARY KEY, n INT, c CHAR(4) CHARSET utf8, b TEXT) ENGINE=InnoDB", "")
		g.run("INSERT INTO t (id) VALUES (0), (2), (4), (6), (8), (10), (12)", "") // a gap lock then covers only one session's row
		g.run("SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED", "")
	}
	for range 4000 {
		at, shape, id := random.IntN(sessions), reads[random.IntN(len(reads))], 1+2*random.IntN(2*sessions)
		if random.IntN(2) == 0 {
			shape, id = writes[random.IntN(len(writes))], 1+4*at+2*random.IntN(2)
		}
		statement := strings.NewReplacer("#", fmt.Sprint(id), "@", fmt.Sprint(random.IntN(100))).Replace(shape)
		if have, want := sqltest.Run(short[at].Session, statement), sqltest.Run(plain[at].Session, "/**/"+statement); have != want {
			t.Fatalf("session %d: %s:\n%.200s\nwant\n%.200s", at, statement, have, want)
		}
	}
}
