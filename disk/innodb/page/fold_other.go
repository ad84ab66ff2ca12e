//go:build !amd64

package page

const canFoldVectors = false

func foldEight(*[8]*byte, int, *[8]uint32) { panic("BUG: eight pages cannot be folded at once here") }

// foldPage returns Fold of the bytes between a page's header and its trailer.
func foldPage(p []byte) uint32 { return Fold(p[DataOffset : Size-TrailerSize]) }
