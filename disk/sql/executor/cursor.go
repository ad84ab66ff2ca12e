package executor

import (
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/executor/spill"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A Cursor holds a copy of a query's rows, in memory and then in a temporary file.
type Cursor struct {
	rows   *spill.Buffer
	reader *spill.Reader // nil before the first Next
	types  []*values.Type
}

// OpenCursor executes a query and stores its rows in a Cursor. assign may be nil; see RunAssigning.
func OpenCursor(f *eval.Context, q *planner.Query, assign Assigner) *Cursor {
	c := &Cursor{rows: bufferRows(f, q, assign)}
	for i := range q.Columns {
		c.types = append(c.types, q.Columns[i].Type)
	}
	return c
}

func (c *Cursor) Types() []*values.Type { return c.types }
func (c *Cursor) Len() int              { return c.rows.Len() }
func (c *Cursor) Close()                { c.rows.Close() }

// Next returns the next row, which is valid until the next call, or nil.
func (c *Cursor) Next() (row []values.Value, err error) {
	if c.reader == nil {
		if c.reader, err = c.rows.NewReader(); err != nil {
			return nil, err
		}
	}
	return c.reader.Next()
}
