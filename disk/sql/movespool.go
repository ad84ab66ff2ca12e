package sql

import (
	"encoding/binary"
	"errors"
	"os"
	"sync"
)

const (
	// spoolBytesMax limits the changes that are queued for a move or for a copying ALTER TABLE, because the queue shares
	// the disk with the tables.
	spoolBytesMax = 8 << 30
	spoolHeadSize = 8
)

var errSpoolFull = errors.New("the database changes faster than it can be copied")

// A Change holds the row events of one log entry, and the rows that foreign key cascades changed.
type Change struct{ Events, Cascades []byte }

// A spool is a queue of Changes in an unlinked file. It has one producer and one consumer goroutine.
type spool struct {
	file *os.File

	mu         sync.Mutex
	start, end int64 // bounds of the queue, counted from the first byte ever added
	base       int64 // the position that the file begins with
	failure    error
}

func newSpool(folder string) (*spool, error) {
	file, err := os.CreateTemp(folder, "#sql-move-")
	if err != nil {
		return nil, err
	}
	os.Remove(file.Name()) // if this fails, the next start removes the file, along with all other #sql files
	return &spool{file: file}, nil
}

// add appends a change. If that fails, the method `take` returns the error.
func (s *spool) add(c Change) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.start == s.end {
		s.base = s.end
	}
	if s.end-s.base > spoolBytesMax {
		s.failure = errSpoolFull
	}
	head := binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint32(nil, uint32(len(c.Events))), uint32(len(c.Cascades)))
	for _, part := range [][]byte{head, c.Events, c.Cascades} {
		if s.failure == nil {
			_, s.failure = s.file.WriteAt(part, s.end-s.base)
			s.end += int64(len(part))
		}
	}
}

// position returns the end of the queue.
func (s *spool) position() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.end
}

// clear empties the queue.
func (s *spool) clear() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.start = s.end
}

// take removes and returns about `size` bytes of the changes that precede a position. The result is empty if there are
// no such changes.
func (s *spool) take(before int64, size int) (changes []Change, err error) {
	s.mu.Lock()
	at, base, err := s.start, s.base, s.failure
	s.mu.Unlock()
	for limit := min(before, at+int64(size)); at < limit && err == nil; {
		var head [spoolHeadSize]byte
		if _, err = s.file.ReadAt(head[:], at-base); err != nil {
			break
		}
		events := int64(binary.LittleEndian.Uint32(head[:]))
		data := make([]byte, events+int64(binary.LittleEndian.Uint32(head[4:])))
		_, err = s.file.ReadAt(data, at-base+spoolHeadSize)
		changes, at = append(changes, Change{data[:events], data[events:]}), at+spoolHeadSize+int64(len(data))
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.start = at
	return changes, err
}
