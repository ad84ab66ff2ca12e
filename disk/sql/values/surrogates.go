package values

import (
	"bytes"
	"strings"
	"unicode/utf16"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/personality"
)

// AcceptedLen is WellFormedLen for text that enters a character set. MySQL 8 refuses surrogates in UTF-8 and UTF-32.
func AcceptedLen(p personality.Personality, text []byte, id uint16) int {
	const lead = 0xED // the first byte of U+D000 to U+DFFF in UTF-8
	text = text[:WellFormedLen(text, id)]
	if !p.RejectsInvalidValues() || bytes.IndexByte(text, lead) < 0 && !collation.IsWide(id) {
		return len(text)
	}
	info, _ := collation.Lookup(id)
	if strings.HasPrefix(info.Charset, "utf8") {
		return validUTF8Len(text)
	}
	for at := 0; info.Charset == "utf32" && at+4 <= len(text); at += 4 {
		if utf16.IsSurrogate(rune(disk.FormIndex.Uint(text[at : at+4]))) {
			return at
		}
	}
	return len(text)
}
