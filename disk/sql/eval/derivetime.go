package eval

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// IsBoundString reports whether an expression is a ? that holds a string, and takes its type from its context.
func IsBoundString(s *Session, e Expression) bool {
	return TakesTypeFromContext(s, e) && boundValue(e).Kind == values.String
}

// DeriveTime makes a bound string or DATETIME a TIME if it is compared with one, so that '9:00' equals 09:00:00.
func DeriveTime(s *Session, e *Expression, other Expression) {
	if !TakesTypeFromContext(s, *e) || boundValue(*e).Kind != values.String && boundValue(*e).Kind != values.DateTime || ColumnCount(other) != 1 || other.Type().Column != disk.TypeTime {
		return
	}
	s.PlanTimeValues++
	if m, flaw, ok := boundValue(*e).ToFractionalTime(); ok && flaw == values.TimeOK {
		*e = NewLiteral(values.OfFractional(values.Time, m, disk.FractionMax), values.TemporalType(disk.TypeTime, disk.FractionMax, false))
	}
}

// nullifyInvalidTime replaces a bound string without any time, such as ”, if it is compared with a TIME.
func nullifyInvalidTime(s *Session, e *Expression, other Expression) {
	if !IsBoundString(s, *e) || other.Type().Column != disk.TypeTime {
		return
	}
	if m, _, _ := boundValue(*e).ToFractionalTime(); !m.HasTime() { // DeriveTime has replaced a valid midnight
		*e = &invalidDate{errno.New(errno.TruncatedWrongValue, "time", temporalWarningText(boundValue(*e).Bytes())), &exactTime}
	}
}

// DeriveStoredText drops the fraction of a bound DATETIME or TIME that is assigned to a string column.
func DeriveStoredText(s *Session, e Expression) Expression {
	if !TakesTypeFromContext(s, e) || e.Type().Fraction == 0 {
		return e
	}
	s.PlanTimeValues++
	m := boundValue(e).AsTemporal()
	m.Micros = 0
	return NewLiteral(values.OfTemporal(boundValue(e).Kind, &m), values.TemporalType(e.Type().Column, 0, false))
}

// DeriveText gives a bound DATETIME or TIME the six fractional digits that it has among strings.
func DeriveText(s *Session, e *Expression) {
	expect(s, *e, expectsText)
	if t := (*e).Type(); t.IsTemporal() {
		DeriveParameter(s, e, t.Column)
	}
}

var exactTime = values.TemporalType(disk.TypeTime, disk.FractionMax, true)

// DeriveDate prepares a parameter that is sought among dates, or is in a list in which a date is sought. A string that is no
// date becomes NULL, and a number becomes a date.
func DeriveDate(s *Session, e *Expression, other Expression) {
	if !TakesTypeFromContext(s, *e) || ColumnCount(other) != 1 || !other.Type().HasDate() {
		return
	}
	s.PlanTimeValues++
	switch v := boundValue(*e).ResolveOffset(s.Zone); {
	case v.Kind == values.String && !v.IsDate():
		*e = &invalidDate{invalidDateWarning(other.Type(), temporalWarningText(v.Bytes()), 1), &exactDateTime}
	case v.Kind == values.Int || v.Kind == values.Uint || v.Kind == values.Double:
		deriveTemporal(s, e, disk.TypeDate)
	}
}

// KeepFractionOfBound makes the fraction of a literal or parameter count when it bounds a range of plain dates, if the 5.5
// personality reports a later version. An equality still drops the fraction, and so finds the row that the same value stored.
func KeepFractionOfBound(s *Session, bound *Expression, date Expression) {
	if !s.ReportsLaterVersion || s.Personality.RoundsFractions() || ColumnCount(date) != 1 || !date.Type().HasDate() || date.Type().Fraction > 0 {
		return
	}
	InlineParameter(s, bound)
	if l, ok := (*bound).(*Literal); ok && (l.Value.Kind == values.String || l.Value.Kind == values.DateTime) {
		if m, kind, flaw := l.Value.ToFractionalDateTime(0); kind == values.DateTime && flaw == values.TimeOK && m.Micros != 0 {
			*bound = NewLiteral(values.OfFractional(kind, m, disk.FractionMax), values.TemporalType(disk.TypeDateTime, disk.FractionMax, false))
		}
	}
}

// WithoutISOSeparator replaces the T between the date and the time of a string. A function that expects a TIME would
// otherwise read only the year, as minutes and seconds.
func WithoutISOSeparator(e Expression) Expression { return &spacedDateTime{e} }

type spacedDateTime struct{ Expression }

func (d *spacedDateTime) Operands() []Expression   { return []Expression{d.Expression} }
func (d *spacedDateTime) Print(b *strings.Builder) { Print(b, d.Expression) }

func (d *spacedDateTime) Eval(ctx *Context) values.Value {
	const at = len("2000-01-01")
	v := d.Expression.Eval(ctx)
	if v.Kind == values.String && slices.Index(v.Bytes(), 'T') == at {
		v = v.Clone()
		v.Bytes()[at] = ' '
	}
	return v
}

// DeriveDateInArithmetic makes a parameter such as '2024-01-31' a date beside one, so that all its digits count.
func DeriveDateInArithmetic(s *Session, e *Expression, other Expression) {
	if IsBoundString(s, *e) && other.Type().HasDate() && !values.IsNumeric(boundValue(*e).Bytes()) {
		DeriveParameter(s, e, other.Type().Column)
	}
}

// IsBoundDay reports whether an expression is a bound string such as '2024-02-29', whose year must not be read as a time.
func IsBoundDay(s *Session, e Expression) bool {
	if !IsBoundString(s, e) {
		return false
	}
	s.PlanTimeValues++
	v := boundValue(e)
	return len(v.Bytes()) <= len("2000-01-01") && slices.Index(v.Bytes(), '-') == len("2000") && v.IsDate()
}
