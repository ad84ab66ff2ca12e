package innodb

import (
	"sync"

	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// pageBuckets is large enough for a few dozen running commits to meet in a bucket only rarely.
const pageBuckets = 1024

// A pageTable is a hash table of the locks of pages, and of the dirty pages that the page cleaner has not taken yet.
type pageTable [pageBuckets]pageBucket

// A pageBucket fills two cache lines.
type pageBucket struct {
	changing sync.Mutex // held by a parallel commit from the validation of its drafts to their publication
	mu       sync.Mutex // guards `dirty`, and buffer.Page.IsDirty, which saves a commit the lookup in that map
	dirty    map[tablespace.PageID]dirtyPage
	_        [104]byte
}

type dirtyPage struct {
	*buffer.Page
	image []byte // the bytes to write for a compressed table
}

// bucketOf never gives neighbouring pages the same bucket.
func bucketOf(at tablespace.PageID) int {
	const apart = 0x9e3779b1 // spreads tablespaces over the table
	return int((at.No + at.Space.ID*apart) % pageBuckets)
}

func (b *pageBucket) set(at tablespace.PageID, p dirtyPage) {
	if b.dirty == nil {
		b.dirty = map[tablespace.PageID]dirtyPage{}
	}
	b.dirty[at], p.IsDirty = p, true
}

// put takes over a pinned, changed page. Unless the page was dirty before, the caller must add it to the flush list.
func (t *pageTable) put(at tablespace.PageID, p dirtyPage) (wasDirty bool) {
	b := &t[bucketOf(at)]
	b.mu.Lock()
	defer b.mu.Unlock()
	old := b.dirty[at].Page
	if old != nil {
		old.IsDirty = false
		old.Release()
	}
	b.set(at, p)
	return old != nil
}

// edit applies a draft to its page in place, unless a reader or a write of the cleaner is using the page. For `wasDirty`, see put.
func (t *pageTable) edit(at tablespace.PageID, d *tablespace.PageCopy) (done, wasDirty bool) {
	b := &t[bucketOf(at)]
	b.mu.Lock()
	defer b.mu.Unlock()
	p, pins := d.Before, int32(1)
	if wasDirty = p.IsDirty; wasDirty {
		pins++
	}
	if !at.Space.BeginEdit(p, pins) {
		return false, wasDirty
	}
	d.ApplyTo(p.Data)
	if p.EndEdit(); !wasDirty {
		b.set(at, dirtyPage{Page: p}) // the table takes over the draft's pin
		d.Before = nil
	}
	return true, wasDirty
}

// take removes a dirty page, and passes its pin to the caller.
func (t *pageTable) take(at tablespace.PageID) dirtyPage {
	b := &t[bucketOf(at)]
	b.mu.Lock()
	defer b.mu.Unlock()
	p := b.dirty[at]
	delete(b.dirty, at)
	p.IsDirty = false
	return p
}
