package querylog

import (
	"errors"
	"fmt"
	"strings"
	"sync"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// waitingBytesMax limits the INSERTs that wait for a lock to some 20,000 short ones, which take seconds to store.
const waitingBytesMax = 8 << 20

// ErrLocked means that a log table cannot be written for now, as during FLUSH TABLES WITH READ LOCK.
var ErrLocked = errors.New("the log tables are locked")

var errClosed = errors.New("the log is closed")

// A tableQueue holds the INSERTs of both logs that have met a lock, and those behind them. While it is not empty, only
// the goroutine in drain calls Store.
type tableQueue struct {
	mu       sync.Mutex
	waiting  []string
	bytes    int
	locked   bool // the last attempt returned ErrLocked
	closed   bool
	progress sync.Cond // drain has finished an attempt
	draining sync.WaitGroup
}

// store inserts an entry, or queues it. At the queue's limit, it waits for room unless the tables are locked.
func (l *Log) store(format string, args ...any) {
	q, statement := &l.tables, fmt.Sprintf(format, args...)
	q.mu.Lock()
	defer q.mu.Unlock()
	for q.bytes > waitingBytesMax && !q.locked {
		q.progress.Wait()
	}
	switch {
	case q.closed:
		l.fail(errClosed)
		return
	case q.locked && q.bytes+len(statement) > waitingBytesMax:
		l.fail(ErrLocked)
		return
	case len(q.waiting) == 0:
		if q.locked = l.attempt(statement); !q.locked {
			return
		}
		q.draining.Go(l.drain)
	}
	q.waiting, q.bytes = append(q.waiting, statement), q.bytes+len(statement)
}

// attempt runs an INSERT, and reports whether it must be repeated.
func (l *Log) attempt(statement string) (locked bool) {
	err := l.Store(statement)
	if locked = errors.Is(err, ErrLocked); err != nil && !locked {
		l.fail(err)
	}
	return locked
}

// drain stores the waiting entries. It releases the queue's mutex for each attempt, so that clients need not wait.
func (l *Log) drain() {
	q := &l.tables
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.progress.L == nil {
		q.progress.L = &q.mu
	}
	for len(q.waiting) > 0 {
		first, isLastAttempt := q.waiting[0], q.closed
		q.mu.Unlock()
		locked := l.attempt(first)
		q.mu.Lock()
		if q.locked = locked; !locked {
			q.waiting[0] = ""
			q.waiting, q.bytes = q.waiting[1:], q.bytes-len(first)
		} else if isLastAttempt { // each further entry would delay the shutdown
			for range q.waiting {
				l.fail(ErrLocked)
			}
			q.waiting, q.bytes = nil, 0
		}
		q.progress.Broadcast()
	}
}

// closeTables gives the waiting entries a last attempt, and refuses further ones.
func (l *Log) closeTables() {
	l.tables.mu.Lock()
	l.tables.closed = true
	l.tables.mu.Unlock()
	l.tables.draining.Wait()
}

// literal returns a string literal that means the same in every sql_mode. The log tables have utf8mb3 columns, so
// invalid bytes and those of 4-byte characters are written as \xFF.
func literal(text, charset string) string {
	if charset == "binary" || strings.HasPrefix(charset, "utf8") {
		charset = "utf8"
	}
	info, _ := collation.Lookup(collation.DefaultOf(charset))
	characters := collation.CharsetOf(info.ID)
	valid := make([]byte, 0, len(text))
	for rest := []byte(text); len(rest) > 0; {
		if c := values.NextCharacter(rest, characters, info); info.CharMax == 1 || len(c) <= 3 && characters.Formed(c) {
			valid, rest = append(valid, c...), rest[len(c):]
		} else {
			valid, rest = fmt.Appendf(valid, `\x%02X`, rest[0]), rest[1:]
		}
	}
	return fmt.Sprintf("_%s X'%X'", charset, valid)
}
