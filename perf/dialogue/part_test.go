package dialogue

import (
	"math/rand/v2"
	"testing"
)

func TestParsePart(t *testing.T) {
	g := Part{Writer: 3, Version: 7, Length: 5000}
	value := g.Append(nil, "key")
	got, scratch, err := ParsePart(value, nil, "key")
	if err != nil || got != g {
		t.Fatalf("%v, %v", got, err)
	}
	refuse := func(what string, value []byte, key string) {
		t.Helper()
		if _, _, err := ParsePart(value, scratch, key); err == nil {
			t.Errorf("%s was accepted", what)
		}
	}
	if v := VersionOf(value[:10]); v != 7 {
		t.Errorf("version %d", v)
	}
	if v := VersionOf([]byte("1")); v != 0 {
		t.Errorf("got version %d for a value that is too short", v)
	}
	refuse("another key's value", value, "kez")
	refuse("a truncated value", value[:4999], "key")
	torn := append([]byte(nil), value...)
	copy(torn[2500:], Part{Writer: 3, Version: 8, Length: 5000}.Append(nil, "key")[2500:])
	refuse("a torn value", torn, "key")
	refuse("none", []byte("what is this"), "key")
}

// Each kind is drawn in proportion to its weight.
func TestMix(t *testing.T) {
	m := Mix[int]{{1, 0}, {0, 1}, {3, 2}}
	random := rand.New(rand.NewPCG(1, 2))
	var made [3]int
	for range 4000 {
		made[m.Draw(random)]++
	}
	if made[0] < 800 || made[0] > 1200 || made[1] != 0 {
		t.Errorf("made %v", made)
	}
}
