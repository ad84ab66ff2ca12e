package functions

import (
	"bytes"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A function with an argument of type DATETIME(n), TIMESTAMP(n) or TIME(n) follows MySQL 5.7, which derives the
// result's fractional digits from those of the arguments. The same applies if an argument is the text of a JSON value.
// Call.Eval converts the result to the derived type.

// requestedFraction returns the argument of NOW(n). MySQL 5.5 accepts and ignores any expression there, so anything
// but a literal from 1 to 6 gives 0.
func (c *Call) requestedFraction() uint8 {
	if len(c.Args) == 1 {
		if l, ok := c.Args[0].(*eval.Literal); ok && l.Value.Kind == values.Int && l.Value.Uint64() <= disk.FractionMax {
			return uint8(l.Value.Int())
		}
	}
	return 0
}

// inheritFraction adjusts the result type after prepare, if an argument has fractional digits.
func (c *Call) inheritFraction(s *eval.Session) {
	digits := uint8(0)
	for _, arg := range c.Args {
		if digits = max(digits, arg.Type().Fraction); isUnquotedJSON(arg) {
			digits = max(digits, fractionOf(s, arg))
		}
	}
	if digits == 0 {
		return
	}
	types := make([]*values.Type, len(c.Args))
	for i := range types {
		types[i] = c.argType(i)
	}
	switch first := types[0]; c.name {
	case "if":
		c.mergeFractions(types[1:])
	case "nullif":
		if !s.Personality.HasRevisedFunctions() {
			c.mergeFractions(types[:1])
		}
	case "ifnull", "coalesce":
		c.mergeFractions(types)
	case "greatest", "least":
		if how := c.state.(*greatestState); c.mergeFractions(types) && c.typ.Column == disk.TypeTime {
			how.Mode = eval.AsTimes
		}
	case "time":
		c.typ.SetFraction(disk.TypeTime, digits)
	case "convert_tz":
		if first.Fraction > 0 {
			c.typ.SetFraction(disk.TypeDateTime, first.Fraction)
		}
	case "timestamp":
		c.typ.SetFraction(disk.TypeDateTime, max(fractionOf(s, c.Args[0]), fractionOf(s, c.Args[len(c.Args)-1])))
	case "timediff":
		c.typ.SetFraction(disk.TypeTime, max(fractionOf(s, c.Args[0]), fractionOf(s, c.Args[1])))
	case "addtime", "subtime":
		switch {
		case first.Column == disk.TypeDate && isUnquotedJSON(c.Args[1]): // the result is a string, which omits a fraction of zero
			c.typ.Column, c.typ.Textual, c.typ.Decimals = disk.TypeString, false, digits
		case first.IsTemporal():
			c.typ.SetFraction(resultColumn(first.HasDate()), max(first.Fraction, fractionOf(s, c.Args[1])))
		default:
			c.typ.Decimals = digits // the decimals that the string has in numeric context
		}
	}
}

// isUnquotedJSON reports whether an expression is JSON_UNQUOTE or ->>.
func isUnquotedJSON(e eval.Expression) bool {
	c, ok := e.(*Call)
	return ok && c.name == "json_unquote"
}

// KeepFraction makes a call keep the fractional seconds of numbers and strings, as in MySQL 5.7. MySQL 5.5 rounds or
// drops them. KeepFraction leaves other expressions unchanged.
func KeepFraction(s *eval.Session, e eval.Expression) {
	c, ok := e.(*Call)
	if !ok || c.typ.Fraction > 0 || len(c.Args) == 0 || s.Personality.RoundsFractions() {
		return
	}
	column, digits, last := disk.TypeDateTime, uint8(0), c.Args[len(c.Args)-1]
	switch c.name {
	case "from_unixtime": // without a format
		digits = fractionOf(s, last)
	case "convert_tz":
		digits = fractionOf(s, c.Args[0])
	case "sec_to_time", "maketime":
		column, digits = disk.TypeTime, fractionOf(s, last)
	case "date_add_interval":
		if digits = fractionOf(s, last); c.Unit != ast.UnitSecond || digits == 0 {
			c.keepIntervalFraction()
			return
		}
		if digits = max(digits, fractionOf(s, c.Args[0])); c.argType(0).Column == disk.TypeTime {
			column = disk.TypeTime
		}
	case "str_to_date":
		if format, known := eval.ConstantNonNull(s, last); known && c.typ.Column != disk.TypeDate && bytes.Contains(format.Bytes(), []byte("%f")) {
			column, digits = c.typ.Column, disk.FractionMax
		}
	case "unix_timestamp":
		c.setSecondsType(fractionOf(s, last))
	}
	if digits > 0 {
		c.typ.SetFraction(column, digits)
	}
}

// setSecondsType makes the result of UNIX_TIMESTAMP a DECIMAL if it has fractional digits.
func (c *Call) setSecondsType(digits uint8) {
	if digits > 0 {
		c.typ.Column = disk.TypeDecimal
		c.typ.SetPrecision(10+int(digits), digits)
	}
}

// fractionalTime implements SEC_TO_TIME and MAKETIME for a result with fractional digits.
func fractionalTime(c *Call, ctx *eval.Context) values.Value {
	const hoursMax = 1 << 20 // beyond the range of TIME, but safe from overflow
	micros, ok := c.evalMicros(ctx, c.Args[len(c.Args)-1])
	if len(c.Args) == 3 {
		hour, has := c.evalCount(ctx, 0)
		hour = min(max(hour, -hoursMax), hoursMax)
		minute, also := ctx.EvalInt(c.Args[1])
		inMinute := micros < 60*microsPerSecond
		if micros == 60*microsPerSecond && isRepeatable(c.Args[2]) { // 59.9999999 is rounded up
			seconds, _ := ctx.EvalDouble(c.Args[2])
			inMinute = seconds < 60
		}
		ok = ok && has && also && minute >= 0 && minute < 60 && micros >= 0 && inMinute
		if micros += (max(hour, -hour)*3600 + minute*60) * microsPerSecond; hour < 0 {
			micros = -micros
		}
	}
	if !ok {
		return values.Value{}
	}
	return timeFromMicros(ctx, micros)
}

func resultColumn(hasDate bool) disk.Type {
	if hasDate {
		return disk.TypeDateTime
	}
	return disk.TypeTime
}

// fractionOf returns the fractional digits that an argument has when it is read as a time.
func fractionOf(s *eval.Session, e eval.Expression) uint8 {
	t := e.Type()
	if eval.TakesTypeFromContext(s, e) || t.Column.IsString() && isBoundLate(s, e) {
		return disk.FractionMax
	}
	if t.IsTemporal() || t.WholeSeconds || t.Merged && t.Class() == values.ClassString && t.Coercibility == values.CoercibilityNumeric { // the last case is a function such as IF that chooses among dates
		return t.Fraction
	}
	if t.Class() == values.ClassString {
		if v, known := eval.ConstantNonNull(s, e); known {
			return fractionOfText(s, v.Bytes())
		}
	}
	return min(t.Decimals, disk.FractionMax)
}

// fractionOfText returns the number of fractional digits in the text of a time.
func fractionOfText(s *eval.Session, text []byte) uint8 {
	if s.Personality.RoundsFractions() && bytes.Count(text, []byte{'.'}) > 1 { // a date such as 2024.01.31
		_, text, _ = bytes.Cut(text, []byte{':'})
	}
	_, digits, _ := bytes.Cut(text, []byte{'.'})
	return uint8(min(len(digits)-len(bytes.TrimLeft(digits, "0123456789")), disk.FractionMax))
}

// mergeFractions makes the result a fractional time if all candidate types are temporal and at least one has a
// fraction.
func (c *Call) mergeFractions(types []*values.Type) bool {
	digits, hasDate, instants := uint8(0), false, true
	for _, t := range types {
		if !t.IsTemporal() && !isNullLiteral(t) {
			return false
		}
		digits, hasDate = max(digits, t.Fraction), hasDate || t.HasDate()
		instants = instants && (t.Column == disk.TypeTimestamp || isNullLiteral(t))
	}
	if digits > 0 {
		column := resultColumn(hasDate)
		if instants {
			column = disk.TypeTimestamp
		}
		c.typ.Name = ""
		c.typ.SetFraction(column, digits)
	}
	return digits > 0
}

// newFractionalCast compiles a CAST to DATETIME or TIME. The cast rounds the fractional seconds.
func newFractionalCast(c *Call, to *ast.DataType) (eval.Expression, error) {
	if to.Length > disk.FractionMax {
		return nil, errno.New(errno.TooBigPrecision, to.Length, "CAST", disk.FractionMax)
	}
	c.typ = values.TypeOf(&disk.Column{Type: resultColumn(to.Name == "datetime"), Flags: disk.FlagNullable})
	if c.typ.Decimals = 0; to.Length > 0 {
		c.typ.SetFraction(c.typ.Column, uint8(to.Length))
	}
	c.run = castFractional
	return c, nil
}

func castFractional(c *Call, ctx *eval.Context) values.Value {
	v := c.Args[0].Eval(ctx)
	return ctx.ToFractional(&v, c.typ.TemporalKind(), c.typ.Fraction)
}

// AsNumber converts a time by the rules of fractional seconds to the number that represents it in arithmetic. For ADDTIME of a string, it
// marks the number of decimals as not fixed. It returns other expressions unchanged.
func AsNumber(s *eval.Session, e eval.Expression) eval.Expression {
	t := e.Type()
	if c, ok := e.(*Call); ok && c.addsTimeToString() {
		t.Decimals = values.NotFixedDecimals
	}
	if t.Fraction == 0 && !(t.IsTemporal() && s.Personality.RoundsFractions()) {
		return e
	}
	digits := len("YYYYMMDDhhmmss")
	if !t.HasDate() {
		digits = len("hhhmmss")
	} else if t.Column == disk.TypeDate {
		digits = len("YYYYMMDD")
	}
	c := &Call{builtin: &builtin{name: "cast", run: castDecimal}, Args: []eval.Expression{e}, state: digits + int(t.Fraction)}
	c.typ = eval.NumberType(disk.TypeDecimal, 0, 0, t.Nullable)
	c.typ.SetPrecision(digits+int(t.Fraction), t.Fraction)
	if t.Fraction == 0 {
		c.run, c.typ.Column = castSigned, disk.TypeLongLong
	}
	return c
}

var million = values.DecimalOfInt(microsPerSecond)

// secondsResult returns a number of seconds in the call's type, which is an integer or has fractional digits.
// Whole seconds display those digits, but a text column or a variable receives none.
func (c *Call) secondsResult(ctx *eval.Context, seconds int64, micros int) values.Value {
	if c.typ.Column != disk.TypeDecimal {
		return values.OfInt(seconds)
	}
	if micros == 0 {
		return ctx.NewDecimal(values.DecimalOfInt(seconds))
	}
	d := values.DecimalOfInt(seconds*microsPerSecond + int64(micros))
	d, _ = d.Divide(&million, disk.FractionMax)
	return ctx.NewDecimal(d.Round(disk.FractionMax))
}

// evalMicros evaluates a number of seconds as microseconds.
func (c *Call) evalMicros(ctx *eval.Context, e eval.Expression) (micros int64, ok bool) {
	d, ok := ctx.EvalDecimal(e)
	if d, _ = d.Multiply(&million); c.Unit == ast.UnitSecond && ctx.Session.Personality.HasRevisedFunctions() {
		d = d.Truncate(0)
	}
	n, unsigned, lost := d.ToInteger()
	if (unsigned || lost) && ctx.Session.Personality.HasRevisedFunctions() { // beyond any date or time, and safe from overflow
		if d.Negative {
			return -1 << 62, ok
		}
		return 1 << 62, ok
	}
	return int64(n), ok && !unsigned && !lost
}

func fromFractionalUnixtime(c *Call, ctx *eval.Context) values.Value {
	micros, ok := c.evalMicros(ctx, c.Args[0])
	if !ok || micros < 0 || micros/microsPerSecond > unixSecondsMax(ctx) {
		return values.Value{}
	}
	digits := c.typ.Fraction
	if c.isExactTime {
		digits = disk.FractionMax
	}
	return values.OfClock(time.UnixMicro(micros).In(ctx.Session.Zone), values.DateTime, digits)
}

// inheritIntervalFraction sets the type of x + INTERVAL if x is a TIME, or if x or the amount has fractional digits.
func (c *Call) inheritIntervalFraction() {
	x, amount := c.argType(0), c.argType(1)
	if x.Fraction == 0 && x.Column != disk.TypeTime && amount.Fraction == 0 {
		return
	}
	digits := x.Fraction
	if c.Unit == ast.UnitSecond {
		digits = max(digits, min(amount.Decimals, disk.FractionMax))
	}
	if digits > 0 {
		c.typ.SetFraction(resultColumn(x.Column != disk.TypeTime), digits)
	}
	c.keepIntervalFraction()
}

// keepIntervalFraction makes x + INTERVAL keep microseconds. If x is a string, the result is also a string, and omits a
// fraction of zero.
func (c *Call) keepIntervalFraction() {
	switch parts := unitParts[c.Unit]; {
	case !c.typ.IsTemporal():
		c.run = addIntervalToString
	case c.Unit == ast.UnitMicrosecond, len(parts) > 0 && parts[len(parts)-1] == 1 && c.Unit != ast.UnitYearMonth:
		c.typ.SetFraction(resultColumn(c.typ.HasDate()), disk.FractionMax)
	}
}

func addIntervalToString(c *Call, ctx *eval.Context) values.Value {
	v := addInterval(c, ctx)
	if v.Kind == values.DateTime && v.AsTemporal().Micros != 0 {
		return v.WithFraction(disk.FractionMax)
	}
	return v
}

// evalAmount evaluates the amount of an INTERVAL. Seconds keep their fraction only if they are added to a fractional
// time.
func (c *Call) evalAmount(ctx *eval.Context) (s intervalValue, ok bool) {
	if c.Unit != ast.UnitSecond || c.typ.Fraction == 0 && (c.typ.IsTemporal() || !ctx.Session.Personality.RoundsFractions()) {
		return evalInterval(ctx, c.Args[1], c.Unit)
	}
	micros, ok := c.evalMicros(ctx, c.Args[1])
	return intervalValue{days: micros / microsPerDay, micros: micros % microsPerDay, hasTime: true}, ok
}

// timeMicrosMax is 838:59:59.
const timeMicrosMax = (838*3600 + 3599) * microsPerSecond

func addIntervalToTime(c *Call, ctx *eval.Context) values.Value {
	m, ok := ctx.EvalTime(c.Args[0])
	s, also := c.evalAmount(ctx)
	if !ok || !also || s.months != 0 || s.inMonths || s.inYears {
		return values.Value{}
	}
	const daysMax = 100 // beyond any TIME, and far from overflow
	amount := max(min(s.days, daysMax), -daysMax)*microsPerDay + s.micros
	if c.state.(bool) {
		amount = -amount
	}
	n := toMicros(&m, values.Time) + amount
	if max(n, -n) > timeMicrosMax {
		ctx.Warn(errno.DatetimeFunctionOverflow, "time")
		return values.Value{}
	}
	return timeFromMicros(ctx, n)
}

// evalAsMicros evaluates a date or duration argument as microseconds.
func (c *Call) evalAsMicros(ctx *eval.Context, i int) (micros int64, kind values.Kind, ok bool) {
	if c.isExactTime && c.name == "timediff" && c.argType(i).Column != disk.TypeTime && (c.argType(0).HasDate() || c.argType(1).HasDate()) {
		m, kind, ok := ctx.EvalDateKind(c.Args[i], anyDate)
		return toMicros(&m, kind), kind, ok
	}
	v, kind := ctx.EvalTemporal(c.Args[i]), values.Time
	if m := v.AsTemporal(); v.Kind == values.Date && c.isExactTime && c.name == "timediff" {
		return toMicros(&m, v.Kind), v.Kind, true
	}
	if m, found, _ := v.ToTime(); found == values.DateTime && !m.HasDate() && c.isExactTime && c.name == "timediff" {
		m, kind, ok = ctx.ToExactTime(v)
		return toMicros(&m, kind), kind, ok
	} else if v.Kind == values.Date || found == values.DateTime {
		kind = values.DateTime
	}
	v = ctx.ToFractional(&v, kind, disk.FractionMax)
	m := v.AsTemporal()
	return toMicros(&m, kind), kind, !v.IsNull()
}

func fractionalTimeDiff(c *Call, ctx *eval.Context) values.Value {
	a, kind, ok := c.evalAsMicros(ctx, 0)
	b, other, also := c.evalAsMicros(ctx, 1)
	if !ok || !also || kind != other {
		return values.Value{}
	}
	return timeFromMicros(ctx, a-b)
}

func addFractionalTime(c *Call, ctx *eval.Context, sign int64) values.Value {
	x, kind := ctx.EvalForParsing(c.Args[0]), c.typ.TemporalKind()
	x = ctx.ToFractional(&x, kind, disk.FractionMax)
	span, spanKind, ok := c.evalAsMicros(ctx, 1)
	if x.IsNull() || !ok || spanKind != values.Time {
		return values.Value{}
	}
	m := x.AsTemporal()
	n := toMicros(&m, kind) + sign*span
	if kind == values.Time {
		return timeFromMicros(ctx, n)
	}
	if n/microsPerDay > values.DayNumberMax {
		return beyondLastYear(ctx, "add_time")
	}
	if m.SetDays(int(n / microsPerDay)); m.Day == 0 {
		return values.Value{}
	}
	m.SetTimeMicros(n % microsPerDay)
	return values.OfDateTime(&m)
}
