package simd

import (
	"encoding/binary"
	"math/bits"
)

// level is an instruction set. Its values other than `plain` depend on the architecture.
type level uint8

const plain level = 0

// selected is the best level that the processor supports. Only tests change it.
var selected = supported()[0]

// blockBytes is the unit of the vector routines for bitmaps.
const blockBytes = 64

// Op is a bitwise operation.
type Op int

// The assembly code depends on these values.
const (
	And Op = iota
	Or
	Xor
	Not // complements the first operand
)

// Combine sets dst to `a op b`. The operands are at least as long as dst, and either may be dst itself.
func Combine(op Op, dst, a, b []byte) {
	a, b = a[:len(dst)], b[:len(dst)]
	i := 0
	if selected != plain && len(dst) >= blockBytes {
		i = len(dst) &^ (blockBytes - 1)
		combineBlocks(op, &dst[0], &a[0], &b[0], i)
	}
	for le := binary.LittleEndian; i+8 <= len(dst); i += 8 {
		le.PutUint64(dst[i:], op.apply(le.Uint64(a[i:]), le.Uint64(b[i:])))
	}
	for ; i < len(dst); i++ {
		dst[i] = byte(op.apply(uint64(a[i]), uint64(b[i])))
	}
}

func (op Op) apply(a, b uint64) uint64 {
	switch op {
	case And:
		return a & b
	case Or:
		return a | b
	case Xor:
		return a ^ b
	}
	return ^a
}

// OnesCount returns the number of bits that are set.
func OnesCount(b []byte) (n int) {
	if selected != plain && len(b) >= blockBytes {
		whole := len(b) &^ (blockBytes - 1)
		n, b = countBlocks(&b[0], whole), b[whole:]
	}
	for ; len(b) >= 8; b = b[8:] {
		n += bits.OnesCount64(binary.LittleEndian.Uint64(b))
	}
	for _, x := range b {
		n += bits.OnesCount8(x)
	}
	return n
}

// Span returns how many bytes at the start of b are equal to x.
func Span(b []byte, x byte) (n int) {
	word := uint64(x) * 0x0101010101010101
	if selected != plain && len(b) >= blockBytes {
		n = spanBlocks(&b[0], len(b)&^(blockBytes-1), word)
	}
	for n+8 <= len(b) && binary.LittleEndian.Uint64(b[n:]) == word {
		n += 8
	}
	for n < len(b) && b[n] == x {
		n++
	}
	return n
}

// HyperLogLog packs four registers of 6 bits into three bytes, the lowest bits first. The vector routines work on
// blocks of 64 registers, and may touch up to 16 packed bytes after their last block. The Go code therefore handles the
// end of the input.
const blockRegisters = 64

func vectorRegisters(n int) int {
	if selected == plain {
		return 0
	}
	return max(0, n/blockRegisters-1) * blockRegisters
}

// MaxUnpacked sets each register to the maximum of its own value and the corresponding packed value. The number of
// registers must be a multiple of 4.
func MaxUnpacked(registers, packed []byte) {
	packed = packed[:len(registers)/4*3]
	if n := vectorRegisters(len(registers)); n > 0 {
		maxUnpackedBlocks(&registers[0], &packed[0], n)
		registers, packed = registers[n:], packed[n/4*3:]
	}
	for ; len(registers) >= 4; registers, packed = registers[4:], packed[3:] {
		r, p := registers[:4], packed[:3]
		r[0] = max(r[0], p[0]&63)
		r[1] = max(r[1], (p[0]>>6|p[1]<<2)&63)
		r[2] = max(r[2], (p[1]>>4|p[2]<<4)&63)
		r[3] = max(r[3], p[2]>>2)
	}
}

// MaxPacked sets each packed register of dst to the maximum of its own value and the corresponding one of src. The length
// of dst must be a multiple of 3.
func MaxPacked(dst, src []byte) {
	src = src[:len(dst)]
	if n := vectorRegisters(len(dst) / 3 * 4); n > 0 {
		maxPackedBlocks(&dst[0], &src[0], n)
		dst, src = dst[n/4*3:], src[n/4*3:]
	}
	for ; len(dst) >= 3; dst, src = dst[3:], src[3:] {
		d, s := dst[:3], src[:3]
		a, b := uint32(d[0])|uint32(d[1])<<8|uint32(d[2])<<16, uint32(s[0])|uint32(s[1])<<8|uint32(s[2])<<16
		m := max(a&63, b&63) | max(a&(63<<6), b&(63<<6)) | max(a&(63<<12), b&(63<<12)) | max(a&(63<<18), b&(63<<18))
		d[0], d[1], d[2] = byte(m), byte(m>>8), byte(m>>16)
	}
}

// Pack packs registers into 6 bits each. Each register must be below 64, and the number of registers must be a multiple
// of 4.
func Pack(packed, registers []byte) {
	packed = packed[:len(registers)/4*3]
	if n := vectorRegisters(len(registers)); n > 0 {
		packBlocks(&packed[0], &registers[0], n)
		registers, packed = registers[n:], packed[n/4*3:]
	}
	for ; len(registers) >= 4; registers, packed = registers[4:], packed[3:] {
		r, p := registers[:4], packed[:3]
		p[0], p[1], p[2] = r[0]|r[1]<<6, r[1]>>2|r[2]<<4, r[2]>>4|r[3]<<2
	}
}
