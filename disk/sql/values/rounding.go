package values

import (
	"bytes"
	"math"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// TemporalType returns the type DATE, or a DATETIME, TIMESTAMP or TIME with the given number of fractional digits.
func TemporalType(column disk.Type, digits uint8, nullable bool) Type {
	t := Type{Column: column, Length: temporalLength(column), Nullable: nullable, Collation: collation.Binary, Coercibility: CoercibilityNumeric}
	if t.Widen(); digits > 0 && column != disk.TypeDate {
		t.SetFraction(column, digits)
	}
	return t
}

// ResolveOffset converts a string such as '2024-05-06 10:00:00+02:00' to the DateTime of that instant in a time zone. It
// returns any other value unchanged, except that it removes trailing spaces and an empty fraction, and marks text after a
// fraction as ignored and a string with a malformed offset as invalid.
func (v *Value) ResolveOffset(zone *time.Location) Value {
	if v.Kind == String && !v.isEnum && !v.isJSON {
		plain := OfString(bytes.TrimRight(v.text, " "))
		if n := len(plain.text); n > 1 && plain.text[n-1] == '.' && isDigit(plain.text[n-2]) {
			plain.text = plain.text[:n-1]
		}
		if len(plain.text) < len(v.text) {
			return plain.ResolveOffset(zone)
		}
		if len(beforeTimeSuffix(v.text)) < len(v.text) {
			plain.detail = hasTimeSuffix
			return plain
		}
	}
	if v.Kind != String {
		return *v
	}
	if moved := v.applyOffset(zone); !moved.IsNull() {
		return moved
	}
	marked := *v
	if !v.isEnum && !v.isJSON && hasSignAfterSeconds(v.text) {
		marked.detail = hasBadOffset
	}
	return marked
}

// applyOffset returns NULL unless a string is a date and a time with a valid offset.
func (v *Value) applyOffset(zone *time.Location) Value {
	const offsetMinutesMax = 14 * 60
	at := len(v.text) - len("+00:00")
	if at < len("YYMMDDhhmmss") {
		return Value{}
	}
	o := v.text[at:]
	if o[0] != '+' && o[0] != '-' || o[3] != ':' || !isDigit(v.text[at-1]) && v.text[at-1] != '.' {
		return Value{}
	}
	hours, colon := scanInt(o, 1)
	minutes, end := scanInt(o, 4)
	offset := hours*60 + minutes
	if colon != 3 || end != len(o) || minutes > 59 || offset > offsetMinutesMax || o[0] == '-' && offset == 0 {
		return Value{}
	}
	local := OfString(bytes.TrimSuffix(v.text[:at], []byte(".")))
	m, kind, flaw := local.ToFractionalDateTime(NoZeroDate)
	if kind != DateTime || flaw != TimeOK {
		return Value{}
	}
	if o[0] == '-' {
		offset = -offset
	}
	seconds, _ := m.Unix(time.UTC)
	moved := ofInstant(seconds-int64(offset)*60, m.Micros, zone)
	if m = moved.AsTemporal(); !m.inRange() || m.Negative {
		return Value{}
	}
	return moved.WithFraction(disk.FractionMax)
}

// hasBadOffset is the detail of a string such as '2024-05-06 10:00:00+0200', which is neither a date nor a time. Ignoring
// the offset would give another instant.
const hasBadOffset = 254

// hasSignAfterSeconds reports whether a + or - directly follows a complete date and time.
func hasSignAfterSeconds(text []byte) bool {
	const lengthMax = 64 // bounds the work for a long text
	text = bytes.TrimLeft(text, " ")
	for at := len("y-m-d h:m:s"); at < min(len(text), lengthMax); at++ {
		if (text[at] == '+' || text[at] == '-') && !isPaddedYear(text[:at]) {
			var p dateParts
			if p.scan(text[:at], 0) && p.count >= 6 {
				rest := text[p.end:at]
				return !isSpace(text[at-1]) && len(bytes.TrimLeft(rest, ".0123456789")) == 0
			}
		}
	}
	return false
}

// isPaddedYear reports whether a text is a year with leading zeros, which can be as long as a compact date and time.
func isPaddedYear(text []byte) bool {
	year := bytes.TrimLeft(text, "0")
	return len(year) <= len("YYYY") && len(bytes.TrimLeft(year, "0123456789")) == 0
}

// hasTimeSuffix is the detail of a string such as '2024-05-06 10:00:00.25 +0000 UTC', of which a conversion to a date or
// time reads only the part that beforeTimeSuffix returns. MySQL 5.5 takes such a string for no date at all.
const hasTimeSuffix = 255

func beforeTimeSuffix(text []byte) []byte {
	if dot := bytes.IndexByte(text, '.'); dot >= len(":00") && text[dot-len(":00")] == ':' {
		if _, end := scanInt(text, dot+1); end < len(text) && text[end] == ' ' {
			return text[:end]
		}
	}
	return text
}

// roundedFor prepares a value for a column in a personality that rounds fractions. A valid date or time becomes a value
// of the column's kind. An invalid one is returned unchanged, so that Store reports it.
func (v *Value) roundedFor(c *disk.Column, o *StoreOptions) Value {
	to, x := c.Type.WholeSeconds(), *v
	switch {
	case to == disk.TypeYear && x.Kind == Time && o.Now != nil:
		return OfInt(int64(x.AsTemporal().OnDateOf(*o.Now).Year))
	case to == disk.TypeYear && x.IsTemporal():
		return OfInt(int64(x.AsTemporal().Year))
	case !isTemporalType(to):
		if x.IsTemporal() && x.fraction == 0 && readsASCII(to) {
			return x.AsInteger()
		}
		return x
	case x.isJSON:
		x = x.jsonScalar()
	}
	x = x.ResolveOffset(o.Zone)
	digits := uint8(c.Fraction())
	switch {
	case x.detail == hasTimeSuffix, x.detail == hasBadOffset:
		return x
	case to == disk.TypeTime:
		if m, flaw, ok := x.ToFractionalTime(); ok && flaw == TimeOK {
			return OfFractional(Time, m, digits)
		}
	case x.OverflowsDateTime(int(digits)):
		return OfString([]byte("10000-01-01 00:00:00"))
	case x.Kind == Time && o.Now != nil:
		return OfFractional(DateTime, x.AsTemporal().OnDateOf(*o.Now), digits)
	case x.IsTemporal() && to == disk.TypeDate:
		return x.RoundToSeconds()
	case x.IsTemporal():
		return x
	case x.Kind == String && bytes.IndexByte(v.text, '.') < 0:
	default:
		if m, kind, flaw := x.ToFractionalDateTime(AllowZeroParts | o.DateMode); kind == DateTime && flaw == TimeOK {
			if !m.Round(kind, int(digits)) {
				m.Year = yearBeyondRange
				return OfString(m.AppendText(nil, kind))
			}
			return OfFractional(kind, m, digits)
		}
	}
	return *v
}

const yearBeyondRange = 10000

// OverflowsDateTime reports whether rounding to a number of fractional digits would carry a value into the year 10000.
func (v *Value) OverflowsDateTime(digits int) bool {
	switch {
	case v.Kind == DateTime && int(v.fraction) > digits:
	case v.Kind == String && bytes.HasPrefix(v.text, []byte("9999")):
	case (v.Kind == Double || v.Kind == DecimalKind) && v.Double() >= dateNumberMax:
	default:
		return false
	}
	rest, micros, _ := v.splitFraction()
	m, kind, _ := rest.ToDateTime(0)
	m.Micros += micros
	return kind == DateTime && m.Year == yearBeyondRange-1 && !m.Round(kind, digits)
}

// isFractionalDay reports whether a number has a fraction, but too few digits for a date with a time.
func (v *Value) isFractionalDay() bool {
	if v.Kind != Double && v.Kind != DecimalKind {
		return false
	}
	day, fraction := math.Modf(v.Double())
	return day >= 1 && day <= 99991231 && fraction != 0
}

// storeWholeDay stores such a number without its fraction, which strict mode refuses.
func storeWholeDay(dst []byte, v *Value, t *Type, c *disk.Column, form disk.Form, o StoreOptions) ([]byte, StoreWarning, error) {
	day, name := OfInt(int64(v.Double())), "datetime"
	if c.Type == disk.TypeDate {
		name = "date"
	}
	value, _, err := Store(dst, &day, t, c, form, o)
	return value, StoreWarning{Code: errno.WarnDataTruncated, TypeName: name, Text: string(v.Text(nil)), temporal: true}, err
}
