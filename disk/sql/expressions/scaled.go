package expressions

import (
	"math/bits"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// Sums and products of money columns rarely overflow 64 bits. They are first computed with scaled integers, with
// values.Decimal as the fallback. The attempt has no side effects.

// scaledDepthMax limits the nesting of operators in an attempt, because each level retries after a failure.
const scaledDepthMax = 6

// scaledDepth returns how deeply operators are nested in an expression. If evalScaled cannot compute the expression,
// the result exceeds scaledDepthMax.
func scaledDepth(e eval.Expression) int {
	class := e.Type().Class()
	switch e := e.(type) {
	case *eval.Column:
		if t := e.Definition.Type; t == disk.TypeDecimal || t.IsInteger() && t != disk.TypeYear {
			return 0
		}
	case *eval.Literal, *eval.Parameter:
		if class == values.ClassInt || class == values.ClassDecimal {
			return 0
		}
	case *Arithmetic:
		if e.scaledDepth > 0 {
			return e.scaledDepth
		}
	}
	return scaledDepthMax + 1
}

// planScaled decides whether an operator tries scaled integers.
func (a *Arithmetic) planScaled() {
	depth := 1 + max(scaledDepth(a.X), scaledDepth(a.Y))
	if a.class == values.ClassDecimal && depth <= scaledDepthMax && (a.Op == ast.OpAdd || a.Op == ast.OpSubtract || a.Op == ast.OpMultiply) {
		a.scaledDepth = depth
	}
}

// evalScaled returns a value times 10^scale, using the scale that the value would have as a Decimal. ok is false for
// NULL and for a number that does not fit.
func evalScaled(ctx *eval.Context, e eval.Expression) (n int64, scale int, ok bool) {
	switch e := e.(type) {
	case *Arithmetic:
		if e.scaledDepth > 0 {
			return e.evalScaled(ctx)
		}
		return 0, 0, false
	case *eval.Column:
		if e.Definition.Type == disk.TypeDecimal {
			n, ok = values.DecodeScaled(e.Definition, e.RawValue(ctx))
			return n, e.Definition.Decimals(), ok
		}
	case *eval.Literal, *eval.Parameter:
	default:
		return 0, 0, false
	}
	switch v := e.Eval(ctx); v.Kind {
	case values.Int, values.Uint:
		return int64(v.Uint64()), 0, v.Kind == values.Int || int64(v.Uint64()) >= 0
	case values.DecimalKind:
		d := v.Decimal()
		n, ok = d.Scaled()
		return n, int(d.Scale), ok && (n != 0 || !d.Negative)
	}
	return 0, 0, false
}

func (a *Arithmetic) evalScaled(ctx *eval.Context) (n int64, scale int, ok bool) {
	x, xScale, ok := evalScaled(ctx, a.X)
	if !ok {
		return 0, 0, false
	}
	y, yScale, ok := evalScaled(ctx, a.Y)
	if !ok {
		return 0, 0, false
	}
	if a.Op == ast.OpMultiply {
		if n, ok = multiplyScaled(x, y); n == 0 && ctx.Session.Personality.HasRevisedArithmetic() {
			return 0, 0, ok
		}
		return n, xScale + yScale, ok && xScale+yScale <= values.ScaledMax
	}
	scale = max(xScale, yScale)
	x, xFits := multiplyScaled(x, values.PowerOfTen(scale-xScale))
	y, yFits := multiplyScaled(y, values.PowerOfTen(scale-yScale))
	if n = x + y; a.Op == ast.OpSubtract {
		n = x - y
	}
	if n == 0 && (a.Op == ast.OpSubtract || x != 0) { // a difference of equal numbers has no decimals
		scale = 0
	}
	return n, scale, xFits && yFits
}

// multiplyScaled returns a product, and whether it is certain to fit in 62 bits. Two such numbers can be added without
// overflow.
func multiplyScaled(x, y int64) (product int64, fits bool) {
	return x * y, bits.Len64(uint64(max(x, -x)))+bits.Len64(uint64(max(y, -y))) <= 62
}
