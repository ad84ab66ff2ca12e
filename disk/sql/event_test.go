package sql_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/sqltest"
	"github.com/pandabeardb/panda/disk/sql/tablecache"
)

// expectAnswers runs pairs of a statement and its expected answer.
func expectAnswers(t *testing.T, s *sql.Session, pairs ...string) {
	t.Helper()
	for ; len(pairs) > 0; pairs = pairs[2:] {
		if have := answered(s, pairs[0]); have != pairs[1] {
			t.Errorf("%s: %s, want %s", pairs[0], have, pairs[1])
		}
	}
}

func TestFailedRenameKeepsTheEvent(t *testing.T) {
	expectAnswers(t, newHouse84(t).guest("test").Session,
		"CREATE EVENT b ON SCHEDULE EVERY 1 DAY DO SELECT 1", "ok",
		"ALTER EVENT b RENAME TO c DO SELECT 1 INTO nosuch", "1327 Undeclared variable: nosuch",
		"SELECT event_name FROM information_schema.events", "ok b",
		"ALTER EVENT b RENAME TO c", "ok",
		"SELECT event_name FROM information_schema.events", "ok c")
}

func TestNewScheduleHasNoEndInMySQL84(t *testing.T) {
	expectAnswers(t, newHouse84(t).guest("test").Session,
		"CREATE EVENT e ON SCHEDULE EVERY 1 DAY STARTS '2036-01-01' ENDS '2036-02-01' DO SELECT 1", "ok",
		"ALTER EVENT e COMMENT 'the schedule stays'", "ok",
		"SELECT ends FROM information_schema.events", "ok 2036-02-01 00:00:00",
		"ALTER EVENT e ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01'", "ok",
		"SELECT ends FROM information_schema.events", "ok NULL")
}

func TestEventsMissNoExecution(t *testing.T) {
	withScheduler(t, directory84{sqltest.New()}, func(t *testing.T, root *sql.Session, run func(...string)) {
		run("CREATE EVENT d.slow ON SCHEDULE EVERY 1 + SLEEP(2) DAY DO INSERT INTO d.t VALUES (1)")
		expectAnswers(t, root, "SELECT n FROM d.t", "ok 1")

		// A one-time event waits for the end of super_read_only, and a recurring one skips that time.
		run("CREATE EVENT d.hourly ON SCHEDULE EVERY 1 HOUR STARTS NOW() + INTERVAL 9 SECOND DO INSERT INTO d.t VALUES (-1)",
			"CREATE EVENT d.once ON SCHEDULE AT NOW() + INTERVAL 1 SECOND DO INSERT INTO d.t VALUES (2)", "FLUSH TABLES WITH READ LOCK")
		run("SET GLOBAL super_read_only = ON", "UNLOCK TABLES")
		run("SET GLOBAL read_only = OFF")
		expectAnswers(t, root, "SELECT n FROM d.t", "ok 1; 2")

		// ALTER EVENT may overtake the scheduler, which has waited for a lock.
		run("CREATE EVENT d.daily ON SCHEDULE EVERY 1 DAY STARTS NOW() + INTERVAL 1 SECOND DO INSERT INTO d.t VALUES (3)",
			"ALTER EVENT d.hourly ON SCHEDULE EVERY 1 + SLEEP(5) DAY DISABLE", "ALTER EVENT d.daily RENAME TO d.renamed")
		expectAnswers(t, root, "SELECT n FROM d.t", "ok 1; 2; 3")
	})
}

// withScheduler runs a test in virtual time, on a server that has accounts, the table d.t and a running event scheduler.
// The function `run` executes statements as root, and then lets a minute pass.
func withScheduler(t *testing.T, dir tablecache.Directory, test func(t *testing.T, root *sql.Session, run func(statements ...string))) {
	synctest.Test(t, func(t *testing.T) {
		server, err := sql.Open(dir)
		if err == nil {
			err = server.OpenAccounts(true)
		}
		if err != nil {
			t.Fatal(err)
		}
		defer server.Close()
		root, err := connected(server, "root", server.NextID())
		if err != nil {
			t.Fatal(err)
		}
		server.RunEvents(func(text string) { t.Error(text) })
		run := func(statements ...string) {
			t.Helper()
			for _, statement := range statements {
				expectAnswers(t, root, statement, "ok")
			}
			<-time.After(time.Minute) // virtual time
		}
		run("CREATE DATABASE d", "CREATE TABLE d.t (n INT)", "SET GLOBAL event_scheduler = ON")
		test(t, root, run)
	})
}

func TestEventIsNoConnectionOfItsDefiner(t *testing.T) {
	withScheduler(t, sqltest.New(), func(t *testing.T, root *sql.Session, run func(...string)) {
		run("GRANT ALL ON d.* TO hourly@localhost WITH MAX_CONNECTIONS_PER_HOUR 1", "GRANT ALL ON d.* TO single@localhost WITH MAX_USER_CONNECTIONS 1",
			"CREATE DEFINER = hourly@localhost EVENT d.a ON SCHEDULE EVERY 1 SECOND ENDS NOW() + INTERVAL 2 SECOND DO INSERT INTO d.t VALUES (1)",
			"CREATE DEFINER = single@localhost EVENT d.b ON SCHEDULE EVERY 1 SECOND ENDS NOW() + INTERVAL 2 SECOND DO BEGIN DO SLEEP(5); INSERT INTO d.t VALUES (2); END")
		expectAnswers(t, root, "SELECT n, COUNT(*) FROM d.t GROUP BY n", "ok 1|3; 2|3")
	})
}

func TestNewIntervalDoesNotRepeatAnExecution(t *testing.T) {
	withScheduler(t, sqltest.New(), func(t *testing.T, root *sql.Session, run func(...string)) {
		run(`CREATE EVENT d.e ON SCHEDULE EVERY 1 DAY DO BEGIN
			INSERT INTO d.t VALUES (1);
			IF (SELECT COUNT(*) FROM d.t) < 9 THEN ALTER EVENT d.e ON SCHEDULE EVERY 45 SECOND; END IF;
		END`)
		expectAnswers(t, root, "SELECT COUNT(*) FROM d.t", "ok 2")
		run("ALTER EVENT d.e ON SCHEDULE AT NOW() DO DELETE FROM d.t")
		expectAnswers(t, root, "SELECT COUNT(*) FROM d.t", "ok 0")
	})
}

func TestStoppedSchedulerStartsNoEventThatWaitedForALock(t *testing.T) {
	withScheduler(t, sqltest.New(), func(t *testing.T, root *sql.Session, run func(...string)) {
		run("CREATE EVENT d.e ON SCHEDULE AT NOW() + INTERVAL 1 SECOND DO INSERT INTO d.t VALUES (1)", "FLUSH TABLES WITH READ LOCK")
		run("SET GLOBAL event_scheduler = OFF", "UNLOCK TABLES")
		expectAnswers(t, root, "SELECT COUNT(*) FROM d.t", "ok 0")
		run("SET GLOBAL event_scheduler = ON")
		expectAnswers(t, root, "SELECT COUNT(*) FROM d.t", "ok 1")
	})
}
