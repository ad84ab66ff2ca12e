package namecase

import (
	"hash/crc32"
	"testing"
	"unicode"
	"unicode/utf8"

	"github.com/pandabeardb/panda/internal/alloctest"
)

// The checksum is that of unicode.ToLower in Go 1.26, with which 1.0.0-rc1 was built.
func TestMappingIsFrozen(t *testing.T) {
	var pairs string
	for r := range rune(unicode.MaxRune + 1) {
		if name := string(r); utf8.ValidRune(r) && Lower(name) != name {
			pairs += name + Lower(name)
		}
	}
	if sum := crc32.ChecksumIEEE([]byte(pairs)); sum != 0xba1c9ef1 {
		t.Errorf("the mapping has the checksum %#x: add the capital letters of Unicode %s to afterUnicode15", sum, unicode.Version)
	}
}

func TestLowerCaseNameIsNotCopied(t *testing.T) {
	const name = "größen_2"
	var lower string
	alloctest.Zero(t, "Lower", func() { lower = Lower(name) })
	if lower != name {
		t.Errorf("%s has become %s", name, lower)
	}
}
