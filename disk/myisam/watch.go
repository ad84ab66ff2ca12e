package myisam

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"

	"github.com/pandabeardb/panda/disk"
)

// A watcher is notified of each row that is added to a table or removed from it.
type watcher struct {
	owner  *table
	cursor *cursor // splits records into columns
	notify func(position int64, row *disk.Row, added bool)
	before [][]byte // scratch space for the values of a row before an update
}

// split returns the watched columns of a record. They are valid until the next call.
func (w *watcher) split(r *record) *disk.Row {
	w.cursor.blobs = r.blobs
	return w.cursor.fill(r.row)
}

// Watch calls `notify` for every existing row, and then for each row that is added or removed, until the table is
// closed. An update that changes the text of one of the columns counts as both. Package sql uses Watch to maintain its
// FULLTEXT indexes. `notify` runs under the table's lock.
func (t *table) Watch(columns []bool, notify func(position int64, row *disk.Row, added bool)) error {
	s := t.store
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.failed != nil {
		return s.failed
	}
	c := t.newCursor(&disk.Scan{Columns: columns}, windowScan)
	c.window.size = s.header.State.DataBytes
	for {
		row, err := c.Next()
		if err != nil {
			return err
		}
		if row == nil {
			break
		}
		notify(c.at, row, true)
	}
	s.watchers = append(s.watchers, watcher{t, t.newCursor(&disk.Scan{Columns: columns}, chunkLookup), notify, make([][]byte, len(t.table.Columns))})
	return nil
}

// Watch is not supported on a past view of a table.
func (p *past) Watch([]bool, func(int64, *disk.Row, bool)) error { return errors.ErrUnsupported }

func (s *store) notifyWatchers(position int64, r *record, added bool) {
	for _, w := range s.watchers {
		w.notify(position, w.split(r), added)
	}
}

// notifyOfUpdate notifies the watchers whose columns have changed.
func (s *store) notifyOfUpdate(position int64, old, r *record) {
	for _, w := range s.watchers {
		if copy(w.before, w.split(old).Values); !slices.EqualFunc(w.before, w.split(r).Values, bytes.Equal) {
			w.notify(position, w.split(old), false)
			w.notify(position, w.split(r), true)
		}
	}
}

func (s *store) dropWatchers(of *table) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.watchers = slices.DeleteFunc(s.watchers, func(w watcher) bool { return w.owner == of })
}

// A positionCursor reads the rows at some positions of the data file.
type positionCursor struct {
	*changingCursor
	find      func() (positions []int64, ok bool)
	positions []int64
	searched  bool
	found     int64 // positions that all searches have returned
	last      int64 // the position of the row returned last
}

// ScanPositions reads the rows at the positions that the callback `find` returns, in ascending order. `find` runs under
// the table's lock, and is called again whenever rows have been changed or deleted. If it fails, or a scan is cheaper,
// all remaining rows are read.
func (t *table) ScanPositions(columns []bool, find func() (positions []int64, ok bool)) (disk.Cursor, error) {
	c, err := t.scan(&disk.Scan{Index: -1, Columns: columns})
	if err != nil {
		return nil, err
	}
	c.window.chunk = chunkLookup
	return &positionCursor{changingCursor: c, find: find, last: -1}, nil
}

// ScanPositions omits the rows that were added after the view was created.
func (p *past) ScanPositions(columns []bool, find func() (positions []int64, ok bool)) (disk.Cursor, error) {
	c, err := p.table.ScanPositions(columns, find)
	if err == nil {
		c.(*positionCursor).end = p.end
	}
	return c, err
}

// Next returns the next row.
func (c *positionCursor) Next() (*disk.Row, error) {
	if c.find != nil {
		if row, err := c.nextFound(); c.find != nil {
			return row, err
		}
	}
	for {
		if row, err := c.changingCursor.Next(); row == nil || c.at > c.last {
			return row, err
		}
	}
}

// searchesPerScan is how many searches that find every row cost about as much as a scan. A statement that changes rows
// while it reads would search again for each of them.
const searchesPerScan = 16

// nextFound returns the row at the next position. It clears c.find if the callback fails or is called too often.
func (c *positionCursor) nextFound() (*disk.Row, error) {
	s := c.store
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.failed != nil {
		return nil, s.failed
	}
	if !c.searched || c.rewrites != s.rewrites {
		positions, ok := c.find()
		if c.found += int64(len(positions)); !ok || c.searched && c.found > searchesPerScan*s.header.State.Records {
			c.find = nil
			return nil, nil
		}
		at, _ := slices.BinarySearch(positions, c.last+1)
		c.positions, c.searched, c.rewrites, c.window.size = positions[at:], true, s.rewrites, s.header.State.DataBytes
		c.window.discard()
	}
	if len(c.positions) == 0 || c.positions[0] >= c.end {
		return nil, nil
	}
	c.last, c.positions = c.positions[0], c.positions[1:]
	row, err := c.rowAt(c.last)
	if err != nil {
		return nil, err
	}
	binary.BigEndian.PutUint64(c.id[:], uint64(c.last))
	row.ID = c.id[:]
	return row, nil
}
