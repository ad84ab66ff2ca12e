package sql_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/pandabeardb/panda/disk/sql/sqltest"
	"github.com/pandabeardb/panda/internal/testenv"
)

// thousands is a query for the numbers from 0 to 2999, unsorted.
const thousands = "(SELECT (a.n * 100 + b.n * 10 + c.n) * 3 + e.n AS n FROM d c, d b, d a, d e WHERE e.n < 3) numbers"

func newHouseWithDigits(t *testing.T) (*house, *guest) {
	h := newHouse(t)
	g := h.guest("test")
	g.run("CREATE TABLE d (n INT) ENGINE=MyISAM", "")
	g.run("INSERT INTO d VALUES (0), (1), (2), (3), (4), (5), (6), (7), (8), (9)", "")
	return h, g
}

// TestLoadWarnsOfSkippedRows expects a warning for each duplicate, also if only the sort of a bulk load finds it.
func TestLoadWarnsOfSkippedRows(t *testing.T) {
	h := newHouse84(t)
	g, other := h.guest("test"), h.guest("test")
	g.run("CREATE TABLE d (n INT PRIMARY KEY) WITH RECURSIVE c AS (SELECT 1 n UNION ALL SELECT n + 1 FROM c WHERE n < 900) SELECT n FROM c", "")
	for _, before := range []string{"DO 0", "INSERT INTO t VALUES (-1)"} { // after the INSERT, the sorted rows are inserted one by one
		g.run("CREATE TABLE t (id INT PRIMARY KEY)", "")
		other.run("BEGIN", "")
		other.run(before, "")
		g.run("INSERT IGNORE INTO t SELECT IF(n = 800, 7, n) FROM d", "899 affected")
		g.run("SHOW WARNINGS", "Warning|1062|Duplicate entry '7' for key 't.PRIMARY'")
		other.run("ROLLBACK", "")
		g.run("DROP TABLE t", "")
	}
}

// TestAddIndexAdmitsWriters blocks an index build at each of its two waits, and changes rows meanwhile.
func TestAddIndexAdmitsWriters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, g := newHouseWithDigits(t)
		early, reader, writer := h.guest("test"), h.guest("test"), h.guest("test")
		for _, c := range []struct{ last, want string }{
			{"UPDATE t SET k = 5000 WHERE id = 8", "Duplicate entry '5000' for key 'k'"},
			{"UPDATE t SET k = 7 WHERE id = 8", ""},
		} {
			g.run("CREATE TABLE t (id INT PRIMARY KEY, k INT) SELECT n id, n k FROM "+thousands, "3000 affected")
			early.run("BEGIN", "")
			early.run("UPDATE t SET k = 5000 WHERE id = 7", "")
			reader.run("BEGIN", "")
			reader.run("SELECT COUNT(*) FROM t", "3000")
			done := make(chan string, 1)
			go func() { done <- sqltest.Run(g.Session, "ALTER TABLE t ADD UNIQUE (k)") }()
			synctest.Wait()
			writer.run("INSERT INTO t VALUES (4000, 4000)", "1 affected")
			early.run("COMMIT", "")
			synctest.Wait() // the tree is built
			writer.run("UPDATE t SET k = 2 WHERE id = 1", "1 affected")
			writer.run("DELETE FROM t WHERE id = 2", "1 affected")
			writer.run(c.last, "1 affected")
			reader.run("COMMIT", "")
			if said := <-done; !strings.Contains(said, c.want) || c.want == "" && said != "" {
				t.Errorf("%s, want %s", said, c.want)
			}
			g.run("SELECT GROUP_CONCAT(id ORDER BY id) FROM t WHERE k IN (1, 2, 8, 4000)", "\n1,4000\n")
			g.run("CHECK TABLE t", "OK")
			g.run("DROP TABLE t", "")
		}
	})
}

