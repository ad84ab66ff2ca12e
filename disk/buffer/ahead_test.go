package buffer

import (
	"errors"
	"sync/atomic"
	"testing"
	"time"
)

// The type `together` is a source that blocks reads, starting at run aheadFrom, until readAheadMax reads are pending at
// once.
type together struct {
	source
	waiting atomic.Int32
	all     chan struct{}
}

func (s *together) ReadVec(buffers [][]byte, offset int64) (int, error) {
	if run := offset / PageSize / runPages; run >= aheadFrom && run < aheadFrom+readAheadMax {
		if s.waiting.Add(1) == readAheadMax {
			close(s.all)
		}
		select {
		case <-s.all:
		case <-time.After(10 * time.Second):
			return 0, errors.New("no other read was in flight")
		}
	}
	return s.source.ReadVec(buffers, offset)
}

const aheadFrom = 8 // by this run, read-ahead has fully started

// TestReadAhead checks that a long scan has several reads in flight.
func TestReadAhead(t *testing.T) {
	s := &together{source: source{pages: (aheadFrom + 2*readAheadMax) * runPages}, all: make(chan struct{})}
	f, err := New(0).Open("file", s, PageSize, false, func(uint32, [][]byte, [][]byte, []error) {})
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	for no := range f.Pages() {
		p, err := f.Scan(no)
		if err != nil {
			t.Fatal(err)
		}
		p.Release()
	}
	if n := s.reads.Load(); n != (aheadFrom+2*readAheadMax)*runPages {
		t.Errorf("%d pages were read", n)
	}
}
