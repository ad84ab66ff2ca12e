package page

import (
	"bytes"
	"encoding/binary"
	"hash/adler32"
)

// Constants of InnoDB's fold hash (ut_fold_binary). Only the low 32 bits are kept.
const (
	foldFirst  = 1653893711
	foldSecond = 1463735687
)

// Fold computes InnoDB's checksum (ut_fold_binary), used by pages and by log checkpoints.
func Fold(b []byte) uint32 { return foldOn(0, b) }

// foldOn continues Fold from the intermediate value f.
func foldOn(f uint32, b []byte) uint32 {
	for _, c := range b {
		f = ((f^uint32(c)^foldFirst)<<8 + f) ^ foldSecond + uint32(c)
	}
	return f
}

const (
	checksumNone = 0xdeadbeef // written by a server with checksums disabled
	oldCovered   = 26
)

// Valid reports whether a page is intact. Both checksums must be correct or have an accepted substitute value, and the
// two copies of the LSN must match. A page of zeros was never written and is valid. `sum` is the page's NewChecksum.
func Valid(p []byte, sum uint32) bool {
	if u32(p, lsnOffset+4) != u32(p, Size-4) {
		return false
	}
	first, last := u32(p, checksumOffset), u32(p, Size-TrailerSize)
	if first == 0 && last == 0 && IsZero(p) {
		return true
	}
	// Before 4.0.14 the trailer held the high half of the LSN. Accepting that is safe, because the new checksum
	// covers the whole page.
	if last != checksumNone && last != u32(p, lsnOffset) && last != Fold(p[:oldCovered]) {
		return false
	}
	return first == 0 || first == checksumNone || first == sum
}

// NewChecksum computes the new-style checksum, which is stored in a page's first 4 bytes.
func NewChecksum(p []byte) uint32 {
	return Fold(p[numberOffset:flushLSNOffset]) + foldPage(p)
}

// NewChecksums computes the checksums of several pages. Each step of a checksum depends on the previous one, so
// interleaving several pages takes little longer than checksumming one page.
func NewChecksums(pages [][]byte, sums []uint32) {
	for i, p := range pages {
		sums[i] = Fold(p[numberOffset:flushLSNOffset])
	}
	const covered = Size - TrailerSize - DataOffset // 2 more than a multiple of 4
	for ; canFoldVectors && len(pages) >= 8; pages, sums = pages[8:], sums[8:] {
		var starts [8]*byte
		var folded [8]uint32
		for i := range starts {
			starts[i] = &pages[i][DataOffset:Size][0]
		}
		foldEight(&starts, covered&^3, &folded)
		for i, f := range folded {
			sums[i] += foldOn(f, pages[i][DataOffset+covered&^3:Size-TrailerSize])
		}
	}
	for ; !canFoldVectors && len(pages) >= 4; pages, sums = pages[4:], sums[4:] {
		var f [4]uint32
		f[0], f[1], f[2], f[3] = foldFour(pages[0][DataOffset:Size-TrailerSize], pages[1][DataOffset:Size-TrailerSize],
			pages[2][DataOffset:Size-TrailerSize], pages[3][DataOffset:Size-TrailerSize])
		for i := range f {
			sums[i] += f[i]
		}
	}
	for i, p := range pages {
		sums[i] += foldPage(p)
	}
}

// foldFour computes Fold of four slices of equal length.
func foldFour(p, q, r, s []byte) (a, b, c, d uint32) {
	q, r, s = q[:len(p)], r[:len(p)], s[:len(p)]
	for i, x := range p {
		a = ((a^uint32(x)^foldFirst)<<8 + a) ^ foldSecond + uint32(x)
		b = ((b^uint32(q[i])^foldFirst)<<8 + b) ^ foldSecond + uint32(q[i])
		c = ((c^uint32(r[i])^foldFirst)<<8 + c) ^ foldSecond + uint32(r[i])
		d = ((d^uint32(s[i])^foldFirst)<<8 + d) ^ foldSecond + uint32(s[i])
	}
	return a, b, c, d
}

// StampAll is Stamp for several pages that already have their LSNs.
func StampAll(pages [][]byte) {
	sums := make([]uint32, len(pages))
	NewChecksums(pages, sums)
	for i, p := range pages {
		copy(p[Size-4:], p[lsnOffset+4:lsnOffset+8])
		binary.BigEndian.PutUint32(p[checksumOffset:], sums[i])
		binary.BigEndian.PutUint32(p[Size-TrailerSize:], Fold(p[:oldCovered]))
	}
}

// Stamp prepares a page for writing: it sets the LSN in the header and trailer, and both checksums.
func Stamp(p []byte, lsn uint64) {
	binary.BigEndian.PutUint64(p[lsnOffset:], lsn)
	binary.BigEndian.PutUint32(p[Size-4:], uint32(lsn))
	binary.BigEndian.PutUint32(p[checksumOffset:], NewChecksum(p))
	binary.BigEndian.PutUint32(p[Size-TrailerSize:], Fold(p[:oldCovered]))
}

// ValidCompressed is Valid for a compressed page.
func ValidCompressed(p []byte) bool {
	sum := u32(p, checksumOffset)
	return sum == checksumNone || sum == CompressedChecksum(p) || sum == 0 && IsZero(p)
}

// CompressedChecksum computes the checksum in the first 4 bytes of a compressed page.
func CompressedChecksum(p []byte) uint32 {
	h := adler32.New()
	h.Write(p[numberOffset:lsnOffset])
	h.Write(p[typeOffset:flushLSNOffset])
	h.Write(p[spaceOffset:])
	// InnoDB's Adler-32 starts at 0 instead of 1.
	sum, n := h.Sum32(), uint32(lsnOffset-numberOffset+flushLSNOffset-typeOffset+len(p)-spaceOffset)
	low := (sum&0xffff + adlerModulus - 1) % adlerModulus
	high := (sum>>16 + adlerModulus - n%adlerModulus) % adlerModulus
	return high<<16 | low
}

const adlerModulus = 65521

// IsZero reports whether all bytes are zero.
func IsZero(p []byte) bool { return len(p) == 0 || p[0] == 0 && bytes.Equal(p[1:], p[:len(p)-1]) }
