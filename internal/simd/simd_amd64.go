package simd

import "github.com/klauspost/cpuid/v2"

const (
	avx2 level = 1 + iota
	avx512
)

// supported returns the levels of this processor, the best first. The AVX-512 level requires VBMI. This requirement
// excludes early processors that throttle under AVX-512.
func supported() []level {
	switch {
	case !cpuid.CPU.Supports(cpuid.AVX2, cpuid.CLMUL):
		return []level{plain}
	case !cpuid.CPU.Supports(cpuid.AVX512F, cpuid.AVX512BW, cpuid.AVX512VBMI, cpuid.AVX512VPOPCNTDQ):
		return []level{avx2, plain}
	}
	return []level{avx512, avx2, plain}
}

func combineBlocks(op Op, dst, a, b *byte, n int) {
	if selected == avx512 {
		combineAVX512(op, dst, a, b, n)
	} else {
		combineAVX2(op, dst, a, b, n)
	}
}

func countBlocks(p *byte, n int) int {
	if selected == avx512 {
		return countAVX512(p, n)
	}
	return countAVX2(p, n, &nibbleCounts)
}

func maxUnpackedBlocks(registers, packed *byte, n int) {
	if selected == avx512 {
		maxUnpackedAVX512(registers, packed, n, &spread)
	} else {
		maxUnpackedAVX2(registers, packed, n, &spread)
	}
}

func maxPackedBlocks(dst, src *byte, n int) { maxPackedAVX2(dst, src, n, &overlap, &gather) }

func packBlocks(packed, registers *byte, n int) { packAVX2(packed, registers, n, &gather) }

// Tables of byte shuffles.
var (
	nibbleCounts = [16]byte{0, 1, 1, 2, 1, 2, 2, 3, 1, 2, 2, 3, 2, 3, 3, 4}
	// `overlap` turns three bytes into two 16-bit words that share the middle byte.
	overlap = [16]byte{0, 1, 1, 2, 3, 4, 4, 5, 6, 7, 7, 8, 9, 10, 10, 11}
	// `gather` takes the low three bytes of each 32-bit word, and `spread` puts them back.
	gather = [16]byte{0, 1, 2, 4, 5, 6, 8, 9, 10, 12, 13, 14}
	spread = func() (t [64]byte) {
		for i := range t {
			t[i] = byte(i/4*3 + min(i%4, 2))
		}
		return t
	}()
)

//go:noescape
func combineAVX2(op Op, dst, a, b *byte, n int)

//go:noescape
func combineAVX512(op Op, dst, a, b *byte, n int)

//go:noescape
func countAVX2(p *byte, n int, table *[16]byte) int

//go:noescape
func countAVX512(p *byte, n int) int

//go:noescape
func spanBlocks(p *byte, n int, word uint64) int

//go:noescape
func maxUnpackedAVX2(registers, packed *byte, n int, table *[64]byte)

//go:noescape
func maxUnpackedAVX512(registers, packed *byte, n int, table *[64]byte)

//go:noescape
func maxPackedAVX2(dst, src *byte, n int, in, out *[16]byte)

//go:noescape
func packAVX2(packed, registers *byte, n int, table *[16]byte)

//go:noescape
func crcCarryless(p *byte, n int, constants *[4]uint64) uint16
