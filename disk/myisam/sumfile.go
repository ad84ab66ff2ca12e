package myisam

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io/fs"

	"github.com/pandabeardb/panda/disk/dio"
)

// SumsSuffix ends the name of a table's file of checksums. MySQL's DROP DATABASE removes any .opt file, and would fail
// on one with an extension of its own.
const SumsSuffix = ".crc.opt"

const (
	sumsMagic     = 0x50435243 // PCRC
	sumsVersion   = 1
	sumsHeadBytes = 4 + 4 + 8 + 3*4 + 2*8
	sumsBytesMax  = sumsHeadBytes + 2*4*blocksMax + 4
)

// A sumFile is the content of that file. The package comment has its layout.
type sumFile struct {
	stamp       uint64
	header      uint32 // the checksum of the .MYI file's header
	layout      uint32 // Header.layout
	maintained  uint32 // Header.maintained
	data, index blockSums
}

func (s *sumFile) append(dst []byte) []byte {
	b := builder(dst)
	b.u(4, sumsMagic, sumsVersion)
	b.u(8, s.stamp)
	b.u(4, uint64(s.header), uint64(s.layout), uint64(s.maintained))
	b.u(8, uint64(s.data.size), uint64(s.index.size))
	for _, sums := range [][]uint32{s.data.sums, s.index.sums} {
		for _, sum := range sums {
			b = binary.BigEndian.AppendUint32(b, sum)
		}
	}
	return binary.BigEndian.AppendUint32(b, crc32.Checksum(b[len(dst):], castagnoli))
}

// parseSumFile returns nil for a file that is damaged or of another version.
func parseSumFile(data []byte) *sumFile {
	end := len(data) - 4
	r := &reader{data: data}
	if end < sumsHeadBytes || r.u(4) != sumsMagic || r.u(4) != sumsVersion || crc32.Checksum(data[:end], castagnoli) != binary.BigEndian.Uint32(data[end:]) {
		return nil
	}
	s := &sumFile{stamp: r.u(8), header: uint32(r.u(4)), layout: uint32(r.u(4)), maintained: uint32(r.u(4))}
	s.data.size, s.index.size = int64(r.u(8)), int64(r.u(8))
	dataBlocks, indexBlocks := blockCount(s.data.size, dataBlockBytes), blockCount(s.index.size, indexBlockBytes)
	if min(s.data.size, s.index.size, dataBlocks, indexBlocks) < 0 || 4*(dataBlocks+indexBlocks) != int64(end-sumsHeadBytes) {
		return nil
	}
	sums := make([]uint32, dataBlocks+indexBlocks)
	for i := range sums {
		sums[i] = binary.BigEndian.Uint32(data[sumsHeadBytes+4*i:])
	}
	s.data.sums, s.index.sums = sums[:dataBlocks:dataBlocks], sums[dataBlocks:]
	return s
}

// readSumFile returns a table's checksums if they can be read and have the stamp of its header, and otherwise nil.
func (e *Engine) readSumFile(table string, h *Header) *sumFile {
	if h.State.stamp == 0 {
		return nil
	}
	f, size, err := e.open(table+SumsSuffix, dio.ReadOnly)
	if err != nil {
		return nil
	}
	defer f.Close()
	data := make([]byte, min(size, sumsBytesMax))
	n, _ := f.ReadAt(data, 0) // a part of the file fails its checksum
	if s := parseSumFile(data[:n]); s != nil && s.stamp == h.State.stamp {
		return s
	}
	return nil
}

// writeSumFile replaces a table's checksums, without a sync. A table works without them, so a failure, such as a full
// disk or a name that is too long, is no error.
func (e *Engine) writeSumFile(table string, s *sumFile) {
	e.removeSumFile(table) // a hard link in a backup keeps its content
	f, err := e.disk.Open(table+SumsSuffix, dio.Create)
	if err != nil {
		return
	}
	_, err = f.WriteAt(s.append(make([]byte, 0, sumsHeadBytes+4*(len(s.data.sums)+len(s.index.sums)+1))), 0)
	if errors.Join(err, f.Close()) != nil {
		e.removeSumFile(table)
	}
}

// removeSumFile ignores a failure, since no other table has the stamp of a file that stays.
func (e *Engine) removeSumFile(table string) { _ = e.disk.Remove(table + SumsSuffix) }

func (e *Engine) renameSumFile(from, to string) {
	if err := e.disk.Rename(from+SumsSuffix, to+SumsSuffix); err != nil && !errors.Is(err, fs.ErrNotExist) {
		e.removeSumFile(from)
	}
}
