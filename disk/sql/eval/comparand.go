package eval

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// convertComparand is convertConstant with a guard for a constant that a temporal column cannot hold, as in
// `day > 2024-01-31` without quotes. A strict UPDATE or DELETE must not run with it.
func convertComparand(s *Session, column, constant *Expression, rounds bool) {
	foldNonNumeric(s, *column, constant)
	warning := checkTemporalComparand(s, *column, *constant)
	if warning == nil {
		convertConstant(s, column, constant, rounds)
		return
	}
	convertConstant(s.WithoutWarnings(), column, constant, rounds)
	*constant = &doubtfulDate{*constant, invalidDate{warning: warning}}
}

// checkTemporalComparand returns the warning of convertComparand, or nil. A result such as NOW() - 3600 has none.
func checkTemporalComparand(s *Session, column, constant Expression) *errno.Error {
	c, ok := ColumnOf(column)
	t := constant.Type()
	if !ok || !c.typ.IsTemporal() || t.IsTemporal() || c.typ.HasDate() && t.Class() == values.ClassString ||
		!s.Personality.RejectsInvalidValues() || hasVariables(constant) || hasCalls(constant) {
		return nil
	}
	v, known := ConstantNonNull(s, constant)
	if !known {
		return nil
	}
	options := values.StoreOptions{Personality: s.Personality, Zone: s.Zone, DateMode: values.AllowInvalid | s.dateMode()&values.NoZeroParts}
	if _, problem, _ := values.Store(nil, &v, t, c.Definition, disk.FormRow, options); problem.Code != 0 && !problem.Note {
		return problem.Error(c.Definition.Name, 1, true)
	}
	return nil
}

// foldNonNumeric replaces a computed string such as '1,2' with a literal if it is compared with a numeric column. It then
// raises the literal's warning, so that a strict DELETE with `id IN (@list)` fails.
func foldNonNumeric(s *Session, column Expression, constant *Expression) {
	_, literal := (*constant).(*Literal)
	c, ok := ColumnOf(column)
	t := (*constant).Type()
	if !ok || literal || c.typ.Class() == values.ClassString || !t.Column.IsString() || t.Collation == collation.Binary || collation.IsWide(t.Collation) || !s.Personality.RejectsInvalidValues() {
		return
	}
	if v, known := ConstantNonNull(s, *constant); known && v.Kind == values.String && !v.IsEnum() && !v.IsJSON() && !values.IsNumeric(v.Bytes()) {
		if IsDynamic(*constant) || !v.IsDate() { // a function may give all digits of its date
			*constant = NewLiteral(values.OfString(slices.Clone(v.Bytes())), *t)
		} else if c.Definition.Type != disk.TypeYear {
			foldDateArithmetic(s, constant)
		}
	}
}

// foldDateArithmetic replaces a constant DATE_ADD of a string with its number. A key or a column's type would get only the
// year, which is the numeric prefix of the text.
func foldDateArithmetic(s *Session, constant *Expression) {
	ctx, cached := Context{Session: s.WithoutWarnings()}, Cached{X: *constant}
	if v, ok := cached.EvalNumber(&ctx, values.ClassDecimal); ok && !v.IsNull() {
		d, number := v.Decimal(), NumberType(disk.TypeDecimal, 0, 0, false)
		number.SetPrecision(int(d.IntDigits)+int(d.Scale), d.Scale)
		*constant = NewLiteral(values.OfDecimal(&d), number)
	}
}

func hasCalls(e Expression) bool {
	_, call := e.(BuiltinCall)
	return call || slices.ContainsFunc(Operands(e), hasCalls)
}

// doubtfulDate is a constant that warns at run time, where strict mode applies.
type doubtfulDate struct {
	Expression
	doubt invalidDate
}

func (d *doubtfulDate) Operands() []Expression   { return []Expression{d.Expression} }
func (d *doubtfulDate) Volatility() Volatility   { return Stable }
func (d *doubtfulDate) Print(b *strings.Builder) { Print(b, d.Expression) }

func (d *doubtfulDate) Eval(ctx *Context) values.Value {
	d.doubt.Eval(ctx)
	return d.Expression.Eval(ctx)
}

var _ Wrapper = (*doubtfulDate)(nil)
