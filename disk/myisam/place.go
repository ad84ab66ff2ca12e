package myisam

import (
	"encoding/binary"
	"errors"
	"slices"
)

// This file allocates space for rows. A deleted fixed-length row begins with a zero byte and the number of the next
// deleted row. Free blocks of dynamic rows form a doubly linked list. They are split but never merged, so block
// boundaries never disappear, and running scans remain valid.

const (
	blockMax     = 1<<24 - blockUnit
	blockLong    = 65520 // from this size on, lengths have 3 bytes
	blockSpare   = 13    // room for growth that a row keeps when the rest of its block is freed
	blockFreeMin = 32    // a smaller remainder is not freed
)

// A place is a block of a dynamic table's file.
type place struct {
	offset int64
	bytes  int
}

func (s *store) fixed() bool { return s.header.Options&optionPacked == 0 }

// addRow writes a new row and returns its offset.
func (s *store) addRow(r *record) (offset int64, err error) {
	end := s.header.State.DataBytes
	if !s.fixed() {
		s.packed = s.header.pack(s.packed[:0], r)
		places, err := s.take(len(s.packed), true)
		if err != nil {
			return 0, err
		}
		offset = places[0].offset
		return offset, s.undoGrowth(s.writeParts(places), end, places...)
	}
	h := &s.header.State
	offset = h.DeletedFirst
	if offset >= 0 {
		var next [9]byte
		pointer := next[:1+s.header.Base.PointerBytes]
		if _, err = s.data.ReadAt(pointer, offset); err != nil {
			return 0, err
		}
		h.DeletedFirst = s.rowAt(pointer[1:])
		h.Deleted--
		h.FreeBytes -= int64(s.header.Base.PackedBytes)
	} else {
		if !s.header.canAddress(end + int64(s.header.Base.PackedBytes)) {
			return 0, errFull
		}
		offset = h.DataBytes
		h.DataBytes += int64(s.header.Base.PackedBytes)
		h.Places++
	}
	return offset, s.undoGrowth(s.writeFixed(r, offset), end, place{offset: offset})
}

func (s *store) writeFixed(r *record, offset int64) error {
	s.packed = append(s.packed[:0], r.row...)
	for len(s.packed) < s.header.Base.PackedBytes {
		s.packed = append(s.packed, 0)
	}
	_, err := s.data.WriteAt(s.packed, offset)
	return err
}

// appendPointer appends a row pointer in its key encoding. A negative offset is the null pointer.
func (s *store) appendPointer(dst []byte, offset int64) []byte {
	b := builder(dst)
	if offset >= 0 && s.fixed() {
		offset /= int64(s.header.Base.PackedBytes)
	}
	b.u(s.header.Base.PointerBytes, uint64(offset))
	return b
}

// rowAt is the inverse of appendPointer.
func (s *store) rowAt(pointer []byte) int64 {
	n := uint64(0)
	for _, b := range pointer {
		n = n<<8 | uint64(b)
	}
	if n == 1<<(8*len(pointer))-1 {
		return -1
	}
	if s.fixed() {
		return int64(n) * int64(s.header.Base.PackedBytes)
	}
	return int64(n)
}

// changeRow overwrites a row, which keeps its offset. If the disk is full, it writes the old row again.
func (s *store) changeRow(old, r *record, offset int64) error {
	if s.fixed() {
		return s.writeFixed(r, offset)
	}
	places, err := s.parts(offset)
	if err != nil {
		return err
	}
	s.packed = s.header.pack(s.packed[:0], r)
	if err = s.checkRowRoom(places); err != nil {
		return err
	}
	write := s.writeHeadLast
	if len(places) > 1 { // the row's blocks are reused, so the old first block must not lead to new further blocks
		write = s.writeParts
	}
	if err = s.free(places[1:]); err != nil {
		return err
	}
	if err = s.writeFrom(places[0], write); !isUndone(err) {
		return err
	}
	if s.packed = s.header.pack(s.packed[:0], old); s.writeFrom(places[0], s.writeParts) != nil {
		return errors.Unwrap(err)
	}
	return err
}

// checkRowRoom returns errFull if s.packed cannot replace the row that has the given blocks. It changes nothing.
func (s *store) checkRowRoom(places []place) error {
	_, rest := s.fitFirst(places[0])
	growthMax := 2 * int64(rest+s.header.Base.BlockMin+blockHeadMax) // more than the new blocks' headers and padding need
	if rest == 0 || s.header.canAddress(s.header.State.DataBytes+growthMax) {
		return nil
	}
	_, _, err := s.findBlocks(rest, false, places[1:])
	return err
}

