package hll

import (
	"bytes"
	"encoding/binary"
	"math"
	"math/bits"

	"github.com/pandabeardb/panda/internal/simd"
)

const (
	magic     = "HYLL"
	headSize  = 16
	count     = 1 << 14 // the number of registers
	denseSize = headSize + count*registerBits/8
	dense     = 0
	sparse    = 1
	outdated  = 0x80 // a flag in the last byte of the header

	registerBits   = 6
	sparseValueMax = 32 // the largest value of a sparse register
	hashBits       = 50 // the hash bits in which zeros are counted
)

// The type `registers` holds the registers of one value, or the maximum of several values.
type registers [count]uint8

// hash is MurmurHash64A with Redis's seed.
func hash(b []byte) uint64 {
	const m, r, seed = 0xc6a4a7935bd1e995, 47, 0xadc83b19
	h := seed ^ uint64(len(b))*m
	for ; len(b) >= 8; b = b[8:] {
		k := binary.LittleEndian.Uint64(b) * m
		k ^= k >> r
		h = (h ^ k*m) * m
	}
	if len(b) > 0 {
		for i, c := range b {
			h ^= uint64(c) << (8 * i)
		}
		h *= m
	}
	h ^= h >> r
	h *= m
	return h ^ h>>r
}

// register returns the register of an element, and the value to which the element raises it.
func register(element []byte) (at int, v uint8) {
	h := hash(element)
	at = int(h % count)
	return at, uint8(bits.TrailingZeros64(h/count|1<<hashBits)) + 1
}

// getDense reads a dense register.
func getDense(b []byte, at int) uint8 {
	bit := at * registerBits
	i, shift := headSize+bit/8, bit%8
	v := uint16(b[i]) >> shift
	if shift > 8-registerBits {
		v |= uint16(b[i+1]) << (8 - shift)
	}
	return uint8(v) & (1<<registerBits - 1)
}

func setDense(b []byte, at int, v uint8) {
	const mask = 1<<registerBits - 1
	bit := at * registerBits
	i, shift := headSize+bit/8, bit%8
	b[i] = b[i]&^uint8(mask<<shift) | v<<shift
	if shift > 8-registerBits {
		b[i+1] = b[i+1]&^uint8(mask>>(8-shift)) | v>>(8-shift)
	}
}

// run decodes the first run of a sparse value: n registers with the value v, encoded in `size` bytes.
func run(b []byte) (n int, v uint8, size int) {
	switch {
	case b[0]&0x80 != 0:
		return int(b[0]&3) + 1, b[0]>>2&31 + 1, 1
	case b[0]&0x40 == 0:
		return int(b[0]&63) + 1, 0, 1
	case len(b) < 2:
		return count + 1, 0, 1 // damaged
	}
	return int(b[0]&63)<<8 + int(b[1]) + 1, 0, 2
}

// merge raises each register to at least its value in b. It returns false if b is damaged.
func (r *registers) merge(b []byte) bool {
	if b[4] == dense {
		simd.MaxUnpacked(r[:], b[headSize:])
		return true
	}
	return r.mergeRuns(b[headSize:], new(histogram))
}

// head appends the header of a value.
func head(dst []byte, form byte) []byte {
	dst = append(dst, magic...)
	dst = append(dst, form, 0, 0, 0)
	return append(dst, 0, 0, 0, 0, 0, 0, 0, outdated)
}

// appendSparse appends the sparse encoding. It returns false if that encoding would exceed the given length, or cannot
// represent the registers.
func (r *registers) appendSparse(dst []byte, most int) ([]byte, bool) {
	w := runWriter{b: head(dst, sparse)}
	fits := func() bool { return w.highest <= sparseValueMax && len(w.b)-len(dst) <= most+headSize }
	for rest := r[:]; len(rest) > 0 && fits(); {
		n := 1
		if rest[0] == 0 {
			n = simd.Span(rest, 0)
		}
		w.add(n, rest[0])
		rest = rest[n:]
	}
	if w.flush(); !fits() {
		return dst, false
	}
	return w.b, true
}

func (r *registers) appendDense(dst []byte) []byte {
	start := len(dst)
	dst = append(head(dst, dense), make([]byte, denseSize-headSize)...)
	simd.Pack(dst[start+headSize:], r[:])
	return dst
}

// A union collects the maximum of several values. Dense values are merged without unpacking them.
type union struct {
	result    []byte    // the maximum of the dense values, with a header; empty if there was none
	runs      registers // the maximum of the sparse values
	hasSparse bool
}

// add merges a value. It returns false if the value is damaged.
func (u *union) add(b []byte) bool {
	switch {
	case b[4] == sparse:
		u.hasSparse = true
		return u.runs.merge(b)
	case len(u.result) == 0:
		u.result = append(head(u.result, dense), b[headSize:]...)
	default:
		simd.MaxPacked(u.result[headSize:], b[headSize:])
	}
	return true
}

// encode returns the union as a value. That value is sparse if all added values were, and if it fits the given length.
func (u *union) encode(most int) []byte {
	switch {
	case len(u.result) == 0:
		if b, ok := u.runs.appendSparse(u.result, most); ok {
			return b
		}
	case !u.hasSparse:
		return u.result
	default:
		u.runs.merge(u.result)
	}
	return u.runs.appendDense(u.result[:0])
}

// A histogram counts the registers that have each value.
type histogram [1 << registerBits]int

// estimate builds the histogram with one vectorized pass per register value; about twenty values occur.
func (r *registers) estimate() uint64 {
	var have histogram
	for v, left := 0, count; left > 0; v++ {
		have[v] = bytes.Count(r[:], []byte{byte(v)})
		left -= have[v]
	}
	return have.estimate()
}

// estimate returns the estimated number of distinct elements, by the formula of O. Ertl, "New cardinality estimation
// algorithms for HyperLogLog sketches", 2017.
func (have *histogram) estimate() uint64 {
	const m = float64(count)
	z := m * tau((m-float64(have[hashBits+1]))/m)
	for i := hashBits; i >= 1; i-- {
		z = (z + float64(have[i])) / 2
	}
	z += m * sigma(float64(have[0])/m)
	return uint64(math.Round(m * m / (2 * math.Ln2) / z))
}

func tau(x float64) float64 {
	if x == 0 || x == 1 {
		return 0
	}
	y, z := 1.0, 1-x
	for before := math.NaN(); z != before; {
		before = z
		x = math.Sqrt(x)
		y /= 2
		z -= (1 - x) * (1 - x) * y
	}
	return z / 3
}

func sigma(x float64) float64 {
	if x == 1 {
		return math.Inf(1)
	}
	y, z := 1.0, x
	for before := math.NaN(); z != before; {
		before = z
		x *= x
		z += x * y
		y *= 2
	}
	return z
}
