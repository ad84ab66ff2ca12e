package values

import (
	"math"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/jsondoc"
)

const (
	yearOfZero    = 1900
	yearShift     = 9
	monthShift    = 5
	epochDayCount = 719528 // TO_DAYS('1970-01-01')
)

// bytesForDigits holds the storage size of a group of up to nine DECIMAL digits.
var bytesForDigits = [wordDigits + 1]int{0, 1, 1, 2, 2, 3, 3, 4, 4, 4}

// FromColumn decodes a stored column value. Strings are not copied, and a TIMESTAMP is converted to zone.
func FromColumn(c *disk.Column, form disk.Form, value []byte, zone *time.Location) Value {
	if c.Type == disk.TypeDecimal && value != nil {
		d := new(Decimal)
		d.Decode(c, value)
		return OfDecimal(d)
	}
	return decodeColumn(c, form, value, zone)
}

func decodeColumn(c *disk.Column, form disk.Form, value []byte, zone *time.Location) Value {
	if value == nil {
		return Value{}
	}
	switch c.Type {
	case disk.TypeTiny, disk.TypeShort, disk.TypeLong, disk.TypeInt24, disk.TypeLongLong:
		unsigned := c.Unsigned()
		return OfInteger(DecodeInteger(form, value, unsigned), unsigned)
	case disk.TypeFloat:
		return OfDouble(float64(math.Float32frombits(uint32(disk.FormRow.Uint(value)))))
	case disk.TypeDouble:
		return OfDouble(math.Float64frombits(disk.FormRow.Uint(value)))
	case disk.TypeYear:
		return decodeYear(c, form.Uint(value))
	case disk.TypeBit:
		return OfEnum(value, disk.FormIndex.Uint(value))
	case disk.TypeEnum:
		n := form.Uint(value)
		if n == 0 || n > uint64(len(c.Values)) {
			return OfEnum([]byte{}, n)
		}
		return OfEnum(c.Values[n-1], n)
	case disk.TypeSet:
		return OfEnum(c.AppendText([]byte{}, value, form), form.Uint(value))
	case disk.TypeString, disk.TypeVarString:
		v := OfString(c.TrimPadding(value))
		v.bits = uint64(c.Length)
		return v
	case disk.TypeTinyBlob, disk.TypeBlob, disk.TypeMediumBlob, disk.TypeLongBlob:
		return OfString(value).WithoutWarning()
	case disk.TypeDate, disk.TypeOldDate, disk.TypeTime, disk.TypeDateTime, disk.TypeTimestamp:
		return decodeTemporalColumn(c, form, value, zone)
	case disk.TypeTimestamp2, disk.TypeDateTime2, disk.TypeTime2:
		return decodeFractional(c, value, zone)
	case disk.TypeJSON:
		doc, _ := jsondoc.Open(value) // a damaged document reads as null; JSON functions report it
		return OfJSON(nil, doc)
	case disk.TypeOldDecimal:
		return OfString(c.AppendText(nil, value, form))
	}
	return OfString(value)
}

func decodeYear(c *disk.Column, n uint64) Value {
	if c.Length == 2 {
		return Value{Kind: Uint, bits: n % 100, detail: uint8(n/100 + 1)}
	}
	if n > 0 {
		n += yearOfZero
	}
	return OfUint(n)
}

func decodeSigned(form disk.Form, value []byte) int64 {
	if form == disk.FormIndex {
		return form.Int(value)
	}
	return int64(form.Uint(value))
}

func decodeTemporalColumn(c *disk.Column, form disk.Form, value []byte, zone *time.Location) Value {
	var m Temporal
	switch c.Type {
	case disk.TypeDate:
		n := int(decodeSigned(form, value))
		m.Year, m.Month, m.Day = n>>yearShift, n>>monthShift&15, n&31
		return OfDate(&m)
	case disk.TypeOldDate:
		m.setDateNumber(int(decodeSigned(form, value)))
		return OfDate(&m)
	case disk.TypeTime:
		n := int(form.Int(value))
		if n < 0 {
			m.Negative, n = true, -n
		}
		m.setTimeNumber(n)
		return OfTime(&m)
	case disk.TypeDateTime:
		n := decodeSigned(form, value)
		m.setDateNumber(int(n / 1e6))
		m.setTimeNumber(int(n % 1e6))
		return OfDateTime(&m)
	}
	if seconds := int64(form.Uint(value)); seconds != 0 {
		return ofInstant(seconds, 0, zone)
	}
	return OfDateTime(&m)
}

func (m *Temporal) setDateNumber(n int) { m.Year, m.Month, m.Day = n/10000, n/100%100, n%100 }
func (m *Temporal) setTimeNumber(n int) { m.Hour, m.Minute, m.Second = n/10000, n/100%100, n%100 }

// TemporalOf returns the wall-clock date and time of t, without fractional seconds.
func TemporalOf(t time.Time) Temporal {
	year, month, day := t.Date()
	hour, minute, second := t.Clock()
	return Temporal{Year: year, Month: int(month), Day: day, Hour: hour, Minute: minute, Second: second}
}

// Decode reads the stored value of a DECIMAL column.
func (d *Decimal) Decode(c *disk.Column, value []byte) {
	precision, scale := c.Precision()
	*d = Decimal{Scale: uint8(scale)}
	if len(value) == 0 {
		return
	}
	invert := byte(0)
	if value[0]&0x80 == 0 {
		invert, d.Negative = 0xff, true
	}
	at := 0
	read := func(digits int) (n uint32) {
		for range bytesForDigits[digits] {
			b := value[at] ^ invert
			if at == 0 {
				b ^= 0x80
			}
			n = n<<8 | uint32(b)
			at++
		}
		return n
	}
	var words [decimalWords + 2]uint32
	n, whole := 0, precision-scale
	if rest := whole % wordDigits; rest > 0 {
		words[n] = read(rest)
		n++
	}
	for range whole / wordDigits {
		words[n] = read(wordDigits)
		n++
	}
	before := n
	for range scale / wordDigits {
		words[n] = read(wordDigits)
		n++
	}
	if rest := scale % wordDigits; rest > 0 {
		words[n] = read(rest) * powers[wordDigits-rest]
	}
	d.set(d.Negative, words[:], before, scale)
}

// AppendColumn appends the storage format for a column of the given precision and scale. The number must fit.
func (d *Decimal) AppendColumn(dst []byte, precision, scale int) []byte {
	start := len(dst)
	put := func(n uint32, digits int) {
		for i := bytesForDigits[digits] - 1; i >= 0; i-- {
			dst = append(dst, byte(n>>(8*i)))
		}
	}
	whole := precision - scale
	if rest := whole % wordDigits; rest > 0 {
		put(d.word(whole/wordDigits), rest)
	}
	for place := whole/wordDigits - 1; place >= 0; place-- {
		put(d.word(place), wordDigits)
	}
	for place := 1; place <= scale/wordDigits; place++ {
		put(d.word(-place), wordDigits)
	}
	if rest := scale % wordDigits; rest > 0 {
		put(d.word(-scale/wordDigits-1)/powers[wordDigits-rest], rest)
	}
	dst[start] ^= 0x80
	if d.Negative {
		for i := start; i < len(dst); i++ {
			dst[i] ^= 0xff
		}
	}
	return dst
}
