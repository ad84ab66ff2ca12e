package page

import "sync"

// Each step of Fold depends on the previous one, so a plain loop takes six cycles for each byte. But bit i of the next
// state is bit i of the current state, XORed with a value that depends only on lower bits and on the input. Once the
// lower bits are known for all steps, bit i is therefore a prefix XOR, which can be computed for all steps at once.
//
// foldPage cuts a page into 256 segments, one for each bit of a vector. It computes the 32 bits of the state one after
// the other: first the parity of each segment, which gives the bit's value at the start of each segment, and then the
// bit and its carries at each step of all segments.

const segmentBytes = Size / 256

// A lanes value has one bit for each segment.
type lanes [4]uint64

// A plane holds one bit of a variable at each step of each segment.
type plane [segmentBytes]lanes

// foldPlanes is the scratch memory of foldPage.
type foldPlanes struct {
	// bits starts as the input's bits. Bit i of the state replaces bits[i%8] with bit i+8 of Fold's shifted term.
	bits           [8]plane
	carries        [2]plane // of Fold's two additions
	spare, nothing plane    // `nothing` stays zero
}

var foldScratch = sync.Pool{New: func() any { return new(foldPlanes) }}

// foldPage returns Fold(p[DataOffset:Size-TrailerSize]).
func foldPage(p []byte) uint32 {
	if !canFoldVectors {
		return Fold(p[DataOffset : Size-TrailerSize])
	}
	s := foldScratch.Get().(*foldPlanes)
	defer foldScratch.Put(s)
	splitBits(&s.bits, (*[Size]byte)(p))
	for i := range s.bits {
		transposePlane(&s.bits[i], &s.spare, &s.carries[0])
	}
	s.carries = [2]plane{}
	// The checksum covers only a part of the first and the last segment, so the plain loop handles those.
	first, last := Fold(p[DataOffset:segmentBytes]), uint32(0)
	for i := range 32 {
		input, shifted := &s.bits[i%8], &s.nothing
		if i >= 8 {
			input, shifted = shifted, input
		}
		var state lanes
		planeParity(&state, &s.bits[i%8], &s.carries)
		state[0] = state[0]&^1 | uint64(first>>i&1)
		state.prefixXOR()
		last |= uint32(state[3]>>63) << i
		foldPlane(&state, input, shifted, &s.bits[i%8], &s.carries, -(uint64(foldFirst) >> i & 1), -(uint64(foldSecond) >> i & 1))
	}
	return foldOn(last, p[Size-segmentBytes:Size-TrailerSize])
}

// prefixXOR replaces each bit with the XOR of all bits before it.
func (l *lanes) prefixXOR() {
	var before uint64
	for i, bits := range l {
		x := bits
		x ^= x << 1
		x ^= x << 2
		x ^= x << 4
		x ^= x << 8
		x ^= x << 16
		x ^= x << 32
		x ^= before
		l[i], before = x^bits, -(x >> 63)
	}
}

// splitBits writes bit i of each byte to bits[i]. Each group of eight segments gives one byte for each step.
//
//go:noescape
func splitBits(bits *[8]plane, p *[Size]byte)

// transposePlane reorders a plane's bytes from [group][step] to [step][group]. It overwrites `a` and `b`.
//
//go:noescape
func transposePlane(p, a, b *plane)

// planeParity returns the XOR of three planes over all steps.
//
//go:noescape
func planeParity(parity *lanes, p *plane, carries *[2]plane)

// foldPlane runs all steps for one bit, from the states in `start`. It replaces the carries with those of the next bit,
// and writes the bit of the shifted term to `next`. `first` and `second` are the constants' bit, repeated 64 times.
//
//go:noescape
func foldPlane(start *lanes, input, shifted, next *plane, carries *[2]plane, first, second uint64)
