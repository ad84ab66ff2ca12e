package disk

import "time"

// appendTime formats dates and times as MySQL does. A TIMESTAMP is in UTC.
func (c *Column) appendTime(dst, value []byte, form Form) []byte {
	switch c.Type {
	case TypeDate, TypeOldDate:
		n := int(decodeNonNegative(form, value))
		if c.Type == TypeOldDate {
			return appendDate(dst, n/10000, n/100%100, n%100)
		}
		return appendDate(dst, n>>yearOffsetInDate, n>>monthOffsetInDate&monthsMask, n&daysOfMonthMask)
	case TypeTime:
		n := int(form.Int(value))
		if n < 0 {
			dst, n = append(dst, '-'), -n
		}
		return appendClock(dst, n/hoursOfTimeFactor, n/minutesOfTimeFactor%100, n%100)
	case TypeDateTime:
		n := decodeNonNegative(form, value)
		day, clock := int(n/dateOfDateTimeFactor), int(n%dateOfDateTimeFactor)
		dst = append(appendDate(dst, day/10000, day/100%100, day%100), ' ')
		return appendClock(dst, clock/10000, clock/100%100, clock%100)
	case TypeTimestamp:
		return appendTimestamp(dst, int64(form.Uint(value)))
	}
	return c.appendFractional(dst, value)
}

// decodeNonNegative decodes a number that InnoDB stores as signed although it is never negative.
func decodeNonNegative(form Form, value []byte) int64 {
	if form == FormIndex {
		return form.Int(value)
	}
	return int64(form.Uint(value))
}

func appendDate(dst []byte, year, month, day int) []byte {
	dst = append(appendDigits(dst, year, 4), '-')
	dst = append(appendDigits(dst, month, 2), '-')
	return appendDigits(dst, day, 2)
}

func appendClock(dst []byte, hour, minute, second int) []byte {
	dst = append(appendDigits(dst, hour, 2), ':')
	dst = append(appendDigits(dst, minute, 2), ':')
	return appendDigits(dst, second, 2)
}

func appendTimestamp(dst []byte, seconds int64) []byte {
	if seconds == 0 {
		return append(dst, "0000-00-00 00:00:00"...)
	}
	return time.Unix(seconds, 0).UTC().AppendFormat(dst, time.DateTime)
}

// appendFractional formats the three types with fractional seconds of MySQL 5.6, which are big-endian in every
// engine.
func (c *Column) appendFractional(dst, value []byte) []byte {
	n := FormIndex.Uint(value)
	fraction := 0
	switch c.Type {
	case TypeTimestamp2:
		fraction = len(value) - 4
		dst = appendTimestamp(dst, int64(n>>(8*fraction)))
	case TypeDateTime2:
		fraction = len(value) - 5
		whole := n>>(8*fraction) ^ 1<<39
		months := int(whole >> 22)
		dst = append(appendDate(dst, months/13, months%13, int(whole>>17)&31), ' ')
		dst = appendClock(dst, int(whole>>12)&31, int(whole>>6)&63, int(whole)&63)
	case TypeTime2:
		fraction = len(value) - 3
		signed := int64(n) - 1<<(8*len(value)-1)
		if signed < 0 {
			dst, signed = append(dst, '-'), -signed
		}
		n = uint64(signed)
		whole := int(n >> (8 * fraction))
		dst = appendClock(dst, whole>>12&1023, whole>>6&63, whole&63)
	}
	if fraction <= 0 {
		return dst
	}
	digits := 2 * fraction
	dst = appendDigits(append(dst, '.'), int(n&(1<<(8*fraction)-1)), digits)
	if c.Fraction()%2 == 1 { // each byte holds two digits
		dst = dst[:len(dst)-1]
	}
	return dst
}
