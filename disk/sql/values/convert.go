package values

import (
	"github.com/pandabeardb/panda/disk"
	"math"
	"strconv"

	"github.com/pandabeardb/panda/disk/collation"
)

// Truncated reports that a conversion lost information, for example because a string was not entirely numeric. The
// caller raises the warning.
type Truncated bool

// Uint64 returns the bits of an Int or Uint.
func (v *Value) Uint64() uint64 { return v.bits }

// Int converts the value to an integer in the same way as CAST and SQL functions. Strings yield their leading digits,
// other numbers are rounded, and a Uint keeps its bits.
func (v *Value) Int() int64 {
	n, _, _ := v.ToInteger()
	return int64(n)
}

// Uint is like Int, but returns the bits as unsigned.
func (v *Value) Uint() uint64 {
	n, _, _ := v.ToInteger()
	return n
}

// ToInteger converts the value to a 64-bit integer and reports whether it is unsigned and whether it was truncated.
func (v *Value) ToInteger() (n uint64, unsigned bool, lost Truncated) {
	switch v.Kind {
	case Int:
		return v.bits, false, false
	case Uint:
		return v.bits, true, false
	case Double:
		n, lost := DoubleToInt(math.Float64frombits(v.bits))
		return uint64(n), false, lost
	case DecimalKind:
		n, unsigned, lost := v.decimal.ToInteger()
		return n, unsigned, Truncated(lost)
	case String:
		if v.isEnum {
			return v.bits, v.bits > math.MaxInt64, v.detail == exceedsInteger
		}
		if v.isJSON {
			x := v.jsonScalar()
			return x.ToInteger()
		}
		n, unsigned, lost := ParseInt(v.text)
		return n, unsigned, Truncated(lost && !v.noWarning && !v.suffixIgnored(integerEnd(v.text)))
	case Null:
		return 0, false, false
	}
	whole := v.RoundToSeconds()
	return uint64(whole.temporalNumber()), false, false
}

func (v *Value) temporalNumber() int64 {
	m := v.AsTemporal()
	n := m.TimeNumber()
	switch v.Kind {
	case Date:
		n = m.DateNumber()
	case DateTime:
		n += m.DateNumber() * 1e6
	}
	if m.Negative {
		return -n
	}
	return n
}

// AsInteger is the value as an Int or Uint.
func (v *Value) AsInteger() Value {
	n, unsigned, _ := v.ToInteger()
	return OfInteger(n, unsigned)
}

// DoubleToInt rounds to the nearest integer, with ties going to the even one.
func DoubleToInt(x float64) (int64, Truncated) {
	x = math.RoundToEven(x)
	switch {
	case x >= 1<<63:
		return math.MaxInt64, true
	case x < -1<<63:
		return math.MinInt64, true
	case x != x:
		return 0, true
	}
	return int64(x), false
}

// ToInteger rounds to an integer.
func (d *Decimal) ToInteger() (n uint64, unsigned, lost bool) {
	whole := d.Round(0)
	n, fits := whole.Uint()
	if !whole.Negative {
		return n, n > math.MaxInt64, !fits
	}
	if n > 1<<63 {
		return 1 << 63, false, true
	}
	return -n, false, !fits
}

// Double is the value as a floating point number.
func (v *Value) Double() float64 {
	x, _ := v.ToDouble()
	return x
}

// ToDouble is like Double, but also reports truncation.
func (v *Value) ToDouble() (x float64, lost Truncated) {
	switch v.Kind {
	case Int:
		return float64(int64(v.bits)), false
	case Uint:
		return float64(v.bits), false
	case Double:
		return math.Float64frombits(v.bits), false
	case DecimalKind:
		return v.decimal.Double(), false
	case String:
		if v.isEnum {
			return float64(v.bits), v.detail == exceedsInteger
		}
		if v.isJSON {
			x := v.jsonScalar()
			return x.ToDouble()
		}
		x, lost := ParseDouble(v.text)
		return x, Truncated(lost && !v.noWarning && !v.suffixIgnored(scanNumber(v.text).end))
	case Null:
		return 0, false
	}
	x = float64(v.temporalNumber())
	if m := v.AsTemporal(); m.Micros != 0 {
		if x = math.Abs(x) + float64(m.Micros)/1e6; m.Negative {
			x = -x
		}
	}
	return x, false
}

// Decimal converts the value to a DECIMAL.
func (v *Value) Decimal() Decimal {
	d, _ := v.ToDecimal()
	return d
}

