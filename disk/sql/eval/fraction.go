package eval

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// ToFractional converts a value to a DateTime or Time with the given number of fractional digits, by MySQL 5.7's rules.
// An invalid value gives NULL and a warning.
func (ctx *Context) ToFractional(v *values.Value, kind values.Kind, digits uint8) values.Value {
	if v.Kind == values.String && ctx.Session.Personality.RoundsFractions() {
		local := ctx.temporalOperand(v)
		v = &local
	}
	switch {
	case v.IsNull():
		return *v
	case kind == values.DateTime && v.OverflowsDateTime(int(digits)):
		ctx.Warn(errno.DatetimeFunctionOverflow, "datetime")
		return values.Value{}
	case v.Kind == kind:
		return v.Rounded(digits)
	case v.Kind == values.Time:
		return values.OfFractional(kind, v.AsTemporal().OnDateOf(ctx.Session.Now), digits)
	case kind == values.Time:
		m, flaw, ok := v.ToFractionalTime()
		if !ok || flaw != values.TimeOK {
			ctx.Warn(errno.TruncatedWrongValue, "time", temporalWarningText(v.Text(nil)))
		}
		if !ok || flaw != values.TimeOK && ctx.isNoTime(v, &m) {
			return values.Value{}
		}
		return values.OfFractional(kind, m, digits)
	}
	m, found, flaw := v.ToFractionalDateTime(values.AllowZeroParts | ctx.Session.dateMode())
	ok := found == values.Date || found == values.DateTime
	if !ok || flaw != values.TimeOK {
		ctx.warnInvalidDate(v, found)
	}
	if !ok || !m.Round(kind, int(digits)) {
		return values.Value{}
	}
	return values.OfFractional(kind, m, digits)
}

// fractionalForComparison is like dateForComparison, but takes fractional seconds into account.
func (ctx *Context) fractionalForComparison(v *values.Value, other *values.Type) values.Value {
	if v.Kind == values.String && ctx.Session.Personality.RoundsFractions() {
		local := ctx.temporalOperand(v)
		v = &local
	}
	if v.Kind == values.DateTime {
		return v.WithFraction(disk.FractionMax)
	}
	if v.IsTemporal() {
		m := v.AsTemporal()
		if v.Kind == values.Time {
			m = m.OnDateOf(ctx.Session.Now)
		}
		return values.OfDateTime(&m).WithFraction(disk.FractionMax)
	}
	m, _, flaw := v.ToFractionalDateTime(values.AllowZeroParts | values.AllowInvalid)
	if flaw != values.TimeOK {
		ctx.AddWarning("Warning", invalidDateWarning(other, temporalWarningText(v.Text(nil)), ctx.rowNumber()))
	}
	return values.OfDateTime(&m).WithFraction(disk.FractionMax)
}

// HasFraction reports whether a fractional time occurs anywhere in an expression.
func HasFraction(e Expression) (found bool) {
	Walk(e, func(e Expression) bool {
		found = found || e.Type().Fraction > 0
		return !found
	})
	return found
}
