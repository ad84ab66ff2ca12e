package expressions

import (
	"math"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/functions"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// An Aggregate computes one value from a group of rows.
type Aggregate interface {
	Type() *values.Type
	New() Accumulator
}

// Accumulator is the state of an aggregate for one group. It copies the values that it retains.
type Accumulator interface {
	Add(ctx *eval.Context)
	Result(ctx *eval.Context) values.Value
}

// AggregatePrinter prints an aggregate for error messages.
type AggregatePrinter struct {
	Tree *ast.Aggregate
	Args []eval.Expression
}

func (a *AggregatePrinter) Print(b *strings.Builder) {
	b.WriteString(a.Tree.Name + "(")
	if a.Tree.Distinct {
		b.WriteString("distinct ")
	}
	if len(a.Args) == 0 {
		b.WriteByte('0')
	}
	eval.PrintAll(b, ",", a.Args[:len(a.Args)-len(a.Tree.Order)]...)
	b.WriteByte(')')
}

// checkFinite returns a floating-point result, or fails if its computation has overflowed.
func (a *AggregatePrinter) checkFinite(ctx *eval.Context, x float64) values.Value {
	if (math.IsInf(x, 0) || math.IsNaN(x)) && ctx.Session.Personality.RefusesNonFiniteNumbers() {
		var text strings.Builder
		a.Print(&text)
		ctx.Fail(errno.New(errno.DataOutOfRange, "DOUBLE", text.String()))
		return values.Value{}
	}
	return values.OfDouble(x)
}

// aggregate implements the aggregates that need only constant state per group.
type aggregate struct {
	args           []eval.Expression
	printer        AggregatePrinter
	typ            values.Type
	newAccumulator func(a *aggregate) Accumulator
	extraScale     int // fraction digits that AVG adds to those of its argument
	doubleSlot     int // see AlsoAsDouble
	sign           int // -1 for MIN, 1 for MAX
	isMean         bool
	ungrouped      bool // see MarkUngrouped
	keepsFraction  bool // see KeepTimeFraction
	countsAll      bool // COUNT(*)
}

func (a *aggregate) Type() *values.Type { return &a.typ }
func (a *aggregate) New() Accumulator   { return a.newAccumulator(a) }

// MinMaxArgument returns the argument of MIN or MAX. It returns nil for other aggregates, and also if the aggregate
// orders values differently from an index. ENUM and SET values, for example, are compared as strings.
func (a *aggregate) MinMaxArgument() (of eval.Expression, highest bool) {
	if a.sign == 0 || a.args[0].Type().Column == disk.TypeEnum || a.args[0].Type().Column == disk.TypeSet {
		return nil, false
	}
	return a.args[0], a.sign > 0
}

// CountsAll reports whether the aggregate is COUNT(*) or counts a non-nullable value. MySQL 5.5 treats the two alike.
func (a *aggregate) CountsAll() bool { return a.countsAll }

// IsMean reports whether the aggregate is AVG or a variance, whose state MySQL 5.5 stores as bytes.
func (a *aggregate) IsMean() bool { return a.isMean }

// MinMaxArgument returns the argument of MIN or MAX, or nil for other aggregates.
func MinMaxArgument(a Aggregate) eval.Expression {
	if a, ok := a.(*aggregate); ok && a.sign != 0 {
		return a.args[0]
	}
	return nil
}

// NewAggregate compiles an aggregate such as COUNT or SUM. args are its arguments, followed by the ORDER BY keys of
// GROUP_CONCAT.
func NewAggregate(s *eval.Session, tree *ast.Aggregate, args []eval.Expression) (Aggregate, error) {
	for _, arg := range args {
		if eval.ColumnCount(arg) != 1 {
			return nil, errno.New(errno.OperandColumns, 1)
		}
	}
	if tree.Name == "group_concat" {
		return newGroupConcat(s, tree, args)
	}
	if tree.Name == "sum" || tree.Name == "avg" {
		args = []eval.Expression{functions.AsNumber(s, args[0])}
	}
	if tree.Name == "min" || tree.Name == "max" {
		e := args[0]
		err := eval.CheckComparable(s, tree.Name, e)
		if err == nil && isEnumOfView(e) { // the result is a plain string
			e, err = functions.NewByName(s, "concat", e)
		}
		if err != nil {
			return nil, err
		}
		args = []eval.Expression{e}
	}
	a := &aggregate{args: args, printer: AggregatePrinter{Tree: tree, Args: args}, extraScale: s.Limits.DivPrecisionIncrement, typ: eval.NumberType(disk.TypeLongLong, eval.IntDigits, 0, false)}
	isRevised := s.Personality.HasRevisedAggregates()
	if !isRevised {
		a.typ.Coercibility = values.CoercibilityCoercible // in string context it is a binary string
	}
	switch tree.Name {
	case "count":
		a.countsAll = len(args) == 0 || len(args) == 1 && !tree.Distinct && !args[0].Type().Nullable
		a.newAccumulator = func(a *aggregate) Accumulator { return &countAccumulator{args: a.args} }
	case "sum":
		a.prepareSum()
	case "avg":
		a.isMean = true
		if a.prepareAverage(); isRevised && a.typ.Column == disk.TypeDouble {
			a.typ.Length = uint32(eval.DoubleWidth(a.typ.Decimals))
		}
	case "min":
		a.prepareMinMax(s, -1)
	case "max":
		a.prepareMinMax(s, 1)
	case "std", "stddev_samp", "variance", "var_samp":
		a.isMean = true
		a.prepareVariance(tree.Name)
		if isRevised {
			a.typ.Length, a.typ.Decimals = eval.DoubleLength, values.NotFixedDecimals
		}
	case "json_arrayagg", "json_objectagg":
		a.typ, args[len(args)-1] = values.JSONType(true), functions.AsJSONValue(s, args[len(args)-1])
		a.newAccumulator = func(a *aggregate) Accumulator { return &jsonAccumulator{args: a.args} }
	case "bit_and", "bit_or", "bit_xor":
		if functions.IsByteString(s, args[0]) {
			return a, a.prepareByteAggregate(bitAggregateOps[tree.Name])
		}
		a.typ.Unsigned = true
		name := tree.Name
		a.newAccumulator = func(a *aggregate) Accumulator { return newBitAggregate(name, a.args[0]) }
	default:
		return nil, errno.New(errno.NotSupportedYet, tree.Name)
	}
	if tree.Distinct && a.sign == 0 { // duplicates do not affect MIN and MAX
		return newDistinct(a), nil
	}
	return a, nil
}

// isEnumOfView reports whether an expression is an ENUM or SET column of a merged view.
func isEnumOfView(e eval.Expression) bool {
	c, ok := e.(*eval.Column)
	return ok && c.OfView && c.Type().Values != nil
}

type countAccumulator struct {
	args []eval.Expression // empty if all rows are counted
	n    int64
}

func (c *countAccumulator) Add(ctx *eval.Context) {
	for _, arg := range c.args {
		if ctx.IsNull(arg) {
			return
		}
	}
	c.n++
}

func (c *countAccumulator) Result(*eval.Context) values.Value { return values.OfInt(c.n) }

func (a *aggregate) hasExactArgument() bool {
	k := a.args[0].Type().Class()
	return k == values.ClassInt || k == values.ClassDecimal
}

func (a *aggregate) prepareSum() {
	t := a.args[0].Type()
	a.typ.Nullable = true
	if a.hasExactArgument() {
		a.typ.Column = disk.TypeDecimal
		a.typ.SetPrecision(t.Precision()+eval.SumExtraDigits, t.Decimals)
		a.newAccumulator = func(a *aggregate) Accumulator { return &decimalSum{arg: a.args[0], extraScale: -1} }
		return
	}
	a.typ.Column, a.typ.Decimals, a.typ.Length = disk.TypeDouble, t.Decimals, uint32(eval.DoubleWidth(t.Decimals))
	a.newAccumulator = func(a *aggregate) Accumulator { return &doubleSum{arg: a.args[0], printer: &a.printer} }
}

func (a *aggregate) prepareAverage() {
	t := a.args[0].Type()
	a.typ.Nullable = true
	if a.hasExactArgument() {
		a.typ.Column = disk.TypeDecimal
		a.typ.SetPrecision(t.Precision()+a.extraScale, uint8(min(int(t.Decimals)+a.extraScale, values.ScaleMax)))
		a.newAccumulator = func(a *aggregate) Accumulator {
			return &decimalSum{arg: a.args[0], extraScale: a.extraScale, doubleSlot: a.doubleSlot}
		}
		return
	}
	a.typ.Column, a.typ.Decimals = disk.TypeDouble, uint8(min(int(t.Decimals)+a.extraScale, values.NotFixedDecimals))
	a.typ.Length = uint32(t.ByteLength() + a.extraScale)
	a.newAccumulator = func(a *aggregate) Accumulator { return &doubleSum{arg: a.args[0], printer: &a.printer, average: true} }
}

// AlsoAsDouble makes an exact AVG store its result as a DOUBLE too, in an element of eval.Context.Aggregates.
func AlsoAsDouble(of Aggregate, slot int) {
	if d, ok := of.(distinctAggregate); ok {
		of = d.aggregate
	}
	of.(*aggregate).doubleSlot = slot
}

type decimalSum struct {
	arg        eval.Expression
	extraScale int // of AVG; -1 for SUM
	doubleSlot int
	sum        values.Decimal
	pending    int64 // integers not yet added to sum
	n          int64
}

func (s *decimalSum) Add(ctx *eval.Context) {
	v := s.arg.Eval(ctx)
	if v.Kind == values.Int && -pendingMax < v.Int() && v.Int() < pendingMax {
		if s.pending += v.Int(); s.pending >= pendingMax || s.pending <= -pendingMax {
			s.flush()
		}
		s.n++
		return
	}
	if d, ok := ctx.DecimalResult(&v, s.arg); ok {
		s.sum, _ = s.sum.Add(&d)
		s.n++
	}
}

const pendingMax = 1 << 62

// flush adds the pending integers to the sum.
func (s *decimalSum) flush() {
	d := values.DecimalOfInt(s.pending)
	s.sum, _ = s.sum.Add(&d)
	s.pending = 0
}

func (s *decimalSum) Result(ctx *eval.Context) values.Value {
	if s.n == 0 {
		return values.Value{}
	}
	s.flush()
	if s.extraScale < 0 {
		return ctx.NewDecimal(s.sum)
	}
	if s.doubleSlot != 0 {
		ctx.Aggregates[s.doubleSlot] = values.OfDouble(s.sum.Double() / float64(s.n))
	}
	n := values.DecimalOfInt(s.n)
	average, _ := s.sum.Divide(&n, s.extraScale)
	return ctx.NewDecimal(average)
}

type doubleSum struct {
	arg     eval.Expression
	printer *AggregatePrinter
	average bool
	sum     float64
	n       int64
}

func (s *doubleSum) Add(ctx *eval.Context) {
	if x, ok := ctx.EvalDouble(s.arg); ok {
		s.sum += x
		s.n++
	}
}

func (s *doubleSum) Result(ctx *eval.Context) values.Value {
	if s.n == 0 {
		return values.Value{}
	}
	if s.average {
		return s.printer.checkFinite(ctx, s.sum/float64(s.n))
	}
	return s.printer.checkFinite(ctx, s.sum)
}

func (a *aggregate) prepareMinMax(s *eval.Session, sign int) {
	t := a.args[0].Type()
	a.typ, a.sign = *t, sign
	keepsBits := t.Column == disk.TypeBit && s.Personality.KeepsBitValues()
	if a.typ.Boolean = false; keepsBits || t.Fraction > 0 || t.Column == disk.TypeJSON || t.IsTemporal() && s.Personality.RoundsFractions() { // none of 5.5's conversions apply
		a.typ.Nullable, a.typ.Name = true, ""
		how := eval.ComparatorFor(t)
		if t.Column == disk.TypeJSON {
			how = eval.Comparator{Mode: eval.AsJSON}
		}
		a.newAccumulator = func(a *aggregate) Accumulator { return &minMaxAccumulator{arg: a.args[0], comparator: how, sign: sign} }
		return
	}
	a.typ.HoursMayOverflow = false
	a.typ.Nullable, a.typ.Zerofill, a.typ.Float32, a.typ.VariableScale, a.typ.Name, a.typ.Digits = true, false, false, false, "", 0
	switch t.Class() {
	case values.ClassDouble:
		a.typ.Length = uint32(eval.DoubleWidth(a.typ.Decimals))
		a.typ.Float32 = t.Float32 && s.Personality.HasRevisedAggregates()
	case values.ClassInt:
		if a.typ.Length = intLength; s.Personality.HasRevisedAggregates() {
			a.typ.Length, a.typ.Digits = t.Length, t.Digits
		}
	case values.ClassString:
		a.typ.Length, a.typ.LengthInBytes = uint32(t.ByteLength()), true
		if t.Column == disk.TypeNull {
			a.typ.Column = disk.TypeVarString
		}
		if t.Coercibility == values.CoercibilityNumeric && t.Collation == collation.Binary {
			a.typ.Collation, a.typ.LengthInBytes = s.Collation, false
		}
	}
	how := eval.ComparatorFor(&a.typ)
	dated := t.Column == disk.TypeString && t.Coercibility == values.CoercibilityNumeric // a date computed from a string keeps its type
	if _, column := a.args[0].(*eval.Column); !column && !dated && !a.typ.Float32 {
		a.typ.Column, a.typ.WholeSeconds = eval.ClassType(t.Class(), a.typ.ByteLength()), t.IsTemporal() || t.WholeSeconds
	}
	a.newAccumulator = func(a *aggregate) Accumulator {
		return &minMaxAccumulator{arg: a.args[0], comparator: how, sign: sign, plainString: a.ungrouped, keepsFraction: a.keepsFraction}
	}
}

// MarkUngrouped tells an aggregate that its SELECT has no GROUP BY. The MIN or MAX of an ENUM or SET is then a plain
// string; with GROUP BY, the value keeps its number, as it does in MySQL's temporary table.
func MarkUngrouped(of Aggregate) {
	if a, ok := of.(*aggregate); ok {
		a.ungrouped = true
	}
}

// KeepTimeFraction makes MIN or MAX keep the fraction of a TIME that is computed from a string, as MySQL 5.7 does.
func KeepTimeFraction(of Aggregate) {
	if a, ok := of.(*aggregate); ok {
		a.keepsFraction = a.sign != 0 && a.args[0].Type().Column == disk.TypeTime
	}
}

const intLength = 20 // display length of MIN and MAX of integers

type minMaxAccumulator struct {
	arg           eval.Expression
	comparator    eval.Comparator
	sign          int
	plainString   bool
	keepsFraction bool
	best          values.Value
}

func (b *minMaxAccumulator) Add(ctx *eval.Context) {
	v := b.arg.Eval(ctx)
	if v.IsNull() {
		return
	}
	if b.comparator.Mode == eval.AsInts && v.Kind == values.String && !(b.arg.Type().Column == disk.TypeBit && ctx.Session.Personality.KeepsBitValues()) { // BIT
		v = v.AsInteger()
	}
	t := b.arg.Type()
	if v.Kind == values.String && (b.comparator.Mode == eval.AsTimes || !t.Merged) {
		v = values.RestoreTemporal(v, t)
	}
	if b.best.IsNull() || b.comparator.CompareValues(ctx, &v, &b.best, t, t)*b.sign > 0 {
		b.best = v.Clone()
		if m := v.AsTemporal(); v.IsTemporal() && m.Micros != 0 && v.Fraction() == 0 && t.IsTemporal() && !b.keepsFraction { // such a column cannot hold microseconds
			m.Micros = 0
			b.best = values.OfTemporal(v.Kind, &m)
		}
	}
}

func (b *minMaxAccumulator) Result(*eval.Context) values.Value {
	if t := b.arg.Type(); t.Merged && t.Column == disk.TypeDateTime && !b.best.IsNull() { // COALESCE(date, datetime) may give only a date
		if m, kind, _ := b.best.ToDateTime(values.AllowZeroParts | values.AllowInvalid); kind == values.Date {
			return values.OfDateTime(&m)
		}
	}
	if b.plainString && b.best.IsEnum() {
		return values.OfString(b.best.Bytes()).WithoutWarning()
	}
	return b.best.WithoutWarning()
}

func (a *aggregate) prepareVariance(name string) {
	t := a.args[0].Type()
	a.typ.Column, a.typ.Nullable = disk.TypeDouble, true
	if a.hasExactArgument() {
		precision := t.Precision()*2 + a.extraScale
		a.typ.SetPrecision(precision, uint8(min(int(t.Decimals)+a.extraScale, values.ScaleMax)))
	} else {
		a.typ.Decimals = uint8(min(int(t.Decimals)+4, values.NotFixedDecimals))
		a.typ.Length = uint32(eval.DoubleWidth(t.Decimals))
	}
	sample, root := name == "stddev_samp" || name == "var_samp", name == "std" || name == "stddev_samp"
	a.newAccumulator = func(a *aggregate) Accumulator {
		return &variance{arg: a.args[0], printer: &a.printer, sample: sample, root: root}
	}
}

// variance keeps the running mean and the sum of squared deviations, which avoids catastrophic cancellation.
type variance struct {
	arg          eval.Expression
	printer      *AggregatePrinter
	sample, root bool
	n            float64
	mean, sum    float64
}

func (v *variance) Add(ctx *eval.Context) {
	x, ok := ctx.EvalDouble(v.arg)
	if !ok {
		return
	}
	v.n++
	before := v.mean
	v.mean += (x - before) / v.n
	if v.n > 1 {
		v.sum += float64((x - before) * (x - v.mean)) // the conversion prevents a fused multiply-add on arm64
	}
}

func (v *variance) Result(ctx *eval.Context) values.Value {
	n := v.n
	if v.sample {
		n--
	}
	if n <= 0 {
		return values.Value{}
	}
	result := v.sum / n
	if v.root {
		result = math.Sqrt(result)
	}
	return v.printer.checkFinite(ctx, result)
}

type bitAggregate struct {
	name string
	arg  eval.Expression
	bits uint64
}

func newBitAggregate(name string, arg eval.Expression) Accumulator {
	b := &bitAggregate{name: name, arg: arg}
	if name == "bit_and" {
		b.bits = math.MaxUint64
	}
	return b
}

func (b *bitAggregate) Add(ctx *eval.Context) {
	n, _, ok := ctx.EvalInteger(b.arg)
	if !ok {
		return
	}
	switch b.name {
	case "bit_and":
		b.bits &= n
	case "bit_or":
		b.bits |= n
	default:
		b.bits ^= n
	}
}

func (b *bitAggregate) Result(*eval.Context) values.Value { return values.OfUint(b.bits) }

var _ SimpleAggregate = (*aggregate)(nil)
