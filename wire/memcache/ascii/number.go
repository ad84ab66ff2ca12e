package ascii

import "math"

// The old dialect parses numbers with memcached's wrappers of C's strtoul family, such as safe_strtoul. They accept
// leading white space, a sign and digits, followed by white space, a NUL or the end. All numbers are parsed as 64 bits,
// and 32-bit numbers are then truncated without a check. A negative unsigned number becomes its two's complement. It is
// rejected only if the result has the top bit set and the text has a '-'. In the old dialect the '-' may be anywhere in
// the text; in the new one it must precede the digits.
//
// The new dialect accepts only digits, and a leading '-' for signed numbers. It allows at most 11 bytes for a 32-bit
// number and 22 for a 64-bit number, and checks the range. An empty string of digits is 0.

const (
	strictLen32 = 11 // MCMC_TOKTO32_MAX
	strictLen64 = 22 // MCMC_TOKTO64_MAX
)

func isSpace(c byte) bool { return c == ' ' || c-'\t' < 5 }

// scan parses b as strtoull does, and returns the magnitude and the sign. ok is false if there are no digits, the
// number exceeds 64 bits, or it is not followed by white space, a NUL or the end.
func scan(b []byte) (v uint64, negative, ok bool) {
	i := 0
	for i < len(b) && isSpace(b[i]) {
		i++
	}
	if i < len(b) && (b[i] == '-' || b[i] == '+') {
		negative = b[i] == '-'
		i++
	}
	first := i
	for ; i < len(b); i++ {
		d := uint64(b[i] - '0')
		if d > 9 {
			break
		}
		if v > (math.MaxUint64-d)/10 {
			return 0, negative, false
		}
		v = v*10 + d
	}
	if i == first {
		return 0, negative, false
	}
	return v, negative, i == len(b) || isSpace(b[i]) || b[i] == 0
}

// plain is the fast path for a short run of digits, by far the most common case.
func plain(b []byte) (v uint64, ok bool) {
	if len(b) == 0 || len(b) > 9 {
		return 0, false
	}
	for _, c := range b {
		d := c - '0'
		if d > 9 {
			return 0, false
		}
		v = v*10 + uint64(d)
	}
	return v, true
}

func hasMinus(b []byte) bool {
	for _, c := range b {
		if c == 0 {
			return false
		}
		if c == '-' {
			return true
		}
	}
	return false
}

// Strtoull is memcached's safe_strtoull, which both dialects use for the
// numbers in values.
func (d Dialect) Strtoull(b []byte) (uint64, bool) {
	if v, ok := plain(b); ok {
		return v, true
	}
	v, negative, ok := scan(b)
	if !ok {
		return 0, false
	}
	if negative {
		v = -v
	}
	if int64(v) < 0 && (negative || d == Old && hasMinus(b)) {
		return 0, false
	}
	return v, true
}

// Strtoul is memcached's safe_strtoul: 64 bits truncated to 32. Both dialects
// use it for the flags of a set.
func (d Dialect) Strtoul(b []byte) (uint32, bool) {
	v, ok := d.Strtoull(b)
	return uint32(v), ok
}

// Strtoll is memcached's safe_strtoll.
func Strtoll(b []byte) (int64, bool) {
	if v, ok := plain(b); ok {
		return int64(v), true
	}
	v, negative, ok := scan(b)
	switch {
	case !ok:
		return 0, false
	case negative && v <= -math.MinInt64:
		return -int64(v), true
	case !negative && v <= math.MaxInt64:
		return int64(v), true
	}
	return 0, false
}

// Strtol is memcached's safe_strtol: 64 bits truncated to 32. Both dialects use
// it for the exptime of a set.
func Strtol(b []byte) (int32, bool) {
	v, ok := Strtoll(b)
	return int32(v), ok
}

func digits(b []byte, limit uint64) (v uint64, ok bool) {
	for _, c := range b {
		d := uint64(c - '0')
		if d > 9 || v > (limit-d)/10 {
			return 0, false
		}
		v = v*10 + d
	}
	return v, true
}

// Uint64 parses an unsigned 64-bit number in the new dialect.
func Uint64(b []byte) (uint64, bool) {
	if len(b) > strictLen64 {
		return 0, false
	}
	return digits(b, math.MaxUint64)
}

// Uint32 parses an unsigned 32-bit number in the new dialect.
func Uint32(b []byte) (uint32, bool) {
	if len(b) > strictLen32 {
		return 0, false
	}
	v, ok := digits(b, math.MaxUint32)
	return uint32(v), ok
}

// Int64 parses a signed 64-bit number in the new dialect.
func Int64(b []byte) (int64, bool) {
	if len(b) > strictLen64 {
		return 0, false
	}
	return signed(b, math.MaxInt64)
}

// Int32 parses a signed 32-bit number in the new dialect.
func Int32(b []byte) (int32, bool) {
	if len(b) > strictLen32 {
		return 0, false
	}
	v, ok := signed(b, math.MaxInt32)
	return int32(v), ok
}

func signed(b []byte, limit uint64) (int64, bool) {
	if len(b) > 0 && b[0] == '-' {
		v, ok := digits(b[1:], limit+1)
		return -int64(v), ok
	}
	v, ok := digits(b, limit)
	return int64(v), ok
}

// Uint64 reads an unsigned number as the dialect does.
func (d Dialect) Uint64(b []byte) (uint64, bool) {
	if d == Old {
		return d.Strtoull(b)
	}
	return Uint64(b)
}

// Uint32 reads an unsigned number as the dialect does.
func (d Dialect) Uint32(b []byte) (uint32, bool) {
	if d == Old {
		return d.Strtoul(b)
	}
	return Uint32(b)
}

// Int32 reads a signed number as the dialect does.
func (d Dialect) Int32(b []byte) (int32, bool) {
	if d == Old {
		return Strtol(b)
	}
	return Int32(b)
}

// Int64 reads a signed number as the dialect does.
func (d Dialect) Int64(b []byte) (int64, bool) {
	if d == Old {
		return Strtoll(b)
	}
	return Int64(b)
}
