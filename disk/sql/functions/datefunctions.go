package functions

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/functions/locale"
	"github.com/pandabeardb/panda/disk/sql/values"
	"strconv"
	"unicode/utf8"
)

// The validity rules that date functions apply. Some accept dates with zero parts.
const (
	anyDate  = values.AllowZeroParts
	realDate = values.NoZeroDate
)

var dateFunctions = []builtin{
	{"year", 1, 1, returnsNullableInt(4), datePart(anyDate, func(m *values.Temporal) int { return m.Year }), 0},
	{"quarter", 1, 1, returnsNullableInt(1), datePart(anyDate, func(m *values.Temporal) int { return (m.Month + 2) / 3 }), 0},
	{"month", 1, 1, returnsNullableInt(2), datePart(anyDate, func(m *values.Temporal) int { return m.Month }), 0},
	{"dayofmonth", 1, 1, returnsNullableInt(2), datePart(anyDate, func(m *values.Temporal) int { return m.Day }), 0},
	{"day", 1, 1, returnsNullableInt(2), datePart(anyDate, func(m *values.Temporal) int { return m.Day }), 0},
	{"dayofyear", 1, 1, returnsNullableInt(3), datePart(realDate, dayOfYear), 0},
	{"weekday", 1, 1, returnsNullableInt(1), datePart(realDate, func(m *values.Temporal) int { return values.Weekday(m.DayNumber(), false) }), 0},
	{"dayofweek", 1, 1, returnsNullableInt(1), datePart(realDate, func(m *values.Temporal) int { return values.Weekday(m.DayNumber(), true) + 1 }), 0},
	{"to_days", 1, 1, returnsNullableInt(6), datePart(realDate, (*values.Temporal).DayNumber), 0},
	{"to_seconds", 1, 1, returnsNullableInt(6), datePart(realDate, func(m *values.Temporal) int {
		return m.DayNumber()*values.SecondsPerDay + m.Hour*3600 + m.Minute*60 + m.Second
	}), 0},
	{"week", 1, 2, returnsNullableInt(2), week, 0},
	{"weekofyear", 1, 1, returnsNullableInt(2), weekOfYear, 0},
	{"yearweek", 1, 2, returnsNullableInt(6), yearWeek, 0},
	{"hour", 1, 1, returnsNullableInt(2), timePart(func(m *values.Temporal) int { return m.Hour }), 0},
	{"minute", 1, 1, returnsNullableInt(2), timePart(func(m *values.Temporal) int { return m.Minute }), 0},
	{"second", 1, 1, returnsNullableInt(2), timePart(func(m *values.Temporal) int { return m.Second }), 0},
	{"microsecond", 1, 1, returnsNullableInt(21), timePart(func(m *values.Temporal) int { return m.Micros }), 0},
	{"time_to_sec", 1, 1, returnsNullableInt(10), timePart(func(m *values.Temporal) int {
		seconds := m.Hour*3600 + m.Minute*60 + m.Second
		if m.Negative {
			return -seconds
		}
		return seconds
	}), 0},
	{"extract", 1, 1, prepareExtract, extract, 0},
	{"dayname", 1, 1, prepareName(9), dayName, 0},
	{"monthname", 1, 1, prepareName(9), monthName, 0},
	{"from_days", 1, 1, prepareFromDays, fromDays, 0},
	{"last_day", 1, 1, prepareTemporal(disk.TypeDate, true), lastDay, 0},
	{"makedate", 2, 2, prepareTemporal(disk.TypeDate, true), makeDate, 0},
	{"maketime", 3, 3, prepareTemporal(disk.TypeTime, true), makeTime, 0},
	{"sec_to_time", 1, 1, prepareTemporal(disk.TypeTime, true), secToTime, 0},
	{"date", 1, 1, prepareCast(disk.TypeDate), castDate, 0},
	{"time", 1, 1, prepareCast(disk.TypeTime), castTime, 0},
	{"timestamp", 1, 2, prepareTimestamp, timestamp, 0},
	{"datediff", 2, 2, returnsNullableInt(7), dateDiff, 0},
	{"timediff", 2, 2, prepareTemporal(disk.TypeTime, true), timeDiff, 0},
	{"addtime", 2, 2, prepareAddTime, func(c *Call, ctx *eval.Context) values.Value { return addTime(c, ctx, 1) }, 0},
	{"subtime", 2, 2, prepareAddTime, func(c *Call, ctx *eval.Context) values.Value { return addTime(c, ctx, -1) }, 0},
	{"timestampdiff", 2, 2, returnsNullableInt(21), timestampDiff, 0},
	{"timestampadd", 2, 2, prepareTimestampAdd, timestampAdd, 0},
	{"adddate", 2, 2, prepareDays, addInterval, 0},
	{"subdate", 2, 2, prepareDays, addInterval, 0},
	{"period_add", 2, 2, returnsInt(6), periodAdd, 0},
	{"period_diff", 2, 2, returnsInt(6), periodDiff, 0},
}

