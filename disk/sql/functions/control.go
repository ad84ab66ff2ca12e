package functions

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

var controlFunctions = []builtin{
	{"if", 3, 3, prepareIf, ifFunction, flagPassesArgument},
	{"ifnull", 2, 2, prepareIfNull, coalesce, 0},
	{"nullif", 2, 2, prepareNullIf, nullIf, flagPassesArgument},
	{"coalesce", 1, variadic, prepareCoalesce, coalesce, 0},
	{"isnull", 1, 1, prepareIsNull, isNull, 0},
	{"greatest", 2, variadic, prepareGreatestOrLeast, greatestOrLeast, flagPassesArgument},
	{"least", 2, variadic, prepareGreatestOrLeast, greatestOrLeast, flagPassesArgument},
	{"interval", 2, variadic, prepareInterval, interval, 0},
	{"elt", 2, variadic, prepareElt, elt, flagPassesArgument},
	{"field", 2, variadic, prepareField, field, 0},
	{"strcmp", 2, 2, prepareStrcmp, strcmp, 0},
	{"name_const", 2, 2, prepareNameConst, nameConst, 0},
}

// integerDigits returns the number of digits before the decimal point.
func integerDigits(t *values.Type) int {
	n := int(t.Length) - int(t.Decimals)
	if !t.Unsigned {
		n--
	}
	return n
}

// setMergedLength gives a merged type the length of its longest input.
func (c *Call) setMergedLength(types ...*values.Type) {
	length := 0
	numeric := c.typ.Class() == values.ClassInt || c.typ.Class() == values.ClassDecimal
	for _, t := range types {
		if numeric {
			length = max(length, integerDigits(t)+int(c.typ.Decimals))
		} else {
			length = max(length, t.CharLength())
		}
	}
	if c.typ.LengthInBytes = c.typ.Class() == values.ClassString && !c.typ.IsTemporal(); c.typ.LengthInBytes {
		length *= eval.CollationInfo(c.typ.Collation).CharMax
	}
	if numeric && !c.typ.Unsigned {
		length++
	}
	c.typ.Length = uint32(length)
}

// fitFixedDecimals lengthens a floating-point result with fixed decimals, so that it holds the integer part of every input.
func (c *Call) fitFixedDecimals(types []*values.Type) {
	const declarableMax = 255 // the M of DOUBLE(M,D)
	if c.typ.Class() != values.ClassDouble || c.typ.Decimals >= values.NotFixedDecimals {
		return
	}
	for _, t := range types {
		c.typ.Length = max(c.typ.Length, min(t.Length+uint32(c.typ.Decimals-t.Decimals), declarableMax))
	}
}

// setMergedDigits sets the precision of a merged number. This is needed because the merged length does not count a
// decimal point.
func (c *Call) setMergedDigits(types ...*values.Type) {
	if k := c.typ.Class(); k != values.ClassInt && (k != values.ClassDecimal || c.typ.Decimals == 0) {
		return
	}
	whole := 0
	for _, t := range types {
		whole = max(whole, t.Precision()-int(t.Decimals))
	}
	c.typ.Digits = uint8(min(whole+int(c.typ.Decimals), values.PrecisionMax))
}

func isNullLiteral(t *values.Type) bool { return t.Column == disk.TypeNull }

func prepareIf(c *Call, s *eval.Session) error {
	c.Args[0] = eval.Narrowed(c.Args[0])
	yes, no := c.argType(1), c.argType(2)
	switch {
	case isNullLiteral(yes) && isNullLiteral(no):
		c.typ = *no
		c.typ.Column = disk.TypeString
		return nil
	case isNullLiteral(yes), isNullLiteral(no):
		decimals, unsigned := max(yes.Decimals, no.Decimals), yes.Unsigned && no.Unsigned
		if isNullLiteral(yes) {
			yes = no
		}
		c.typ = *yes
		if yes.Column == disk.TypeLongLong && yes.Unsigned && yes.Name != "" { // a signed result could not hold the column's values
			unsigned = true
		}
		if yes.Column == disk.TypeYear { // a YEAR becomes a plain integer
			c.typ.Column = disk.TypeShort
		}
		if yes.Values != nil { // a table stores an ENUM or SET result as a string
			c.typ.Column, c.typ.Values = disk.TypeVarChar, nil
		}
		c.typ.Decimals, c.typ.Float32 = decimals, false
		c.typ.Nullable, c.typ.Digits, c.typ.VariableScale, c.typ.Unsigned, c.typ.Zerofill = true, 0, true, unsigned, false
		if yes.Column == disk.TypeDecimal && yes.Unsigned { // the length has no room for the result's sign
			c.typ.Digits = uint8(yes.Precision())
		}
		if yes.Class() == values.ClassString && !(yes.IsTemporal() && yes.Merged) {
			c.typ.Length, c.typ.LengthInBytes = uint32(yes.ByteLength()), !yes.IsTemporal()
			if yes.IsTemporal() && yes.Coercibility == values.CoercibilityNumeric {
				c.typ.Collation = s.Collation
			}
		}
		return nil
	}
	c.typ.Nullable = yes.Nullable || no.Nullable
	err := c.mergeArgs(s, false, 1, 2)
	c.setMergedLength(yes, no)
	c.setMergedDigits(yes, no)
	c.typ.VariableScale = true
	return err
}