// TestAddIndexBesideRandomWriters builds indexes while rows change directly and through a foreign key.
func TestAddIndexBesideRandomWriters(t *testing.T) {
	h, g := newHouseWithDigits(t)
	g.run("SET GLOBAL innodb_flush_log_at_trx_commit = 2", "")
	g.run("CREATE TABLE p (id INT PRIMARY KEY) SELECT n id FROM "+thousands, "")
	g.run("CREATE TABLE t (p INT, k INT, s VARCHAR(9), FOREIGN KEY (p) REFERENCES p (id) ON DELETE CASCADE) SELECT n p, n % 50 k, 'a' s FROM "+thousands, "")
	var writers sync.WaitGroup
	var stop atomic.Bool
	for i := range 3 {
		w, r := h.guest("test"), rand.New(rand.NewPCG(testenv.Seed(t), uint64(i)))
		writers.Go(func() {
			for n := 0; n < testenv.Scale(300, 30000) && !stop.Load(); n++ {
				change := []string{"UPDATE t SET k = k + 1 WHERE p = ?", "UPDATE t SET s = IF(BINARY s = 'a', 'A', 'a') WHERE p = ?", "INSERT INTO t VALUES (?, 3, NULL)",
					"DELETE FROM t WHERE p = ?", "DELETE FROM p WHERE id = ? AND id % 4 = 0"}[r.IntN(5)]
				for _, statement := range []string{"BEGIN", strings.Replace(change, "?", fmt.Sprint(r.IntN(3000)), 1), []string{"COMMIT", "COMMIT", "ROLLBACK"}[r.IntN(3)]} {
					if said := sqltest.Run(w.Session, statement); strings.Contains(said, "ERROR") && !strings.Contains(said, "foreign key") && !strings.Contains(said, "Deadlock") {
						t.Errorf("%s: %s", statement, said)
					}
				}
			}
		})
	}
	for range testenv.Scale(4, 200) {
		g.run("ALTER TABLE t ADD KEY a (k), ADD KEY b (s, k)", "")
		const rows = "(SELECT CONCAT(COUNT(*), ' ', SUM(CRC32(CONCAT_WS(',', %s)))) FROM t %s)"
		g.run("SELECT "+fmt.Sprintf(rows+" = "+rows+" AND "+rows+" = "+rows, "k", "FORCE INDEX (a)", "k", "USE INDEX ()", "s, k", "FORCE INDEX (b)", "s, k", "USE INDEX ()")+" same", "same\n1\n")
		g.run("ALTER TABLE t DROP KEY a, DROP KEY b", "")
	}
	stop.Store(true)
	writers.Wait()
}

func TestLoadIntoEmptyTable(t *testing.T) {
	h, g := newHouseWithDigits(t)
	old := h.guest("test")
	var lines strings.Builder
	for i := range 3000 {
		fmt.Fprintf(&lines, "%d\t%d\n", i*7%2900, i)
	}
	file := filepath.Join(t.TempDir(), "rows")
	if err := os.WriteFile(file, []byte(lines.String()), 0o644); err != nil {
		t.Fatal(err)
	}
	g.run("CREATE TABLE t (id INT PRIMARY KEY, k INT, KEY (k))", "")
	g.run("LOAD DATA INFILE '"+file+"' INTO TABLE t", "Duplicate entry '0' for key 'PRIMARY'")
	g.run("SELECT COUNT(*) FROM t", "\n0\n")
	old.run("START TRANSACTION WITH CONSISTENT SNAPSHOT", "")
	g.run("TRUNCATE t", "")
	g.run("LOAD DATA INFILE '"+file+"' IGNORE INTO TABLE t", "2900 affected")
	g.run("SELECT COUNT(*), MAX(k) FROM t", "\n2900|2899\n")
	for _, query := range []string{"SELECT COUNT(*) FROM t", "SELECT COUNT(*) FROM t WHERE id = 2000", "SELECT COUNT(*) FROM d STRAIGHT_JOIN t ON k = n + 2000"} {
		old.run(query, "\n0\n")
	}
	old.run("SELECT COUNT(*) FROM t FOR UPDATE", "\n2900\n")
	old.run("UPDATE t SET k = -1 WHERE id = 2000", "1 affected") // only this row becomes visible to the snapshot
	old.run("SELECT COUNT(*), SUM(k) FROM t USE INDEX ()", "\n1|-1\n")
	old.run("SELECT COUNT(*) FROM t FORCE INDEX (k) WHERE k > -5", "\n1\n")
	old.run("SELECT COUNT(*) FROM t WHERE id = 2001", "\n0\n")
	old.run("ROLLBACK", "")

	g.run("ALTER TABLE t MODIFY k BIGINT, ADD c INT DEFAULT 3, ADD UNIQUE (c)", "Duplicate entry '3' for key 'c'")
	g.run("UPDATE t SET k = 2000 WHERE k = 2001", "1 affected")
	g.run("ALTER TABLE t MODIFY k BIGINT, ADD UNIQUE u (k)", "Duplicate entry '2000' for key 'u'")
	g.run("ALTER IGNORE TABLE t DROP PRIMARY KEY, ADD PRIMARY KEY (k)", "")
	g.run("SELECT COUNT(*) FROM t", "\n2899\n")
	g.run("CHECK TABLE t", "OK")

	// With another transaction's row in the table, the sorted rows are inserted one by one.
	g.run("CREATE TABLE u (k INT, KEY (k))", "")
	old.run("BEGIN", "")
	old.run("INSERT INTO u VALUES (-1)", "")
	g.run("INSERT INTO u SELECT n FROM "+thousands, "3000 affected")
	old.run("COMMIT", "")
	g.run("SELECT COUNT(*), COUNT(DISTINCT k) FROM u", "\n3001|3001\n")
}

