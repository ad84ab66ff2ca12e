package rowfile

import (
	"bytes"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// A Format holds the FIELDS and LINES options of a file, with defaults applied.
type Format struct {
	Charset                                     uint16
	fieldEnd, quote, escape, lineStart, lineEnd []byte
	optionallyEnclosed                          bool // only strings are quoted
}

// NewFormat applies the defaults to a statement's file options. With plainBackslash, which is the SQL mode
// NO_BACKSLASH_ESCAPES, there is no default escape.
func NewFormat(f *ast.FileFormat, charset uint16, plainBackslash bool) *Format {
	escape := `\`
	if plainBackslash {
		escape = ""
	}
	or := func(given []byte, otherwise string) []byte {
		if given == nil {
			return []byte(otherwise)
		}
		return given
	}
	return &Format{
		fieldEnd: or(f.FieldsTerminated, "\t"), quote: f.Enclosed, escape: or(f.Escaped, escape), lineStart: f.LinesStarting,
		lineEnd: or(f.LinesTerminated, "\n"), optionallyEnclosed: f.OptionallyEnclosed, Charset: charset,
	}
}

// ForReading returns the format as LOAD DATA uses it. If the line terminator equals the field terminator, a row ends
// after its last column.
func (f Format) ForReading() (*Format, error) {
	if len(f.quote) > 1 || len(f.escape) > 1 {
		return nil, errno.New(errno.WrongFieldTerminators)
	}
	if bytes.Equal(f.fieldEnd, f.lineEnd) {
		f.lineEnd = nil
	}
	return &f, nil
}

// BeginsWithValue reports whether a line begins with its first value, and not with a prefix or a quote.
func (f *Format) BeginsWithValue(isString bool) bool {
	return len(f.lineStart) == 0 && !f.encloses(isString)
}

// encloses reports whether a Writer puts a value in quotes.
func (f *Format) encloses(isString bool) bool {
	return len(f.quote) > 0 && (isString || !f.optionallyEnclosed)
}

// Fixed reports whether fields are delimited by their widths alone.
func (f *Format) Fixed() bool { return len(f.fieldEnd) == 0 && len(f.quote) == 0 }