func ifFunction(c *Call, ctx *eval.Context) values.Value {
	return c.evalChosen(ctx, c.chooseArgument(ctx))
}

func prepareIfNull(c *Call, s *eval.Session) error {
	c.typ.Nullable = c.argType(1).Nullable
	x, y := c.argType(0), c.argType(1)
	err := c.mergeArgs(s, !s.Personality.HasRevisedFunctions(), 0, 1)
	if c.typ.Class() == values.ClassString && c.typ.Coercibility == values.CoercibilityNumeric && !collation.IsWide(s.Collation) { // NULLIF treats dates as strings
		c.typ.Collation, c.typ.Coercibility, c.typ.ASCII = s.Collation, values.CoercibilityCoercible, true
	}
	c.setMergedLength(x, y)
	c.setMergedDigits(x, y)
	return err
}

func prepareNullIf(c *Call, s *eval.Session) error {
	eval.NarrowBesideDates(&c.Args[0], &c.Args[1])
	x, y := *c.argType(0), c.argType(1)
	won := connectionDerivation(s)
	if x.Class() == values.ClassString {
		other := c.Args[1]
		mixed, err := eval.AggregateCollations(s, "nullif", true, &c.Args[0], &other)
		if err != nil {
			return err
		}
		if y.Class() == values.ClassString { // a numeric argument is not converted
			c.Args[1] = other
		}
		if mixed.Coercibility < values.CoercibilityNumeric || collation.IsWide(s.Collation) {
			won = mixed
		}
	}
	left := c.Args[0]
	comparison, err := eval.NewComparator(s, "nullif", &left, &c.Args[1])
	if l, ok := left.(*eval.Literal); ok && isBigintColumn(c.Args[1]) && !l.Value.IsNull() && x.Class() == values.ClassInt {
		x = eval.NumberType(disk.TypeLongLong, eval.IntDigits, 0, true)
		if x.Unsigned = c.argType(1).Unsigned; l.Value.Int() < 0 { // it is outside the range that both signs share
			x.Unsigned = c.argType(0).Unsigned
		}
	} else if ok && left != c.Args[0] && !x.IsTemporal() && (l.Type().IsTemporal() || l.Type().Column == disk.TypeYear || l.Type().Column == disk.TypeLongLong && x.Class() != values.ClassInt) { // a constant compared with a time, a YEAR or a BIGINT is converted to an integer
		x = eval.NumberType(disk.TypeLongLong, eval.IntDigits, 0, true)
		x.Unsigned = l.Type().Column == disk.TypeYear || l.Type().Column == disk.TypeLongLong && l.Type().Unsigned
		c.Args[0] = eval.NewLiteral(l.Value.AsInteger(), x)
	}
	if x.Class() == values.ClassString {
		bytes := x.ByteLength()
		if x.IsTemporal() && !x.Merged { // also for a subquery's result
			bytes = int(x.Length) * won.Info.CharMax
		}
		if comparison.Mode == eval.AsStrings && y.Class() == values.ClassString && y.Coercibility < values.CoercibilityNumeric && // the first argument is converted to another character set for the comparison
			won.Info.ID != collation.Binary && eval.DerivationOf(&x).Info.Charset != won.Info.Charset {
			bytes = x.CharLength() * won.Info.CharMax
		}
		x.Length, x.LengthInBytes = uint32(bytes), true
		x.Collation, x.Coercibility, x.ASCII = won.Info.ID, won.Coercibility, won.ASCII
	}
	c.state = &nullIfState{comparison, left}
	c.typ = x
	c.typ.Nullable, c.typ.Float32, c.typ.Values, c.typ.VariableScale = true, false, nil, true
	c.typ.Zerofill = false
	if x.Class() != values.ClassInt {
		c.typ.Digits = 0
	}
	if c.typ.Fraction = 0; x.Column != disk.TypeJSON {
		c.typ.Column = eval.ClassType(x.Class(), x.ByteLength())
	}
	return err
}

