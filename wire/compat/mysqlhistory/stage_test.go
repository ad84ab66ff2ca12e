package mysqlhistory

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

const (
	sessionCount = 3
	replays      = 3           // number of attempts at a play whose results differ, to see which server varies
	hangLimit    = time.Minute // for a server that neither ends a statement nor reports a wait
)

var levels = []string{"read uncommitted", "read committed", "repeatable read", "serializable"}

const setLevel = "set session transaction isolation level "

// The constant `quickly` holds the options for all servers. No server crashes here, so the options turn syncs off.
var quickly = []string{"--innodb-flush-log-at-trx-commit=0", "--sync-frm=0", "--innodb-lock-wait-timeout=600", "--log-bin-trust-function-creators", "--log-warnings=0"}

// withBinaryLog are the options that turn the log on.
var withBinaryLog = []string{"--log-bin=bin", "--server-id=1", "--binlog-format=ROW"}

// A step is a statement of one session.
type step struct {
	session int
	text    string
}

func (s step) String() string { return fmt.Sprintf("%c> %s", 'A'+s.session, s.text) }

// An outcome describes each session after a step. A session's entry is the result of its statement if that ended in the
// step, the constant `waits` if the session is blocked, and empty otherwise.
type outcome [sessionCount]string

const waits = "waits"

// A stage is a server on which sessions take turns. After each step it records which sessions are blocked.
type stage struct {
	*mysqld.Server
	t        *testing.T
	original bool
	mysql8   bool
	sessions [sessionCount]*mysqld.Conn
	ids      [sessionCount]string
	busy     [sessionCount]bool
	ended    chan step // with the result as its text
	awake    string    // the thread that isAsleep last found awake
}

// A pair holds a MySQL server and a panda server.
type pair [2]*stage

func startPair(t *testing.T, options ...string) pair {
	options = append(options, quickly...)
	fewThreads := []string{"--innodb-read-io-threads=1", "--innodb-write-io-threads=1", "--innodb-use-native-aio=0", "--innodb-sync-spin-loops=0"}
	return newPair(t, mysqld.Start(t, mysqld.NewDir(t), append(fewThreads, options...)...), mysqld.StartPanda(t, mysqld.NewDir(t), options...))
}

func newPair(t *testing.T, original, panda *mysqld.Server) pair {
	stages := pair{{Server: original, original: true}, {Server: panda}}
	for _, g := range stages {
		g.t, g.ended = t, make(chan step, sessionCount)
		t.Cleanup(g.disconnect)
	}
	return stages
}

func (p pair) both(do func(i int, g *stage)) {
	var group sync.WaitGroup
	for i, g := range p {
		group.Go(func() { do(i, g) })
	}
	group.Wait()
	if p[0].t.Failed() && (p[0].Conn == nil || p[1].Conn == nil) {
		p[0].t.FailNow()
	}
}

// fail abandons a server that cannot continue. It ends the goroutine that pair.both has started.
func (g *stage) fail(format string, args ...any) {
	g.t.Errorf("%s\n%s", fmt.Sprintf(format, args...), g.Log())
	g.Kill()
	g.Conn = nil
	runtime.Goexit()
}

func (g *stage) must(statements string) {
	if err := g.Each(statements, nil); err != nil {
		g.fail("%s: %v", statements, err)
	}
}

// connect opens the sessions, and runs the same statements in each.
func (g *stage) connect(statements string) {
	for i := range g.sessions {
		c, err := g.As("root")
		if err == nil {
			g.sessions[i] = c
			err = c.Each(statements+"; select connection_id()", func(row [][]byte) error { g.ids[i] = string(row[0]); return nil })
		}
		if err != nil {
			g.fail("%s: %v", statements, err)
		}
	}
}

// disconnect closes the sessions. The server releases their locks soon afterwards.
func (g *stage) disconnect() {
	for i, c := range g.sessions {
		if c != nil {
			c.Close()
		}
		if g.sessions[i] = nil; g.busy[i] {
			<-g.ended
			g.busy[i] = false
		}
	}
}

// run starts a statement, and returns when each session is either idle or blocked.
func (g *stage) run(s step) outcome {
	g.busy[s.session] = true
	go func(c *mysqld.Conn) { g.ended <- step{s.session, resultText(ask(c, s.text))} }(g.sessions[s.session])
	return g.settle(outcome{})
}

// runToTimeout runs a statement that waits for a lock until its timeout of one second. On a busy machine, the wait can
// be over before settle sees it, so the statement's duration shows whether it has waited.
func (g *stage) runToTimeout(s step) outcome {
	began := time.Now()
	got := g.run(s)
	if g.busy[s.session] {
		got = g.await(s.session)
	}
	if time.Since(began) < time.Second {
		g.t.Errorf("%s: %s before the timeout", s.text, got[s.session])
	}
	return got
}

