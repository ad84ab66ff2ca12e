package values

import (
	"bytes"
	"math"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// MySQL 5.5 computes microseconds in some functions, but drops them when it compares, groups or stores a value. The
// types of MySQL 5.6 keep them. A Value of such a type carries its number of digits, and follows 5.7's rules; all
// other values follow 5.5's.

const microsPerSecond = 1000000

// microsPerDigit is the value of the last digit, indexed by the number of fractional digits.
var microsPerDigit = [disk.FractionMax + 1]int{1e6, 1e5, 1e4, 1e3, 100, 10, 1}

// SetFraction makes the type DATETIME(digits), TIMESTAMP(digits) or TIME(digits). The parameter `digits` must be at
// least 1.
func (t *Type) SetFraction(column disk.Type, digits uint8) {
	c := disk.Column{Type: column}
	c.SetFraction(int(digits))
	*t = Type{Name: t.Name, Nullable: t.Nullable, Column: column, Length: uint32(c.Length), Decimals: digits, Fraction: digits,
		Collation: collation.Binary, Coercibility: CoercibilityNumeric}
}

// TemporalKind returns the Kind of the values of a temporal type.
func (t *Type) TemporalKind() Kind {
	switch t.Column {
	case disk.TypeTime:
		return Time
	case disk.TypeDate:
		return Date
	}
	return DateTime
}

// Fraction returns the number of digits that WithFraction has set, or 0.
func (v *Value) Fraction() uint8 { return v.fraction }

// WithFraction sets the number of fractional digits of a DateTime or Time. Further digits are not shown, and
// are rounded when the value is stored.
func (v Value) WithFraction(digits uint8) Value {
	v.fraction = digits
	return v
}

// OfFractional returns a DateTime or Time that is rounded to the given number of fractional digits.
func OfFractional(kind Kind, m Temporal, digits uint8) Value {
	m.Round(kind, int(digits))
	return OfTemporal(kind, &m).WithFraction(digits)
}

// OfClock returns the wall-clock time of t, truncated to the given number of fractional digits.
func OfClock(t time.Time, kind Kind, digits uint8) Value {
	m := TemporalOf(t)
	m.Micros = t.Nanosecond() / 1000 / microsPerDigit[digits] * microsPerDigit[digits]
	if kind == Time {
		m.Year, m.Month, m.Day = 0, 0, 0
	}
	return OfTemporal(kind, &m).WithFraction(digits)
}

// RoundToSeconds rounds a value that has fractional digits, and returns any other value unchanged.
func (v *Value) RoundToSeconds() Value {
	if v.fraction == 0 {
		return *v
	}
	return v.Rounded(0)
}

// Rounded rounds a DateTime or Time to the given number of fractional digits. A TIMESTAMP in an hour that repeats at
// the end of DST stays in the same occurrence of that hour.
func (v *Value) Rounded(digits uint8) Value {
	rounded := OfFractional(v.Kind, v.AsTemporal(), digits)
	if v.Kind == DateTime {
		rounded.detail = v.detail
	}
	return rounded
}

// Round rounds half away from zero. Micros may be a whole second. If there is no next second, because the date is the
// maximum or has zero parts, Round truncates instead and returns false.
func (m *Temporal) Round(kind Kind, digits int) (ok bool) {
	unit := microsPerDigit[digits]
	if m.Micros = (m.Micros + unit/2) / unit * unit; m.Micros < microsPerSecond {
		m.Negative = m.Negative && (m.HasTime() || m.HasDate())
		return true
	}
	next := m.TimeMicros()
	if kind == Time {
		m.SetTimeMicros(next)
		m.ClampTime()
		return true
	}
	if next >= SecondsPerDay*microsPerSecond {
		if m.Month == 0 || m.Day == 0 || m.DayNumber() < dayNumberMin || m.DayNumber() >= dayNumberMax {
			m.Micros = microsPerSecond - unit
			return false
		}
		m.SetDays(m.DayNumber() + 1)
		next = 0
	}
	m.SetTimeMicros(next)
	return true
}

func (v *Value) appendFractional(dst []byte) []byte {
	m := v.AsTemporal()
	micros := m.Micros
	m.Micros = 0
	return appendDigits(append(m.AppendText(dst, v.Kind), '.'), micros/microsPerDigit[v.fraction], int(v.fraction))
}

// splitFraction splits off the digits that MySQL 5.5's conversions cannot read: the fraction of a number, or a string's
// digits after the sixth, which only affect rounding. It returns the remaining value and the microseconds to add to it.
func (v *Value) splitFraction() (rest Value, micros int, negative bool) {
	switch v.Kind {
	case Double, DecimalKind:
		d := v.Decimal()
		var buffer [96]byte
		whole, digits, _ := bytes.Cut(d.AppendText(buffer[:0]), []byte{'.'})
		n, unsigned, lost := ParseInt(whole)
		if lost || unsigned && n > math.MaxInt64 {
			break
		}
		for i := range disk.FractionMax {
			if micros *= 10; i < len(digits) {
				micros += int(digits[i] - '0')
			}
		}
		if len(digits) > disk.FractionMax && digits[disk.FractionMax] >= '5' {
			micros++
		}
		return OfInt(int64(n)), micros, d.Negative
	case String:
		text := TrimSpaces(v.text, latin1)
		start := len(text)
		for start > 0 && isDigit(text[start-1]) {
			start--
		}
		if end := start + disk.FractionMax; len(text) > end && start > 0 && text[start-1] == '.' && v.detail != hasTimeSuffix && v.detail != hasBadOffset {
			if text[end] >= '5' {
				micros = 1
			}
			return OfString(text[:end]), micros, false
		}
	}
	return *v, 0, false
}

// OnDateOf converts a TIME(n) to a date as MySQL 5.7 does: the value is taken as the time since the beginning of today.
func (m Temporal) OnDateOf(now time.Time) Temporal {
	const microsPerDay = SecondsPerDay * microsPerSecond
	micros := m.TimeMicros()
	if m.Negative {
		micros = -micros
	}
	m = TemporalOf(now)
	micros += int64(m.DayNumber()) * microsPerDay
	m.SetDays(int(micros / microsPerDay))
	m.SetTimeMicros(micros % microsPerDay)
	return m
}

// ToFractionalDateTime is ToDateTime by MySQL 5.7's rules: numbers keep their fraction, and a seventh digit is used for
// rounding.
func (v *Value) ToFractionalDateTime(rules DateMode) (m Temporal, kind Kind, flaw TimeWarning) {
	rest, micros, negative := v.splitFraction()
	if negative {
		return m, badDate, TimeTruncated
	}
	if m, kind, flaw = rest.ToDateTime(rules); kind == DateTime {
		m.Micros += micros
		m.Round(kind, disk.FractionMax)
	}
	return m, kind, flaw
}

// ToFractionalTime is ToTime by MySQL 5.7's rules. The result has no date, and is zero unless ok.
func (v *Value) ToFractionalTime() (m Temporal, flaw TimeWarning, ok bool) {
	if v.Kind == Date {
		return m, TimeOK, true
	}
	rest, micros, negative := v.splitFraction()
	m, kind, flaw := rest.ToTime()
	switch kind {
	case Null:
		return Temporal{}, flaw, false
	case Time:
		m.FoldDays()
	}
	m.Year, m.Month, m.Day, m.Negative = 0, 0, 0, m.Negative || negative
	if flaw != TimeOutOfRange {
		m.Micros += micros
		m.Round(Time, disk.FractionMax)
		if clamped, _ := m.ClampTime(); clamped != TimeOK {
			flaw = clamped
		}
	}
	return m, flaw, true
}

// The storage format is big-endian in every engine: the whole seconds, and then one byte for every two digits. A
// TIMESTAMP counts seconds since 1970. DATETIME and TIME pack their parts into bit fields and invert the sign bit.

// PackedSeconds returns the bit fields of the storage format: 13 × year + month, day, hour, minute, second.
func (m *Temporal) PackedSeconds() int64 {
	return int64(m.Year*monthsYear+m.Month)<<22 | int64(m.Day)<<17 | int64(m.Hour)<<12 | int64(m.Minute)<<6 | int64(m.Second)
}

func (m *Temporal) setPackedSeconds(n int64, kind Kind) {
	m.Hour, m.Minute, m.Second = int(n>>12&1023), int(n>>6&63), int(n&63)
	if kind != Time {
		months := int(n >> 22)
		m.Year, m.Month, m.Day, m.Hour = months/monthsYear, months%monthsYear, int(n>>17&31), m.Hour&31
	}
}

func decodeFractional(c *disk.Column, value []byte, zone *time.Location) Value {
	var m Temporal
	digits, kind := c.Fraction(), DateTime
	size := (digits + 1) / 2
	n := disk.FormIndex.Int(value)
	switch c.Type {
	case disk.TypeTimestamp2:
		if n = int64(disk.FormIndex.Uint(value)); n>>(8*size) != 0 {
			return ofInstant(n>>(8*size), storedMicros(n, size), zone).WithFraction(uint8(digits))
		}
	case disk.TypeTime2:
		kind, m.Negative, n = Time, n < 0, max(n, -n)
		fallthrough
	default:
		m.setPackedSeconds(n>>(8*size), kind)
	}
	m.Micros = storedMicros(n, size)
	return OfTemporal(kind, &m).WithFraction(uint8(digits))
}

// storedMicros returns the microseconds in the last `size` bytes of a stored value.
func storedMicros(n int64, size int) int {
	return int(n&(1<<(8*size)-1)) * microsPerDigit[2*size] % microsPerSecond
}

// appendStoredFraction appends the storage format of a column's value. A negative TIME has both parts negative.
func appendStoredFraction(dst []byte, c *disk.Column, seconds int64, micros int) []byte {
	size := (c.Fraction() + 1) / 2
	return disk.FormIndex.AppendInt(dst, seconds<<(8*size)+int64(micros/microsPerDigit[2*size]), c.ValueBytes(), c.Type != disk.TypeTimestamp2)
}

func storeFractional(dst []byte, v *Value, t *Type, c *disk.Column, o StoreOptions) ([]byte, StoreWarning) {
	if c.Fraction() == 0 && v.fraction == 0 { // such a value is also compared without its fraction
		whole := *c
		whole.Type = c.Type.WholeSeconds()
		var buffer [8]byte
		stored, problem := storeTemporal(buffer[:0], v, t, &whole, disk.FormRow, o)
		if c.Type == disk.TypeTimestamp2 {
			return appendStoredFraction(dst, c, int64(disk.FormRow.Uint(stored)), 0), problem
		}
		kept := decodeTemporalColumn(&whole, disk.FormRow, stored, o.Zone)
		return appendPacked(dst, c, kept.AsTemporal()), problem
	}
	if c.Type == disk.TypeTime2 {
		return storeFractionalTime(dst, v, t, c)
	}
	rules := o.dateRules(v)
	if c.Type == disk.TypeTimestamp2 {
		rules = o.DateMode&NoZeroDate | NoZeroParts
	}
	var problem StoreWarning
	m, kind, flaw := v.ToFractionalDateTime(rules)
	switch {
	case flaw == TimeOutOfRange, kind != Date && kind != DateTime && flaw == TimeOK:
		problem = temporalWarning(errno.WarnDataOutOfRange, "datetime", v, t)
	case flaw != TimeOK:
		problem = temporalWarning(errno.WarnDataTruncated, "datetime", v, t)
	}
	if !m.Round(DateTime, c.Fraction()) || !m.inRange() || m.Negative {
		m, problem = Temporal{}, temporalWarning(errno.WarnDataOutOfRange, "datetime", v, t)
	}
	if c.Type == disk.TypeDateTime2 {
		return appendPacked(dst, c, m), problem
	}
	if m.Month == 0 {
		return appendStoredFraction(dst, c, 0, 0), problem
	}
	seconds, gap := o.instantOf(&m)
	if seconds <= 0 || seconds > math.MaxInt32 {
		return appendStoredFraction(dst, c, 0, 0), temporalWarning(errno.WarnDataOutOfRange, "datetime", v, t)
	}
	if gap {
		problem = temporalWarning(errno.WarnInvalidTimestamp, "datetime", v, t)
	}
	return appendStoredFraction(dst, c, seconds, m.Micros), problem
}

func storeFractionalTime(dst []byte, v *Value, t *Type, c *disk.Column) (value []byte, problem StoreWarning) {
	m, flaw, ok := v.ToFractionalTime()
	switch {
	case flaw == TimeOutOfRange, !ok && v.Kind != String:
		problem = temporalWarning(errno.WarnDataOutOfRange, "time", v, t)
	case flaw != TimeOK, !ok:
		problem = temporalWarning(errno.WarnDataTruncated, "time", v, t)
	}
	m.Round(Time, c.Fraction())
	return appendPacked(dst, c, m), problem
}

func appendPacked(dst []byte, c *disk.Column, m Temporal) []byte {
	if m.Negative {
		return appendStoredFraction(dst, c, -m.PackedSeconds(), -m.Micros)
	}
	return appendStoredFraction(dst, c, m.PackedSeconds(), m.Micros)
}

// AppendNow appends CURRENT_TIMESTAMP as a TIMESTAMP or DATETIME column stores it. The time `now` is in the session's
// time zone.
func AppendNow(dst []byte, c *disk.Column, form disk.Form, now time.Time) []byte {
	if c.Type == disk.TypeTimestamp {
		return form.AppendInt(dst, now.Unix(), c.ValueBytes(), false)
	}
	v := OfClock(now, DateTime, uint8(c.Fraction()))
	switch m := v.AsTemporal(); c.Type {
	case disk.TypeTimestamp2:
		return appendStoredFraction(dst, c, now.Unix(), m.Micros)
	case disk.TypeDateTime2:
		return appendPacked(dst, c, m)
	default:
		return form.AppendInt(dst, m.DateNumber()*1e6+m.TimeNumber(), c.ValueBytes(), form == disk.FormIndex)
	}
}

// forOlderColumn converts a fractional time or a JSON document for a column of one of MySQL 5.5's types.
func (v *Value) forOlderColumn(c *disk.Column) Value {
	switch {
	case c.Type.IsString() || c.Type == disk.TypeEnum || c.Type == disk.TypeSet:
		return *v
	case v.isJSON:
		x := v.jsonScalar()
		if x.fraction > 0 {
			return x.forOlderColumn(c)
		}
		return x
	case c.Type == disk.TypeDate:
		return v.WithFraction(0)
	case c.Type == disk.TypeDecimal || c.Type == disk.TypeFloat || c.Type == disk.TypeDouble:
		d := v.Decimal()
		return OfDecimal(&d)
	case isTemporalType(c.Type):
		return v.RoundToSeconds()
	}
	return v.AsInteger()
}
