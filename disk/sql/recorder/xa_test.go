package recorder_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/sqltest"
	"github.com/pandabeardb/panda/internal/testenv"
)

const (
	branchTables = `CREATE TABLE parent (id INT AUTO_INCREMENT PRIMARY KEY, v TEXT, k INT, UNIQUE (k)) ENGINE=InnoDB;
		CREATE TABLE child (id INT PRIMARY KEY, p INT, FOREIGN KEY (p) REFERENCES parent (id) ON DELETE CASCADE) ENGINE=InnoDB;
		CREATE TABLE heap (a INT, b INT) ENGINE=InnoDB;
		CREATE TABLE parts (id INT AUTO_INCREMENT PRIMARY KEY, v INT) ENGINE=InnoDB PARTITION BY HASH (id) PARTITIONS 2;
		CREATE TABLE source (a INT, b INT) ENGINE=InnoDB;
		INSERT parent VALUES (1, 'one', 1), (2, 'two', 2), (3, 'three', 3); INSERT child VALUES (1, 1), (2, 2);
		INSERT heap VALUES (1, 1), (1, 1); INSERT source VALUES (7, 7)`
	prepareBranch = `XA START 'x', 'y', 7; DELETE FROM parent WHERE id = 1; UPDATE parent SET v = REPEAT('long', 10000), k = 20 WHERE id = 2;
		INSERT parent (v) VALUES (REPEAT('new', 10000)); SAVEPOINT s; DELETE FROM parent WHERE id = 3; ROLLBACK TO s;
		UPDATE heap SET b = 2; INSERT heap SELECT * FROM source; INSERT parts (v) VALUES (1), (2); XA END 'x', 'y', 7; XA PREPARE 'x', 'y', 7`
	commitBranch   = "XA COMMIT 'x', 'y', 7"
	rollBackBranch = "XA ROLLBACK 'x', 'y', 7"
)

// diskWithBranchTables returns the disk of a stopped server.
func diskWithBranchTables(t *testing.T) *diotest.FS {
	folder := diotest.New()
	s := start(t, folder)
	c := connect(t, s.Server, "test")
	must(t, c, branchTables)
	c.Close()
	mustSucceed(t, s.close())
	return folder
}

func afterCrash(folder *diotest.FS) *diotest.FS { return folder.Crash(diotest.Tears(1)[0]) }

// restart returns a server that has recovered its prepared branches, and their number.
func restart(t *testing.T, folder *diotest.FS, settings ...string) (*server, int) {
	t.Helper()
	s, err := open(folder, settings...)
	mustSucceed(t, err)
	count, err := s.RecoverXA()
	mustSucceed(t, err)
	return s, count
}

// expectLogMatches is like expectReplayable, but replays into InnoDB, which has foreign keys.
func (s *server) expectLogMatches(t *testing.T) {
	t.Helper()
	other, _ := restart(t, diotest.New())
	replayed, err := s.replayInto(t, other.Server)
	if have := content(t, s.Server); err != nil || replayed != have {
		t.Fatalf("%v\nthe tables:\n%.300s\nthe log:\n%.300s", err, have, replayed)
	}
}

func expectAnswer(t *testing.T, c *sql.Session, statement, part string) {
	t.Helper()
	if have := sqltest.Run(c, statement); !strings.Contains(have, part) {
		t.Errorf("%s: %.200q lacks %q", statement, have, part)
	}
}

// After a power failure at any disk call, an acknowledged step holds, and the branch is whole and logged exactly once.
func TestPowerFailureAroundPreparedBranch(t *testing.T) {
	testenv.Slow(t)
	base, tears := diskWithBranchTables(t), diotest.Tears(testenv.Seed(t))
	for _, c := range []struct{ end, format string }{{commitBranch, "ROW"}, {commitBranch, "STATEMENT"}, {rollBackBranch, "MIXED"}} {
		steps, settings := []string{prepareBranch, c.end}, []string{"binlog_format", c.format}
		var states []string
		var calls []int
		whole := afterCrash(base)
		runSteps(whole, settings, steps, 0, func(*server) { calls = append(calls, whole.Calls()) })
		runSteps(afterCrash(base), settings, steps, 0, func(s *server) { states = append(states, content(t, s.Server)) })
		before, after, recovered := states[0], states[2], 0
		for call := calls[0]; call <= calls[2]+1; call++ {
			if call < calls[1]-1 && call%testenv.Scale(8, 1) != 0 { // the gate tier samples the calls of the first step
				continue
			}
			folder, done := runSteps(afterCrash(base), settings, steps, call, func(*server) {})
			s, prepared := restart(t, folder.Crash(tears[call%len(tears)]), settings...)
			outcome := fmt.Sprint(prepared, content(t, s.Server))
			allowed := []string{fmt.Sprint(0, before), fmt.Sprint(1, before), fmt.Sprint(0, after)}[done:min(done+2, 3)]
			if !slices.Contains(allowed, outcome) {
				t.Fatalf("%v, call %d, after %d steps: %.300s", c, call, done, outcome)
			}
			if recovered += prepared; prepared > 0 {
				if must(t, connect(t, s.Server, "test"), c.end); content(t, s.Server) != after {
					t.Fatalf("%v, call %d: the recovered branch differs", c, call)
				}
			}
			s.expectLogMatches(t)
		}
		if recovered == 0 {
			t.Errorf("%v: no failure in the calls %v has left the branch prepared", c, calls)
		}
	}
}

