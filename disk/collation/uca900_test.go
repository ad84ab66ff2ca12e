package collation

import (
	"bytes"
	"cmp"
	"math/rand/v2"
	"testing"

	"vitess.io/vitess/go/mysql/collations"
	"vitess.io/vitess/go/mysql/collations/colldata"

	"github.com/pandabeardb/panda/disk/personality"
)

// The fast paths of comparing and hashing must agree with the weight strings.
func TestUnicode900FollowsWeights(t *testing.T) {
	pieces := []string{"a", "A", "á", "a\u0301", "c", "h", "s", "ß", " ", "\t", "\x00", "\x01", "_", "9", "1234567c", "я", "か", "カ", "漢", "한", "🍣", "\ufffd"}
	random := rand.New(rand.NewPCG(1, 2))
	extend := func(text []byte) []byte {
		text = bytes.Clone(text)
		for range random.IntN(4) {
			text = append(text, pieces[random.IntN(1+random.IntN(len(pieces)))]...)
		}
		return text
	}
	abbreviate := Abbreviator()
	for _, info := range table[Unicode900:] {
		if info.Name == "" {
			continue
		}
		known, compare, hash := colldata.Lookup(collations.ID(info.ID)), Comparer(info.ID), HasherOf(info.ID)
		if known.Name() != info.Name {
			t.Fatalf("%s is %s in vitess", info.Name, known.Name())
		}
		for range 3000 {
			common := extend(nil)
			a, b := extend(common), extend(common)
			want := bytes.Compare(known.WeightString(nil, a, 0), known.WeightString(nil, b, 0))
			if info.ID == Unicode900 && abbreviate(a) < abbreviate(b) && want >= 0 {
				t.Fatalf("%q is abbreviated below %q", a, b)
			}
			if got := cmp.Compare(compare(a, b), 0); got != want || want == 0 && hash(a) != hash(b) {
				t.Fatalf("%s: %q and %q compare as %d, want %d; hashes %x and %x", info.Name, a, b, got, want, hash(a), hash(b))
			}
		}
	}
}

func TestResolveDependsOnPersonality(t *testing.T) {
	for name, want := range map[string][2]uint16{
		"utf8mb4_0900_ai_ci": {Unicode520, 255}, "UTF8MB4_0900_BIN": {UTF8MB4Binary, 309}, "utf8mb4_sv_0900_ai_ci": {0, 264}, "latin1_bin": {47, 47},
	} {
		if got := [2]uint16{Resolve(personality.MySQL55, name), Resolve(personality.MySQL84, name)}; got != want {
			t.Errorf("%s is %v, want %v", name, got, want)
		}
	}
}
