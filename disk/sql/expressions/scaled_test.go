package expressions

import (
	"math/rand/v2"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/internal/testenv"
)

// TestScaledEqualsDecimal evaluates arithmetic on random DECIMAL columns, both as scaled integers and as Decimals. The
// results must have the same digits and scale.
func TestScaledEqualsDecimal(t *testing.T) {
	random := rand.New(rand.NewPCG(testenv.Seed(t), 1))
	ctx := &eval.Context{Session: eval.NewSession(0, 8, 8), Rows: []*disk.Row{{Values: make([][]byte, 2)}}}
	operand := func(column int) (eval.Expression, values.Decimal) {
		precision := 1 + random.IntN(18)
		scale := random.IntN(precision + 1)
		n := random.Int64N(values.PowerOfTen(random.IntN(precision+1))) * int64(1-2*random.IntN(2))
		d := values.DecimalOfScaled(n>>63, uint64(n), scale)
		if back, ok := d.Scaled(); !ok || back != n {
			t.Fatalf("%d at scale %d was converted back to %d", n, scale, back)
		}
		ctx.Rows[0].Values[column] = d.AppendColumn(nil, precision, scale)
		definition := &disk.Column{Type: disk.TypeDecimal, Length: precision + 1 + min(scale, 1), Flags: disk.FlagSigned | disk.Decimals(scale)}
		d.Decode(definition, ctx.Rows[0].Values[column])
		return eval.NewColumn(0, column, definition, disk.FormRow), d
	}
	operations := []func(x, y *values.Decimal) (values.Decimal, bool){(*values.Decimal).Add, (*values.Decimal).Subtract, (*values.Decimal).Multiply}
	scaled := 0
	for i := range 30_000 {
		x, dx := operand(0)
		y, dy := operand(1)
		e, err := newArithmetic(ctx.Session, []ast.Op{ast.OpAdd, ast.OpSubtract, ast.OpMultiply}[i%3], x, y)
		if err != nil {
			t.Fatal(err)
		}
		if _, _, ok := evalScaled(ctx, e); ok {
			scaled++
		}
		v := e.Eval(ctx)
		if want, _ := operations[i%3](&dx, &dy); v.Decimal() != want {
			t.Fatalf("%v, operation %d, %v: %v, want %v", dx, i%3, dy, v.Decimal(), want)
		}
		ctx.Release(eval.Mark{})
	}
	if scaled < 10_000 {
		t.Errorf("only %d results were computed as scaled integers", scaled)
	}
}
