package myisam

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
)

// A Check describes the contents of a table's files.
type Check struct {
	Header    *Header
	Rows      int64
	Free      int64 // blocks of deleted rows
	FreeBytes int64
	Parts     int64 // continuation blocks of rows that have grown
	Keys      []KeyCheck
}

// A KeyCheck describes the tree of one index.
type KeyCheck struct {
	Name              string
	Keys, Pages, Used int64 // Used is in bytes
	Levels            int
	Skipped           bool // the index is not a B-tree
}

// Check reads all of a table's files, and calls `damaged` for each fault.
func (e *Engine) Check(t *disk.Table, damaged func(error)) (*Check, error) {
	all := &Engine{disk: e.disk, damaged: damaged}
	opened, err := all.Open(t)
	if err != nil {
		return nil, err
	}
	r := opened.(*rows)
	defer r.Close()
	if r.index == nil {
		return nil, r.noIndex()
	}
	if !r.header.keysFit(t) {
		return nil, fmt.Errorf("%s.MYI: %w: its keys do not fit the table's definition", t.Path, ErrDamaged)
	}
	c := &Check{Header: r.header}
	if s := &r.header.State; s.OpenCount > 0 || s.Changed&2 != 0 {
		damaged(fmt.Errorf("%s.MYI: %w", t.Path, ErrOpen))
	}
	if err := r.header.checkPointers(t.Path); err != nil {
		damaged(err)
	}
	if r.size < r.header.State.DataBytes {
		damaged(&PlaceError{r.name, r.size, ErrShort})
	}
	if err := e.verifyDigest(t.Path, r.header); errors.Is(err, ErrMismatch) { // checkRows reports any unreadable data
		damaged(err)
	}
	if err := r.checkRows(c); err != nil {
		return nil, err
	}
	for i := range r.header.Keys {
		c.Keys = append(c.Keys, r.checkKey(i, c.Rows, damaged, func([]byte, int64) {}))
	}
	return c, nil
}

// keysFit reports whether each key matches one of the table's indexes and is within the row.
func (h *Header) keysFit(t *disk.Table) bool {
	outside := func(s Segment) bool { return s.Start > h.Base.RowBytes || s.NullAt > h.Base.RowBytes }
	return len(h.Keys) <= len(t.Indexes) && len(h.Keys) == len(h.State.Roots) &&
		!slices.ContainsFunc(h.Keys, func(k Key) bool { return k.Algorithm <= 1 && slices.ContainsFunc(k.Segments, outside) })
}

// checkRows counts rows and blocks, and sums the rows' checksums.
func (r *rows) checkRows(c *Check) error {
	cursor := r.newCursor(&disk.Scan{}, windowScan)
	h, sum := r.header, uint32(0)
	static := h.Options&(optionPacked|optionCompress) == 0
	for {
		row, err := cursor.Next()
		if err != nil {
			return err
		}
		if row == nil {
			break
		}
		c.Rows++
		if h.Options&optionChecksum == 0 {
			continue
		}
		if static {
			start := cursor.offset - int64(h.Base.PackedBytes)
			data, err := cursor.window.at(start, h.Base.RowBytes)
			if err != nil {
				return err
			}
			sum += h.checksum(data, cursor.blobs)
		} else {
			sum += h.checksum(cursor.server, cursor.blobs)
		}
	}
	switch {
	case static:
		c.Free = r.size/int64(h.Base.PackedBytes) - c.Rows
		c.FreeBytes = c.Free * int64(h.Base.PackedBytes)
	case r.packing == nil:
		r.countPlaces(c)
	}
	if c.Rows != h.State.Records {
		r.engine.damaged(fmt.Errorf("%s: %w: it has %d rows, and the index file says %d", r.name, ErrDamaged, c.Rows, h.State.Records))
	}
	if h.Options&optionChecksum != 0 && r.packing == nil && uint64(sum) != h.State.Checksum {
		r.engine.damaged(fmt.Errorf("%s: %w: the rows' checksum is %d, and the index file says %d", r.name, ErrDamaged, sum, h.State.Checksum))
	}
	return nil
}