func dayOfYear(m *values.Temporal) int { return m.DayNumber() - values.DayNumber(m.Year, 1, 1) + 1 }

// datePart returns a function that extracts an integer from a date.
func datePart(rules values.DateMode, of func(*values.Temporal) int) func(*Call, *eval.Context) values.Value {
	return func(c *Call, ctx *eval.Context) values.Value {
		m, ok := ctx.EvalDate(c.Args[0], rules)
		if !ok {
			return values.Value{}
		}
		return values.OfInt(int64(of(&m)))
	}
}

// timePart returns a function that extracts an integer from a time.
func timePart(of func(*values.Temporal) int) func(*Call, *eval.Context) values.Value {
	return func(c *Call, ctx *eval.Context) values.Value {
		m, ok := ctx.EvalTime(c.Args[0])
		if !ok {
			return values.Value{}
		}
		return values.OfInt(int64(of(&m)))
	}
}

func (c *Call) weekMode(ctx *eval.Context, otherwise int) (mode int, ok bool) {
	if len(c.Args) < 2 {
		return values.WeekMode(otherwise), true
	}
	n, ok := ctx.EvalInt(c.Args[1])
	return values.WeekMode(int(n)), ok
}

func week(c *Call, ctx *eval.Context) values.Value {
	m, ok := ctx.EvalDate(c.Args[0], realDate)
	mode, _ := c.weekMode(ctx, ctx.Session.Limits.DefaultWeek)
	if !ok {
		return values.Value{}
	}
	n, _ := m.Week(mode)
	return values.OfInt(int64(n))
}

func weekOfYear(c *Call, ctx *eval.Context) values.Value {
	m, ok := ctx.EvalDate(c.Args[0], realDate)
	if !ok {
		return values.Value{}
	}
	n, _ := m.Week(values.WeekMonday | values.WeekYear)
	return values.OfInt(int64(n))
}

func yearWeek(c *Call, ctx *eval.Context) values.Value {
	m, ok := ctx.EvalDate(c.Args[0], realDate)
	mode, _ := c.weekMode(ctx, 0)
	if !ok {
		return values.Value{}
	}
	n, year := m.Week(mode | values.WeekYear)
	return values.OfInt(int64(year*100 + n))
}

var extractLengths = map[ast.Unit]uint32{
	ast.UnitYear: 4, ast.UnitYearMonth: 6, ast.UnitDayHour: 9, ast.UnitDayMinute: 11, ast.UnitDaySecond: 13,
	ast.UnitHourMinute: 4, ast.UnitHourSecond: 6, ast.UnitMinuteSecond: 4, ast.UnitDayMicrosecond: 20,
	ast.UnitHourMicrosecond: 13, ast.UnitMinuteMicrosecond: 11, ast.UnitSecondMicrosecond: 9,
}

func prepareExtract(c *Call, _ *eval.Session) error {
	c.typ.Nullable, c.typ.Length = true, 2
	if n := extractLengths[c.Unit]; n > 0 {
		c.typ.Length = n
	}
	return nil
}

