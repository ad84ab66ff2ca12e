package myisam

import (
	"encoding/binary"
	"hash/crc32"
)

// A CopyCheck verifies a table's checksums while its files are copied. After Begin, it takes the contents of the .MYD
// file, the .MYI file and the checksum file, in that order and in pieces of any size.
type CopyCheck struct {
	Path        string
	data, index blockSums
	head, saved []byte
	savedBytes  int64 // the size of the .MYD file when its checksums were saved
}

// Begin calls readHead for the first bytes of the checksum file. They say where the checked rows end, which after a crash
// may be in the middle of a block.
func (c *CopyCheck) Begin(readHead func(head []byte)) {
	head := make([]byte, sumsHeadBytes)
	readHead(head)
	c.savedBytes = int64(binary.BigEndian.Uint64(head[sumsDataSizeAt:]))
}

// add extends the checksums by the next bytes of their file.
func (s *blockSums) add(p []byte, blockBytes int64) {
	for len(p) > 0 {
		b, n := s.size/blockBytes, min(int64(len(p)), blockBytes-s.size%blockBytes)
		if b < blocksMax {
			if b == int64(len(s.sums)) {
				s.sums = append(s.sums, 0)
			}
			s.sums[b] = crc32.Update(s.sums[b], castagnoli, p[:n])
		}
		s.size, p = s.size+n, p[n:]
	}
}

// Data takes the next piece of the .MYD file.
func (c *CopyCheck) Data(p []byte) error {
	c.data.add(p[:min(int64(len(p)), max(c.savedBytes-c.data.size, 0))], dataBlockBytes)
	return nil
}

// Index takes the next piece of the .MYI file.
func (c *CopyCheck) Index(p []byte) error {
	c.head = append(c.head, p[:min(len(p), headerMax-len(c.head))]...)
	c.index.add(p, indexBlockBytes)
	return nil
}

// Sums takes the next piece of the checksum file. After the last piece, it reports the first block with a wrong
// checksum.
func (c *CopyCheck) Sums(p []byte) error {
	c.saved = append(c.saved, p[:min(len(p), sumsBytesMax-len(c.saved))]...)
	saved := parseSumFile(c.saved)
	if saved == nil || saved.data.size != c.savedBytes { // Begin could not read the file
		return nil
	}
	h, err := ParseHeader(c.head)
	if err != nil {
		return &PlaceError{c.Path + ".MYI", 0, errHeader}
	}
	if valid, err := saved.restrictTo(h, c.Path); !valid {
		return err
	}
	if b := saved.data.firstDifference(&c.data, 0, dataBlockBytes); b >= 0 {
		return &PlaceError{c.Path + ".MYD", b * dataBlockBytes, ErrMismatch}
	}
	if b := saved.index.firstDifference(&c.index, blockCount(int64(h.Size), indexBlockBytes), indexBlockBytes); b >= 0 {
		return &PlaceError{c.Path + ".MYI", b * indexBlockBytes, ErrMismatch}
	}
	return nil
}

// firstDifference returns the first block that has a known checksum and is either different in the file or missing from
// it. It returns -1 if there is none.
func (s *blockSums) firstDifference(file *blockSums, first, blockBytes int64) int64 {
	for b := first; b < int64(len(s.sums)); b++ {
		grown := file.size > s.size && (b+1)*blockBytes > s.size
		if s.sums[b] != unknownSum && !grown && (b >= int64(len(file.sums)) || s.sums[b] != file.sums[b]) {
			return b
		}
	}
	return -1
}
