package values

import (
	"bytes"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// beforeTrailingText returns the time in a string such as '2024-12-31T23:59:59.999Z', if the column has to round its fraction.
// ok is false for any other value or column.
func (v *Value) beforeTrailingText(c *disk.Column, o *StoreOptions) (_ Value, ok bool) {
	if v.Kind != String || v.isEnum || v.isJSON || c.Fraction() > 0 || bytes.IndexByte(v.text, '.') < 0 {
		return Value{}, false
	}
	x := v.ResolveOffset(o.Zone)
	if c.Type.WholeSeconds() == disk.TypeTime {
		m, flaw, ok := x.ToFractionalTime()
		return OfFractional(Time, m, disk.FractionMax), ok && flaw == TimeTruncated
	}
	m, kind, flaw := x.ToFractionalDateTime(AllowZeroParts | o.DateMode)
	return OfFractional(DateTime, m, disk.FractionMax), kind == DateTime && flaw == TimeTruncated
}

// storeBeforeTrailingText stores that time, with a warning about the whole string v.
func storeBeforeTrailingText(dst []byte, time, v *Value, t *Type, c *disk.Column, form disk.Form, o StoreOptions) ([]byte, StoreWarning, error) {
	name := "datetime"
	switch c.Type.WholeSeconds() {
	case disk.TypeDate:
		name = "date"
	case disk.TypeTime:
		name = "time"
	}
	value, _, err := Store(dst, time, t, c, form, o)
	return value, temporalWarning(errno.WarnDataTruncated, name, v, t), err
}
