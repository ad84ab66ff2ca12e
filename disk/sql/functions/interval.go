package functions

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// intervalValue is the amount of an INTERVAL, in months, days and microseconds.
type intervalValue struct {
	months, days, micros int64
	hasTime              bool // the unit is smaller than a day, or has such parts
	inMonths             bool // the unit counts months, even if the amount is zero
	inYears              bool // the months are whole years
}

const (
	microsPerSecond = 1000000
	microsPerDay    = values.SecondsPerDay * microsPerSecond
	yearsMax        = 10000
)

// unitParts holds the size of each part of the compound units. An amount in such a unit is written as one string, most
// significant part first.
var unitParts = map[ast.Unit][]int64{
	ast.UnitSecondMicrosecond: {microsPerSecond, 1},
	ast.UnitMinuteMicrosecond: {60 * microsPerSecond, microsPerSecond, 1},
	ast.UnitMinuteSecond:      {60 * microsPerSecond, microsPerSecond},
	ast.UnitHourMicrosecond:   {3600 * microsPerSecond, 60 * microsPerSecond, microsPerSecond, 1},
	ast.UnitHourSecond:        {3600 * microsPerSecond, 60 * microsPerSecond, microsPerSecond},
	ast.UnitHourMinute:        {3600 * microsPerSecond, 60 * microsPerSecond},
	ast.UnitDayMicrosecond:    {microsPerDay, 3600 * microsPerSecond, 60 * microsPerSecond, microsPerSecond, 1},
	ast.UnitDaySecond:         {microsPerDay, 3600 * microsPerSecond, 60 * microsPerSecond, microsPerSecond},
	ast.UnitDayMinute:         {microsPerDay, 3600 * microsPerSecond, 60 * microsPerSecond},
	ast.UnitDayHour:           {microsPerDay, 3600 * microsPerSecond},
	ast.UnitYearMonth:         {12, 1},
}

var unitMicros = map[ast.Unit]int64{
	ast.UnitMicrosecond: 1, ast.UnitSecond: microsPerSecond, ast.UnitMinute: 60 * microsPerSecond, ast.UnitHour: 3600 * microsPerSecond,
}

func unitHasTime(unit ast.Unit) bool {
	return unitMicros[unit] > 0 || unitParts[unit] != nil && unit != ast.UnitYearMonth
}

// evalInterval evaluates the amount of an INTERVAL.
func evalInterval(ctx *eval.Context, e eval.Expression, unit ast.Unit) (s intervalValue, ok bool) {
	parts := unitParts[unit]
	if parts == nil {
		n, ok := ctx.EvalInt(e)
		if !ok {
			return s, false
		}
		if unitMicros[unit] == 0 {
			n = limitAmount(ctx, n)
		}
		switch unit {
		case ast.UnitYear:
			s.months, s.inYears = 12*n, true
		case ast.UnitQuarter:
			s.months, s.inMonths = 3*n, true
		case ast.UnitMonth:
			s.months, s.inMonths = n, true
		case ast.UnitWeek:
			s.days = 7 * n
		case ast.UnitDay:
			s.days = n
		default:
			s.hasTime = true
			each := unitMicros[unit]
			perDay := microsPerDay / each
			s.days, s.micros = n/perDay, n%perDay*each
		}
		return s, true
	}
	text, ok := ctx.EvalString(e)
	if !ok {
		return s, false
	}
	numbers, negative, ok := parseIntervalParts(values.Narrow(text, &values.Type{Collation: eval.EncodingOf(e.Type())}), len(parts), parts[len(parts)-1] == 1 && unit != ast.UnitYearMonth)
	if !ok {
		return s, false
	}
	s.inMonths = unit == ast.UnitYearMonth
	s.hasTime = !s.inMonths
	for i, n := range numbers {
		if negative {
			n = -n
		}
		if !s.hasTime {
			s.months += limitAmount(ctx, n) * parts[i]
			continue
		}
		perDay := microsPerDay / parts[i]
		s.days += n / perDay
		s.micros += n % perDay * parts[i]
	}
	return s, true
}

// limitAmount keeps a number of days or larger units from overflowing into a valid amount, which it does in MySQL 5.5.
func limitAmount(ctx *eval.Context, n int64) int64 {
	if ctx.Session.Personality.HasRevisedFunctions() {
		return min(max(n, -1<<40), 1<<40)
	}
	return n
}