// fitFirst returns the first block of s.packed, and the number of bytes that need further blocks. The last block of the
// file grows, if the file can.
func (s *store) fitFirst(first place) (_ place, rest int) {
	need := len(s.packed) + 3 + long(len(s.packed))
	if need <= first.bytes {
		return first, 0
	}
	grown := (need + blockUnit - 1) / blockUnit * blockUnit
	if first.offset+int64(first.bytes) == s.header.State.DataBytes && need <= blockMax && s.header.canAddress(first.offset+int64(grown)) {
		return place{first.offset, grown}, 0
	}
	return first, len(s.packed) - (first.bytes - headOf(true))
}

// writeFrom writes s.packed as a dynamic row that begins in a given block.
func (s *store) writeFrom(first place, write func([]place) error) error {
	end := s.header.State.DataBytes
	grown, rest := s.fitFirst(first)
	s.header.State.DataBytes += int64(grown.bytes - first.bytes)
	places := []place{grown}
	if rest > 0 {
		more, err := s.take(rest, false)
		if err != nil {
			return err
		}
		places = append(places, more...)
	}
	return s.undoGrowth(write(places), end, places[1:]...)
}

// removeRow frees a row's space.
func (s *store) removeRow(offset int64) error {
	if !s.fixed() {
		places, err := s.parts(offset)
		if err != nil {
			return err
		}
		return s.free(places)
	}
	h := &s.header.State
	head := s.appendPointer([]byte{0}, h.DeletedFirst)
	h.DeletedFirst = offset
	s.freedEnd = max(s.freedEnd, offset+int64(s.header.Base.PackedBytes))
	h.Deleted++
	h.FreeBytes += int64(s.header.Base.PackedBytes)
	_, err := s.data.WriteAt(head, offset)
	return err
}

// parts returns the blocks of a dynamic row.
func (s *store) parts(offset int64) (places []place, err error) {
	w := window{file: s.data, name: s.path + ".MYD", size: s.header.State.DataBytes, chunk: 64}
	for first := true; ; first = false {
		b, err := readBlock(&w, offset)
		if err != nil {
			return nil, err
		}
		if b.deleted || b.first != first || int64(len(places)) > s.header.State.Places {
			return nil, &PlaceError{w.name, offset, ErrDamaged}
		}
		places = append(places, place{offset, int(b.end - offset)})
		if b.last {
			return places, nil
		}
		offset = b.next
	}
}

// take allocates the blocks that findBlocks chooses. If the table is full, it changes nothing.
func (s *store) take(n int, first bool) ([]place, error) {
	places, nextFree, err := s.findBlocks(n, first, nil)
	if err != nil {
		return nil, err
	}
	h := &s.header.State
	for _, p := range places {
		if p.offset < h.DataBytes {
			h.Deleted--
			h.FreeBytes -= int64(p.bytes)
		} else {
			h.DataBytes += int64(p.bytes)
			h.Places++
		}
	}
	if h.DeletedFirst = nextFree; nextFree < 0 {
		return places, nil
	}
	return places, s.link(nextFree+12, -1)
}

// findBlocks chooses blocks for n bytes of a row, and returns them with the first free block that remains. It uses free
// blocks of any size, the most recently freed first, and then the end of the file. Unordered scans therefore return rows
// in MySQL's order. `first` means that the row begins in these blocks. `freed` lists blocks that the caller will free first.
func (s *store) findBlocks(n int, first bool, freed []place) (places []place, nextFree int64, err error) {
	completes := func(p place) bool {
		places = append(places, p)
		fits := n+3+long(n) <= p.bytes
		n -= p.bytes - headOf(first && len(places) == 1)
		return fits
	}
	nextFree, end := s.header.State.DeletedFirst, s.header.State.DataBytes
	for _, p := range slices.Backward(freed) {
		if completes(p) {
			return places, nextFree, nil
		}
	}
	w := window{file: s.data, name: s.path + ".MYD", size: end, chunk: 64}
	for nextFree >= 0 {
		head, err := w.at(nextFree, blockHeadMax)
		if err != nil {
			return nil, 0, err
		}
		free := place{nextFree, int(binary.BigEndian.Uint32(head) & 0xffffff)}
		if head[0] != 0 || free.bytes < blockHeadMax {
			return nil, 0, &PlaceError{w.name, nextFree, ErrDamaged}
		}
		if nextFree = int64(binary.BigEndian.Uint64(head[4:])); completes(free) {
			return places, nextFree, nil
		}
	}
	for {
		size := min((max(n+3+long(n), s.header.Base.BlockMin)+blockUnit-1)/blockUnit*blockUnit, blockMax)
		if !s.header.canAddress(end + int64(size)) {
			return nil, 0, errFull
		}
		if completes(place{end, size}) {
			return places, nextFree, nil
		}
		end += int64(size)
	}
}

