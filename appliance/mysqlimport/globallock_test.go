package mysqlimport

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

func TestGlobalLockGivesWayToRowWaits(t *testing.T) {
	testenv.LongOnly(t)
	p := pairWith(t, mysqld.StartMySQL84(t, t.TempDir(), masterOptions(t)...))
	p.source.Must("CREATE USER mover; GRANT RELOAD ON *.* TO mover; CREATE DATABASE d; CREATE TABLE d.t SELECT 1 AS n; BEGIN; UPDATE d.t SET n = 2")
	p.config.Source.User = "mover"
	source, err := connect(t.Context(), "source", &p.config.Source)
	waiter, failed := p.source.As("root")
	if err != nil || failed != nil {
		t.Fatal(err, failed)
	}
	defer source.close()
	defer waiter.Close()
	await := func(query, text string) {
		testenv.Await(t, text, func() bool { return strings.Contains(fmt.Sprintf("%s", p.source.Query(query)), text) })
	}
	go waiter.Each("UPDATE d.t SET n = 3", nil)
	await("SHOW STATUS LIKE 'Innodb_row_lock_current_waits'", "1")
	locked := make(chan error)
	go func() { locked <- cmp.Or(source.lockGlobally(), source.exec("UNLOCK TABLES")) }()
	await("SHOW PROCESSLIST", "Waiting for global read lock")
	p.source.Must("UPDATE d.t SET n = 4; COMMIT")
	if err := <-locked; err != nil {
		t.Error(err)
	}
}
