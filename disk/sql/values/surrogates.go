package values

import (
	"bytes"
	"unicode/utf16"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/personality"
)

// AcceptedLen is WellFormedLen for bytes that become text. MySQL 8 refuses surrogates in UTF-8 and UTF-32.
func AcceptedLen(p personality.Personality, text []byte, id uint16) int {
	text = text[:WellFormedLen(text, id)]
	if !p.RejectsInvalidValues() {
		return len(text)
	}
	return lenBeforeSurrogate(text, id)
}

// CheckSurrogates returns the problem of a surrogate in a column's stored value. Store keeps surrogates, because tables may
// have them, and their values pass through temporary tables, variables and generated columns.
func CheckSurrogates(stored []byte, c *disk.Column) (problem StoreWarning) {
	if !c.IsText() || !c.Type.IsString() || c.Type == disk.TypeJSON {
		return problem
	}
	if valid := lenBeforeSurrogate(stored, c.Collation); valid < len(stored) {
		problem = incorrectValue("string", nil)
		problem.Text = escapeBytes(stored[valid:], badBytesMax)
	}
	return problem
}

func lenBeforeSurrogate(text []byte, id uint16) int {
	const lead, secondMin = 0xED, 0xA0 // of U+D800 to U+DFFF in UTF-8
	if bytes.IndexByte(text, lead) < 0 && !collation.IsWide(id) {
		return len(text)
	}
	switch info, _ := collation.Lookup(id); info.Charset {
	case "utf8", "utf8mb4":
		for at := 0; at+1 < len(text); at++ {
			if text[at] == lead && text[at+1] >= secondMin {
				return at
			}
		}
	case "utf32":
		for at := 0; at+4 <= len(text); at += 4 {
			if utf16.IsSurrogate(rune(disk.FormIndex.Uint(text[at : at+4]))) {
				return at
			}
		}
	}
	return len(text)
}
