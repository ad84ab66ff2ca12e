package buffer

import (
	"encoding/binary"
	"testing"
)

// TestReaderKeepsItsPage checks that neither eviction nor replacement reuses the frame of a page that a Reader holds,
// whether the Reader uses a hazard slot or a pin.
func TestReaderKeepsItsPage(t *testing.T) {
	const pages = 3 * PagesMin
	f, _ := openSource(t, New(0), pages, pages)
	touch := func(no uint32) {
		p, err := f.Get(no)
		if err != nil {
			t.Fatal(err)
		}
		p.Release()
	}
	var held [3][]byte
	for no, number := range []uint64{1, 2, 1 + hazardCount} {
		touch(uint32(no))
		touch(uint32(no)) // this adds the page to the lookaside table
		r := f.NewReader(number)
		defer r.Release()
		var err error
		if held[no], err = r.Read(uint32(no)); err != nil || (r.pinned != nil) != (no == 2) {
			t.Fatalf("page %d: pinned %v, error %v", no, r.pinned != nil, err)
		}
	}
	other := make([]byte, PageSize)
	other[0] = 0xff
	for range 10 {
		p, err := f.Replace(1, other)
		if err != nil {
			t.Fatal(err)
		}
		p.Release()
	}
	for no := uint32(len(held)); no < pages; no++ {
		touch(no)
		touch(no)
	}
	for no, data := range held {
		if got := binary.BigEndian.Uint32(data); got != uint32(no) {
			t.Errorf("the frame of page %d now holds %#x", no, got)
		}
	}
}
