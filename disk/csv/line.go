package csv

import (
	"bytes"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// escapes maps a byte to the character that represents it after a backslash.
var escapes = map[byte]byte{'"': '"', '\\': '\\', '\n': 'n', '\r': 'r'}

// appendLine appends a row's line, including its terminator.
func appendLine(dst []byte, t *disk.Table, row [][]byte) []byte {
	var text []byte
	for i := range t.Columns {
		c := &t.Columns[i]
		if i > 0 {
			dst = append(dst, ',')
		}
		text = appendText(text[:0], c, row[i])
		if number(c.Type) {
			dst = append(dst, text...)
			continue
		}
		dst = append(dst, '"')
		for _, b := range text {
			if escaped := escapes[b]; escaped != 0 {
				dst = append(dst, '\\', escaped)
			} else {
				dst = append(dst, b)
			}
		}
		dst = append(dst, '"')
	}
	return append(dst, '\n')
}

func appendText(dst []byte, c *disk.Column, value []byte) []byte {
	if c.Type.IsTimestamp() || c.Type == disk.TypeJSON {
		v := values.FromColumn(c, disk.FormRow, value, time.Local)
		return v.Text(dst)
	}
	return c.AppendText(dst, values.PadBinary(c, value), disk.FormRow)
}

// number reports whether values of a type are written without quotes.
func number(t disk.Type) bool {
	return t.IsInteger() || t == disk.TypeFloat || t == disk.TypeDouble || t == disk.TypeDecimal || t == disk.TypeOldDecimal
}

// lineEnd returns where the first line ends and where the next one begins, or -1 if the line is unterminated.
func lineEnd(text []byte) (end, next int) {
	end = bytes.IndexAny(text, "\r\n")
	if end >= 0 && text[end] == '\r' && end+1 < len(text) && text[end+1] == '\n' {
		return end, end + 2
	}
	return end, end + 1
}

// field splits the first field off a line. ok is false if there is none or its quotes are unbalanced.
func field(dst, line []byte) (text, rest []byte, ok bool) {
	if len(line) == 0 {
		return nil, nil, false
	}
	quoted := line[0] == '"'
	if quoted {
		line = line[1:]
	}
	for i := 0; i < len(line); i++ {
		b, last := line[i], i+1 == len(line)
		switch {
		case b == ',' && !quoted:
			return dst, line[i+1:], true
		case b == '"' && quoted && last:
			return dst, nil, true
		case b == '"' && quoted && line[i+1] == ',':
			return dst, line[i+2:], true
		case b == '"' && last:
			return nil, nil, false
		case b == '\\' && !last:
			i++
			switch line[i] {
			case 'n':
				dst = append(dst, '\n')
			case 'r':
				dst = append(dst, '\r')
			case '\\', '"':
				dst = append(dst, line[i])
			default:
				dst = append(dst, b, line[i])
			}
		default:
			dst = append(dst, b)
		}
	}
	return dst, nil, !quoted
}

// parseLine parses the wanted values of a line. ok is false if a value is invalid for its column.
func parseLine(into [][]byte, line []byte, t *disk.Table, wanted []bool) (ok bool) {
	var text []byte
	for i := range t.Columns {
		if text, line, ok = field(text[:0], line); !ok {
			return false
		}
		if wanted != nil && !wanted[i] {
			into[i] = nil
			continue
		}
		c := &t.Columns[i]
		from := values.Type{Column: disk.TypeVarString, Collation: collation.Binary}
		if c.IsText() {
			from.Collation = c.Collation
		} else if c.Type == disk.TypeJSON {
			from.Collation = collation.UTF8MB4Binary
		}
		v := values.OfString(text)
		if c.Type == disk.TypeBit && len(text) == 0 {
			v = values.OfInt(0)
		}
		room := into[i]
		if room == nil {
			room = []byte{}
		}
		value, problem, err := values.Store(room[:0], &v, &from, c, disk.FormRow, values.StoreOptions{Zone: time.Local, DateMode: values.AllowInvalid})
		if err != nil || problem.Code != 0 && !problem.Note && c.Type != disk.TypeEnum && c.Type != disk.TypeSet {
			return false
		}
		into[i] = values.PadBinary(c, value)
	}
	return true
}
