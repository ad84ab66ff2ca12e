package myisam

import (
	"bytes"
	"encoding/binary"
)

// ResetRowOrder implements disk.RowOrderResetter. MySQL truncates the data file instead, but that would remove block
// boundaries.
func (t *table) ResetRowOrder() error {
	s := t.store
	s.mu.Lock()
	defer s.mu.Unlock()
	if h := &s.header.State; h.Records > 0 || h.Deleted < 2 {
		return nil
	}
	if err := s.begin(); err != nil {
		return err
	}
	s.rewrites++
	if err := s.sortFreeList(); err != nil {
		return s.fail(err)
	}
	return s.flush() // the commit skips a partition that was already empty
}

// sortFreeList links the blocks of an empty table in file order. It skips the blocks that no row has used since the last
// call, so a table that was once large is not read again and again.
func (s *store) sortFreeList() error {
	w := window{file: s.data, name: s.path + ".MYD", size: s.header.State.DataBytes, chunk: windowLookup}
	last := w.size - 1
	if s.wasSorted {
		last = min(last, s.freedEnd) // the first unused block needs its backward link
	}
	var head builder
	for previous, offset := int64(-1), int64(0); offset <= last; {
		start := offset
		chunk, err := w.upTo(start, windowLookup)
		if err != nil {
			return err
		}
		changed := 0
		for offset <= last && min(offset+blockHeadMax, w.size) <= start+int64(len(chunk)) {
			block := chunk[offset-start:]
			size, ok := s.freeBlockSize(block)
			if !ok || offset+size > w.size {
				return &PlaceError{w.name, offset, ErrDamaged}
			}
			if head = s.appendSortedHead(head[:0], previous, offset, size); !bytes.HasPrefix(block, head) {
				changed = int(offset-start) + copy(block, head)
			}
			previous, offset = offset, offset+size
		}
		if changed > 0 {
			if _, err = s.data.WriteAt(chunk[:changed], start); err != nil {
				return err
			}
		}
	}
	s.header.State.DeletedFirst, s.freedEnd, s.wasSorted = 0, 0, true
	return nil
}

// appendSortedHead appends the header of a free block that is linked to its neighbours in the file.
func (s *store) appendSortedHead(dst builder, previous, offset, size int64) builder {
	next := offset + size
	if next == s.header.State.DataBytes {
		next = -1
	}
	if s.fixed() {
		return s.appendPointer(append(dst, 0), next)
	}
	dst.u(4, uint64(size))
	dst.u(8, uint64(next), uint64(previous))
	return dst
}

// freeBlockSize returns the size of a block. ok is false unless it is a valid free block.
func (s *store) freeBlockSize(block []byte) (size int64, ok bool) {
	if s.fixed() {
		return int64(s.header.Base.PackedBytes), block[0] == 0
	}
	if len(block) < blockHeadMax || block[0] != 0 {
		return 0, false
	}
	size = int64(binary.BigEndian.Uint32(block))
	return size, size >= blockHeadMax
}
