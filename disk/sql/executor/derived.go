package executor

import (
	"math"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/executor/spill"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A derivedTable holds the materialized rows of a subquery in FROM or of a view.
type derivedTable struct {
	table *disk.Table
	rows  *spill.Buffer
	entry []values.Value // the row being added
}

// Materialize executes a query into a temporary table.
func Materialize(ctx *eval.Context, q *planner.Query, t *disk.Table) (disk.OpenTable, error) {
	defer ReleaseDerivedTables(ctx)
	d := materializeRows(ctx, q, t)
	if ctx.Session.LastRowNumber = ctx.RowNumber; q.Union != nil || q.Selects[0].UsesTempTable || q.Selects[0].Distinct { // count the rows returned, not the rows read
		ctx.Session.LastRowNumber = d.rows.Len() + 1
	}
	return d, ctx.Err
}

// materializeRows executes a query and stores its rows.
func materializeRows(ctx *eval.Context, q *planner.Query, t *disk.Table) *derivedTable {
	d := newDerivedTable(ctx, t)
	switch {
	case q.Recursion != nil:
		runRecursion(ctx, q, d)
	case q.JSON != nil:
		q.JSON.Run(ctx, func(row [][]byte) { d.add(ctx, row) })
	default:
		Run(ctx, q, func(row []values.Value) bool {
			stored, err := EncodeTempRow(ctx, t, row, q.Columns)
			if err != nil {
				ctx.Fail(err)
				return false
			}
			for i, v := range stored {
				if row[i].Kind == values.Double && t.Columns[i].Type == disk.TypeDouble { // the value is not rounded to its displayed digits
					stored[i] = disk.FormRow.AppendInt(v[:0], int64(math.Float64bits(row[i].Double())), 8, false)
				}
			}
			return d.add(ctx, stored)
		})
	}
	return d
}

func newDerivedTable(ctx *eval.Context, t *disk.Table) *derivedTable {
	return &derivedTable{t, spill.NewBuffer(spillSpace(ctx), nil), make([]values.Value, len(t.Columns))}
}

// add stores a copy of an encoded row, or fails the statement.
func (d *derivedTable) add(ctx *eval.Context, stored [][]byte) bool {
	for i, v := range stored {
		if d.entry[i] = (values.Value{}); v != nil {
			d.entry[i] = values.OfString(v)
		}
	}
	err := d.rows.Add(d.entry)
	if err != nil {
		ctx.Fail(err)
	}
	return err == nil
}

// discardDependents frees the derived tables that an earlier run of a query filled for other outer rows.
func discardDependents(ctx *eval.Context, q *planner.Query) {
	for _, t := range q.Dependents {
		discardRows(ctx, t.Number)
	}
}

func discardRows(ctx *eval.Context, table int) {
	if d, ok := ctx.DerivedRows[table].(*derivedTable); ok {
		d.Close()
		ctx.DerivedRows[table] = nil
	}
}

func (d *derivedTable) Table() *disk.Table { return d.table }
func (d *derivedTable) Form() disk.Form    { return disk.FormIndex }
func (d *derivedTable) Count() int64       { return int64(d.rows.Len()) }
func (d *derivedTable) Bytes() int64       { return 0 }
func (d *derivedTable) Close() error       { return d.rows.Close() }

func (d *derivedTable) Scan(*disk.Scan) (disk.Cursor, error) {
	reader, err := d.rows.NewReader()
	if err != nil {
		return nil, err
	}
	return &derivedCursor{reader: reader, row: disk.Row{Form: disk.FormIndex, Values: make([][]byte, len(d.table.Columns))}}, nil
}

type derivedCursor struct {
	reader *spill.Reader
	row    disk.Row
}

func (c *derivedCursor) Next() (*disk.Row, error) {
	row, err := c.reader.Next()
	if row == nil || err != nil {
		return nil, err
	}
	for i := range row {
		text := row[i].Bytes()
		if text == nil && !row[i].IsNull() {
			text = []byte{}
		}
		c.row.Values[i] = text
	}
	return &c.row, nil
}

func (c *derivedCursor) Bytes() int64 { return 0 }
func (c *derivedCursor) Close()       {}

// ReleaseDerivedTables frees the derived tables and subquery results that were materialized during execution.
func ReleaseDerivedTables(ctx *eval.Context) {
	for _, file := range ctx.Files {
		file.Close()
	}
	ctx.Files = nil
	for i := range ctx.DerivedRows {
		discardRows(ctx, i)
	}
}
