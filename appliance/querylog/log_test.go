package querylog

import (
	"bytes"
	"errors"
	"io"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pandabeardb/panda/disk/sql/values"
)

type buffer struct{ bytes.Buffer }

func (*buffer) Close() error { return nil }

var stamps = regexp.MustCompile(`\d{6} [ \d]\d:\d\d:\d\d`)

// TestFiles checks that both logs have the format of MySQL 5.5.9.
func TestFiles(t *testing.T) {
	files := map[string]*buffer{}
	l := &Log{Head: "head\n", Failed: func(err error) { t.Error(err) }, Open: func(name string) (io.WriteCloser, error) {
		files[name] = &buffer{}
		return files[name], nil
	}}
	c := &Client{ID: 7, User: "shop", Host: "localhost", AccountUser: "shop"}
	l.Command(c, "Query", "nobody writes this", "latin1")
	l.Use(Settings{General: true, GeneralFile: "general", Slow: true, SlowFile: "slow", Files: true})
	l.Command(c, "Connect", "shop@localhost on ", "latin1")
	s := &Statement{Began: time.Unix(1262401445, 0), Took: 2500 * time.Millisecond, Sent: 3, Examined: 30, Schema: "shop", Text: "select 1", Charset: "latin1"}
	l.Statement(c, s)
	l.Statement(c, s)
	l.Use(Settings{Slow: true, Files: true, SlowFile: "slow"})
	l.Command(c, "Quit", "", "latin1")
	if have, want := stamps.ReplaceAllString(files["general"].String(), "T"), "head\nT\t    7 Connect\tshop@localhost on \n"; have != want {
		t.Errorf("the general log is %q, want %q", have, want)
	}
	entry := "# User@Host: shop[shop] @ localhost []\n# Query_time: 2.500000  Lock_time: 0.000000 Rows_sent: 3  Rows_examined: 30\nSET timestamp=1262401445;\nselect 1;\n"
	want := "head\n# Time: T\n" + strings.Replace(entry, "SET", "use shop;\nSET", 1) + entry
	if have := strings.Replace(stamps.ReplaceAllString(files["slow"].String(), "T"), entry+"# Time: T\n", entry, 1); have != want {
		t.Errorf("the slow log is %q, want %q", have, want)
	}
}

// TestTables checks that logging continues after a log table has rejected an entry.
func TestTables(t *testing.T) {
	var stored []string
	failed := 0
	l := &Log{Failed: func(error) { failed++ }, Store: func(s string) error {
		stored = append(stored, s)
		return errors.New("no table")
	}}
	l.Use(Settings{General: true, Tables: true})
	for range 2 {
		l.Command(&Client{ID: 7, User: "a", Host: "h"}, "Query", "select 'é'", "utf8")
	}
	if failed != 1 || len(stored) != 2 || !strings.HasSuffix(stored[0], ", _utf8 X'5B615D20402068205B5D', 7, @@server_id, 'Query', _utf8 X'73656C6563742027C3A927')") {
		t.Errorf("%d %q", failed, stored)
	}
}

func TestParametersAreFilledIn(t *testing.T) {
	parameters := []values.Value{values.OfInt(5), values.OfString([]byte("it's")), {}}
	for text, want := range map[string]string{
		"select ?, '?', \"\\\"?\", `?` /* ? */ from t where a=? and b=?": "select 5, '?', \"\\\"?\", `?` /* ? */ from t where a='it\\'s' and b=NULL",
		"select '?":   "select '?",
		"select /* ?": "select /* ?",
		"select 1":    "select 1",
	} {
		if have := Filled(text, parameters); have != want {
			t.Errorf("%s is %s, want %s", text, have, want)
		}
	}
}

// scriptedTables is a log whose INSERTs each wait for the test to send their result.
type scriptedTables struct {
	Log
	results          chan error
	stored, failures []string // of an entry, its last byte in hexadecimal
}

// lockedTables returns a log whose entry "1" has met a lock. It must be called in a synctest bubble.
func lockedTables() *scriptedTables {
	l := &scriptedTables{results: make(chan error)}
	l.Failed = func(err error) { l.failures = append(l.failures, err.Error()) }
	l.Store = func(s string) error {
		err := <-l.results
		if err == nil {
			l.stored = append(l.stored, s[len(s)-4:len(s)-2])
		}
		return err
	}
	l.Use(Settings{General: true, Tables: true})
	go l.query("1")
	l.answer(ErrLocked)
	return l
}

func (l *scriptedTables) query(text string) { l.Command(&Client{}, "Query", text, "utf8") }

func (l *scriptedTables) answer(results ...error) {
	for _, err := range results {
		synctest.Wait()
		l.results <- err
	}
	synctest.Wait()
}

func (l *scriptedTables) want(t *testing.T, stored string, failures ...string) {
	t.Helper()
	if strings.Join(l.stored, " ") != stored || !slices.Equal(l.failures, failures) {
		t.Errorf("stored %q, failures %q", l.stored, l.failures)
	}
}

const firstLoss = "the log tables are locked (entries lost so far: 1)"

// TestLockedTables checks that entries wait for a lock in order, up to a limit, and that clients do not.
func TestLockedTables(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := lockedTables()
		l.query("2")
		l.query(strings.Repeat("x", waitingBytesMax/2))
		l.query("3")
		l.answer(ErrLocked, nil, nil, nil)
		l.want(t, "31 32 33", firstLoss)
	})
}

// TestBacklog checks that after a lock, a client waits only while the queue is full, and loses no entry.
func TestBacklog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := lockedTables()
		l.query("2")
		l.answer(nil)
		l.query(strings.Repeat("3", waitingBytesMax/2))
		var queued atomic.Bool
		go func() { l.query("4"); queued.Store(true) }()
		if l.answer(nil); queued.Load() {
			t.Error("the queue grew beyond its limit")
		}
		l.answer(nil, nil)
		l.want(t, "31 32 33 34")
	})
}

// TestCloseUnderALock checks that the last attempt begins after Close, and that none follows it.
func TestCloseUnderALock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := lockedTables()
		l.query("2")
		l.query("3")
		go l.Close()
		l.answer(ErrLocked, nil, ErrLocked)
		l.want(t, "31", firstLoss, "entries lost in total: 2")
		l.failures = nil
		l.store("an entry of a client that saw the log open")
		l.want(t, "31", "the log is closed (entries lost so far: 1)")
	})
}
