//go:build !amd64 && !arm64

package simd

func supported() []level { return []level{plain} }

// These functions are never called, because the only level here is plain.

const errNoVectors = "BUG: simd: no vector routines on this architecture"

func combineBlocks(Op, *byte, *byte, *byte, int) { panic(errNoVectors) }
func countBlocks(*byte, int) int                 { panic(errNoVectors) }
func spanBlocks(*byte, int, uint64) int          { panic(errNoVectors) }
func maxUnpackedBlocks(*byte, *byte, int)        { panic(errNoVectors) }
func maxPackedBlocks(*byte, *byte, int)          { panic(errNoVectors) }
func packBlocks(*byte, *byte, int)               { panic(errNoVectors) }
func crcCarryless(*byte, int, *[4]uint64) uint16 { panic(errNoVectors) }