// await is like run, but sends no statement. It is for a session whose wait is about to time out or has been killed.
func (g *stage) await(session int) (got outcome) {
	for g.busy[session] {
		e := <-g.ended
		got[e.session], g.busy[e.session] = e.text, false
	}
	return g.settle(got)
}

// settle collects the results of statements as they end, until the server reports that all other statements wait. MySQL
// reports a woken session as waiting until its thread runs, so the server must also have no runnable thread. No result
// depends on timing; the pauses only save processor time.
func (g *stage) settle(got outcome) outcome {
	deadline, pause, confirmed := time.Now().Add(hangLimit), time.Millisecond, 0
	for g.busyCount() > 0 && confirmed < 2 {
		select {
		case e := <-g.ended:
			got[e.session], g.busy[e.session], confirmed = e.text, false, 0
		case <-time.After(pause):
			switch pause = min(pause+pause/2, 20*time.Millisecond); {
			case time.Now().After(deadline):
				g.fail("a statement neither ends nor waits (MySQL: %t, asleep: %t, %d of %d sessions wait): %q\n%s", g.original, g.isAsleep(),
					g.waiterCount(), g.busyCount(), g.Query("show full processlist"), g.Query("show engine innodb status"))
			case !g.isAsleep():
			case g.waiterCount() == g.busyCount():
				confirmed, pause = confirmed+1, time.Millisecond/4
			default:
				confirmed = 0
			}
		}
	}
	for i, busy := range g.busy {
		if busy {
			got[i] = waits
		}
	}
	return got
}

func (g *stage) busyCount() (n int) {
	for _, busy := range g.busy {
		if busy {
			n++
		}
	}
	return n
}

// waiterCount asks the server how many sessions wait for a lock of any kind.
func (g *stage) waiterCount() (n int) {
	const stateColumn = 6
	for _, row := range g.Query("show processlist") {
		if state := string(row[stateColumn]); strings.HasPrefix(state, "Waiting for") {
			n++
		}
	}
	// MySQL's Innodb_row_lock_current_waits leaves out table locks, so MySQL's waiters are counted in its lists of locks.
	switch {
	case g.mysql8: // its list of transactions lacks the writers that have not written yet
		return n + number(g.Query("select count(distinct requesting_engine_transaction_id) from performance_schema.data_lock_waits")[0][0])
	case g.original:
		_, transactions, _ := bytes.Cut(g.Query("show engine innodb status")[0][2], []byte("LIST OF TRANSACTIONS"))
		return n + bytes.Count(transactions, []byte("\nLOCK WAIT "))
	}
	return n + number(g.Query("show global status like 'Innodb_row_lock_current_waits'")[0][1])
}

// isAsleep reports whether all threads of the server are asleep: none is running, runnable or waiting for a disk.
func (g *stage) isAsleep() bool {
	dir := fmt.Sprintf("/proc/%d/task/", g.Pid())
	if isAwake(dir + g.awake) {
		return false
	}
	threads, _ := os.ReadDir(dir)
	for _, thread := range slices.Backward(threads) { // the sessions have the newest threads
		if g.awake = thread.Name(); isAwake(dir + g.awake) {
			return false
		}
	}
	return true
}

// isAwake reads the state from a thread's directory. It avoids package os, which would triple the system calls.
func isAwake(thread string) bool {
	fd, err := syscall.Open(thread+"/stat", syscall.O_RDONLY|syscall.O_CLOEXEC, 0)
	if err != nil {
		return false
	}
	defer syscall.Close(fd)
	var stat [64]byte
	n, err := syscall.Read(fd, stat[:])
	return err == nil && !bytes.Contains(stat[:n], []byte(") S "))
}

// resultText is the error code of a statement, or its rows, or its row count.
func resultText(answer *mysqld.Answer, err error) string {
	switch code := errorCode(err); {
	case code != 0:
		return fmt.Sprint("error ", code)
	case err != nil:
		return err.Error()
	case answer.Columns != nil || answer.Rows != nil:
		return "rows " + rowsText(answer.Rows)
	}
	return fmt.Sprintf("ok %d", answer.Affected)
}

func rowsText(rows [][][]byte) string {
	var text strings.Builder
	for _, row := range rows {
		separator := "("
		for _, v := range row {
			if v == nil {
				v = []byte("NULL")
			}
			text.WriteString(separator + string(v))
			separator = ","
		}
		text.WriteString(")")
	}
	return text.String()
}

// errorCode returns MySQL's number of an error, or 0.
func errorCode(err error) int {
	if refused := (*mysqld.Error)(nil); errors.As(err, &refused) {
		return int(refused.Code)
	}
	return 0
}
