package expressions

import (
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/internal/alloctest"
)

// A table has three columns: a number, an exact number and a string.
type table []disk.Column

func newTable() table {
	return table{
		{Name: "id", Type: disk.TypeLong, Length: 11, Flags: disk.FlagSigned},
		{Name: "price", Type: disk.TypeDecimal, Length: 12, Flags: disk.FlagSigned | 2<<8},
		{Name: "name", Type: disk.TypeVarChar, Length: 60, Collation: collation.ByName("utf8_general_ci")},
	}
}

func (t table) Session() *eval.Session { return testSession }
func (t table) Column(c *ast.Column) (eval.Expression, error) {
	for i := range t {
		if t[i].Name == c.Name {
			return eval.NewColumn(0, i, &t[i], disk.FormRow), nil
		}
	}
	panic("no column " + c.Name)
}
func (t table) Subquery(*ast.Query) (eval.Subquery, error) { panic("none") }
func (t table) Aggregate(*ast.Aggregate, []eval.Expression) (eval.Expression, error) {
	panic("none")
}
func (t table) Function(*ast.Call, []eval.Expression) (eval.Expression, error) { panic("none") }
func (t table) SystemVariable(*ast.SystemVariable) (eval.Expression, error)    { panic("none") }

var testSession = &eval.Session{Zone: time.UTC, Charset: 33, Collation: 33, Limits: eval.Limits{DivPrecisionIncrement: 4}}

func compiled(t testing.TB, text string) eval.Expression {
	t.Helper()
	tree, err := parser.ParseExpr([]byte(text), &parser.Options{Charset: 33})
	if err != nil {
		t.Fatal(err)
	}
	e, err := Compile(tree, newTable())
	if err != nil {
		t.Fatal(err)
	}
	return e
}

func testFrame() *eval.Context {
	return &eval.Context{Session: testSession, Rows: []*disk.Row{{Values: [][]byte{{7, 0, 0, 0}, {0x80, 0, 0, 12, 34}, []byte("Some text")}}}}
}

// TestRowsAllocateNothing checks that evaluating an expression for a row does not allocate.
func TestRowsAllocateNothing(t *testing.T) {
	f := testFrame()
	for _, text := range []string{
		"id = 7", "id > 3 and id < 9", "name = 'some text'", "name like 'some%'", "id in (1, 2, 7)", "id + 1", "price * 2", "price > 10.5",
		"concat(name, '-', id)", "substring(name, 2, 3)", "if(id = 7, name, 'x')", "upper(name)", "id between 1 and 10", "case when id > 1 then 'a' else 'b' end",
	} {
		e := compiled(t, text)
		alloctest.Zero(t, text, func() {
			mark := f.Mark()
			e.Eval(f)
			f.Release(mark)
		})
	}
}

func BenchmarkExpressions(b *testing.B) {
	f := testFrame()
	for _, text := range []string{"id = 7", "name = 'some text'", "price * 2 > 10.5", "concat(name, '-', id)"} {
		e := compiled(b, text)
		b.Run(text, func(b *testing.B) {
			b.ReportAllocs()
			for range b.N {
				mark := f.Mark()
				e.Eval(f)
				f.Release(mark)
			}
		})
	}
}
