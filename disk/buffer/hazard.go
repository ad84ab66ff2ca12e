package buffer

import (
	"math/bits"
	"sync/atomic"
)

// hazardCount is the number of hazard slots. That many readers with distinct numbers can use pages without pins at the
// same time.
const hazardCount = 64

// A hazardSlot announces the page that one reader is using. It is padded to two cache lines, because processors also
// prefetch the adjacent line.
type hazardSlot struct {
	page     atomic.Pointer[Page]
	requests uint64        // requests served without a pin; only the slot's holder uses this field
	reported atomic.Uint64 // the value of `requests` when Stats last held the slot
	_        [104]byte
}

// hazards are the hazard slots of a pool.
type hazards struct {
	slots    [hazardCount]hazardSlot
	assigned atomic.Uint64 // a bit for each slot that was ever given to a Reader
}

// protect reports whether a Reader is using a frame.
func (h *hazards) protect(p *Page) bool {
	for left := h.assigned.Load(); left != 0; left &= left - 1 {
		if h.slots[bits.TrailingZeros64(left)].page.Load() == p {
			return true
		}
	}
	return false
}

// noPage is the placeholder with which countRequests occupies a slot.
var noPage Page

// countRequests returns how many requests the slot's readers have made, or the last known count if the slot is in use.
func (h *hazardSlot) countRequests() uint64 {
	if h.page.CompareAndSwap(nil, &noPage) {
		h.reported.Store(h.requests)
		h.page.Store(nil)
	}
	return h.reported.Load()
}

// A Reader holds one page at a time, usually through a hazard pointer. Unlike a pin, a hazard pointer needs no write to
// memory that is shared with other readers of the page.
type Reader struct {
	file   *File
	slot   *hazardSlot
	owns   bool  // slot holds this reader's page
	pinned *Page // used instead of the slot, if the slot is taken or the page had to be searched for
}

// NewReader returns a Reader of the file. Readers that run at the same time should have different numbers.
func (f *File) NewReader(number uint64) Reader {
	if assigned, bit := &f.pool.hazards.assigned, uint64(1)<<(number%hazardCount); assigned.Load()&bit == 0 {
		assigned.Or(bit)
	}
	return Reader{file: f, slot: &f.pool.hazards.slots[number%hazardCount]}
}

// Read returns the bytes of a page, which are valid until the next Read or Release.
func (r *Reader) Read(no uint32) ([]byte, error) { return r.read(no, true) }

// ReadCached is like Read, but returns nil instead of using the disk.
func (r *Reader) ReadCached(no uint32) []byte {
	data, _ := r.read(no, false)
	return data
}

func (r *Reader) read(no uint32, usesDisk bool) ([]byte, error) {
	r.unpin()
	f := r.file
	if p := f.pool.lookasideSlot(f.id, no).Load(); p != nil && r.announce(p) && p.key.Load() == keyOf(f.id, no) && p.valid.Load() {
		p.markAccessed(1)
		r.slot.requests++
		return p.Data, nil
	}
	if !usesDisk {
		if r.pinned = f.GetCached(no); r.pinned == nil {
			return nil, nil
		}
		return r.pinned.Data, nil
	}
	p, err := f.Get(no)
	if err != nil {
		return nil, err
	}
	r.pinned = p
	return p.Data, nil
}

// announce publishes a hazard pointer to a frame. The frame is protected only if it still has its key afterwards.
func (r *Reader) announce(p *Page) bool {
	if r.owns {
		r.slot.page.Store(p)
	} else {
		r.owns = r.slot.page.CompareAndSwap(nil, p)
	}
	return r.owns
}

func (r *Reader) unpin() {
	if r.pinned != nil {
		r.pinned.Release()
		r.pinned = nil
	}
}

// Release ends the use of the last page.
func (r *Reader) Release() {
	if r.unpin(); r.owns {
		r.slot.page.Store(nil)
		r.owns = false
	}
}

// isUnused reports whether a frame may be reused. The frame's key must already be cleared, so that no new reader can
// start to use the frame.
func (t *shard) isUnused(p *Page) bool { return p.pins.Load() == 0 && !t.hazards.protect(p) }
