package innodb

import (
	"errors"
	"sync"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/extsort"
	"github.com/pandabeardb/panda/disk/innodb/mvcc"
)

// A ChangeLog collects the primary keys of the rows that change while ALTER TABLE copies a table. Like the log of an
// IndexBuild, it has a key whether or not the change commits, and its reader looks up the committed row.
type ChangeLog struct {
	state   *tableState
	options disk.TransactionOptions
	guard   *Transaction // holds the lock of Freeze, or is nil

	mu     sync.Mutex
	keys   *extsort.Sorter // nil: closed
	failed error           // fails the copy, not the writer
}

// BeginChangeLog starts the log of a table that is clustered by whole columns. The caller must wait for the
// transactions that changed the table earlier, and must call Close.
func BeginChangeLog(opened disk.OpenTable, o disk.TransactionOptions) (*ChangeLog, error) {
	r, ok := opened.(*openTable)
	if !ok || r.engine.store == nil {
		return nil, disk.ErrReadOnly
	}
	if err := r.canWrite(); err != nil {
		return nil, err
	}
	l := &ChangeLog{state: r.engine.stateOf(r), options: o, keys: r.engine.newSorter(r.table, r.clustered, changeLogBytes)}
	l.state.changeLog.Store(l)
	return l, nil
}

func (l *ChangeLog) addRow(values [][]byte) {
	if values != nil {
		l.Add(l.state.clustered.keyOf(l.state.table, &rowImage{values: values}))
	}
}

// Add adds a key for the next call of Drain.
func (l *ChangeLog) Add(key [][]byte) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.keys != nil && l.failed == nil {
		l.failed = l.keys.Add(key)
	}
}

func (l *ChangeLog) begin(level disk.Isolation) (*Transaction, error) {
	o := l.options
	o.Isolation = level
	return l.state.engine.Begin(o)
}

// Snapshot returns the committed rows, without locking them.
func (l *ChangeLog) Snapshot() (disk.Cursor, error) {
	t, err := l.begin(disk.RepeatableRead)
	if err != nil {
		return nil, err
	}
	c, err := t.Scan(l.state.openTable, &disk.Scan{Index: -1}, disk.LockNone)
	if err != nil {
		return nil, errors.Join(err, t.Rollback())
	}
	return snapshotCursor{c, t}, nil
}

// A snapshotCursor owns its transaction.
type snapshotCursor struct {
	disk.Cursor
	t *Transaction
}

func (c snapshotCursor) Next() (*disk.Row, error) {
	if err := checkKilled(&c.t.Options); err != nil {
		return nil, err
	}
	return c.Cursor.Next()
}

func (c snapshotCursor) Close() {
	c.Cursor.Close()
	c.t.Rollback()
}

// Drain removes the keys from the log, and calls `do` with each and its committed row, which is nil if there is none.
// Before Freeze, the key of a locked row stays in the log. The result is the number of calls.
func (l *ChangeLog) Drain(do func(key [][]byte, row *disk.Row) error) (calls int, err error) {
	ts := l.state
	l.mu.Lock()
	keys := l.keys
	l.keys, err = ts.engine.newSorter(ts.table, ts.clustered, changeLogBytes), l.failed
	l.mu.Unlock()
	defer keys.Close()
	if err != nil {
		return 0, err
	}
	err = keyedIndex{ts.clustered, ts.table, ts.indexStates[0].number}.eachSorted(keys, &l.options, func(key [][]byte, duplicate bool) error {
		if duplicate {
			return nil
		}
		key = mvcc.Clone(key) // locks keep it
		switch row, err := l.committedRow(key); err {
		case nil:
			calls++
			return do(key, row)
		case disk.ErrRowLocked:
			l.Add(key)
			return nil
		default:
			return err
		}
	})
	return calls, err
}

func (l *ChangeLog) committedRow(key [][]byte) (*disk.Row, error) {
	t, err := l.begin(disk.ReadCommitted)
	if err != nil {
		return nil, err
	}
	defer t.Rollback()
	s := &disk.Scan{Index: -1, Low: key, High: key}
	if l.guard == nil {
		s.Wait = disk.NoWait
	}
	c, err := t.Scan(l.state.openTable, s, disk.LockShared)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	row, err := c.Next()
	if row == nil {
		return nil, err
	}
	return row.Clone(nil), nil
}

// Freeze keeps cascades out of the table until Close. The caller has excluded all other changes.
func (l *ChangeLog) Freeze() (err error) {
	if l.guard, err = l.begin(disk.ReadCommitted); err != nil {
		return err
	}
	return l.guard.LockTable(l.state.openTable, false)
}

// Close ends the log.
func (l *ChangeLog) Close() {
	if l.state.changeLog.Store(nil); l.guard != nil {
		l.guard.Rollback()
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.keys.Close()
	l.keys = nil
}
