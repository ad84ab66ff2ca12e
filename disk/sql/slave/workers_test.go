package slave_test

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/sqltest"
	"github.com/pandabeardb/panda/internal/testenv"
)

// generateRows returns a log in which workers can apply most changes.
func generateRows(t *testing.T, p personality.Personality, steps int, scripts ...string) generatedLog {
	statements := slices.Concat(slices.Repeat(keyedStatements, 6), rowStatements)
	return generateFrom(t, p, testenv.Seed(t), steps, "ROW", statements, slices.Concat(keyedStatements, scripts))
}

const (
	readingStep = "SET binlog_format = STATEMENT; INSERT heap SELECT -2, SUM(n * id) FROM keyed; UPDATE keyed SET n = # WHERE n = #; SET binlog_format = ROW"
	rowCounters = "SHOW GLOBAL STATUS WHERE variable_name IN ('Innodb_rows_inserted', 'Innodb_rows_updated', 'Innodb_rows_deleted')"
)

// Readers see only states that the master had. The counters would show if a batch had to be repeated.
func TestWorkersApplyEachChangeOnce(t *testing.T) {
	testenv.LongOnly(t)
	inBothPersonalities(t, func(t *testing.T, p personality.Personality) {
		log := generateRows(t, p, 600)
		parallel, serial := withBacklog(t, diotest.New(), log), withBacklog(t, diotest.New(), log)
		rowsOf := func(state string) string { return state[strings.Index(state, "\n"):] }
		parallel.runTo(log.ends[0])
		parallel.run("START SLAVE")
		for reads := 0; reads == 0 || reads < 1000 && parallel.position() < log.end; reads++ {
			parallel.run("START TRANSACTION WITH CONSISTENT SNAPSHOT")
			rows := rowsOf(parallel.state())
			if parallel.run("COMMIT"); !slices.ContainsFunc(log.ends, func(end uint64) bool { return rowsOf(log.states[end]) == rows }) {
				t.Fatalf("the master never had these rows:%s", rows)
			}
		}
		serial.slave.CommitSingly()
		expectSame(t, "the errors", parallel.finish()+serial.finish(), "")
		expectSame(t, "the state", parallel.state(), log.states[log.end])
		expectSame(t, "the log", parallel.logged(), serial.logged())
		expectSame(t, "the counters", sqltest.Run(parallel.session, rowCounters), sqltest.Run(serial.session, rowCounters))
	})
}

func TestWorkersEqualSingleCommits(t *testing.T) {
	testenv.LongOnly(t)
	inBothPersonalities(t, func(t *testing.T, p personality.Personality) {
		log := generateRows(t, p, 400, readingStep, readingStep, failingSteps[0], otherSteps[0], otherSteps[4], "ALTER TABLE keyed FORCE")
		compareWithSingleCommits(t, log, "DO 0")
		compareWithSingleCommits(t, log, "UPDATE d.keyed SET note = 'differs' ORDER BY id LIMIT 1")
		compareWithSingleCommits(t, log, "SET GLOBAL slave_exec_mode = IDEMPOTENT; DELETE FROM d.keyed ORDER BY id LIMIT 1")
		compareWithSingleCommits(t, generateRows(t, p, 100), "DELETE FROM d.named ORDER BY name, k LIMIT 1")
	})
}

func TestPowerFailureWithWorkers(t *testing.T) {
	testenv.LongOnly(t)
	failPowerInBatches(t, generateRows(t, personality.MySQL84, 200, "ALTER TABLE keyed FORCE"))
}

// logAfter returns the disk of a stopped server with a table of 2^doublings rows, and the log of some later statements.
func logAfter(t *testing.T, doublings int, statements ...string) (_ *diotest.FS, _ generatedLog, checksum string) {
	log, files := &masterLog{end: 4, poolBytes: 64 << 20, logSettings: logSettings(personality.MySQL55, "1", "")}, diotest.New()
	t.Run("setup", func(t *testing.T) {
		n := newNode(t, files, log)
		n.run("SET sql_log_bin = 0; CREATE DATABASE d; CREATE TABLE d.t (id INT PRIMARY KEY, n INT, u CHAR(200) UNIQUE, pad CHAR(200), KEY (n)); INSERT d.t VALUES (0, 0, '', '')")
		for i := range doublings {
			n.run("INSERT d.t SELECT id + %d, id, MD5(id + %[1]d), '' FROM d.t", 1<<i)
		}
	})
	master := newNode(t, files.Crash(diotest.Tears(1)[2]), log)
	master.run("RESET MASTER; SET binlog_format = ROW")
	for _, text := range statements {
		if result := master.run("%s", text); strings.HasPrefix(result, "ERROR") {
			t.Fatal(result)
		}
	}
	master.eachLogged(func(_ binlog.Header, event []byte) { log.add(slices.Clone(event)) })
	log.logSettings = nil
	return files, generatedLog{masterLog: log}, master.run("CHECKSUM TABLE d.t")
}

