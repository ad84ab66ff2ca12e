package collation

import (
	"strings"

	"github.com/pandabeardb/panda/disk/personality"
)

// Exists reports whether a personality has the collation with a number.
func Exists(p personality.Personality, id uint16) bool {
	_, known := Lookup(id)
	return known && (p.HasUnicode900() || !IsNoPad(id) && id != ToLower)
}

// Resolve is ByName for a name that a user gives. A collation that the personality lacks is replaced by its substitute,
// or by 0 if it has none.
func Resolve(p personality.Personality, name string) uint16 {
	if id := ByName(name); Exists(p, id) {
		return id
	}
	return substitutes[strings.ToLower(name)]
}

// DefaultFor returns the default collation of a character set in a personality, or 0 if the name is unknown.
func DefaultFor(p personality.Personality, charset string) uint16 {
	id := DefaultOf(charset)
	if id == utf8mb4General && p.HasUnicode900() {
		return Unicode900
	}
	return id
}
