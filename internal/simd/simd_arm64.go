package simd

import "github.com/klauspost/cpuid/v2"

const neon level = 1

// supported returns the levels of this processor, the best first.
func supported() []level {
	if cpuid.CPU.Supports(cpuid.ASIMD, cpuid.PMULL) {
		return []level{neon, plain}
	}
	return []level{plain}
}

//go:noescape
func combineBlocks(op Op, dst, a, b *byte, n int)

//go:noescape
func countBlocks(p *byte, n int) int

//go:noescape
func spanBlocks(p *byte, n int, word uint64) int

//go:noescape
func maxUnpackedBlocks(registers, packed *byte, n int)

//go:noescape
func maxPackedBlocks(dst, src *byte, n int)

//go:noescape
func packBlocks(packed, registers *byte, n int)

//go:noescape
func crcCarryless(p *byte, n int, constants *[4]uint64) uint16
