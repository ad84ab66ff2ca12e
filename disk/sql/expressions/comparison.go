package expressions

import (
	"cmp"
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
	"strings"
)

// Comparison is a comparison such as x = y. A constant that is compared with an integer column is converted to an
// integer if nothing is lost.
type Comparison struct {
	Op         ast.Op
	X, Y       eval.Expression
	comparator eval.Comparator
	fastPath   *intComparison
	typ        *values.Type
	rows       bool // both sides were written as rows
}

// intComparison is the fast path for the most common condition, an integer column compared with a constant.
type intComparison struct {
	column    *eval.Column
	unsigned  bool
	constant  uint64
	parameter *eval.Parameter // nil if the operand is a literal
}

func newIntComparison(c *Comparison) *intComparison {
	column, ok := c.X.(*eval.Column)
	literal, constant := c.Y.(*eval.Literal)
	parameter, given := c.Y.(*eval.Parameter)
	if !ok || !constant && !given || c.comparator.Mode != eval.AsInts || !column.Definition.Type.IsInteger() || column.Definition.Type == disk.TypeYear || c.Op == ast.OpNullSafeEqual {
		return nil
	}
	if given {
		return &intComparison{column, column.Type().Unsigned, 0, parameter}
	}
	if literal.Value.IsNull() {
		return nil
	}
	n, unsigned, _ := literal.Value.ToInteger()
	if int64(n) < 0 && unsigned != column.Type().Unsigned { // one operand is outside the range of the other's type
		return nil
	}
	return &intComparison{column, column.Type().Unsigned, n, nil}
}

// compare compares the column in the current row with the constant. The result `null` reports that the column is NULL.
func (w *intComparison) compare(ctx *eval.Context) (order int, null bool) {
	value := w.column.RawValue(ctx)
	if value == nil {
		return 0, true
	}
	n, constant := values.DecodeInteger(w.column.Form(), value, w.unsigned), w.constant
	if w.parameter != nil {
		v := w.parameter.Eval(ctx)
		given, unsigned, _ := v.ToInteger()
		if constant = given; int64(given) < 0 && unsigned != w.unsigned { // one operand is outside the range of the other's type
			if w.unsigned {
				return 1, false
			}
			return -1, false
		}
	}
	if w.unsigned {
		return cmp.Compare(n, constant), false
	}
	return cmp.Compare(int64(n), int64(constant)), false
}

var comparisonNames = map[ast.Op]string{
	ast.OpEqual: "=", ast.OpNullSafeEqual: "<=>", ast.OpNotEqual: "<>", ast.OpLess: "<",
	ast.OpLessOrEqual: "<=", ast.OpGreater: ">", ast.OpGreaterOrEqual: ">=",
}

// NewComparison compares two expressions.
func NewComparison(s *eval.Session, op ast.Op, x, y eval.Expression) (*Comparison, error) {
	ordered := op >= ast.OpLess && op <= ast.OpGreaterOrEqual
	if ordered {
		eval.KeepFractionOfBound(s, &x, y)
		eval.KeepFractionOfBound(s, &y, x)
	}
	c := &Comparison{Op: op, X: x, Y: y, rows: isRow(x) && isRow(y)}
	var err error
	if c.comparator, err = eval.NewComparator(s, comparisonNames[op], &c.X, &c.Y); err != nil {
		return nil, err
	}
	c.comparator.Ordered = ordered
	c.fastPath = newIntComparison(c)
	c.typ = eval.ConditionType(x, y)
	if op == ast.OpNullSafeEqual {
		c.typ = &eval.Boolean
	}
	return c, nil
}

func isRow(e eval.Expression) bool {
	_, ok := e.(*eval.Row)
	return ok
}

// SplitRowEquality splits an equality of two rows into one comparison per element. Other conditions are returned
// unchanged.
func SplitRowEquality(condition eval.Expression) (pairs []eval.Expression) {
	c, ok := condition.(*Comparison)
	if !ok || !c.rows || c.Op != ast.OpEqual {
		return []eval.Expression{condition}
	}
	x, y := c.X.(*eval.Row), c.Y.(*eval.Row)
	for i := range x.Items {
		one := &Comparison{Op: c.Op, X: x.Items[i], Y: y.Items[i], comparator: c.comparator.Element(i), rows: isRow(x.Items[i]) && isRow(y.Items[i])}
		one.typ = eval.ConditionType(one.X, one.Y)
		pairs = append(pairs, SplitRowEquality(one)...)
	}
	return pairs
}

