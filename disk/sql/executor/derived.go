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
	rows  *spill.List
	entry []byte // the row being added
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
		d.fill(ctx, q)
	}
	checkKilled(ctx) // an interrupted SLEEP or GET_LOCK has stored a special value, which must not select or change rows
	return d
}

// fill stores the rows of a query. It copies the bytes of plain columns, which are then not evaluated.
func (d *derivedTable) fill(ctx *eval.Context, q *planner.Query) {
	copied, s := q.CopiedItems(d.table), q.Selects[0]
	stored := make([][]byte, len(q.Columns))
	each := func(row []values.Value) bool {
		defer ctx.Release(ctx.Mark())
		for i := range row {
			var err error
			switch c := &d.table.Columns[i]; {
			case row[i].IsNull():
				stored[i] = nil
			case row[i].Kind == values.Double && c.Type == disk.TypeDouble: // the value is not rounded to its displayed digits
				stored[i] = disk.FormRow.AppendInt(ctx.Buffer(8), int64(math.Float64bits(row[i].Double())), 8, false)
			default:
				stored[i], err = encodeTempColumn(ctx, ctx.Buffer(tempValueBytes), row[i], q.Columns[i].Type, c)
			}
			if err != nil {
				ctx.Fail(err)
				return false
			}
		}
		for _, i := range copied {
			stored[i] = s.Items[i].Expr.(*eval.Column).RawValue(ctx)
		}
		return d.add(ctx, stored)
	}
	if copied == nil {
		Run(ctx, q, each)
		return
	}
	discardDependents(ctx, q)
	r := beginRun(ctx, s)
	defer r.finish()
	r.late = copied
	r.execute(false, nil, each)
}

// tempValueBytes is enough for a number or a short string. Longer values are allocated.
const tempValueBytes = 64

func newDerivedTable(ctx *eval.Context, t *disk.Table) *derivedTable {
	return &derivedTable{table: t, rows: spill.NewList(spillSpace(ctx))}
}

// add stores a copy of an encoded row, or fails the statement.
func (d *derivedTable) add(ctx *eval.Context, stored [][]byte) bool {
	d.entry = d.entry[:0]
	for _, v := range stored {
		if !ctx.Reserve(len(v), "the rows of a sort or a derived table") {
			return false
		}
		d.entry = appendField(d.entry, v)
	}
	if err := d.rows.Append(d.entry); err != nil {
		ctx.Fail(err)
		return false
	}
	return d.rows.Len()%killCheckRows != 0 || !checkKilled(ctx) // JSON_TABLE adds rows without scanning any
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

func (d *derivedTable) Close() error {
	d.rows.Close()
	return nil
}

func (d *derivedTable) Scan(*disk.Scan) (disk.Cursor, error) {
	return &derivedCursor{rows: d.rows, row: disk.Row{Form: disk.FormIndex, Values: make([][]byte, len(d.table.Columns))}}, nil
}

type derivedCursor struct {
	rows *spill.List
	page spill.ListCursor
	next int
	row  disk.Row
}

func (c *derivedCursor) Next() (*disk.Row, error) {
	if c.next >= c.rows.Len() {
		return nil, nil
	}
	entry, err := c.rows.At(c.next, &c.page)
	if c.next++; err != nil {
		return nil, err
	}
	for i := range c.row.Values {
		c.row.Values[i], entry = cutField(entry)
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
