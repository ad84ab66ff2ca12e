package resp

import (
	"encoding/binary"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/internal/memlimit"
)

// A Writer appends replies to Buf. Like Redis, it converts the types that RESP2 lacks: a map becomes an array of
// twice the length, a double becomes a bulk string, and true becomes 1.
type Writer struct {
	Buf     []byte
	RESP3   bool
	Redis70 bool // where Redis 7.0 and 7.2 answer differently, the reply is that of 7.0
	Errors  int  // the number of errors written, for statistics

	// Max limits the length of Buf; 0 means no limit. Once Buf exceeds Max or the free memory, further strings are left
	// empty and Overflow is set. The reply must then not be sent.
	Max      int
	Overflow bool
}

const digits = "0123456789"

// header appends a type's byte, a number and the line's end.
func (w *Writer) header(kind byte, n int) {
	w.Buf = appendHeader(w.Buf, kind, int64(n))
}

func appendHeader(b []byte, kind byte, n int64) []byte {
	switch {
	case uint64(n) < 10:
		return append(b, kind, digits[n], '\r', '\n')
	case uint64(n) < 100:
		return append(b, kind, digits[n/10], digits[n%10], '\r', '\n')
	case uint64(n) < 1000:
		m := uint32(n)
		return append(b, kind, '0'+byte(m/100), '0'+byte(m/10%10), '0'+byte(m%10), '\r', '\n')
	}
	b = strconv.AppendInt(append(b, kind), n, 10)
	return append(b, '\r', '\n')
}

// OK writes +OK.
func (w *Writer) OK() { w.Buf = append(w.Buf, "+OK\r\n"...) }

// Simple writes a simple string, which must not contain a line end.
func (w *Writer) Simple(text string) {
	w.Buf = append(w.Buf, '+')
	w.Buf = append(w.Buf, text...)
	w.Buf = append(w.Buf, '\r', '\n')
}

// Error writes an error, which consists of an uppercase code, a blank and a message, such as "ERR syntax error". It
// removes trailing line ends and replaces any other line ends with blanks.
func (w *Writer) Error(text string) {
	w.Errors++
	text = strings.TrimRight(text, "\r\n")
	w.Buf = append(w.Buf, '-')
	for i := range len(text) {
		b := text[i]
		if b == '\r' || b == '\n' {
			b = ' '
		}
		w.Buf = append(w.Buf, b)
	}
	w.Buf = append(w.Buf, '\r', '\n')
}

// Int writes an integer.
func (w *Writer) Int(n int64) {
	w.Buf = appendHeader(w.Buf, ':', n)
}

// IntText writes an integer that is already formatted in decimal.
func (w *Writer) IntText(text []byte) {
	w.Buf = append(append(append(w.Buf, ':'), text...), '\r', '\n')
}

// Bulk writes a bulk string.
func (w *Writer) Bulk(b []byte) {
	const most, around = 999, len("$999\r\n\r\n")
	at, n := len(w.Buf), uint(len(b))
	if n > most || cap(w.Buf)-at < len(b)+around+slack || w.Max > 0 && at > w.Max {
		w.bulk(b)
		return
	}
	to := w.Buf[at : at+len(b)+around]
	head := uint(4)
	switch le := binary.LittleEndian; {
	case n < 10:
		le.PutUint32(to, uint32('$'|('0'+n)<<8|crlf<<16))
	case n < 100:
		le.PutUint64(to, uint64('$'|('0'+n/10)<<8|('0'+n%10)<<16)|crlf<<24)
		head = 5
	default:
		le.PutUint64(to, uint64('$'|('0'+n/100)<<8|('0'+n/10%10)<<16|('0'+n%10)<<24)|crlf<<32)
		head = 6
	}
	binary.LittleEndian.PutUint16(to[head+n:], crlf)
	w.Buf = w.Buf[:at+int(head+n)+2]
	copy(to[head:], b)
}

// crlf is the end of a line, as a little-endian number.
const crlf = '\r' | '\n'<<8

const (
	// uncheckedMax is the size up to which Buf grows without a check of the free memory.
	uncheckedMax = 1 << 20
	// slack is room for the headers and numbers between two strings, so that only the method `grow` enlarges a large Buf.
	slack = 64
)

// grow makes room for a string of n bytes, if the process has the memory.
func (w *Writer) grow(n int) bool {
	need := len(w.Buf) + n + 2*slack
	if need <= cap(w.Buf) || need <= uncheckedMax {
		return true
	}
	size := max(need, 2*len(w.Buf))
	if w.Overflow || !memlimit.Fits(int64(size+need)) { // the connection may make a second copy of the reply
		return false
	}
	memlimit.NoteLarge(size)
	w.Buf = append(make([]byte, 0, size), w.Buf...)
	return true
}

func (w *Writer) bulk(b []byte) {
	if w.Max > 0 && (len(w.Buf) > w.Max || !w.grow(len(b))) {
		b, w.Overflow = nil, true
	}
	to := append(appendHeader(w.Buf, '$', int64(len(b))), b...)
	w.Buf = append(to, '\r', '\n')
}

// BulkPieces writes a string of n bytes that is not contiguous. The callback `piece` returns the string's bytes from a
// given offset.
func (w *Writer) BulkPieces(n int, piece func(offset int) []byte) {
	if w.Max > 0 && (len(w.Buf) > w.Max || !w.grow(n)) {
		n, w.Overflow = 0, true
	}
	to := appendHeader(slices.Grow(w.Buf, n+slack), '$', int64(n))
	for start := len(to); len(to)-start < n; {
		to = append(to, piece(len(to)-start)...)
	}
	w.Buf = append(to, '\r', '\n')
}