// ToDecimal is like Decimal, but also reports truncation.
func (v *Value) ToDecimal() (d Decimal, lost Truncated) {
	switch v.Kind {
	case Int:
		return DecimalOfInt(int64(v.bits)), false
	case Uint:
		return DecimalOfUint(v.bits), false
	case Double:
		d, lost := DecimalOfDouble(math.Float64frombits(v.bits))
		return d, Truncated(lost)
	case DecimalKind:
		return *v.decimal, false
	case String:
		if v.isEnum {
			return DecimalOfUint(v.bits), v.detail == exceedsInteger
		}
		if v.isJSON {
			x := v.jsonScalar()
			return x.ToDecimal()
		}
		d, n, _ := ParseDecimal(v.text)
		return d, Truncated(n == 0 && !v.noWarning)
	case Null:
		return d, false
	}
	d = DecimalOfInt(v.temporalNumber())
	if m := v.AsTemporal(); m.Micros != 0 {
		micros := Decimal{Negative: m.Negative, Scale: 6}
		micros.words[0] = uint32(m.Micros) * 1000
		d, _ = d.Add(&micros)
	}
	if v.fraction > 0 {
		d = d.Round(int(v.fraction))
	}
	return d, false
}

// Text appends the value as a string. Values that are not strings are written in UTF-8.
func (v *Value) Text(dst []byte) []byte { return AppendText(dst, v, nil) }

// AppendText appends a value as the text protocol sends it. Numbers get the decimals of their type, strings stay in
// their type's character set, and a date gets a time part if t is DATETIME. t may be nil.
func AppendText(dst []byte, v *Value, t *Type) []byte {
	start := len(dst)
	switch v.Kind {
	case Null:
		return dst
	case Int:
		dst = strconv.AppendInt(dst, int64(v.bits), 10)
	case Uint:
		dst = strconv.AppendUint(dst, v.bits, 10)
	case Double:
		decimals := NotFixedDecimals
		if t != nil {
			decimals = int(t.Decimals)
			if t.Float32 {
				return padZerofill(appendFloat32(dst, math.Float64frombits(v.bits), decimals), start, t)
			}
		}
		dst = AppendDouble(dst, math.Float64frombits(v.bits), decimals)
	case DecimalKind:
		d := v.decimal
		decimals := int(d.Scale)
		if t != nil && t.VariableScale {
			if v.bits > 0 {
				decimals = int(v.bits - 1)
			}
		} else if t != nil {
			decimals = int(t.Decimals)
		}
		if int(d.Scale) != decimals {
			rounded := d.Round(decimals)
			d = &rounded
		}
		dst = d.AppendText(dst)
	case String:
		return append(dst, v.text...)
	default:
		if v.fraction > 0 {
			return v.appendFractional(dst)
		}
		m, kind := v.AsTemporal(), v.Kind
		if t != nil && t.Column == disk.TypeDateTime {
			if kind = DateTime; v.Kind == Time {
				m, _, _ = (&Value{Kind: String, text: m.AppendText(nil, Time)}).ToDateTime(AllowZeroParts) // 5.5 parses the time's text as a date
			}
		}
		return m.AppendText(dst, kind)
	}
	return padZerofill(dst, start, t)
}

// padZerofill inserts the leading zeros of ZEROFILL.
func padZerofill(dst []byte, start int, t *Type) []byte {
	if t == nil || !t.Zerofill {
		return dst
	}
	const widthMax = 1024 // more than any column has; the type may come from a damaged message
	for missing := min(int(t.Length), widthMax) - (len(dst) - start); missing > 0; missing-- {
		dst = append(dst, 0)
		copy(dst[start+1:], dst[start:])
		dst[start] = '0'
	}
	return dst
}

// Compare orders two non-NULL values. Two strings are compared by collation, a string and a number as numbers, and
// dates as dates. The caller must have made the values comparable.
func Compare(a, b *Value, texts collation.Compare) int {
	switch {
	case a.Kind == String && b.Kind == String:
		return texts(a.text, b.text)
	case a.Kind <= Uint && b.Kind <= Uint:
		return compareInts(a, b)
	case a.IsTemporal() && b.IsTemporal():
		return compareOrdered(int64(a.bits), int64(b.bits))
	case a.Kind == DecimalKind && b.Kind <= DecimalKind && b.Kind != Double || b.Kind == DecimalKind && a.Kind <= Uint:
		x, y := a.Decimal(), b.Decimal()
		return x.Compare(&y)
	}
	return compareOrdered(a.Double(), b.Double())
}

func compareOrdered[T int64 | uint64 | float64](x, y T) int {
	switch {
	case x < y:
		return -1
	case x > y:
		return 1
	}
	return 0
}

func compareInts(a, b *Value) int {
	if a.Kind == b.Kind {
		if a.Kind == Int {
			return compareOrdered(int64(a.bits), int64(b.bits))
		}
		return compareOrdered(a.bits, b.bits)
	}
	if a.Kind == Int && int64(a.bits) < 0 {
		return -1
	}
	if b.Kind == Int && int64(b.bits) < 0 {
		return 1
	}
	return compareOrdered(a.bits, b.bits)
}