// countPlaces counts the free and continuation blocks of a file of dynamic rows, up to the first damage.
func (r *rows) countPlaces(c *Check) {
	w := window{file: r.data, name: r.name, size: r.size, chunk: windowScan}
	for at := int64(0); at < r.size; {
		b, err := readBlock(&w, at)
		if err != nil {
			return
		}
		switch {
		case b.deleted:
			c.Free++
			c.FreeBytes += b.end - at
		case !b.first:
			c.Parts++
		}
		at = b.end
	}
}

// A keyWalk traverses a whole tree.
type keyWalk struct {
	*KeyCheck
	reader  keyReader
	compare []comparer
	ordered bool // compare is known to match MySQL's order
	last    []byte
	damaged func(error)
	visit   func(key []byte, row int64)
	pages   int64 // the most pages that the file can hold
}

func (r *rows) checkKey(i int, count int64, damaged func(error), visit func(key []byte, row int64)) KeyCheck {
	key := &r.header.Keys[i]
	c := KeyCheck{Name: r.table.Indexes[i].Name}
	if key.Algorithm > 1 || r.header.State.KeyMap>>i&1 == 0 || key.Flags&disk.IndexFulltext != 0 {
		c.Skipped = true
		return c
	}
	w := keyWalk{KeyCheck: &c, damaged: damaged, visit: visit, pages: r.indexSize / keyBlockUnit}
	w.reader = keyReader{header: r.header, key: key, window: window{file: r.index, name: r.table.Path + ".MYI", size: r.indexSize, chunk: windowLookup}}
	w.ordered = !slices.ContainsFunc(key.Segments, func(s Segment) bool {
		return s.text() && s.Collation != collation.Binary && !collation.Proved(s.Collation)
	})
	for j := range key.Segments {
		w.compare = append(w.compare, key.Segments[j].comparer())
	}
	if root := r.header.State.Roots[i]; root >= 0 {
		w.walk(root, 1)
	}
	if c.Keys != count {
		damaged(fmt.Errorf("%s.MYI: key %s: %w: it has %d keys, but the table has %d rows", r.table.Path, c.Name, ErrDamaged, c.Keys, count))
	}
	return c
}

func (w *keyWalk) walk(offset int64, level int) {
	var p keyPage
	err := w.reader.read(&p, offset)
	if w.Pages++; err == nil && (w.Pages > w.pages || level > keyLevelsMax) {
		err = w.reader.fail(offset)
	}
	if err != nil {
		w.damaged(fmt.Errorf("key %s: %w", w.Name, err))
		return
	}
	w.Levels = max(w.Levels, level)
	w.Used += int64(p.bytes)
	if p.first != 0 {
		w.walk(p.first, level+1)
	}
	for _, e := range p.entries {
		key := p.text[e.start:e.end]
		if w.Keys > 0 && w.ordered && w.before(key) {
			w.damaged(fmt.Errorf("key %s: %w: its keys are not in order", w.Name, w.reader.fail(offset)))
		}
		w.last = append(w.last[:0], key...)
		w.Keys++
		w.visit(key, e.row)
		if e.child != 0 {
			w.walk(e.child, level+1)
		}
	}
}

// The method `before` reports whether a key sorts before the previous one.
func (w *keyWalk) before(key []byte) bool {
	last := w.last
	for i := range w.reader.key.Segments {
		s := &w.reader.key.Segments[i]
		a, rest, ok := s.take(last)
		b, after, ok2 := s.take(key)
		if !ok || !ok2 {
			return true
		}
		last, key = rest, after
		switch {
		case bytes.Equal(a, b) && (a == nil) == (b == nil):
			continue
		case a == nil || b == nil:
			return b == nil
		}
		if d := w.compare[i](a, b); d != 0 {
			return d > 0
		}
	}
	return false
}