func extract(c *Call, ctx *eval.Context) values.Value {
	var m values.Temporal
	var ok bool
	switch c.Unit {
	case ast.UnitYear, ast.UnitYearMonth, ast.UnitQuarter, ast.UnitMonth, ast.UnitWeek, ast.UnitDay:
		m, ok = ctx.EvalDate(c.Args[0], anyDate)
	default:
		m, ok = ctx.EvalTimeForExtract(c.Args[0])
	}
	if !ok {
		return values.Value{}
	}
	n := extractUnit(&m, c.Unit, ctx.Session.Limits.DefaultWeek)
	if m.Negative {
		n = -n
	}
	return values.OfInt(n)
}

// extractUnit concatenates the parts of a unit, with two digits each and six for microseconds.
func extractUnit(m *values.Temporal, unit ast.Unit, defaultWeek int) int64 {
	day, hour, minute, second, micros := int64(m.Day), int64(m.Hour), int64(m.Minute), int64(m.Second), int64(m.Micros)
	switch unit {
	case ast.UnitYear:
		return int64(m.Year)
	case ast.UnitYearMonth:
		return int64(m.Year*100 + m.Month)
	case ast.UnitQuarter:
		return int64(m.Month+2) / 3
	case ast.UnitMonth:
		return int64(m.Month)
	case ast.UnitWeek:
		n, _ := m.Week(values.WeekMode(defaultWeek))
		return int64(n)
	case ast.UnitDay:
		return day
	case ast.UnitDayHour:
		return day*100 + hour
	case ast.UnitDayMinute:
		return day*10000 + hour*100 + minute
	case ast.UnitDaySecond:
		return day*1000000 + hour*10000 + minute*100 + second
	case ast.UnitHour:
		return hour
	case ast.UnitHourMinute:
		return hour*100 + minute
	case ast.UnitHourSecond:
		return hour*10000 + minute*100 + second
	case ast.UnitMinute:
		return minute
	case ast.UnitMinuteSecond:
		return minute*100 + second
	case ast.UnitSecond:
		return second
	case ast.UnitMicrosecond:
		return micros
	case ast.UnitDayMicrosecond:
		return (day*1000000+hour*10000+minute*100+second)*1000000 + micros
	case ast.UnitHourMicrosecond:
		return (hour*10000+minute*100+second)*1000000 + micros
	case ast.UnitMinuteMicrosecond:
		return (minute*100+second)*1000000 + micros
	}
	return second*1000000 + micros
}

func prepareName(length int) func(*Call, *eval.Session) error {
	return func(c *Call, s *eval.Session) error {
		length := length
		names, _ := locale.LookupNames(s.TimeNames)
		if names != locale.English() {
			length = 0
			list := names.Days
			if c.name == "monthname" {
				list = names.Months
			}
			for _, name := range list {
				length = max(length, utf8.RuneCountInString(name))
			}
		}
		c.setStringType(length, nonASCIIDerivation(s))
		c.typ.Nullable, c.typ.Decimals = true, 0
		return nil
	}
}

// namesOf returns the month and day names for lc_time_names.
func namesOf(ctx *eval.Context) *locale.Names {
	names, _ := locale.LookupNames(ctx.Session.TimeNames)
	return names
}

// nameResult converts a UTF-8 day or month name to the result's character set. The result has the value n in numeric
// context.
func (c *Call) nameResult(ctx *eval.Context, name string, n int) values.Value {
	return values.OfEnum(ctx.ConvertCharset([]byte(name), utf8General, c.typ.Collation), uint64(n))
}

func dayName(c *Call, ctx *eval.Context) values.Value {
	m, ok := ctx.EvalDate(c.Args[0], realDate)
	if !ok {
		return values.Value{}
	}
	day := values.Weekday(m.DayNumber(), false)
	return c.nameResult(ctx, namesOf(ctx).Days[day], day)
}

func monthName(c *Call, ctx *eval.Context) values.Value {
	m, ok := ctx.EvalDate(c.Args[0], anyDate)
	if !ok || m.Month == 0 {
		return values.Value{}
	}
	v := c.nameResult(ctx, namesOf(ctx).Months[m.Month-1], m.Month)
	if ctx.Session.Personality.HasRevisedFunctions() {
		return values.OfString(v.Bytes())
	}
	return v
}

