package slave_test

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/internal/testenv"
)

func inBothPersonalities(t *testing.T, test func(*testing.T, personality.Personality)) {
	for _, p := range []personality.Personality{personality.MySQL84, personality.MySQL55} {
		t.Run(p.Version(), func(t *testing.T) {
			if p == personality.MySQL55 {
				testenv.LongOnly(t)
			}
			test(t, p)
		})
	}
}

// withBacklog returns a slave that has received a whole log, and applied nothing.
func withBacklog(t *testing.T, files *diotest.FS, log generatedLog) *node {
	n := newNode(t, files, log.masterLog)
	n.run("CHANGE MASTER TO MASTER_HOST='master'; START SLAVE IO_THREAD")
	testenv.Await(t, "the log to be received", func() bool { return n.status("Read_Master_Log_Pos") == log.end })
	return n
}

func (n *node) position() uint64 { return n.status("Exec_Master_Log_Pos").(uint64) }

// runUntil runs the SQL thread until it stops.
func (n *node) runUntil(format string, args ...any) {
	if result := n.run("START SLAVE SQL_THREAD UNTIL "+format, args...); strings.HasPrefix(result, "ERROR") {
		n.t.Fatal(result)
	}
	testenv.Await(n.t, "the SQL thread to stop", func() bool { return !n.slave.Running().SQL })
}

func (n *node) runTo(offset uint64) {
	n.runUntil("MASTER_LOG_FILE='%s', MASTER_LOG_POS=%d", logName, offset)
}

// Wherever an error or UNTIL stops them, a slave that commits in batches and one that does not have the same rows,
// position, GTIDs and binary log.
func TestBatchesEqualSingleCommits(t *testing.T) {
	inBothPersonalities(t, func(t *testing.T, p personality.Personality) {
		log := generate(t, p, testenv.Seed(t), testenv.Scale(100, 1000), slices.Concat(atomicSteps, otherSteps, slices.Repeat(failingSteps, 3)))
		compareWithSingleCommits(t, log, "DO 0")
	})
}

// compareWithSingleCommits runs a statement on both slaves at each stop.
func compareWithSingleCommits(t *testing.T, log generatedLog, statement string) {
	batched, single := withBacklog(t, diotest.New(), log), withBacklog(t, diotest.New(), log)
	single.slave.CommitSingly()
	for round := 1; single.position() < log.end; round++ {
		var outcomes []string
		for _, n := range []*node{batched, single} {
			n.runTo(min(n.position()+uint64(round)*7919, log.end))
			outcomes = append(outcomes, fmt.Sprintln(n.position(), n.status("Last_SQL_Error"), n.server.BinaryLog().History().Owned(), n.state()))
			if n.run("SET sql_log_bin = 0; %s", statement); n.status("Last_SQL_Error") != "" {
				n.run("SET GLOBAL sql_slave_skip_counter = 1")
			}
		}
		expectSame(t, "the state", outcomes[0], outcomes[1])
	}
	expectSame(t, "the log", batched.logged(), single.logged())
}

// A backlog needs few syncs. It arrives twice, so a batch meets GTIDs that it has itself.
func TestBatchesWithGTIDs(t *testing.T) {
	testenv.LongOnly(t)
	log, files := generate(t, personality.MySQL84, testenv.Seed(t), 600, atomicSteps[3:]), diotest.New()
	want, events, repeated := log.states[log.end], log.events, 0
	log.events, log.offsets, log.end = nil, nil, 4
	for i, event := range events {
		if binlog.TypeOfEvent(event).IsGTID() && i > repeated+400 {
			for _, again := range events[max(repeated, 2):i] {
				log.add(slices.Clone(again))
			}
			repeated = i
		}
		log.add(event)
	}
	n := withBacklog(t, files, log)
	var syncs atomic.Int64
	files.Before(func(e diotest.Event) error {
		if e.Call == "sync" && e.Name == logName {
			syncs.Add(1)
		}
		return nil
	})
	for _, c := range []struct{ condition, set, want string }{{"AFTER", "50", "1-50"}, {"BEFORE", "91-95", "1-90"}, {"AFTER", "3:100-120:140", "1-140"}} {
		n.runUntil("SQL_%s_GTIDS = '%s:%s'", c.condition, sourceUUID, c.set)
		expectSame(t, c.condition+" "+c.set, strings.Split(n.server.ExecutedGTIDs().String(), ":")[1], c.want)
	}
	expectSame(t, "the error", n.finish(), "")
	expectSame(t, "the state", n.state(), want)
	if t.Logf("%d syncs", syncs.Load()); syncs.Load() > 200 {
		t.Error("the transactions do not share their syncs")
	}
}

