package hll

import (
	"bytes"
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

// TestUnion merges up to four values in every mix of encodings, and compares the result with the registers' maximum.
func TestUnion(t *testing.T) {
	const sparseMax = 3000
	random := rand.New(rand.NewPCG(3, 4))
	for mix := 1; mix < 1<<5; mix++ { // each bit below the highest one is a value, and 1 means dense
		for _, raised := range []int{20, 700} { // three values of 700 registers exceed sparseMax
			var u union
			var all registers
			anyDense := false
			for forms := mix; forms > 1; forms >>= 1 {
				var r registers
				isDense, n, highest := forms&1 == 1, raised, sparseValueMax
				if isDense {
					anyDense, n, highest = true, count, 1<<registerBits-1
				}
				for range n {
					r[random.IntN(count)] = uint8(random.IntN(highest + 1))
				}
				for at, v := range r {
					all[at] = max(all[at], v)
				}
				b, _ := r.appendSparse(nil, sparseMax)
				if isDense {
					b = r.appendDense(nil)
				}
				if !u.add(b) {
					t.Fatalf("mix %b: a value was refused", mix)
				}
			}
			want, fits := all.appendSparse(nil, sparseMax)
			if anyDense || !fits {
				want = all.appendDense(nil)
			}
			if !bytes.Equal(u.encode(sparseMax), want) {
				t.Errorf("mix %b with %d raised registers: the union is wrong", mix, raised)
			}
		}
	}
}
