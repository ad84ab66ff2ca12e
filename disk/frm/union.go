package frm

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/pandabeardb/panda/disk/collation"
)

// A Union lists the tables of a MERGE table, as stored in its .MRG file.
type Union struct {
	Tables []string // names of files, or paths such as ./database/table
	Insert string   // FIRST, LAST or ""
}

const insertMethod = "#INSERT_METHOD="

// ParseUnion reads a .MRG file.
func ParseUnion(data []byte) (u Union) {
	for line := range strings.Lines(string(data)) {
		line = strings.TrimRight(line, " \t\r\n") // the file may be edited by hand
		if method, ok := strings.CutPrefix(line, insertMethod); ok {
			u.Insert = method
		} else if line != "" && line[0] != '#' {
			u.Tables = append(u.Tables, line)
		}
	}
	return u
}

// AppendUnion appends a .MRG file, as MySQL 5.5 writes it.
func AppendUnion(dst []byte, u *Union) []byte {
	for _, table := range u.Tables {
		dst = append(append(dst, table...), '\n')
	}
	if u.Insert != "" {
		dst = append(append(append(dst, insertMethod...), u.Insert...), '\n')
	}
	return dst
}

// Comments around the list show a truncated file. Entries can still be added and removed by hand.
const (
	unionStart = "#LIST ends with #END"
	unionEnd   = "#END"
)

// AppendCheckedUnion is AppendUnion with the comments that CheckUnion looks for.
func AppendCheckedUnion(dst []byte, u *Union) []byte {
	return append(AppendUnion(append(dst, unionStart+"\n"...), u), unionEnd+"\n"...)
}

// CheckUnion returns an error if a file of AppendCheckedUnion has lost its end.
func CheckUnion(data []byte) error {
	rest, started := bytes.CutPrefix(data, []byte(unionStart))
	if started && !bytes.Contains(rest, []byte("\n"+unionEnd)) || !started && len(data) > 0 && strings.HasPrefix(unionStart, string(data)) {
		return fmt.Errorf("%w: the list of tables is truncated; restore the file, or complete the list and end it with the line %s", ErrDamaged, unionEnd)
	}
	return nil
}

// Options returns the options that SHOW CREATE TABLE prints for a MERGE table.
func (u *Union) Options() string {
	text := ""
	if u.Insert != "" {
		text = " INSERT_METHOD=" + u.Insert
	}
	if len(u.Tables) == 0 {
		return text
	}
	var names []string
	for _, table := range u.Tables {
		name := string(Identifier(nil, collation.TableName(table[strings.LastIndexByte(table, '/')+1:])))
		if folder, _, ok := strings.Cut(strings.TrimPrefix(table, "./"), "/"); ok {
			name = string(Identifier(nil, collation.TableName(folder))) + "." + name
		}
		names = append(names, name)
	}
	return text + " UNION=(" + strings.Join(names, ",") + ")"
}
