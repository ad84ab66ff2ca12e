package functions

import (
	"strings"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// clockFunctions lists the functions for the current time, time zones and date formats.
var clockFunctions = []builtin{
	{"now", 0, 1, prepareNow(disk.TypeDateTime), now(values.DateTime, false), 0},
	{"current_timestamp", 0, 1, prepareNow(disk.TypeDateTime), now(values.DateTime, false), 0},
	{"localtime", 0, 1, prepareNow(disk.TypeDateTime), now(values.DateTime, false), 0},
	{"localtimestamp", 0, 1, prepareNow(disk.TypeDateTime), now(values.DateTime, false), 0},
	{"sysdate", 0, 1, prepareSysdate, sysdate, flagVolatile},
	{"curdate", 0, 0, prepareNow(disk.TypeDate), now(values.Date, false), 0},
	{"current_date", 0, 0, prepareNow(disk.TypeDate), now(values.Date, false), 0},
	{"curtime", 0, 1, prepareNow(disk.TypeTime), now(values.Time, false), 0},
	{"current_time", 0, 1, prepareNow(disk.TypeTime), now(values.Time, false), 0},
	{"utc_timestamp", 0, 1, prepareNow(disk.TypeDateTime), now(values.DateTime, true), 0},
	{"utc_date", 0, 0, prepareNow(disk.TypeDate), now(values.Date, true), 0},
	{"utc_time", 0, 1, prepareNow(disk.TypeTime), now(values.Time, true), 0},
	{"unix_timestamp", 0, 1, prepareUnix, unixTimestamp, 0},
	{"from_unixtime", 1, 2, prepareFromUnix, fromUnixtime, 0},
	{"convert_tz", 3, 3, prepareConvertZone, convertZone, 0},
	{"date_format", 2, 2, prepareFormat, dateFormat, 0},
	{"time_format", 2, 2, prepareFormat, timeFormat, 0},
	{"str_to_date", 2, 2, prepareStrToDate, strToDate, 0},
	{"get_format", 2, 2, prepareGetFormat, getFormat, 0},
}

func prepareNow(column disk.Type) func(*Call, *eval.Session) error {
	return func(c *Call, s *eval.Session) error {
		c.typ.Column, c.typ.Decimals, c.typ.Nullable, c.typ.Textual = column, microsDigits, false, true
		switch column {
		case disk.TypeDate:
			c.typ.Length, c.typ.Decimals = 10, 0
		case disk.TypeTime:
			c.typ.Length = 8
		default:
			c.typ.Length = 19
		}
		if len(c.Args) > 0 && s.Personality.RoundsFractions() {
			if n, _ := constantInt(s, c.Args[0]); n > disk.FractionMax {
				return errno.New(errno.TooBigPrecision, n, c.name, disk.FractionMax)
			}
		}
		if digits := c.requestedFraction(); digits > 0 {
			c.typ.SetFraction(column, digits)
		}
		return nil
	}
}

func prepareSysdate(c *Call, s *eval.Session) error {
	err := prepareNow(disk.TypeDateTime)(c, s)
	c.typ.Decimals = c.typ.Fraction
	return err
}

func now(kind values.Kind, utc bool) func(*Call, *eval.Context) values.Value {
	return func(c *Call, ctx *eval.Context) values.Value {
		zone := ctx.Session.Zone
		if utc {
			zone = time.UTC
		}
		return temporalValue(ctx.Session.Now.In(zone), kind, c.typ.Fraction)
	}
}

func temporalValue(t time.Time, kind values.Kind, digits uint8) values.Value {
	if kind != values.Date {
		return values.OfClock(t, kind, digits)
	}
	m := values.TemporalOf(t)
	m = m.DateOnly()
	return values.OfDate(&m)
}

func sysdate(c *Call, ctx *eval.Context) values.Value {
	if ctx.Session.SysdateIsNow {
		return temporalValue(ctx.Session.Now, values.DateTime, c.typ.Fraction)
	}
	return temporalValue(time.Now().In(ctx.Session.Zone), values.DateTime, c.typ.Fraction)
}

func prepareUnix(c *Call, _ *eval.Session) error {
	c.typ.Length = 10
	if len(c.Args) > 0 {
		c.setSecondsType(c.argType(0).Fraction)
	}
	return nil
}

func unixTimestamp(c *Call, ctx *eval.Context) values.Value {
	if len(c.Args) == 0 {
		return values.OfInt(ctx.Session.Now.Unix())
	}
	m, kind, ok := ctx.EvalDateKind(c.Args[0], 0)
	if kind == values.Null && c.argType(0).Nullable && ctx.IsNullQuiet(c.Args[0]) {
		return values.Value{}
	}
	if !ok || m.Month == 0 {
		return c.secondsResult(ctx, 0, 0)
	}
	seconds, _ := m.Unix(ctx.Session.Zone)
	if c.argType(0).Column == disk.TypeTimestamp {
		if later := values.SecondOccurrence(seconds, ctx.Session.Zone); later != seconds && isRepeatable(c.Args[0]) {
			if v := c.Args[0].Eval(ctx); v.IsSecondOccurrence() {
				seconds = later
			}
		}
	}
	if seconds < 0 || seconds > unixSecondsMax(ctx) {
		seconds, m.Micros = 0, 0
	}
	return c.secondsResult(ctx, seconds, m.Micros)
}

// isRepeatable reports whether an expression gives the same value on every evaluation, and calls no stored function.
func isRepeatable(e eval.Expression) bool {
	repeatable := !eval.IsVolatile(e)
	eval.Walk(e, func(e eval.Expression) bool {
		repeatable = repeatable && !eval.KeepsDeclaredType(e)
		return repeatable
	})
	return repeatable
}

func prepareFromUnix(c *Call, s *eval.Session) error {
	if len(c.Args) == 2 {
		return prepareFormat(c, s)
	}
	c.typ.Column, c.typ.Decimals, c.typ.Length, c.typ.Nullable = disk.TypeDateTime, microsDigits, 19, true
	if digits := min(c.argType(0).Decimals, microsDigits); digits > 0 && eval.HasFraction(c.Args[0]) { // MySQL 5.5 rounds all other arguments
		c.typ.SetFraction(disk.TypeDateTime, digits)
	}
	return nil
}

func fromUnixtime(c *Call, ctx *eval.Context) values.Value {
	if c.typ.Fraction > 0 {
		return fromFractionalUnixtime(c, ctx)
	}
	seconds, ok := ctx.EvalInt(c.Args[0])
	if !ok || seconds < 0 || seconds > unixSecondsMax(ctx) {
		return values.Value{}
	}
	v := temporalValue(time.Unix(seconds, 0).In(ctx.Session.Zone), values.DateTime, 0)
	if len(c.Args) == 1 {
		return v
	}
	m := v.AsTemporal()
	return c.formatTemporal(ctx, formatter{m: &m})
}

func prepareConvertZone(c *Call, _ *eval.Session) error {
	c.typ.Column, c.typ.Length, c.typ.Nullable = disk.TypeDateTime, 19, true
	return nil
}

func convertZone(c *Call, ctx *eval.Context) values.Value {
	m, ok := ctx.EvalDate(c.Args[0], realDate)
	from, has := c.evalASCII(ctx, 1)
	to, also := c.evalASCII(ctx, 2)
	if !ok || !has || !also {
		return values.Value{}
	}
	if m.Month == 0 {
		if d, is := c.Args[0].(*Call); is && d.SkipsDateCheck() { // its date is not validated
			return values.OfDateTime(&values.Temporal{})
		}
		return values.Value{}
	}
	source, _, ok := values.ParseTimeZoneFor(ctx.Session.Personality, string(from))
	target, _, also := values.ParseTimeZoneFor(ctx.Session.Personality, string(to))
	if !ok || !also {
		return values.Value{}
	}
	seconds, _ := m.Unix(source)
	if seconds > 0 && seconds <= unixSecondsMax(ctx) {
		return values.OfClock(time.Unix(seconds, int64(m.Micros)*1000).In(target), values.DateTime, c.typ.Fraction)
	}
	return values.OfDateTime(&m)
}

func prepareGetFormat(c *Call, s *eval.Session) error {
	c.setStringType(17, connectionDerivation(s))
	c.typ.Nullable, c.typ.Decimals = true, 0
	return nil
}

// dateFormats holds the formats of GET_FORMAT, for DATE, TIME and DATETIME.
var dateFormats = map[string][3]string{
	"USA":      {"%m.%d.%Y", "%h:%i:%s %p", "%Y-%m-%d %H.%i.%s"},
	"JIS":      {"%Y-%m-%d", "%H:%i:%s", "%Y-%m-%d %H:%i:%s"},
	"ISO":      {"%Y-%m-%d", "%H:%i:%s", "%Y-%m-%d %H:%i:%s"},
	"EUR":      {"%d.%m.%Y", "%H.%i.%s", "%Y-%m-%d %H.%i.%s"},
	"INTERNAL": {"%Y%m%d", "%H%i%s", "%Y%m%d%H%i%s"},
}

// getFormat implements GET_FORMAT. The first argument is the kind of value, as a string.
func getFormat(c *Call, ctx *eval.Context) values.Value {
	kind, ok := c.evalASCII(ctx, 0)
	name, also := c.evalASCII(ctx, 1)
	if !ok || !also {
		return values.Value{}
	}
	formats, known := dateFormats[strings.ToUpper(string(name))]
	if !known {
		return values.Value{}
	}
	i := 2
	switch strings.ToLower(string(kind)) {
	case "date":
		i = 0
	case "time":
		i = 1
	}
	return c.asciiResult(ctx, formats[i])
}

// asciiResult returns an ASCII string in the character set of the result.
func (c *Call) asciiResult(ctx *eval.Context, text string) values.Value {
	b := ctx.Alloc(len(text))
	copy(b, text)
	return values.OfString(c.fromASCII(ctx, b))
}

// fromASCII converts ASCII text to the result's character set.
func (c *Call) fromASCII(ctx *eval.Context, text []byte) []byte {
	if collation.IsWide(c.typ.Collation) {
		return ctx.ConvertCharset(text, eval.Latin1, c.typ.Collation)
	}
	return text
}

// evalASCII evaluates a string argument in a form that the caller can parse as ASCII.
func (c *Call) evalASCII(ctx *eval.Context, i int) ([]byte, bool) {
	text, ok := c.evalString(ctx, i)
	return values.Narrow(text, c.argType(i)), ok
}
