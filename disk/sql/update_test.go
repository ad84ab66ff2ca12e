package sql_test

import (
	"testing"
	"testing/synctest"

	"github.com/pandabeardb/panda/disk/sql/sqltest"
)

// The expected results are those of MySQL 5.5.9.
func TestChanges(t *testing.T) {
	g := newHouse(t).guest("test")
	for _, c := range []struct{ statement, want string }{
		{"CREATE TABLE o (k INT) ENGINE=InnoDB", ""},
		{"INSERT INTO o VALUES (5), (5), (6)", ""},
		{"CREATE TABLE t (k INT) ENGINE=InnoDB", ""},
		{"INSERT INTO t SELECT k FROM o WHERE NOT EXISTS (SELECT 1 FROM t WHERE t.k = o.k)", ""},
		{"SELECT GROUP_CONCAT(k) FROM t", "\n5,5,6\n"},
		{"CREATE TABLE p (id INT PRIMARY KEY) ENGINE=InnoDB PARTITION BY RANGE (id) (PARTITION a VALUES LESS THAN (10), PARTITION b VALUES LESS THAN (20))", ""},
		{"INSERT INTO p VALUES (1), (2)", ""},
		{"INSERT INTO p SELECT id + 10 FROM p", ""},
		{"SELECT GROUP_CONCAT(id) FROM p", "\n1,2,11,12\n"},
		{"CREATE TABLE s (id INT PRIMARY KEY, x INT, y INT) ENGINE=InnoDB", ""},
		{"INSERT INTO s VALUES (1, 0, 0), (2, 0, 0)", ""},
		{"UPDATE s a JOIN s b ON a.id = b.id SET a.x = a.x + 1, b.y = b.y + 2", ""},
		{"SELECT GROUP_CONCAT(x, y) FROM s", "\n12,12\n"},
		{"CREATE TABLE n (id INT PRIMARY KEY, n INT) ENGINE=InnoDB", ""},
		{"INSERT INTO n VALUES (1, 1)", ""},
		{"CREATE TRIGGER r BEFORE UPDATE ON n FOR EACH ROW SET NEW.n = NEW.n + 1", ""},
		{"CREATE TRIGGER q AFTER UPDATE ON n FOR EACH ROW SET @after = CONCAT(@after, OLD.n, NEW.n)", ""},
		{"SET @after = ''", ""},
		{"UPDATE n SET id = id", ""},
		{"INSERT INTO n VALUES (1, 0) ON DUPLICATE KEY UPDATE n = n + 5", ""},
		{"SELECT n, @after FROM n", "\n8|1228\n"},
	} {
		g.run(c.statement, c.want)
	}
}

// TestRefusedCommit checks that a transaction is rolled back if it cannot commit because another session has locked all
// tables.
func TestRefusedCommit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHouse(t)
		a, b := h.guest("test"), h.guest("test")
		a.run("CREATE TABLE t (n INT) ENGINE=InnoDB", "")
		a.run("BEGIN", "")
		a.run("INSERT INTO t VALUES (1)", "")
		b.run("FLUSH TABLES WITH READ LOCK", "")
		a.run("SET lock_wait_timeout = 1", "")
		a.run("COMMIT", "Lock wait timeout exceeded")
		b.run("UNLOCK TABLES", "")
		a.run("COMMIT", "")
		a.run("SELECT COUNT(*) FROM t", "\n0\n")
	})
}

// TestPartitionWaits checks that a statement changing all rows waits for another transaction's uncommitted row, in any
// partition.
func TestPartitionWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHouse(t)
		a, b := h.guest("test"), h.guest("test")
		a.run("CREATE TABLE t (id INT, n INT) ENGINE=InnoDB PARTITION BY HASH (id) PARTITIONS 2", "")
		a.run("INSERT INTO t VALUES (1, 1), (2, 1)", "")
		b.run("SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED", "")
		a.run("BEGIN", "")
		a.run("UPDATE t SET n = n + 1 WHERE id = 1", "")
		done := make(chan string, 1)
		go func() { done <- sqltest.Run(b.Session, "UPDATE t SET n = n + 10") }()
		synctest.Wait()
		a.run("COMMIT", "")
		<-done
		a.run("SELECT GROUP_CONCAT(id, '=', n ORDER BY id) FROM t", "\n1=12,2=11\n")
	})
}