// TestRenameColumnInPlace renames a column of a table that is large enough to be altered in place.
func TestRenameColumnInPlace(t *testing.T) {
	_, g := newHouseWithDigits(t)
	g.run("CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, k INT, s VARCHAR(500), KEY (k)) SELECT n k, REPEAT('x', 500) s FROM "+thousands, "")
	g.run("INSERT INTO t VALUES (9000, 0, NULL)", "")
	g.run("DELETE FROM t WHERE id = 9000", "")
	if said := sqltest.Run(g.Session, "ALTER TABLE t CHANGE k renamed INT, ALTER s SET DEFAULT 'y'"); said != "" {
		t.Error(said)
	}
	g.run("INSERT INTO t (renamed) VALUES (-1)", "")
	g.run("SELECT id, s FROM t WHERE renamed = -1", "\n9001|y\n")
	g.run("ALTER TABLE t CHANGE renamed k BIGINT", "3001 affected")
}

// TestCopyIsNotStarved checks that new writers queue behind an ALTER TABLE that waits for earlier writers, and that
// readers do not queue.
func TestCopyIsNotStarved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHouse(t)
		g, early, late := h.guest("test"), h.guest("test"), h.guest("test")
		g.run("CREATE TABLE t (a INT)", "")
		early.run("BEGIN", "")
		early.run("INSERT INTO t VALUES (1)", "")
		done := make(chan string, 2)
		go func() { done <- sqltest.Run(g.Session, "ALTER TABLE t ADD b INT") }()
		synctest.Wait()
		late.run("SELECT COUNT(*) FROM t", "\n0\n")
		go func() { done <- sqltest.Run(late.Session, "INSERT INTO t VALUES (2, 2)") }()
		synctest.Wait()
		early.run("COMMIT", "")
		if said := <-done + <-done; strings.Contains(said, "ERROR") {
			t.Error(said)
		}
	})
}

