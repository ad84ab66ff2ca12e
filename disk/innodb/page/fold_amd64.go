package page

import "golang.org/x/sys/cpu"

// canFoldVectors reports whether the CPU can run foldEight and the vector code of foldPage.
var canFoldVectors = cpu.X86.HasAVX2

// foldEight computes Fold over n bytes of eight pages. n must be a positive multiple of 4.
//
//go:noescape
func foldEight(pages *[8]*byte, n int, sums *[8]uint32)