// isBigintColumn reports whether an operand is a BIGINT column. A constant compared with such a column is converted to
// the column's type.
func isBigintColumn(e eval.Expression) bool {
	c, ok := e.(*eval.Column)
	return ok && c.Definition.Type == disk.TypeLongLong
}

// nullIfState holds the comparator of NULLIF and its first argument as converted for the comparison.
type nullIfState struct {
	eval.Comparator
	left eval.Expression
}

func nullIf(c *Call, ctx *eval.Context) values.Value { return c.evalChosen(ctx, c.chooseArgument(ctx)) }

func prepareCoalesce(c *Call, s *eval.Session) error {
	indexes := make([]int, len(c.Args))
	types := make([]*values.Type, len(c.Args))
	for i := range indexes {
		indexes[i], types[i] = i, c.argType(i)
	}
	err := c.mergeArgs(s, false, indexes...)
	c.setMergedLength(types...)
	c.fitFixedDecimals(types)
	if c.typ.Class() != values.ClassInt {
		c.setMergedDigits(types...)
	}
	if c.typ.Class() == values.ClassString {
		c.typ.Decimals = values.NotFixedDecimals
		for _, t := range types {
			c.typ.Unsigned = c.typ.Unsigned || t.Unsigned
		}
	}
	if c.typ.Class() == values.ClassDecimal {
		whole := 0
		for _, t := range types {
			whole = max(whole, t.Precision()-int(t.Decimals))
		}
		c.typ.SetPrecision(min(whole+int(c.typ.Decimals), values.PrecisionMax), c.typ.Decimals)
	}
	return err
}

func coalesce(c *Call, ctx *eval.Context) values.Value {
	for _, arg := range c.Args {
		if v := c.evalResult(ctx, arg); !v.IsNull() {
			instant := arg.Type().Column == disk.TypeTimestamp && c.typ.HasDate() // a string would be ambiguous in the hour that repeats when DST ends
			if v.IsTemporal() && c.typ.Fraction == 0 && !instant && !c.isExactTime {
				return values.OfString(ctx.ToString(&v, arg.Type()))
			}
			return ctx.ConvertValue(v, c.typeAsResult(arg), &c.typ)
		}
	}
	return values.Value{}
}

func prepareIsNull(c *Call, _ *eval.Session) error {
	c.typ = eval.Boolean
	return nil
}

func isNull(c *Call, ctx *eval.Context) values.Value {
	return values.OfBool(ctx.IsNull(c.Args[0]))
}

// greatestState holds the comparator of GREATEST or LEAST.
type greatestState struct {
	eval.Comparator
	date *values.Type // for AsDates: strings are parsed as this type
}

