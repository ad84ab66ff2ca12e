package frm

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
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

const unionSum = "#" + sumName + "="

// AppendCheckedUnion is AppendUnion with a checksum. The checksum comes first, so that a truncated file still has it.
func AppendCheckedUnion(dst []byte, u *Union) []byte {
	return AppendUnion(append(dst, unionSum+sumText(AppendUnion(nil, u))+"\n"...), u)
}

// ErrNoUnion means that a file written by AppendCheckedUnion has lost its checksum, and was not just edited.
var ErrNoUnion = fmt.Errorf("%w: the list of tables is empty or garbled; restore the file, or write a line for each table into it, "+
	"or a line with only # if there are no tables", ErrDamaged)

var tableFileName = regexp.MustCompile(`(^|/)[\w@#$-]+$`)

// IsUnion reports whether a file could have been written by hand: it is not empty, and its entries are names of files.
func IsUnion(data []byte) bool {
	return len(data) > 0 && !slices.ContainsFunc(ParseUnion(data).Tables, func(entry string) bool { return !tableFileName.MatchString(entry) })
}

// CheckUnion reports whether a file has a checksum, and returns an error if the checksum is wrong.
func CheckUnion(data []byte) (hasChecksum bool, err error) {
	line, _, _ := bytes.Cut(data, []byte("\n"))
	sum, hasChecksum := strings.CutPrefix(strings.TrimSpace(string(line)), unionSum)
	isCut := len(data) > 0 && strings.HasPrefix(unionSum, string(data))
	if u := ParseUnion(data); isCut || hasChecksum && sum != sumText(AppendUnion(nil, &u)) {
		return true, fmt.Errorf("%w: the list of tables does not match its checksum; restore the file, or, if you edited it, remove its line #%s", ErrDamaged, sumName)
	}
	return hasChecksum, nil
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
