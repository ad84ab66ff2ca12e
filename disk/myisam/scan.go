package myisam

import (
	"github.com/pandabeardb/panda/disk"
)

// A keyCursor reads rows in the order of a key.
type keyCursor struct {
	cursor
	keys      keyReader
	compare   []comparer
	low, high [][]byte
	highOpen  bool
	levels    []keyPage // the path from the root to the current page
	depth     int
	pages     int64
	done      bool
}

// scanKey opens a cursor that reads in the order of a key.
func (r *rows) scanKey(s *disk.Scan) (disk.Cursor, error) {
	h := r.header
	if s.Index >= len(h.Keys) || h.Keys[s.Index].Algorithm > 1 || h.State.KeyMap>>s.Index&1 == 0 || h.overfilled {
		return nil, r.unreadableKey(s.Index)
	}
	key := &h.Keys[s.Index]
	c := &keyCursor{cursor: *r.newCursor(s, windowLookup), highOpen: s.HighOpen}
	c.keys = keyReader{header: h, key: key, window: window{file: r.index, name: r.table.Path + ".MYI", size: r.indexSize, chunk: windowLookup}}
	parts := r.table.Indexes[s.Index].Parts
	for i := range key.Segments {
		segment := &key.Segments[i]
		c.compare = append(c.compare, segment.comparer())
		if i >= len(parts) {
			break
		}
		column := &r.table.Columns[parts[i].Column]
		if i < len(s.Low) {
			c.low = append(c.low, segment.toKey(s.Low[i], column))
		}
		if i < len(s.High) {
			c.high = append(c.high, segment.toKey(s.High[i], column))
		}
	}
	if root := h.State.Roots[s.Index]; root >= 0 {
		return c, c.seek(root, s.LowOpen)
	}
	c.done = true
	return c, nil
}

// seek descends from a page to the first key that is not before `low`.
func (c *keyCursor) seek(offset int64, open bool) error {
	for {
		if c.depth == keyLevelsMax {
			return c.keys.fail(offset)
		}
		if c.pages++; c.pages*keyBlockUnit > c.keys.window.size {
			return c.keys.fail(offset) // the tree has a cycle
		}
		if len(c.levels) == c.depth {
			c.levels = append(c.levels, keyPage{})
		}
		p := &c.levels[c.depth]
		if err := c.keys.read(p, offset); err != nil {
			return err
		}
		c.depth++
		for p.at < len(p.entries) && len(c.low) > 0 {
			e := &p.entries[p.at]
			d, err := c.order(p.text[e.start:e.end], c.low, offset)
			if err != nil {
				return err
			}
			if d > 0 || d == 0 && !open {
				break
			}
			p.at++
		}
		next := p.first
		if p.at > 0 {
			next = p.entries[p.at-1].child
		}
		if next == 0 {
			return nil
		}
		offset = next
	}
}

// order compares a key with a bound on its leading columns.
func (c *keyCursor) order(key []byte, bound [][]byte, page int64) (int, error) {
	for i, want := range bound {
		have, rest, ok := c.keys.key.Segments[i].take(key)
		if !ok {
			return 0, c.keys.fail(page)
		}
		key = rest
		switch {
		case have == nil && want == nil:
			continue
		case have == nil:
			return -1, nil
		case want == nil:
			return 1, nil
		}
		if d := c.compare[i](have, want); d != 0 {
			return d, nil
		}
	}
	return 0, nil
}

// Next returns the row of the next key.
func (c *keyCursor) Next() (*disk.Row, error) {
	for !c.done && c.depth > 0 {
		p := &c.levels[c.depth-1]
		if p.at == len(p.entries) {
			c.depth--
			continue
		}
		e := p.entries[p.at]
		p.at++
		if len(c.high) > 0 {
			if d, err := c.order(p.text[e.start:e.end], c.high, 0); err != nil || d > 0 || d == 0 && c.highOpen {
				c.done = true
				return nil, err
			}
		}
		if e.child != 0 {
			c.low = nil
			if err := c.seek(e.child, false); err != nil {
				c.done = true
				return nil, err
			}
		}
		return c.rowAt(e.row)
	}
	return nil, nil
}