// prepareGreatestOrLeast chooses one comparison mode for all arguments of GREATEST or LEAST.
func prepareGreatestOrLeast(c *Call, s *eval.Session) error {
	indexes, args := make([]int, len(c.Args)), make([]*eval.Expression, len(c.Args))
	for i := range args {
		args[i] = &c.Args[i]
	}
	eval.NarrowBesideDates(args...)
	whole := 0
	var date *values.Type
	class := c.argType(0).Class()
	decimals, bytes, temporalLength := uint8(0), 0, 0
	merged := c.argType(0).Column
	for i := range indexes {
		t := c.argType(i)
		indexes[i] = i
		length := t.ByteLength()
		switch {
		case t.IsTemporal() && !t.Merged: // also for a subquery's result
			length, temporalLength = int(t.Length), max(temporalLength, int(t.Length))
		case t.IsTemporal() && t.Coercibility == values.CoercibilityNumeric:
			length = int(t.Length) * connectionDerivation(s).Info.CharMax
		}
		decimals, bytes = max(decimals, t.Decimals), max(bytes, length)
		whole = max(whole, t.Precision()-int(t.Decimals))
		if t.HasDate() && (date == nil || t.Column == disk.TypeDateTime && date.Fraction == 0 || t.Fraction > 0) {
			date = t
		}
		class = eval.CompareClass(class, t.Class())
		merged = eval.MergeTypes(merged, t.Column)
	}
	if slices.ContainsFunc(c.Args, func(e eval.Expression) bool { return e.Type().Unsigned && e.Type().Column == merged }) {
		merged = cmp.Or(widerInteger[merged], merged) // the result is signed
	}
	nullable := c.typ.Nullable
	how := greatestState{date: date}
	c.typ = eval.NumberType(merged, 0, decimals, nullable)
	c.typ.Merged, c.typ.Textual = true, true
	switch class {
	case values.ClassString:
		won, err := eval.AggregateCollations(s, c.name, c.staysNarrow(s, indexes), args...)
		if err != nil {
			return err
		}
		for i, arg := range c.Args { // some arguments have been converted to another character set
			if i == 0 {
				merged = arg.Type().Column
			}
			merged = eval.MergeTypes(merged, arg.Type().Column)
		}
		if merged.IsString() {
			bytes = max(bytes, temporalLength*won.Info.CharMax)
		}
		c.setStringTypeBytes(bytes, won)
		c.typ.Column, c.typ.Decimals = merged, decimals
		how.CompareStrings = collation.Comparer(won.Info.ID)
		if date != nil {
			how.Mode = eval.AsDates
		} else if merged == disk.TypeTime {
			how.Mode = eval.AsTimes
		}
	case values.ClassDouble:
		how.Mode, c.typ.Length = eval.AsDoubles, uint32(eval.DoubleWidth(decimals))
		c.typ.Coercibility = values.CoercibilityCoercible // in string context it is a binary string
	default:
		how.Mode = eval.AsInts
		if class == values.ClassDecimal {
			how.Mode = eval.AsDecimals
		}
		c.typ.SetPrecision(whole+int(decimals), decimals)
		c.typ.VariableScale = true
	}
	c.typ.SetClass(class)
	c.state = &how
	return nil
}

// greatestOrLeastDate returns the latest or earliest date and the index of its argument, or -1 if an argument is
// NULL. The result `original` is the argument's value before its conversion to a date.
func greatestOrLeastDate(c *Call, ctx *eval.Context, sign int) (at int, best, original values.Value) {
	how := c.state.(*greatestState)
	for i, arg := range c.Args {
		v := arg.Eval(ctx)
		if v.IsNull() {
			return -1, v, v
		}
		was := v
		v = ctx.AsDate(v, arg.Type(), how.date)
		if order := values.Compare(&v, &best, nil) * sign; i == 0 || order > 0 || order == 0 && sign > 0 { // among equal dates, the last one counts as the greatest
			at, best, original = i, v, was
		}
	}
	return at, best, original
}

// IsGreatestOrLeast reports whether the call is GREATEST or LEAST.
func (c *Call) IsGreatestOrLeast() bool {
	_, is := c.state.(*greatestState)
	return is
}

// choosesAmongDates reports whether the call is a GREATEST or LEAST that compares its arguments as dates, and none of
// them is a TIME.
func (c *Call) choosesAmongDates() bool {
	how, ok := c.state.(*greatestState)
	return ok && how.Mode == eval.AsDates && !slices.ContainsFunc(c.Args, func(e eval.Expression) bool { return e.Type().Column == disk.TypeTime })
}