func TestStopInBatches(t *testing.T) {
	testenv.LongOnly(t)
	inBothPersonalities(t, func(t *testing.T, p personality.Personality) {
		log := generate(t, p, testenv.Seed(t), 1000, slices.Concat(atomicSteps, otherSteps))
		stopped, single := withBacklog(t, diotest.New(), log), withBacklog(t, diotest.New(), log)
		for single.slave.CommitSingly(); stopped.position() < log.end; {
			stopped.run("START SLAVE")
			stopped.slave.WaitFor(disk.LogPosition{File: logName, Offset: min(stopped.position()+1000, log.end)}, hangLimit, nil)
			stopped.run("STOP SLAVE SQL_THREAD")
			single.runTo(stopped.position())
			expectSame(t, "the error", fmt.Sprint(stopped.status("Last_SQL_Error")), "")
			expectSame(t, "the state", stopped.state(), single.state())
		}
		expectSame(t, "the last state", stopped.state(), log.states[log.end])
		expectSame(t, "the log", stopped.logged(), single.logged())
	})
}

// After a power failure, the rows and GTIDs are those that the master had at the slave's position. In the end, the
// slave's log has each transaction once.
func TestPowerFailureInBatches(t *testing.T) {
	testenv.LongOnly(t)
	failPowerInBatches(t, generate(t, personality.MySQL84, testenv.Seed(t), 200, atomicSteps))
}

func failPowerInBatches(t *testing.T, log generatedLog) {
	files, tears := diotest.New(), diotest.Tears(testenv.Seed(t))
	n := withBacklog(t, files, log)
	n.runTo(log.ends[0])
	var mu sync.Mutex
	var logs []string
	files.Before(func(e diotest.Event) error {
		if e.Call != "sync" {
			return nil
		}
		mu.Lock()
		defer mu.Unlock()
		tear := tears[len(logs)%len(tears)]
		logs = append(logs, "")
		t.Run(fmt.Sprint(len(logs), " ", e.Name, " ", tear.Name), func(t *testing.T) {
			n := newNode(t, files.Crash(tear), log.masterLog)
			at := n.position()
			_, stored, _ := n.dir.Commits().StoredPositions()
			if state := n.state(); stored.Mark == 0 || state != log.states[stored.Mark] { // DDL commits before its position
				expectSame(t, fmt.Sprint("the state at ", at), state, log.states[at])
			}
			expectSame(t, "the error", n.finish(), "")
			expectSame(t, "the last state", n.state(), log.states[log.end])
			logs[len(logs)-1] = n.logged()
		})
		return nil
	})
	defer files.Before(nil) // finish can end the test, and the hook must not start a subtest during the cleanup
	expectSame(t, "the error", n.finish(), "")
	files.Before(nil)
	mu.Lock()
	defer mu.Unlock()
	t.Logf("%d power failures", len(logs))
	want := n.logged()
	for i, got := range logs {
		expectSame(t, fmt.Sprint("the log after failure ", i+1), got, want)
	}
}

