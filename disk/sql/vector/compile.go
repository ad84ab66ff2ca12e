package vector

import (
	"math"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/functions"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// kernelsMax limits the kernels of a worker, and thereby the recursion depth. Each kernel has about 2 KB of vectors.
const kernelsMax = 512

// A compiler turns expressions into kernels. Its methods return nil for an expression that has no kernel.
type compiler struct {
	table      *Table
	ctx        eval.Context // evaluates constants without affecting the statement's own context
	warned     bool
	kernels    int
	mayDecline bool // a kernel implements an operation that can raise a warning or an error
}

func newCompiler(ctx *eval.Context, table *Table) *compiler {
	c := &compiler{table: table, ctx: eval.Context{Session: ctx.Session.WithoutWarnings(), Rows: ctx.Rows, Parameters: ctx.Parameters, Variables: ctx.Variables}}
	c.ctx.Session.Warn = func(string, *errno.Error) { c.warned = true }
	return c
}

// hasRoom counts a kernel, and reports whether the count is within kernelsMax.
func (c *compiler) hasRoom() bool {
	c.kernels++
	return c.kernels <= kernelsMax
}

// isConstant reports whether an expression has one value during the scan, and can be evaluated before the scan starts.
func (c *compiler) isConstant(e eval.Expression) bool {
	constant := true
	eval.Walk(e, func(e eval.Expression) bool {
		switch e := e.(type) {
		case *eval.Column:
			constant = constant && e.Row != c.table.Number && e.Row < len(c.ctx.Rows)
		case *eval.Variable:
		case *expressions.SubqueryExpr:
			constant = false
		default:
			constant = constant && eval.OwnVolatility(e) == eval.Immutable
		}
		return constant
	})
	return constant
}

// isSilent reports whether all constants so far have been evaluated without a warning or an error.
func (c *compiler) isSilent() bool { return !c.warned && c.ctx.Err == nil }

// column returns e if it is a column that the scan reads.
func (c *compiler) column(e eval.Expression) *eval.Column {
	column, ok := e.(*eval.Column)
	if !ok || column.Row != c.table.Number || c.table.Used != nil && !c.table.Used[column.Column] {
		return nil
	}
	return column
}

// The type `exact` is a kernel for an integer or a decimal.
type exact struct {
	numberKernel
	scale int
	loss  scaleLoss
}

// A scaleLoss says which values have fewer decimals in row-by-row evaluation than the kernel's scale. That matters for
// a sum, because the precision of a later division depends on the decimals of its operand.
type scaleLoss uint8

const (
	lossNever scaleLoss = iota
	lossAtZero
	lossAnywhere
)

func (c *compiler) exact(e eval.Expression) *exact {
	if class := e.Type().Class(); !c.hasRoom() || class != values.ClassInt && class != values.ClassDecimal && e.Type().Column != disk.TypeNull {
		return nil
	}
	if c.isConstant(e) {
		return c.exactConstant(e)
	}
	c.mayDecline = c.mayDecline || c.column(e) == nil
	switch e := e.(type) {
	case *eval.Column:
		return c.exactColumn(e)
	case *expressions.Arithmetic:
		return c.exactArithmetic(e)
	case *expressions.Negation:
		if x := c.exact(e.X); x != nil {
			return &exact{&arithmetic{op: ast.OpSubtract, x: newConstantNumber(0, false), y: x.numberKernel}, x.scale, x.loss}
		}
	case *functions.Call:
		return c.exactCall(e)
	default:
		if p := c.operator(e); p != nil {
			return &exact{numberKernel: &truthNumber{condition: p}}
		}
	}
	return nil
}

// scaledConstant evaluates an exact constant. ok is false for NULL.
func (c *compiler) scaledConstant(e eval.Expression) (n int64, scale int, ok bool) {
	switch v := e.Eval(&c.ctx); v.Kind {
	case values.Int, values.Uint:
		n, ok = int64(v.Uint64()), v.Kind == values.Int || v.Uint64() <= math.MaxInt64
	case values.DecimalKind:
		d := v.Decimal()
		n, ok = d.Scaled()
		scale, ok = int(d.Scale), ok && e.Type().Class() == values.ClassDecimal
	}
	return n, scale, ok && c.isSilent()
}

func (c *compiler) exactConstant(e eval.Expression) *exact {
	if l, ok := e.(*eval.Literal); ok && l.Value.IsNull() {
		return &exact{numberKernel: newConstantNumber(0, true)}
	}
	if n, scale, ok := c.scaledConstant(e); ok {
		return &exact{numberKernel: newConstantNumber(n, false), scale: scale}
	}
	return nil
}

func fixedColumn(e *eval.Column) storedColumn {
	return storedColumn{number: e.Column, width: e.Definition.ValueBytes()}
}

func (c *compiler) integerColumn(e *eval.Column, unsigned bool) integerColumn {
	return integerColumn{storedColumn: fixedColumn(e), unsigned: unsigned, form: e.Form()}
}

func (c *compiler) exactColumn(e *eval.Column) *exact {
	switch d := e.Definition; {
	case c.column(e) == nil:
	case d.Type.IsInteger() && d.Type != disk.TypeYear:
		column := c.integerColumn(e, d.Unsigned())
		return &exact{numberKernel: &column}
	case d.Type == disk.TypeDecimal && d.Decimals() <= values.ScaledMax && d.ValueBytes() > 0:
		return &exact{numberKernel: &decimalColumn{storedColumn: fixedColumn(e), groups: digitGroups(d.Precision())}, scale: d.Decimals()}
	}
	return nil
}

// rescale returns a kernel for the same numbers at an equal or higher scale.
func (x *exact) rescale(scale int) numberKernel {
	if scale == x.scale {
		return x.numberKernel
	}
	factor := values.PowerOfTen(scale - x.scale)
	if constant, ok := x.numberKernel.(*constantNumber); ok {
		if n, lost := multiply(constant.out.values[0], factor); lost == 0 {
			return newConstantNumber(n, constant.out.null != nil)
		}
	}
	return &arithmetic{op: ast.OpMultiply, x: x.numberKernel, y: newConstantNumber(factor, false)}
}

func (c *compiler) exactArithmetic(e *expressions.Arithmetic) *exact {
	x, y := c.exact(e.X), c.exact(e.Y)
	if x == nil || y == nil {
		return nil
	}
	integers := e.X.Type().Class() == values.ClassInt && e.Y.Type().Class() == values.ClassInt
	kernel := &arithmetic{op: e.Op, x: x.numberKernel, y: y.numberKernel, unsigned: integers && e.Type().Unsigned}
	made := &exact{kernel, x.scale + y.scale, max(x.loss, y.loss)}
	switch e.Op {
	case ast.OpAdd, ast.OpSubtract:
		made.scale = max(x.scale, y.scale)
		kernel.x, kernel.y = x.rescale(made.scale), y.rescale(made.scale)
		if x.loss > lossNever && x.scale > y.scale || y.loss > lossNever && y.scale > x.scale {
			made.loss = lossAnywhere
		} else if made.scale > 0 { // a difference of equal numbers has no decimals
			made.loss = max(made.loss, lossAtZero)
		}
	case ast.OpMultiply:
		if made.scale > values.ScaledMax {
			return nil
		}
	default:
		if !integers || e.Op == ast.OpDivide {
			return nil
		}
	}
	return made
}

var dateParts = map[string]struct{ factor, period int64 }{
	"year": {yearFactor, 10_000}, "month": {monthFactor, 100}, "day": {dayFactor, 100}, "dayofmonth": {dayFactor, 100},
}

func (c *compiler) exactCall(e *functions.Call) *exact {
	if e.IsSearchedCase() {
		return c.choice(e)
	}
	if part, ok := dateParts[e.Name()]; ok && c.column(e.Args[0]) != nil {
		if date := c.date(e.Args[0], nil); date != nil {
			return &exact{numberKernel: &datePart{date: date, factor: part.factor, period: part.period}}
		}
	}
	return nil
}

func (c *compiler) choice(e *functions.Call) *exact {
	kernel := &choice{unsigned: e.Type().Unsigned}
	made := &exact{numberKernel: kernel}
	var results []*exact
	for i, argument := range e.Args {
		if i%2 == 0 && i < len(e.Args)-1 {
			condition := c.predicate(argument)
			if kernel.conditions = append(kernel.conditions, condition); condition == nil {
				return nil
			}
			continue
		}
		result := c.exact(argument)
		if result == nil {
			return nil
		}
		results, made.scale = append(results, result), max(made.scale, result.scale)
	}
	if len(e.Args)%2 == 0 {
		results = append(results, c.exactConstant(eval.Null()))
	}
	for _, result := range results {
		loss := result.loss
		if result.scale < made.scale {
			if constant, ok := result.numberKernel.(*constantNumber); ok && constant.out.values[0] == 0 {
				loss = lossAtZero
			} else {
				loss = lossAnywhere
			}
		}
		kernel.results, made.loss = append(kernel.results, result.rescale(made.scale)), max(made.loss, loss)
	}
	if made.scale > int(e.Type().Decimals) { // the result is rounded
		return nil
	}
	return made
}

// date compiles an operand that is compared as a date. `beside` is the type of the other operand.
func (c *compiler) date(e eval.Expression, beside *values.Type) numberKernel {
	if !c.hasRoom() {
		return nil
	}
	if n, ok := c.dateConstant(e, beside); ok {
		return newConstantNumber(n, false)
	}
	column := c.column(e)
	if column == nil {
		return nil
	}
	stored := c.integerColumn(column, column.Form() == disk.FormRow)
	switch column.Definition.Type {
	case disk.TypeDate:
		return &dateColumn{stored}
	case disk.TypeDateTime:
		return &stored
	case disk.TypeTimestamp:
		return &timestampColumn{c.integerColumn(column, true), c.ctx.Session.Zone}
	case disk.TypeDateTime2, disk.TypeTimestamp2:
		if column.Type().Fraction > 0 {
			return newFractionalColumn(column, c.ctx.Session.Zone)
		}
	}
	return nil
}

// hasRepeatedHours reports whether an expression is a TIMESTAMP in a time zone whose clocks have changed. Its local
// times, which the kernels compare, are then not in the order of its instants.
func (c *compiler) hasRepeatedHours(e eval.Expression) bool {
	if e.Type().Column != disk.TypeTimestamp {
		return false
	}
	_, end := time.Unix(0, 0).In(c.ctx.Session.Zone).ZoneBounds()
	return !end.IsZero()
}

func (c *compiler) dateConstant(e eval.Expression, beside *values.Type) (n int64, ok bool) {
	if !c.isConstant(e) {
		return 0, false
	}
	v := (&eval.Comparator{Mode: eval.AsDates}).EvalOperand(&c.ctx, e)
	if v.IsNull() {
		return 0, false
	}
	v = c.ctx.AsDate(v, e.Type(), beside)
	m := v.AsTemporal()
	ok = v.Kind == values.DateTime && c.isSilent() && !m.Negative && m.Month <= 12 && m.Hour < 24
	if beside.Fraction > 0 {
		return fractionalNumber(m.PackedSeconds(), int64(m.Micros)), ok
	}
	return dateNumber(&m), ok && m.Micros == 0
}

func (c *compiler) double(e eval.Expression) doubleKernel {
	if !c.hasRoom() {
		return nil
	}
	if c.isConstant(e) {
		if x, ok := c.ctx.EvalDouble(e); ok && c.isSilent() && e.Type().Class() != values.ClassString && !math.IsInf(x, 0) && !math.IsNaN(x) {
			return newConstantDouble(x)
		}
		return nil
	}
	column := c.column(e)
	a, computed := e.(*expressions.Arithmetic)
	switch {
	case column == nil && !computed:
	case e.Type().Class() != values.ClassDouble:
		if x := c.exact(e); x != nil {
			return &numberAsDouble{number: x.numberKernel, divisor: float64(values.PowerOfTen(x.scale))}
		}
	case column != nil:
		return &doubleColumn{storedColumn: fixedColumn(column)}
	case a.Op != ast.OpModulo:
		c.mayDecline = true
		if x, y := c.double(a.X), c.double(a.Y); x != nil && y != nil {
			return &doubleArithmetic{op: a.Op, x: x, y: y}
		}
	}
	return nil
}

func (c *compiler) text(e eval.Expression) *text {
	if c.isConstant(e) {
		if v := e.Eval(&c.ctx); v.Kind == values.String && c.isSilent() {
			return &text{constant: append([]byte{}, v.Bytes()...)}
		}
		return nil
	}
	if call, ok := e.(*functions.Call); ok {
		return c.substring(call)
	}
	column := c.column(e)
	if column == nil {
		return nil
	}
	switch t := column.Definition.Type; {
	case t == disk.TypeVarChar, t == disk.TypeEnum, t.IsBlob() && t != disk.TypeGeometry && t != disk.TypeJSON,
		t == disk.TypeString && c.ctx.Session.Mode&eval.ModePadCharToFullLength == 0:
		return &text{column: column.Definition, number: column.Column, form: column.Form()}
	}
	return nil
}

// substring compiles LEFT or SUBSTRING of a column, if the other arguments are positive constants.
func (c *compiler) substring(e *functions.Call) *text {
	const lengthMax = math.MaxInt32
	bounds := []int{1, lengthMax}
	switch e.Name() {
	case "left":
		bounds = bounds[:1]
	case "substring", "substr", "mid":
		bounds = bounds[:0]
	default:
		return nil
	}
	for _, argument := range e.Args[1:] {
		if !c.isConstant(argument) || argument.Type().Class() != values.ClassInt {
			return nil
		}
		n, _, ok := c.scaledConstant(argument)
		if !ok || n < 1 || n > lengthMax {
			return nil
		}
		bounds = append(bounds, int(n))
	}
	if c.column(e.Args[0]) == nil || e.Args[0].Type().Collation != e.Type().Collation {
		return nil
	}
	whole := c.text(e.Args[0])
	if bounds = bounds[:2]; whole != nil {
		whole.part = &substring{skip: bounds[0] - 1, length: bounds[1], collation: e.Type().Collation}
	}
	return whole
}
