package eval

import (
	"bytes"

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
func needsAllDigits(number, text Expression) bool {
	t := text.Type()
	if !isLongExact(number.Type()) || t.Class() != values.ClassString || t.IsTemporal() || t.Values != nil || t.Column == disk.TypeNull {
		return false
	}
	l, literal := text.(*Literal)
	return !literal || plainNumber(l) != nil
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
