package recorder_test

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/binlog/gtid"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/internal/testenv"
)

const ownUUID, otherUUID = "11111111-1111-1111-1111-111111111111", "22222222-2222-2222-2222-222222222222"

var withGTIDs = []string{"gtid_mode", "ON", "enforce_gtid_consistency", "ON", "server_uuid", ownUUID, "max_binlog_size", "4096", "expire_logs_days", "0"}

// newerFolder returns a directory of MySQL 8.4 whose first transaction has created the database `test`.
func newerFolder(t *testing.T) *diotest.FS {
	folder := diotest.New()
	dir, err := datadir.OpenFolder(folder, datadir.Options{Write: true, PoolBytes: 8 << 20, LogFileBytes: 1 << 20, Personality: personality.MySQL84})
	if err == nil {
		err = errors.Join(dir.AccountsCreated(), dir.Close(), start(t, folder, withGTIDs...).close())
	}
	if err != nil {
		t.Fatal(err)
	}
	return folder
}

// checkGTIDs checks that each executed GTID is either purged or in the log exactly once.
func (s *server) checkGTIDs() error {
	seen := s.BinaryLog().PurgedGTIDs()
	err := s.eachEvent(func(h binlog.Header, event []byte) error {
		if !h.Type.IsGTID() {
			return nil
		}
		g, err := binlog.ParseGTID(event)
		if err != nil || g.ID.IsZero() || seen.Has(g.ID) {
			return fmt.Errorf("the log has the GTID %s after %s: %v", g.ID, seen, err)
		}
		seen = seen.With(g.ID)
		return nil
	})
	if err == nil && seen.String() != s.ExecutedGTIDs().String() {
		err = fmt.Errorf("%s is logged or purged, but %s is executed", seen, s.ExecutedGTIDs())
	}
	return err
}

// After a power failure at any disk call, gtid_executed belongs to exactly the transactions that the tables have.
func TestGTIDsSurvivePowerFailure(t *testing.T) {
	testenv.LongOnly(t)
	as := func(n int, text string) string {
		return fmt.Sprintf("SET gtid_next = '%s:%d'; %s; SET gtid_next = AUTOMATIC", otherUUID, n, text)
	}
	steps := slices.Concat(crashSteps[:3], crashSteps[4:], []string{"CREATE VIEW x AS SELECT 1, 2", "drop view w, x", as(1, "ALTER TABLE a ADD z INT"), as(2, "BEGIN; COMMIT"),
		as(3, "SET sql_log_bin = 0; UPDATE a SET z = 1; SET sql_log_bin = 1"), "SET GLOBAL gtid_purged = '+" + otherUUID + ":7-9'",
		"PURGE BINARY LOGS TO 'log.000003'", "UPDATE a SET z = 2", "RESET BINARY LOGS AND GTIDS", "UPDATE a SET z = 3"})
	base, tears := newerFolder(t), diotest.Tears(testenv.Seed(t))
	state := func(s *server) string { return s.ExecutedGTIDs().String() + "\n" + content(t, s.Server) }
	runUntil := func(call int, each func(*server)) (*diotest.FS, int) {
		return runSteps(base.Crash(tears[0]), withGTIDs, steps, call, each)
	}
	var states []string
	if _, done := runUntil(0, func(s *server) { states = append(states, state(s)) }); done < len(steps) {
		t.Fatalf("%s fails", steps[done])
	}
	whole, _ := runUntil(0, func(*server) {})
	t.Logf("%d calls", whole.Calls())
	for call := 1; call <= whole.Calls(); call++ {
		folder, done := runUntil(call, func(*server) {})
		s, err := open(folder.Crash(tears[call%len(tears)]), withGTIDs...)
		if err != nil {
			t.Fatalf("call %d, after %d steps: %v", call, done, err)
		}
		if err, have := s.checkGTIDs(), state(s); err != nil || !slices.Contains(states[done:min(done+2, len(states))], have) {
			t.Errorf("call %d, after %d steps: %v\n%q", call, done, err, strings.ReplaceAll(have, "newnew", ""))
		}
	}
}

// A failed commit leaves no gap. If the log loses a commit, the incident has a GTID that no slave can have.
func TestGTIDsAfterFailures(t *testing.T) {
	folder := newerFolder(t)
	s := start(t, folder, append(withGTIDs, "sync_binlog", "0")...)
	c := connect(t, s.Server, "test")
	must(t, c, "CREATE TABLE a (id INT, n INT)")
	repair := failLog(folder)
	expectError(t, run(c, "INSERT INTO a VALUES (1, 1)"), errno.ErrorOnWrite)
	repair()
	must(t, c, "INSERT INTO a VALUES (2, 2)")
	sent, _ := gtid.Parse(ownUUID + ":1-4")
	if err := s.checkGTIDs(); err != nil || s.ExecutedGTIDs().String() != sent.String() {
		t.Fatal(s.ExecutedGTIDs(), err)
	}
	s, err := open(folder.Crash(diotest.Tears(1)[0]), withGTIDs...)
	if err != nil {
		t.Fatal(err)
	}
	if err := s.checkGTIDs(); err != nil || sent.Contains(s.ExecutedGTIDs()) {
		t.Fatal(s.ExecutedGTIDs(), err)
	}
}

