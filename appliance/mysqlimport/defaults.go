package mysqlimport

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"

	"github.com/pandabeardb/panda/disk/collation"
)

// SHOW CREATE TABLE rounds a FLOAT default to six digits, and omits the century of a YEAR(2). It converts strings to
// utf8, which turns a 4-byte character, or a byte of a binary string, into a question mark.

var defaultClause = regexp.MustCompile(` DEFAULT ('\.+'|-?\d[-+.e\d]*)`)

// editDefaults returns the table's definition, in which the callback has replaced the literal of each default.
func (t *table) editDefaults(edit func(c column, literal string) string) string {
	var b strings.Builder
	rest := t.create
	for i, masked := range strings.SplitAfter(maskQuoted(t.create), "\n") {
		line := rest[:len(masked)]
		rest = rest[len(masked):]
		if at := defaultClause.FindStringSubmatchIndex(masked); at != nil && i >= 1 && i <= len(t.columns) { // one column per line
			line = line[:at[2]] + edit(t.columns[i-1], line[at[2]:at[3]]) + line[at[3]:]
		}
		b.WriteString(line)
	}
	return b.String()
}

// readDefaults sets t.exactDefaults. It reads the table, so it must precede the snapshot, whose locks make writers
// wait ahead of any new reader.
func (im *importer) readDefaults(sc *schema, t *table) error {
	printed := map[column]string{}
	t.editDefaults(func(c column, literal string) string { printed[c] = literal; return literal })
	t.exactDefaults = map[string]string{}
	for _, c := range t.columns {
		literal, stored, exact := printed[c], "DEFAULT(c)", "d"
		switch {
		case literal != "" && strings.HasPrefix(c.sqlType, "float") && !strings.Contains(c.sqlType, ","):
			exact += " * 1e0"
		case literal != "" && c.encoding() == asFullYear:
			if im.source.isPanda { // its derived table would store DEFAULT() as a two-digit integer
				stored = widenYear(stored)
			}
			exact = `CONCAT("'", ` + fullYear(exact) + `, "'")`
		case (c.collation != "" || strings.Contains(c.sqlType, "binary(")) && c.encoding() == asBytes && c.mayPrintInexactly(strings.Trim(literal, "'")):
			exact = "CONCAT('0x', HEX(" + exact + "))"
		default:
			continue
		}
		// The outer join gives an empty table a row. DEFAULT() of a NOT NULL column is NULL there, but not in a copy of it.
		row := "SELECT t." + quoteName(c.name) + " AS c FROM (SELECT 1) one LEFT JOIN " + t.quoted() + " t ON TRUE LIMIT 1"
		value, err := im.source.value(exact + " FROM (SELECT " + stored + " AS d FROM (" + row + ") copied LIMIT 1) preset")
		if err != nil {
			return fmt.Errorf("%s: %w", t, err)
		}
		if t.exactDefaults[c.name] = value; value == "" {
			sc.refuse(t.objectName, "the exact default of column "+c.name+" cannot be read")
		}
	}
	return nil
}

// mayPrintInexactly reports whether a printed text of the column may stand for other bytes on the target.
func (c column) mayPrintInexactly(text string) bool {
	return strings.Contains(text, "?") || !isASCII(text) ||
		collation.CharsetOf(cmp.Or(collation.DefaultOf(c.charset()), collation.Binary)).MayChangeASCII([]byte(text))
}

func isASCII(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return r > 0x7f })
}
