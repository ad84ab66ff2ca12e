package redo

import (
	"bytes"
	"fmt"

	"github.com/pandabeardb/panda/disk/innodb/page"
)

// A Record is one page change that recovery applies.
type Record struct {
	Space, Page uint32
	New         bool // the record initializes the page
	Packed      bool // Data is the body of a kindPacked record
	Offset      int
	Data        []byte
	End         uint64 // its group's end LSN, which becomes the page's LSN
}

// Replay calls `do` with the records of every complete group after the checkpoint. It positions the log at the end of
// the last complete group. A torn group after that point was never acknowledged.
func (l *Log) Replay(do func(*Record) error) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	var (
		pending []byte // bytes of an incomplete group
		whole   int    // length of the complete records in `pending`
		block   [page.LogBlock]byte
		end     = l.lsn
		last    = l.block
	)
	for start := l.lsn / page.LogBlock * page.LogBlock; ; start += page.LogBlock {
		file, at := l.locate(start)
		if _, err := file.ReadAt(block[:], at); err != nil {
			return err
		}
		h, ok := page.ParseLogBlock(block[:])
		if !ok && l.continuesAfter(start, block[:]) {
			return fmt.Errorf("%w: the block at LSN %d has a wrong checksum", ErrDamaged, start)
		}
		from := page.LogBlockStart
		if start < l.lsn {
			from = int(l.lsn % page.LogBlock)
		}
		if !ok || h.Number != page.LogNumber(start) || h.Length < from || int64(start-l.lsn) > l.capacity() && start > l.lsn {
			break
		}
		pending = append(pending, block[from:min(h.Length, page.LogBlockEnd)]...)
		for {
			kind, n, err := parse(pending[whole:], &Record{})
			if err != nil {
				return err
			}
			if n == 0 {
				break
			}
			if whole += n; kind != kindEnd {
				continue
			}
			end = start + uint64(min(h.Length, page.LogBlockEnd)-len(pending)+whole)
			if end%page.LogBlock == page.LogBlockEnd { // the next group begins in the next block
				end += page.LogBlock - page.LogBlockEnd + page.LogBlockStart
			}
			if err = replayGroup(pending[:whole], end, do); err != nil {
				return err
			}
			pending, whole, last = pending[whole:], 0, block
		}
		if h.Length < page.LogBlock {
			break
		}
	}
	l.lsn, l.block = end, last
	l.end.Store(end)
	write := len(pending) > 0 // rewrite the block without the torn group
	if end%page.LogBlock == page.LogBlockStart && page.LogNumber(end) != blockNumber(last[:]) {
		clear(l.block[:])
		write = true // a checkpoint may point into it
	}
	clear(l.block[end%page.LogBlock:]) // the torn part
	page.SetLogLength(l.block[:], int(end%page.LogBlock))
	page.SetFirstGroup(l.block[:], int(end%page.LogBlock))
	if write {
		page.FinishLogBlock(l.block[:], end, l.checkpoint.Number+1, true)
		if err := l.writeBlocks(end/page.LogBlock*page.LogBlock, l.block[:]); err != nil {
			return err
		}
	}
	return l.clearStaleBlocks(end/page.LogBlock*page.LogBlock+page.LogBlock, write || end > l.synced)
}

// continuesAfter reports whether an invalid block is damage, as opposed to the end of the log. A power failure leaves
// each block with its old or its new content, and the old content is valid or zero. Even so, a torn block is accepted
// as the end, unless the next block was written too.
func (l *Log) continuesAfter(start uint64, invalid []byte) bool {
	var next [page.LogBlock]byte
	if bytes.Equal(invalid, next[:]) {
		return false
	}
	file, at := l.locate(start + page.LogBlock)
	_, err := file.ReadAt(next[:], at)
	h, ok := page.ParseLogBlock(next[:])
	return err == nil && ok && h.Number == page.LogNumber(start+page.LogBlock)
}