// prepareTemporal returns a prepare function for a date or time result.
func prepareTemporal(column disk.Type, nullable bool) func(*Call, *eval.Session) error {
	return func(c *Call, _ *eval.Session) error {
		c.typ.Column, c.typ.Length = column, 19
		c.typ.Nullable = c.typ.Nullable || nullable
		switch column {
		case disk.TypeDate:
			c.typ.Length = 10
		case disk.TypeTime:
			c.typ.Length, c.typ.Decimals = timeLength, microsDigits
		case disk.TypeDateTime:
			c.typ.Decimals, c.typ.Length = microsDigits, dateTimeLength
		}
		return nil
	}
}

const (
	microsDigits = 6
	timeLength   = 23 // length that MySQL reports for a time with microseconds
)

// prepareCast returns the prepare function of DATE() or TIME(), which are casts.
func prepareCast(column disk.Type) func(*Call, *eval.Session) error {
	return func(c *Call, _ *eval.Session) error {
		c.typ = eval.NumberType(column, 10, values.NotFixedDecimals, true)
		if column == disk.TypeTime {
			c.typ.Length = uint32(c.argLength(0))
		}
		return nil
	}
}

func prepareTimestamp(c *Call, s *eval.Session) error {
	if len(c.Args) > 1 {
		return prepareAddTime(c, s)
	}
	defer c.detectHourOverflow()
	return prepareTemporal(disk.TypeDateTime, true)(c, s)
}

func prepareFromDays(c *Call, s *eval.Session) error {
	l, literal := c.Args[0].(*eval.Literal)
	fits := literal && l.Value.Kind == values.Int && l.Value.Int() <= values.DayNumberMax
	return prepareTemporal(disk.TypeDate, !fits && s.Personality.HasRevisedFunctions())(c, s)
}

// beyondLastYear returns the NULL that replaces a date after the year 9999. MySQL 8 warns about it.
func beyondLastYear(ctx *eval.Context, function string) values.Value {
	if ctx.Session.Personality.HasRevisedFunctions() {
		ctx.Warn(errno.DatetimeFunctionOverflow, function)
	}
	return values.Value{}
}

func fromDays(c *Call, ctx *eval.Context) values.Value {
	n, ok := ctx.EvalInt(c.Args[0])
	if !ok {
		return values.Value{}
	}
	var m values.Temporal
	if m.SetDays(int(max(min(n, 1<<31), -1))); m.Year > 9999 && ctx.Session.Personality.HasRevisedFunctions() {
		return beyondLastYear(ctx, "from_days")
	}
	return values.OfDate(&m)
}

func lastDay(c *Call, ctx *eval.Context) values.Value {
	rules := values.DateMode(0)
	if c.isExactTime {
		rules = anyDate
	}
	m, ok := ctx.EvalDate(c.Args[0], rules)
	if !ok || m.Month == 0 {
		return values.Value{}
	}
	m = values.Temporal{Year: m.Year, Month: m.Month, Day: values.DaysInMonth(m.Year, m.Month)}
	return values.OfDate(&m)
}

func makeDate(c *Call, ctx *eval.Context) values.Value {
	year, ok := ctx.EvalInt(c.Args[0])
	day, also := ctx.EvalInt(c.Args[1])
	if !ok || !also || year < 0 || year > 9999 || day <= 0 || day > values.DayNumberMax {
		return values.Value{}
	}
	if year < 100 {
		year = int64(values.FullYear(int(year)))
	}
	number := int64(values.DayNumber(int(year), 1, 1)) + day - 1
	if number > values.DayNumberMax {
		return values.Value{}
	}
	var m values.Temporal
	m.SetDays(int(number))
	return values.OfDate(&m)
}

