package mysqlslave

import (
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

func TestDropTriggerFollowsTableRules(t *testing.T) {
	testenv.LongOnly(t)
	master := start(t, mysqld.Start, 1, "--log-bin=master-bin")
	slave := start(t, mysqld.StartPanda, 2, "--replicate-ignore-table=d.own")
	const own = "CREATE TABLE d.own (n INT); CREATE TRIGGER d.kept BEFORE INSERT ON d.own FOR EACH ROW SET NEW.n = 1"
	slave.follow(master, "")
	master.Must("CREATE DATABASE d; USE d; " + own + `; CREATE TRIGGER missing BEFORE UPDATE ON own FOR EACH ROW SET NEW.n = 1;
		CREATE TABLE t (n INT); CREATE TRIGGER dropped BEFORE INSERT ON t FOR EACH ROW SET NEW.n = 1`)
	slave.catchUp(master)
	slave.Must(own)
	master.Must("DROP TRIGGER kept; DROP TRIGGER missing; DROP TRIGGER d.dropped")
	slave.catchUp(master)
	slave.expect("SELECT trigger_name FROM information_schema.triggers", "kept")
}