// BulkString is Bulk for a string.
func (w *Writer) BulkString(s string) {
	w.header('$', len(s))
	w.Buf = append(w.Buf, s...)
	w.Buf = append(w.Buf, '\r', '\n')
}

// BulkInt writes a number as a string.
func (w *Writer) BulkInt(n int64) {
	var b [20]byte
	w.Bulk(strconv.AppendInt(b[:0], n, 10))
}

// BulkHeader begins a bulk string of n bytes, which the caller appends to Buf. If the string is a dump, no line end
// follows it.
func (w *Writer) BulkHeader(n int) { w.header('$', n) }

// Null writes a null bulk string.
func (w *Writer) Null() {
	if w.RESP3 {
		w.Buf = append(w.Buf, "_\r\n"...)
		return
	}
	w.Buf = append(w.Buf, "$-1\r\n"...)
}

// NullArray writes a null array.
func (w *Writer) NullArray() {
	if w.RESP3 {
		w.Buf = append(w.Buf, "_\r\n"...)
		return
	}
	w.Buf = append(w.Buf, "*-1\r\n"...)
}

// Array begins an array of n values.
func (w *Writer) Array(n int) { w.header('*', n) }

// Map begins a map of n key-value pairs.
func (w *Writer) Map(n int) {
	if w.RESP3 {
		w.header('%', n)
		return
	}
	w.header('*', 2*n)
}

// Set begins a set of n values.
func (w *Writer) Set(n int) {
	if w.RESP3 {
		w.header('~', n)
		return
	}
	w.header('*', n)
}

// Push begins an out-of-band message of n values.
func (w *Writer) Push(n int) {
	if w.RESP3 {
		w.header('>', n)
		return
	}
	w.header('*', n)
}

// Bool writes a boolean, which is 1 or 0 in RESP2.
func (w *Writer) Bool(v bool) {
	switch {
	case w.RESP3 && v:
		w.Buf = append(w.Buf, "#t\r\n"...)
	case w.RESP3:
		w.Buf = append(w.Buf, "#f\r\n"...)
	case v:
		w.Int(1)
	default:
		w.Int(0)
	}
}

// Double writes a floating-point number.
func (w *Writer) Double(v float64) {
	var b [32]byte
	text := w.appendDouble(b[:0], v)
	if !w.RESP3 {
		w.Bulk(text)
		return
	}
	w.Buf = append(w.Buf, ',')
	w.Buf = append(w.Buf, text...)
	w.Buf = append(w.Buf, '\r', '\n')
}

// BulkDouble writes a floating-point number as a bulk string in both protocol versions.
func (w *Writer) BulkDouble(v float64) {
	var b [32]byte
	w.Bulk(w.appendDouble(b[:0], v))
}

// AppendDouble appends a number as C's %.17g writes it. Infinities are written as inf and -inf.
func AppendDouble(dst []byte, v float64) []byte {
	switch {
	case math.IsInf(v, 1):
		return append(dst, "inf"...)
	case math.IsInf(v, -1):
		return append(dst, "-inf"...)
	case math.IsNaN(v):
		return append(dst, "nan"...)
	case v == math.Trunc(v) && math.Abs(v) < 1e15 && (v != 0 || !math.Signbit(v)):
		return strconv.AppendInt(dst, int64(v), 10)
	}
	return strconv.AppendFloat(dst, v, 'g', 17, 64)
}

// Verbatim writes human-readable text. `format` has three letters: txt or mkd.
func (w *Writer) Verbatim(format, text string) { w.VerbatimBytes(format, []byte(text)) }

// VerbatimBytes is Verbatim for a byte slice.
func (w *Writer) VerbatimBytes(format string, text []byte) {
	if w.RESP3 {
		w.header('=', len(text)+4)
		w.Buf = append(append(w.Buf, format[:3]...), ':')
	} else {
		w.header('$', len(text))
	}
	w.Buf = append(w.Buf, text...)
	w.Buf = append(w.Buf, '\r', '\n')
}

// BigNumber writes an integer of any length, given in decimal.
func (w *Writer) BigNumber(text string) {
	if !w.RESP3 {
		w.BulkString(text)
		return
	}
	w.Buf = append(w.Buf, '(')
	w.Buf = append(w.Buf, text...)
	w.Buf = append(w.Buf, '\r', '\n')
}

// Mark returns the current position in the reply. The Insert methods later put a header there, once the number of
// elements is known.
func (w *Writer) Mark() int { return len(w.Buf) }

// InsertArray turns the n values written since mark into an array.
func (w *Writer) InsertArray(mark, n int) { w.insert(mark, func() { w.Array(n) }) }

// InsertMap turns the n pairs written since mark into a map.
func (w *Writer) InsertMap(mark, n int) { w.insert(mark, func() { w.Map(n) }) }

// InsertSet turns the n values written since mark into a set.
func (w *Writer) InsertSet(mark, n int) { w.insert(mark, func() { w.Set(n) }) }

// InsertScan turns the n values written since mark into the reply of a SCAN.
func (w *Writer) InsertScan(mark int, cursor uint64, n int) {
	w.insert(mark, func() {
		w.Array(2)
		w.BulkString(FormatCursor(cursor))
		w.Array(n)
	})
}

// insert appends a header and moves it to mark.
func (w *Writer) insert(mark int, header func()) {
	end := len(w.Buf)
	header()
	var b [64]byte
	n := copy(b[:], w.Buf[end:])
	copy(w.Buf[mark+n:], w.Buf[mark:end])
	copy(w.Buf[mark:], b[:n])
}
