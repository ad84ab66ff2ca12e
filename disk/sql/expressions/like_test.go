package expressions

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/eval"
)

// TestPatternsByBytes checks that bytewise and characterwise matching agree when each byte is a character.
func TestPatternsByBytes(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	const letters = "aAbB%%%__\\|\xe4\xc4\xdf "
	text := func(n int) []byte {
		b := make([]byte, r.IntN(n))
		for i := range b {
			b[i] = letters[r.IntN(len(letters))]
		}
		return b
	}
	found := 0
	for _, name := range []string{"latin1_swedish_ci", "latin1_german2_ci", "latin1_bin", "utf8_general_ci", "utf8_unicode_ci", "sjis_japanese_ci", "binary"} {
		info, _ := collation.Lookup(collation.ByName(name))
		m := eval.NewMatcher(info)
		for range 20000 {
			long := bytes.Repeat([]byte{' '}, r.IntN(2)*70)
			a, pattern, escape := slices.Concat(text(8), long, text(8)), text(6), []byte("\\|%_"[r.IntN(4):])[:r.IntN(2)]
			want, _ := matchCharacters(&m, a, pattern, escape)
			if got, _ := matchLike(&m, a, pattern, escape); got != want {
				t.Fatalf("%s: %q LIKE %q ESCAPE %q: %v", name, a, pattern, escape, got)
			}
			if want {
				found++
			}
		}
	}
	if found < 1000 {
		t.Errorf("only %d patterns matched", found)
	}
}
