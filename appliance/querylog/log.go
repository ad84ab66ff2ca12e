package querylog

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// Settings holds the system variables that control the logs.
type Settings struct {
	General, Slow         bool
	GeneralFile, SlowFile string
	Files, Tables         bool // log_output
}

// A Client identifies the sender of commands.
type Client struct {
	ID          uint64
	User, Host  string // the user that the client logged in as
	IP          string
	AccountUser string
}

// who returns the client's name as it appears in the two log tables and in the slow log's file.
func (c *Client) who() string {
	return fmt.Sprintf("%s[%s] @ %s [%s]", c.AccountUser, c.User, c.Host, c.IP)
}

// A Log is the general and the slow query log.
type Log struct {
	// Head is the header of each file.
	Head string
	// Open opens a file for appending.
	Open func(name string) (io.WriteCloser, error)
	// Store runs an INSERT into a log's table. It returns ErrLocked if its wait for a lock timed out or was interrupted.
	Store func(statement string) error
	// Failed is called for the first, tenth, hundredth and so on of the entries lost since the settings changed, and
	// with their total at the next change and at Close.
	Failed func(err error)

	on       atomic.Uint32 // a bit for each enabled log
	mu       sync.Mutex
	settings Settings
	files    [2]file
	tables   tableQueue
	lost     atomic.Uint64 // entries
}

const (
	general = iota
	slow
)

// A file is the file of one log.
type file struct {
	io.WriteCloser
	name   string
	second int64  // the last entry's time, which the next entry omits if it is the same
	schema string // the database of the slow log's last entry
}

// Use applies new settings.
func (l *Log) Use(s Settings) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.settings = s
	if n := l.lost.Swap(0); n > 1 {
		l.Failed(fmt.Errorf("entries lost in total: %d", n))
	}
	on := uint32(0)
	if s.General && (s.Files || s.Tables) {
		on |= 1 << general
	}
	if s.Slow && (s.Files || s.Tables) {
		on |= 1 << slow
	}
	l.on.Store(on)
	l.close(general, s.General && s.Files, s.GeneralFile)
	l.close(slow, s.Slow && s.Files, s.SlowFile)
}

// close closes a log's file if it is no longer in use.
func (l *Log) close(log int, used bool, name string) {
	if f := &l.files[log]; f.WriteCloser != nil && (!used || f.name != name) {
		f.Close()
		*f = file{}
	}
}

// Close closes both logs.
func (l *Log) Close() {
	l.closeTables()
	l.Use(Settings{})
}

// General reports whether the general log is on. Slow does the same for the slow log.
func (l *Log) General() bool { return l.on.Load()&(1<<general) != 0 }
func (l *Log) Slow() bool    { return l.on.Load()&(1<<slow) != 0 }

// On reports whether either log is on.
func (l *Log) On() bool { return l.on.Load() != 0 }

// Command logs a client's command. `charset` is the MySQL character set of `text`.
func (l *Log) Command(c *Client, command, text, charset string) {
	if !l.General() {
		return
	}
	now := time.Now()
	l.mu.Lock()
	if l.settings.Files {
		l.write(general, l.settings.GeneralFile, func(f *file) string {
			stamp := "\t"
			if f.second != now.Unix() {
				f.second, stamp = now.Unix(), now.Format("060102 ")+clock(now)
			}
			return fmt.Sprintf("%s\t%5d %s\t%s\n", stamp, c.ID, command, text)
		})
	}
	tables := l.settings.Tables
	l.mu.Unlock()
	if tables {
		l.store("INSERT INTO mysql.general_log (event_time, user_host, thread_id, server_id, command_type, argument) VALUES ("+
			"FROM_UNIXTIME(%d), %s, %d, @@server_id, '%s', %s)", now.Unix(), literal(c.who(), "utf8"), c.ID, command, literal(text, charset))
	}
}

// clock formats a time of day for the logs.
func clock(t time.Time) string { return fmt.Sprintf("%2d%s", t.Hour(), t.Format(":04:05")) }

// A Statement is a slow statement.
type Statement struct {
	Began          time.Time
	Took           time.Duration
	Sent, Examined int64 // rows
	Schema         string
	Text, Charset  string
}

// Statement logs a slow statement.
func (l *Log) Statement(c *Client, s *Statement) {
	if !l.Slow() {
		return
	}
	now := time.Now()
	l.mu.Lock()
	if l.settings.Files {
		l.write(slow, l.settings.SlowFile, func(f *file) string {
			var b strings.Builder
			if f.second != now.Unix() {
				f.second = now.Unix()
				fmt.Fprintf(&b, "# Time: %s%s\n", now.Format("060102 "), clock(now))
			}
			fmt.Fprintf(&b, "# User@Host: %s\n# Query_time: %.6f  Lock_time: 0.000000 Rows_sent: %d  Rows_examined: %d\n", c.who(), s.Took.Seconds(), s.Sent, s.Examined)
			if s.Schema != "" && s.Schema != f.schema {
				f.schema = s.Schema
				fmt.Fprintf(&b, "use %s;\n", s.Schema)
			}
			fmt.Fprintf(&b, "SET timestamp=%d;\n%s;\n", s.Began.Unix(), s.Text)
			return b.String()
		})
	}
	tables := l.settings.Tables
	l.mu.Unlock()
	if tables {
		l.store("INSERT INTO mysql.slow_log (start_time, user_host, query_time, lock_time, rows_sent, rows_examined, db, last_insert_id, insert_id, server_id, sql_text) VALUES ("+
			"FROM_UNIXTIME(%d), %s, SEC_TO_TIME(%d), '00:00:00', %d, %d, %s, 0, 0, @@server_id, %s)",
			s.Began.Unix(), literal(c.who(), "utf8"), int64(s.Took.Seconds()), s.Sent, s.Examined, literal(s.Schema, "utf8"), literal(s.Text, s.Charset))
	}
}

// fail counts a lost entry.
func (l *Log) fail(err error) {
	if n := l.lost.Add(1); strings.TrimRight(fmt.Sprint(n), "0") == "1" {
		l.Failed(fmt.Errorf("%w (entries lost so far: %d)", err, n))
	}
}

// write writes an entry into a log's file, which it opens if need be.
func (l *Log) write(log int, name string, entry func(f *file) string) {
	f := &l.files[log]
	if f.WriteCloser == nil {
		opened, err := l.Open(name)
		if err != nil {
			l.fail(err)
			return
		}
		*f = file{WriteCloser: opened, name: name}
		io.WriteString(f, l.Head)
	}
	if _, err := io.WriteString(f, entry(f)); err != nil {
		l.fail(err)
	}
}
