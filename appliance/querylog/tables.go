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

// A tableQueue holds the INSERTs of both logs. It is empty unless the tables are locked.
type tableQueue struct {
	mu      sync.Mutex
	waiting []string
	bytes   int
	locked  bool // a goroutine retries the first INSERT, and only that goroutine calls Store
	closed  bool
	retries sync.WaitGroup
}

// store inserts an entry, or queues it if the tables are locked.
func (l *Log) store(format string, args ...any) {
	q, statement := &l.tables, fmt.Sprintf(format, args...)
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.locked && q.bytes+len(statement) > waitingBytesMax {
		l.fail(ErrLocked)
		return
	}
	q.waiting, q.bytes = append(q.waiting, statement), q.bytes+len(statement)
	l.flush()
}

// flush stores the waiting entries until it meets a lock. The caller holds the queue's mutex.
func (l *Log) flush() {
	for q := &l.tables; len(q.waiting) > 0 && !q.locked; {
		l.settle(l.Store(q.waiting[0]))
	}
}

// settle handles the result of storing the first entry. The caller holds the queue's mutex.
func (l *Log) settle(err error) {
	q := &l.tables
	first := q.waiting[0]
	switch q.locked = errors.Is(err, ErrLocked) && !q.closed; {
	case q.locked:
		q.retries.Go(func() {
			err := l.Store(first)
			q.mu.Lock()
			defer q.mu.Unlock()
			l.settle(err)
			l.flush()
		})
		return
	case errors.Is(err, ErrLocked): // each further entry would delay the shutdown
		for range q.waiting {
			l.fail(err)
		}
		q.waiting, q.bytes = nil, 0
		return
	case err != nil:
		l.fail(err)
	}
	q.waiting[0] = ""
	q.waiting, q.bytes = q.waiting[1:], q.bytes-len(first)
}

// closeTables gives the waiting entries a last attempt.
func (l *Log) closeTables() {
	l.tables.mu.Lock()
	l.tables.closed = true
	l.tables.mu.Unlock()
	l.tables.retries.Wait()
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