func (s *store) link(at, to int64) error {
	_, err := s.data.WriteAt(binary.BigEndian.AppendUint64(nil, uint64(to)), at)
	return err
}

// free adds blocks to the free list.
func (s *store) free(places []place) error {
	for _, p := range places {
		if err := s.freeAfter(make(builder, 0, blockHeadMax), p); err != nil {
			return err
		}
	}
	return nil
}

// freeAfter adds a block to the free list. The same write stores b, which ends where the block begins.
func (s *store) freeAfter(b builder, p place) error {
	h, start := &s.header.State, p.offset-int64(len(b))
	b.u(4, uint64(p.bytes))
	b.u(8, uint64(h.DeletedFirst), none)
	if _, err := s.data.WriteAt(b, start); err != nil {
		return err
	}
	if h.DeletedFirst >= 0 {
		if err := s.link(h.DeletedFirst+12, p.offset); err != nil {
			return err
		}
	}
	h.DeletedFirst = p.offset
	s.freedEnd = max(s.freedEnd, p.offset+int64(p.bytes))
	h.Deleted++
	h.FreeBytes += int64(p.bytes)
	return nil
}

// long returns 1 if the length n needs an extra byte, and 0 otherwise.
func long(n int) int {
	if n >= blockLong-3 {
		return 1
	}
	return 0
}

// headOf returns the maximum header size of a block that has a continuation.
func headOf(first bool) int {
	if first {
		return 16
	}
	return 12
}

// writeParts writes s.packed into its blocks, in order. Until the last write, the row is unreadable.
func (s *store) writeParts(places []place) error { return s.writeRange(places, 0, len(places)) }

// writeHeadLast is like writeParts, but writes the first block last. An older row that begins there, and uses none of
// the other blocks, thus stays readable until a single write replaces it.
func (s *store) writeHeadLast(places []place) error {
	if err := s.writeRange(places, 1, len(places)); err != nil {
		return err
	}
	return s.writeRange(places, 0, 1)
}

// writeRange writes the parts of s.packed that belong in places[from:to].
func (s *store) writeRange(places []place, from, to int) (err error) {
	row := s.packed
	for i := 0; i < to && err == nil; i++ {
		n := places[i].bytes - headOf(i == 0)
		switch {
		case i < from:
		case i == len(places)-1:
			err = s.writeEnd(places[i], row, i == 0)
		default:
			b := make(builder, 0, places[i].bytes)
			if i == 0 {
				b.u(1, 13)
				b.u(4, uint64(len(row)))
			} else {
				b.u(1, 12)
			}
			b.u(3, uint64(n))
			b.u(8, uint64(places[i+1].offset))
			_, err = s.data.WriteAt(append(b, row[:n]...), places[i].offset)
		}
		row = row[min(n, len(row)):]
	}
	return err
}

// writeEnd writes a whole row, or its last part. If much of the block remains unused, that space is freed.
func (s *store) writeEnd(p place, row []byte, first bool) error {
	kind, wide := 1, 0
	if !first {
		kind = 7
	}
	if p.bytes >= blockLong || len(row) >= blockLong {
		kind, wide = kind+1, 1
	}
	b := make(builder, 0, len(row)+blockHeadMax+blockFreeMin)
	unused := p.bytes - len(row) - 3 - wide
	if unused == 0 {
		b.u(1, uint64(kind))
		b.u(2+wide, uint64(len(row)))
		b = append(b, row...)
		_, err := s.data.WriteAt(b, p.offset)
		return err
	}
	unused--
	rest := (unused - blockSpare) / blockUnit * blockUnit
	if rest < blockFreeMin {
		rest = 0
	}
	b.u(1, uint64(kind+2))
	b.u(2+wide, uint64(len(row)))
	b.u(1, uint64(unused-rest))
	b = append(b, row...)
	b = append(b, make([]byte, unused-rest)...)
	if rest > 0 { // if the free block's header were written first, a crash could leave it inside the older row
		s.header.State.Places++
		return s.freeAfter(b, place{p.offset + int64(len(b)), rest})
	}
	_, err := s.data.WriteAt(b, p.offset)
	return err
}
