package innodb

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/collation"
)

// TestAbbreviationsKeepTheOrder checks that abbreviations preserve the order of texts: a <= b implies abbreviate(a) <=
// abbreviate(b).
func TestAbbreviationsKeepTheOrder(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	for _, name := range strings.Fields("latin1_swedish_ci latin1_general_ci latin1_bin ascii_general_ci utf8_general_ci utf8_bin utf8mb4_general_ci utf8mb4_bin") {
		ranks, characters := newCharacterRanks(collation.ByName(name)), []rune("aAb  \t\x00~\x7f[äÄåßsé€中")
		if strings.HasPrefix(name, "utf8mb4") {
			characters = append(characters, '😀', '😁')
		}
		text := func(text []byte) []byte {
			for range r.IntN(6) {
				if c := characters[r.IntN(len(characters))]; ranks.multibyte {
					text = append(text, string(c)...)
				} else {
					text = append(text, byte(c))
				}
			}
			return text[:len(text):len(text)]
		}
		for range 20000 {
			common := text([]byte{})
			a, b := text(common), text(common)
			if ranks.compare(a, b) <= 0 && ranks.abbreviate(a) > ranks.abbreviate(b) {
				t.Fatalf("%s: %q, %q", name, a, b)
			}
		}
	}
}
