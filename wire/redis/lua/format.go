package lua

import (
	"bytes"
	"math"
	"slices"
	"strconv"
	"strings"
)

// directive is one conversion of string.format, which follows C's printf.
type directive struct {
	left, plus, space, alternate, zero bool // the flags "-+ #0"
	width                              int
	precision                          int // -1 if there is none
	verb                               byte
}

func stringFormat(s *State) int {
	format, text := s.CheckBytes(1), s.Buffer()
	for arg := 1; ; {
		i := bytes.IndexByte(format, '%')
		if i < 0 {
			return s.Return(s.Finish(append(text, format...)))
		}
		text, format = append(text, format[:i]...), format[i+1:]
		if len(format) > 0 && format[0] == '%' {
			text, format = append(text, '%'), format[1:]
			continue
		}
		if arg++; arg > s.ArgCount() {
			s.ArgError(arg, "no value")
		}
		var d directive
		format = d.parse(s, format)
		text = d.append(s, text, arg)
		s.CheckLength(len(text))
	}
}

// parse reads a directive after its "%", and returns the rest of the format.
func (d *directive) parse(s *State, format []byte) []byte {
	flags := [...]*bool{&d.left, &d.plus, &d.space, &d.alternate, &d.zero}
	for count := 0; len(format) > 0; count++ {
		i := strings.IndexByte("-+ #0", format[0])
		if i < 0 {
			break
		}
		if count == len(flags) {
			s.Errorf("invalid format (repeated flags)")
		}
		*flags[i], format = true, format[1:]
	}
	d.precision = -1
	if d.width, format = twoDigits(format); len(format) > 0 && format[0] == '.' {
		d.precision, format = twoDigits(format[1:])
	}
	if len(format) == 0 {
		s.Errorf("invalid option '%%' to 'format'")
	}
	if d.verb = format[0]; isDigit(d.verb) {
		s.Errorf("invalid format (width or precision too long)")
	}
	return format[1:]
}

func twoDigits(format []byte) (n int, rest []byte) {
	for i := 0; i < 2 && len(format) > 0 && isDigit(format[0]); i++ {
		n, format = 10*n+int(format[0]-'0'), format[1:]
	}
	return n, format
}

func (d *directive) append(s *State, dst []byte, arg int) []byte {
	start, digits := len(dst), -1 // digits is the offset at which padding zeros may be inserted
	switch d.verb {
	case 'c':
		dst = append(dst, byte(s.CheckInt(arg)))
	case 'd', 'i', 'o', 'u', 'x', 'X':
		dst, digits = d.appendInteger(dst, s.CheckNumber(arg))
	case 'e', 'E', 'f', 'g', 'G':
		dst, digits = d.appendFloat(dst, s.CheckNumber(arg))
	case 'q':
		return appendQuoted(s, dst, s.CheckBytes(arg))
	case 's':
		text := s.CheckBytes(arg)
		if d.precision >= 0 {
			text = text[:min(len(text), d.precision)]
		}
		s.CheckLength(len(dst) + len(text))
		dst = append(dst, text...)
	default:
		s.Errorf("invalid option '%%%s' to 'format'", []byte{d.verb})
	}
	if isUpper(d.verb) {
		for i := start; i < len(dst); i++ {
			if isLower(dst[i]) {
				dst[i] -= 'a' - 'A'
			}
		}
	}
	switch missing := d.width - (len(dst) - start); {
	case d.left:
		return pad(dst, len(dst), ' ', missing)
	case d.zero && digits >= 0:
		return pad(dst, digits, '0', missing)
	default:
		return pad(dst, start, ' ', missing)
	}
}

// pad inserts `count` copies of c.
func pad(text []byte, at int, c byte, count int) []byte {
	for range count {
		text = slices.Insert(text, at, c)
	}
	return text
}

func (d *directive) appendSign(dst []byte, negative bool) []byte {
	switch {
	case negative:
		return append(dst, '-')
	case d.plus:
		return append(dst, '+')
	case d.space:
		return append(dst, ' ')
	}
	return dst
}

func (d *directive) appendInteger(dst []byte, f float64) (result []byte, digits int) {
	n, base := uint64(Truncate(f)), 10
	if d.verb == 'd' || d.verb == 'i' {
		if dst = d.appendSign(dst, int64(n) < 0); int64(n) < 0 {
			n = -n
		}
	} else if f >= 1<<63 {
		n = uint64(Truncate(f-(1<<63))) ^ 1<<63
	}
	switch d.verb {
	case 'o':
		base = 8
	case 'x', 'X':
		if base = 16; d.alternate && n != 0 {
			dst = append(dst, "0x"...)
		}
	}
	digits = len(dst)
	if n != 0 || d.precision != 0 {
		dst = strconv.AppendUint(dst, n, base)
	}
	dst = pad(dst, digits, '0', d.precision-(len(dst)-digits))
	if d.verb == 'o' && d.alternate && (len(dst) == digits || dst[digits] != '0') {
		dst = pad(dst, digits, '0', 1)
	}
	if d.precision >= 0 {
		return dst, -1
	}
	return dst, digits
}

func (d *directive) appendFloat(dst []byte, f float64) (result []byte, digits int) {
	dst, f = d.appendSign(dst, math.Signbit(f)), math.Abs(f)
	if f-f != 0 {
		return AppendNumber(dst, f, 0), -1
	}
	digits = len(dst)
	verb, precision := d.verb|0x20, d.precision
	if precision < 0 {
		precision = 6
	}
	if verb == 'g' {
		if precision = max(precision, 1); d.alternate { // trailing zeros stay
			verb, precision = 'e', precision-1
			scientific := strconv.AppendFloat(nil, f, 'e', precision, 64)
			exponent, _ := strconv.Atoi(string(scientific[bytes.IndexByte(scientific, 'e')+1:]))
			if exponent >= -4 && exponent <= precision {
				verb, precision = 'f', precision-exponent
			}
		}
	}
	dst = strconv.AppendFloat(dst, f, verb, precision, 64)
	if d.alternate && precision == 0 {
		if verb == 'e' {
			return pad(dst, digits+1, '.', 1), digits
		}
		dst = append(dst, '.')
	}
	return dst, digits
}

// appendQuoted appends text as a string literal that Lua can read back.
func appendQuoted(s *State, dst, text []byte) []byte {
	dst = append(dst, '"')
	for _, c := range text {
		switch c {
		case '"', '\\', '\n':
			dst = append(dst, '\\', c)
		case '\r':
			dst = append(dst, `\r`...)
		case 0:
			dst = append(dst, `\000`...)
		default:
			dst = append(dst, c)
		}
		s.CheckLength(len(dst))
	}
	return append(dst, '"')
}
