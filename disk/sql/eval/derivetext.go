package eval

import (
	"bytes"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// convertedText is a bound or blank string that does not suit its context, such as 'none' among numbers. It is converted at run time,
// where strict mode applies to the warning.
type convertedText struct {
	Expression
	typ values.Type
}

// convertOtherText gives a numeric type to a parameter that is not the text of a number.
func convertOtherText(s *Session, e *Expression, context disk.Type) {
	if !IsBoundString(s, *e) || (*e).Type().Class() != values.ClassString {
		return
	}
	if text := boundValue(*e).Bytes(); !isBlank(text) && values.IsNumeric(text) { // it has too many digits for the context
		return
	}
	converted := newConvertedNumber(*e, context)
	_, large, _ := boundValue(*e).ToInteger()
	converted.typ.Unsigned = large && context == disk.TypeLongLong
	*e = converted
}

func isBlank(text []byte) bool { return len(bytes.TrimSpace(text)) == 0 }

// convertBlank makes an empty or blank string warn when it is compared with a DECIMAL, and a bound one also with an integer,
// a YEAR or a BIT. A strict DELETE must not take it for 0.
func convertBlank(s *Session, beside Expression, constant *Expression) {
	context := beside.Type().Column
	if (context.IsInteger() || context == disk.TypeBit) && IsBoundString(s, *constant) {
		context = disk.TypeLongLong
	} else if context != disk.TypeDecimal {
		return
	}
	if !IsConstant(beside) {
		warnIfBlank(s, constant, context)
	}
}

// warnIfBlank converts a blank constant to a number that warns. It ignores a variable, and what is computed from one.
func warnIfBlank(s *Session, constant *Expression, context disk.Type) {
	v, t := boundValue(*constant), (*constant).Type()
	if !s.Personality.RejectsInvalidValues() || !t.Column.IsString() || t.Collation == collation.Binary {
		return
	}
	if v == nil && !hasVariables(*constant) {
		if computed, known := ConstantNonNull(s, *constant); known {
			v = &computed
		}
	}
	if v != nil && v.Kind == values.String && isBlank(v.Bytes()) {
		s.PlanTimeValues++
		*constant = newConvertedNumber(*constant, context)
	}
}

func newConvertedNumber(e Expression, context disk.Type) *convertedText {
	t := NumberType(context, IntDigits, 0, false)
	switch context {
	case disk.TypeDouble:
		t.Length, t.Decimals = DoubleLength, values.NotFixedDecimals
	case disk.TypeDecimal:
		t.VariableScale = true
		t.SetPrecision(values.PrecisionMax, values.ScaleMax)
	}
	return &convertedText{e, t}
}

func (c *convertedText) Operands() []Expression   { return []Expression{c.Expression} }
func (c *convertedText) Type() *values.Type       { return &c.typ }
func (c *convertedText) Print(b *strings.Builder) { Print(b, c.Expression) }

func (c *convertedText) Eval(ctx *Context) values.Value {
	v := c.Expression.Eval(ctx)
	switch c.typ.Class() {
	case values.ClassInt:
		n, _, _ := v.CastInteger()
		ctx.WarnTruncated("INTEGER", &v)
		return values.OfInteger(n, c.typ.Unsigned)
	case values.ClassDecimal:
		l, literal := c.Expression.(*Literal)
		if _, computed := c.Expression.(BuiltinCall); computed || literal && l.text != "" {
			ctx.Warn(errno.TruncatedWrongValueForField, "DECIMAL", "0", "", -1)
		} else {
			ctx.WarnTruncated("DECIMAL", &v)
		}
		return ctx.NewDecimal(v.Decimal())
	case values.ClassDouble:
		return values.OfDouble(ctx.ToDouble(&v))
	}
	return ctx.ToTemporal(v, &c.typ)
}

// EvalAsString returns the string as it was bound.
func (c *convertedText) EvalAsString(ctx *Context) (text []byte, ok, is bool) {
	text, ok = ctx.EvalString(c.Expression)
	return text, ok, true
}

var _ StringEvaluator = (*convertedText)(nil)
