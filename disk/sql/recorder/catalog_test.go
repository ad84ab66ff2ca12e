package recorder_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/sql/sqltest"
	"github.com/pandabeardb/panda/internal/testenv"
)

// Accounts, routines and events are durable and logged, however seldom the redo log and the binary log are synced.
func TestCatalogsSurvivePowerFailure(t *testing.T) {
	testenv.LongOnly(t)
	steps := []string{"CREATE USER u", "GRANT SELECT ON test.* TO u", "CREATE PROCEDURE p() DO 1", "CREATE EVENT e ON SCHEDULE EVERY 1 DAY DO DO 1",
		"SET PASSWORD FOR u = PASSWORD('x')", "SET PASSWORD FOR u = PASSWORD('y')", "SET PASSWORD FOR u = ''",
		"ALTER PROCEDURE p COMMENT 'a comment that makes the row grow'", "ALTER EVENT e COMMENT 'a comment that makes the row grow'",
		"REVOKE SELECT ON test.* FROM u", "DROP EVENT e", "DROP PROCEDURE p"}
	settings := append(withAccounts, "innodb_flush_log_at_trx_commit", "2", "sync_binlog", "0")
	base := diotest.New()
	s := start(t, base)
	mustSucceed(t, errors.Join(s.OpenAccounts(true), s.dir.AccountsCreated(), s.close()))
	state := func(s *server) string {
		return sqltest.Run(connect(t, s.Server, "test"), `SELECT User, Password FROM mysql.user; SELECT Db FROM mysql.db WHERE User = 'u';
			SELECT name, comment FROM mysql.proc; SELECT name, comment FROM mysql.event`)
	}
	var states []string
	whole, done := runSteps(base.Crash(keepAll), settings, steps, 0, func(s *server) { states = append(states, state(s)) })
	if done < len(steps) {
		t.Fatalf("%s fails", steps[done])
	}
	tears := diotest.Tears(testenv.Seed(t))
	for call := 1; call <= whole.Calls(); call++ {
		folder, done := runSteps(base.Crash(keepAll), settings, steps, call, func(*server) {})
		tear := tears[call%len(tears)]
		s, err := open(folder.Crash(tear), settings...)
		if err != nil {
			t.Errorf("call %d, %s, after %d steps: %v", call, tear.Name, done, err)
			continue
		}
		logged := 0
		err = s.eachEvent(func(h binlog.Header, event []byte) error {
			if h.Type == binlog.QueryEvent && !strings.Contains(string(event), "CREATE DATABASE") {
				logged++
			}
			return nil
		})
		if have := state(s); err != nil || !slices.Contains([]int{done, done + 1}, logged) || have != states[logged] {
			t.Errorf("call %d, %s, after %d steps, %d logged: %v\n%s", call, tear.Name, done, logged, err, have)
		}
		s.close()
	}
}
