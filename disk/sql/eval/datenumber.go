package eval

import (
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// convertComparand is convertConstant with a guard for numbers such as 20240300, which CURDATE() - 1 gives on March 1. As a
// number it is below every DATETIME, so a strict UPDATE or DELETE must not run with it.
func convertComparand(s *Session, column, constant *Expression, rounds bool) {
	var warning *errno.Error
	c, ok := (*column).(*Column)
	if ok && c.typ.HasDate() && c.typ.Column != disk.TypeDate && (*constant).Type().Class() == values.ClassInt && s.Personality.RejectsInvalidValues() {
		if v, known := ConstantNonNull(s, *constant); known && v.Int() != 0 {
			if _, kind, flaw := v.ToDateTime(values.AllowInvalid); flaw != values.TimeOK || kind != values.Date && kind != values.DateTime {
				warning = invalidDateWarning(&c.typ, string(v.Text(nil)), 1)
			}
		}
	}
	if warning == nil {
		convertConstant(s, column, constant, rounds)
		return
	}
	convertConstant(s.WithoutWarnings(), column, constant, rounds)
	if !c.IsRangeKey || !(*constant).Type().HasDate() { // an index takes it as a day between two months
		*constant = &doubtfulDate{*constant, invalidDate{warning: warning}}
	}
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
