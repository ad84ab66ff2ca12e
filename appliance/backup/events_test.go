package backup_test

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

const feeEvent = `CREATE DATABASE d; CREATE TABLE d.t (n INT); INSERT INTO d.t VALUES (100);
	CREATE EVENT d.fee ON SCHEDULE AT NOW() + INTERVAL 1 SECOND ON COMPLETION PRESERVE DO UPDATE d.t SET n = n - 10`

func TestArchiveRestoresTheStatesOfEvents(t *testing.T) {
	testenv.LongOnly(t)
	root := t.TempDir()
	n := startNode(t, "--data", root+"/data", "--mysql", "--archive", root+"/archive")
	sql := n.dialSQL()
	n.awaitArchived(time.Now())
	const events = "SELECT name, status, last_executed, created, modified, (SELECT n FROM d.t) FROM mysql.event ORDER BY name"
	seen := map[string]string{}
	for _, statements := range []string{
		feeEvent + "; CREATE EVENT d.hourly ON SCHEDULE EVERY 1 HOUR STARTS NOW() + INTERVAL 4 SECOND DO DO 1; DO SLEEP(1)", // the scheduler is off
		"SET GLOBAL event_scheduler = ON; DO SLEEP(3)",
		"ALTER EVENT d.fee ON SCHEDULE AT NOW() + INTERVAL 1 HOUR", // it stays disabled
	} {
		must(t, sql.Each(statements, nil))
		at := n.nextSecond()
		seen[at] = query(t, sql, events)
	}
	seen["end"] = query(t, sql, events)
	n.stop()
	for until, want := range seen {
		dir := t.TempDir()
		panda(t, 0, "restore", root+"/archive", "--mysql-datadir", dir, "--until", until)
		if got := query(t, mysqld.StartPanda(t, dir).Conn, events); got != want {
			t.Errorf("at %s: got %s, want %s", until, got, want)
		}
	}
}

// If an event changes several times while the archive cannot be written, only the last change is recorded.
func TestArchiveRefusesAnEventWhoseStateItMissed(t *testing.T) {
	testenv.LongOnly(t)
	for name, c := range map[string]struct{ before, after, refusal string }{
		"altered twice":   {"ALTER EVENT d.hourly DISABLE", "ALTER EVENT d.hourly ENABLE", "event d.hourly was altered"},
		"run and dropped": {"SET GLOBAL event_scheduler = ON", "DROP EVENT d.fee", "event d.fee was altered or dropped"},
		"new":             {"CREATE EVENT d.new ON SCHEDULE EVERY 1 HOUR DO DO 1", "ALTER EVENT d.new DISABLE", "event d.new was altered"},
		"ended long ago":  {"DO 0", "DROP EVENT d.ended", ""},
		"only dropped":    {"DO 0", "DROP EVENT d.hourly", ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			root := t.TempDir()
			n := startNode(t, "--data", root+"/data", "--mysql", "--archive", root+"/archive")
			sql := n.dialSQL()
			n.awaitArchived(time.Now())
			must(t, sql.Each(feeEvent+"; CREATE EVENT d.hourly ON SCHEDULE EVERY 1 HOUR DO DO 1", nil))
			must(t, sql.Each("SET timestamp = 1000000; CREATE EVENT d.ended ON SCHEDULE EVERY 1 HOUR ENDS NOW() + INTERVAL 1 DAY DO DO 1; SET timestamp = DEFAULT", nil))
			n.nextSecond()
			logs, _ := filepath.Glob(root + "/archive/tables/*/binlog/shard-0")
			obstacle := logs[0] + "/mysql-bin.000002"
			must(t, os.Mkdir(obstacle, 0o700), sql.Each("FLUSH LOGS; "+c.before+"; DO SLEEP(1.1)", nil))
			restore := []string{"restore", root + "/archive", "--mysql-datadir", root + "/restored", "--until", time.Now().Format(time.RFC3339)}
			must(t, sql.Each(c.after, nil), os.Remove(obstacle))
			n.nextSecond()
			if n.stop(); c.refusal != "" {
				wantRefusal(t, c.refusal, restore...)
				restore = append(restore, "--allow-inexact")
			}
			panda(t, 0, restore...)
		})
	}
}

func TestUntilRefusesAnEventThatMayHaveRun(t *testing.T) {
	testenv.LongOnly(t)
	t.Parallel()
	for name, last := range map[string]string{
		"plain":         "DO 1",
		"old timestamp": "SET timestamp = 1000; INSERT INTO d.t VALUES (1)",
		"rescheduled":   "ALTER EVENT d.fee ON SCHEDULE AT NOW() + INTERVAL 1 HOUR",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := startLogging(t, "--binlog-format=ROW", "--event-scheduler=ON")
			s.backUp()
			s.Must(feeEvent + "; CREATE EVENT d.later ON SCHEDULE AT NOW() + INTERVAL 1 HOUR DO DO 1")
			testenv.Await(t, "the event", func() bool { return query(t, s.Conn, "SELECT n FROM d.t") == "90" })
			s.Must("%s", last)
			s.Kill() // a stop would log an event with the current time
			wantRefusal(t, "event d.fee was due", s.restoring("--until", "end")...)
			panda(t, 0, s.restoring("--until", "end", "--allow-inexact")...)
			if got := s.restored("SELECT GROUP_CONCAT(status ORDER BY name) FROM mysql.event"); got[0] != "DISABLED,ENABLED" {
				t.Errorf("got %s", got)
			}
		})
	}
}
