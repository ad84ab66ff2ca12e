package values

import (
	"fmt"
	"math"
	"strconv"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

func storeTemporal(dst []byte, v *Value, t *Type, c *disk.Column, form disk.Form, o StoreOptions) ([]byte, StoreWarning) {
	width, signs := c.ValueBytes(), form == disk.FormIndex
	if v.Kind == Time && c.Type != disk.TypeTime && (t.Name != "" || t.Textual || c.Type == disk.TypeTimestamp) { // a function's TIME is never a date, but the text of other TIMEs may parse as one
		text := OfString(v.Text(nil))
		v = &text
	} else if v.Kind == String && t.Column == disk.TypeTime && t.Name == "" && !t.Textual && (c.Type == disk.TypeDate || c.Type == disk.TypeDateTime) {
		m, _, _ := v.ToTime()
		span := OfTime(&m)
		v = &span
	}
	if t.Column == disk.TypeBit {
		number := OfUint(v.Uint())
		v = &number
	} else if v.Kind == DecimalKind && c.Type != disk.TypeTime { // a half rounds to even, as for a DOUBLE
		number := OfDouble(v.Double())
		v = &number
	}
	switch c.Type {
	case disk.TypeTime:
		m, problem := toTime(v, t)
		n := m.TimeNumber()
		if m.Negative {
			n = -n
		}
		return form.AppendInt(dst, n, width, true), problem
	case disk.TypeDate:
		m, problem := toDate(v, t, o.dateRules(v))
		return form.AppendInt(dst, int64(m.Year<<yearShift|m.Month<<monthShift|m.Day), width, signs), problem
	case disk.TypeDateTime:
		m, problem := toDateTime(v, t, o.dateRules(v), errno.WarnDataOutOfRange)
		return form.AppendInt(dst, m.DateNumber()*1e6+m.TimeNumber(), width, signs), problem
	}
	m, problem := toDateTime(v, t, o.DateMode&NoZeroDate|NoZeroParts, errno.WarnDataTruncated)
	seconds := int64(0)
	if m.Month > 0 {
		var gap bool
		if seconds, gap = o.instantOf(&m); seconds <= 0 || seconds > math.MaxInt32 {
			seconds, problem = 0, temporalWarning(errno.WarnDataOutOfRange, "datetime", v, t)
		} else if gap {
			problem = temporalWarning(errno.WarnInvalidTimestamp, "datetime", v, t)
		}
	}
	return form.AppendInt(dst, seconds, width, false), problem
}

// dateRules returns the rules for storing v in a DATE or DATETIME. In MySQL 8, NO_ZERO_IN_DATE alone accepts a time on the
// zero date, if the value is already a DATETIME.
func (o *StoreOptions) dateRules(v *Value) DateMode {
	if o.DateMode&(NoZeroDate|NoZeroParts) == NoZeroParts && v.Kind == DateTime && o.Personality.RoundsFractions() {
		if m := v.AsTemporal(); !m.HasDate() {
			return AllowZeroParts
		}
	}
	return o.DateMode | AllowZeroParts
}

func temporalWarning(code errno.Code, what string, v *Value, t *Type) StoreWarning {
	text := AppendText(nil, v, t)
	if v.Kind == DecimalKind || v.Kind == Double {
		x := v.Double()
		text = fmt.Appendf(nil, "%g", x)
		if !v.outOfDateRange() {
			text = strconv.AppendInt(nil, int64(math.RoundToEven(x)), 10)
		}
	}
	return StoreWarning{Code: code, TypeName: what, Text: Printable(text), temporal: true}
}

// HasValidHour reports whether the hour of a DATETIME is below 24. A DATETIME that was converted from a TIME may have a
// larger hour.
func (v *Value) HasValidHour() bool {
	m := v.AsTemporal()
	return v.Kind != DateTime || m.Hour < hoursPerDay
}

const hoursPerDay = 24

const dateNumberMax = 99991231235959

// outOfDateRange reports whether a DOUBLE or DECIMAL is negative or too large to be a date.
func (v *Value) outOfDateRange() bool {
	if v.Kind != Double && v.Kind != DecimalKind {
		return false
	}
	x := v.Double()
	return x < 0 || x > dateNumberMax
}

func toDateTime(v *Value, t *Type, rules DateMode, cut errno.Code) (m Temporal, problem StoreWarning) {
	m, kind, flaw := v.ToDateTime(rules)
	if kind == DateTime && m.Hour >= hoursPerDay { // converted from a TIME
		return Temporal{}, temporalWarning(errno.WarnDataTruncated, "datetime", v, t)
	}
	if kind != Date && kind != DateTime || flaw != TimeOK {
		if v.outOfDateRange() {
			cut = errno.WarnDataOutOfRange
		} else if v.Kind == Time {
			cut = errno.WarnDataTruncated
		}
		problem = temporalWarning(cut, "datetime", v, t)
	}
	return m, problem
}

func toDate(v *Value, t *Type, rules DateMode) (m Temporal, problem StoreWarning) {
	m, kind, flaw := v.ToDateTime(rules)
	switch {
	case kind != Date && kind != DateTime:
		code := errno.WarnDataTruncated
		if v.Kind != String && v.Kind != Time && !v.outOfDateRange() {
			code = errno.WarnDataOutOfRange
		}
		return m, temporalWarning(code, "date", v, t)
	case flaw != TimeOK:
		problem = temporalWarning(errno.WarnDataTruncated, "date", v, t)
	case m.HasTime():
		problem = temporalWarning(errno.WarnDataTruncated, "date", v, t)
		problem.Note = true
	}
	return m.DateOnly(), problem
}

func toTime(v *Value, t *Type) (m Temporal, problem StoreWarning) {
	if v.Kind == Date && t.Name == "" && !t.Merged { // a computed date: its days count as hours
		if m = v.AsTemporal(); m.Month == 0 {
			m.Hour = m.Day * 24
		}
		m.Year, m.Month, m.Day = 0, 0, 0
		return m, problem
	}
	m, kind, flaw := v.ToTime()
	switch {
	case kind == Null:
		code := errno.WarnDataTruncated
		if v.Kind != String && v.Kind != Date {
			code = errno.WarnDataOutOfRange
		}
		return Temporal{}, temporalWarning(code, "time", v, t)
	case kind == DateTime && v.Kind != String && !v.IsTemporal() && (m.Month == 0 || m.Day == 0): // a large number, not a date
		return Temporal{Hour: hoursMax, Minute: 59, Second: 59}, temporalWarning(errno.WarnDataOutOfRange, "time", v, t)
	case flaw == TimeOutOfRange:
		problem = temporalWarning(errno.WarnDataOutOfRange, "time", v, t)
	case flaw == TimeTruncated:
		problem = temporalWarning(errno.WarnDataTruncated, "time", v, t)
	}
	if kind == Time {
		m.FoldDays()
	}
	m.Year, m.Month, m.Day = 0, 0, 0
	return m, problem
}

// RestoreTemporal converts a string back to a date or time, if its type is temporal. Some functions, such as
// COALESCE and ADDTIME, return dates and times as strings. Other values stay as they are.
func RestoreTemporal(v Value, t *Type) Value {
	if v.Kind != String || !t.IsTemporal() {
		return v
	}
	var m Temporal
	var kind Kind
	if t.HasDate() {
		m, kind, _ = v.ToDateTime(AllowZeroParts | AllowInvalid)
	} else {
		m, kind, _ = v.ToTime()
	}
	if kind == Null {
		return v
	}
	if kind == Date {
		kind = t.TemporalKind()
	}
	if m.Micros != 0 && kind != Date {
		return OfFractional(kind, m, disk.FractionMax)
	}
	return OfTemporal(kind, &m)
}

// IsDate reports whether the value can be parsed as a date, even an invalid one.
func (v *Value) IsDate() bool {
	_, kind, _ := v.ToDateTime(AllowZeroParts | AllowInvalid)
	return kind == Date || kind == DateTime
}

// ToDateTime converts the value to a date with or without a time. kind is Date or DateTime on success.
func (v *Value) ToDateTime(rules DateMode) (m Temporal, kind Kind, flaw TimeWarning) {
	switch v.Kind {
	case Null:
		return m, Null, TimeOK
	case String:
		if v.isJSON {
			if x := v.jsonScalar(); x.IsTemporal() {
				return x.ToDateTime(rules)
			}
		}
		if v.detail == hasTimeSuffix {
			m, kind, flaw = ParseDateTime(beforeTimeSuffix(v.text), rules)
			return m, kind, max(flaw, TimeTruncated)
		}
		if v.detail == hasBadOffset {
			return m, badDate, TimeTruncated
		}
		return ParseDateTime(v.text, rules)
	case Date, DateTime:
		m = v.AsTemporal()
		if !m.Valid(rules) {
			return Temporal{}, badDate, TimeTruncated
		}
		return m, v.Kind, TimeOK
	case Time:
		return m, badDate, TimeTruncated
	case Double:
		if x := v.Double(); x < 0 || x > 99991231235959 {
			return m, badDate, TimeTruncated
		}
	}
	return DateTimeOfNumber(v.Int(), rules)
}

// ToTime converts the value to a time of day or a duration. kind is Time, DateTime if it includes a date, or Null on
// failure.
func (v *Value) ToTime() (m Temporal, kind Kind, flaw TimeWarning) {
	switch v.Kind {
	case Null:
		return m, Null, TimeOK
	case String:
		if v.isJSON {
			return v.jsonToTime()
		}
		if v.detail == hasTimeSuffix {
			m, kind, flaw = ParseTime(beforeTimeSuffix(v.text))
			return m, kind, max(flaw, TimeTruncated)
		}
		if v.detail == hasBadOffset {
			return m, Null, TimeTruncated
		}
		return ParseTime(v.text)
	case Date: // MySQL parses the date's text as a time
		var text [16]byte
		m = v.AsTemporal()
		return ParseTime(m.AppendDate(text[:0]))
	case DateTime, Time:
		m = v.AsTemporal()
		return m, v.Kind, TimeOK
	case Double, DecimalKind:
		return TimeOfNumber(int64(max(min(v.Double(), 1e18), -1e18)))
	case Uint:
		return TimeOfNumber(int64(min(v.bits, math.MaxInt64)))
	}
	return TimeOfNumber(v.Int())
}

// Unix returns the seconds since 1970, interpreting the value in zone. The result `gap` reports that the time falls in
// the interval skipped at the start of daylight saving time.
func (m *Temporal) Unix(zone *time.Location) (seconds int64, gap bool) {
	t := time.Date(m.Year, time.Month(m.Month), m.Day, m.Hour, m.Minute, m.Second, 0, zone)
	_, offset := t.Zone()
	ahead := t.Unix() + int64(offset) - time.Date(m.Year, time.Month(m.Month), m.Day, m.Hour, m.Minute, m.Second, 0, time.UTC).Unix()
	if ahead == 0 {
		return firstOccurrence(t).Unix(), false
	}
	start, end := t.ZoneBounds() // one of them is the first moment after the gap
	if ahead < 0 {
		return end.Unix(), true
	}
	return start.Unix(), true
}
