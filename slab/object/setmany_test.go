package object

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"
)

// TestSetStringsInPlace compares SetStrings with its general path. The keys may repeat, and may be missing, have an
// expiry, hold a list, or hold a string of another length.
func TestSetStringsInPlace(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	names := [][]byte{[]byte("a"), []byte("b"), []byte("c")}
	spaces, inPlace := [2]*Space{newSpace(t, 64<<20), newSpace(t, 64<<20)}, 0
	for round := range 2000 {
		var pairs [][]byte
		for range 1 + r.IntN(3) {
			pairs = append(pairs, names[r.IntN(3)], bytes.Repeat([]byte{byte(r.Int())}, 4+r.IntN(8)/7))
		}
		name, disturbance := names[r.IntN(3)], r.IntN(8)
		for _, s := range spaces {
			s.LockEvery(now)
			switch disturbance {
			case 0:
				s.Remove(name)
			case 1:
				must(t, s.SetString(name, []byte("ends"), now+1000))
			case 2:
				s.Remove(name)
				l, err := s.EditList(name)
				must(t, err)
				must(t, l.Push(Head, name))
			}
		}
		fast, plain := spaces[0], spaces[1]
		must(t, fast.End())
		must(t, plain.End())
		if fast.allFitInPlace(pairs) {
			inPlace++
		}
		must(t, fast.SetStrings(pairs, 0))
		must(t, plain.replaceStrings(pairs, 0))
		if !slices.EqualFunc(fast.Changes(), plain.Changes(), func(a, b Change) bool { return equal(a.Name, b.Name) && a.What == b.What }) {
			t.Fatalf("round %d: changes %v, want %v", round, fast.Changes(), plain.Changes())
		}
		for _, name := range names {
			a, _, errA := fast.String(name)
			b, _, errB := plain.String(name)
			infoA, _ := fast.Info(name)
			infoB, _ := plain.Info(name)
			if errA != errB || !bytes.Equal(a.Bytes(), b.Bytes()) || infoA.ExpiresAtMS != infoB.ExpiresAtMS {
				t.Fatalf("round %d: key %s differs", round, name)
			}
		}
		fast.Unlock()
		plain.Unlock()
	}
	if inPlace < 200 {
		t.Errorf("only %d rounds wrote in place", inPlace)
	}
}