// EvalNumber evaluates functions that behave differently in numeric context. GREATEST and LEAST compare all their
// arguments in the class `in`. If they compare dates and `in` is ClassString, the result is the date.
func (c *Call) EvalNumber(ctx *eval.Context, in values.Class) (v values.Value, ok bool) {
	if c.typ.Fraction > 0 || c.isExactTime {
		return v, false
	}
	if c.hoursMayOverflow() && in != values.ClassInt {
		if v = c.Eval(ctx); !ctx.CheckHour(&v) {
			return values.Value{}, true
		}
		return v, true
	}
	switch {
	case (in == values.ClassDouble || in == values.ClassInt) && c.typ.Column.IsString() && (c.name == "coalesce" || c.name == "ifnull") && ctx.Session.Personality.HasRevisedFunctions():
		return ctx.EvalForParsing(c).WithoutWarning(), true
	case c.isExtremeDate():
		return values.RestoreTemporal(c.Eval(ctx), &c.state.(*extremeState).as), true
	case c.name == "monthname" && !ctx.Session.Personality.HasRevisedFunctions(): // this works even for a date without a month
		m, ok := ctx.EvalDate(c.Args[0], values.AllowZeroParts)
		if !ok {
			return values.Value{}, true
		}
		return values.OfInt(int64(m.Month)), true
	case in != values.ClassString && c.name == "str_to_date":
		if v = c.Eval(ctx); v.Kind == values.String {
			m, kind, _ := v.ToDateTime(values.AllowZeroParts)
			if c.typ.Column == disk.TypeTime {
				m, kind, _ = v.ToTime()
			}
			v = values.OfTemporal(kind, &m)
		}
		return v, true
	case in != values.ClassString && c.addsTimeToString():
		return c.addTimeAsNumber(ctx), true
	}
	if c.IsConditional() || c.name == "elt" && in != values.ClassDecimal {
		if arg := c.chooseArgument(ctx); arg != nil {
			v = evalInClass(ctx, arg, in)
		}
		return v, true
	}
	how, ok := c.state.(*greatestState)
	if !ok {
		return v, false
	}
	if how.Mode != eval.AsDates {
		return c.greatestOrLeastNumber(ctx, in), true
	}
	at, v, original := greatestOrLeastDate(c, ctx, c.sign())
	if original.Kind == values.Time && in != values.ClassString { // HHMMSS followed by six zeros; 5.5 reads a negative time as a large unsigned number
		m := original.AsTemporal()
		n := uint64(m.TimeNumber() * 1e6)
		if m.Negative {
			n = -n
		}
		if how.date.Column == disk.TypeDate {
			n /= 1e6
		}
		return values.OfUint(n), true
	}
	if at >= 0 && how.date.Column == disk.TypeDate {
		m := v.AsTemporal()
		v = values.OfDate(&m)
	}
	return v, true
}

// sign is 1 for GREATEST, -1 for LEAST.
func (c *Call) sign() int {
	if c.name == "least" {
		return -1
	}
	return 1
}

// ResultBeforeNull returns the intermediate result of an integer GREATEST or LEAST at its first NULL argument.
func (c *Call) ResultBeforeNull(ctx *eval.Context) (best int64, is bool) {
	if !c.IsGreatestOrLeast() {
		return 0, false
	}
	for i, arg := range c.Args {
		n, ok := ctx.EvalInt(arg)
		if !ok {
			return best, true
		}
		if i == 0 || n > best == (c.sign() > 0) && n != best {
			best = n
		}
	}
	return best, true
}

// greatestOrLeastNumber evaluates GREATEST or LEAST in a numeric class. It stops at the first NULL.
func (c *Call) greatestOrLeastNumber(ctx *eval.Context, in values.Class) (best values.Value) {
	for i, arg := range c.Args {
		x := evalInClass(ctx, arg, in)
		if x.IsNull() {
			return x
		}
		if in == values.ClassInt { // all arguments are compared as signed
			x = values.OfInt(x.Int())
		}
		if i == 0 || values.Compare(&x, &best, nil)*c.sign() > 0 {
			best = x
		}
	}
	return best
}

func greatestOrLeast(c *Call, ctx *eval.Context) values.Value {
	how := c.state.(*greatestState)
	switch how.Mode {
	case eval.AsDates:
		at, _, v := greatestOrLeastDate(c, ctx, c.sign())
		if at < 0 {
			return v
		}
		return ctx.ConvertValue(v, c.argType(at), &c.typ)
	case eval.AsDoubles:
		return c.greatestOrLeastNumber(ctx, values.ClassDouble)
	}
	whole := how.Mode == eval.AsInts && !c.typ.Unsigned // all arguments are then compared as signed
	best, of := values.Value{}, c.argType(0)
	for i, arg := range c.Args {
		v, t := ctx.EvalFor(arg, c.typ.Class()), c.typeAsResult(arg)
		if v.IsNull() {
			return v
		}
		if whole {
			v = values.OfInt(v.Int())
		}
		if i == 0 || how.CompareValues(ctx, &v, &best, t, of)*c.sign() > 0 {
			best, of = v, t
		}
	}
	if of.Column == disk.TypeBit {
		if c.typ.Column != disk.TypeBit {
			return best.AsInteger()
		}
		return values.OfString(strconv.AppendUint(ctx.Buffer(20), best.Uint64(), 10))
	}
	return ctx.ConvertValue(best, of, &c.typ)
}

func prepareInterval(c *Call, s *eval.Session) error {
	for i, arg := range c.Args {
		c.Args[i] = eval.Narrowed(arg)
	}
	eval.ProbeLeadingConstants(s, c.Args)
	c.typ.Length, c.typ.Digits, c.typ.Nullable = 2, 2, false
	return nil
}