func (c *Comparison) Operands() []eval.Expression { return []eval.Expression{c.X, c.Y} }
func (c *Comparison) Type() *values.Type          { return c.typ }

// Hasher returns a hash function under which equal operands have the same hash, if such a function exists.
func (c *Comparison) Hasher() (eval.Hasher, bool) {
	if mode := c.comparator.Mode; c.Op == ast.OpNullSafeEqual && (mode == eval.AsDoubles || mode == eval.AsJSON) { // <=> converts these in another way
		return eval.Hasher{}, false
	}
	return c.comparator.Hasher(c.X, c.Y)
}

// ComparedOperands returns the operands, which may be rows. If the result is NULL, then one of them is NULL.
func (c *Comparison) ComparedOperands() []eval.Expression { return c.Operands() }

func (c *Comparison) Eval(ctx *eval.Context) values.Value {
	if c.Op == ast.OpNullSafeEqual {
		return values.OfBool(c.comparator.NullSafeEqual(ctx, c.X, c.Y))
	}
	var order int
	var null bool
	if c.fastPath != nil {
		order, null = c.fastPath.compare(ctx)
	} else {
		order, null = c.comparator.Compare(ctx, c.X, c.Y)
	}
	if null {
		return values.Value{}
	}
	return values.OfBool(satisfies(c.Op, order))
}

// satisfies reports whether the result of a three-way comparison satisfies an operator.
func satisfies(op ast.Op, order int) bool {
	switch op {
	case ast.OpEqual:
		return order == 0
	case ast.OpNotEqual:
		return order != 0
	case ast.OpLess:
		return order < 0
	case ast.OpLessOrEqual:
		return order <= 0
	case ast.OpGreater:
		return order > 0
	}
	return order >= 0
}

// A Between is x BETWEEN low AND high.
type Between struct {
	X, Low, High eval.Expression
	Not          bool
	low, high    eval.Comparator
	typ          *values.Type
}

func newBetween(s *eval.Session, x, low, high eval.Expression, not bool) (_ eval.Expression, err error) {
	eval.DeriveTime(s, &x, low)
	eval.DeriveDate(s, &x, low)
	eval.DeriveExactNumber(s, &x, low, high)
	eval.DeriveComparand(s, &low, x)
	eval.DeriveComparand(s, &high, x)
	eval.KeepFractionOfBound(s, &x, low)
	eval.KeepFractionOfBound(s, &low, x)
	eval.KeepFractionOfBound(s, &high, x)
	b := &Between{X: x, Low: low, High: high, Not: not, typ: eval.ConditionType(x, low, high)}
	if eval.ColumnCount(x) != 1 || eval.ColumnCount(low) != 1 || eval.ColumnCount(high) != 1 {
		return nil, errno.New(errno.OperandColumns, 1)
	}
	if !not {
		eval.WarnInvalidDateBound(s, x, low)
		eval.WarnInvalidDateBound(s, x, high)
	}
	b.low, b.high, err = eval.NewBetweenComparators(s, "between", &b.X, &b.Low, &b.High)
	if err == nil && (eval.ConvertsAtRunTime(b.X, b.Low) || eval.ConvertsAtRunTime(b.X, b.High)) {
		return b.asComparisons(s)
	}
	return b, err
}

// asComparisons compiles BETWEEN as two comparisons, so that each can convert its bound.
func (b *Between) asComparisons(s *eval.Session) (eval.Expression, error) {
	below, err := NewComparison(s, ast.OpGreaterOrEqual, b.X, b.Low)
	if err != nil {
		return nil, err
	}
	above, err := NewComparison(s, ast.OpLessOrEqual, b.X, b.High)
	if err != nil {
		return nil, err
	}
	both := NewAnd(below, above)
	if b.Not {
		return &Not{both, b.typ}, nil
	}
	return both, nil
}

func (b *Between) Operands() []eval.Expression { return []eval.Expression{b.X, b.Low, b.High} }
func (b *Between) Type() *values.Type          { return b.typ }

