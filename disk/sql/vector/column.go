package vector

import (
	"encoding/binary"
	"math"
	"math/bits"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A selection lists rows of the current batch in ascending order.
type selection []uint8

// A frame is the state that the kernels of one worker share.
type frame struct {
	batch *disk.Batch
	// The field `declined` is set by a kernel that cannot compute a value exactly as the row path would. All results for
	// the batch are then meaningless.
	declined bool
}

// nulls marks the rows in which a value is NULL. A nil pointer means none.
type nulls = *[disk.BatchRows]bool

// A storedColumn reads one column of the batch.
type storedColumn struct {
	number int
	width  int // of every value; 0: any
	null   [disk.BatchRows]bool
}

// loadWords loads the 8 bytes at each selected value as a big-endian number.
func (c *storedColumn) loadWords(f *frame, rows selection, out *[disk.BatchRows]int64) nulls {
	at, data := &f.batch.Columns[c.number], f.batch.Data
	starts, offset := at.Starts, at.Offset
	for _, i := range rows {
		out[i] = int64(binary.BigEndian.Uint64(data[starts[i]+offset:]))
	}
	return c.loadNulls(f, rows)
}

func (c *storedColumn) loadNulls(f *frame, rows selection) nulls {
	lengths := f.batch.Columns[c.number].Lengths
	if lengths == nil {
		return nil
	}
	found := int32(0)
	for _, i := range rows {
		c.null[i] = lengths[i] < 0
		found |= lengths[i]
		f.declined = f.declined || c.width > 0 && lengths[i] >= 0 && int(lengths[i]) != c.width
	}
	if found >= 0 {
		return nil
	}
	return &c.null
}

// An integerColumn decodes an integer, or the number in which a date is stored.
type integerColumn struct {
	storedColumn
	unsigned bool
	form     disk.Form
	out      numbers
}

func (c *integerColumn) eval(f *frame, rows selection) *numbers {
	out, unused := &c.out.values, uint(64-8*c.width)&63
	c.out.null = c.loadWords(f, rows, out)
	switch {
	case c.form == disk.FormRow:
		for _, i := range rows {
			out[i] = int64(bits.ReverseBytes64(uint64(out[i])) << unused)
		}
	case !c.unsigned:
		for _, i := range rows {
			out[i] = (out[i] ^ math.MinInt64) >> unused
		}
		return c.out.zeroNulls(rows)
	}
	for _, i := range rows {
		if c.unsigned {
			out[i] = int64(uint64(out[i]) >> unused)
		} else {
			out[i] >>= unused
		}
	}
	c.out.zeroNulls(rows)
	if c.unsigned && c.width == 8 {
		c.out.declineNegative(f, rows)
	}
	return &c.out
}

// A digitGroup is up to nine digits of a stored decimal.
type digitGroup struct {
	offset, bytes int
	factor        int64 // 10 to the number of digits
}

// digitGroups returns the layout of a stored DECIMAL: groups of nine digits, with the partial ones at the outer ends.
func digitGroups(precision, scale int) (groups []digitGroup) {
	const groupDigits = 9
	offset := 0
	add := func(digits int) {
		if digits > 0 {
			size := [...]int{0, 1, 1, 2, 2, 3, 3, 4, 4, 4}[digits]
			groups, offset = append(groups, digitGroup{offset, size, values.PowerOfTen(digits)}), offset+size
		}
	}
	add((precision - scale) % groupDigits)
	for range (precision-scale)/groupDigits + scale/groupDigits {
		add(groupDigits)
	}
	add(scale % groupDigits)
	return groups
}

// A decimalColumn decodes a DECIMAL into a scaled integer.
type decimalColumn struct {
	storedColumn
	groups []digitGroup
	out    numbers
}

func (c *decimalColumn) eval(f *frame, rows selection) *numbers {
	if c.width > 8 || len(c.groups) > 3 {
		return c.evalLong(f, rows)
	}
	var shifts [3]uint
	var masks [3]int64
	factors := [3]int64{1, 1, 1}
	for i, g := range c.groups {
		shifts[i], masks[i], factors[i] = uint(64-8*(g.offset+g.bytes)), 1<<(8*g.bytes)-1, g.factor
	}
	out := &c.out.values
	c.out.null = c.loadWords(f, rows, out)
	for _, i := range rows {
		sign := ^out[i] >> 63 // a negative number has all bits inverted; its first bit is 0
		word := out[i] ^ sign ^ math.MinInt64
		n := (word>>(shifts[0]&63)&masks[0]*factors[1]+word>>(shifts[1]&63)&masks[1])*factors[2] + word>>(shifts[2]&63)&masks[2]
		out[i] = n ^ sign - sign
	}
	return c.out.zeroNulls(rows)
}

// evalLong decodes a decimal that does not fit in one word, and whose value may exceed 64 bits.
func (c *decimalColumn) evalLong(f *frame, rows selection) *numbers {
	at, data := &f.batch.Columns[c.number], f.batch.Data
	c.out.null = c.loadNulls(f, rows)
	for _, i := range rows {
		if c.out.values[i] = 0; f.declined || c.out.null != nil && c.null[i] {
			continue
		}
		value := data[at.Starts[i]+at.Offset:]
		sign := int64(int8(^value[0])) >> 7
		n, first := uint64(0), uint32(1<<31)
		for _, g := range c.groups {
			digits := (binary.BigEndian.Uint32(value[g.offset:]) ^ uint32(sign) ^ first) >> (32 - 8*g.bytes)
			high, low := bits.Mul64(n, uint64(g.factor))
			n, first = low+uint64(digits), 0
			f.declined = f.declined || high != 0 || int64(low|n) < 0
		}
		c.out.values[i] = int64(n) ^ sign - sign
	}
	return &c.out
}

// Dates are compared as numbers of the form yyyymmddhhmmss, which is the storage format of DATETIME.
const (
	dayFactor   = 1_000_000
	monthFactor = 100 * dayFactor
	yearFactor  = 100 * monthFactor
)

func dateNumber(m *values.Temporal) int64 {
	return int64(m.Year)*yearFactor + int64(m.Month)*monthFactor + int64(m.Day)*dayFactor + int64(m.Hour*10_000+m.Minute*100+m.Second)
}

// A dateColumn decodes a DATE.
type dateColumn struct{ integerColumn }

func (c *dateColumn) eval(f *frame, rows selection) *numbers {
	out := c.integerColumn.eval(f, rows)
	for _, i := range rows {
		n := out.values[i]
		out.values[i] = n>>9*yearFactor + n>>5&15*monthFactor + n&31*dayFactor
	}
	return out
}

// A timestampColumn decodes a TIMESTAMP into the session's time zone.
type timestampColumn struct {
	integerColumn
	zone *time.Location
}

func (c *timestampColumn) eval(f *frame, rows selection) *numbers {
	out := c.integerColumn.eval(f, rows)
	for _, i := range rows {
		if seconds := out.values[i]; seconds != 0 {
			m := values.TemporalOf(time.Unix(seconds, 0).In(c.zone))
			out.values[i] = dateNumber(&m)
		}
	}
	return out
}

// fractionalNumber replaces dateNumber where fractional seconds matter.
func fractionalNumber(packedSeconds, micros int64) int64 { return packedSeconds<<20 + micros }

// A fractionalColumn decodes a DATETIME(n) or a TIMESTAMP(n).
type fractionalColumn struct {
	integerColumn
	bits   int            // of the fraction
	micros int64          // microseconds per unit of the fraction
	zone   *time.Location // nil: a DATETIME
}

func newFractionalColumn(e *eval.Column, zone *time.Location) *fractionalColumn {
	size := (e.Definition.Fraction() + 1) / 2
	c := &fractionalColumn{bits: 8 * size, micros: values.PowerOfTen(disk.FractionMax - 2*size)}
	if c.storedColumn, c.form = fixedColumn(e), disk.FormIndex; e.Definition.Type.IsTimestamp() {
		c.unsigned, c.zone = true, zone
	}
	return c
}

func (c *fractionalColumn) eval(f *frame, rows selection) *numbers {
	out := c.integerColumn.eval(f, rows)
	for _, i := range rows {
		seconds := out.values[i] >> c.bits
		if c.zone != nil && seconds != 0 {
			m := values.TemporalOf(time.Unix(seconds, 0).In(c.zone))
			seconds = m.PackedSeconds()
		}
		out.values[i] = fractionalNumber(seconds, out.values[i]&(1<<c.bits-1)*c.micros)
	}
	return out
}

// A doubleColumn decodes a FLOAT or a DOUBLE, which every engine stores little-endian.
type doubleColumn struct {
	storedColumn
	words [disk.BatchRows]int64
	out   doubles
}

func (c *doubleColumn) eval(f *frame, rows selection) *doubles {
	c.out.null = c.loadWords(f, rows, &c.words)
	for _, i := range rows {
		word := bits.ReverseBytes64(uint64(c.words[i]))
		if c.width == 4 {
			c.out.values[i] = float64(math.Float32frombits(uint32(word)))
		} else {
			c.out.values[i] = math.Float64frombits(word)
		}
	}
	return c.out.finish(f, rows)
}

// A text is a string operand: a column, or a constant if column is nil.
type text struct {
	column   *disk.Column
	number   int
	form     disk.Form
	constant []byte
	part     *substring // of the column's value; nil: all of it
}

// A substring is counted in the characters of a collation.
type substring struct {
	skip, length int
	collation    uint16
}

// The method `at` returns the string in a row, or nil for NULL.
func (t *text) at(b *disk.Batch, row uint8) []byte {
	if t.column == nil {
		return t.constant
	}
	value := t.decode(b.Columns[t.number].Value(b.Data, row))
	if p := t.part; p != nil && len(value) > 0 {
		value = value[len(values.Prefix(value, p.skip, p.collation)):]
		value = value[:len(values.Prefix(value, p.length, p.collation))]
	}
	return value
}

func (t *text) decode(value []byte) []byte {
	switch {
	case value == nil:
	case t.column.Type == disk.TypeString:
		return t.column.TrimPadding(value)
	case t.column.Type == disk.TypeEnum:
		if n := t.form.Uint(value); n > 0 && n <= uint64(len(t.column.Values)) && len(t.column.Values[n-1]) > 0 {
			return t.column.Values[n-1]
		}
		return value[:0]
	}
	return value
}
