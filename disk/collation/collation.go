package collation

import "strings"

// An Info holds a collation's names and character widths.
type Info struct {
	ID               uint16
	Name, Charset    string
	CharMin, CharMax int  // minimum and maximum bytes per character
	Default          bool // the default collation of its character set in MySQL 5.5; see DefaultFor
}

// Binary is the collation of binary strings.
const Binary = 63

// UTF8MB4Binary is utf8mb4_bin, the collation of JSON's text.
const UTF8MB4Binary = 46

// Unicode520 is utf8mb4_unicode_520_ci of MySQL 5.6.
const Unicode520 = 246

// ToLower is utf8mb3_tolower_ci, with which MySQL 8 compares names: by the code points of their lower-case forms.
const ToLower = 76

// substitutes maps the collations that appear in dumps of MySQL 8 and MariaDB to the nearest collation of MySQL 5.7.
var substitutes = map[string]uint16{
	"utf8mb4_0900_ai_ci": Unicode520, "utf8mb4_uca1400_ai_ci": Unicode520,
	"utf8mb4_0900_as_cs": UTF8MB4Binary, "utf8mb4_uca1400_as_cs": UTF8MB4Binary, "utf8mb4_0900_bin": UTF8MB4Binary,
	"utf8_uca1400_ai_ci": utf8Unicode,
}

// Lookup returns a collation by its number. For an unknown number it returns binary and false.
func Lookup(id uint16) (info *Info, ok bool) {
	if int(id) < len(table) && table[id].Name != "" {
		return &table[id], true
	}
	return &table[Binary], false
}

// IsWide reports whether a collation's character set takes several bytes even for ASCII, as ucs2 does.
func IsWide(id uint16) bool { return int(id) < len(table) && table[id].CharMin > 1 }

// ByName returns a collation's number, or 0 if the name is unknown. It is for stored names; see Resolve.
func ByName(name string) uint16 {
	name = resolveAlias(name)
	for i := range table {
		if name != "" && strings.EqualFold(table[i].Name, name) {
			return uint16(i)
		}
	}
	return substitutes[strings.ToLower(name)]
}

// resolveAlias replaces utf8mb3 by utf8 in the name of a character set or collation.
func resolveAlias(name string) string {
	const alias = "utf8mb3"
	if len(name) >= len(alias) && strings.EqualFold(name[:len(alias)], alias) {
		return "utf8" + name[len(alias):]
	}
	return name
}

// DefaultOf returns the default collation of a character set in MySQL 5.5, or 0 if the name is unknown.
func DefaultOf(charset string) uint16 {
	charset = resolveAlias(charset)
	for i := range table {
		if table[i].Default && strings.EqualFold(table[i].Charset, charset) {
			return uint16(i)
		}
	}
	return 0
}

// BinaryOrder reports whether strings are compared by their bytes.
func (i *Info) BinaryOrder() bool { return i.ID == Binary || strings.HasSuffix(i.Name, "_bin") }