func TestGTIDsOfDeletedLog(t *testing.T) {
	own, _ := gtid.ParseUUID(ownUUID)
	folder := newerFolder(t)
	s := start(t, folder, withGTIDs...)
	first, _ := s.BinaryLog().End()
	stray, err := folder.Open(strings.TrimSuffix(first.File, path.Ext(first.File))+".999998", dio.Create) // the lost file's number gets a seventh digit
	if err != nil {
		t.Fatal(err)
	}
	stray.Close()
	must(t, connect(t, s.Server, "test"), "FLUSH BINARY LOGS; FLUSH BINARY LOGS; CREATE TABLE a (n INT); INSERT a VALUES (1)")
	end, executed := s.BinaryLog().End()
	if path.Ext(end.File) != ".1000000" {
		t.Fatalf("the log continues in %s", end.File)
	}
	crashed := folder.Crash(diotest.Tears(1)[0])
	if err := errors.Join(s.close(), folder.Remove(end.File), crashed.Remove(end.File)); err != nil {
		t.Fatal(err)
	}
	for _, f := range []*diotest.FS{folder, crashed} {
		s, err := open(f, withGTIDs...)
		if err != nil {
			t.Fatal(err)
		}
		if now := s.ExecutedGTIDs(); now.HasLossMark(own) != (f == crashed) || now.Contains(executed) != (f == folder) {
			t.Errorf("crashed: %t; %s was executed, and now %s", f == crashed, executed, now)
		}
	}
}

// A server must not accept more GTIDs than it can read at its next start.
func TestExecutedRangesAreLimited(t *testing.T) {
	c := connect(t, start(t, newerFolder(t), withGTIDs...).Server, "test")
	set := []byte(otherUUID)
	for i := 1; i < gtid.ExecutedRangesMax; i++ {
		set = fmt.Appendf(set, ":%d", 10*i)
	}
	must(t, c, "SET GLOBAL gtid_purged = '"+string(set)+"'")
	expectError(t, run(c, "SET GLOBAL gtid_purged = '+"+otherUUID+":5'"), errno.CantSetGtidPurged)
	expectError(t, run(c, "SET gtid_next = '"+otherUUID+":5'"), errno.NotSupportedYet)
	must(t, c, "SET GLOBAL gtid_purged = '+"+otherUUID+":11-19'; SET gtid_next = '"+otherUUID+":5'")
}

// gtid_purged usually describes a dump that has just been loaded.
func TestPurgedGTIDsSyncTheTables(t *testing.T) {
	for _, isLogged := range []bool{false, true} {
		folder := newerFolder(t)
		var s *sql.Server
		if isLogged {
			s = start(t, folder).Server
		} else {
			dir, err := openDir(folder)
			mustSucceed(t, err)
			s, err = sql.Open(dir)
			mustSucceed(t, err)
		}
		must(t, connect(t, s, "test"), `SET GLOBAL innodb_flush_log_at_trx_commit = 2; SET GLOBAL sync_binlog = 0;
			CREATE TABLE i (a INT, b INT); CREATE TABLE m (a INT, b INT) ENGINE=MyISAM; INSERT i VALUES (1, 1); INSERT m VALUES (1, 1);
			SET GLOBAL gtid_purged = '+`+otherUUID+":1-9'")
		recovered := start(t, folder.Crash(diotest.Tears(1)[0]))
		if have, want := content(t, recovered.Server), content(t, s); have != want || !recovered.ExecutedGTIDs().Contains(s.ExecutedGTIDs()) {
			t.Errorf("logged: %t; executed: %s\n%s\nwant:\n%s", isLogged, recovered.ExecutedGTIDs(), have, want)
		}
	}
}

func TestReadsKeepTheNextGTID(t *testing.T) {
	s := start(t, newerFolder(t), withGTIDs...)
	c := connect(t, s.Server, "test")
	must(t, c, "CREATE TABLE a (id INT)")
	for i, read := range []string{"CHECKSUM TABLE a", "UNLOCK TABLES", "HANDLER a OPEN; HANDLER a READ FIRST; HANDLER a CLOSE"} {
		if err := run(c, fmt.Sprintf("SET gtid_next = '%s:%d'; %s; INSERT INTO a VALUES (1)", otherUUID, i+1, read)); err != nil {
			t.Errorf("%s: %v", read, err)
		}
	}
	if err := s.checkGTIDs(); err != nil {
		t.Error(err)
	}
}

func TestUnlockTablesReleasesTheGTIDThatItCommits(t *testing.T) {
	s := start(t, newerFolder(t), withGTIDs...)
	c := connect(t, s.Server, "test")
	must(t, c, "CREATE TABLE a (id INT)")
	must(t, c, "SET autocommit = 0; LOCK TABLES a WRITE; COMMIT; SET gtid_next = '"+otherUUID+":1'; INSERT INTO a VALUES (1); UNLOCK TABLES")
	must(t, c, "SET gtid_next = AUTOMATIC")
}
