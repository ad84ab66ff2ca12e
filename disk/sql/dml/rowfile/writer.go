package rowfile

import (
	"bufio"
	"bytes"
	"io"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A Writer writes rows. Write errors are reported by Flush.
type Writer struct {
	*Format
	Ambiguous bool // a value contains the first byte of a terminator, and that byte could not be escaped
	w         *bufio.Writer
	multibyte *collation.Charset // of the current value; see multibyteCharset
	raw       bool               // INTO DUMPFILE: no separators or escapes
}

// NewWriter returns a Writer. If `plain` is set, it writes values without separators or escapes, as for INTO DUMPFILE.
func NewWriter(w io.Writer, f *Format, plain bool) *Writer {
	format := *f
	if len(format.lineEnd) == 0 {
		format.lineEnd = format.fieldEnd
	}
	return &Writer{Format: &format, w: bufio.NewWriter(w), raw: plain}
}

// Flush writes the buffered data.
func (w *Writer) Flush() error { return w.w.Flush() }

// WriteRow writes a row whose values have the given types.
func (w *Writer) WriteRow(row []values.Value, types []*values.Type) {
	if !w.raw {
		w.w.Write(w.lineStart)
	}
	for i := range row {
		if i > 0 && !w.raw {
			w.w.Write(w.fieldEnd)
		}
		t := types[i]
		text := values.AppendText(nil, &row[i], t)
		if w.raw {
			w.w.Write(text)
			continue
		}
		charset := t.Collation
		if t.Class() == values.ClassString && w.Charset != collation.Binary && t.Collation != collation.Binary {
			text, _ = values.ConvertCharset(nil, text, t.Collation, w.Charset)
			charset = w.Charset
		}
		w.multibyte = multibyteCharset(charset)
		if w.Fixed() {
			w.padded(text, row[i].IsNull(), t)
		} else {
			w.writeField(text, row[i].IsNull(), t.Class() == values.ClassString)
		}
	}
	if !w.raw {
		w.w.Write(w.lineEnd)
	}
}

// The method `padded` writes a field of fixed width, in which NULL is blank.
func (w *Writer) padded(text []byte, null bool, t *values.Type) {
	if null {
		text = nil
	}
	w.writeField(text, false, false)
	for n := len(text); n < int(t.ByteLength()) && !t.Column.IsBlob(); n++ {
		w.w.WriteByte(' ')
	}
}

func (w *Writer) writeField(text []byte, null, isText bool) {
	if null {
		if len(w.escape) > 0 {
			w.w.Write(w.escape)
			w.w.WriteByte('N')
		} else {
			w.w.WriteString("NULL")
		}
		return
	}
	enclosed := w.encloses(isText)
	if enclosed {
		w.w.Write(w.quote)
	}
	charEnd := 0
	for i, b := range text {
		switch {
		case i < charEnd:
		case b >= 0x80 && w.multibyte != nil && w.multibyte.FirstLength(text[i:]) > 1:
			charEnd = i + w.multibyte.FirstLength(text[i:])
		case len(w.escape) == 0 || !w.needsEscape(b, enclosed):
		case enclosed && b == w.quote[0] && changesIfEscaped(b):
			w.w.WriteByte(b)
		case changesIfEscaped(b) && b != w.escape[0]:
			w.Ambiguous = w.Ambiguous || !enclosed
		default:
			w.w.Write(w.escape)
			if b == 0 {
				b = '0'
			}
		}
		w.w.WriteByte(b)
	}
	if enclosed {
		w.w.Write(w.quote)
	}
}

// changesIfEscaped reports whether a byte changes its meaning when it follows the escape character, as the n in \n
// does.
func changesIfEscaped(b byte) bool { return bytes.IndexByte([]byte("0bnrtZN"), b) >= 0 }

// needsEscape reports whether a byte would be misread without an escape.
func (w *Writer) needsEscape(b byte, enclosed bool) bool {
	begins := func(text []byte) bool { return len(text) > 0 && text[0] == b }
	if b == 0 || begins(w.escape) || begins(w.lineEnd) {
		return true
	}
	if enclosed {
		return begins(w.quote)
	}
	return begins(w.fieldEnd)
}