func makeTime(c *Call, ctx *eval.Context) values.Value {
	if c.typ.Fraction > 0 || c.isExactTime {
		return fractionalTime(c, ctx)
	}
	hour, ok := c.evalCount(ctx, 0)
	minute, has := ctx.EvalInt(c.Args[1])
	second, also := ctx.EvalInt(c.Args[2])
	if !ok || !has || !also || minute < 0 || minute > 59 || second < 0 || second > 59 {
		return values.Value{}
	}
	m := values.Temporal{Hour: int(min(max(hour, -hour), 1<<20)), Minute: int(minute), Second: int(second), Negative: hour < 0}
	clampTime(ctx, &m, func() []byte { return []byte(strconv.Itoa(int(hour)) + m.MinutesSeconds()) })
	return values.OfTime(&m)
}

// clampTime limits a duration to the range of TIME, with a warning.
func clampTime(ctx *eval.Context, m *values.Temporal, text func() []byte) {
	written := text()
	if flaw, _ := m.ClampTime(); flaw == values.TimeOutOfRange {
		ctx.Warn(errno.TruncatedWrongValue, "time", values.Printable(written))
	}
}

func secToTime(c *Call, ctx *eval.Context) values.Value {
	if c.typ.Fraction > 0 || c.isExactTime {
		return fractionalTime(c, ctx)
	}
	seconds, unsigned, ok := ctx.EvalInteger(c.Args[0])
	if !ok {
		return values.Value{}
	}
	m := values.Temporal{Negative: !unsigned && int64(seconds) < 0}
	size := seconds
	if m.Negative {
		size = -size
	}
	size = min(size, 1<<40)
	m.Hour, m.Minute, m.Second = int(size/3600), int(size/60%60), int(size%60)
	clampTime(ctx, &m, func() []byte {
		v := values.OfInteger(seconds, unsigned)
		return v.Text(nil)
	})
	return values.OfTime(&m)
}

func timestamp(c *Call, ctx *eval.Context) values.Value {
	if len(c.Args) == 1 {
		return castDateTime(c, ctx)
	}
	return addTime(c, ctx, 1)
}

func dateDiff(c *Call, ctx *eval.Context) values.Value {
	a, ok := ctx.EvalDate(c.Args[0], realDate)
	b, also := ctx.EvalDate(c.Args[1], realDate)
	if !ok || !also {
		return values.Value{}
	}
	return values.OfInt(int64(a.DayNumber() - b.DayNumber()))
}

// toMicros converts a temporal value to microseconds, including the days of a date.
func toMicros(m *values.Temporal, kind values.Kind) int64 {
	n := m.TimeMicros()
	if kind != values.Time {
		n += int64(m.DayNumber()) * microsPerDay
	} else {
		n += int64(m.Day) * microsPerDay
	}
	if m.Negative {
		return -n
	}
	return n
}

// timeFromMicros converts microseconds to a TIME.
func timeFromMicros(ctx *eval.Context, n int64) values.Value {
	m := values.Temporal{Negative: n < 0}
	m.SetTimeMicros(max(n, -n))
	clampTime(ctx, &m, func() []byte { return m.AppendTime(nil) })
	return values.OfTime(&m)
}

// evalTimeOperand evaluates an argument as a time to add or subtract. A DATE column that is cast to TIME keeps its day.
func (c *Call) evalTimeOperand(ctx *eval.Context, i int) (m values.Temporal, kind values.Kind, ok bool) {
	m, kind, ok = ctx.EvalTimeKind(c.Args[i])
	of, is := c.Args[i].(*Call)
	if !ok || kind != values.Time || !is || of.typ.Column != disk.TypeTime || of.name != "cast" && of.name != "time" {
		return m, kind, ok
	}
	if x, column := of.Args[0].(*eval.Column); column && x.Type().Column == disk.TypeDate {
		v := x.Eval(ctx)
		date := v.AsTemporal()
		m.Day = date.Day
	}
	return m, kind, ok
}

func timeDiff(c *Call, ctx *eval.Context) values.Value {
	if c.typ.Fraction > 0 || c.isExactTime {
		return fractionalTimeDiff(c, ctx)
	}
	a, kind, ok := c.evalTimeOperand(ctx, 0)
	if !ok {
		return values.Value{}
	}
	b, other, ok := c.evalTimeOperand(ctx, 1)
	if !ok || kind != other {
		return values.Value{}
	}
	return timeFromMicros(ctx, toMicros(&a, kind)-toMicros(&b, other))
}