// clearStaleBlocks zeroes the blocks that a torn write left after the end of the log, beginning at the LSN `start`.
// They have the same numbers as the next blocks to be written, and would be mistaken for those blocks after another
// crash. The flag `sync` means that earlier blocks, such as those of delayed groups, may not be on disk yet.
func (l *Log) clearStaleBlocks(start uint64, sync bool) error {
	const unit = 128 * page.LogBlock // bytes per read
	chunk, blank := make([]byte, unit), make([]byte, page.LogBlock)
	for end := start + GroupMax*page.LogBlock/page.LogBlockData + unit; start < end; {
		file, at := l.locate(start)
		n := int(min(unit, l.fileBytes-at))
		if _, err := file.ReadAt(chunk[:n], at); err != nil {
			return err
		}
		for i := 0; i < n; i += page.LogBlock {
			if blockNumber(chunk[i:]) != page.LogNumber(start+uint64(i)) {
				continue
			}
			sync = true
			if _, err := file.WriteAt(blank, at+int64(i)); err != nil {
				return err
			}
		}
		start += uint64(n)
	}
	l.synced = l.lsn
	if !sync {
		return nil
	}
	return l.syncFiles()
}

func blockNumber(b []byte) uint32 {
	h, _ := page.ParseLogBlock(b)
	return h.Number
}

// replayGroup calls `do` with the records of a group.
func replayGroup(b []byte, end uint64, do func(*Record) error) error {
	for len(b) > 0 {
		r := Record{End: end}
		kind, n, err := parse(b, &r)
		if err == nil && kind != kindEnd {
			err = do(&r)
		}
		if err != nil {
			return err
		}
		b = b[n:]
	}
	return nil
}

// parse parses the first record of b. n is 0 if the record is incomplete.
func parse(b []byte, r *Record) (kind byte, n int, err error) {
	if len(b) == 0 {
		return 0, 0, nil
	}
	kind = b[0]
	switch kind {
	case kindEnd:
		return kind, 1, nil
	case kindWrite, kindNew, kindPacked:
	default:
		return 0, 0, fmt.Errorf("%w (record %d)", ErrForeign, kind)
	}
	ok := false
	if r.Space, n, ok = parseNumber(b, 1); ok {
		r.Page, n, ok = parseNumber(b, n)
	}
	r.New = kind == kindNew
	switch {
	case !ok:
		return kind, 0, nil
	case r.New:
		return kind, n, nil
	case kind == kindPacked:
		size := packedLength(b[n:])
		if r.Packed, r.Data = true, b[n:n+size]; size == 0 {
			return kind, 0, nil
		}
		return kind, n + size, nil
	case n+4 > len(b):
		return kind, 0, nil
	}
	r.Offset = int(b[n])<<8 | int(b[n+1])
	size := int(b[n+2])<<8 | int(b[n+3])
	if n += 4; r.Offset+size > page.Size {
		return 0, 0, fmt.Errorf("%w (a record extends beyond its page)", ErrForeign)
	}
	if n+size > len(b) {
		return kind, 0, nil
	}
	r.Data = b[n : n+size]
	return kind, n + size, nil
}

// parseNumber is the inverse of appendNumber.
func parseNumber(b []byte, at int) (n uint32, next int, ok bool) {
	if at >= len(b) {
		return 0, at, false
	}
	first, size := b[at], 0
	switch {
	case first < 0x80:
		n = uint32(first)
	case first < 0xc0:
		n, size = uint32(first&0x3f), 1
	case first < 0xe0:
		n, size = uint32(first&0x1f), 2
	case first < 0xf0:
		n, size = uint32(first&0x0f), 3
	default:
		size = 4
	}
	at++
	if at+size > len(b) {
		return 0, at, false
	}
	for _, c := range b[at : at+size] {
		n = n<<8 | uint32(c)
	}
	return n, at + size, true
}
