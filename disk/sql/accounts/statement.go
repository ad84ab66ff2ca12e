package accounts

import (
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
	text := "INSERT INTO " + table + " SET " + joinAssignments(all, ", ")
	if len(c.Set) > 0 {
		text += " ON DUPLICATE KEY UPDATE " + joinAssignments(c.Set, ", ")
	}
	return text
}

func joinAssignments(of map[string]string, between string) string {
	var parts []string
	quoted := strings.NewReplacer(`\`, `\\`, `'`, `''`)
	for _, name := range slices.Sorted(maps.Keys(of)) {
		parts = append(parts, "`"+name+"` = '"+quoted.Replace(of[name])+"'")
	}
	return strings.Join(parts, between)
}
