package archive

import (
	"cmp"
	"fmt"
	"io"
	"slices"

	"github.com/pandabeardb/panda/disk"
)

// A table implements disk.OpenTable.
type table struct {
	*file
	definition *disk.Table
	closed     bool
}

func (t *table) Table() *disk.Table { return t.definition }
func (t *table) Form() disk.Form    { return disk.FormRow }

func (t *table) Count() int64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	return int64(t.header.get(rowsAt))
}

func (t *table) Bytes() int64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.size
}

func (t *table) Close() error {
	if t.closed {
		return nil
	}
	t.closed = true
	return t.engine.release(t.file)
}

// Details implements disk.Describer.
func (t *table) Details() (*disk.Details, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if counterColumn(t.definition) < 0 {
		return &disk.Details{}, nil
	}
	return &disk.Details{AutoIncrement: t.header.get(autoIncrementAt) + 1}, nil
}

// Reserve implements disk.AutoIncrementer. Writers hold the table's lock, so the next row inserted gets the returned
// value.
func (t *table) Reserve(_ int, offset, step uint64) (first uint64, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return disk.NextAutoIncrement(t.header.get(autoIncrementAt), offset, step), nil
}

// AdvancePast implements disk.AutoIncrementer. The insert itself advances the counter.
func (t *table) AdvancePast(uint64) {}

// A cursor reads the file from its beginning.
type cursor struct {
	table  *table
	reader *reader
	left   uint64 // rows that remain to be read
	closed bool   // the file has no open stream, so it must end after the remaining rows
	buffer []byte
	padded [][]byte
	row    disk.Row
	within func(row *disk.Row) bool // nil: all rows
	sorted []*disk.Row              // the remaining rows of an index scan that needed sorting
}

// Scan always reads the whole file, even for an index range scan.
func (t *table) Scan(s *disk.Scan) (disk.Cursor, error) {
	t.mu.Lock()
	err, columns := t.flush(), len(t.definition.Columns)
	c := &cursor{table: t, left: t.header.get(rowsAt), closed: t.header[dirtyAt] == 0}
	c.reader = newReader(t.data, int64(t.header.get(startAt)), t.size, readsVerified)
	if !t.engine.write { // an export saves what it can, and reports the damage afterwards
		c.reader.tolerance = readsAll
	} else if !c.closed {
		c.reader.tolerance = readsOpenStream
	}
	c.padded, c.row = make([][]byte, columns), disk.Row{Form: disk.FormRow, Values: make([][]byte, columns)}
	negative := int64(t.header.get(autoIncrementAt)) < 0
	t.mu.Unlock()
	if err != nil || s.Index < 0 {
		return c, err
	}
	index := &t.definition.Indexes[s.Index]
	at := index.Parts[0].Column
	compare := func(a, b []byte) int {
		switch {
		case b == nil:
			return 1
		case t.definition.Columns[at].Unsigned():
			return cmp.Compare(disk.FormRow.Uint(a), disk.FormRow.Uint(b))
		}
		return cmp.Compare(disk.FormRow.Int(a), disk.FormRow.Int(b))
	}
	passes := func(v []byte, bound [][]byte, open bool, sign int) bool {
		return len(bound) == 0 || sign*compare(v, bound[0]) > 0 || !open && compare(v, bound[0]) == 0
	}
	c.within = func(row *disk.Row) bool {
		return passes(row.Values[at], s.Low, s.LowOpen, 1) && passes(row.Values[at], s.High, s.HighOpen, -1)
	}
	if index.Unique && !negative { // the column's values are in ascending order
		return c, nil
	}
	sorted := []*disk.Row{}
	for {
		row, err := c.Next()
		if err != nil {
			return nil, err
		}
		if row == nil {
			break
		}
		sorted = append(sorted, row.Clone(nil))
	}
	slices.SortStableFunc(sorted, func(a, b *disk.Row) int { return compare(a.Values[at], b.Values[at]) })
	c.sorted = sorted
	return c, nil
}

func (c *cursor) Next() (row *disk.Row, err error) {
	if len(c.sorted) > 0 {
		row, c.sorted = c.sorted[0], c.sorted[1:]
		return row, nil
	}
	for ; c.left > 0 && row == nil; c.left-- {
		c.buffer, err = c.reader.readRow(c.buffer)
		if err == io.EOF || err == nil && !parseRow(c.row.Values, c.padded, c.table.definition, c.buffer) {
			err = fmt.Errorf("%w: a row is missing, or does not fit the table", ErrDamaged)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", c.table.name, err)
		}
		if c.within == nil || c.within(&c.row) {
			row = &c.row
		}
	}
	if row == nil && c.closed { // this reads the last checksum
		c.closed = false
		if _, err := c.reader.readRow(nil); err != io.EOF {
			return nil, fmt.Errorf("%s: %w", c.table.name, cmp.Or(err, fmt.Errorf("%w: it has more rows than its header says", ErrDamaged)))
		}
	}
	return row, nil
}

func (c *cursor) Bytes() int64 {
	at, _ := c.reader.file.Seek(0, io.SeekCurrent)
	return at
}

func (c *cursor) Close() {}