// A slave that is stopped while it waits for its own semi-synchronous slave has committed, and must not repeat anything.
func TestStopWhileAwaitingAcknowledgement(t *testing.T) {
	log := newMasterLog(3, 1000)
	log.logSettings = logSettings(personality.MySQL55, "2", "")
	n := withBacklog(t, diotest.New(), generatedLog{masterLog: log})
	n.runTo(log.offsets[5])
	n.run("SET GLOBAL rpl_semi_sync_master_timeout = 1000000, GLOBAL rpl_semi_sync_master_enabled = 1; START SLAVE")
	testenv.Await(t, "the wait", func() bool {
		return n.run("SELECT COUNT(*) FROM information_schema.processlist WHERE state LIKE '%%semi-sync ACK%%'") == "1"
	})
	n.run("STOP SLAVE; SET GLOBAL rpl_semi_sync_master_enabled = 0; START SLAVE")
	if err := n.catchUp(); err != nil {
		t.Fatal(err)
	}
}

// Each transaction changes one row on a page that is not in memory.
func TestColdPagesAreReadInParallel(t *testing.T) {
	testenv.LongOnly(t)
	t.Run("workers", func(t *testing.T) { readColdPages(t, "") })
	t.Run("read-ahead", func(t *testing.T) {
		readColdPages(t, "CREATE TABLE d.child (p INT, FOREIGN KEY (p) REFERENCES t (id))")
	})
}

func readColdPages(t *testing.T, setup string) {
	const patience = 200 * time.Millisecond
	const rows, transactions = 4096, 200
	log, files := &masterLog{end: 4, logSettings: logSettings(personality.MySQL55, "1", "")}, diotest.New()
	master := newNode(t, files, log)
	master.run("SET sql_log_bin = 0; CREATE DATABASE d; CREATE TABLE d.t (id INT PRIMARY KEY, n INT, pad CHAR(255), more CHAR(255)); INSERT d.t VALUES (0, 0, '', '')")
	for size := 1; size < rows; size *= 2 {
		master.run("INSERT d.t SELECT id + %d, 0, '', '' FROM d.t", size)
	}
	master.run("%s", setup)
	copied := files.Crash(diotest.Tears(1)[2])
	for i := range transactions {
		master.run("SET sql_log_bin = 1, binlog_format = ROW; UPDATE d.t SET n = n + 1 WHERE id = %d", i*1021%rows)
	}
	master.eachLogged(func(_ binlog.Header, event []byte) { log.add(slices.Clone(event)) })
	log.logSettings = nil
	t.Run("recovery", func(t *testing.T) { newNode(t, copied, log) })
	n := withBacklog(t, copied, generatedLog{masterLog: log})
	var reads, alone atomic.Int64
	meeting := make(chan bool)
	copied.Before(func(e diotest.Event) error {
		if e.Call == "read" && e.Name == "d/t.ibd" {
			reads.Add(1)
			select { // each read waits for another one
			case meeting <- true:
			case <-meeting:
			case <-time.After(patience):
				alone.Add(1)
			}
		}
		return nil
	})
	expectSame(t, "the error", n.finish(), "")
	copied.Before(nil)
	if t.Logf("%d of %d reads met no other", alone.Load(), reads.Load()); 3*alone.Load() >= reads.Load() {
		t.Error("too few reads overlap")
	}
	expectSame(t, "the sum", n.run("SELECT SUM(n * id) FROM d.t"), master.run("SELECT SUM(n * id) FROM d.t"))
}

// A batch may begin with a statement that changes no row. Recovery must remove that group with the others.
func TestUncommittedBatchLeavesTheLog(t *testing.T) {
	log, files := newMasterLog(1, 1000), diotest.New()
	log.logSettings = logSettings(personality.MySQL55, "2", "")
	start := log.end
	for i := range 150 {
		log.query("BEGIN")
		log.query("UPDATE counter SET n = n + %d", i)
		log.add(binlog.AppendXID(nil, header, 1))
	}
	n := withBacklog(t, files, generatedLog{masterLog: log})
	n.runTo(start)
	want := n.logged()
	var crashed atomic.Pointer[diotest.FS]
	files.Before(func(e diotest.Event) error {
		if e.Call == "sync" && e.Name == logName && crashed.Load() == nil {
			crashed.Store(files.Crash(diotest.Tears(1)[2]))
		}
		return nil
	})
	n.runTo(start + 1000)
	expectSame(t, "the log", newNode(t, crashed.Load(), log).logged(), want)
}