// TestSnapshotOutlastsAddIndex reads old versions from memory, and then from undo records. A new index has no undo
// records.
func TestSnapshotOutlastsAddIndex(t *testing.T) {
	h, g := newHouseWithDigits(t)
	dump := h.guest("test")
	g.run("CREATE TABLE t (id INT PRIMARY KEY, k INT, j INT, s VARCHAR(2000), KEY (j)) SELECT n id, 1 k, 1 j, '' s FROM "+thousands, "")
	for _, c := range []struct{ change, byNewIndex string }{
		{"UPDATE t SET k = 2, j = 2 WHERE id < 100", "\n3000\n"},
		{"UPDATE t SET k = 2, j = 2, s = REPEAT('x', 2000)", "Table definition has changed"},
	} {
		dump.run("START TRANSACTION WITH CONSISTENT SNAPSHOT", "")
		g.run(c.change, "")
		g.run("ALTER TABLE t ADD KEY (k)", "")
		g.run("DELETE FROM t WHERE id = 7", "1 affected")
		dump.run("SELECT SUM(k) FROM t USE INDEX ()", "\n3000\n")
		dump.run("SELECT COUNT(*) FROM t FORCE INDEX (j) WHERE j = 1", "\n3000\n")
		dump.run("SELECT COUNT(*) FROM t FORCE INDEX (k) WHERE k = 1", c.byNewIndex)
		g.run("SELECT COUNT(*) = (SELECT SUM(k = 2) FROM t USE INDEX ()) same FROM t FORCE INDEX (k) WHERE k = 2", "same\n1\n")
		dump.run("COMMIT", "")
		g.run("ALTER TABLE t DROP KEY k", "")
		g.run("REPLACE t VALUES (7, 1, 1, '')", "")
		g.run("UPDATE t SET k = 1, j = 1 WHERE id < 100", "")
	}
}

// TestSnapshotOutlastsRename reads old versions from memory, and then from undo records.
func TestSnapshotOutlastsRename(t *testing.T) {
	h, g := newHouseWithDigits(t)
	dump := h.guest("test")
	for _, options := range []string{"", "PARTITION BY HASH (id) PARTITIONS 2"} {
		g.run("CREATE TABLE t (id INT PRIMARY KEY, k INT, s VARCHAR(2000), KEY (k)) "+options+" SELECT n id, 1 k, '' s FROM "+thousands, "")
		for _, change := range []string{"UPDATE t SET k = 2 WHERE id < 100", "UPDATE t SET k = 2, s = REPEAT('x', 2000)"} {
			dump.run("START TRANSACTION WITH CONSISTENT SNAPSHOT", "")
			g.run(change, "")
			g.run("RENAME TABLE t TO u", "")
			g.run("DELETE FROM u WHERE id = 7", "1 affected")
			dump.run("SELECT SUM(k) FROM u USE INDEX ()", "\n3000\n")
			dump.run("SELECT COUNT(*) FROM u FORCE INDEX (k) WHERE k = 1", "\n3000\n")
			dump.run("COMMIT", "")
			g.run("RENAME TABLE u TO t", "")
			g.run("REPLACE t VALUES (7, 1, '')", "")
			g.run("UPDATE t SET k = 1 WHERE id < 100", "")
		}
		g.run("CHECK TABLE t", "OK")
		g.run("DROP TABLE t", "")
	}
}

// A dump must fail, rather than find a table empty that was replaced or reloaded after its snapshot.
func TestSnapshotOlderThanTable(t *testing.T) {
	const refused, ranges = "Table definition has changed", "PARTITION BY RANGE (id) (PARTITION a VALUES LESS THAN (5))"
	h := newHouse84(t)
	g, dump := h.guest("test"), h.guest("test")
	swap := "CREATE TABLE u LIKE t; ALTER TABLE u ADD c INT; INSERT u (id) SELECT id FROM t; RENAME TABLE t TO old, u TO t; DROP TABLE old"
	for _, c := range []struct{ options, change, want string }{
		{"", swap, refused},
		{ranges, "CREATE TABLE u LIKE t; INSERT u SELECT id FROM t; DROP TABLE t; RENAME TABLE u TO t", refused},
		{"", "DROP TABLE t; CREATE TABLE t (id INT PRIMARY KEY) SELECT 1 id", refused},
		{"", "TRUNCATE t; INSERT t VALUES (1)", refused},
		{ranges, "ALTER TABLE t TRUNCATE PARTITION a; INSERT t VALUES (1)", refused},
		{ranges, "ALTER TABLE t ADD PARTITION (PARTITION b VALUES LESS THAN (9))", "\n1\n"},
		{"", "ALTER TABLE t ADD c INT", "\n1\n"},
	} {
		g.run("CREATE TABLE t (id INT PRIMARY KEY) "+c.options+" SELECT 1 id", "")
		dump.run("START TRANSACTION WITH CONSISTENT SNAPSHOT", "")
		for statement := range strings.SplitSeq(c.change, "; ") {
			g.run(statement, "")
		}
		dump.run("SELECT SUM(id) FROM t", c.want)
		dump.run("SELECT id FROM t WHERE id = 1", c.want)
		dump.run("SHOW INDEX FROM t", "PRIMARY")
		dump.run("COMMIT", "")
		dump.run("SELECT SUM(id) FROM t", "\n1\n")
		g.run("DROP TABLE t", "")
	}

	g.run("CREATE TABLE t (id INT)", "")
	dump.run("START TRANSACTION WITH CONSISTENT SNAPSHOT", "") // no commit since the table was created
	dump.run("SELECT COUNT(*) FROM t", "\n0\n")
	dump.run("CREATE TEMPORARY TABLE own (id INT) SELECT 1 id", "")
	dump.run("SELECT id FROM own", "\n1\n")
	dump.run("CREATE TEMPORARY TABLE later SELECT id FROM own", "")
	dump.run("SELECT id FROM later", "\n1\n")
}

