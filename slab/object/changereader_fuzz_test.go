package object

import (
	"math/rand/v2"
	"testing"
)

// FuzzChangeReader reads the steps of any change. Each step must consume input, and a change without its last byte must
// be damaged or have fewer steps.
func FuzzChangeReader(f *testing.F) {
	s, log := recorded(f)
	r := rand.New(rand.NewPCG(1, 5))
	for i := range 60 {
		name := []byte("hszlxt"[i%6 : i%6+1])
		s.Lock(name, now)
		changeAny(f, s, r, name)
		s.Unlock()
		f.Add(log.changes[len(log.changes)-1].Value)
	}
	f.Fuzz(func(t *testing.T, change []byte) {
		count := func(change []byte) (steps int, isWhole bool) {
			in, ok := ReadChange(change)
			for step := new(Step); in.Next(step); steps++ {
				if steps+len(step.Elements) > len(change) {
					t.Fatalf("%d bytes have %d steps, the last with %d elements", len(change), steps, len(step.Elements))
				}
			}
			return steps, ok && !in.Damaged()
		}
		if steps, isWhole := count(change); isWhole {
			if fewer, isWhole := count(change[:len(change)-1]); isWhole && fewer >= steps {
				t.Fatalf("%q has %d steps, and %d without its last byte", change, steps, fewer)
			}
		}
	})
}
