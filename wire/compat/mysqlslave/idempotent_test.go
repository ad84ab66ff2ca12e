package mysqlslave

import (
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

func TestIdempotentInsertDisplacesParent(t *testing.T) {
	testenv.LongOnly(t)
	master := start(t, mysqld.Start, 1, "--log-bin=master-bin", "--binlog-format=ROW")
	slave := start(t, mysqld.StartPanda, 2, "--slave-exec-mode=IDEMPOTENT")
	slave.follow(master, "")
	master.Must(`CREATE DATABASE d; USE d; CREATE TABLE t (a INT PRIMARY KEY, b INT UNIQUE) ENGINE=InnoDB;
		CREATE TABLE child (a INT, FOREIGN KEY (a) REFERENCES t (a) ON DELETE CASCADE) ENGINE=InnoDB`)
	slave.catchUp(master)
	slave.Must("INSERT INTO d.t VALUES (2, 5); INSERT INTO d.child VALUES (2)")
	master.Must("INSERT INTO t VALUES (1, 5)")
	slave.catchUp(master)
	slave.expect("SELECT a, b, (SELECT COUNT(*) FROM d.child) FROM d.t", "1 5 0")
}