func interval(c *Call, ctx *eval.Context) values.Value {
	x := c.Args[0].Eval(ctx)
	if x.IsNull() {
		return values.OfInt(-1)
	}
	exact := c.argType(0).Class() == values.ClassDecimal || c.argType(0).Class() == values.ClassInt
	if !exact {
		x = values.OfDouble(ctx.ToDouble(&x))
	}
	for i, arg := range c.Args[1:] {
		limit := arg.Eval(ctx)
		if limit.IsNull() {
			continue
		}
		var order int
		if k := arg.Type().Class(); exact && (k == values.ClassDecimal || k == values.ClassInt) {
			a, b := x.Decimal(), limit.Decimal()
			order = a.Compare(&b)
		} else if ctx.ToDouble(&x) < ctx.ToDouble(&limit) {
			order = -1
		}
		if order < 0 {
			return values.OfInt(int64(i))
		}
	}
	return values.OfInt(int64(len(c.Args) - 1))
}

func prepareElt(c *Call, s *eval.Session) error {
	won, err := c.aggregateCollations(s, 1, len(c.Args))
	length := 0
	for i := range c.Args[1:] {
		length = max(length, c.argLength(i+1))
	}
	c.setStringType(length, won)
	c.typ.Nullable, c.typ.Decimals = true, 0
	for i := range c.Args[1:] {
		c.typ.Decimals = max(c.typ.Decimals, c.argType(i+1).Decimals)
	}
	return err
}

func elt(c *Call, ctx *eval.Context) values.Value {
	arg := c.chooseArgument(ctx)
	if arg == nil {
		return values.Value{}
	}
	return ctx.EvalStringValue(arg)
}

func prepareField(c *Call, s *eval.Session) error {
	class := c.argType(0).Class()
	for _, arg := range c.Args[1:] {
		class = eval.CompareClass(class, arg.Type().Class())
	}
	c.typ.Length, c.typ.Nullable = 3, false
	how := eval.Comparator{Mode: eval.AsDoubles}
	switch class {
	case values.ClassString:
		args := make([]*eval.Expression, len(c.Args))
		for i := range args {
			args[i] = &c.Args[i]
		}
		won, err := searchCollation(s, "field", true, args...)
		how = eval.Comparator{Mode: eval.AsStrings, CompareStrings: collation.Comparer(won.Info.ID)}
		c.state = &how
		return err
	case values.ClassInt:
		how.Mode = eval.AsInts
	case values.ClassDecimal:
		how.Mode = eval.AsDecimals
	}
	c.state = &how
	return nil
}

func field(c *Call, ctx *eval.Context) values.Value {
	how := c.state.(*eval.Comparator)
	x := how.EvalOperand(ctx, c.Args[0])
	if x.IsNull() {
		return values.OfInt(0)
	}
	if how.Mode == eval.AsDoubles {
		x = values.OfDouble(ctx.ToDouble(&x))
	}
	for i, arg := range c.Args[1:] {
		if y := how.EvalOperand(ctx, arg); !y.IsNull() && how.CompareValues(ctx, &x, &y, c.argType(0), arg.Type()) == 0 {
			return values.OfInt(int64(i + 1))
		}
	}
	return values.OfInt(0)
}

func prepareStrcmp(c *Call, s *eval.Session) error {
	eval.WarnIfNotDate(s, c.Args[0], c.Args[1])
	won, err := eval.AggregateCollations(s, "strcmp", true, &c.Args[0], &c.Args[1])
	c.typ.Length = 2
	c.state = collation.Comparer(won.Info.ID)
	return err
}

func strcmp(c *Call, ctx *eval.Context) values.Value {
	a, ok := c.evalString(ctx, 0)
	b, also := c.evalString(ctx, 1)
	if !ok || !also {
		return values.Value{}
	}
	return values.OfInt(int64(max(min(c.state.(collation.Compare)(a, b), 1), -1)))
}

func prepareNameConst(c *Call, _ *eval.Session) error {
	if !eval.IsConstant(c.Args[0]) || !eval.IsConstant(c.Args[1]) {
		return errno.New(errno.WrongArguments, "NAME_CONST")
	}
	c.typ = *c.argType(1)
	c.typ.Nullable = true
	if c.typ.Coercibility < values.CoercibilityNumeric { // in the binary log, the call stands for a variable
		c.typ.Coercibility = values.CoercibilityImplicit
	}
	return nil
}

