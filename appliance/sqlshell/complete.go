package sqlshell

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/pandabeardb/panda/wire/mysql/client"
)

// A completer completes SQL keywords and the names of databases, tables and columns.
type completer struct {
	conn  *client.Conn
	names []string // nil: not fetched yet
}

// keywords are the most common SQL keywords.
var keywords = strings.Fields(`SELECT FROM WHERE GROUP BY ORDER HAVING LIMIT OFFSET DISTINCT JOIN LEFT RIGHT INNER OUTER ON USING AS AND OR NOT IN IS NULL LIKE BETWEEN
EXISTS UNION ALL INSERT INTO VALUES REPLACE UPDATE SET DELETE CREATE ALTER DROP RENAME TRUNCATE TABLE DATABASE VIEW INDEX PRIMARY KEY UNIQUE FOREIGN REFERENCES
TRIGGER PROCEDURE FUNCTION EVENT SHOW TABLES DATABASES COLUMNS CREATE STATUS VARIABLES PROCESSLIST WARNINGS GRANTS DESCRIBE EXPLAIN USE BEGIN COMMIT ROLLBACK
GRANT REVOKE IDENTIFIED CALL COUNT SUM MIN MAX AVG ASC DESC CASE WHEN THEN ELSE END DEFAULT AUTO_INCREMENT INT VARCHAR TEXT DATETIME
WITH RECURSIVE OVER PARTITION WINDOW LATERAL INTERSECT EXCEPT`)

// nameQueries give the names of databases, tables, and the columns of the current database.
const nameQueries = "SELECT SCHEMA_NAME FROM information_schema.SCHEMATA UNION SELECT TABLE_NAME FROM information_schema.TABLES WHERE TABLE_SCHEMA = DATABASE()" +
	" UNION SELECT COLUMN_NAME FROM information_schema.COLUMNS WHERE TABLE_SCHEMA = DATABASE()"

// list collects the first column of a result.
type list struct{ values []string }

func (l *list) Columns([]client.Column) error { return nil }
func (l *list) End(client.Status) error       { return nil }

func (l *list) Row(values [][]byte) error {
	l.values = append(l.values, string(values[0]))
	return nil
}

// forget discards the cached names if a line may have changed them.
func (c *completer) forget(line string) {
	switch word, _ := command(line); word {
	case "use", "create", "drop", "alter", "rename", "source", `\.`:
		c.names = nil
	}
}

// complete extends the word before the cursor as far as it is unambiguous.
func (c *completer) complete(line string, at int, key rune) (string, int, bool) {
	if key != '\t' {
		return "", 0, false
	}
	begin := at
	for begin > 0 && isWord(line[begin-1]) {
		begin--
	}
	word := line[begin:at]
	if word == "" {
		return line, at, true
	}
	if c.names == nil {
		names := &list{values: []string{}}
		if c.conn.Run([]byte(nameQueries), names) == nil {
			c.names = names.values
		}
	}
	found := matching(slices.Concat(c.names, keywords), word)
	if found == "" {
		return line, at, true
	}
	return line[:begin] + found + line[at:], begin + len(found), true
}

func isWord(b byte) bool {
	return b == '_' || b == '$' || b >= '0' && b <= '9' || b >= 'a' && b <= 'z' || b >= 'A' && b <= 'Z' || b >= 0x80
}

// matching returns the longest common prefix of the words that start with the given text, ignoring case. A unique match
// gets a trailing space.
func matching(words []string, begin string) (common string) {
	found := 0
	for _, w := range words {
		if len(w) < len(begin) || !strings.EqualFold(w[:len(begin)], begin) || w == common || strings.IndexFunc(w, control) >= 0 {
			continue
		}
		if found++; found == 1 {
			common = w
			continue
		}
		n := len(begin)
		for n < len(w) && n < len(common) && small(w[n]) == small(common[n]) {
			n++
		}
		for n < len(common) && !utf8.RuneStart(common[n]) {
			n--
		}
		common = common[:n]
	}
	switch {
	case found == 1:
		return common + " "
	case len(common) <= len(begin):
		return begin
	}
	return common
}

func small(b byte) byte {
	if b >= 'A' && b <= 'Z' {
		return b + 'a' - 'A'
	}
	return b
}
