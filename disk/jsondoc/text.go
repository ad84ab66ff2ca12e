package jsondoc

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/disk"
)

// AppendText appends the text that MySQL 5.7 sends for the value.
func (v Value) AppendText(dst []byte) []byte { return v.appendText(dst, -1, false) }

// A Style selects a form of a value's text.
type Style struct {
	Pretty    bool // each member is on a line of its own
	Unquoted  bool // as in AppendUnquoted
	PointZero bool // a whole DOUBLE ends in .0, as in MySQL 8
}

// AppendStyled appends the text in a style.
func (v Value) AppendStyled(dst []byte, s Style) []byte {
	switch {
	case s.Unquoted && !v.IsContainer() && v.Kind() != Double:
		return v.AppendUnquoted(dst)
	case s.Pretty:
		return v.appendText(dst, 0, s.PointZero)
	}
	return v.appendText(dst, -1, s.PointZero)
}

// AppendUnquoted appends the text, without the quotes and escapes of a scalar.
func (v Value) AppendUnquoted(dst []byte) []byte {
	switch v.Kind() {
	case Null:
		return append(dst, "null"...)
	case Bool:
		return strconv.AppendBool(dst, v.Bool())
	case Int:
		return strconv.AppendInt(dst, v.Int(), 10)
	case Uint:
		return strconv.AppendUint(dst, uint64(v.Int()), 10)
	case Double:
		return doubleColumn.AppendText(appendZeroSign(dst, v), v.data, disk.FormRow)
	case Decimal:
		return disk.SizedDecimal(v.Bytes()).AppendText(dst)
	case String:
		return append(dst, v.Bytes()...)
	case Date, Time, DateTime:
		return v.appendTemporal(dst)
	case Opaque:
		return appendBase64(fmt.Appendf(dst, "base64:type%d:", v.data[0]), v.Bytes())
	}
	return v.AppendText(dst)
}

var doubleColumn = disk.Column{Type: disk.TypeDouble, Flags: disk.FlagDecimals}

// appendZeroSign appends the sign of -0, which the formatting of a DOUBLE column omits.
func appendZeroSign(dst []byte, v Value) []byte {
	if v.Double() == 0 && v.data[7] != 0 {
		return append(dst, '-')
	}
	return dst
}

// appendBase64 breaks lines after 76 characters.
func appendBase64(dst, data []byte) []byte {
	const lineBytes = 57
	for ; len(data) > lineBytes; data = data[lineBytes:] {
		dst = append(base64.StdEncoding.AppendEncode(dst, data[:lineBytes]), '\n')
	}
	return base64.StdEncoding.AppendEncode(dst, data)
}

func (v Value) appendTemporal(dst []byte) []byte {
	n := v.Packed()
	if n < 0 {
		dst, n = append(dst, '-'), -n
	}
	micros, seconds := n&(1<<MicrosBits-1), n>>MicrosBits
	hour := seconds >> 12 & 1023
	if v.Kind() != Time {
		if dst = fmt.Appendf(dst, "%04d-%02d-%02d", seconds>>22/13, seconds>>22%13, seconds>>17&31); v.Kind() == Date {
			return dst
		}
		dst, hour = append(dst, ' '), hour&31
	}
	return fmt.Appendf(dst, "%02d:%02d:%02d.%06d", hour, seconds>>6&63, seconds&63, micros)
}

// appendText indents by `level`, unless it is negative.
func (v Value) appendText(dst []byte, level int, pointZero bool) []byte {
	kind := v.Kind()
	switch kind {
	case String:
		return AppendQuoted(dst, v.Bytes())
	case Date, Time, DateTime, Opaque:
		return AppendQuoted(dst, v.AppendUnquoted(nil))
	case Double:
		start := len(dst)
		if dst = v.AppendUnquoted(dst); pointZero && !bytes.ContainsAny(dst[start:], ".e") {
			dst = append(dst, ".0"...)
		}
		return dst
	case Array, Object:
	default:
		return v.AppendUnquoted(dst)
	}
	brackets, inner := "[]", level
	if kind == Object {
		brackets = "{}"
	}
	if level >= 0 {
		inner++
	}
	dst = append(dst, brackets[0])
	for i := range v.Len() {
		if i > 0 {
			if dst = append(dst, ','); level < 0 {
				dst = append(dst, ' ')
			}
		}
		if dst = appendIndent(dst, inner); kind == Object {
			dst = append(AppendQuoted(dst, v.Key(i)), ": "...)
		}
		dst = v.At(i).appendText(dst, inner, pointZero)
	}
	if v.Len() > 0 {
		dst = appendIndent(dst, level)
	}
	return append(dst, brackets[1])
}

func appendIndent(dst []byte, level int) []byte {
	if level >= 0 {
		dst = append(dst, '\n')
	}
	for range level {
		dst = append(dst, "  "...)
	}
	return dst
}

// AppendQuoted appends a text as a JSON string.
func AppendQuoted(dst, text []byte) []byte {
	dst = append(dst, '"')
	from := 0
	for i, c := range text {
		if c >= ' ' && c != '"' && c != '\\' {
			continue
		}
		dst, from = append(dst, text[from:i]...), i+1
		if at := strings.IndexByte(escapedBytes, c); at >= 0 {
			dst = append(dst, '\\', escapeLetters[at])
		} else {
			dst = fmt.Appendf(dst, `\u%04x`, c)
		}
	}
	return append(append(dst, text[from:]...), '"')
}
