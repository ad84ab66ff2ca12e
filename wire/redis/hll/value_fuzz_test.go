package hll

import (
	"bytes"
	"testing"
)

// FuzzValue reads any runs, which a client can store with SET. The functions that work on runs must agree with the
// plain registers, also on whether the runs are damaged.
func FuzzValue(f *testing.F) {
	f.Add(emptyRuns, []byte("a"))
	f.Add([]byte{0x02, 0xff, 0x80, 0x7f, 0xf7}, []byte("b"))
	f.Fuzz(func(t *testing.T, runs, element []byte) {
		const most = denseSize
		var r registers
		value, updates := append(head(nil, sparse), runs...), appendUpdates(nil, [][]byte{element})
		valid, covered := r.merge(value), isCovered(runs, updates)
		n, ok := estimate(value)
		if ok != valid || valid && n != r.estimate() {
			t.Fatalf("the estimate is %d, %v; want %d, %v", n, ok, r.estimate(), valid)
		}
		at, v := register(element)
		if valid && covered != (r[at] >= v) {
			t.Fatalf("covered is %v", covered)
		}
		r[at] = max(r[at], v)
		got, ok := appendUpdated(nil, runs, updates, most)
		if want, fits := r.appendSparse(nil, most); ok != (valid && fits) || ok && !bytes.Equal(got, want) {
			t.Fatalf("the update gives %x, %v; want %x", got, ok, want)
		}
		packed := head(nil, dense)
		packed = append(packed, bytes.Repeat(append(runs[:len(runs):len(runs)], 0), denseSize/(len(runs)+1)+1)...)[:denseSize]
		r = registers{}
		if n, _ = estimate(packed); !r.merge(packed) || n != r.estimate() || !bytes.Equal(r.appendDense(nil), packed) {
			t.Fatal("a dense value of the same bytes does not read back")
		}
	})
}
