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

// Nearest maps the number of a collation that a personality lacks, from the binary log of MySQL 8 or MariaDB, to a
// collation with the same character set and case sensitivity. Where Resolve has a substitute, both agree. It returns
// other numbers unchanged.
func Nearest(p personality.Personality, id uint16) uint16 {
	const mariaNoPad, mariaUTF8, mariaUTF8MB4, mariaEnd = 1024, 2048, 2304, 2560
	info, known := Lookup(id)
	charset, caseSensitive := info.Charset, info.BinaryOrder() || strings.Contains(info.Name, "_as_cs")
	switch {
	case Exists(p, id):
		return id
	case id == ToLower:
		return DefaultOf(charset)
	case known:
	case id == 247, id >= 608 && id <= 610:
		charset, caseSensitive = "utf8mb4", false
	case id >= 576 && id <= 578:
		charset, caseSensitive = "utf8", false
	case id >= mariaUTF8 && id < mariaUTF8MB4: // among the uca1400 collations, the odd ones are case-sensitive
		charset, caseSensitive = "utf8", id%2 == 1
	case id >= mariaUTF8MB4 && id < mariaEnd:
		charset, caseSensitive = "utf8mb4", id%2 == 1
	case id > mariaNoPad && id < mariaNoPad+256:
		return id - mariaNoPad
	default:
		return id
	}
	if caseSensitive {
		return ByName(charset + "_bin")
	}
	return substitutes[charset+"_uca1400_ai_ci"] // the general collations would make all emoji equal, and ß equal to s
}

// DefaultFor returns the default collation of a character set in a personality, or 0 if the name is unknown.
func DefaultFor(p personality.Personality, charset string) uint16 {
	id := DefaultOf(charset)
	if id == utf8mb4General && p.HasUnicode900() {
		return Unicode900
	}
	return id
}
