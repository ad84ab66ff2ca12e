package eval

import (
	"bytes"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/jsondoc"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// The conversions in this file replace those of MySQL 5.5 in a personality that rounds fractions. They depend only on the
// value, and not on the kind of expression that produced it.

// EvalTemporal is EvalForParsing for a caller that distinguishes a date, a time and their text.
func (ctx *Context) EvalTemporal(e Expression) values.Value {
	if c, ok := e.(Chooser); ok && ctx.Session.Personality.RoundsFractions() {
		if v, ok := c.EvalChosen(ctx); ok {
			return v
		}
	}
	return ctx.EvalForParsing(e)
}

// toExactDate converts a value to a date. A TIME counts from the beginning of today.
func (ctx *Context) toExactDate(v values.Value, rules values.DateMode) (m values.Temporal, kind values.Kind, ok bool) {
	switch v = ctx.temporalOperand(&v); v.Kind {
	case values.Null:
		return m, values.Null, false
	case values.Time:
		return v.AsTemporal().OnDateOf(ctx.Session.Now), values.DateTime, true
	case values.Date, values.DateTime:
		m = v.AsTemporal()
		return m, v.Kind, m.Valid(rules | values.AllowInvalid)
	}
	m, kind, flaw := v.ToFractionalDateTime(rules | ctx.Session.dateMode()&^values.NoZeroParts)
	if ok = kind == values.Date || kind == values.DateTime; !ok || flaw != values.TimeOK {
		ctx.warnInvalidDate(&v, kind)
	}
	return m, kind, ok
}

// ToExactTime converts a value to a time. The result keeps the date of a value that has one.
func (ctx *Context) ToExactTime(v values.Value) (m values.Temporal, kind values.Kind, ok bool) {
	if v = ctx.temporalOperand(&v); v.IsNull() || v.IsTemporal() {
		return v.AsTemporal(), v.Kind, !v.IsNull()
	}
	if m, kind, _ = v.ToTime(); kind == values.DateTime {
		if m == (values.Temporal{}) { // NO_ZERO_DATE does not apply to the time of a zero date
			if m, found, flaw := v.ToFractionalDateTime(values.AllowZeroParts); flaw == values.TimeOK || found == values.DateTime {
				if flaw != values.TimeOK {
					ctx.warnInvalidDate(&v, found)
				}
				return m, kind, true
			}
		}
		return ctx.toExactDate(v, values.AllowZeroParts)
	}
	v = ctx.ToFractional(&v, values.Time, disk.FractionMax)
	return v.AsTemporal(), v.Kind, !v.IsNull()
}

// ToTemporal converts a value to a temporal type. An invalid value gives NULL and a warning.
func (ctx *Context) ToTemporal(v values.Value, t *values.Type) values.Value {
	kind := t.TemporalKind()
	switch {
	case v.IsNull(), v.Kind == values.Date && kind == values.Date:
		return v
	case v.Kind == values.Date && kind == values.DateTime:
		return values.OfFractional(kind, v.AsTemporal(), t.Fraction)
	case v.Kind == values.DateTime && kind == values.Date: // sql_mode does not apply to a stored zero date
		m := v.AsTemporal()
		m = m.DateOnly()
		return values.OfDate(&m)
	case kind != values.Date:
		return ctx.ToFractional(&v, kind, t.Fraction)
	}
	m, _, ok := ctx.toExactDate(v, values.AllowZeroParts|ctx.Session.dateMode())
	if !ok {
		return values.Value{}
	}
	m = m.DateOnly()
	return values.OfDate(&m)
}

// checkDateConstant refuses a constant string that is compared with a date but is not one. Such a parameter becomes NULL.
// BETWEEN accepts a literal that counts as the zero date.
func checkDateConstant(s *Session, operator string, date Expression, e *Expression) error {
	if operator != "<=>" {
		nullifyInvalidTime(s, e, date)
	}
	if !date.Type().HasDate() || !s.Personality.RejectsInvalidValues() {
		return nil
	}
	l, literal := (*e).(*Literal)
	if !literal && (*e).Type().Column.IsString() && !hasVariables(*e) {
		l = new(Literal)
		l.Value, literal = ConstantValue(s, *e)
	}
	if !literal || l.Value.Kind != values.String {
		return nil
	}
	v := l.Value.ResolveOffset(s.Zone)
	if l.IsParameter {
		if !v.IsDate() && operator != "<=>" {
			*e = &invalidDate{invalidDateWarning(date.Type(), temporalWarningText(l.Value.Bytes()), 1), &exactDateTime}
		} else if _, column := date.(*Column); column && operator != "between" {
			dropTextAfterDate(e, &v)
		}
		return nil
	}
	if m, _, _ := v.ToDateTime(values.AllowZeroParts | values.AllowInvalid); operator == "between" && !m.HasDate() {
		return nil
	}
	if _, kind, _ := v.ToDateTime(values.AllowZeroParts | s.dateMode()); kind == values.Date || kind == values.DateTime {
		return nil
	}
	name := strings.ToUpper(dateName(date.Type()))
	if date.Type().Column == disk.TypeTimestamp {
		name = "TIMESTAMP"
	}
	return errno.New(errno.WrongValue, name, l.Value.Bytes())
}

// dropTextAfterDate replaces a parameter such as '2024-03-01T10:00:00Z' with its date, so that strict mode accepts it.
func dropTextAfterDate(e *Expression, v *values.Value) {
	if m, _, flaw := v.ToFractionalDateTime(values.AllowZeroParts | values.AllowInvalid); flaw != values.TimeOK && m.HasDate() && v.IsDate() {
		date := values.OfFractional(values.DateTime, m, disk.FractionMax)
		*e = &Literal{Value: values.OfString(date.Text(nil)), typ: *(*e).Type(), IsParameter: true}
	}
}

// invalidDate is the NULL that replaces a parameter which is no date or time. It warns at run time, where strict mode applies, and
// only if the comparison is reached.
type invalidDate struct {
	warning *errno.Error
	typ     *values.Type
}

func (d *invalidDate) Type() *values.Type       { return d.typ }
func (d *invalidDate) Volatility() Volatility   { return Stable }
func (d *invalidDate) Print(b *strings.Builder) { b.WriteString("NULL") }

func (d *invalidDate) Eval(ctx *Context) values.Value {
	if ctx.State(d) == nil && ctx.Session.Warn != nil {
		ctx.SetState(d, true)
		ctx.AddWarning("Warning", d.warning)
	}
	return values.Value{}
}

// hasVariables reports whether an expression contains a parameter or a variable. Applications leave those empty to turn a
// filter off.
func hasVariables(e Expression) (found bool) {
	Walk(e, func(e Expression) bool {
		found = found || IsBound(e) || IsDynamic(e)
		return !found
	})
	return found
}

// temporalOperand unquotes a JSON string, and resolves a time zone offset.
func (ctx *Context) temporalOperand(v *values.Value) values.Value {
	if v.IsJSON() && v.JSON().Kind() == jsondoc.String {
		text := values.OfString(v.JSON().Bytes())
		return text.ResolveOffset(ctx.Session.Zone)
	}
	return v.ResolveOffset(ctx.Session.Zone)
}

// isNoTime reports whether a flawed conversion to a time gives NULL: that of a number, or of a text without any time.
func (ctx *Context) isNoTime(v *values.Value, m *values.Temporal) bool {
	return ctx.Session.Personality.RoundsFractions() && (v.Kind != values.String || !m.HasTime() && !bytes.HasPrefix(bytes.TrimLeft(v.Bytes(), " \t-.:"), []byte("0")))
}

// timeOfToday is a TIME that is compared with a date. The conversion is explicit, so that no index is searched for a
// value of the other kind.
type timeOfToday struct{ Expression }

var exactDateTime = values.TemporalType(disk.TypeDateTime, disk.FractionMax, true)

func withDate(e Expression) Expression {
	if e.Type().HasDate() {
		return e
	}
	return timeOfToday{e}
}

func (t timeOfToday) Operands() []Expression   { return []Expression{t.Expression} }
func (t timeOfToday) Type() *values.Type       { return &exactDateTime }
func (t timeOfToday) Print(b *strings.Builder) { Print(b, t.Expression) }

func (t timeOfToday) Eval(ctx *Context) values.Value {
	return ctx.ToTemporal(values.RestoreTemporal(t.Expression.Eval(ctx), t.Expression.Type()), &exactDateTime)
}

// dateOfText is a string of a row that is compared with a date. An invalid one counts as the zero date. Beside a DATE of a
// row, its time does not count.
type dateOfText struct {
	Expression
	typ values.Type
}

func readAsDate(text *Expression, date Expression) {
	if !date.Type().HasDate() || !(*text).Type().Column.IsString() || !isOfRow(*text) {
		return
	}
	column := disk.TypeDateTime
	if date.Type().Column == disk.TypeDate && isOfRow(date) {
		column = disk.TypeDate
	}
	*text = &dateOfText{*text, values.TemporalType(column, disk.FractionMax, true)}
}

// ReadAsDateTime is readAsDate for the operands of BETWEEN and IN, whose times always count.
func ReadAsDateTime(s *Session, operands ...*Expression) {
	for _, e := range operands {
		if s.Personality.RoundsFractions() && (*e).Type().Column.IsString() && isOfRow(*e) {
			*e = &dateOfText{*e, exactDateTime}
		}
	}
}

// isOfRow reports whether an expression is a column or an aggregate, or is computed from one.
func isOfRow(e Expression) bool {
	switch e := e.(type) {
	case *Column:
		return true
	case *AggregateRef:
		return !e.IsInvariant
	}
	return slices.ContainsFunc(Operands(e), isOfRow)
}

func (d *dateOfText) Operands() []Expression                        { return []Expression{d.Expression} }
func (d *dateOfText) NullDependencies() (from, others []Expression) { return nil, d.Operands() }
func (d *dateOfText) Type() *values.Type                            { return &d.typ }
func (d *dateOfText) Print(b *strings.Builder)                      { Print(b, d.Expression) }

func (d *dateOfText) Eval(ctx *Context) values.Value {
	v := d.Expression.Eval(ctx)
	if v.IsNull() {
		return v
	}
	if v = ctx.ToTemporal(v, &d.typ); v.IsNull() {
		return values.OfFractional(d.typ.TemporalKind(), values.Temporal{}, d.typ.Fraction)
	}
	return v
}