// shutDown stops a server with one session. That writes the changes of a prepared branch to the pages.
func (s *server) shutDown(c *sql.Session) error {
	s.BeginShutdown()
	c.Close()
	return s.close()
}

func TestPowerFailureInShutdownWithPreparedBranch(t *testing.T) {
	folder, tears := diskWithBranchTables(t), diotest.Tears(testenv.Seed(t))
	s, _ := restart(t, folder, "binlog_format", "ROW")
	must(t, connect(t, s.Server, "test"), prepareBranch)
	for calls, done := 0, false; !done; calls += testenv.Scale(5, 1) {
		failing := afterCrash(folder)
		s, _ = restart(t, failing)
		c := connect(t, s.Server, "test")
		failing.StopAt(failing.Calls() + calls)
		done = s.shutDown(c) == nil
		s, _ = restart(t, failing.Crash(tears[calls%len(tears)]))
		must(t, connect(t, s.Server, "test"), commitBranch)
		s.expectLogMatches(t)
	}
}

// expectLocked runs statements in parallel, each of which must wait for a lock.
func expectLocked(t *testing.T, s *server, statements ...string) {
	t.Helper()
	answers := make(chan string, len(statements))
	for _, statement := range statements {
		c := connect(t, s.Server, "test")
		must(t, c, "SET lock_wait_timeout = 1, innodb_lock_wait_timeout = 1")
		go func() { answers <- statement + ": " + sqltest.Run(c, statement) }()
	}
	for range statements {
		if have := <-answers; !strings.Contains(have, "Lock wait timeout") {
			t.Error(have)
		}
	}
}

func TestRecoveredBranchKeepsItsLocks(t *testing.T) {
	t.Run("after a crash", func(t *testing.T) { checkRecoveredLocks(t, false) })
	t.Run("after a shutdown", func(t *testing.T) { checkRecoveredLocks(t, true) })
}

func checkRecoveredLocks(t *testing.T, shutsDown bool) {
	t.Parallel()
	folder := diskWithBranchTables(t)
	s, _ := restart(t, folder, "binlog_format", "MIXED")
	before, c := content(t, s.Server), connect(t, s.Server, "test")
	if must(t, c, prepareBranch); shutsDown {
		mustSucceed(t, s.shutDown(c))
	}
	folder = afterCrash(folder)
	restart(t, folder) // and crash with the recovered branch
	folder = afterCrash(folder)
	s, _ = restart(t, folder, "binlog_format", "ROW")
	if have := content(t, s.Server); have != before {
		t.Errorf("the branch is visible:\n%.300s", have)
	}
	c = connect(t, s.Server, "test")
	expectAnswer(t, c, "XA RECOVER", "7|1|1|xy")
	expectAnswer(t, c, "XA START 'x', 'y'", "XAER_DUPID")
	expectAnswer(t, c, "SELECT k FROM parent FORCE INDEX (k) WHERE k > 0", "k\n1\n2\n3\n")
	expectLocked(t, s, "UPDATE parent SET v = '' WHERE id = 2", "INSERT parent (k) VALUES (20)", "INSERT parent (k) VALUES (2)", "DELETE FROM parent WHERE id = 1",
		"DELETE FROM heap", "ALTER TABLE child ADD n INT", "DROP TABLE parts", "DROP TABLE source")
	must(t, c, "SET innodb_lock_wait_timeout = 1; INSERT parent (v) VALUES ('later'); INSERT parts (v) VALUES (3); INSERT heap VALUES (0, 0); UPDATE source SET a = 8; "+commitBranch)
	expectAnswer(t, c, commitBranch, "XAER_NOTA")
	expectAnswer(t, c, "SELECT COUNT(*) FROM child JOIN parts", "\n3\n")
	expectAnswer(t, c, "CHECK TABLE parent", "OK")
	s.expectLogMatches(t)
	if _, prepared := restart(t, afterCrash(folder)); prepared != 0 {
		t.Error("the branch is prepared again")
	}
}

