package extsort

import (
	"encoding/binary"
	"io"
)

// A runReader reads the tuples of one run.
type runReader struct {
	run          // the part that is not in the buffer yet
	number       int
	buffer       []byte
	unread       []byte // part of buffer
	encoded      []byte // the current tuple
	fields       []byte // part of encoded
	abbreviation uint64
}

// advance moves to the next tuple, and reports whether there is one.
func (r *runReader) advance(file File) (bool, error) {
	if len(r.unread) == 0 && r.from == r.to {
		return false, nil
	}
	if err := r.fill(file, binary.MaxVarintLen64); err != nil {
		return false, err
	}
	size, n := binary.Uvarint(r.unread)
	if n <= 0 || size > uint64(r.to-r.from)+uint64(len(r.unread)-n) {
		return false, io.ErrUnexpectedEOF
	}
	whole := n + int(size)
	if err := r.fill(file, whole); err != nil {
		return false, err
	}
	r.encoded, r.fields, r.unread = r.unread[:whole], r.unread[n:whole], r.unread[whole:]
	return true, nil
}

// fill reads until `need` bytes are buffered, or the run ends.
func (r *runReader) fill(file File, need int) error {
	if len(r.unread) >= need || r.from == r.to {
		return nil
	}
	if len(r.buffer) < need {
		r.buffer = make([]byte, max(need, bufferBytes))
	}
	have := copy(r.buffer, r.unread)
	more := int(min(int64(len(r.buffer)-have), r.to-r.from))
	if n, err := file.ReadAt(r.buffer[have:have+more], r.from); n < more {
		return err
	}
	r.from, r.unread = r.from+int64(more), r.buffer[:have+more]
	return nil
}

// A merger is a binary heap of runs, ordered by their current tuples.
type merger struct {
	sorter *Sorter
	heap   []*runReader
	taken  bool // the current tuple of the top run has been returned
	tuple  [][]byte
}

func (s *Sorter) newMerger(runs []run) (*merger, error) {
	m := &merger{sorter: s}
	for i := range runs {
		m.heap = append(m.heap, &runReader{run: runs[i], number: i})
	}
	for _, r := range m.heap {
		if _, err := m.advance(r); err != nil { // no run is empty
			return nil, err
		}
	}
	for i := len(m.heap)/2 - 1; i >= 0; i-- {
		m.siftDown(i)
	}
	return m, nil
}

func (m *merger) advance(r *runReader) (bool, error) {
	ok, err := r.advance(m.sorter.file)
	if abbreviate := m.sorter.o.Abbreviate; ok && abbreviate != nil && len(m.heap) > 1 {
		m.tuple = appendFields(m.tuple[:0], r.fields)
		r.abbreviation = abbreviate(m.tuple)
	}
	return ok, err
}

// next returns the run whose current tuple comes next, or nil.
func (m *merger) next() (*runReader, error) {
	if m.taken && len(m.heap) > 0 {
		ok, err := m.advance(m.heap[0])
		if err != nil {
			return nil, err
		}
		if last := len(m.heap) - 1; !ok {
			m.heap[0], m.heap = m.heap[last], m.heap[:last]
		}
		m.siftDown(0)
	}
	if m.taken = true; len(m.heap) == 0 {
		return nil, nil
	}
	return m.heap[0], nil
}

func (m *merger) less(a, b *runReader) bool {
	if a.abbreviation != b.abbreviation {
		return a.abbreviation < b.abbreviation
	}
	c := m.sorter.compare(a.fields, b.fields)
	return c < 0 || c == 0 && a.number < b.number
}

func (m *merger) siftDown(at int) {
	for h := m.heap; ; {
		child := 2*at + 1
		if child+1 < len(h) && m.less(h[child+1], h[child]) {
			child++
		}
		if child >= len(h) || !m.less(h[child], h[at]) {
			return
		}
		h[at], h[child], at = h[child], h[at], child
	}
}
