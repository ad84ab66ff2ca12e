package myisam

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/pandabeardb/panda/disk"
)

// A table is a MyISAM table that is open for writing. Reads go through the embedded type `rows`, using the files and
// the header of the table's store.
type table struct {
	rows
	store   *store
	counter int // the AUTO_INCREMENT column, if a key begins with it; -1: none
}

// change returns a writable table, which takes over the caller's reference to the store s. On failure it releases the
// reference.
func (r *rows) change(s *store) (disk.OpenTable, error) {
	r.header, r.data, r.index = s.header, s.data, s.index
	if err := r.match(); err != nil {
		return nil, errors.Join(fmt.Errorf("%s.MYI: %w", s.path, err), s.release())
	}
	t := &table{rows: *r, store: s, counter: -1}
	for _, x := range r.table.Indexes {
		if c := x.Parts[0].Column; x.Ordered() && r.table.Columns[c].Check == disk.CheckAutoIncrement {
			t.counter = c
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	r.locateBlobSegments(s.header)
	return t, nil
}

// locateBlobSegments sets, for each key segment of h on a BLOB column, the position of the BLOB's value in a record.
func (r *rows) locateBlobSegments(h *Header) {
	for i := range h.Keys {
		for j := range h.Keys[i].Segments {
			segment := &h.Keys[i].Segments[j]
			at := slices.IndexFunc(r.table.Columns, func(c disk.Column) bool { return c.Offset == segment.Start && c.Type.IsBlob() })
			if at >= 0 && segment.Flags&segmentBlob != 0 {
				segment.blob = r.blobs[at]
			}
		}
	}
}

// Close releases the table.
func (t *table) Close() error {
	t.store.dropWatchers(t)
	return t.store.release()
}

var _ disk.Discardable = (*table)(nil)

func (t *table) ExpectRemoval() {
	t.store.mu.Lock()
	defer t.store.mu.Unlock()
	t.store.obsolete = true
}

var _ disk.ChangeCounter = (*table)(nil)

func (t *table) Changes() (count uint64, settled bool) {
	t.store.mu.RLock()
	defer t.store.mu.RUnlock()
	return t.store.changes, t.store.failed == nil && t.store.appendsFrom == nil
}

func (t *table) IsKeyDisabled(index int) bool {
	t.store.mu.RLock()
	defer t.store.mu.RUnlock()
	return t.rows.IsKeyDisabled(index)
}

func (t *table) Count() int64 {
	t.store.mu.RLock()
	defer t.store.mu.RUnlock()
	return t.header.State.Records
}

func (t *table) Bytes() int64 {
	t.store.mu.RLock()
	defer t.store.mu.RUnlock()
	return t.header.State.DataBytes
}

// AppendsAtEnd reports whether the data file has no free space that a new row would reuse.
func (t *table) AppendsAtEnd() bool {
	t.store.mu.RLock()
	defer t.store.mu.RUnlock()
	return t.header.State.DeletedFirst < 0
}

// An extent is the length of the data file and its number of rows.
type extent struct{ end, count int64 }

// The type `past` is a view of a table without the rows that were added later.
type past struct {
	*table
	extent
}

func (t *table) BeginAppend() (ok bool) {
	t.store.mu.Lock()
	defer t.store.mu.Unlock()
	if ok = t.header.State.DeletedFirst < 0; ok {
		t.store.appendsFrom = &extent{t.header.State.DataBytes, t.header.State.Records}
	}
	return ok
}

func (t *table) EndAppend() {
	t.store.mu.Lock()
	defer t.store.mu.Unlock()
	t.store.appendsFrom = nil
}

func (t *table) CurrentRows() disk.OpenTable {
	t.store.mu.RLock()
	defer t.store.mu.RUnlock()
	if before := t.store.appendsFrom; before != nil {
		return &past{t, *before}
	}
	return &past{t, extent{t.header.State.DataBytes, t.header.State.Records}}
}

func (p *past) Count() int64 { return p.count }

func (p *past) Scan(s *disk.Scan) (disk.Cursor, error) {
	c, err := p.table.scan(s)
	if err == nil {
		c.end, c.past = p.end, true
	}
	return c, err
}

func (t *table) Details() (*disk.Details, error) {
	t.store.mu.RLock()
	defer t.store.mu.RUnlock()
	return t.rows.Details()
}

// Reserve returns the next AUTO_INCREMENT value. The counter advances only when a row is stored, so a failed insert
// uses up no value.
func (t *table) Reserve(_ int, offset, step uint64) (uint64, error) {
	t.store.mu.RLock()
	defer t.store.mu.RUnlock()
	return disk.NextAutoIncrement(t.header.State.AutoIncrement, offset, step), nil
}

// ReserveWithin is Reserve for a column that is not the first of its key. It numbers the rows that share the values of
// the preceding columns.
func (t *table) ReserveWithin(values [][]byte, offset, step uint64) (number uint64, ok bool, err error) {
	if t.counter >= 0 {
		return 0, false, nil
	}
	t.store.mu.RLock()
	defer t.store.mu.RUnlock()
	for i, x := range t.table.Indexes {
		at := slices.IndexFunc(x.Parts, func(p disk.KeyPart) bool { return t.table.Columns[p.Column].Check == disk.CheckAutoIncrement })
		if at <= 0 || t.store.trees[i] == nil {
			continue
		}
		w := newKeyWay(t.store.trees[i], t.table, &disk.Scan{})
		for j, part := range x.Parts[:at] {
			w.low = append(w.low, w.tree.key.Segments[j].toKey(fillUp(&t.table.Columns[part.Column], values[part.Column]), &t.table.Columns[part.Column]))
		}
		last, err := w.tree.last(func(key []byte) bool { return w.tree.bound(key, w.low) <= 0 })
		if err != nil {
			return 0, false, err
		}
		if last != nil && w.tree.bound(last, w.low) == 0 {
			var value []byte
			for j := range at + 1 {
				value, last, _ = w.tree.key.Segments[j].take(last)
			}
			value = slices.Clone(value)
			slices.Reverse(value) // a key is big-endian
			number = t.table.Columns[x.Parts[at].Column].CounterValue(value, disk.FormRow)
		}
		return disk.NextAutoIncrement(number, offset, step), true, nil
	}
	return 0, false, nil
}

// AdvancePast does nothing, because storing a row advances the counter.
func (t *table) AdvancePast(uint64) {}

// A changingCursor scans a table that may change during the scan. It does not return rows that are appended after the
// table's initial end.
type changingCursor struct {
	cursor
	store    *store
	changes  uint64 // the store's change count when the cursor last moved
	rewrites uint64
	end      int64
	past     bool    // index scans also skip the rows after the table's initial end
	keys     *keyWay // nil: rows are read in file order
	covered  bool    // the key has all wanted columns
	id       [8]byte
}

// chunkLookup is the read size for point lookups, and for scans whose buffer would be invalidated.
const chunkLookup = 1 << 12

// Scan opens a cursor.
func (t *table) Scan(s *disk.Scan) (disk.Cursor, error) { return t.scan(s) }

func (t *table) scan(s *disk.Scan) (*changingCursor, error) {
	t.store.mu.RLock()
	defer t.store.mu.RUnlock()
	chunk := windowScan
	if s.Index >= 0 {
		chunk = chunkLookup
	}
	c := &changingCursor{cursor: *t.newCursor(s, chunk), store: t.store, changes: t.store.changes, rewrites: t.store.rewrites, end: t.header.State.DataBytes}
	c.window.size = c.end
	if s.Index < 0 {
		if len(s.FromID) == len(c.id) { // a block still begins at that offset
			c.offset = int64(binary.BigEndian.Uint64(s.FromID))
		}
		return c, nil
	}
	x := t.store.trees[s.Index]
	if x == nil {
		return nil, t.unreadableKey(s.Index)
	}
	c.keys, c.covered = newKeyWay(x, t.table, s), x.covers(t.table, s.Columns)
	return c, nil
}

// Next returns the next row.
func (c *changingCursor) Next() (*disk.Row, error) {
	c.store.mu.RLock()
	defer c.store.mu.RUnlock()
	if c.store.failed != nil { // a row may be torn, or a key incomplete
		return nil, c.store.failed
	}
	if c.changes != c.store.changes {
		c.changes, c.window.size = c.store.changes, c.store.header.State.DataBytes
		if c.keys != nil {
			c.keys.page = nil
		}
	}
	if c.rewrites != c.store.rewrites {
		c.rewrites, c.window.chunk = c.store.rewrites, chunkLookup
		c.window.discard()
	}
	var row *disk.Row
	var err error
	if c.keys != nil {
		for again := true; again; again = c.past && c.at >= c.end {
			pointer, failed := c.keys.next()
			if failed != nil || pointer == nil {
				return nil, failed
			}
			c.at = c.store.rowAt(pointer)
		}
		if c.covered {
			row = c.fillFromKey(c.keys.last)
		} else {
			row, err = c.rowAt(c.at)
		}
	} else if c.offset < c.end {
		row, err = c.cursor.Next()
	}
	if row == nil || err != nil {
		return nil, err
	}
	binary.BigEndian.PutUint64(c.id[:], uint64(c.at))
	row.ID = c.id[:]
	return row, nil
}

// A keyWay iterates over the keys between two bounds.
type keyWay struct {
	tree     *tree
	low      [][]byte
	lowOpen  bool
	high     [][]byte
	highOpen bool
	reverse  bool
	last     []byte // the key that was returned last
	page     *node  // its page, unless the tree has changed
	at       int
	done     bool
}

func newKeyWay(x *tree, t *disk.Table, s *disk.Scan) *keyWay {
	w := &keyWay{tree: x, lowOpen: s.LowOpen, highOpen: s.HighOpen, reverse: s.Reverse}
	for i, part := range t.Indexes[x.number].Parts {
		if i < len(s.Low) {
			w.low = append(w.low, x.key.Segments[i].toKey(s.Low[i], &t.Columns[part.Column]))
		}
		if i < len(s.High) {
			w.high = append(w.high, x.key.Segments[i].toKey(s.High[i], &t.Columns[part.Column]))
		}
	}
	return w
}

// next returns the row pointer of the next key, or nil at the end.
func (w *keyWay) next() (pointer []byte, err error) {
	if w.done {
		return nil, nil
	}
	if w.reverse {
		return w.previous()
	}
	onPage := w.page != nil && w.page.children == nil && w.at+1 < len(w.page.ends)
	if !onPage {
		err = w.tree.trimForReading()
	}
	switch {
	case err != nil:
	case onPage:
		w.at++
	case w.last != nil:
		w.page, w.at, err = w.tree.first(func(key []byte) bool { return w.tree.order(key, w.last) <= 0 })
	default:
		w.page, w.at, err = w.tree.first(func(key []byte) bool {
			d := w.tree.bound(key, w.low)
			return d < 0 || d == 0 && w.lowOpen && len(w.low) > 0
		})
	}
	if err != nil || w.page == nil {
		w.done = true
		return nil, err
	}
	key := w.page.key(w.at)
	if len(w.high) > 0 {
		if d := w.tree.bound(key, w.high); d > 0 || d == 0 && w.highOpen {
			w.done = true
			return nil, nil
		}
	}
	w.last = append(w.last[:0], key...)
	return w.last[len(w.last)-w.tree.store.header.Base.PointerBytes:], nil
}

// bound compares a key with a bound on its leading columns.
func (t *tree) bound(key []byte, bound [][]byte) int {
	for i, want := range bound {
		have, rest, _ := t.key.Segments[i].take(key)
		key = rest
		switch {
		case have == nil && want == nil:
			continue
		case have == nil:
			return -1
		case want == nil:
			return 1
		}
		if d := t.compare[i](have, want); d != 0 {
			return d
		}
	}
	return 0
}
