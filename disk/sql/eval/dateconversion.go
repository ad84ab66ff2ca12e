package eval

import (
	"math"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// comparesDateAsString reports whether a merged date, such as the result of IF or COALESCE, is compared as a string.
// That happens when the date is converted to the character set of the other operand.
func comparesDateAsString(date, text *values.Type) bool {
	if !date.Merged || !date.HasDate() || text.Class() != values.ClassString || text.IsTemporal() || text.Coercibility >= date.Coercibility {
		return false
	}
	c, d := DerivationOf(date), DerivationOf(text)
	return c.Info.Charset != d.Info.Charset && c.Info.ID != collation.Binary && d.Info.ID != collation.Binary
}

// yearStart converts a YEAR to a date that sorts before all other dates of that year.
type yearStart struct{ Expression }

func (y yearStart) Operands() []Expression   { return []Expression{y.Expression} }
func (y yearStart) Type() *values.Type       { return &dateTime }
func (y yearStart) Print(b *strings.Builder) { Print(b, y.Expression) }
func (y yearStart) Eval(ctx *Context) values.Value {
	v := y.Expression.Eval(ctx)
	if v.IsNull() {
		return v
	}
	year := int(v.Int())
	if y.Expression.Type().Length == 2 {
		year = values.FullYear(year)
	}
	return values.OfDateTime(&values.Temporal{Year: year})
}

// timeOfString reads a string as a TIME. It gives the value that a TIME column would store.
type timeOfString struct {
	Expression
	typ values.Type
}

// NewTimeOfString converts a string that is compared with times of type t.
func NewTimeOfString(e Expression, t *values.Type) Expression {
	made := &timeOfString{e, *t}
	made.typ.Nullable, made.typ.Name = e.Type().Nullable, ""
	return made
}

func (t *timeOfString) Operands() []Expression   { return []Expression{t.Expression} }
func (t *timeOfString) Type() *values.Type       { return &t.typ }
func (t *timeOfString) Print(b *strings.Builder) { Print(b, t.Expression) }
func (t *timeOfString) Eval(ctx *Context) values.Value {
	v := t.Expression.Eval(ctx)
	if v.IsNull() {
		return v
	}
	m, flaw, ok := v.ToFractionalTime()
	if (!ok || flaw != values.TimeOK) && ctx.isNoTime(&v, &m) {
		m.Hour = 839 // no TIME equals it
	}
	if t.typ.Fraction > 0 || ctx.Session.Personality.RoundsFractions() {
		return values.OfTime(&m).WithFraction(disk.FractionMax)
	}
	m.Micros = 0
	return values.OfTime(&m)
}

// constantDateTime is a constant date that is compared with strings. From the second row on, MySQL 5.5 treats it as a
// DATETIME and omits its name in warnings. Constants cached by a condition are not wrapped in this type.
type constantDateTime struct {
	Expression
	typ values.Type
}

func (d *constantDateTime) Operands() []Expression   { return []Expression{d.Expression} }
func (d *constantDateTime) Type() *values.Type       { return &d.typ }
func (d *constantDateTime) Print(b *strings.Builder) { Print(b, d.Expression) }

func wrapConstantDate(s *Session, e *Expression, text Expression) {
	t, u := (*e).Type(), text.Type()
	if _, literal := (*e).(*Literal); literal || t.Fraction > 0 || s.CachesConstants || !t.HasDate() || !IsConstant(*e) || u.Class() != values.ClassString || u.IsTemporal() || IsConstant(text) {
		return
	}
	d := &constantDateTime{*e, *t}
	d.typ.Column, d.typ.Name = disk.TypeDateTime, ""
	*e = d
}

var dateTime = values.TypeOf(&disk.Column{Type: disk.TypeDateTime})

// yearAsDate converts a YEAR column that is compared with a non-constant date. MySQL 8 also converts a computed YEAR.
func yearAsDate(s *Session, e, beside *Expression) {
	if _, column := ColumnOf(*e); !column && (*beside).Type().HasDate() && s.Personality.HasRevisedConversions() && isYear(*e) {
		*e = yearStart{*e}
	}
	if c, ok := ColumnOf(*e); ok && c.Definition.Type == disk.TypeYear && (*beside).Type().HasDate() && !IsConstant(*beside) {
		*e = yearStart{*e}
	}
}

// WarnIfNotDate warns if a date is matched against a constant pattern that is not itself a date.
func WarnIfNotDate(s *Session, x, pattern Expression) {
	if t := pattern.Type(); x.Type().HasDate() && t.Class() == values.ClassString && !t.IsTemporal() {
		late := s.DeferredWarnings
		canCompareAsDate(s, pattern, x)
		s.DeferredWarnings = late
	}
}

// dateAsNumber converts a string constant to a date column's type, for cases in which the two are compared as numbers.
func dateAsNumber(s *Session, column Expression, constant *Expression) {
	c, ok := ColumnOf(column)
	if !ok || !c.typ.HasDate() || (*constant).Type().Class() != values.ClassString || (*constant).Type().IsTemporal() {
		return
	}
	if v, known := ConstantNonNull(s, *constant); known && v.IsDate() {
		m, _, _ := v.ToDateTime(values.AllowZeroParts | values.AllowInvalid)
		date := values.OfDateTime(&m)
		if c.typ.Column == disk.TypeDate {
			m = m.DateOnly()
			date = values.OfDate(&m)
		}
		*constant = &Literal{Value: date, typ: c.typ}
	}
}

// WarnInvalidDateBound warns if x, the left operand of BETWEEN, is a constant number that is not a valid date. It does
// so only if the bound is a date column that comes first in an index.
func WarnInvalidDateBound(s *Session, x, column Expression) {
	c, ok := column.(*Column)
	if !ok || !c.IsRangeKey || !c.typ.HasDate() || x.Type().Class() == values.ClassString {
		return
	}
	if v, known := ConstantNonNull(s, x); known {
		if _, problem, _ := values.Store(nil, &v, x.Type(), c.Definition, disk.FormRow, s.StoreOptions()); problem.Code != 0 {
			s.DeferredWarnings = append(s.DeferredWarnings, problem.Error(c.Definition.Name, max(s.LastRowNumber, 1), true))
		}
	}
}

// canCompareAsDate reports whether a string can be treated as a date when it is compared with one. In MySQL 5.5, a constant
// must be a valid date.
func canCompareAsDate(s *Session, e, date Expression) bool {
	if k, ok := e.(*Cached); ok {
		e = k.X
	}
	if IsDynamic(e) { // a user variable that is compared with a date is always read as a date
		return true
	}
	v, known := ConstantValue(s, e)
	if known && v.IsNull() {
		return false
	}
	if !known || v.IsTemporal() && v.Kind != values.Time || s.Personality.RejectsInvalidValues() {
		return true
	}
	if v.Kind == values.Time {
		v = values.OfString(v.Text(nil))
	}
	if v.IsDate() {
		return true
	}
	if s.Warn != nil {
		s.Warn("Warning", invalidDateWarning(date.Type(), temporalWarningText(v.Text(nil)), max(s.LastRowNumber, 1)))
		if c, ok := date.(*Column); ok && c.IsRangeKey {
			s.DeferredWarnings = append(s.DeferredWarnings, invalidDateWarning(date.Type(), temporalWarningText(v.Text(nil)), max(s.LastRowNumber, 1)))
		}
	}
	return false
}

// timeAsString converts a constant TIME to a string if it is compared with a date. Only non-constant times are
// compared by their digits.
func timeAsString(s *Session, e, date *Expression) {
	if (*e).Type().Column != disk.TypeTime || !(*date).Type().HasDate() || (*e).Type().Fraction+(*date).Type().Fraction > 0 || s.Personality.RoundsFractions() {
		return
	}
	if v, known := ConstantNonNull(s, *e); known && v.Kind == values.Time {
		if _, literal := (*e).(*Literal); !literal {
			v = (*e).Eval(&Context{Session: s}) // an invalid time warns only once
		}
		t := *(*e).Type()
		t.Textual = true
		*e = &Literal{Value: v, typ: t, text: Format(*e)}
	}
}

// dateForComparison converts a value to a DATETIME for a comparison. `own` is the value's type, and `other` is that of
// the other operand. An invalid string counts as zero and raises a warning.
func (ctx *Context) dateForComparison(v *values.Value, own, other *values.Type) values.Value {
	if v.Fraction()|own.Fraction|other.Fraction != 0 || v.Kind != values.DateTime && v.Kind != values.Date && ctx.Session.Personality.RoundsFractions() {
		return ctx.fractionalForComparison(v, other)
	}
	if v.Kind == values.DateTime || v.Kind == values.Date {
		if plain, ok := v.PlainDateTime(); ok {
			return plain
		}
		m := v.AsTemporal()
		m.Micros = 0             // microseconds are not compared
		m.Hour = min(m.Hour, 23) // a date converted from a TIME may have a larger hour
		return values.OfDateTime(&m)
	}
	if v.Kind == values.Time && own.Column == disk.TypeTime && !own.Textual { // the digits of the TIME are read as a date
		m := v.AsTemporal()
		if m.Negative {
			return values.OfDateTime(&values.Temporal{Year: m.Hour, Month: m.Minute, Day: m.Second, Negative: true})
		}
		return values.OfDateTime(&values.Temporal{Year: m.Hour, Month: m.Minute, Day: m.Second})
	}
	if v.Kind == values.Time {
		text := values.OfString(ctx.ToString(v, nil))
		v = &text
	}
	m, kind, flaw := v.ToDateTime(values.AllowZeroParts | values.AllowInvalid)
	if kind != values.Date && kind != values.DateTime {
		m, flaw = values.Temporal{}, values.TimeTruncated
	} else if !m.Valid(values.AllowZeroParts | values.AllowInvalid | ctx.Session.dateMode()) { // a table may still contain such a date
		flaw = values.TimeTruncated
	}
	m.Micros = 0
	if flaw != values.TimeOK {
		ctx.AddWarning("Warning", invalidDateWarning(other, temporalWarningText(v.Text(nil)), ctx.rowNumber()))
	}
	return values.OfDateTime(&m)
}

// AsDate converts a value for comparison with dates. `own` is the value's type, and `beside` is that of the dates.
func (ctx *Context) AsDate(v values.Value, own, beside *values.Type) values.Value {
	return ctx.dateForComparison(&v, own, beside)
}

// invalidDateWarning returns the warning for a string that is compared with a date but is not a valid date.
func invalidDateWarning(date *values.Type, text string, row int) *errno.Error {
	e := errno.New(errno.TruncatedWrongValue, dateName(date), text)
	if date.Name != "" {
		e.Text = errno.Text(errno.TruncatedWrongValueForField, dateName(date), text, date.Name, row)
	}
	return e
}

func dateName(t *values.Type) string {
	if t.Column == disk.TypeDate {
		return "date"
	}
	return "datetime"
}

// ConvertForOutput converts a value to the form sent to clients, for a type whose NeedsOutputConversion method returns
// true.
func (ctx *Context) ConvertForOutput(v values.Value, t *values.Type) values.Value {
	if t.HasDate() {
		return ctx.dateForOutput(v, t)
	}
	n, unsigned, _ := v.ToInteger()
	switch {
	case v.IsNull():
		return v
	case unsigned && !t.Unsigned && v.Kind == values.DecimalKind && n > math.MaxInt64:
		ctx.Warn(errno.TruncatedWrongValue, "DECIMAL", "")
		n = math.MaxInt64
	}
	return values.OfInteger(n, t.Unsigned)
}

// CheckHour reports whether the hour of a DATETIME is below 24, and warns if not.
func (ctx *Context) CheckHour(v *values.Value) bool {
	if v.HasValidHour() {
		return true
	}
	e := errno.New(errno.TruncatedWrongValue)
	e.Text = errno.Text(errno.WrongValue, "datetime", string(v.Text(nil)))
	ctx.AddWarning("Warning", e)
	return false
}

// dateForOutput converts a date for output. An invalid string gives the zero date and a warning.
func (ctx *Context) dateForOutput(v values.Value, t *values.Type) values.Value {
	switch v.Kind {
	case values.Null, values.Date, values.DateTime:
		if !ctx.CheckHour(&v) {
			return values.OfDateTime(&values.Temporal{})
		}
		return v
	case values.Time:
		v = values.OfString(v.Text(nil))
	}
	m, _, ok := ctx.ToDate(&v, values.AllowZeroParts)
	if !ok {
		m = values.Temporal{}
	}
	if t.Column == disk.TypeDate {
		m = m.DateOnly()
		return values.OfDate(&m)
	}
	return values.OfDateTime(&m)
}

// ToDate converts a value to a date. If that fails, it warns and ok is false.
func (ctx *Context) ToDate(v *values.Value, rules values.DateMode) (m values.Temporal, kind values.Kind, ok bool) {
	m, kind, flaw := v.ToDateTime(rules | ctx.Session.dateMode()&^values.NoZeroParts) // NO_ZERO_IN_DATE applies only to storing
	ok = kind == values.Date || kind == values.DateTime
	if !v.IsTemporal() && (!ok || flaw != values.TimeOK) {
		ctx.warnInvalidDate(v, kind)
	}
	return m, kind, ok
}

// warnInvalidDate warns about a string that is not a date or has trailing characters.
func (ctx *Context) warnInvalidDate(v *values.Value, kind values.Kind) {
	text := temporalWarningText(v.Text(nil))
	switch kind {
	case values.Date:
		ctx.Warn(errno.TruncatedWrongValue, "date", text)
	case values.DateTime:
		ctx.Warn(errno.TruncatedWrongValue, "datetime", text)
	default:
		e := errno.New(errno.TruncatedWrongValue)
		e.Text = errno.Text(errno.WrongValue, "datetime", text)
		ctx.AddWarning("Warning", e)
	}
}

// dateMode returns the date flags of sql_mode.
func (s *Session) dateMode() (r values.DateMode) {
	if s.Mode&ModeNoZeroDate != 0 {
		r |= values.NoZeroDate
	}
	if s.Mode&ModeNoZeroInDate != 0 {
		r |= values.NoZeroParts
	}
	if s.Mode&ModeInvalidDates != 0 {
		r |= values.AllowInvalid
	}
	return r
}

var _, _ Wrapper = yearStart{}, (*constantDateTime)(nil)
