package cli

import (
	"bytes"
	"encoding/json"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/pandabeardb/panda/appliance/sqlshell"
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/jsondoc"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A tableFormat writes one table. It appends to dst, and keeps no state between rows except its own buffers.
type tableFormat interface {
	begin(dst []byte) []byte
	row(dst []byte, r *disk.Row) []byte
	end(dst []byte) []byte
}

// A valueKind says how a column's values are formatted.
type valueKind uint8

const (
	kindNumber valueKind = iota // digits
	kindQuoted                  // a date, or other text that is always ASCII
	kindText                    // text that needs character set conversion
	kindBytes                   // binary data
)

// A columnWriter writes one column's values.
type columnWriter struct {
	column  *disk.Column
	kind    valueKind
	charset *collation.Charset
	raw     []byte
	text    []byte
	exact   bool // the value is valid in its character set
	back    []byte

	ambiguous bool // an ENUM or SET in which one text can stand for several values
	replaced  int  // the number of values that lost bytes in CSV or JSON

	document jsondoc.Value // the last value of a JSON column
	damaged  int           // the number of JSON values that could not be read
}

func newColumnWriters(t *disk.Table) []columnWriter {
	writers := make([]columnWriter, len(t.Columns))
	for i := range writers {
		c := &t.Columns[i]
		if c.Functional { // such columns come last
			return writers[:i]
		}
		writers[i] = columnWriter{column: c, kind: kindOf(c), charset: collation.CharsetOf(c.Collation), ambiguous: hasAmbiguousMembers(c)}
	}
	return writers
}

func kindOf(c *disk.Column) valueKind {
	switch {
	case c.Type.IsInteger() || c.Type == disk.TypeFloat || c.Type == disk.TypeDouble || c.Type == disk.TypeDecimal || c.Type == disk.TypeOldDecimal:
		return kindNumber
	case c.Type == disk.TypeJSON || len(c.Values) > 0:
		return kindText
	case c.Type == disk.TypeBit || c.Type.IsString() && !c.IsText():
		return kindBytes
	case c.IsText():
		return kindText
	}
	return kindQuoted
}

var negativeZero = []byte("-0")

// value returns a value as UTF-8 text or as raw bytes. The result is valid until the next call.
func (w *columnWriter) value(value []byte, form disk.Form) []byte {
	if w.column.Type == disk.TypeFloat && w.column.Decimals() > 30 { // print all digits, whereas the server prints only six
		w.raw = appendFloat(w.raw[:0], math.Float32frombits(uint32(disk.FormRow.Uint(value))))
		return w.raw
	}
	if w.column.Type == disk.TypeJSON {
		var err error
		if w.document, err = jsondoc.Open(value); err != nil {
			w.damaged++
		}
		w.text = w.document.AppendStyled(w.text[:0], jsondoc.Style{PointZero: true}) // without the point, a DOUBLE is read back as an integer
		return w.text
	}
	if w.column.Type == disk.TypeDouble && w.column.Decimals() > 30 && disk.FormRow.Uint(value) == 1<<63 {
		return negativeZero
	}
	w.raw = w.column.AppendText(w.raw[:0], value, form)
	if w.kind != kindText {
		return w.raw
	}
	w.text, w.exact = w.charset.AppendExact(w.text[:0], w.raw)
	return w.text
}

// appendFloat appends the digits that give the same FLOAT to a server, which reads them as a DOUBLE and rounds again.
func appendFloat(dst []byte, f float32) []byte {
	short := strconv.AppendFloat(dst, float64(f), 'g', -1, 32)
	if read, _ := strconv.ParseFloat(string(short[len(dst):]), 64); float32(read) != f {
		return strconv.AppendFloat(dst, float64(f), 'g', -1, 64)
	}
	return short
}

// unicodeValue is like value, for the formats that cannot write text in another character set.
func (w *columnWriter) unicodeValue(value []byte, form disk.Form) []byte {
	text := w.value(value, form)
	if w.kind != kindText || w.column.Type == disk.TypeJSON || w.exact && utf8.Valid(text) {
		return text
	}
	w.replaced++
	return bytes.ToValidUTF8(text, []byte("\ufffd"))
}

// survivesUTF8 reports whether a server would convert the text of the last value back to the same bytes. Character sets such
// as cp932 have several codes for one character.
func (w *columnWriter) survivesUTF8() bool {
	switch {
	case !w.exact:
		return false
	case strings.HasPrefix(w.charset.Name(), "utf8"):
		return true
	case w.charset.MayChangeASCII(w.text):
		return false
	}
	w.back, _ = values.ConvertCharset(w.back[:0], w.text, utf8mb4, w.column.Collation)
	return bytes.Equal(w.back, w.raw)
}

var utf8mb4 = collation.DefaultOf("utf8mb4")

// hasAmbiguousMembers reports whether an ENUM or SET has an empty member, or members that its collation considers equal.
func hasAmbiguousMembers(c *disk.Column) bool {
	if len(c.Values) == 0 {
		return false
	}
	compare := collation.Comparer(c.Collation)
	sorted := append(slices.Clone(c.Values), nil)
	slices.SortFunc(sorted, compare)
	return len(slices.CompactFunc(sorted, func(a, b []byte) bool { return compare(a, b) == 0 })) <= len(c.Values)
}

// csvFormat writes CSV as in RFC 4180. NULL is an empty field, and an empty string is "".
type csvFormat struct {
	columns []columnWriter
	mark    bool // for a spreadsheet: a byte order mark, and no text that looks like a formula
}

func (f *csvFormat) begin(dst []byte) []byte {
	if f.mark {
		dst = append(dst, "\ufeff"...)
	}
	for i := range f.columns {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = f.appendText(dst, []byte(f.columns[i].column.Name))
	}
	return append(dst, '\n')
}

func (f *csvFormat) row(dst []byte, r *disk.Row) []byte {
	for i := range f.columns {
		if i > 0 {
			dst = append(dst, ',')
		}
		value := r.Values[i]
		if value == nil {
			continue
		}
		w := &f.columns[i]
		switch text := w.unicodeValue(value, r.Form); w.kind {
		case kindBytes:
			dst = sqlshell.AppendHex(dst, text)
		case kindText:
			dst = f.appendText(dst, text)
		default:
			dst = append(dst, text...)
		}
	}
	return append(dst, '\n')
}

// appendText appends a text field. In spreadsheet mode, it puts an apostrophe before text that a spreadsheet would
// evaluate as a formula.
func (f *csvFormat) appendText(dst, text []byte) []byte {
	if start := bytes.TrimLeft(text, " \t\r\n"); f.mark && len(start) > 0 && bytes.IndexByte([]byte("=+-@"), start[0]) >= 0 {
		text = append([]byte{'\''}, text...)
	}
	return sqlshell.AppendCSV(dst, text)
}

func (f *csvFormat) end(dst []byte) []byte { return dst }

// jsonFormat writes one JSON object per line.
type jsonFormat struct {
	columns []columnWriter
	names   [][]byte
}

func newJSONFormat(t *disk.Table, columns []columnWriter) *jsonFormat {
	f := &jsonFormat{columns: columns}
	for i := range t.Columns {
		name, err := json.Marshal(t.Columns[i].Name)
		if err != nil {
			panic("BUG: cli: cannot encode a name: " + err.Error())
		}
		f.names = append(f.names, append(name, ':'))
	}
	return f
}

func (f *jsonFormat) begin(dst []byte) []byte { return dst }
func (f *jsonFormat) end(dst []byte) []byte   { return dst }

func (f *jsonFormat) row(dst []byte, r *disk.Row) []byte {
	separator := byte('{')
	for i := range f.columns {
		dst = append(append(dst, separator), f.names[i]...)
		separator = ','
		value := r.Values[i]
		if value == nil {
			dst = append(dst, "null"...)
			continue
		}
		w := &f.columns[i]
		switch text := w.unicodeValue(value, r.Form); w.kind {
		case kindNumber:
			if w.column.Zerofill() && len(text) > 1 || w.column.Type == disk.TypeYear || w.column.Type == disk.TypeOldDecimal {
				dst = append(append(append(dst, '"'), text...), '"') // JSON numbers cannot have leading zeros
			} else {
				dst = append(dst, text...)
			}
		case kindBytes:
			dst = append(sqlshell.AppendHex(append(dst, '"'), text), '"')
		default:
			dst = sqlshell.AppendJSON(dst, text)
		}
	}
	return append(dst, '}', '\n')
}

// sqlFormat writes the statements that create and fill a table.
type sqlFormat struct {
	columns []columnWriter
	insert  []byte
	begun   int // bytes of the open statement; 0 if none is open
}

// sqlStatementBytes limits a multi-row statement to less than max_allowed_packet's default of 1 MiB.
const sqlStatementBytes = 1000 << 10

const nextRow = ",\n"

// decimalDigitsMax is the length up to which a server reads a number without an exponent correctly.
const decimalDigitsMax = 65

// appendFullYear appends a stored YEAR with its century, which a YEAR(2) keeps but does not show.
func appendFullYear(dst []byte, stored uint64) []byte {
	if stored == 0 {
		return append(dst, "'0000'"...) // the number 0 would mean 2000
	}
	return strconv.AppendUint(dst, 1900+stored, 10)
}

func (f *sqlFormat) begin(dst []byte) []byte { return dst }

func (f *sqlFormat) row(dst []byte, r *disk.Row) []byte {
	before := len(dst)
	if f.begun == 0 {
		dst = append(dst, f.insert...)
	} else {
		dst = append(dst, nextRow...)
	}
	separator := byte('(')
	for i := range f.columns {
		dst = append(dst, separator)
		separator = ','
		value := r.Values[i]
		if f.columns[i].column.IsGenerated() {
			dst = append(dst, "DEFAULT"...)
			continue
		}
		if value == nil {
			dst = append(dst, "NULL"...)
			continue
		}
		w := &f.columns[i]
		switch text := w.value(value, r.Form); {
		case w.kind == kindNumber && bytes.Equal(text, negativeZero):
			dst = append(dst, "-0e0"...) // -0 is an integer, which has no sign
		case w.column.Type == disk.TypeYear && w.column.Length == 2:
			dst = appendFullYear(dst, r.Form.Uint(value))
		case (w.column.Type == disk.TypeDouble || w.column.Type == disk.TypeFloat) && len(text) > decimalDigitsMax && bytes.IndexByte(text, 'e') < 0:
			dst = append(append(dst, text...), "e0"...)
		case w.kind == kindNumber:
			dst = append(dst, text...)
		case w.column.Type == disk.TypeJSON && hasTypedValue(w.document):
			dst = appendDocument(dst, w.document)
		case w.column.Type == disk.TypeJSON:
			dst = appendSQL(dst, text)
		case w.column.Type == disk.TypeBit:
			dst = strconv.AppendUint(dst, disk.FormIndex.Uint(text), 10)
		case w.kind == kindBytes && len(text) > 0:
			dst = sqlshell.AppendHex(dst, text)
		case len(w.column.Values) > 0 && (w.ambiguous || !w.survivesUTF8()):
			dst = strconv.AppendUint(dst, r.Form.Uint(value), 10)
		case w.kind == kindText && !w.survivesUTF8():
			dst = sqlshell.AppendHex(append(append(append(dst, '_'), w.charset.Name()...), ' '), w.raw)
		default:
			dst = appendSQL(dst, text)
		}
	}
	dst = append(dst, ')')
	if f.begun > 0 && f.begun+len(dst)-before > sqlStatementBytes { // start a new statement with this row
		dst, f.begun = slices.Replace(dst, before, before+len(nextRow), append([]byte(";\n"), f.insert...)...), 0
	}
	f.begun += len(dst) - before
	return dst
}

func (f *sqlFormat) end(dst []byte) []byte {
	if f.begun > 0 {
		dst = append(dst, ";\n"...)
	}
	f.begun = 0
	return dst
}

// appendSQL appends text as an SQL string literal.
func appendSQL(dst, text []byte) []byte {
	dst = append(dst, '\'')
	for _, b := range text {
		switch b {
		case 0:
			dst = append(dst, '\\', '0')
		case '\n':
			dst = append(dst, '\\', 'n')
		case '\r':
			dst = append(dst, '\\', 'r')
		case 26:
			dst = append(dst, '\\', 'Z')
		case '\'', '\\':
			dst = append(dst, '\\', b)
		default:
			dst = append(dst, b)
		}
	}
	return append(dst, '\'')
}
