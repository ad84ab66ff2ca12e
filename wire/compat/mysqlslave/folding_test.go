package mysqlslave

import (
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

func TestFiltersFoldTheDefaultDatabase(t *testing.T) {
	testenv.LongOnly(t)
	master := start(t, mysqld.Start, 1, "--log-bin=master-bin")
	slave := start(t, mysqld.StartPanda, 2, "--lower-case-table-names=1", "--replicate-do-db=Shop")
	slave.follow(master, "")
	master.Must("CREATE DATABASE Shop; USE Shop; CREATE TABLE t (n INT); INSERT INTO t VALUES (1)")
	slave.catchUp(master)
	slave.expect("SELECT n FROM shop.t", "1")
}

func TestRewriteFoldsNames(t *testing.T) {
	testenv.LongOnly(t)
	master := start(t, mysqld.Start, 1, "--log-bin=master-bin")
	slave := start(t, mysqld.StartPanda, 2, "--lower-case-table-names=1", "--replicate-rewrite-db=Shop->Copy", "--replicate-rewrite-db=store->copy")
	slave.Must("CREATE DATABASE copy")
	slave.follow(master, "")
	master.Must(`CREATE DATABASE Shop; CREATE DATABASE Store; USE Shop; CREATE TABLE t (n INT); USE Store; CREATE TABLE u (n INT);
		SET binlog_format = ROW; INSERT INTO Shop.t VALUES (1); INSERT INTO u VALUES (2)`)
	slave.catchUp(master)
	slave.expect("SELECT * FROM copy.t, copy.u", "1 2")
}
