package eval

import (
	"bytes"
	"math"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A number and a string are normally compared as DOUBLEs. Adjacent long IDs would then compare as equal, and a scan
// would disagree with an index. The rules in this file therefore compare long numbers as DECIMALs.

// exactDoubleDigits is how many decimal digits a DOUBLE always keeps.
const exactDoubleDigits = 15

func isLongDecimal(t *values.Type) bool {
	return t.Class() == values.ClassDecimal && t.Precision() > exactDoubleDigits
}

// isLongExact reports whether a column or variable may have more digits than a DOUBLE keeps.
func isLongExact(t *values.Type) bool {
	return t.Name != "" && (t.Column == disk.TypeLongLong || isLongDecimal(t))
}

// needsAllDigits reports whether a long number is compared with a string that may also hold a long number.
func needsAllDigits(s *Session, number, text Expression) bool {
	t := text.Type()
	if t.Class() != values.ClassString || t.IsTemporal() || t.Values != nil || t.Column == disk.TypeNull {
		return false
	}
	n := number.Type()
	l, literal := text.(*Literal)
	if !literal {
		return isLongExact(n)
	}
	computed := isLongDecimal(n) && !IsConstant(number) || l.IsParameter && (n.Column == disk.TypeLongLong || isLongDecimal(n))
	return (isLongExact(n) || computed && s.Personality.HasRevisedConversions()) && startsWithNumber(l)
}

// startsWithNumber reports whether a string literal starts with a number that a DECIMAL can hold, as '12-title' does.
func startsWithNumber(l *Literal) bool {
	if l.Value.Kind != values.String || l.Value.IsEnum() {
		return false
	}
	d, end, cut := values.ParseDecimal(values.Narrow(l.Value.Bytes(), &l.typ))
	return end > 0 && !cut && (!d.IsZero() || plainNumber(l) != nil) // a tiny number is no 0
}

// convertLongLiteral makes a string literal with text after its number warn once, and not for each row.
func convertLongLiteral(e *Expression) {
	if l, ok := (*e).(*Literal); ok && l.Value.Kind == values.String {
		if _, lost := l.Value.ToDouble(); lost {
			d := l.Value.Decimal()
			*e = &numericString{l, values.OfDecimal(&d), l.Value}
		}
	}
}

// plainNumber returns the text of a string literal that is a number without an exponent, or nil.
func plainNumber(l *Literal) []byte {
	if l.Value.Kind != values.String || l.Value.IsEnum() {
		return nil
	}
	text := bytes.TrimSpace(values.Narrow(l.Value.Bytes(), &l.typ))
	if len(text) == 0 || len(text) > values.PrecisionMax || !values.IsNumeric(text) || bytes.ContainsAny(text, "eE") {
		return nil
	}
	return text
}

// readAsDecimal converts a quoted number to a DECIMAL if it is compared with a long DECIMAL.
func readAsDecimal(beside Expression, constant *Expression) {
	l, ok := (*constant).(*Literal)
	if !ok || !isLongDecimal(beside.Type()) || IsConstant(beside) || plainNumber(l) == nil {
		return
	}
	d, _, _ := values.ParseDecimal(plainNumber(l))
	number := NumberType(disk.TypeDecimal, 0, 0, false)
	number.SetPrecision(int(d.IntDigits)+int(d.Scale), d.Scale)
	*constant = NewLiteral(values.OfDecimal(&d), number)
}

// toLongNumber converts a value to a DECIMAL, with the warnings of a conversion to a DOUBLE.
func (ctx *Context) toLongNumber(v *values.Value) values.Decimal {
	if v.Kind == values.String {
		ctx.ToDouble(v)
	}
	d, _ := v.ToDecimal()
	return d
}

// LongNumberComparator compares long numbers with strings by all their digits.
func LongNumberComparator() Comparator { return Comparator{Mode: AsDecimals, longNumbers: true} }

// WidenForDecimal prepares a DOUBLE literal, parameter or local variable that a condition compares with a long DECIMAL column.
// In MySQL 8 it becomes a DECIMAL, so that the column keeps its digits.
func WidenForDecimal(s *Session, column Expression, constant *Expression) {
	if c, ok := ColumnOf(column); !ok || !isLongDecimal(&c.typ) || !s.Personality.HasRevisedConversions() {
		return
	}
	switch e := (*constant).(type) {
	case *Literal, *Parameter, *Variable:
		if e.Type().Class() == values.ClassDouble {
			expectComparand(s, e, column)
			t := NumberType(disk.TypeDecimal, 0, 0, e.Type().Nullable)
			t.SetPrecision(values.PrecisionMax, values.ScaleMax)
			t.VariableScale = true
			*constant = &decimalOfDouble{e, t}
		}
	}
}

// decimalOfDouble is the DECIMAL with the shortest digits that identify a DOUBLE.
type decimalOfDouble struct {
	Expression
	typ values.Type
}

func (d *decimalOfDouble) Operands() []Expression   { return []Expression{d.Expression} }
func (d *decimalOfDouble) Type() *values.Type       { return &d.typ }
func (d *decimalOfDouble) Print(b *strings.Builder) { Print(b, d.Expression) }

func (d *decimalOfDouble) Eval(ctx *Context) values.Value {
	x, ok := ctx.EvalDouble(d.Expression)
	if !ok {
		return values.Value{}
	}
	const least, most = 1e-40, 1e70 // beyond every column, and within what a Decimal holds
	if x != 0 {
		x = math.Copysign(min(max(math.Abs(x), least), most), x)
	}
	exact, _ := values.DecimalOfDouble(x)
	return ctx.NewDecimal(exact)
}

var _ Wrapper = (*decimalOfDouble)(nil)
