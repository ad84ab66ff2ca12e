package rowfile

import (
	"bytes"
	"io"
)

// A Field is one field of a line.
type Field struct {
	Text []byte
	Null bool
}

// A Reader splits a file into lines and fields.
type Reader struct {
	*Format
	input
	Widths      []int // of the fields in bytes, if the format is Fixed
	ExtraFields bool  // the last line had more fields than requested

	fields    []Field
	lineEnded bool      // the last field ended its line
	special   [256]bool // bytes that may begin a terminator, a quote, an escape or a character of several bytes
}

// NewReader returns a Reader for a file in the given format.
func NewReader(r io.Reader, f *Format) *Reader {
	made := &Reader{Format: f, input: newInput(r, f.Charset)}
	for _, text := range [][]byte{f.lineEnd, f.fieldEnd, f.quote, f.escape} {
		if len(text) > 0 {
			made.special[text[0]] = true
		}
	}
	for b := 0x80; b < len(made.special) && made.multibyte != nil; b++ {
		made.special[b] = true
	}
	return made
}

// plainLength returns how many of the buffered bytes are just text.
func (r *Reader) plainLength() int {
	for i, b := range r.ahead {
		if r.special[b] {
			return i
		}
	}
	return len(r.ahead)
}

// Skip skips n lines.
func (r *Reader) Skip(n, wanted int) {
	for ; n > 0 && !r.atEnd(); n-- {
		if len(r.lineEnd) > 0 {
			r.skipRest()
		} else {
			r.ReadLine(wanted)
		}
	}
}

// ReadLine reads a line and returns at most `wanted` fields. The result `more` is false at the end of the file.
func (r *Reader) ReadLine(wanted int) (fields []Field, more bool) {
	r.fields, r.text, r.ExtraFields, r.lineEnded = r.fields[:0], r.text[:0], false, false
	for len(r.lineStart) > 0 && !r.accept(r.lineStart) && !r.atEnd() {
		r.discard(1)
	}
	if r.Fixed() && !r.atEnd() {
		r.fixedFields()
	}
	for !r.Fixed() && len(r.fields) < wanted && !r.lineEnded && !r.atEnd() {
		r.fields = append(r.fields, r.readField())
	}
	if !r.lineEnded && len(r.lineEnd) > 0 {
		r.ExtraFields = r.skipRest()
	}
	return r.fields, len(r.fields) > 0 && r.err == nil
}

// skipRest skips to the start of the next line, and reports whether it skipped any text.
func (r *Reader) skipRest() (skipped bool) {
	for !r.atEnd() && !r.accept(r.lineEnd) {
		r.accept(r.escape)
		r.discard(r.charLength())
		skipped = true
	}
	return skipped
}

// acceptEnd consumes the end of a line, the file or a field. The line's terminator is tried first, because
// it may start with the field's terminator.
func (r *Reader) acceptEnd() bool {
	r.lineEnded = r.atEnd() || r.accept(r.lineEnd)
	return r.lineEnded || r.accept(r.fieldEnd)
}

// readField reads one field.
func (r *Reader) readField() Field {
	start, escapedN := len(r.text), false
	open := r.accept(r.quote)
	quoted := open
	for open || !r.acceptEnd() {
		switch {
		case r.atEnd(): // an unclosed quote is an ordinary character
			r.text = append(r.text[:start], append(bytes.Clone(r.quote), r.text[start:]...)...)
			open = false
		case r.startsEscape():
			escapedN = r.unescape() == 'N' || escapedN
		case open && r.accept(r.quote):
			if !r.accept(r.quote) && r.acceptEnd() {
				return r.fieldFrom(start, escapedN, quoted)
			}
			r.text = append(r.text, r.quote...)
		default:
			r.take(r.charLength())
			r.take(r.plainLength())
		}
	}
	return r.fieldFrom(start, escapedN, quoted)
}

func (r *Reader) fieldFrom(start int, escapedN, quoted bool) Field {
	text := r.text[start:len(r.text):len(r.text)]
	return Field{Text: text, Null: escapedN && len(text) == 1 || !quoted && len(r.quote) > 0 && string(text) == "NULL"}
}

// startsEscape reports whether an escape sequence follows. If the escape character is also the quote character, it
// escapes only itself.
func (r *Reader) startsEscape() bool {
	if len(r.escape) == 0 {
		return false
	}
	next := r.peek(2)
	return len(next) == 2 && next[0] == r.escape[0] && (!bytes.Equal(r.escape, r.quote) || next[1] == next[0])
}

// unescape reads an escape sequence into the text, and returns its second byte.
func (r *Reader) unescape() byte {
	b := r.peek(2)[1]
	r.discard(1)
	r.take(1)
	if at := bytes.IndexByte([]byte("0bnrtZ"), b); at >= 0 && r.err == nil {
		r.text[len(r.text)-1] = "\x00\b\n\r\t\x1a"[at]
	}
	return b
}

// fixedFields reads fields by their widths.
func (r *Reader) fixedFields() {
	for _, width := range r.Widths {
		start := len(r.text)
		for len(r.text)-start < width && !r.lineEnded {
			switch {
			case r.atEnd() || r.accept(r.lineEnd):
				r.lineEnded = true
			case r.startsEscape():
				r.unescape()
			default:
				r.take(1)
			}
		}
		if len(r.text) > start || len(r.fields) == 0 {
			r.fields = append(r.fields, r.fieldFrom(start, false, false))
		}
	}
}
