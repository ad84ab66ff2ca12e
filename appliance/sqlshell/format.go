package sqlshell

import (
	"bufio"
	"bytes"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/pandabeardb/panda/wire/mysql/client"
)

// A format writes a sequence of results.
type format interface {
	begin(w *bufio.Writer, columns []client.Column) error
	row(w *bufio.Writer, values [][]byte) error
	end(w *bufio.Writer) error
}

// printable formats a value for a terminal, with control characters escaped.
func printable(c *client.Column, value []byte) string {
	switch {
	case value == nil:
		return "NULL"
	case c.Bytes() && !utf8.Valid(value):
		return string(AppendHex(nil, value))
	}
	return shown(string(value))
}

// shown returns text with its control characters escaped.
func shown(text string) string {
	text = strings.ToValidUTF8(text, "\ufffd")
	if strings.IndexFunc(text, control) < 0 {
		return text
	}
	var b strings.Builder
	for _, r := range text {
		if control(r) {
			b.WriteString(strings.Trim(strconv.QuoteRune(r), "'"))
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}

func control(r rune) bool { return r < ' ' || r >= 0x7f && r < 0xa0 }

// lookedAt is the number of rows from which column widths are computed. Longer values in later rows overflow their
// column.
const lookedAt = 1000

// tableFormat draws a table.
type tableFormat struct {
	columns []client.Column
	widths  []int
	rows    [][]string // until the widths are known
	drawn   bool
}

func (t *tableFormat) begin(_ *bufio.Writer, columns []client.Column) error {
	*t = tableFormat{columns: columns, widths: make([]int, len(columns))}
	for i := range columns {
		columns[i].Name = shown(columns[i].Name)
		t.widths[i] = utf8.RuneCountInString(columns[i].Name)
	}
	return nil
}

func (t *tableFormat) row(w *bufio.Writer, values [][]byte) error {
	cells := make([]string, len(values))
	for i, v := range values {
		cells[i] = printable(&t.columns[i], v)
	}
	if t.drawn {
		return t.line(w, cells, true)
	}
	for i := range cells {
		t.widths[i] = max(t.widths[i], utf8.RuneCountInString(cells[i]))
	}
	if t.rows = append(t.rows, cells); len(t.rows) < lookedAt {
		return nil
	}
	return t.draw(w)
}

// draw writes the header and the buffered rows.
func (t *tableFormat) draw(w *bufio.Writer) error {
	t.drawn = true
	t.rule(w)
	names := make([]string, len(t.columns))
	for i := range names {
		names[i] = t.columns[i].Name
	}
	if err := t.line(w, names, false); err != nil {
		return err
	}
	t.rule(w)
	for _, cells := range t.rows {
		if err := t.line(w, cells, true); err != nil {
			return err
		}
	}
	t.rows = nil
	return nil
}

func (t *tableFormat) rule(w *bufio.Writer) {
	for _, width := range t.widths {
		w.WriteString("+" + strings.Repeat("-", width+2))
	}
	w.WriteString("+\n")
}

func (t *tableFormat) line(w *bufio.Writer, cells []string, values bool) error {
	for i, cell := range cells {
		space := strings.Repeat(" ", max(t.widths[i]-utf8.RuneCountInString(cell), 0))
		if values && t.columns[i].Numeric() {
			w.WriteString("| " + space + cell + " ")
		} else {
			w.WriteString("| " + cell + space + " ")
		}
	}
	_, err := w.WriteString("|\n")
	return err
}

func (t *tableFormat) end(w *bufio.Writer) error {
	if len(t.rows) == 0 && !t.drawn {
		return nil
	}
	if !t.drawn {
		if err := t.draw(w); err != nil {
			return err
		}
	}
	t.rule(w)
	return nil
}

// uprightFormat writes one value per line, as for \G.
type uprightFormat struct {
	columns []client.Column
	width   int
	rows    int
}

func (u *uprightFormat) begin(_ *bufio.Writer, columns []client.Column) error {
	*u = uprightFormat{columns: columns}
	for i := range columns {
		columns[i].Name = shown(columns[i].Name)
		u.width = max(u.width, utf8.RuneCountInString(columns[i].Name))
	}
	return nil
}

func (u *uprightFormat) row(w *bufio.Writer, values [][]byte) error {
	u.rows++
	stars := strings.Repeat("*", 27)
	w.WriteString(stars + " " + strconv.Itoa(u.rows) + ". row " + stars + "\n")
	for i, v := range values {
		name := u.columns[i].Name
		w.WriteString(strings.Repeat(" ", u.width-utf8.RuneCountInString(name)) + name + ": ")
		for n, line := range bytes.Split(v, []byte("\n")) { // keep the line breaks in a value such as a table definition
			if n > 0 {
				w.WriteByte('\n')
			}
			if v == nil {
				line = nil
			}
			w.WriteString(printable(&u.columns[i], line))
		}
		w.WriteByte('\n')
	}
	return nil
}

func (u *uprightFormat) end(*bufio.Writer) error { return nil }

// csvFormat writes CSV as in RFC 4180, with a header line. NULL is an empty field, and an empty string is "".
type csvFormat struct {
	columns []client.Column
	buf     []byte
}

func (f *csvFormat) begin(w *bufio.Writer, columns []client.Column) error {
	f.columns, f.buf = columns, f.buf[:0]
	for i := range columns {
		if i > 0 {
			f.buf = append(f.buf, ',')
		}
		f.buf = AppendCSV(f.buf, []byte(columns[i].Name))
	}
	_, err := w.Write(append(f.buf, '\n'))
	return err
}

func (f *csvFormat) row(w *bufio.Writer, values [][]byte) error {
	f.buf = f.buf[:0]
	for i, v := range values {
		if i > 0 {
			f.buf = append(f.buf, ',')
		}
		switch {
		case v == nil:
		case f.columns[i].Bytes():
			f.buf = AppendHex(f.buf, v)
		default:
			f.buf = AppendCSV(f.buf, bytes.ToValidUTF8(v, []byte("\ufffd")))
		}
	}
	_, err := w.Write(append(f.buf, '\n'))
	return err
}

func (f *csvFormat) end(*bufio.Writer) error { return nil }

// jsonFormat writes one JSON object per line.
type jsonFormat struct {
	columns []client.Column
	buf     []byte
}

func (f *jsonFormat) begin(_ *bufio.Writer, columns []client.Column) error {
	f.columns = columns
	return nil
}

func (f *jsonFormat) row(w *bufio.Writer, values [][]byte) error {
	f.buf = append(f.buf[:0], '{')
	for i, v := range values {
		if i > 0 {
			f.buf = append(f.buf, ',')
		}
		c := &f.columns[i]
		f.buf = append(AppendJSON(f.buf, []byte(c.Name)), ':')
		switch {
		case v == nil:
			f.buf = append(f.buf, "null"...)
		case c.Numeric() && plainNumber(v):
			f.buf = append(f.buf, v...)
		case c.Bytes():
			f.buf = append(AppendHex(append(f.buf, '"'), v), '"')
		default:
			f.buf = AppendJSON(f.buf, v)
		}
	}
	_, err := w.Write(append(f.buf, '}', '\n'))
	return err
}

// plainNumber reports whether v is a valid JSON number. JSON does not allow leading zeros.
func plainNumber(v []byte) bool {
	digits := bytes.TrimPrefix(v, []byte("-"))
	return len(digits) > 0 && digits[0] != '.' && (digits[0] != '0' || len(digits) == 1 || digits[1] == '.' || digits[1] == 'e')
}

func (f *jsonFormat) end(*bufio.Writer) error { return nil }