// The rollback needs many mini-transactions, and a crash between them must not leave a part of the branch prepared.
func TestPowerFailureInRollbackOfLargeBranch(t *testing.T) {
	folder := diskWithBranchTables(t)
	s, _ := restart(t, folder, "binlog_format", "ROW")
	c := connect(t, s.Server, "test")
	must(t, c, "XA START 'x', 'y', 7;"+strings.Repeat("INSERT heap SELECT * FROM heap;", 11)+"XA END 'x', 'y', 7; XA PREPARE 'x', 'y', 7")
	mustSucceed(t, s.shutDown(c))
	for calls, done := 1, false; !done; calls++ {
		failing := afterCrash(folder)
		s, _ = restart(t, failing)
		failing.StopAt(failing.Calls() + calls - 1)
		done = run(connect(t, s.Server, "test"), rollBackBranch) == nil
		s, prepared := restart(t, failing.Crash(diotest.Tears(1)[2]))
		c, rows := connect(t, s.Server, "test"), 2
		if prepared > 0 && !done {
			must(t, c, commitBranch)
			rows <<= 11
		}
		expectAnswer(t, c, "SELECT COUNT(*) FROM heap", fmt.Sprintf("\n%d\n", rows))
		expectAnswer(t, c, rollBackBranch, "XAER_NOTA")
	}
}

// The first branch spills before XA PREPARE, and the second at its commit, whose redo exceeds one group.
func TestLargeBranchesSurviveACrash(t *testing.T) {
	for _, rows := range []int{10, 3} {
		folder := diskWithBranchTables(t)
		s, _ := restart(t, folder, "binlog_format", "ROW")
		c := connect(t, s.Server, "test")
		must(t, c, "ALTER TABLE source MODIFY b LONGTEXT; XA START 'x', 'y', 7;"+strings.Repeat("INSERT source VALUES (1, REPEAT('x', 500000));", rows)+
			"XA END 'x', 'y', 7; XA PREPARE 'x', 'y', 7")
		folder = afterCrash(folder)
		s, _ = restart(t, folder)
		expectAnswer(t, connect(t, s.Server, "test"), "SELECT COUNT(*) FROM source", "\n1\n")
		must(t, connect(t, s.Server, "test"), commitBranch)
		s, prepared := restart(t, afterCrash(folder))
		expectAnswer(t, connect(t, s.Server, "test"), fmt.Sprintf("SELECT COUNT(*), %d FROM source", prepared), fmt.Sprintf("\n%d|0\n", rows+1))
		s.expectLogMatches(t)
	}
}

func TestBranchStaysPreparedIfItsCommitFails(t *testing.T) {
	for _, recovers := range []bool{false, true} {
		folder := diskWithBranchTables(t)
		s, _ := restart(t, folder, "binlog_format", "ROW")
		c := connect(t, s.Server, "test")
		if must(t, c, prepareBranch); recovers {
			folder = afterCrash(folder)
			s, _ = restart(t, folder)
			c = connect(t, s.Server, "test")
		}
		repair := failLog(folder)
		if run(c, commitBranch) == nil {
			t.Fatal("the commit needs no log")
		}
		repair()
		must(t, c, commitBranch)
		expectAnswer(t, c, "SELECT COUNT(*) FROM parts", "\n2\n")
		s.expectLogMatches(t)
	}
}

func TestBranchPreparedWithoutLogStopsSlaves(t *testing.T) {
	folder := diotest.New()
	dir, err := datadir.OpenFolder(folder, datadir.Options{Write: true, PoolBytes: 8 << 20, LogFileBytes: 1 << 20})
	mustSucceed(t, err)
	unlogged, err := sql.Open(dir)
	mustSucceed(t, err)
	must(t, connect(t, unlogged, ""), "CREATE DATABASE IF NOT EXISTS test; USE test;"+branchTables+";"+prepareBranch)
	s, _ := restart(t, afterCrash(folder))
	must(t, connect(t, s.Server, "test"), commitBranch)
	other, _ := restart(t, diotest.New())
	must(t, connect(t, other.Server, ""), "CREATE DATABASE IF NOT EXISTS test")
	if _, err := s.replayInto(t, other.Server); !errors.Is(err, errIncident) {
		t.Error(err)
	}
}

func TestUnusableBranchIsRefusedUntilRolledBack(t *testing.T) {
	folder := diskWithBranchTables(t)
	s, _ := restart(t, folder)
	must(t, connect(t, s.Server, "test"), prepareBranch)
	if s.dir.CheckNonePrepared() == nil {
		t.Error("the branch is not counted")
	}
	damaged := afterCrash(folder)
	mustSucceed(t, damaged.Remove("test/heap.frm"))
	for replica, files := range map[bool]*diotest.FS{false: damaged, true: afterCrash(folder)} {
		o := datadir.Options{Write: true, PoolBytes: 8 << 20, Replica: replica}
		if _, err := datadir.OpenFolder(files, o); err == nil || !strings.Contains(err.Error(), "tc-heuristic-recover") {
			t.Fatalf("replica: %t: %v", replica, err)
		}
		o.RollBackPrepared = true
		dir, err := datadir.OpenFolder(files.Crash(diotest.Tears(1)[2]), o)
		mustSucceed(t, err)
		mustSucceed(t, errors.Join(dir.CheckNonePrepared(), dir.Close()))
	}
}