// TestSnapshotOutlastsLargeRollback reads a secondary index after the rollback of a large update, which had spilled on
// top of a row version newer than the snapshot.
func TestSnapshotOutlastsLargeRollback(t *testing.T) {
	h, g := newHouseWithDigits(t)
	old := h.guest("test")
	g.run("CREATE TABLE t (id INT PRIMARY KEY, k INT, s VARCHAR(2000), KEY (k)) SELECT n id, 0 k, '' s FROM "+thousands, "")
	for _, writer := range []*guest{g, old} {
		old.run("START TRANSACTION WITH CONSISTENT SNAPSHOT", "")
		g.run("UPDATE t SET k = 5 WHERE id = 1", "1 affected")
		g.run("BEGIN", "")
		writer.run("SAVEPOINT s", "")
		writer.run("UPDATE t SET s = REPEAT('x', 2000)", "3000 affected")
		writer.run("ROLLBACK TO s", "")
		g.run("ROLLBACK", "")
		old.run("SELECT COUNT(*), SUM(k) FROM t FORCE INDEX (k)", "\n3000|0\n")
		old.run("COMMIT", "")
		g.run("UPDATE t SET k = 0 WHERE id = 1", "1 affected")
	}
}

// An index build may look for a row while the writer has withdrawn its change to that row and is waiting for a parent
// row. The build must look again afterwards.
func TestAddIndexWhileChildWaitsForParent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHouse(t)
		g, reader, parent, child := h.guest("test"), h.guest("test"), h.guest("test"), h.guest("test")
		g.run("CREATE TABLE p (id INT PRIMARY KEY) SELECT 1 id", "")
		for _, change := range []string{"UPDATE c SET id = 1", "INSERT INTO c VALUES (1, 1, 7)"} {
			g.run("CREATE TABLE c (id INT PRIMARY KEY, p INT, k INT, FOREIGN KEY (p) REFERENCES p (id)) SELECT 2 id, 1 p, 7 k", "")
			reader.run("BEGIN", "")
			reader.run("SELECT * FROM c", "")
			var waiting sync.WaitGroup
			waiting.Go(func() { g.run("ALTER TABLE c ADD KEY (k)", "") })
			synctest.Wait() // the tree is built
			parent.run("BEGIN", "")
			parent.run("SELECT * FROM p FOR UPDATE", "")
			waiting.Go(func() { child.run(change, "1 affected") })
			synctest.Wait()
			reader.run("COMMIT", "")
			synctest.Wait() // the build has read its log
			parent.run("COMMIT", "")
			waiting.Wait()
			g.run("SELECT id FROM c FORCE INDEX (k) WHERE k = 7", "id\n1\n")
			g.run("CHECK TABLE c", "OK")
			g.run("DROP TABLE c", "")
		}
	})
}