// The transaction fills many queues, spills, changes its own rows again, and waits for a client's lock.
func TestWorkersInLargeTransaction(t *testing.T) {
	testenv.LongOnly(t)
	files, log, want := logAfter(t, 13, "BEGIN", "UPDATE d.t SET n = n + 1", "DELETE FROM d.t WHERE id % 3 = 0",
		"UPDATE d.t SET id = id - 1 WHERE id % 3 = 1", "INSERT d.t SELECT id + 1, 0, MD5(id), 'new' FROM d.t WHERE id % 3 = 0", "COMMIT")
	n := withBacklog(t, files, log)
	n.run("BEGIN; SELECT * FROM d.t WHERE id = 7000 FOR UPDATE")
	other, err := n.server.Connect(&sql.Client{ID: n.server.NextID(), AllPrivileges: true}, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	sqltest.Run(other, "START SLAVE")
	testenv.Await(t, "the lock wait", func() bool { return len(n.dir.LockWaits()) > 0 })
	sqltest.Run(other, "SET TRANSACTION ISOLATION LEVEL READ UNCOMMITTED")
	if next := "SELECT n FROM d.t WHERE id = 7001"; runtime.GOMAXPROCS(0) > 1 && sqltest.Run(other, next) == sqltest.Run(n.session, next) {
		t.Error("no worker has changed the row after the locked one")
	}
	n.run("COMMIT")
	expectSame(t, "the error", n.finish(), "")
	expectSame(t, "the checksum", n.run("CHECKSUM TABLE d.t"), want)
	expectSame(t, "the check", n.run("CHECK TABLE d.t"), "d.t|check|status|OK")
	expectSame(t, "the updates", n.run("SHOW GLOBAL STATUS LIKE 'Innodb_rows_updated'"), fmt.Sprint("Innodb_rows_updated|", 8192+2731))
}

// TestWorkersOnSlowDisk times a backlog of single-row transactions on a table that is not in memory.
func TestWorkersOnSlowDisk(t *testing.T) {
	testenv.BenchOnly(t)
	const doublings, transactions = 16, 2000
	for _, change := range []string{"n = n + 1", "u = MD5(u)"} {
		var statements []string
		for random := rand.New(rand.NewPCG(1, 1)); len(statements) < transactions; {
			statements = append(statements, fmt.Sprintf("UPDATE d.t SET %s WHERE id = %d", change, random.IntN(1<<doublings)))
		}
		base, log, want := logAfter(t, doublings, statements...)
		for _, latency := range []time.Duration{time.Millisecond, 0} {
			best := map[string]time.Duration{"0": time.Hour, "4": time.Hour}
			for _, workers := range slices.Repeat([]string{"0", "4"}, 3) {
				t.Run(fmt.Sprintf("%s, %v, %s workers", change, latency, workers), func(t *testing.T) {
					best[workers] = min(best[workers], timeBacklog(t, base.Crash(diotest.Tears(1)[2]), log, workers, latency, want))
				})
			}
			t.Logf("%s, %v for each access: %v without workers, %v with them", change, latency, best["0"], best["4"])
			if latency > 0 && 4*best["4"] > 3*best["0"] {
				t.Error("the workers save less than a quarter of the time")
			}
		}
	}
}

// timeBacklog applies a log. Without a latency, it first reads the table into memory.
func timeBacklog(t *testing.T, files *diotest.FS, log generatedLog, workers string, latency time.Duration, want string) time.Duration {
	n := withBacklog(t, files, log)
	if err := n.server.Variables().Configure("slave_parallel_workers", workers); err != nil {
		t.Fatal(err)
	}
	if latency == 0 {
		n.run("CHECK TABLE d.t")
	} else {
		files.Before(func(e diotest.Event) error {
			if !strings.HasPrefix(e.Name, "relay") { // the operating system caches the relay log
				<-time.After(latency) // the simulated disk
			}
			return nil
		})
	}
	var before, after syscall.Rusage
	syscall.Getrusage(syscall.RUSAGE_SELF, &before)
	start := time.Now()
	expectSame(t, "the error", n.finish(), "")
	elapsed := time.Since(start)
	syscall.Getrusage(syscall.RUSAGE_SELF, &after)
	t.Logf("%v, processor time %v", elapsed, time.Duration(after.Utime.Nano()+after.Stime.Nano()-before.Utime.Nano()-before.Stime.Nano()))
	files.Before(nil)
	expectSame(t, "the checksum", n.run("CHECKSUM TABLE d.t"), want)
	return elapsed
}
