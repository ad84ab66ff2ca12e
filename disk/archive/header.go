package archive

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
)

// Offsets in the header. The fields in between are left as they are.
const (
	frmAt           = 5  // position and length of the embedded .frm file
	checkAt         = 13 // 8 bytes that MySQL sets to zero; see checksum.go
	startAt         = 21
	rowsAt          = 29
	checkpointAt    = 45
	autoIncrementAt = 53
	longestAt       = 61
	shortestAt      = 65
	dirtyAt         = 77
	headerBytes     = 78
)

var (
	// ErrDamaged means that a .ARZ file does not match its header.
	ErrDamaged = errors.New("the archive is damaged")

	errOldFormat = errors.New("the archive has the format of MySQL 5.0; convert it on that server (ALTER TABLE … ENGINE=MyISAM)")
)

// A header is the beginning of a .ARZ file.
type header [headerBytes]byte

// newHeader returns the header of an empty table. An embedded .frm file of frmBytes bytes follows the header.
func newHeader(frmBytes int) *header {
	h := &header{0xfe, 3, 1, 16} // magic number, version, minor version, buffer size in KB
	binary.LittleEndian.PutUint32(h[frmAt:], headerBytes)
	binary.LittleEndian.PutUint32(h[frmAt+4:], uint32(frmBytes))
	h.put(startAt, uint64(headerBytes+frmBytes))
	h.put(checkpointAt, h.get(startAt))
	return h
}

func readHeader(f io.ReaderAt, size int64) (*header, error) {
	h := new(header)
	n, err := f.ReadAt(h[:], 0)
	switch {
	case n >= 2 && h[0] == 0x1f && h[1] == 0x8b:
		return nil, errOldFormat
	case n < headerBytes && err != io.EOF:
		return nil, err
	case n < headerBytes || h[0] != 0xfe || h[1] != 3 || h.get(startAt) < headerBytes || h.get(startAt) > uint64(size):
		return nil, fmt.Errorf("%w: its header is wrong", ErrDamaged)
	}
	return h, nil
}

func (h *header) get(at int) uint64    { return binary.LittleEndian.Uint64(h[at:]) }
func (h *header) put(at int, n uint64) { binary.LittleEndian.PutUint64(h[at:], n) }

// noteRow counts a row of n bytes. MySQL sizes its read buffer by the longest row.
func (h *header) noteRow(n int) {
	h.put(rowsAt, h.get(rowsAt)+1)
	longest, shortest := binary.LittleEndian.Uint32(h[longestAt:]), binary.LittleEndian.Uint32(h[shortestAt:])
	binary.LittleEndian.PutUint32(h[longestAt:], max(longest, uint32(n)))
	if shortest == 0 || uint32(n) < shortest {
		binary.LittleEndian.PutUint32(h[shortestAt:], uint32(n))
	}
}
