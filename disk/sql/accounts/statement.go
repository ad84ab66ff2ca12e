package accounts

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// SQL returns the statement that applies the change.
func (c *Change) SQL() string {
	table := "mysql.`" + c.Table + "`"
	where := " WHERE " + joinAssignments(c.Key, " AND ")
	if c.Set == nil {
		return "DELETE FROM " + table + where
	}
	for name := range c.Key {
		if _, renamed := c.Set[name]; renamed {
			return "UPDATE " + table + " SET " + joinAssignments(c.Set, ", ") + where
		}
	}
	all := maps.Clone(c.Key)
	maps.Copy(all, c.Set)
	update := c.Set
	if len(update) == 0 { // an existing row stays as it is
		update = c.Key
	}
	return "INSERT INTO " + table + " SET " + joinAssignments(all, ", ") + " ON DUPLICATE KEY UPDATE " + joinAssignments(update, ", ")
}

// Conditions returns the SQL conditions of the rows that the change may affect: its key, and the new key if it renames a row.
func (c *Change) Conditions() []string {
	renamed := maps.Clone(c.Key)
	for name := range c.Key {
		if value, ok := c.Set[name]; ok {
			renamed[name] = value
		}
	}
	return slices.Compact([]string{joinAssignments(c.Key, " AND "), joinAssignments(renamed, " AND ")})
}

func joinAssignments(of map[string]string, between string) string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(of)) {
		parts = append(parts, "`"+name+"` = "+columnValue(name, of[name]))
	}
	return strings.Join(parts, between)
}

// The columns of mysql.user whose values in a Change are not their text.
const (
	passwordChangedColumn = "password_last_changed" // Unix time
	lifetimeColumn        = "password_lifetime"     // negative: NULL
)

func columnValue(column, value string) string {
	switch {
	case column == passwordChangedColumn:
		return "FROM_UNIXTIME(" + value + ")"
	case column == attributesColumn:
		return fmt.Sprintf("_utf8mb4 0x%X", value)
	case column == lifetimeColumn && value[0] == '-':
		return "NULL"
	}
	return quote(value)
}

var escapes = strings.NewReplacer(`\`, `\\`, `'`, `''`, "\n", `\n`, "\r", `\r`, "\x1a", `\Z`)

func quote(text string) string { return "'" + escapes.Replace(text) + "'" }
