package vector

import (
	"math/bits"
	"slices"
)

// An IntegerSet is an immutable set of integers: the elements of an IN list, or the keys of a hash join.
type IntegerSet struct {
	least  int64
	span   uint64   // the greatest element minus the least
	bitmap []uint64 // one bit per element, offset by the least element; nil if the set is sparse
	table  []int64  // open addressing; an empty slot holds the least element
	shift  uint     // shift that maps a hash to a slot of the table
}

// A bitmap may take bitmapBitsFree bits, plus bitsPerElement per element, which is what a hash table would need.
const bitmapBitsFree, bitsPerElement = 1 << 20, 128

// NewIntegerSet returns a set of the given integers.
func NewIntegerSet(elements []int64) *IntegerSet {
	if len(elements) == 0 {
		return &IntegerSet{bitmap: []uint64{0}}
	}
	s := &IntegerSet{least: slices.Min(elements)}
	if s.span = uint64(slices.Max(elements) - s.least); s.span < bitmapBitsFree+bitsPerElement*uint64(len(elements)) {
		s.bitmap = make([]uint64, s.span/64+1)
		for _, n := range elements {
			s.bitmap[uint64(n-s.least)/64] |= 1 << (uint64(n-s.least) % 64)
		}
		return s
	}
	slotBits := bits.Len(uint(len(elements))) + 1
	s.table, s.shift = slices.Repeat([]int64{s.least}, 1<<slotBits), uint(64-slotBits)
	for _, n := range elements {
		*s.slot(n) = n
	}
	return s
}

// slot returns the slot that holds n, or the empty one where it belongs.
func (s *IntegerSet) slot(n int64) *int64 {
	const goldenRatio = 0x9e3779b97f4a7c15
	at := int(uint64(n) * goldenRatio >> s.shift)
	for s.table[at] != n && s.table[at] != s.least {
		at = (at + 1) & (len(s.table) - 1)
	}
	return &s.table[at]
}

func (s *IntegerSet) contains(n int64) bool {
	distance := uint64(n - s.least)
	switch {
	case distance > s.span:
		return false
	case s.bitmap != nil:
		return s.bitmap[distance/64]>>(distance%64)&1 != 0
	}
	return *s.slot(n) == n
}
