package sql_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// A failingDirectory fails one read of a row.
type failingDirectory struct {
	*datadir.Dir
	countdown int // the read that makes it 0 fails
}

var errInjected = errno.NoMemory("a test")

func (d *failingDirectory) Begin(o disk.TransactionOptions) (disk.Transaction, error) {
	x, err := d.Dir.Begin(o)
	return &failingTransaction{x, d}, err
}

type failingTransaction struct {
	disk.Transaction
	dir *failingDirectory
}

func (x *failingTransaction) Scan(r disk.OpenTable, s *disk.Scan, l disk.LockMode) (disk.Cursor, error) {
	c, err := x.Transaction.Scan(r, s, l)
	return failingCursor{c, x.dir}, err
}

type failingCursor struct {
	disk.Cursor
	dir *failingDirectory
}

func (c failingCursor) Next() (*disk.Row, error) {
	if c.dir.countdown--; c.dir.countdown == 0 {
		return nil, errInjected
	}
	return c.Cursor.Next()
}

// TestEachReadFails fails the n-th read of a prepared statement, for each n. The statement must report the error and change
// nothing. Its first execution without a failure must then have the full effect.
func TestEachReadFails(t *testing.T) {
	files, err := datadir.Open(t.TempDir(), datadir.Options{Write: true, Personality: personality.MySQL84})
	mustSucceed(t, err)
	defer files.Close()
	dir := &failingDirectory{Dir: files}
	server, err := sql.Open(dir)
	mustSucceed(t, err)
	defer server.Close()
	s, err := server.Connect(&sql.Client{ID: 1, User: "root", Host: "localhost", AccountUser: "root", AccountHost: "localhost", Collation: 33}, func() {})
	mustSucceed(t, err)
	defer s.Close()
	expectAnswers(t, s, "CREATE DATABASE IF NOT EXISTS test", "ok", "USE test", "ok",
		"CREATE TABLE t (a INT PRIMARY KEY, b INT, c INT, KEY (b))", "ok",
		"INSERT INTO t VALUES (1, 1, 5), (2, 1, 4), (3, 2, 3), (4, 2, 2), (5, NULL, 1)", "ok",
		"CREATE TABLE large (a INT)", "ok",
		"INSERT INTO large SELECT w.a * x.a + y.a FROM t w, t x, t y, (SELECT 1 UNION SELECT 2) z", "ok",
		"CREATE FUNCTION total() RETURNS INT RETURN (SELECT SUM(c) FROM t)", "ok",
		`CREATE PROCEDURE fetches() BEGIN DECLARE n, s INT DEFAULT 0; DECLARE c CURSOR FOR SELECT a FROM t;
			DECLARE EXIT HANDLER FOR NOT FOUND SELECT s; OPEN c; LOOP FETCH c INTO n; SET s = s + n; END LOOP; END`, "ok")
	state := func() string { return answered(s, "SELECT * FROM u") + answered(s, "SHOW TABLES") }
	for _, c := range [][2]string{ // the engine of u, and the statement
		{"InnoDB", "SELECT DISTINCT c % 3 n FROM t ORDER BY n LIMIT 2"},
		{"InnoDB", "SELECT b, GROUP_CONCAT(a), COUNT(DISTINCT c) FROM t GROUP BY b WITH ROLLUP"},
		{"InnoDB", "SELECT MIN(b), MAX(a) FROM t"},
		{"InnoDB", "SELECT SUM(a) FROM large WHERE a > 3"},
		{"InnoDB", "SELECT a FROM t WHERE a = 3 OR b = 1"},
		{"InnoDB", "SELECT * FROM t LEFT JOIN u ON t.c = u.b"},
		{"InnoDB", "SELECT * FROM t JOIN u ON t.c < u.b"},
		{"InnoDB", "SELECT a FROM t WHERE c NOT IN (SELECT b FROM u) OR c > ALL (SELECT a FROM u)"},
		{"InnoDB", "SELECT a FROM t WHERE a IN (SELECT b FROM u) AND NOT EXISTS (SELECT 1 FROM u WHERE u.b = t.c)"},
		{"InnoDB", "SELECT (SELECT SUM(a) FROM u WHERE u.b > t.b), (SELECT MAX(b) FROM u) FROM t"},
		{"InnoDB", "SELECT * FROM t WHERE a = (SELECT MAX(b) FROM u)"},
		{"InnoDB", "SELECT * FROM (SELECT b, SUM(c) FROM t GROUP BY b) d, LATERAL (SELECT COUNT(*) FROM u WHERE u.b > d.b) l"},
		{"InnoDB", "WITH RECURSIVE r (n) AS (SELECT MIN(c) FROM t UNION SELECT a FROM r, t WHERE a = n + 1) SELECT * FROM r"},
		{"InnoDB", "SELECT c FROM t EXCEPT SELECT b FROM u UNION SELECT a FROM u"},
		{"InnoDB", "SELECT a, SUM(c) OVER (PARTITION BY b ORDER BY a) FROM t"},
		{"InnoDB", "SELECT * FROM JSON_TABLE((SELECT JSON_ARRAYAGG(c) FROM t), '$[*]' COLUMNS (n INT PATH '$' NULL ON ERROR)) j"},
		{"InnoDB", "SELECT a FROM u WHERE b < total()"},
		{"InnoDB", "CALL fetches()"},
		{"InnoDB", "CHECKSUM TABLE t"},
		{"InnoDB", "CREATE TABLE made IGNORE SELECT * FROM t"},
		{"InnoDB", "ALTER TABLE u MODIFY b TEXT"},
		{"InnoDB", "INSERT IGNORE INTO u SELECT a + 2, total() FROM t"},
		{"InnoDB", "UPDATE IGNORE u SET b = (SELECT SUM(c) FROM t WHERE t.a > u.a)"},
		{"InnoDB", "DELETE IGNORE FROM u WHERE b NOT IN (SELECT b FROM t WHERE c > 1)"},
		{"MyISAM", "UPDATE u SET b = b + 1"}, // a slave would not stop at the same row
		{"MyISAM", "UPDATE u, t SET u.b = t.c WHERE t.a = u.a"},
		{"MyISAM", "DELETE FROM u WHERE b > 1"},
	} {
		reset := func() {
			expectAnswers(t, s, "DROP TABLE IF EXISTS u, made", "ok", "CREATE TABLE u (a INT PRIMARY KEY, b INT) ENGINE="+c[0], "ok",
				"INSERT INTO u VALUES (1, 2), (2, 3), (3, 3)", "ok")
		}
		reset()
		want := answered(s, c[1]) + state()
		reset()
		expectAnswers(t, s, fmt.Sprintf("PREPARE p FROM %q", c[1]), "ok")
		before := state()
		for n := 1; ; n++ {
			dir.countdown = n
			have := answered(s, "EXECUTE p")
			failed := dir.countdown <= 0
			if dir.countdown = 0; !failed {
				if have += state(); have != want || n == 1 || !strings.HasPrefix(have, "ok") {
					t.Errorf("%s, after %d failures: %s, want %s", c[1], n-1, have, want)
				}
				break
			}
			if have != refusal(errInjected) || state() != before {
				t.Errorf("%s, with a failure of read %d: %s, and then %s", c[1], n, have, state())
				break
			}
		}
	}
}
