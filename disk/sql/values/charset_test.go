package values

import (
	"math/rand/v2"
	"testing"

	"github.com/pandabeardb/panda/disk/collation"
)

// TestCharLength compares the shortcut for ASCII with a count of the characters.
func TestCharLength(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for _, name := range []string{"utf8mb4_bin", "utf8_bin", "sjis_bin", "gbk_bin", "ucs2_bin", "utf32_bin"} {
		id := collation.ByName(name)
		info, _ := collation.Lookup(id)
		for range 500 {
			var text []byte
			for range r.IntN(30) {
				if text = append(text, byte(r.IntN(0x80))); r.IntN(20) == 0 {
					text = append(text, "é"...)
				}
			}
			want := 0
			for rest := text; len(rest) > 0; want++ {
				rest = rest[len(NextCharacter(rest, collation.CharsetOf(id), info)):]
			}
			if have := CharLength(text, id); have != want {
				t.Fatalf("%s, %q: got %d, want %d", name, text, have, want)
			}
		}
	}
}
