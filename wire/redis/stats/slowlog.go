package stats

import (
	"sync"

	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// A SlowLogEntry is a command that exceeded the slow log's threshold.
type SlowLogEntry struct {
	AtSeconds, Microseconds int64
	Args                    []string
	Client, Name            string

	id int64
}

// A SlowLog holds the most recent slow commands.
type SlowLog struct {
	mu      sync.Mutex
	nextID  int64
	most    int
	entries []SlowLogEntry // the newest first
}

// Resize sets the maximum number of entries.
func (l *SlowLog) Resize(most int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.most = most
	l.entries = l.entries[:min(len(l.entries), most)]
}

// Add records a slow command.
func (l *SlowLog) Add(e SlowLogEntry) {
	l.mu.Lock()
	defer l.mu.Unlock()
	e.id = l.nextID
	l.nextID++
	l.entries = append([]SlowLogEntry{e}, l.entries...)
	l.entries = l.entries[:min(len(l.entries), l.most)]
}

// A SlowLogSummary describes a SlowLog without its commands.
type SlowLogSummary struct{ Length, LastID, LastMicroseconds int64 }

// Summary returns the length, and the ID and duration of the newest entry.
func (l *SlowLog) Summary() SlowLogSummary {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.entries) == 0 {
		return SlowLogSummary{}
	}
	return SlowLogSummary{int64(len(l.entries)), l.entries[0].id, l.entries[0].Microseconds}
}

// Get is SLOWLOG GET.
func (l *SlowLog) Get(c *command.Call) {
	n := int64(10)
	if len(c.Args) == 3 {
		var ok bool
		if n, ok = resp.ParseInt(c.Args[2]); !ok || n < -1 {
			c.Error("ERR count should be greater than or equal to -1")
			return
		}
	} else if len(c.Args) > 3 {
		c.WrongSubcommand()
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if n == -1 || n > int64(len(l.entries)) {
		n = int64(len(l.entries))
	}
	c.Array(int(n))
	for _, e := range l.entries[:n] {
		c.Array(6)
		c.Int(e.id)
		c.Int(e.AtSeconds)
		c.Int(e.Microseconds)
		c.Array(len(e.Args))
		for _, a := range e.Args {
			c.BulkString(a)
		}
		c.BulkString(e.Client)
		c.BulkString(e.Name)
	}
}

// Len is SLOWLOG LEN.
func (l *SlowLog) Len(c *command.Call) {
	l.mu.Lock()
	defer l.mu.Unlock()
	c.Int(int64(len(l.entries)))
}

// Reset is SLOWLOG RESET.
func (l *SlowLog) Reset(c *command.Call) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.entries = nil
	c.OK()
}