func prepareAddTime(c *Call, s *eval.Session) error {
	c.typ = eval.NumberType(disk.TypeDateTime, dateTimeLength, 0, true)
	switch x := c.argType(0); {
	case x.Column == disk.TypeDate && !x.Merged, x.Column == disk.TypeDateTime, x.Column == disk.TypeTimestamp:
		c.typ.Textual = true
	case x.Column == disk.TypeTime:
		if c.name != "timestamp" {
			c.typ.Column = disk.TypeTime
		}
	default:
		c.typ.Column = disk.TypeString
	}
	return nil
}

// addTime adds a duration to a date or to another duration. TIMESTAMP(x, y) takes x as a date.
func addTime(c *Call, ctx *eval.Context, sign int64) values.Value {
	var a values.Temporal
	var ok bool
	kind := values.DateTime
	if c.typ.Fraction > 0 || c.isExactTime {
		return addFractionalTime(c, ctx, sign)
	}
	if c.name == "timestamp" {
		a, ok = ctx.EvalDate(c.Args[0], anyDate)
	} else {
		a, kind, ok = c.evalTimeOperand(ctx, 0)
	}
	if !ok || kind == values.Time && c.argType(0).Column == disk.TypeTimestamp { // the zero date reads as a time
		return values.Value{}
	}
	b, other, ok := c.evalTimeOperand(ctx, 1)
	if !ok || other == values.DateTime {
		return values.Value{}
	}
	if _, column := c.Args[1].(*eval.Column); other == values.Date && !column { // a computed date counts as midnight
		b.Day = 0
	}
	n := toMicros(&a, kind) + sign*toMicros(&b, values.Time)
	fraction := a.Micros != 0 || b.Micros != 0
	if kind == values.Time {
		return temporalAsString(ctx, timeFromMicros(ctx, n), fraction)
	}
	if n < 0 {
		return values.Value{}
	}
	if n/microsPerDay > values.DayNumberMax {
		return beyondLastYear(ctx, "add_time")
	}
	var m values.Temporal
	m.SetDays(int(n / microsPerDay))
	m.SetTimeMicros(n % microsPerDay)
	if m.Day == 0 {
		return values.Value{}
	}
	return temporalAsString(ctx, values.OfDateTime(&m), fraction)
}

// addsTimeToString reports whether the call is an ADDTIME, SUBTIME or TIMESTAMP whose result is a string, or a revised
// DATE_ADD of a string.
func (c *Call) addsTimeToString() bool {
	if c.addsInterval() {
		return !c.typ.IsTemporal() && c.typ.Coercibility != values.CoercibilityNumeric
	}
	return !c.typ.IsTemporal() && (c.name == "addtime" || c.name == "subtime" || c.name == "timestamp")
}

func (c *Call) addsInterval() bool { return c.name == "date_add_interval" || c.name == "timestampadd" }

// addTimeAsNumber evaluates such a call in numeric context. The result is the temporal value, not the numeric
// prefix of its string.
func (c *Call) addTimeAsNumber(ctx *eval.Context) values.Value {
	v := ctx.EvalForParsing(c)
	if v.IsNull() {
		return v
	}
	m, kind, _ := v.ToTime()
	if kind != values.Time || c.addsInterval() {
		m, kind, _ = v.ToDateTime(values.AllowZeroParts)
	}
	return values.OfTemporal(kind, &m)
}

// temporalAsString converts a temporal value to a string, so that numeric context uses its numeric prefix. If
// fraction is set, microseconds are written even if they are zero.
func temporalAsString(ctx *eval.Context, v values.Value, fraction bool) values.Value {
	text := ctx.ToString(&v, nil)
	if m := v.AsTemporal(); fraction && m.Micros == 0 {
		text = append(text, ".000000"...)
	}
	return values.OfString(text)
}

