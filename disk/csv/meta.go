package csv

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"io/fs"

	"github.com/pandabeardb/panda/disk/dio"
)

const (
	metaEnd     = ".CSM"
	metaBytes   = 35 // size of the file as MySQL writes it
	metaMark    = 0xfe
	metaVersion = 1
	metaRows    = 2  // offset of the row count
	metaSums    = 10 // offset of sumsMagic, and of the CRC of the checksums that follow MySQL's bytes
	metaUsed    = 34 // offset of the in-use flag

	sumsMagic = "PCR1"
)

// A meta is the content of a .CSM file.
type meta struct {
	rows   int64
	closed bool       // the table was closed properly, and the row count is known
	sums   *checksums // nil: the file was last written by another program, or is damaged
}

// readMeta is loadMeta for a caller that needs only an estimate.
func readMeta(folder dio.FS, path string) meta {
	m, _ := loadMeta(folder, path)
	return m
}

// loadMeta reads a .CSM file. The result is zero if the file is missing or damaged.
func loadMeta(folder dio.FS, path string) (meta, error) {
	f, err := folder.Open(path+metaEnd, dio.ReadOnly)
	if errors.Is(err, fs.ErrNotExist) {
		return meta{}, nil
	} else if err != nil {
		return meta{}, err
	}
	defer f.Close()
	data := make([]byte, metaBytes+binary.Size(checksums{}))
	n, err := f.ReadAt(data, 0)
	if err != nil && !errors.Is(err, io.EOF) {
		return meta{}, err
	}
	return parseMeta(data, n), nil
}

// parseMeta parses a buffer of the file's full size, of which n bytes were read.
func parseMeta(data []byte, n int) (m meta) {
	var sums checksums
	if n < metaBytes || data[0] != metaMark || data[1] != metaVersion {
		return m
	}
	m.rows, m.closed = int64(binary.LittleEndian.Uint64(data[metaRows:])), data[metaUsed] == 0
	m.rows = max(m.rows, 0) // it is only an estimate, and has no checksum
	sum, isMarked := binary.LittleEndian.Uint32(data[metaSums+len(sumsMagic):]), string(data[metaSums:][:len(sumsMagic)]) == sumsMagic
	if _, err := binary.Decode(data[metaBytes:n], binary.LittleEndian, &sums); err == nil && isMarked && sum == crc32.Checksum(data[metaBytes:], castagnoli) {
		m.sums = &sums
	}
	return m
}

// writeMeta overwrites the file in one write, which lies within one disk sector.
func writeMeta(folder dio.FS, path string, m meta, durably bool) error {
	data := make([]byte, metaBytes)
	data[0], data[1] = metaMark, metaVersion
	binary.LittleEndian.PutUint64(data[metaRows:], uint64(m.rows))
	if !m.closed {
		data[metaUsed] = 1
	}
	if m.sums != nil {
		data, _ = binary.Append(data, binary.LittleEndian, m.sums) // fails only for a type without a fixed size
		copy(data[metaSums:], sumsMagic)
		binary.LittleEndian.PutUint32(data[metaSums+len(sumsMagic):], crc32.Checksum(data[metaBytes:], castagnoli))
	}
	f, err := folder.Open(path+metaEnd, dio.Create)
	if err != nil {
		return err
	}
	if _, err = f.WriteAt(data, 0); err == nil && durably {
		err = f.Sync()
	}
	return errors.Join(err, f.Close())
}
