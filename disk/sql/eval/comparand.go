package eval

import (
	"fmt"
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
	if widenLongHex(*column, constant) {
		return
	}
	warning := checkTemporalComparand(s, *column, *constant)
	if warning == nil {
		convertConstant(s, column, constant, rounds)
		return
	}
	convertConstant(s.WithoutWarnings(), column, constant, rounds)
	*constant = &doubtfulConstant{*constant, invalidDate{warning: warning}}
}

// widenLongHex gives a hexadecimal literal above 64 bits its true value, if it is compared with a numeric column. As the 0
// that it is in arithmetic, it would find the wrong row. It keeps its warning.
func widenLongHex(column Expression, constant *Expression) bool {
	l, literal := uncached(*constant).(*Literal)
	if _, ok := ColumnOf(column); !ok || !literal || column.Type().Class() == values.ClassString {
		return false
	}
	d, long := l.Value.LongHex()
	if long {
		t := NumberType(disk.TypeDecimal, 0, 0, false)
		t.SetPrecision(values.PrecisionMax, 0)
		warning := errno.New(errno.TruncatedWrongValue, "BINARY", fmt.Sprintf("x'%.64x'", l.Value.Bytes()))
		*constant = &doubtfulConstant{NewLiteral(values.OfDecimal(new(d)), t), invalidDate{warning: warning}}
	}
	return long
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

// foldNonNumeric replaces a computed string such as '1,2' with a literal if it is compared with a number of a row. It then
// raises the literal's warning, so that a strict DELETE with `id IN (@list)` fails.
func foldNonNumeric(s *Session, number Expression, constant *Expression) {
	if _, cell := number.(*Cell); cell || number.Type().Class() == values.ClassString || !s.Personality.RejectsInvalidValues() || IsConstant(number) {
		return
	}
	c, column := ColumnOf(number)
	year := column && c.Definition.Type == disk.TypeYear
	if t := (*constant).Type(); year || t.Column.IsString() {
		reduceSubquery(s, constant)
	}
	_, literal := (*constant).(*Literal)
	t := (*constant).Type()
	if literal || !t.Column.IsString() || t.Collation == collation.Binary || collation.IsWide(t.Collation) {
		return
	}
	if v, known := ConstantNonNull(s, *constant); known && v.Kind == values.String && !v.IsEnum() && !v.IsJSON() && !values.IsNumeric(v.Bytes()) {
		if IsDynamic(*constant) || !v.IsDate() && (year || !AddsTimeToString(uncached(*constant))) { // a function may give all digits of its date or time
			*constant = NewLiteral(values.OfString(slices.Clone(v.Bytes())), *t)
		} else if column && !year {
			foldDateArithmetic(s, constant)
		}
	}
}

func uncached(e Expression) Expression {
	if k, ok := e.(*Cached); ok {
		return k.X
	}
	return e
}

// reduceSubquery replaces a subquery such as (SELECT 99) with its constant, which is then converted like a written one.
func reduceSubquery(s *Session, e *Expression) {
	q, ok := uncached(*e).(Reducible)
	if !ok || q.Reduced() == nil {
		return
	}
	item := q.Reduced()
	reduceSubquery(s, &item)
	InlineParameter(s, &item)
	if IsBound(item) && IsFoldable(item) { // the comparison gives it no type
		item = NewLiteral(*boundValue(item), *item.Type())
	}
	if _, literal := item.(*Literal); !literal && item.Type().Column.IsString() && hasVariables(item) { // here a blank variable turns no filter off
		if v, known := ConstantNonNull(s, item); known && v.Kind == values.String {
			item = &Literal{Value: v.Clone(), typ: *item.Type(), text: Format(item)}
		}
	}
	if IsFoldable(item) {
		*e = item
	}
}

// ReduceDateSubquery applies reduceSubquery to a string that is compared with a date, unless the string is bound.
func ReduceDateSubquery(s *Session, date Expression, e *Expression) {
	q, ok := (*e).(Reducible)
	if !ok || q.Reduced() == nil || !date.Type().HasDate() || !(*e).Type().Column.IsString() {
		return
	}
	if s.LiteralsAreParameters || !IsBound(q.Reduced()) {
		reduceSubquery(s, e)
	}
}

// ConvertYearsOfRows adds the century to each constant that an equality of two rows compares with a YEAR column.
func ConvertYearsOfRows(s *Session, x, y Expression) {
	a, left := x.(*Row)
	b, right := y.(*Row)
	if !left || !right || len(a.Items) != len(b.Items) {
		return
	}
	for i := range a.Items {
		ConvertYearsOfRows(s, a.Items[i], b.Items[i])
		ConvertYear(s, a.Items[i], &b.Items[i])
		ConvertYear(s, b.Items[i], &a.Items[i])
	}
}

// ConvertYear adds the century to a constant if `beside` is a YEAR column, in places where only MySQL 8 does so.
func ConvertYear(s *Session, beside Expression, constant *Expression) {
	if c, ok := ColumnOf(beside); ok && c.Definition.Type == disk.TypeYear && ColumnCount(*constant) == 1 && s.Personality.HasRevisedConversions() {
		DeriveComparand(s, constant, beside)
		bindParameter(s, &beside, constant)
		convertComparand(s, &beside, constant, true)
	}
}

// foldDateArithmetic replaces a constant DATE_ADD or ADDTIME of a string with its number. A key or a column's type would get
// only the year or the hour, which is the numeric prefix of the text.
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

// doubtfulConstant is a constant that warns at run time, where strict mode applies.
type doubtfulConstant struct {
	Expression
	doubt invalidDate
}

func (d *doubtfulConstant) Operands() []Expression   { return []Expression{d.Expression} }
func (d *doubtfulConstant) Volatility() Volatility   { return Stable }
func (d *doubtfulConstant) Print(b *strings.Builder) { Print(b, d.Expression) }

func (d *doubtfulConstant) Eval(ctx *Context) values.Value {
	d.doubt.Eval(ctx)
	return d.Expression.Eval(ctx)
}

var _ Wrapper = (*doubtfulConstant)(nil)
