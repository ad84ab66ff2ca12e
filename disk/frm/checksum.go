package frm

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"slices"

	"github.com/pandabeardb/panda/disk"
)

// sumName precedes the checksum in the file of a table, a view, a trigger or a MERGE table's list. MySQL skips the
// checksum, and drops it when rewriting the file. The number in sumName is the format version.
const sumName = "panda_checksum_1"

// In a table's file, the checksum lies in the padding after the header, within the same disk sector. It consists of
// sumName, the server version that was in the header at the time, and a CRC-32 of the file.
const (
	sumAt        = 128
	sumVersionAt = sumAt + len(sumName)
	sumCRCAt     = sumVersionAt + 4
	sumEnd       = sumCRCAt + 4

	versionAt = 51 // in the header
	// MySQL's and MariaDB's CHECK TABLE write their own version into the header, and change nothing else.
	serverVersionMin, serverVersionMax = 50100, 199999
)

// ErrChecksum means that a table's definition has changed since it was written.
var ErrChecksum = fmt.Errorf("%w: it does not match its checksum; restore the file, or copy the .frm file from an empty table "+
	"with the same definition", ErrDamaged)

// AppendChecked is Append with a checksum, which ReadTable verifies.
func AppendChecked(dst []byte, t *disk.Table) ([]byte, error) {
	start := len(dst)
	dst, err := Append(dst, t)
	if err == nil {
		addChecksum(dst[start:])
	}
	return dst, err
}

// HasChecksum reports whether a table's file has a checksum.
func HasChecksum(data []byte) bool {
	return len(data) >= sumEnd && data[0] == 0xfe && string(data[sumAt:sumVersionAt]) == sumName
}

// WriteChecksum adds a checksum to a file, unless the file already has one or has no room for it. data is the file's
// content, which Parse must accept. sumName is written last, so a concurrent reader sees the whole checksum or none.
func WriteChecksum(f io.WriterAt, data []byte) (err error) {
	if addChecksum(data) {
		if _, err = f.WriteAt(data[sumVersionAt:sumEnd], int64(sumVersionAt)); err == nil {
			_, err = f.WriteAt(data[sumAt:sumVersionAt], sumAt)
		}
	}
	return err
}

func addChecksum(data []byte) bool {
	u16 := func(at int) int { return int(binary.LittleEndian.Uint16(data[at:])) }
	if len(data) < sumEnd || headSize+u16(4)+4*u16(8) > sumAt || u16(6) < sumEnd || slices.Max(data[sumAt:sumEnd]) != 0 {
		return false
	}
	copy(data[sumAt:], sumName)
	copy(data[sumVersionAt:sumCRCAt], data[versionAt:])
	binary.LittleEndian.PutUint32(data[sumCRCAt:], sumTable(data))
	return true
}

func sumTable(data []byte) (sum uint32) {
	for _, part := range [][]byte{data[:versionAt], data[versionAt+4 : sumCRCAt], data[sumEnd:]} {
		sum = crc32.Update(sum, crc32.IEEETable, part)
	}
	return sum
}

// matchesChecksum reports whether a table's file matches its checksum. It also returns true if the file has no
// checksum.
func matchesChecksum(data []byte) bool {
	if !HasChecksum(data) {
		return true
	}
	version := binary.LittleEndian.Uint32(data[versionAt:])
	return binary.LittleEndian.Uint32(data[sumCRCAt:]) == sumTable(data) &&
		(version >= serverVersionMin && version <= serverVersionMax || bytes.HasPrefix(data[versionAt:], data[sumVersionAt:sumCRCAt]))
}

// sumText returns the checksum of a text, in the form that is stored after sumName.
func sumText(text []byte) string { return fmt.Sprintf("%08x", crc32.ChecksumIEEE(text)) }
