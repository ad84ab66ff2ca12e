package executor_test

import (
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/executor"
	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/internal/alloctest"
)

// A oneRowTable returns the same row from every scan, without allocating.
type oneRowTable struct {
	disk.OpenTable
	source *planner.Source
	cursor oneRowCursor
}

type oneRowCursor struct {
	disk.Cursor
	row  disk.Row
	done bool
}

type catalog struct{ only *planner.Source }

func (c catalog) OpenTable(_, _, _ string) (*planner.Source, error) { return c.only, nil }

func (t *oneRowTable) Table() *disk.Table { return t.source.Table }
func (t *oneRowTable) Form() disk.Form    { return disk.FormIndex }
func (t *oneRowTable) Count() int64       { return 10 }

func (t *oneRowTable) Scan(*disk.Scan) (disk.Cursor, error) {
	t.cursor.done = false
	return &t.cursor, nil
}

func (c *oneRowCursor) Close() {}
func (c *oneRowCursor) Next() (*disk.Row, error) {
	if c.done {
		return nil, nil
	}
	c.done = true
	return &c.row, nil
}

func TestRunningAPlanAgainAllocatesNothing(t *testing.T) {
	integer := disk.Column{Type: disk.TypeLong, Length: 11, Flags: disk.FlagSigned | disk.FlagNumber, Collation: collation.Binary}
	definition := &disk.Table{Name: "t", Columns: []disk.Column{integer, integer}, Indexes: []disk.Index{{Name: "PRIMARY", Unique: true, Parts: []disk.KeyPart{{Column: 0}, {Column: 1}}}}}
	definition.Columns[0].Name, definition.Columns[1].Name = "a", "b"
	one := disk.FormIndex.AppendInt(nil, 1, 4, true)
	table := &oneRowTable{cursor: oneRowCursor{row: disk.Row{Form: disk.FormIndex, Values: [][]byte{one, one}}}}
	table.source = &planner.Source{Name: "t", Table: definition, Rows: table}
	for _, text := range []string{
		"SELECT a, b FROM t WHERE a = 1 AND b = 1",
		"SELECT a + b FROM t WHERE a IN (1, 2) AND b > 0 OR a > 7 ORDER BY a, b LIMIT 5",
		"SELECT x.a FROM t x LEFT JOIN t y ON y.a = x.b AND y.b = x.a WHERE x.a = 1",
	} {
		statement, _, err := parser.Parse([]byte(text), &parser.Options{})
		if err != nil {
			t.Fatal(err)
		}
		p := &planner.Planner{Catalog: catalog{table.source}, Session: eval.NewSession(0, collation.Binary, collation.Binary), NewSubquery: executor.NewSubquery}
		plan, err := p.PlanQuery(statement.(*ast.SelectStatement).Query)
		if err != nil {
			t.Fatal(err)
		}
		ctx, rows := &eval.Context{Session: p.Session, ExecState: eval.ExecState{Reads: &eval.HandlerStats{}}}, 0
		executor.Prepare(ctx, p)
		count := func([]values.Value) bool { rows++; return true }
		for range 3 { // let the buffers grow to their final size
			executor.Run(ctx, plan, count)
		}
		if alloctest.Zero(t, text, func() { executor.Run(ctx, plan, count) }); rows == 0 || ctx.Err != nil {
			t.Errorf("%s: %d rows, %v", text, rows, ctx.Err)
		}
	}
}
