package values

import (
	"bytes"
	"fmt"
	"math"
	"slices"

	"github.com/pandabeardb/panda/disk/collation"
)

// Kind is the representation of a Value.
type Kind uint8

const (
	Null Kind = iota
	Int
	Uint
	Double
	DecimalKind
	String
	Date
	DateTime
	Time
)

// Value is the result of an expression. Its bytes may point into a page or into the statement's memory, and are
// valid only until the next row.
type Value struct {
	Kind      Kind
	isEnum    bool   // an ENUM or SET value, whose number is in bits
	noWarning bool   // a function result, which converts to a number without a warning
	detail    uint8  // of a String: see WithIgnoredSuffix, hasTimeSuffix, hasBadOffset and exceedsInteger; of a DateTime: its pass through a repeated hour; of a YEAR(2): 1 for 19xx, 2 for 20xx …; 0: none
	fraction  uint8  // the number of fractional digits of a time that keeps its fraction; see WithFraction
	isJSON    bool   // the text of a JSON document; see OfJSON
	charset   uint16 // the collation of a column's text that is not in UTF-8; 0: unknown
	bits      uint64
	text      []byte
	decimal   *Decimal
}

// OfInt and the similar functions construct values.
func OfInt(n int64) Value        { return Value{Kind: Int, bits: uint64(n)} }
func OfUint(n uint64) Value      { return Value{Kind: Uint, bits: n} }
func OfDouble(f float64) Value   { return Value{Kind: Double, bits: math.Float64bits(f)} }
func OfString(b []byte) Value    { return Value{Kind: String, text: b} }
func OfDecimal(d *Decimal) Value { return Value{Kind: DecimalKind, decimal: d} }
func OfBool(b bool) Value {
	if b {
		return Value{Kind: Int, bits: 1}
	}
	return Value{Kind: Int}
}

// OfInteger returns a signed or unsigned integer value.
func OfInteger(n uint64, unsigned bool) Value {
	if unsigned {
		return OfUint(n)
	}
	return OfInt(int64(n))
}

// SetDisplayScale sets the number of decimals printed for a DECIMAL whose type has VariableScale.
func (v *Value) SetDisplayScale(decimals uint8) { v.bits = uint64(decimals) + 1 }

// OfTemporal returns a Date, Time or DateTime value, according to kind.
func OfTemporal(kind Kind, m *Temporal) Value {
	v := Value{Kind: kind, bits: m.pack()}
	if kind == DateTime && m.Year|m.Month == 0 && m.Hour >= 1<<(dayAt-hourAt) && !m.Negative {
		v.bits |= hourOverflowBit
	}
	return v
}

// hourOverflowBit marks a DATETIME that was converted from a TIME and whose hours extend into the bits of the day.
const hourOverflowBit = 1 << 60

// OfDate returns a Date value; OfDateTime and OfTime do the same for their kinds.
func OfDate(m *Temporal) Value     { return OfTemporal(Date, m) }
func OfDateTime(m *Temporal) Value { return OfTemporal(DateTime, m) }
func OfTime(m *Temporal) Value     { return OfTemporal(Time, m) }

// OfEnum returns an ENUM or SET value, which is a string that acts as a number in numeric context.
func OfEnum(text []byte, number uint64) Value {
	return Value{Kind: String, isEnum: true, bits: number, text: text}
}

// WithoutWarning returns the value marked so that its conversion to a number never reports truncation.
func (v Value) WithoutWarning() Value {
	v.noWarning = true
	return v
}

// WithWarning undoes WithoutWarning.
func (v Value) WithWarning() Value {
	v.noWarning = false
	return v
}

// WithIgnoredSuffix marks a VARCHAR value for which MySQL 5.5 ignores exactly this many bytes after a number,
// because MySQL counts the length bytes twice.
func (v Value) WithIgnoredSuffix(bytes uint8) Value {
	if v.Kind == String {
		v.detail = bytes
	}
	return v
}