func (b *Between) Eval(ctx *eval.Context) values.Value {
	if b.low.Mode == eval.AsInts {
		return b.evalIntegers(ctx)
	}
	x := b.low.EvalOperand(ctx, b.X)
	if x.IsNull() {
		return x
	}
	below, above := false, false
	if b.low.Mode == eval.AsDoubles && x.Kind == values.String { // convert once for both bounds
		x = values.OfDouble(ctx.ToDouble(&x))
	}
	low := b.low.EvalOperand(ctx, b.Low)
	if !low.IsNull() {
		below = b.low.CompareValues(ctx, &x, &low, b.X.Type(), b.Low.Type()) < 0
	}
	high := b.high.EvalOperand(ctx, b.High)
	if !high.IsNull() {
		above = b.high.CompareValues(ctx, &x, &high, b.X.Type(), b.High.Type()) > 0
	}
	if (low.IsNull() || high.IsNull()) && !below && !above {
		return values.Value{}
	}
	return values.OfBool((below || above) == b.Not)
}

// evalInt evaluates an integer operand, with a fast path for literals, parameters and columns. The result `large`
// reports that the operand is unsigned and beyond int64.
func evalInt(ctx *eval.Context, e eval.Expression) (n int64, large, ok bool) {
	var v *values.Value
	switch e := e.(type) {
	case *eval.Literal:
		v = &e.Value
	case *eval.Parameter:
		if e.Index < len(ctx.Parameters) {
			v = &ctx.Parameters[e.Index]
		}
	case *eval.Column:
		if t := e.Definition.Type; t.IsInteger() && t != disk.TypeYear {
			value := e.RawValue(ctx)
			if value == nil {
				return 0, false, false
			}
			n = int64(values.DecodeInteger(e.Form(), value, e.Type().Unsigned))
			return n, n < 0 && e.Type().Unsigned, true
		}
	}
	if v != nil && (v.Kind == values.Int || v.Kind == values.Uint) {
		n = int64(v.Uint64())
		return n, n < 0 && v.Kind == values.Uint, true
	}
	bits, unsigned, ok := ctx.EvalInteger(e)
	return int64(bits), int64(bits) < 0 && unsigned, ok
}

// evalIntegers compares the operands as integers of either signedness.
func (b *Between) evalIntegers(ctx *eval.Context) values.Value {
	n, large, known := evalInt(ctx, b.X)
	if !known {
		return values.Value{}
	}
	low, lowLarge, lowKnown := evalInt(ctx, b.Low)
	high, highLarge, highKnown := evalInt(ctx, b.High)
	below := lowKnown && (large == lowLarge && n < low || lowLarge && !large)
	above := highKnown && (large == highLarge && n > high || large && !highLarge)
	if (!lowKnown || !highKnown) && !below && !above {
		return values.Value{}
	}
	return values.OfBool((below || above) == b.Not)
}

func (c *Comparison) Print(b *strings.Builder) {
	eval.PrintOperator(b, comparisonNames[c.Op], c.X, c.Y)
}

func (x *Between) Print(b *strings.Builder) {
	b.WriteByte('(')
	eval.Print(b, x.X)
	if x.Not {
		b.WriteString(" not")
	}
	b.WriteString(" between ")
	eval.PrintAll(b, " and ", x.Low, x.High)
	b.WriteByte(')')
}

var (
	_ eval.Parent           = (*Comparison)(nil)
	_ eval.NullFromOperands = (*Comparison)(nil)
	_ eval.Parent           = (*Between)(nil)
)

// newComparison is NewComparison for an operator that the statement has written.
func (c *compiler) newComparison(op ast.Op, x, y eval.Expression) (*Comparison, error) {
	if c.inCondition {
		eval.NarrowForFloat(c.session, x, &y)
		eval.NarrowForFloat(c.session, y, &x)
		c.widenForDecimals(op, &x, &y)
	}
	eval.ReduceDateSubquery(c.session, x, &y)
	eval.ReduceDateSubquery(c.session, y, &x)
	return NewComparison(c.session, op, x, y)
}

// widenForDecimals applies eval.WidenForDecimal to both operands, or to the elements of an equality of rows.
func (c *compiler) widenForDecimals(op ast.Op, x, y *eval.Expression) {
	if op == ast.OpEqual && isRow(*x) && isRow(*y) {
		a, b := eval.RowOf(*x).Items, eval.RowOf(*y).Items
		for i := range min(len(a), len(b)) {
			c.widenForDecimals(op, &a[i], &b[i])
		}
		return
	}
	eval.WidenForDecimal(c.session, *x, y)
	eval.WidenForDecimal(c.session, *y, x)
}
