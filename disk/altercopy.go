package disk

import "strings"

// AlterCopyPrefix begins the name of the intermediate table that ALTER TABLE fills.
const AlterCopyPrefix = "#sql-"

// IsAlterCopy reports whether a table's name has the form that ALTER TABLE generates: the prefix, and two hexadecimal
// numbers with an underscore between them. The name of a partition of such a table counts too.
func IsAlterCopy(name string) bool {
	numbers, ok := strings.CutPrefix(name, AlterCopyPrefix)
	if !ok {
		return false
	}
	isHex := func(s string) bool { return s != "" && strings.Trim(s, "0123456789abcdef") == "" }
	numbers, _, _ = strings.Cut(numbers, "#P#")
	started, session, _ := strings.Cut(numbers, "_")
	return isHex(started) && isHex(session)
}
