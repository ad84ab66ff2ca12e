package recorder_test

import (
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/sqltest"
	"github.com/pandabeardb/panda/internal/testenv"
)

const counterTable = "CREATE TABLE a (id INT PRIMARY KEY, n INT, KEY (n)) ENGINE=InnoDB; INSERT INTO a VALUES (0, 0), (1, 0), (2, 0), (3, 0)"

// While one commit waits for the redo log, the next one syncs the binary log, and nobody sees either of them.
func TestLogsAreSyncedInAPipeline(t *testing.T) {
	folder := diotest.New()
	s := start(t, folder)
	must(t, connect(t, s.Server, "test"), counterTable)
	before, syncs, resume := content(t, s.Server), make(chan string, 16), make(chan bool)
	folder.Before(func(e diotest.Event) error {
		if e.Call == "sync" && strings.HasPrefix(e.Name, "log.0") {
			syncs <- "binary log"
		} else if e.Call == "sync" && strings.HasPrefix(e.Name, "ib_logfile") {
			syncs <- "redo"
			<-resume
		}
		return nil
	})
	done := make(chan error)
	for id, wanted := range [][]string{{"binary log", "redo"}, {"binary log"}} {
		c := connect(t, s.Server, "test")
		go func() { done <- run(c, fmt.Sprint("UPDATE a SET n = 1 WHERE id = ", id)) }()
		for _, want := range wanted {
			if got := <-syncs; got != want {
				t.Fatalf("commit %d syncs the %s, want the %s", id, got, want)
			}
		}
	}
	if now := content(t, s.Server); now != before {
		t.Errorf("a commit is visible before it is durable:\n%s", now)
	}
	close(resume)
	if err := errors.Join(<-done, <-done); err != nil {
		t.Fatal(err)
	}
	folder.Before(nil)
	s.expectReplayable(t)
}

// Concurrent commits meet a failed write of the binary log, and then a power failure. The tables keep what was
// acknowledged, and match the log and its GTIDs.
func TestPipelineSurvivesFailures(t *testing.T) {
	base, tears := newerFolder(t), diotest.Tears(testenv.Seed(t))
	for round := range testenv.Scale(4, 300) {
		folder := base.Crash(tears[0])
		s := start(t, folder, withGTIDs...)
		must(t, connect(t, s.Server, "test"), counterTable)
		var writes atomic.Int32
		folder.Before(func(e diotest.Event) error {
			if runtime.Gosched(); e.Call == "write" && strings.HasPrefix(e.Name, "log.0") && writes.Add(1)%7 == 0 {
				return syscall.ENOSPC
			}
			return nil
		})
		var sessions [4]*sql.Session
		for id := range sessions {
			sessions[id] = connect(t, s.Server, "test")
		}
		stop := 60 + round%100
		folder.StopAt(stop)
		var acknowledged [len(sessions)]int
		var running sync.WaitGroup
		for id, c := range sessions {
			running.Go(func() {
				for range 50 {
					if run(c, fmt.Sprint("UPDATE a SET n = n + 1 WHERE id = ", id)) == nil {
						acknowledged[id]++
					}
				}
			})
		}
		if running.Wait(); folder.Calls() < stop {
			t.Fatalf("the power did not fail in %d calls", folder.Calls())
		}
		s = start(t, folder.Crash(tears[round%len(tears)]), withGTIDs...)
		if s.expectReplayable(t); s.checkGTIDs() != nil {
			t.Fatal(s.checkGTIDs())
		}
		for id, n := range acknowledged {
			if got := sqltest.Run(connect(t, s.Server, "test"), fmt.Sprintf("SELECT n - %d AS more FROM a WHERE id = %d", n, id)); got != "more\n0\n" && got != "more\n1\n" {
				t.Errorf("%d commits were acknowledged: %s", n, got)
			}
		}
		if slices.Max(acknowledged[:]) == 0 || writes.Load() < 7 {
			t.Errorf("only %v commits and %d writes", acknowledged, writes.Load())
		}
	}
}

// A commit that InnoDB refuses after its events were written leaves nothing in the log.
func TestRefusedCommitIsWithdrawn(t *testing.T) {
	folder := newerFolder(t)
	s := start(t, folder, withGTIDs...)
	c := connect(t, s.Server, "test")
	must(t, c, "CREATE TABLE a (id INT PRIMARY KEY, v LONGTEXT)")
	unlogged := connect(t, s.Server, "test")
	must(t, unlogged, "SET sql_log_bin = 0")
	var full, withdrawn atomic.Bool
	folder.Before(func(e diotest.Event) error {
		switch isLog := strings.HasPrefix(e.Name, "log.0"); {
		case strings.HasSuffix(e.Name, ".ibd") && e.Call != "read" && full.Load():
			return syscall.ENOSPC
		case isLog && e.Call == "truncate":
			withdrawn.Store(true)
		case isLog && e.Call == "write" && !full.Load(): // another commit takes the pages that this one has found
			defer full.Store(true)
			return run(unlogged, "INSERT INTO a VALUES (3, REPEAT('z', 500000))")
		}
		return nil
	})
	for _, afterWrite := range []bool{true, false} { // the second time, the file is known to be full beforehand
		if err := run(c, "INSERT INTO a VALUES (1, REPEAT('x', 500000))"); err == nil || !strings.Contains(err.Error(), "is full") || withdrawn.Swap(false) != afterWrite {
			t.Fatal(err, afterWrite)
		}
	}
	folder.Before(nil)
	must(t, unlogged, "DELETE FROM a")
	must(t, c, "INSERT INTO a VALUES (2, 'y')")
	if s.expectReplayable(t); s.checkGTIDs() != nil {
		t.Fatal(s.checkGTIDs())
	}
}