// A slave repeats each step of the branch, so a key that the branch has used only for a while must stay locked too.
func TestRecoveredBranchKeepsIntermediateKeys(t *testing.T) {
	t.Parallel()
	folder := diskWithBranchTables(t)
	s, _ := restart(t, folder, "binlog_format", "ROW")
	must(t, connect(t, s.Server, "test"), `XA START 'x', 'y', 7; INSERT parent (id) VALUES (5); DELETE FROM parent WHERE id = 5;
		UPDATE parent SET k = 10 WHERE id = 1; UPDATE parent SET k = 11 WHERE id = 1; DELETE FROM parent WHERE id = 3; INSERT parent VALUES (3, 'again', 1);
		XA END 'x', 'y', 7; XA PREPARE 'x', 'y', 7`)
	s, _ = restart(t, afterCrash(folder), "binlog_format", "ROW")
	expectLocked(t, s, "INSERT parent (id) VALUES (5)", "INSERT parent (id, k) VALUES (6, 10)")
	must(t, connect(t, s.Server, "test"), commitBranch)
	s.expectLogMatches(t)
}

func TestAutoIncrementSkipsRowsThatABranchHasDeleted(t *testing.T) {
	folder := diskWithBranchTables(t)
	s, _ := restart(t, folder)
	c := connect(t, s.Server, "test")
	must(t, c, "INSERT parts (v) VALUES (1), (2); XA START 'x', 'y', 7; DELETE FROM parent WHERE id = 3; DELETE FROM parts; XA END 'x', 'y', 7; XA PREPARE 'x', 'y', 7")
	mustSucceed(t, s.shutDown(c))
	s, _ = restart(t, folder)
	c = connect(t, s.Server, "test")
	must(t, c, "SET innodb_lock_wait_timeout = 1; INSERT parent (k) VALUES (4); INSERT parts (v) VALUES (3);"+rollBackBranch)
	expectAnswer(t, c, "SELECT MAX(parent.id), MAX(parts.id) FROM parent, parts", "\n4|3\n")
}

func TestFullDiskLosesNoPreparedBranch(t *testing.T) {
	folder := diskWithBranchTables(t)
	s, _ := restart(t, folder, "binlog_format", "ROW")
	must(t, connect(t, s.Server, "test"), "ALTER TABLE source MODIFY b LONGTEXT")
	folder.SetSpace(1)
	var sessions []*sql.Session
	for {
		c, n := connect(t, s.Server, "test"), len(sessions)
		must(t, c, fmt.Sprintf("XA START '%d'; INSERT source VALUES (1, REPEAT('x', 900000)); XA END '%[1]d'", n))
		if answer := sqltest.Run(c, fmt.Sprintf("XA PREPARE '%d'", n)); strings.Contains(answer, "XA_RBROLLBACK") {
			c.Close()
			break
		}
		if sessions = append(sessions, c); n > 20 {
			t.Fatal("the disk does not fill")
		}
	}
	s.BeginShutdown()
	for _, c := range sessions {
		c.Close()
	}
	s.close() // may fail
	folder.SetSpace(0)
	s, prepared := restart(t, folder)
	c := connect(t, s.Server, "test")
	if prepared != len(sessions) || prepared == 0 {
		t.Fatalf("%d of %d branches are prepared", prepared, len(sessions))
	}
	for n := range prepared {
		must(t, c, fmt.Sprintf("XA COMMIT '%d'", n))
	}
	expectAnswer(t, c, "SELECT COUNT(*) FROM source", fmt.Sprintf("\n%d\n", prepared+1))
	s.expectLogMatches(t)
}

func TestDirectoryRefusesPrepare(t *testing.T) {
	s, _ := restart(t, diskWithBranchTables(t), "binlog_format", "ROW")
	c := connect(t, s.Server, "test")
	allow, err := s.dir.RefusePrepare()
	mustSucceed(t, err)
	must(t, c, "XA START 'a'; DELETE FROM heap; XA END 'a'")
	expectAnswer(t, c, "XA PREPARE 'a'", "XA_RBROLLBACK")
	allow()
	must(t, c, prepareBranch)
	if _, err = s.dir.RefusePrepare(); err == nil {
		t.Error("the prepared branch is overlooked")
	}
	must(t, c, commitBranch+"; XA START 'a'; DELETE FROM heap; XA END 'a'; XA PREPARE 'a'")
}