func nameConst(c *Call, ctx *eval.Context) values.Value { return c.Args[1].Eval(ctx) }

// NewCase compiles CASE. args alternate between conditions and results, with the ELSE result last. The callback
// `chosen` returns the index of the first true condition, or -1. If the callback is nil, the conditions are evaluated
// in order.
func NewCase(s *eval.Session, args []eval.Expression, chosen func(ctx *eval.Context) int) (eval.Expression, error) {
	c := &Call{builtin: &builtin{name: "case", run: caseWhen, flags: flagPassesArgument}, Args: args, typ: eval.Boolean}
	if chosen != nil {
		c.state = chosen
	}
	var results []int
	var types []*values.Type
	for i := 1; i < len(args); i += 2 {
		results = append(results, i)
	}
	if len(args)%2 == 1 {
		results = append(results, len(args)-1)
	} else {
		c.typ.Nullable = true
	}
	for _, i := range results {
		types = append(types, c.argType(i))
	}
	for _, arg := range args {
		c.typ.Nullable = c.typ.Nullable || arg.Type().Nullable
	}
	err := c.mergeArgs(s, false, results...)
	if s.Personality.HasRevisedFunctions() {
		candidates := make([]eval.Expression, len(results))
		c.typ.Nullable = len(args)%2 == 0
		for i, at := range results {
			candidates[i], c.typ.Nullable = args[at], c.typ.Nullable || args[at].Type().Nullable
		}
		defer c.reviseChoice(s, candidates)
	}
	if c.mergeFractions(types) {
		return c, err
	}
	c.typ.VariableScale = true
	if c.typ.Class() == values.ClassString {
		c.setMergedLength(types...)
		return c, err
	}
	if c.typ.Class() == values.ClassDouble {
		c.setDoubleLength(types)
		return c, err
	}
	digits := 0
	for _, t := range types { // literals count as if they had room for a sign
		n := *t
		n.Digits = 0
		digits = max(digits, n.Precision()-int(t.Decimals))
	}
	c.typ.SetPrecision(digits+int(c.typ.Decimals), c.typ.Decimals)
	if c.typ.Class() == values.ClassInt {
		c.setMergedDigits(types...)
	}
	for _, t := range types {
		if c.typ.Class() == values.ClassInt && t.Length > c.typ.Length && digits == values.PrecisionMax { // a string used as a number
			c.typ.Length = t.Length
		}
	}
	return c, err
}

// setDoubleLength sets the length of a floating-point result. MySQL 5.5 treats a negative count of integer digits,
// which arises when the decimals are not fixed, as a very large one.
func (c *Call) setDoubleLength(types []*values.Type) {
	room := func(decimals uint8, unsigned bool) (places int) { // for a point and a sign
		if decimals > 0 {
			places++
		}
		if !unsigned {
			places++
		}
		return places
	}
	digits := uint32(0)
	for _, t := range types {
		if t.Length > 0 {
			digits = max(digits, t.Length-uint32(room(t.Decimals, t.Unsigned))-uint32(t.Decimals))
		}
	}
	c.typ.Length = digits + uint32(c.typ.Decimals) + uint32(room(c.typ.Decimals, c.typ.Unsigned))
}

func caseWhen(c *Call, ctx *eval.Context) values.Value {
	return c.evalChosen(ctx, c.chooseArgument(ctx))
}

// IsConditional reports whether the call is IF, CASE or NULLIF, which evaluate the chosen argument in the caller's
// context.
func (c *Call) IsConditional() bool { return c.name == "if" || c.name == "case" || c.name == "nullif" }

// evalInClass evaluates an argument as a number of the given class.
func evalInClass(ctx *eval.Context, arg eval.Expression, in values.Class) values.Value {
	switch in {
	case values.ClassInt:
		if n, unsigned, ok := ctx.EvalInteger(arg); ok {
			return values.OfInteger(n, unsigned)
		}
	case values.ClassDecimal:
		if d, ok := ctx.EvalDecimal(arg); ok {
			return ctx.NewDecimal(d)
		}
	default:
		if x, ok := ctx.EvalDouble(arg); ok {
			return values.OfDouble(x)
		}
	}
	return values.Value{}
}

