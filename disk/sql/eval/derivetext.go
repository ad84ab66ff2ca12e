package eval

import (
	"bytes"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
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
	*e = newConvertedNumber(*e, context)
}

func isBlank(text []byte) bool { return len(bytes.TrimSpace(text)) == 0 }

// convertBlank makes an empty or blank string warn when it is compared with a DECIMAL, and a bound one also with an integer.
// A strict DELETE must not take it for 0.
func convertBlank(s *Session, beside Expression, constant *Expression) {
	context := beside.Type().Column
	if context.IsInteger() && context != disk.TypeYear && IsBoundString(s, *constant) {
		context = disk.TypeLongLong
	} else if context != disk.TypeDecimal {
		return
	}
	if !s.Personality.RejectsInvalidValues() || IsConstant(beside) {
		return
	}
	v, t := boundValue(*constant), (*constant).Type()
	if l, ok := (*constant).(*Literal); ok {
		v = &l.Value
	}
	if v != nil && v.Kind == values.String && t.Class() == values.ClassString && t.Collation != collation.Binary && isBlank(v.Bytes()) {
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
		return values.OfInt(int64(n))
	case values.ClassDecimal:
		ctx.WarnTruncated("DECIMAL", &v)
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
