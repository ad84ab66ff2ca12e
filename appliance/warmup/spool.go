package warmup

import (
	"os"
	"sync"
)

const (
	// blockBytes is how much is written to the file at once.
	blockBytes = 64 << 10

	// blocksInMemory limits the keys in memory to 4 MB, which is enough for a source with up to about 100,000 items.
	blocksInMemory = 64
)

// A spool is a FIFO queue of keys. Keys that do not fit in memory go to an unlinked temporary file. If the file cannot
// be written, `put` waits, which stalls the source's crawler but loses nothing.
//
// A block is a sequence of keys, each preceded by a length byte. A zero length ends the block early.
type spool struct {
	mu      sync.Mutex
	changed sync.Cond
	memory  [][]byte // full blocks, older than those in the file
	tail    []byte   // the newest block, to which `put` appends
	file    *os.File
	written int64 // blocks in the file
	read    int64 // blocks read back from the file
	failed  error // why there is no file
	closed  bool  // no more keys will be added
	broken  bool  // the spool was stopped, so `put` and `take` no longer wait
	dir     string
}

func newSpool(dir string) *spool {
	s := &spool{dir: dir}
	s.changed.L = &s.mu
	return s
}

// put appends a key of 1 to keyMax bytes. It returns false if the spool was stopped.
func (s *spool) put(key []byte) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.tail)+1+len(key) > blockBytes {
		s.seal()
	}
	if s.tail == nil {
		s.tail = make([]byte, 0, blockBytes)
	}
	if len(s.tail) == 0 {
		s.changed.Broadcast()
	}
	s.tail = append(s.tail, byte(len(key)))
	s.tail = append(s.tail, key...)
	return !s.broken
}

// seal moves the tail to memory or to the file. Without a file, it waits for room in memory.
func (s *spool) seal() {
	if s.full() && s.spill() {
		return
	}
	for s.full() && !s.broken {
		s.changed.Wait()
	}
	s.keep()
}

// full reports whether the tail cannot go to memory, because memory is full or the file holds older blocks.
func (s *spool) full() bool { return s.read != s.written || len(s.memory) >= blocksInMemory }

// keep moves the tail to memory.
func (s *spool) keep() {
	if len(s.tail) > 0 {
		s.memory = append(s.memory, s.tail)
		s.tail = nil
		s.changed.Broadcast()
	}
}

// spill moves the tail to the file.
func (s *spool) spill() bool {
	if s.failed == nil && s.file == nil {
		s.open()
	}
	if s.failed == nil {
		clear(s.tail[len(s.tail):blockBytes])
		_, s.failed = s.file.WriteAt(s.tail[:blockBytes], s.written*blockBytes)
	}
	if s.failed != nil {
		return false
	}
	s.written++
	s.tail = s.tail[:0]
	return true
}

// open creates the file and unlinks it.
func (s *spool) open() {
	if s.file, s.failed = os.CreateTemp(s.dir, "panda-import-"); s.failed == nil {
		s.failed = os.Remove(s.file.Name())
	}
}

// take waits for keys and returns a block of them, or nil at the end.
func (s *spool) take() ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for !s.broken {
		switch {
		case len(s.memory) > 0:
			block := s.memory[0]
			s.memory[0] = nil
			s.memory = s.memory[1:]
			s.changed.Broadcast()
			return block, nil
		case s.read < s.written:
			return s.fetch()
		case len(s.tail) > 0:
			block := s.tail
			s.tail = nil
			return block, nil
		case s.closed:
			return nil, nil
		}
		s.changed.Wait()
	}
	return nil, nil
}

// fetch reads a block from the file. Once the file is drained, it is reused from the start.
func (s *spool) fetch() ([]byte, error) {
	block := make([]byte, blockBytes)
	if _, err := s.file.ReadAt(block, s.read*blockBytes); err != nil {
		return nil, err
	}
	s.read++
	if s.read == s.written {
		s.read, s.written = 0, 0
		s.changed.Broadcast()
	}
	return block, nil
}

// close marks the end of the keys.
func (s *spool) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	s.changed.Broadcast()
}

// stop wakes all waiting calls, and makes them fail.
func (s *spool) stop() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.broken = true
	s.changed.Broadcast()
}

// remove releases the file.
func (s *spool) remove() {
	if s.file != nil {
		s.file.Close()
	}
}

// failure returns the error that kept keys from going to a file, or nil.
func (s *spool) failure() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.failed
}

// nextKey splits the first key off a block. An empty key means the end of the block.
func nextKey(block []byte) (key, rest []byte) {
	if len(block) == 0 || block[0] == 0 {
		return nil, nil
	}
	n := int(block[0])
	return block[1 : 1+n], block[1+n:]
}
