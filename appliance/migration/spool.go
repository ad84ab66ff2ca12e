package migration

import (
	"io"
	"os"
	"sync"
)

// A spool is a queue of bytes in a file: one goroutine writes, another reads.
type spool struct {
	mu       sync.Mutex
	changed  sync.Cond
	file     *os.File
	read     int64 // the read offset
	written  int64 // the write offset
	closed   bool
	cause    error // why the input ended; io.EOF: it is complete
	received int64 // total bytes received
}

// newSpool creates a spool in an unlinked temporary file.
func newSpool(folder string) (*spool, error) {
	f, err := os.CreateTemp(folder, "panda-import-*")
	if err != nil {
		return nil, err
	}
	s := &spool{file: f}
	s.changed.L = &s.mu
	return s, os.Remove(f.Name())
}

func (s *spool) Write(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return 0, os.ErrClosed
	}
	if s.read == s.written { // the spool is drained, so reuse the file from the start
		s.read, s.written = 0, 0
		if err := s.file.Truncate(0); err != nil {
			return 0, err
		}
	}
	n, err := s.file.WriteAt(b, s.written)
	s.written += int64(n)
	s.received += int64(n)
	s.changed.Broadcast()
	return n, err
}

// end marks the end of the input, with its cause.
func (s *spool) end(cause error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.cause == nil {
		s.cause = cause
	}
	s.changed.Broadcast()
}

// whole waits for the end of the input, and returns an error if the input is incomplete.
func (s *spool) whole() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.cause == nil && !s.closed {
		s.changed.Wait()
	}
	if s.closed {
		return os.ErrClosed
	}
	if s.cause != io.EOF {
		return s.cause
	}
	return nil
}

// peek reads what is in the spool without consuming it. Nothing may be written meanwhile.
func (s *spool) peek() io.Reader {
	s.mu.Lock()
	defer s.mu.Unlock()
	return io.NewSectionReader(s.file, s.read, s.written-s.read)
}

// Read blocks until data is available.
func (s *spool) Read(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.read == s.written {
		switch {
		case s.closed:
			return 0, os.ErrClosed
		case s.cause != nil:
			return 0, s.cause
		}
		s.changed.Wait()
	}
	n, err := s.file.ReadAt(b[:min(int64(len(b)), s.written-s.read)], s.read)
	s.read += int64(n)
	if err == io.EOF {
		err = nil
	}
	return n, err
}

// empty reports whether there is nothing to be read now.
func (s *spool) empty() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.read == s.written
}

// came returns the total number of bytes received.
func (s *spool) came() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.received
}

func (s *spool) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.closed {
		s.closed = true
		s.file.Close()
		s.changed.Broadcast()
	}
}
