package expressions

import (
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/functions"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// ComputedScale returns the number of decimals that the values of a DECIMAL expression can have. After a division, that
// is more than the type shows. It returns 0 for other types.
func ComputedScale(e eval.Expression) int {
	if e.Type().Class() != values.ClassDecimal {
		return 0
	}
	var passed []eval.Expression // the operands whose decimals reach the result
	switch e := e.(type) {
	case *Arithmetic:
		return min(e.computedScale(), values.PrecisionMax)
	case *functions.Call:
		switch e.Name() {
		case "abs", "case", "coalesce", "greatest", "if", "ifnull", "least", "nullif":
			passed = e.Args
		}
	case eval.Wrapper:
		passed = e.Operands()
	}
	scale := int(e.Type().Decimals)
	for _, operand := range passed {
		scale = max(scale, ComputedScale(operand))
	}
	return scale
}

func (a *Arithmetic) computedScale() int {
	const word = 9 // division computes whole groups of nine digits
	whole := func(digits int) int { return (digits + word - 1) / word * word }
	switch x, y := ComputedScale(a.X), ComputedScale(a.Y); a.Op {
	case ast.OpDivide:
		return max(whole(x)+whole(y), whole(x+y+a.extraScale))
	case ast.OpMultiply:
		return x + y
	default:
		return max(x, y)
	}
}
