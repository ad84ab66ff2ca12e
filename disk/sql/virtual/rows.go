package virtual

import (
	"bytes"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/memory"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A Reader produces the rows of a virtual table in batches.
type Reader interface {
	// Next calls the callback `add` for each row of the next batch, and reports whether more may follow.
	Next(add func(cells ...values.Value)) (more bool, err error)
}

// An openTable adapts a Table to the storage interface. Its rows are generated as they are read.
type openTable struct {
	table *disk.Table
	read  func(key []byte, wanted func(int) bool) Reader
}

func (r *openTable) Table() *disk.Table { return r.table }
func (r *openTable) Form() disk.Form    { return disk.FormIndex }
func (r *openTable) Count() int64       { return 1 << 20 } // a guess, for plans: more than most tables have
func (r *openTable) Bytes() int64       { return 0 }
func (r *openTable) Close() error       { return nil }

// Virtual marks the table as outside any transaction.
func (r *openTable) Virtual() {}

// Scan streams all rows, or those with one key. A range scan may return rows outside the range, which the caller
// filters out. A full scan in index order collects the rows first.
func (r *openTable) Scan(s *disk.Scan) (disk.Cursor, error) {
	var key []byte
	if s.Index >= 0 && len(s.Low) > 0 && len(s.High) > 0 && s.Low[0] != nil && bytes.Equal(s.Low[0], s.High[0]) {
		key = s.Low[0]
	}
	c := &cursor{rows: r, reader: r.read(key, func(i int) bool { return s.Columns == nil || s.Columns[i] })}
	if s.Index < 0 || len(s.Low)+len(s.High) > 0 {
		return c, nil
	}
	all := memory.New(r.table, false)
	for {
		row, err := c.Next()
		if err != nil {
			return nil, err
		}
		if row == nil {
			return all.Scan(s)
		}
		all.Add(row.Values)
	}
}

// A cursor streams the rows of a Reader.
type cursor struct {
	rows   *openTable
	reader Reader
	batch  [][][]byte
	row    disk.Row
	err    error
	ended  bool
}

func (c *cursor) Bytes() int64 { return 0 }
func (c *cursor) Close()       { c.reader, c.ended = nil, true }

func (c *cursor) Next() (*disk.Row, error) {
	for len(c.batch) == 0 && !c.ended && c.err == nil {
		more, err := c.reader.Next(c.addRow)
		if c.ended = !more; err != nil {
			c.err = err
		}
	}
	if c.err != nil || len(c.batch) == 0 {
		return nil, c.err
	}
	c.row = disk.Row{Form: disk.FormIndex, Values: c.batch[0]}
	c.batch = c.batch[1:]
	return &c.row, nil
}

// addRow converts the cells from a Reader to a row.
func (c *cursor) addRow(cells ...values.Value) {
	row := make([][]byte, len(c.rows.table.Columns))
	for i := range cells {
		if cells[i].IsNull() {
			continue
		}
		t := values.Type{Column: disk.TypeVarString, Collation: collation.Binary}
		value, _, err := values.Store(nil, &cells[i], &t, &c.rows.table.Columns[i], disk.FormIndex, values.StoreOptions{Zone: time.Local})
		if err != nil {
			c.err = err
			return
		}
		row[i] = value
	}
	c.batch = append(c.batch, row)
}

var _ disk.VirtualTable = (*openTable)(nil)