// parseIntervalParts parses `count` numbers. If there are fewer, the leading ones are zero; if there are more, ok is
// false.
func parseIntervalParts(text []byte, count int, micros bool) (numbers []int64, negative, ok bool) {
	at := 0
	for at < len(text) && text[at] == ' ' {
		at++
	}
	negative = at < len(text) && text[at] == '-'
	skip := func() {
		for at < len(text) && (text[at] < '0' || text[at] > '9') {
			at++
		}
	}
	skip()
	numbers = make([]int64, 0, count)
	digits := 0
	for at < len(text) && len(numbers) < count {
		n, from := int64(0), at
		for ; at < len(text) && text[at] >= '0' && text[at] <= '9'; at++ {
			n = n*10 + int64(text[at]-'0') // 5.5 lets it overflow
		}
		digits = at - from
		numbers = append(numbers, n)
		skip()
	}
	if at < len(text) {
		return nil, false, false
	}
	if micros && len(numbers) > 0 {
		for ; digits < 6; digits++ {
			numbers[len(numbers)-1] *= 10
		}
	}
	missing := count - len(numbers)
	return append(make([]int64, missing, count), numbers...), negative, true
}

const daysOfNoMonth = 30 // days from 0000-00-01 to the first day

// addTo adds the interval to a date. ok is false if the result is out of range.
func (s *intervalValue) addTo(m *values.Temporal, sign int64) (ok bool) {
	if s.months != 0 || s.inMonths {
		months := int64(m.Year)*12 + int64(m.Month) - 1 + sign*s.months
		if months < 0 || months >= yearsMax*12 {
			return false
		}
		if m.Year = int(months / 12); s.inYears && m.Month == 0 {
			m.Year++
			return true
		}
		m.Month = int(months%12) + 1
		m.Day = min(m.Day, values.DaysInMonth(m.Year, m.Month))
	}
	if s.days == 0 && !s.hasTime {
		return true
	}
	days := int64(m.DayNumber()) + sign*s.days
	if s.hasTime {
		days = int64(values.DayNumber(m.Year, m.Month, 1)+m.Day-1) + sign*s.days
		micros := m.TimeMicros() + sign*s.micros
		if m.Day == 0 { // on day 0, 5.5 computes the hours as unsigned
			if days++; m.Year == 0 && m.Month == 0 {
				days -= daysOfNoMonth
			}
			micros += 24 * (1<<32 - 3600) * microsPerSecond
		}
		days += micros / microsPerDay
		if micros %= microsPerDay; micros < 0 {
			micros, days = micros+microsPerDay, days-1
		}
		m.SetTimeMicros(micros)
	}
	if days < 0 || days > values.DayNumberMax {
		return false
	}
	m.SetDays(int(days))
	return true
}

// Interval compiles "x + INTERVAL amount unit".
func Interval(s *eval.Session, x, amount eval.Expression, unit ast.Unit, subtract bool) (eval.Expression, error) {
	deriveIntervalParameters(s, &x, &amount, unit)
	c := &Call{builtin: &builtin{name: "date_add_interval", run: addInterval}, Args: []eval.Expression{x, amount}, Unit: unit, state: subtract}
	c.typ = eval.NumberType(disk.TypeDateTime, dateTimeLength, values.NotFixedDecimals, true)
	switch x.Type().Column {
	case disk.TypeDateTime, disk.TypeTimestamp:
	case disk.TypeDate:
		if x.Type().Merged { // a merged date is treated as a string
			c.typ.Column = disk.TypeString
		} else if unitParts[unit] == nil && unitMicros[unit] == 0 || unit == ast.UnitYearMonth {
			c.typ.Column = disk.TypeDate
		}
	case disk.TypeTime: // as in MySQL 5.7; 5.5 reads it as a date, and mostly gives NULL
		c.typ = eval.NumberType(disk.TypeTime, len("-838:59:59"), 0, true)
	default:
		c.typ.Column = disk.TypeString
	}
	c.inheritIntervalFraction()
	return c, c.revise(s)
}

const dateTimeLength = 29 // length that MySQL reports for a DATETIME with microseconds

func addInterval(c *Call, ctx *eval.Context) values.Value {
	if c.typ.Column == disk.TypeTime {
		return addIntervalToTime(c, ctx)
	}
	m, kind, ok := ctx.EvalDateKind(c.Args[0], values.NoZeroDate)
	if !ok {
		return values.Value{}
	}
	s, ok := c.evalAmount(ctx)
	if !ok {
		return values.Value{}
	}
	sign := int64(1)
	if c.state.(bool) {
		sign = -1
	}
	if (c.Unit == ast.UnitDay || c.Unit == ast.UnitWeek) && m.Month > 0 && m.Day > values.DaysInMonth(m.Year, m.Month) { // even adding 0 days turns February 31 into a day of March
		m.SetDays(m.DayNumber())
	}
	if !s.addTo(&m, sign) {
		ctx.Warn(errno.DatetimeFunctionOverflow, "datetime")
		return values.Value{}
	}
	if s.hasTime {
		kind = values.DateTime
	}
	return values.OfTemporal(kind, &m)
}
