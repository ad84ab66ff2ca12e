package diotest

import (
	"bytes"
	"math/rand/v2"
	"testing"
)

// TestContentEqualsSlice applies random writes and size changes to several contents that are clones of each other, and
// to plain byte slices.
func TestContentEqualsSlice(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	position := func() int { // often at or next to the edge of a block
		return max(0, random.IntN(5)*blockSize+[]int{-1, 0, 1, random.IntN(blockSize)}[random.IntN(4)])
	}
	var contents [3]content
	var models [3][]byte
	extend := func(b []byte, size int) []byte { return append(b, make([]byte, max(0, size-len(b)))...) }
	for step := range 2000 {
		i, at := random.IntN(len(contents)), position()
		switch random.IntN(4) {
		case 0:
			from := random.IntN(len(contents))
			contents[i], models[i] = contents[from].clone(), bytes.Clone(models[from])
		case 1:
			contents[i].resize(int64(at))
			models[i] = extend(models[i], at)[:at]
		default:
			p, factor := make([]byte, 1+position()/2), random.IntN(4) // some writes are all zeros
			for j := range p {
				p[j] = byte((step + j) % 251 * factor)
			}
			contents[i].write(p, int64(at))
			models[i] = extend(models[i], at+len(p))
			copy(models[i][at:], p)
		}
		for i, model := range models {
			for _, at := range []int{0, position()} {
				p := bytes.Repeat([]byte{0xff}, len(model)+1)
				n := contents[i].read(p, int64(at))
				if !bytes.Equal(p[:n], model[min(at, len(model)):]) {
					t.Fatalf("after step %d, content %d differs from offset %d on", step, i, at)
				}
			}
		}
	}
}
