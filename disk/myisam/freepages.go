package myisam

import "encoding/binary"

// A freePage is an unused page of the index file. It begins with the offset of the next free page of its size.
type freePage struct {
	bytes int
	next  int64
}

func (s *store) writeFreePage(offset int64, p freePage) error {
	page := make([]byte, p.bytes)
	binary.BigEndian.PutUint64(page, uint64(p.next))
	_, err := s.index.WriteAt(page, offset)
	return err
}

// releasePage writes a free page. A page that was never flushed needs disk space, and a tree cannot fail in the middle
// of a change, so on a full disk the page waits for writeFreePages.
func (s *store) releasePage(offset int64, p freePage) error {
	err := s.writeFreePage(offset, p)
	if !isDiskFull(err) {
		return err
	}
	if s.unwritten == nil {
		s.unwritten = map[int64]freePage{}
	}
	s.unwritten[offset] = p
	return nil
}

func (s *store) writeFreePages() error {
	if s.failed != nil { // see tree.flush
		return nil
	}
	for offset, p := range s.unwritten {
		if err := s.writeFreePage(offset, p); err != nil {
			return err
		}
		delete(s.unwritten, offset)
	}
	return nil
}

// nextFreePage returns the successor of a free page, or -1.
func (s *store) nextFreePage(offset int64) (int64, error) {
	if p, found := s.unwritten[offset]; found {
		return p.next, nil
	}
	var next [8]byte
	_, err := s.index.ReadAt(next[:], offset)
	return int64(binary.BigEndian.Uint64(next[:])), err
}
