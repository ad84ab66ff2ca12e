package hll

import (
	"math"
	"math/rand/v2"
	"strconv"
	"testing"
)

// TestForms adds elements one by one. Both encodings must return the same registers, and the estimate must stay within
// five times the expected error.
func TestForms(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var r registers
	for n := 1; n <= 20_000; n++ {
		at, v := register([]byte(strconv.Itoa(random.Int())))
		r[at] = max(r[at], v)
		if n%101 != 0 && n > 2000 {
			continue
		}
		b, ok := r.appendSparse(nil, 3000)
		if !ok && len(b) > 0 {
			t.Fatalf("%d elements: a sparse form that is too long left output behind", n)
		}
		if back := (registers{}); ok && (!back.merge(b) || back != r) {
			t.Fatalf("%d elements: the sparse form is wrong", n)
		}
		var back registers
		if b := r.appendDense(nil); len(b) != denseSize || !back.merge(b) || back != r {
			t.Fatalf("%d elements: the dense form is wrong", n)
		}
		if e := float64(r.estimate()); math.Abs(e-float64(n)) > 1+0.04*float64(n) {
			t.Fatalf("%d elements are estimated as %v", n, e)
		}
	}
}
