package querylog

import (
	"bytes"
	"errors"
	"io"
	"regexp"
	"strings"
	"testing"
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

// TestLockedTables checks that entries wait for a lock in order, up to a limit, and that clients do not.
func TestLockedTables(t *testing.T) {
	var stored, failures []string
	attempts, unlocked := 0, make(chan struct{})
	l := &Log{Failed: func(err error) { failures = append(failures, err.Error()) }, Store: func(s string) error {
		if attempts++; attempts < 3 {
			return ErrLocked
		}
		<-unlocked
		stored = append(stored, s[len(s)-4:len(s)-2])
		return nil
	}}
	l.Use(Settings{General: true, Tables: true})
	for _, text := range []string{"1", "2", strings.Repeat("x", waitingBytesMax/2), "3"} {
		l.Command(&Client{}, "Query", text, "utf8")
	}
	close(unlocked)
	l.Close()
	if strings.Join(stored, " ") != "31 32 33" || len(failures) != 1 || !strings.HasSuffix(failures[0], "so far: 1)") {
		t.Errorf("stored %q, failures %q", stored, failures)
	}
}
