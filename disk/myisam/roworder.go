package myisam

import "bytes"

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

// sortFreeList links the blocks of an empty table in file order.
func (s *store) sortFreeList() error {
	w := window{file: s.data, name: s.path + ".MYD", size: s.header.State.DataBytes, chunk: windowScan}
	var head builder
	for previous, offset := int64(-1), int64(0); offset < w.size; {
		end, err := s.freeBlockEnd(&w, offset)
		if err != nil {
			return err
		}
		next := end
		if end >= w.size {
			next = -1
		}
		if head = append(head[:0], 0); s.fixed() {
			head = s.appendPointer(head, next)
		} else {
			head.u(3, uint64(end-offset))
			head.u(8, uint64(next), uint64(previous))
		}
		old, err := w.at(offset, len(head))
		switch {
		case err != nil:
		case old[0] != 0: // the block is in use
			err = &PlaceError{w.name, offset, ErrDamaged}
		case !bytes.Equal(old, head):
			_, err = s.data.WriteAt(head, offset)
		}
		if err != nil {
			return err
		}
		previous, offset = offset, end
	}
	s.header.State.DeletedFirst = 0
	return nil
}

func (s *store) freeBlockEnd(w *window, offset int64) (int64, error) {
	if s.fixed() {
		return offset + int64(s.header.Base.PackedBytes), nil
	}
	b, err := readBlock(w, offset)
	return b.end, err
}