// suffixIgnored reports whether the bytes after a number cause no truncation warning. end is negative if there is no
// number.
func (v *Value) suffixIgnored(end int) bool {
	return v.detail > 0 && end >= 0 && end+int(v.detail) == len(v.text)
}

// Padded returns the string with the trailing spaces that a CHAR column stores.
func (v *Value) Padded() []byte {
	text := v.Text(nil)
	for v.Kind == String && !v.isEnum && !v.isJSON && uint64(len(text)) < v.bits {
		text = append(text, ' ')
	}
	return text
}

// WithCharset records the collation of a column's string, so that warnings can convert the string. 0 means UTF-8.
func (v Value) WithCharset(charset uint16) Value {
	v.charset = charset
	return v
}

// IsBinary reports whether the value is a string that WithCharset has marked as binary.
func (v *Value) IsBinary() bool { return v.Kind == String && v.charset == collation.Binary }

// IsUTF8MB4 reports whether WithCharset has marked a parameter as utf8mb4, whatever the connection's character set.
func (v *Value) IsUTF8MB4() bool { return v.Kind == String && v.charset == collation.UTF8MB4Binary }

// IsASCII reports whether the value is a string of bytes below 128.
func (v *Value) IsASCII() bool {
	return v.Kind == String && IsASCII(v.text)
}

// WarningText returns the value in UTF-8, as warnings quote it.
func (v *Value) WarningText() string {
	text := v.Padded()
	switch {
	case v.charset == collation.Binary:
		var b []byte
		for _, c := range text {
			if c < ' ' || c >= 0x80 {
				b = fmt.Appendf(b, "\\x%02X", c)
			} else {
				b = append(b, c)
			}
		}
		return Printable(b)
	case v.charset != 0:
		text, _ = ConvertCharset(nil, text, v.charset, warningCollation)
	default: // like a C string, the text ends at the first NUL
		text, _, _ = bytes.Cut(text, []byte{0})
	}
	return Printable(text)
}

var warningCollation = collation.ByName("utf8_general_ci")

// IsEnum reports whether the value is a string that carries a number, as values of ENUM, SET and TIME columns do.
func (v *Value) IsEnum() bool { return v.isEnum }

// IsNull reports whether the value is NULL.
func (v *Value) IsNull() bool { return v.Kind == Null }

// IsTemporal reports whether the value is a date or a time.
func (v *Value) IsTemporal() bool { return v.Kind >= Date }

// Bytes returns the bytes of a String without copying them, and nil for other kinds.
func (v *Value) Bytes() []byte { return slices.Clip(v.text) }

// AsTemporal unpacks a temporal value.
func (v *Value) AsTemporal() (m Temporal) {
	span := v.Kind == Time || v.Kind == DateTime && int64(v.bits) > 0 && v.bits&hourOverflowBit != 0
	if v.Kind == DateTime && span {
		m.unpack(v.bits &^ hourOverflowBit)
		return m
	}
	m.unpack(v.bits)
	if !span && m.Year|m.Month == 0 { // a day without a month
		m.Day, m.Hour = m.Hour>>(dayAt-hourAt), m.Hour&(1<<(dayAt-hourAt)-1)
	}
	return m
}

// PlainDateTime returns a date as a DateTime if it has a year or a month, an hour below 24 and no fraction of a second.
func (v *Value) PlainDateTime() (plain Value, ok bool) {
	ok = int64(v.bits)>>monthAt > 0 && v.bits&(hourOverflowBit|(1<<microBits-1)) == 0 && v.bits>>hourAt&31 < 24
	return Value{Kind: DateTime, bits: v.bits}, ok
}

// Clone returns a copy that shares no memory with the value.
func (v *Value) Clone() Value {
	c := *v
	if v.text != nil {
		all := v.ownedBytes()
		c.text = append(make([]byte, 0, len(all)), all...)[:len(v.text)]
	}
	if v.decimal != nil {
		d := *v.decimal
		c.decimal = &d
	}
	return c
}
