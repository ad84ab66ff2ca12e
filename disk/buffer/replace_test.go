package buffer

import (
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
)

// A stalledSource is a large file whose reads wait until the channel is closed.
type stalledSource chan struct{}

func (s stalledSource) Size() (int64, error) { return 1 << 30, nil }
func (s stalledSource) Close() error         { return nil }

func (s stalledSource) ReadVec(buffers [][]byte, _ int64) (n int, err error) {
	<-s
	for _, b := range buffers {
		n += len(b)
	}
	return n, nil
}

// A commit publishes its pages after it has logged them, so reads that occupy a whole shard must not make it fail.
func TestReplaceWaitsForReads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source := make(stalledSource)
		f, err := New(0).Open("f", source, PageSize, false, func(uint32, [][]byte, [][]byte, []error) {})
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		release := func(p *Page, err error) {
			if err != nil {
				t.Error(err)
				return
			}
			p.Release()
		}
		for run := range uint32(PagesMin / shardCount / runPages) {
			go func() { release(f.Scan((run + 1) * shardCount * runPages)) }()
		}
		synctest.Wait()
		go func() { release(f.Replace(0, make([]byte, PageSize))) }()
		synctest.Wait()
		close(source)
		synctest.Wait()
	})
}

func TestEditExcludesReaders(t *testing.T) {
	source := make(stalledSource)
	close(source)
	f, err := New(0).Open("f", source, PageSize, false, func(uint32, [][]byte, [][]byte, []error) {})
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	p, _ := f.Get(0)
	r := f.NewReader(5)
	for _, kind := range []string{"pin", "hazard pointer"} { // the first read fills the lookaside table
		if r.Read(0); f.BeginEdit(p, 1) || (r.pinned != nil) != (kind == "pin") {
			t.Fatalf("no %s protects the page", kind)
		}
		r.Release()
	}
	var reading sync.WaitGroup
	reading.Go(func() {
		for range 100_000 {
			if data, _ := r.Read(0); data[0] != data[PageSize-1] {
				t.Error("a reader sees half of an edit")
			}
			r.Release()
		}
	})
	for edits := 0; edits < 1000; {
		if f.BeginEdit(p, 1) {
			p.Data[0]++
			runtime.Gosched()
			p.Data[PageSize-1]++
			p.EndEdit()
			edits++
		}
	}
	reading.Wait()
}
