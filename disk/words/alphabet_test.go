package words

import (
	"hash/crc32"
	"testing"
	"unicode"
)

// Stored full-text indexes depend on the set of word characters, which is that of Unicode 15.
func TestWordCharactersAreFrozen(t *testing.T) {
	var all []rune
	for r := range rune(unicode.MaxRune + 1) {
		if IsWordRune(r) {
			all = append(all, r)
		}
	}
	if sum := crc32.ChecksumIEEE([]byte(string(all))); sum != 0x4e477848 {
		t.Errorf("%d characters with the checksum %#x: add those of Unicode %s to afterUnicode15", len(all), sum, unicode.Version)
	}
}
