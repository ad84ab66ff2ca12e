package pages

import "unsafe"

// HugePage is the huge page size on amd64, and on arm64 with 4 KiB pages. A Mapping is aligned to it, so that the
// kernel can use huge pages.
const HugePage = 2 << 20

// OffsetIn returns the offset of the subslice b within the slice `whole`.
func OffsetIn(whole, b []byte) int64 {
	return int64(uintptr(unsafe.Pointer(unsafe.SliceData(b))) - uintptr(unsafe.Pointer(unsafe.SliceData(whole))))
}
