package eval

import (
	"bytes"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// An Expectation is the kind of value that the context of a ? asks for. If one bound value does not meet it, MySQL 8 prepares
// the statement again, and then all parameters have the types of their values: COALESCE(number, ?) can be 'none', and an
// integer beside a DECIMAL adds no decimals. The text of a number or a date is still converted.
type Expectation = byte

// Images of prepared statements contain these numbers.
const (
	expectsUnknown Expectation = iota
	expectsAnything
	expectsSigned
	expectsUnsigned
	expectsDecimal
	expectsDouble
	expectsText
	expectsDate
)

// MeetExpectations reports whether all parameters suit their contexts.
func MeetExpectations(parameters []values.Value, expected []Expectation) bool {
	for i := range min(len(parameters), len(expected)) {
		if !meets(&parameters[i], expected[i]) {
			return false
		}
	}
	return true
}

func meets(v *values.Value, expected Expectation) bool {
	kind := v.Kind
	switch {
	case expected == expectsDate:
		_, read, flaw := v.ToFractionalDateTime(values.AllowZeroParts)
		return kind != values.Time && (read != values.DateTime || flaw != values.TimeOK)
	case kind == values.String && (expected == expectsSigned || expected == expectsUnsigned): // MySQL reads '1.5', '1e3' and '-1' as DECIMALs
		return !bytes.ContainsAny(v.Bytes(), "-.eE") || !values.IsNumeric(v.Bytes())
	case kind == values.Null, kind == values.String, expected <= expectsAnything:
		return true
	case expected == expectsText:
		return false
	case kind == values.Int:
		return expected != expectsUnsigned
	case kind == values.Uint:
		return expected != expectsSigned
	case kind == values.DecimalKind:
		return expected >= expectsDecimal
	}
	return kind == values.Double && expected == expectsDouble
}

// KeepBoundTypes sets KeepsBoundTypes, and returns its previous value.
func (s *Session) KeepBoundTypes(keep bool) (before bool) {
	before, s.KeepsBoundTypes = s.KeepsBoundTypes, keep
	return before
}

// expect records the first expectation of a parameter while its statement is prepared. It ignores other expressions.
func expect(s *Session, e Expression, expected Expectation) {
	if p, ok := e.(*Parameter); ok && p.Index < len(s.Expectations) && s.Expectations[p.Index] == expectsUnknown {
		s.Expectations[p.Index] = expected
	}
}

// ExpectAnything is for a parameter whose context converts every value, as CAST and LIMIT do.
func ExpectAnything(s *Session, e Expression) { expect(s, e, expectsAnything) }

// ExpectText is for parameters whose context takes strings or gives them no type, as in `? IS NULL`.
func ExpectText(s *Session, operands ...Expression) {
	for _, e := range operands {
		expect(s, e, expectsText)
	}
}

// ExpectType is for a parameter that is compared with a value of the given type, or stored in such a column.
func ExpectType(s *Session, e Expression, t *values.Type) {
	switch {
	case t.Column == disk.TypeDate:
		expect(s, e, expectsDate)
	case t.IsTemporal() || t.Column == disk.TypeYear || t.Column == disk.TypeBit || t.Column == disk.TypeNull:
		expect(s, e, expectsAnything)
	case t.Class() == values.ClassString:
		expect(s, e, expectsText)
	default:
		expectNumber(s, e, ClassType(t.Class(), 0), t.Unsigned)
	}
}

// expectNumber ignores a context that is not numeric.
func expectNumber(s *Session, e Expression, context disk.Type, unsigned bool) {
	switch {
	case context == disk.TypeLongLong && unsigned:
		expect(s, e, expectsUnsigned)
	case context == disk.TypeLongLong:
		expect(s, e, expectsSigned)
	case context == disk.TypeDecimal:
		expect(s, e, expectsDecimal)
	case context == disk.TypeDouble:
		expect(s, e, expectsDouble)
	}
}

// expectComparand is ExpectType for the other side of a comparison, whose type is not final if it has parameters itself.
func expectComparand(s *Session, e, other Expression) {
	if s.Expectations == nil || ColumnCount(other) != 1 {
		return
	}
	final := true
	Walk(other, func(e Expression) bool {
		final = final && !IsBound(e)
		return final
	})
	if final || other.Type().Class() == values.ClassInt {
		ExpectType(s, e, other.Type())
	}
}
