package executor

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/executor/spill"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A Cursor holds a copy of a query's rows. Rows that do not fit in memory go to a temporary file.
type Cursor struct {
	rows    *spill.Buffer
	reader  *spill.Reader // nil before the first Next
	query   *planner.Query
	types   []*values.Type
	rounded map[int]*disk.Column // by column: what a computed DECIMAL is rounded to
}

// OpenCursor executes a query and stores its rows in a Cursor. The parameter `assign` may be nil; see RunAssigning.
// If singleRow is set, the query stops at its second row.
func OpenCursor(ctx *eval.Context, q *planner.Query, assign Assigner, singleRow bool) *Cursor {
	c := &Cursor{rows: bufferRows(ctx, q, assign, singleRow), query: q}
	for i := range q.Columns {
		c.types = append(c.types, q.Columns[i].Type)
	}
	return c
}

// RoundDecimals makes Next round computed DECIMALs to their scale, as FETCH does. SELECT … INTO keeps all their digits.
func (c *Cursor) RoundDecimals() {
	c.rounded = map[int]*disk.Column{}
	for i, t := range c.types {
		if c.query.Columns[i].Table == nil && t.Class() == values.ClassDecimal && t.Decimals < values.ScaleMax {
			column, fixed := c.query.TempColumnDefinition(i), *t
			fixed.VariableScale = false
			c.types[i], c.rounded[i] = &fixed, &column
		}
	}
}

func (c *Cursor) Types() []*values.Type { return c.types }
func (c *Cursor) Len() int              { return c.rows.Len() }
func (c *Cursor) Close()                { c.rows.Close() }

// Next returns the next row, or nil at the end. The row is valid until the next call.
func (c *Cursor) Next() (row []values.Value, err error) {
	if c.reader == nil {
		if c.reader, err = c.rows.NewReader(); err != nil {
			return nil, err
		}
	}
	row, err = c.reader.Next()
	for i := range row {
		if to := c.rounded[i]; to != nil && !row[i].IsNull() {
			if stored, problem, err := values.Store(nil, &row[i], c.types[i], to, disk.FormRow, values.StoreOptions{}); err == nil && (problem.Code == 0 || problem.Note) {
				row[i] = values.FromColumn(to, disk.FormRow, stored, nil)
			}
		}
	}
	return row, err
}
