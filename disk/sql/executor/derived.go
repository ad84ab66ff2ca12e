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
	d := &derivedTable{t, spill.NewBuffer(spillSpace(ctx), nil)}
	kept := make([]values.Value, len(t.Columns))
	Run(ctx, q, func(row []values.Value) bool {
		stored, err := EncodeTempRow(ctx, t, row, q.Columns)
		for i, v := range stored {
			kept[i] = values.Value{}
			if row[i].Kind == values.Double && t.Columns[i].Type == disk.TypeDouble { // the value is not rounded to its displayed digits
				v = disk.FormRow.AppendInt(v[:0], int64(math.Float64bits(row[i].Double())), 8, false)
			}
			if v != nil {
				kept[i] = values.OfString(v)
			}
		}
		if err == nil {
			err = d.rows.Add(kept)
		}
		if err != nil {
			ctx.Fail(err)
		}
		return err == nil
	})
	return d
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
	for i, t := range ctx.DerivedRows {
		if d, ok := t.(*derivedTable); ok {
			d.Close()
			ctx.DerivedRows[i] = nil
		}
	}
}
