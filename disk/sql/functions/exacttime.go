package functions

import (
	"bytes"
	"math"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// setTemporalType makes the result a date or time. Call.Eval converts each value to that type.
func (c *Call) setTemporalType(column disk.Type, digits uint8) {
	c.typ, c.isExactTime = values.TemporalType(column, digits, c.typ.Nullable), true
}

// reviseTemporal derives the fractional digits of a date or time function from its arguments.
func (c *Call) reviseTemporal(s *eval.Session) {
	digits := func(i int) uint8 { return fractionOf(s, c.Args[min(i, len(c.Args)-1)]) }
	switch c.name {
	case "date", "time":
		c.setTemporalType(c.typ.Column, digits(0))
		c.setRun(firstArgument)
	case "timestamp":
		c.setTemporalType(disk.TypeDateTime, max(digits(0), digits(1)))
		if len(c.Args) == 1 {
			c.setRun(firstArgument)
		}
	case "timediff":
		c.setTemporalType(disk.TypeTime, max(digits(0), digits(1)))
	case "sec_to_time", "maketime":
		c.setTemporalType(disk.TypeTime, min(numericDecimals(c.argType(len(c.Args)-1)), disk.FractionMax))
	case "from_unixtime":
		c.setTemporalType(disk.TypeDateTime, min(numericDecimals(c.argType(0)), disk.FractionMax))
	case "convert_tz":
		c.setTemporalType(disk.TypeDateTime, digits(0))
	case "addtime", "subtime":
		if t := c.argType(0); t.IsTemporal() {
			c.setTemporalType(resultColumn(t.HasDate()), max(digits(0), digits(1)))
		} else {
			c.returnTimeAsText(s)
		}
	case "date_add_interval":
		c.reviseInterval(s)
	case "str_to_date":
		n := uint8(disk.FractionMax)
		if format, known := eval.ConstantNonNull(s, c.Args[1]); isBoundLate(s, c.Args[1]) {
			c.typ.Column = disk.TypeDateTime
		} else if known && !bytes.Contains(format.Bytes(), []byte("%f")) {
			n = 0
		}
		c.setTemporalType(c.typ.Column, n)
	case "unix_timestamp":
		c.reviseUnixTimestamp(s)
	default:
		if c.typ.IsTemporal() {
			c.setTemporalType(c.typ.Column, c.typ.Fraction)
		}
	}
}

func (c *Call) reviseUnixTimestamp(s *eval.Session) {
	if c.typ.Length = eval.IntDigits; len(c.Args) == 0 {
		return
	}
	digits := fractionOf(s, c.Args[0])
	if l, ok := c.Args[0].(*eval.Literal); ok && l.Value.Kind == values.String {
		if v := l.Value.ResolveOffset(s.Zone); !v.IsDate() {
			digits = disk.FractionMax
		}
	}
	if digits > 0 {
		c.typ.Column = disk.TypeDecimal
		c.typ.SetPrecision(len("32536771199")+int(digits), digits)
	}
}

// numericDecimals returns the decimals that a type has in numeric context.
func numericDecimals(t *values.Type) uint8 {
	if t.IsTemporal() {
		return t.Fraction
	}
	return t.Decimals
}

func firstArgument(c *Call, ctx *eval.Context) values.Value {
	v := ctx.EvalTemporal(c.Args[0])
	if c.argType(0).Column == disk.TypeTimestamp && c.typ.HasDate() && ctx.Session.Mode&eval.ModeNoZeroDate != 0 && v.AsTemporal() == (values.Temporal{}) {
		return values.Value{} // unlike a zero DATETIME
	}
	return v
}

// reviseInterval sets the type of x + INTERVAL.
func (c *Call) reviseInterval(s *eval.Session) {
	x, parts := c.argType(0), unitParts[c.Unit]
	hasTime := unitHasTime(c.Unit)
	hasDate := !hasTime || parts != nil && parts[0] == microsPerDay && c.Unit != ast.UnitDayMicrosecond
	digits := x.Fraction
	switch {
	case c.Unit == ast.UnitSecond:
		digits = max(digits, min(numericDecimals(c.argType(1)), disk.FractionMax))
	case c.Unit == ast.UnitMicrosecond, hasTime && parts != nil && parts[len(parts)-1] == 1:
		digits = disk.FractionMax
	}
	c.setRun(addInterval)
	switch {
	case !x.IsTemporal():
		c.returnTimeAsText(s)
	case x.Column == disk.TypeDate && !hasTime, x.Column == disk.TypeTime && !hasDate:
		c.setTemporalType(x.Column, digits)
	default:
		c.setTemporalType(disk.TypeDateTime, digits)
	}
}

// returnTimeAsText makes the result a string, because the kind of time depends on the value of an argument.
func (c *Call) returnTimeAsText(s *eval.Session) {
	c.typ = values.Type{Nullable: true}
	c.setStringType(dateTimeLength, connectionDerivation(s))
	run := c.run
	c.setRun(func(c *Call, ctx *eval.Context) values.Value {
		v := run(c, ctx)
		if v.IsNull() {
			return v
		}
		return values.OfString(c.fromASCII(ctx, bytes.TrimSuffix(ctx.ToString(&v, nil), []byte(".000000"))))
	})
}

// newTemporalCast compiles a revised CAST to DATE, TIME or DATETIME.
func newTemporalCast(c *Call, column disk.Type, digits int) (eval.Expression, error) {
	if digits > disk.FractionMax {
		return nil, errno.New(errno.TooBigPrecision, digits, "CAST", disk.FractionMax)
	}
	c.typ.Nullable, c.run = true, firstArgument
	c.setTemporalType(column, uint8(max(digits, 0)))
	return c, nil
}

var temporalCasts = map[string]disk.Type{"date": disk.TypeDate, "time": disk.TypeTime, "datetime": disk.TypeDateTime}

// unixSecondsMax returns the last instant that the time zone functions accept.
func unixSecondsMax(ctx *eval.Context) int64 {
	if ctx.Session.Personality.HasRevisedFunctions() {
		return 32536771199 // 3001-01-18 23:59:59
	}
	return math.MaxInt32
}

// TemporalLiteral compiles DATE 'text', TIME 'text' or TIMESTAMP 'text' as a constant of that type.
func TemporalLiteral(s *eval.Session, text *eval.Literal, keyword ast.TemporalKeyword) (eval.Expression, error) {
	v := text.Value.ResolveOffset(s.Zone)
	if v.IsTemporal() {
		s.PlanTimeValues++ // the time zone may change
	}
	m, kind, flaw := v.ToFractionalDateTime(values.AllowZeroParts | s.StoreOptions().DateMode)
	name := "date"
	switch keyword {
	case ast.KeywordTimestamp:
		name = "datetime"
	case ast.KeywordTime:
		name = "time"
		_, kind, _ = v.ToTime()
		m, flaw, _ = v.ToFractionalTime()
	}
	t := values.TemporalType(temporalCasts[name], fractionOf(s, text), false)
	if kind != t.TemporalKind() || flaw != values.TimeOK {
		return nil, errno.New(errno.WrongValue, strings.ToUpper(name), text.Value.Bytes())
	}
	return eval.NewLiteral(values.OfFractional(kind, m, t.Fraction), t), nil
}

// ResolveOffsets converts each TIMESTAMP literal of a tree that has a time zone offset to the session's time zone, so
// that a stored definition has the same value in every session.
func ResolveOffsets(root any, s *eval.Session) {
	if !s.Personality.RoundsFractions() { // the literal is a string
		return
	}
	ast.Inspect(root, func(node any) bool {
		if l, ok := node.(*ast.Literal); ok && l.Temporal == ast.KeywordTimestamp && l.Charset == "" {
			text := values.OfString(l.Text)
			if moved := text.ResolveOffset(s.Zone); moved.IsTemporal() {
				moved = values.OfFractional(values.DateTime, moved.AsTemporal(), fractionOfText(s, l.Text))
				l.Text = moved.Text(nil)
			}
		}
		return true
	})
}