// chooseArgument returns the argument that IF, CASE, NULLIF or ELT selects, or nil for NULL.
func (c *Call) chooseArgument(ctx *eval.Context) eval.Expression {
	if how, is := c.state.(*nullIfState); is {
		if order, null := how.Compare(ctx, how.left, c.Args[1]); !null && order == 0 {
			return nil
		}
		return c.Args[0]
	}
	if c.name == "elt" {
		if n, ok := ctx.EvalInt(c.Args[0]); ok && n >= 1 && n < int64(len(c.Args)) {
			return c.Args[n]
		}
		return nil
	}
	if c.name == "if" {
		if condition := c.Args[0].Eval(ctx); !condition.IsNull() && ctx.IsTrue(&condition) {
			return c.Args[1]
		}
		return c.Args[2]
	}
	if chosen, of := c.state.(func(ctx *eval.Context) int); of { // CASE x WHEN
		if i := chosen(ctx); i >= 0 {
			return c.Args[2*i+1]
		}
	} else {
		for i := 0; i+1 < len(c.Args); i += 2 {
			if condition := c.Args[i].Eval(ctx); !condition.IsNull() && ctx.IsTrue(&condition) {
				return c.Args[i+1]
			}
		}
	}
	if len(c.Args)%2 == 0 {
		return nil
	}
	return c.Args[len(c.Args)-1]
}

// evalChosen evaluates an argument and converts it to the result type.
func (c *Call) evalChosen(ctx *eval.Context, arg eval.Expression) values.Value {
	if arg == nil {
		return values.Value{}
	}
	t := arg.Type()
	inner, chosen := arg.(*Call)
	chosen = chosen && inner.IsConditional()
	switch {
	case c.typ.Column == disk.TypeBit:
		return arg.Eval(ctx)
	case c.typ.Column.IsInteger() && c.typ.Class() == values.ClassDecimal && (chosen || t.Class() == values.ClassInt):
		return arg.Eval(ctx) // clients receive the unconverted integer
	case c.typ.Class() == values.ClassDecimal && t.Zerofill:
		return ctx.EvalStringValue(arg)
	}
	return ctx.ConvertValue(c.evalResult(ctx, arg), c.typeAsResult(arg), &c.typ)
}

// typeAsResult returns the type of an argument after EvalFor has evaluated it in the result's class. A user variable
// that was an integer at compile time may now have decimals.
func (c *Call) typeAsResult(arg eval.Expression) *values.Type {
	if eval.IsDynamic(arg) && c.typ.Class() == values.ClassDecimal {
		return &anyDecimal
	}
	return arg.Type()
}

var anyDecimal = values.Type{Column: disk.TypeDecimal, Decimals: values.ScaleMax, VariableScale: true}

// evalResult evaluates an argument that becomes the result. For a string result, a nested numeric IF, CASE or NULLIF
// formats its own argument, and so keeps ZEROFILL.
func (c *Call) evalResult(ctx *eval.Context, arg eval.Expression) values.Value {
	if inner, ok := arg.(*Call); ok && c.typ.Class() == values.ClassString && inner.IsConditional() && inner.typ.Class() != values.ClassString {
		return ctx.EvalStringValue(arg)
	}
	if t := arg.Type(); (t.Float32 || t.IsTemporal()) && isText(&c.typ) && ctx.Session.Personality.HasRevisedFunctions() {
		return ctx.EvalStringValue(arg)
	}
	if n, ok := arg.(eval.PaddedNumber); ok && n.KeepsZeros() && isText(&c.typ) {
		return ctx.EvalStringValue(arg)
	}
	v := ctx.EvalFor(arg, c.typ.Class())
	switch {
	case !v.IsJSON() || c.typ.Column == disk.TypeJSON || !ctx.Session.Personality.HasRevisedFunctions():
		return v
	case c.IsConditional():
		return v.AmongText()
	}
	return values.OfString(v.Bytes())
}

// floatChoices are the functions that format a FLOAT as a DOUBLE.
var floatChoices = []string{"ifnull", "coalesce", "greatest", "least", "any_value"}

// EvalAsString returns the string form of a numeric IF, CASE or NULLIF, which is that of the chosen argument.
func (c *Call) EvalAsString(ctx *eval.Context) (text []byte, ok, is bool) {
	if c.typ.Float32 && slices.Contains(floatChoices, c.name) && ctx.Session.Personality.HasRevisedFunctions() {
		return ctx.EvalFloatAsDouble(c)
	}
	if !c.IsConditional() || c.typ.Class() == values.ClassString {
		return nil, false, false
	}
	arg := c.chooseArgument(ctx)
	if arg == nil {
		return nil, false, true
	}
	text, ok = ctx.EvalString(arg)
	return text, ok, true
}
