package tier

import (
	"slices"
	"sync/atomic"
)

// A page is a part of a file. All values in a page are dropped together.
type page struct {
	version atomic.Uint32 // 0 if the page has no live values
	id      uint32
	file    *file
	at      int64 // byte offset in the file
	bucket  Bucket
	state   pageState
	used    int   // bytes assigned to write buffers
	taken   int64 // number of objects appended
	bytes   int64
	objects int64
	buffers *buffer // buffers not yet written
	busy    bool    // the compactor is reading the page
	damaged bool    // the compactor could not read the whole page and will not try again

	failures uint8  // see failed
	failedAt uint64 // tick of the last failure
	tries    uint8  // compactions that ended in a read error
	retryAt  uint64 // tick before which the compactor does not retry
}

const (
	// failuresMax is how many read failures of a page count as transient. After that, an unreadable value is treated as
	// lost. A failed connection to a disk recovers within seconds, but a bad block never does, and each read of it may
	// take seconds.
	failuresMax = 8
	// failureTicks is one second. Failures within that time count as one, because a failing disk fails all outstanding
	// requests.
	failureTicks = 10
)

// failed records a read error on the page, and reports whether the error may be transient.
func (p *page) failed(tick uint64) (passing bool) {
	if p.failures == 0 || tick-p.failedAt >= failureTicks {
		p.failures = min(p.failures+1, failuresMax+1)
		p.failedAt = tick
	}
	return p.failures <= failuresMax
}

type pageState uint8

const (
	pageFree pageState = iota
	pageOpen
	pageClosed
	pageDropped // no live values, but one of its buffers is still being written
	pageLost    // permanently unusable, because its file has failed
)

func (t *Tier) openPages() {
	for i := len(t.pages) - 1; i >= 0; i-- { // so that the first page is allocated first
		p := &t.pages[i]
		p.id = uint32(i)
		if p.state == pageFree {
			p.file.free = append(p.file.free, p)
			t.free++
		}
	}
}

// Live reports whether the value at ref can still be read. It takes no lock.
func (t *Tier) Live(ref Ref) bool {
	return ref.Version != 0 && int(ref.Page) < len(t.pages) && t.pages[ref.Page].version.Load() == ref.Version
}

// Delete frees a stored value. `size` is the value's RecordSize.
func (t *Tier) Delete(ref Ref, size int) {
	t.lock.Lock()
	defer t.lock.Unlock()
	t.forget(ref, size)
}

func (t *Tier) forget(ref Ref, size int) {
	if !t.Live(ref) {
		return
	}
	p := &t.pages[ref.Page]
	p.bytes -= int64(size)
	p.objects--
	t.counts.BytesUsed -= int64(size)
	t.counts.ObjectsUsed--
	if p.objects == 0 && p.state == pageClosed && !p.busy {
		t.counts.PageReclaims++
		t.drop(p)
	}
}

// takePage opens a page for a bucket, dropping the oldest page if necessary. It returns nil if no file accepts values,
// if the pages that could be dropped are being written, or if the bucket is Compacted and no page is free.
func (t *Tier) takePage(bucket Bucket) *page {
	reserved := 0
	if bucket != Compacted && len(t.pages) >= reserveFrom && t.config.Owner != nil {
		reserved = 1
	}
	for t.usable(bucket) <= reserved {
		if bucket == Compacted || !t.dropOldest(bucket) { // compaction never evicts
			break
		}
	}
	f := t.chooseFile(bucket)
	if f == nil {
		return nil
	}
	p := f.free[len(f.free)-1]
	f.free = f.free[:len(f.free)-1]
	t.free--
	t.version++
	if t.version == 0 {
		t.version++
	}
	p.bucket, p.state, p.used, p.taken, p.bytes, p.objects = bucket, pageOpen, 0, 0, 0, 0
	p.damaged, p.failures, p.tries, p.retryAt = false, 0, 0, 0
	p.version.Store(t.version)
	t.counts.PageAllocs++
	t.nudge()
	return p
}

