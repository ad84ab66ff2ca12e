package expressions

import (
	"strings"

	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/functions"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A rounded expression is a DECIMAL with exactly the scale of its type, as a temporary table would hold it.
type rounded struct {
	of  eval.Expression
	typ values.Type
}

// Rounded removes the hidden decimals of a DECIMAL. It returns other expressions unchanged.
func Rounded(e eval.Expression) eval.Expression {
	if _, done := e.(*rounded); done || eval.ColumnCount(e) != 1 || e.Type().Class() != values.ClassDecimal {
		return e
	}
	r := &rounded{e, *e.Type()}
	r.typ.VariableScale = false
	return r
}

func (r *rounded) Operands() []eval.Expression { return []eval.Expression{r.of} }
func (r *rounded) Type() *values.Type          { return &r.typ }
func (r *rounded) Print(b *strings.Builder)    { eval.Print(b, r.of) }

func (r *rounded) Eval(ctx *eval.Context) values.Value { return ctx.RoundToScale(r.of.Eval(ctx), r) }

var _ eval.Wrapper = (*rounded)(nil)

// MayHideDecimals reports whether the values of an expression can have more decimals than its type.
func MayHideDecimals(e eval.Expression) bool {
	_, subquery := e.(*SubqueryExpr)
	return subquery || ComputedScale(e) > int(e.Type().Decimals)
}

// RoundAddends makes a SUM or AVG round each value before it adds it.
func RoundAddends(of Aggregate) {
	if kind, x := PartialKindOf(of); kind == PartialExactSum && MayHideDecimals(x) {
		of.(*aggregate).args[0] = Rounded(x)
	}
}

// ReplaceOperands calls `replace` for each operand of an expression. Arithmetic, comparisons and calls then use its result,
// which must have the operand's type.
func ReplaceOperands(e eval.Expression, replace func(eval.Expression) eval.Expression) {
	switch e := e.(type) {
	case *rounded:
	case *Arithmetic:
		e.X, e.Y = replace(e.X), replace(e.Y)
	case *Negation:
		e.X = replace(e.X)
	case *Comparison:
		e.X, e.Y = replace(e.X), replace(e.Y)
	case *Between:
		e.X, e.Low, e.High = replace(e.X), replace(e.Low), replace(e.High)
	case *functions.Call:
		for i := range e.Args {
			e.Args[i] = replace(e.Args[i])
		}
	default:
		for _, operand := range eval.Operands(e) {
			replace(operand)
		}
	}
}
