package values

import (
	"fmt"
	"unicode/utf8"

	"github.com/pandabeardb/panda/disk/sql/errno"
)

// StoreWarning describes what was lost when a value was stored in a column. Code 0 means that nothing was lost.
type StoreWarning struct {
	Code     errno.Code
	Note     bool   // only a note, in strict mode too
	TypeName string // the expected type: integer, datetime …
	Text     string // the value, if the message includes it

	temporal   bool       // strict mode uses another code and message for dates and times
	namesValue bool       // a note has that code and message too
	computed   bool       // the date was already invalid, so the message names no column
	strictCode errno.Code // the code in strict mode, if different; a note then becomes an error
}

// Error returns the warning, or the error that strict mode raises.
func (p *StoreWarning) Error(column string, row int, strict bool) *errno.Error {
	switch {
	case p.computed:
		e := errno.New(errno.TruncatedWrongValue)
		e.Text = errno.Text(errno.WrongValue, p.TypeName, p.Text)
		return e
	case strict && p.strictCode != 0:
		q := *p
		q.Code, q.strictCode = p.strictCode, 0
		return q.Error(column, row, true)
	case p.temporal && strict && !p.Note, p.namesValue:
		e := errno.New(errno.TruncatedWrongValue)
		e.Text = fmt.Sprintf("Incorrect %s value: '%.128s' for column '%.192s' at row %d", p.TypeName, p.Text, column, row)
		return e
	case p.Code == errno.TruncatedWrongValueForField:
		return errno.New(p.Code, p.TypeName, p.Text, column, row)
	case p.Code == errno.InvalidJSONValueForCast:
		return errno.New(p.Code, p.TypeName, column, row)
	case p.Code == errno.DatetimeFunctionOverflow:
		return errno.New(p.Code, "datetime")
	case p.Code == errno.DataTooLong && !strict:
		return errno.New(errno.WarnDataTruncated, column, row)
	}
	return errno.New(p.Code, column, row)
}

func outOfRange() StoreWarning { return StoreWarning{Code: errno.WarnDataOutOfRange} }
func truncated() StoreWarning  { return StoreWarning{Code: errno.WarnDataTruncated} }
func tooLong() StoreWarning    { return StoreWarning{Code: errno.DataTooLong} }

func incorrectValue(what string, text []byte) StoreWarning {
	return StoreWarning{Code: errno.TruncatedWrongValueForField, TypeName: what, Text: Printable(text)}
}

// FailsInStrictMode reports whether strict mode rejects the value.
func (p *StoreWarning) FailsInStrictMode() bool { return p.Code != 0 && (!p.Note || p.strictCode != 0) }

// escapeBytes formats at most the given number of bytes for a message, with unprintable ones as \xNN.
func escapeBytes(text []byte, most int) string {
	var b []byte
	for i, c := range text {
		if i == most {
			return string(append(b, "..."...))
		}
		if c >= ' ' && c < 0x7f {
			b = append(b, c)
		} else {
			b = fmt.Appendf(b, "\\x%02X", c)
		}
	}
	return string(b)
}

// ConversionError returns the error for a string that has characters that another character set lacks.
func ConversionError(text []byte, from, to string) error {
	const shown = 6
	return errno.New(errno.CannotConvertString, escapeBytes(text, shown), from, to)
}

// AppliesToTempTable reports whether MySQL 5.5 also raises the warning for an internal temporary table. MySQL raises it
// for dates, and for strings that the character set cannot represent.
func (p *StoreWarning) AppliesToTempTable() bool {
	return !p.Note && (p.temporal || p.Code == errno.TruncatedWrongValueForField)
}

// Printable formats a string for a message, with at most 128 bytes and unprintable bytes as \xNN.
func Printable(text []byte) string {
	const most = 128
	if !utf8.Valid(text) {
		return ""
	}
	ok := len(text) <= most
	for _, c := range text {
		ok = ok && c >= ' '
	}
	if ok {
		return string(text)
	}
	var b []byte
	for i, c := range text {
		if len(b) > most-4 {
			return string(append(b, "..."...))
		}
		if c < ' ' {
			b = fmt.Appendf(b, "\\x%02X", c)
		} else {
			b = append(b, text[i])
		}
	}
	return string(b)
}