// The predicate `takes` reports whether a file accepts a bucket's values. A file accepts its own bucket, and a Default
// file accepts all. Other files accept a foreign bucket only if there is no working Default file. A slow disk reserved
// for compacted values therefore gets no new values.
func (t *Tier) takes(f *file, bucket Bucket) bool {
	return !f.failed && (f.Bucket == bucket || f.Bucket == Default ||
		!slices.ContainsFunc(t.files, func(f *file) bool { return !f.failed && f.Bucket == Default }))
}

// IsNearlyFull reports whether so few pages are free that the oldest one will soon be dropped.
func (t *Tier) IsNearlyFull() bool {
	const freePart = 16
	t.lock.Lock()
	defer t.lock.Unlock()
	return t.usable(Default) <= 1+len(t.pages)/freePart
}

// usable returns the number of free pages in the files that accept the bucket.
func (t *Tier) usable(bucket Bucket) (n int) {
	for _, f := range t.files {
		if t.takes(f, bucket) {
			n += len(f.free)
		}
	}
	return n
}

// chooseFile returns the file with the most free pages, so that files fill evenly. It prefers the bucket's own files,
// then Default files, then any other.
func (t *Tier) chooseFile(bucket Bucket) (best *file) {
	for _, want := range [...]func(*file) bool{
		func(f *file) bool { return f.Bucket == bucket },
		func(f *file) bool { return f.Bucket == Default },
		func(*file) bool { return true },
	} {
		for _, f := range t.files {
			if t.takes(f, bucket) && len(f.free) > 0 && want(f) && (best == nil || len(f.free) > len(best.free)) {
				best = f
			}
		}
		if best != nil {
			return best
		}
	}
	return nil
}

// dropOldest drops the oldest closed page in the files that accept the bucket.
func (t *Tier) dropOldest(bucket Bucket) bool {
	var oldest *page
	for i := range t.pages {
		p := &t.pages[i]
		if p.state == pageClosed && !p.busy && p.buffers == nil && t.takes(p.file, bucket) &&
			(oldest == nil || int32(p.version.Load()-oldest.version.Load()) < 0) {
			oldest = p
		}
	}
	if oldest == nil {
		return false
	}
	t.counts.PageEvictions++
	t.counts.ObjectsEvicted += oldest.objects
	t.counts.BytesEvicted += oldest.bytes
	t.drop(oldest)
	return true
}

// closePage stops appending to a page. A page without live values is freed immediately.
func (t *Tier) closePage(p *page) {
	t.current[p.bucket] = nil
	p.state = pageClosed
	if p.objects == 0 {
		t.counts.PageReclaims++
		t.drop(p)
	}
}

// drop turns all values of a closed page into misses, and frees the page once no write to it is in flight.
func (t *Tier) drop(p *page) {
	t.counts.BytesUsed -= p.bytes
	t.counts.ObjectsUsed -= p.objects
	p.bytes, p.objects = 0, 0
	p.version.Store(0)
	p.state = pageDropped
	t.settle(p)
}

// settle frees a dropped page if no write to it is in flight.
func (t *Tier) settle(p *page) {
	switch {
	case p.state != pageDropped || p.buffers != nil || p.busy:
	case p.file.failed:
		p.state = pageLost
	default:
		p.state = pageFree
		p.file.free = append(p.file.free, p)
		t.free++
	}
}

// fail stops using a file for new values after a write to the given page has failed. Reads of the range that was not
// written will report damage. fail reports whether this is the file's first failure.
func (t *Tier) fail(bad *page) (first bool) {
	f := bad.file
	first, f.failed = !f.failed, true
	t.free -= len(f.free)
	for _, p := range f.free {
		p.state = pageLost
	}
	f.free = nil
	for bucket, p := range t.current {
		if p == nil || p.file != f {
			continue
		}
		t.current[bucket] = nil
		p.state = pageClosed
		if b := t.open[bucket]; b != nil && b.page == p {
			t.closeBuffer(b)
		}
	}
	if bad.state == pageClosed && bad.objects == 0 {
		t.drop(bad)
	}
	return first
}
