package eval

import (
	"math"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// NarrowForFloat prepares a constant that a condition compares with a FLOAT(m,d) column. In MySQL 8, a number of at most d
// decimals gets single precision there, so that it finds the rows in which it was stored.
func NarrowForFloat(s *Session, column Expression, constant *Expression) {
	c, ok := column.(*Column)
	if !ok || c.Definition.Type != disk.TypeFloat || c.typ.Decimals >= values.NotFixedDecimals || !s.Personality.HasRevisedConversions() {
		return
	}
	if e := *constant; ColumnCount(e) == 1 && isKnownToOptimizer(e) && e.Type().Column != disk.TypeJSON {
		*constant = &fixedFloat{e, math.Pow10(int(c.typ.Decimals))}
	}
}

// isKnownToOptimizer reports whether an expression is computed only from literals, parameters and local variables.
func isKnownToOptimizer(e Expression) bool {
	known := IsInvariant(e)
	Walk(e, func(e Expression) bool {
		_, query := e.(SubqueryValue)
		known = known && !query && !IsDynamic(e)
		return known
	})
	return known
}

type fixedFloat struct {
	Expression
	scale float64
}

var nullableDouble = NumberType(disk.TypeDouble, DoubleLength, values.NotFixedDecimals, true)

func (f *fixedFloat) Operands() []Expression   { return []Expression{f.Expression} }
func (f *fixedFloat) Type() *values.Type       { return &nullableDouble }
func (f *fixedFloat) Print(b *strings.Builder) { Print(b, f.Expression) }

func (f *fixedFloat) Eval(ctx *Context) values.Value {
	x, ok := ctx.EvalDouble(f.Expression)
	if !ok {
		return values.Value{}
	}
	if math.Abs(x) <= math.MaxFloat32 && float32(math.Round(x*f.scale)/f.scale) == float32(x) {
		x = float64(float32(x))
	}
	return values.OfDouble(x)
}

var _ Wrapper = (*fixedFloat)(nil)