func timestampDiff(c *Call, ctx *eval.Context) values.Value {
	operand := func(i int) (values.Temporal, bool) { return ctx.EvalDate(c.Args[i], realDate) }
	if c.argType(0).Column == disk.TypeTime && c.argType(1).Column == disk.TypeTime { // both are times of today, as in MySQL 5.7
		operand = func(i int) (values.Temporal, bool) {
			m, ok := ctx.EvalTime(c.Args[i])
			return m.OnDateOf(ctx.Session.Now), ok
		}
	}
	a, ok := operand(0)
	if !ok {
		return values.Value{}
	}
	b, ok := operand(1)
	if !ok {
		return values.Value{}
	}
	n := toMicros(&b, values.DateTime) - toMicros(&a, values.DateTime)
	switch c.Unit {
	case ast.UnitYear, ast.UnitQuarter, ast.UnitMonth:
		return values.OfInt(monthsBetween(&a, &b, n) / map[ast.Unit]int64{ast.UnitYear: 12, ast.UnitQuarter: 3, ast.UnitMonth: 1}[c.Unit])
	case ast.UnitWeek:
		return values.OfInt(n / microsPerDay / 7)
	case ast.UnitDay:
		return values.OfInt(n / microsPerDay)
	}
	return values.OfInt(n / unitMicros[c.Unit])
}

// monthsBetween counts complete months. micros is the difference between the two dates.
func monthsBetween(a, b *values.Temporal, micros int64) int64 {
	sign := int64(1)
	if micros < 0 {
		a, b, sign = b, a, -1
	}
	months := int64(b.Year-a.Year)*12 + int64(b.Month-a.Month)
	if b.Day < a.Day || b.Day == a.Day && b.TimeMicros() < a.TimeMicros() {
		months--
	}
	return sign * months
}

// prepareTimestampAdd prepares TIMESTAMPADD, whose amount precedes the date.
func prepareTimestampAdd(c *Call, s *eval.Session) error {
	x, err := Interval(s, c.Args[1], c.Args[0], c.Unit, false)
	c.typ = *x.Type()
	c.state = x
	return err
}

func timestampAdd(c *Call, ctx *eval.Context) values.Value {
	return c.state.(eval.Expression).Eval(ctx)
}

// prepareDays prepares ADDDATE(x, days).
func prepareDays(c *Call, s *eval.Session) error {
	x, err := Interval(s, c.Args[0], c.Args[1], ast.UnitDay, c.name == "subdate")
	c.typ, c.state, c.Unit = *x.Type(), c.name == "subdate", ast.UnitDay
	c.setRun(x.(*Call).run)
	return err
}

// periodMonths converts a period YYMM or YYYYMM to months. Like MySQL, it uses unsigned arithmetic.
func periodMonths(period uint64) uint64 {
	if period == 0 {
		return 0
	}
	return fullYear(period/100)*12 + period%100 - 1
}

func fullYear(year uint64) uint64 {
	if year < 100 {
		return uint64(values.FullYear(int(year)))
	}
	return year
}

// checkPeriod fails the statement if a revised function gets a period without a valid month.
func (c *Call) checkPeriod(ctx *eval.Context, period int64) {
	if month := period % 100; (month < 1 || month > 12) && ctx.Session.Personality.HasRevisedFunctions() {
		ctx.Fail(errno.New(errno.WrongArguments, c.name))
	}
}

func periodAdd(c *Call, ctx *eval.Context) values.Value {
	period, ok := ctx.EvalInt(c.Args[0])
	months, also := ctx.EvalInt(c.Args[1])
	if !ok || !also {
		return values.Value{}
	}
	c.checkPeriod(ctx, period)
	if period == 0 {
		return values.OfInt(0)
	}
	n := uint64(uint32(periodMonths(uint64(period))) + uint32(months))
	if n == 0 {
		return values.OfInt(0)
	}
	return values.OfInt(int64(fullYear(n/12))*100 + int64(n%12) + 1)
}

func periodDiff(c *Call, ctx *eval.Context) values.Value {
	a, ok := ctx.EvalInt(c.Args[0])
	b, also := ctx.EvalInt(c.Args[1])
	if !ok || !also {
		return values.Value{}
	}
	c.checkPeriod(ctx, a)
	c.checkPeriod(ctx, b)
	return values.OfInt(int64(periodMonths(uint64(a))) - int64(periodMonths(uint64(b))))
}
