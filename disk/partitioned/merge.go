package partitioned

import (
	"bytes"
	"cmp"
	"container/heap"
	"math"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
)

// A mergeCursor reads the same index of several tables and returns their rows in index order. It is not a
// disk.RowUnlocker: a part can release only the transaction's latest locks, and the other parts have read ahead.
type mergeCursor struct {
	cursors []disk.Cursor // in the order of their parts
	heads   []mergeHead   // a heap of the cursors that have a row
	order   []keyPart
	reverse bool
	started bool
}

// A mergeHead is the next row of one part.
type mergeHead struct {
	part   int
	cursor disk.Cursor
	row    *disk.Row
}

type keyPart struct {
	column  int
	compare func(a, b []byte) int
}

func (t *Table) newMergeCursor(scan *disk.Scan, parts []int, open openFunc) (disk.Cursor, error) {
	m := &mergeCursor{reverse: scan.Reverse}
	one := *scan
	one.Columns = slices.Clone(scan.Columns)
	for _, p := range t.entryOrder(scan.Index) {
		m.order = append(m.order, keyPart{p.Column, keyPartComparer(&t.table.Columns[p.Column], &p, t.Form())})
		if one.Columns != nil {
			one.Columns[p.Column] = true
		}
	}
	for _, part := range parts {
		c, err := open(part, &one)
		if err != nil {
			m.Close()
			return nil, err
		}
		m.cursors = append(m.cursors, c)
	}
	return m, nil
}

// entryOrder returns the key parts that order the entries of an index. In InnoDB they end with the clustered key.
func (t *Table) entryOrder(index int) []disk.KeyPart {
	parts := t.table.Indexes[index].Parts
	if key := t.table.KeyIndex(); t.table.Transactional() && key >= 0 && key != index {
		return slices.Concat(parts, t.table.Indexes[key].Parts)
	}
	return parts
}

// keyPartComparer returns the comparison of a column's values in an index.
func keyPartComparer(c *disk.Column, p *disk.KeyPart, form disk.Form) func(a, b []byte) int {
	number := func(of func([]byte) float64) func(a, b []byte) int {
		return func(a, b []byte) int { return cmp.Compare(of(a), of(b)) }
	}
	switch {
	case c.Type == disk.TypeFloat:
		return number(func(v []byte) float64 { return float64(math.Float32frombits(uint32(disk.FormRow.Uint(v)))) })
	case c.Type == disk.TypeDouble:
		return number(func(v []byte) float64 { return math.Float64frombits(disk.FormRow.Uint(v)) })
	case c.Type.IsString():
		compare := bytes.Compare
		id := uint16(collation.Binary)
		if c.IsText() {
			id = c.Collation
			compare = collation.StoredComparer(id, c.Type == disk.TypeString)
		}
		if !p.Prefix {
			return compare
		}
		charset := collation.CharsetOf(id)
		return func(a, b []byte) int { return compare(charset.Prefix(a, p.Length), charset.Prefix(b, p.Length)) }
	case form == disk.FormIndex || c.Type == disk.TypeDecimal || c.Type == disk.TypeBit || c.Type.IsFractional():
		return bytes.Compare
	case c.Type == disk.TypeTime || c.Type.IsInteger() && !c.Unsigned():
		return func(a, b []byte) int { return cmp.Compare(form.Int(a), form.Int(b)) }
	}
	return func(a, b []byte) int { return cmp.Compare(form.Uint(a), form.Uint(b)) }
}

func (m *mergeCursor) Len() int      { return len(m.heads) }
func (m *mergeCursor) Swap(i, j int) { m.heads[i], m.heads[j] = m.heads[j], m.heads[i] }
func (m *mergeCursor) Push(any)      { panic("BUG: partitioned: a cursor was added to a running merge") }

func (m *mergeCursor) Pop() any {
	m.heads = m.heads[:len(m.heads)-1]
	return nil
}

func (m *mergeCursor) Less(i, j int) bool {
	a, b := &m.heads[i], &m.heads[j]
	if m.reverse {
		a, b = b, a
	}
	for _, p := range m.order {
		x, y := a.row.Values[p.column], b.row.Values[p.column]
		switch {
		case x == nil && y == nil:
			continue
		case x == nil || y == nil:
			return x == nil
		}
		if c := p.compare(x, y); c != 0 {
			return c < 0
		}
	}
	return a.part < b.part
}

// Next returns the next row in index order from any part. The cursor that supplied the previous row advances only now,
// because that row was in its memory.
func (m *mergeCursor) Next() (*disk.Row, error) {
	if !m.started {
		m.started = true
		for part, c := range m.cursors {
			row, err := c.Next()
			if err != nil {
				return nil, err
			}
			if row != nil {
				m.heads = append(m.heads, mergeHead{part, c, row})
			}
		}
		heap.Init(m)
	} else if len(m.heads) > 0 {
		first := &m.heads[0]
		var err error
		if first.row, err = first.cursor.Next(); err != nil {
			return nil, err
		}
		if first.row == nil {
			heap.Pop(m)
		} else {
			heap.Fix(m, 0)
		}
	}
	if len(m.heads) == 0 {
		return nil, nil
	}
	return m.heads[0].row, nil
}

// Seek restarts the cursors of all parts.
func (m *mergeCursor) Seek(low, high [][]byte) (ok bool, err error) {
	m.heads, m.started = m.heads[:0], false
	for _, c := range m.cursors {
		seeker, ok := c.(disk.Seeker)
		if ok {
			ok, err = seeker.Seek(low, high)
		}
		if !ok || err != nil {
			return ok, err
		}
	}
	return true, nil
}

func (m *mergeCursor) Bytes() (total int64) {
	for _, c := range m.cursors {
		total += c.Bytes()
	}
	return total
}

func (m *mergeCursor) Close() {
	for _, c := range m.cursors {
		c.Close()
	}
	m.cursors, m.heads = nil, nil
}
