package expressions

import (
	"github.com/pandabeardb/panda/disk/sql/eval"
	"math"
	"math/bits"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/functions"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// Arithmetic is a binary arithmetic operator, computed in integers, decimals or doubles.
type Arithmetic struct {
	Op          ast.Op
	X, Y        eval.Expression
	class       values.Class
	extraScale  int // fraction digits that division adds
	scaledDepth int // see planScaled; 0 if scaled integers are not tried
	typ         values.Type
}

func (a *Arithmetic) Operands() []eval.Expression { return []eval.Expression{a.X, a.Y} }
func (a *Arithmetic) Type() *values.Type          { return &a.typ }

var arithmeticNames = map[ast.Op]string{
	ast.OpAdd: "+", ast.OpSubtract: "-", ast.OpMultiply: "*", ast.OpDivide: "/",
	ast.OpIntegerDivide: "DIV", ast.OpModulo: "%",
}

func newArithmetic(s *eval.Session, op ast.Op, x, y eval.Expression) (eval.Expression, error) {
	if eval.ColumnCount(x) != 1 || eval.ColumnCount(y) != 1 {
		return nil, errno.New(errno.OperandColumns, 1)
	}
	eval.DeriveDateInArithmetic(s, &x, y)
	eval.DeriveDateInArithmetic(s, &y, x)
	x, y = functions.AsNumber(s, x), functions.AsNumber(s, y)
	eval.DeriveParameters(s, &x, &y)
	a := &Arithmetic{Op: op, X: x, Y: y, extraScale: s.Limits.DivPrecisionIncrement}
	t, u := x.Type(), y.Type()
	a.typ = eval.NumberType(disk.TypeLongLong, 0, 0, t.Nullable || u.Nullable)
	a.class = commonClass(t, u)
	decimals := max(t.Decimals, u.Decimals)
	switch {
	case op == ast.OpIntegerDivide:
		if a.setIntDivType(t, u); s.Personality.HasRevisedArithmetic() { // a divisor below 1 adds digits
			a.typ.SetPrecision(min(t.Precision()+int(u.Decimals), eval.IntDigits-1), 0)
		}
		return a, nil
	case a.class == values.ClassDouble:
		a.setDoubleType(t, u, decimals)
	case op == ast.OpDivide:
		a.class = values.ClassDecimal
		a.setQuotientType(t, u)
	default:
		a.setExactType(s, t, u, decimals)
	}
	if a.class == values.ClassDecimal {
		a.typ.Column = disk.TypeDecimal
	}
	if op == ast.OpModulo || op == ast.OpDivide {
		a.typ.Nullable = true
	}
	a.planScaled()
	return a, nil
}

// commonClass returns the class in which arithmetic on two operands is computed.
func commonClass(t, u *values.Type) values.Class {
	k, l := t.Class(), u.Class()
	switch {
	case k == values.ClassDouble || l == values.ClassDouble || k == values.ClassString || l == values.ClassString:
		return values.ClassDouble
	case k == values.ClassDecimal || l == values.ClassDecimal:
		return values.ClassDecimal
	}
	return values.ClassInt
}

func (a *Arithmetic) setDoubleType(t, u *values.Type, decimals uint8) {
	a.typ.Column = disk.TypeDouble
	if a.Op == ast.OpDivide {
		a.typ.Decimals = min(decimals+uint8(a.extraScale), values.NotFixedDecimals)
		a.typ.Length = uint32(eval.DoubleWidth(a.typ.Decimals))
		if a.typ.Decimals < values.NotFixedDecimals {
			a.typ.Length = min(a.typ.Length, t.Length-uint32(t.Decimals)+uint32(a.typ.Decimals))
		}
		return
	}
	a.typ.Decimals = decimals
	a.typ.Length = uint32(eval.DoubleWidth(decimals))
	if a.Op == ast.OpModulo {
		a.typ.Unsigned = t.Unsigned
	}
}

func (a *Arithmetic) setQuotientType(t, u *values.Type) {
	decimals := min(int(t.Decimals)+a.extraScale, values.ScaleMax)
	a.typ.Unsigned = t.Unsigned && u.Unsigned
	precision := min(t.Precision()+int(u.Decimals)+a.extraScale, values.PrecisionMax)
	a.typ.SetPrecision(precision, uint8(decimals))
}

func (a *Arithmetic) setExactType(s *eval.Session, t, u *values.Type, decimals uint8) {
	if a.class == values.ClassInt {
		a.typ.Unsigned = t.Unsigned || u.Unsigned
	} else {
		a.typ.Unsigned = t.Unsigned && u.Unsigned
	}
	switch a.Op {
	case ast.OpAdd, ast.OpSubtract:
		whole := max(t.Precision()-int(t.Decimals), u.Precision()-int(u.Decimals))
		a.typ.SetPrecision(whole+1+int(decimals), decimals)
		if a.Op == ast.OpSubtract && s.Mode&eval.ModeNoUnsignedSubtraction != 0 {
			a.typ.Unsigned = false
		}
		if a.Op == ast.OpSubtract && s.Personality.HasRevisedArithmetic() { // a temporary table must hold a negative DECIMAL
			a.typ.Unsigned = a.typ.Unsigned && a.class == values.ClassInt
			a.typ.SetPrecision(whole+1+int(decimals), decimals)
		}
	case ast.OpMultiply:
		decimals = uint8(min(int(t.Decimals)+int(u.Decimals), values.ScaleMax))
		a.typ.SetPrecision(min(t.Precision()+u.Precision(), values.PrecisionMax), decimals)
	case ast.OpModulo:
		a.typ.Length, a.typ.Decimals = max(t.Length, u.Length), decimals
		a.typ.Unsigned = t.Unsigned
	}
}

func (a *Arithmetic) setIntDivType(t, u *values.Type) {
	length := t.ByteLength()
	if k := t.Class(); k == values.ClassDecimal || k == values.ClassInt {
		length -= int(t.Decimals)
	}
	a.typ.Length = uint32(min(length, values.NumberLengthMax))
	a.typ.Unsigned, a.typ.Nullable = t.Unsigned || u.Unsigned, true
}

func (a *Arithmetic) Eval(ctx *eval.Context) values.Value {
	if a.Op == ast.OpIntegerDivide && a.class != values.ClassInt {
		return a.evalIntDiv(ctx)
	}
	switch a.class {
	case values.ClassInt:
		return a.evalInteger(ctx)
	case values.ClassDecimal:
		return a.evalDecimal(ctx)
	}
	return a.evalDouble(ctx)
}

func (a *Arithmetic) evalDouble(ctx *eval.Context) values.Value {
	x, ok := ctx.EvalDouble(a.X)
	y, also := ctx.EvalDouble(a.Y)
	if !ok || !also {
		return values.Value{}
	}
	switch a.Op {
	case ast.OpAdd:
		x += y
	case ast.OpSubtract:
		x -= y
	case ast.OpMultiply:
		x *= y
	case ast.OpDivide:
		if y == 0 {
			return ctx.DivisionByZero()
		}
		x /= y
	case ast.OpModulo:
		if y == 0 {
			return ctx.DivisionByZero()
		}
		return values.OfDouble(math.Mod(x, y))
	}
	return ctx.CheckFinite(x, a)
}

func (a *Arithmetic) evalDecimal(ctx *eval.Context) values.Value {
	if n, scale, ok := evalScaled(ctx, a); ok {
		return ctx.NewDecimal(values.DecimalOfScaled(n>>63, uint64(n), scale))
	}
	x, ok := ctx.EvalDecimal(a.X)
	if !ok {
		return values.Value{}
	}
	y, ok := ctx.EvalDecimal(a.Y)
	if !ok {
		return values.Value{}
	}
	var lost bool
	switch a.Op {
	case ast.OpAdd:
		x, lost = x.Add(&y)
	case ast.OpSubtract:
		x, lost = x.Subtract(&y)
	case ast.OpMultiply:
		if x, lost = x.Multiply(&y); x.IsZero() && ctx.Session.Personality.HasRevisedArithmetic() { // it has no decimals
			x = values.Decimal{}
		}
	case ast.OpDivide:
		if y.IsZero() {
			return ctx.DivisionByZero()
		}
		x, lost = x.Divide(&y, a.extraScale)
	case ast.OpModulo:
		if x, ok = x.Modulo(&y); !ok {
			return ctx.DivisionByZero()
		}
		if x.IsZero() && (a.Type().Decimals == 0 || ctx.Session.Personality.HasRevisedArithmetic()) { // not -0
			x = values.DecimalOfInt(0)
		}
	}
	if lost {
		return ctx.OutOfRange("DECIMAL", a)
	}
	return ctx.NewDecimal(x)
}

func (a *Arithmetic) evalIntDiv(ctx *eval.Context) values.Value {
	x, ok := ctx.EvalDecimal(a.X)
	y, also := ctx.EvalDecimal(a.Y) // evaluated even if X is NULL
	if !ok || !also {
		return values.Value{}
	}
	if y.IsZero() {
		return ctx.DivisionByZero()
	}
	x, _ = x.Divide(&y, 0) // a quotient that overflows DECIMAL is outside the integer range too
	if !ctx.Session.RoundsQuotients {
		x = x.Truncate(0)
	}
	n, unsigned, lost := x.ToInteger()
	if lost || unsigned && !a.typ.Unsigned || x.Negative && n != 0 && a.typ.Unsigned {
		return ctx.IntegerOutOfRange(a)
	}
	return values.OfInteger(n, a.typ.Unsigned)
}

func (a *Arithmetic) evalInteger(ctx *eval.Context) values.Value {
	n, unsigned, ok := ctx.EvalInteger(a.X)
	m, also, right := ctx.EvalInteger(a.Y)
	if !ok || !right {
		return values.Value{}
	}
	x, y := eval.SignMagnitudeOf(n, unsigned), eval.SignMagnitudeOf(m, also)
	var result eval.SignMagnitude
	fits := true
	switch a.Op {
	case ast.OpSubtract:
		y.Negative = !y.Negative
		result, fits = x.Add(y)
	case ast.OpAdd:
		result, fits = x.Add(y)
	case ast.OpMultiply:
		high, low := bits.Mul64(x.Magnitude, y.Magnitude)
		result, fits = eval.SignMagnitude{Magnitude: low, Negative: x.Negative != y.Negative}, high == 0
	default:
		if y.Magnitude == 0 {
			return ctx.DivisionByZero()
		}
		result = eval.SignMagnitude{Magnitude: x.Magnitude / y.Magnitude, Negative: x.Negative != y.Negative}
		if a.Op == ast.OpModulo {
			result = eval.SignMagnitude{Magnitude: x.Magnitude % y.Magnitude, Negative: x.Negative}
		}
	}
	if !fits {
		return ctx.IntegerOutOfRange(a)
	}
	return result.Value(ctx, a)
}

// A Negation is -x.
type Negation struct {
	X     eval.Expression
	class values.Class
	typ   values.Type
}

func newNegation(s *eval.Session, x eval.Expression) eval.Expression {
	t := x.Type()
	n := &Negation{X: x, class: t.Class(), typ: eval.NumberType(disk.TypeLongLong, min(int(t.Length)+1, math.MaxUint32), t.Decimals, t.Nullable)}
	n.typ.Digits = uint8(t.Precision())
	switch n.class {
	case values.ClassInt:
		value, known := eval.ConstantNonNull(s, x)
		_, literal := x.(*eval.Literal)
		if least := value.Uint() == 1<<63; known && value.Uint() >= 1<<63 && (!least || !literal || value.Kind == values.Int) {
			n.class, n.typ.Column = values.ClassDecimal, disk.TypeDecimal
		}
	case values.ClassDecimal:
		n.typ.Column = disk.TypeDecimal
	default:
		n.class, n.typ.Column = values.ClassDouble, disk.TypeDouble
		n.typ.Length = uint32(eval.DoubleWidth(t.Decimals))
	}
	return n
}

func (n *Negation) Operands() []eval.Expression { return []eval.Expression{n.X} }
func (n *Negation) Type() *values.Type          { return &n.typ }

func (n *Negation) Eval(ctx *eval.Context) values.Value {
	switch n.class {
	case values.ClassInt:
		bits, unsigned, ok := ctx.EvalInteger(n.X)
		if !ok {
			return values.Value{}
		}
		x := eval.SignMagnitudeOf(bits, unsigned)
		x.Negative = !x.Negative
		return x.Value(ctx, n)
	case values.ClassDecimal:
		d, ok := ctx.EvalDecimal(n.X)
		if !ok {
			return values.Value{}
		}
		return ctx.NewDecimal(d.Negate())
	}
	x, ok := ctx.EvalDouble(n.X)
	if !ok {
		return values.Value{}
	}
	return values.OfDouble(-x)
}

// BitOperation is a bitwise operator on 64-bit integers.
type BitOperation struct {
	Op   ast.Op
	X, Y eval.Expression // Y is nil for ~
	typ  values.Type
}

func newBitOperation(op ast.Op, x, y eval.Expression) eval.Expression {
	b := &BitOperation{Op: op, X: x, Y: y, typ: eval.NumberType(disk.TypeLongLong, eval.IntDigits, 0, x.Type().Nullable || y != nil && y.Type().Nullable)}
	b.typ.Unsigned = true
	return b
}

func (b *BitOperation) Operands() []eval.Expression {
	if b.Y == nil {
		return []eval.Expression{b.X}
	}
	return []eval.Expression{b.X, b.Y}
}
func (b *BitOperation) Type() *values.Type { return &b.typ }

func (b *BitOperation) Eval(ctx *eval.Context) values.Value {
	x, _, ok := ctx.EvalInteger(b.X)
	if !ok && (b.Y == nil || b.Op == ast.OpBitAnd || b.Op == ast.OpBitOr) { // the other operators evaluate both operands
		return values.Value{}
	}
	if b.Y == nil {
		return values.OfUint(^x)
	}
	y, _, also := ctx.EvalInteger(b.Y)
	if !ok || !also {
		return values.Value{}
	}
	switch b.Op {
	case ast.OpBitAnd:
		x &= y
	case ast.OpBitOr:
		x |= y
	case ast.OpBitXor:
		x ^= y
	case ast.OpShiftLeft:
		x <<= shiftCount(ctx, y)
	case ast.OpShiftRight:
		x >>= shiftCount(ctx, y)
	}
	return values.OfUint(x)
}

// shiftCount returns the distance of a shift. MySQL 5.5 uses only its low 32 bits.
func shiftCount(ctx *eval.Context, n uint64) uint64 {
	if n>>32 != 0 && !ctx.Session.Personality.HasRevisedFunctions() {
		return uint64(uint32(n))
	}
	return n
}

func (a *Arithmetic) Print(b *strings.Builder) {
	eval.PrintOperator(b, arithmeticNames[a.Op], a.X, a.Y)
}

func (n *Negation) Print(b *strings.Builder) {
	b.WriteString("-(")
	eval.Print(b, n.X)
	b.WriteByte(')')
}

var bitNames = map[ast.Op]string{
	ast.OpBitAnd: "&", ast.OpBitOr: "|", ast.OpBitXor: "^", ast.OpShiftLeft: "<<", ast.OpShiftRight: ">>",
}

func (x *BitOperation) Print(b *strings.Builder) {
	if x.Y == nil {
		b.WriteByte('~')
		eval.Print(b, x.X)
		return
	}
	eval.PrintOperator(b, bitNames[x.Op], x.X, x.Y)
}

var (
	_ eval.Parent = (*Arithmetic)(nil)
	_ eval.Parent = (*Negation)(nil)
	_ eval.Parent = (*BitOperation)(nil)
)
