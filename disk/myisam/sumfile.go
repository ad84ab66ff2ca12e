package myisam

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io/fs"
	"syscall"

	"github.com/pandabeardb/panda/disk/dio"
)

// SumsSuffix is the suffix of a table's checksum file. It ends in .opt because MySQL's DROP DATABASE removes any .opt
// file, but fails on a file with an unknown extension.
const SumsSuffix = ".crc.opt"

const (
	sumsMagic      = 0x50435243 // PCRC
	sumsVersion    = 1
	sumsDataSizeAt = 4 + 4
	sumsHeadBytes  = 4 + 4 + 2*8 + 4
	sumsBytesMax   = sumsHeadBytes + headerMax + 2*4*blocksMax + 4
)

// A sumFile is the content of a checksum file. The package comment describes its layout.
type sumFile struct {
	header      []byte // of the .MYI file, when the table was closed
	data, index blockSums
}

func (s *sumFile) append(dst []byte) []byte {
	b := builder(dst)
	b.u(4, sumsMagic, sumsVersion)
	b.u(8, uint64(s.data.size), uint64(s.index.size))
	b.u(4, uint64(len(s.header)))
	b = append(b, s.header...)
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
	if end < sumsHeadBytes || r.u(4) != sumsMagic || r.u(4) != sumsVersion {
		return nil
	}
	s := &sumFile{}
	s.data.size, s.index.size = int64(r.u(8)), int64(r.u(8))
	sumsAt := sumsHeadBytes + int64(r.u(4))
	dataBlocks, indexBlocks := blockCount(s.data.size, dataBlockBytes), blockCount(s.index.size, indexBlockBytes)
	if min(s.data.size, s.index.size, dataBlocks, indexBlocks) < 0 || sumsAt+4*(dataBlocks+indexBlocks) != int64(end) ||
		crc32.Checksum(data[:end], castagnoli) != binary.BigEndian.Uint32(data[end:]) {
		return nil
	}
	sums := make([]uint32, dataBlocks+indexBlocks)
	for i := range sums {
		sums[i] = binary.BigEndian.Uint32(data[int(sumsAt)+4*i:])
	}
	s.header, s.data.sums, s.index.sums = data[sumsHeadBytes:sumsAt], sums[:dataBlocks:dataBlocks], sums[dataBlocks:]
	return s
}

// restrictTo drops the checksums that do not apply to a table with header h, and reports whether any remain. It fails
// if the header is damaged.
func (s *sumFile) restrictTo(h *Header, table string) (valid bool, err error) {
	if s == nil {
		return false, nil
	}
	saved, err := ParseHeader(s.header)
	if err != nil || saved.State.stamp != h.State.stamp || h.State.Changed&stateChanged != 0 || h.Options&optionCompress != 0 {
		return false, nil // another program has written the table; myisampack's only trace is optionCompress
	}
	differs := func(from, to int) bool {
		to = min(to, len(h.raw))
		return len(h.raw) != len(saved.raw) || from < to && !bytes.Equal(h.raw[from:to], saved.raw[from:to])
	}
	digestAt := saved.State.digestAt() // a power failure may keep the last digest in a closed table
	wasInUse, sameState := h.State.writes != 0, !differs(countsAt, digestAt) && !differs(digestAt+digestBytes, saved.State.keyMapAt()+8)
	if differs(0, stateAt) || differs(saved.baseAt, saved.Size) || !sameState && !wasInUse && !h.unclean() {
		return false, &PlaceError{table + ".MYI", 0, errHeader}
	}
	if !wasInUse {
		return sameState, nil
	}
	// The table's earlier rows are unchanged, except in the regions that the header marks as overwritten.
	blocks := regionBytes(s.data.size) / dataBlockBytes
	for b := range s.data.sums {
		if h.State.overwritten>>(int64(b)/blocks)&1 != 0 {
			s.data.sums[b] = unknownSum
		}
	}
	s.index = blockSums{}
	return h.unclean(), nil
}

// validSums returns those of a table's saved checksums that apply to its files, or nil.
func (e *Engine) validSums(table string, h *Header) (*sumFile, error) {
	if e.unchecked {
		return nil, nil
	}
	if h.unclean() {
		if isInterrupted, err := e.isRepairInterrupted(table); err != nil || isInterrupted {
			return nil, err
		}
	}
	s, err := e.readSumFile(table)
	if err != nil {
		return nil, err
	}
	valid, err := s.restrictTo(h, table)
	if err != nil && e.damaged != nil {
		e.damaged(err)
		return nil, nil
	}
	if !valid {
		return nil, err
	}
	return s, nil
}

// isRepairInterrupted reports whether a repair has replaced the data file but not the index file. Repairs by earlier
// releases leave the stamp in the index file.
func (e *Engine) isRepairInterrupted(table string) (isInterrupted bool, err error) {
	exists := func(end string) bool {
		f, failed := e.disk.Open(table+RepairSuffix+end, dio.ReadOnly)
		if failed == nil {
			f.Close()
		} else if !errors.Is(failed, fs.ErrNotExist) && !errors.Is(failed, syscall.ENAMETOOLONG) {
			err = failed
		}
		return failed == nil
	}
	isInterrupted = exists(".MYI") && !exists(".MYD")
	return isInterrupted, err
}

// readSumFile returns a table's checksums, or nil if they are missing or unreadable for good. A lack of descriptors is an
// error, because the table would get new checksums for data that nobody has verified.
func (e *Engine) readSumFile(table string) (*sumFile, error) {
	f, size, err := e.open(table+SumsSuffix, dio.ReadOnly)
	if errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE) {
		return nil, err
	} else if err != nil {
		return nil, nil
	}
	defer f.Close()
	data := make([]byte, min(size, sumsBytesMax))
	n, _ := f.ReadAt(data, 0) // after a short read, the file fails its own checksum
	return parseSumFile(data[:n]), nil
}

// writeSumFile replaces a table's checksums, without a sync. A table works without them, so writeSumFile ignores
// failures such as a full disk or a name that is too long.
func (e *Engine) writeSumFile(table string, s *sumFile) {
	e.removeSumFile(table) // remove it first, so that a hard link in a backup keeps its content
	f, err := e.disk.Open(table+SumsSuffix, dio.Create)
	if err != nil {
		return
	}
	_, err = f.WriteAt(s.append(make([]byte, 0, sumsHeadBytes+len(s.header)+4*(len(s.data.sums)+len(s.index.sums)+1))), 0)
	if errors.Join(err, f.Close()) != nil {
		e.removeSumFile(table)
	}
}

// protectEmpty gives the header of an empty table a stamp, and saves its checksums.
func (e *Engine) protectEmpty(table string, header []byte) {
	if e.unchecked {
		return
	}
	var state State
	state.renewStamp()
	copy(header[stampAt:], state.appendStamp(nil))
	s := &sumFile{header: header[:binary.BigEndian.Uint16(header[sizeAt:])]}
	s.index.size = int64(len(header))
	s.index.sums = make([]uint32, blockCount(s.index.size, indexBlockBytes))
	e.writeSumFile(table, s)
}

// removeSumFile removes a table's checksum file. It ignores a failure, because the stamp of a leftover file matches no
// other table.
func (e *Engine) removeSumFile(table string) { _ = e.disk.Remove(table + SumsSuffix) }

// RenameSums moves a closed table's checksum file, or removes it if that fails.
func (e *Engine) RenameSums(from, to string) {
	if err := e.disk.Rename(from+SumsSuffix, to+SumsSuffix); err != nil && !errors.Is(err, fs.ErrNotExist) {
		e.removeSumFile(from)
	}
}
