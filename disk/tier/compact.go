package tier

import "github.com/pandabeardb/panda/disk/dio"

const (
	// scanBytes plus the maximum record size is how much of a page is read at once.
	scanBytes = 1 << 20
	// compactTries limits the attempts to compact a page that has read errors. Attempts are retryTicks (one minute)
	// apart, which is longer than a disconnected disk needs to reconnect.
	compactTries = 4
	retryTicks   = 600
)

// compactor compacts pages according to the policy, until Close. It is woken by writes and by Tick, and it compacts one
// page each time, so that it uses only part of the disk's bandwidth.
func (t *Tier) compactor() {
	c := &compaction{t: t}
	for range t.wake {
		if !c.next() {
			return
		}
	}
}

// next compacts the best candidate page, if there is one. It returns false if the tier is closing.
func (c *compaction) next() bool {
	p, dropUnread, ended := c.t.choose()
	if p != nil {
		c.page(p, dropUnread)
	}
	return !ended
}

// choose returns the best page to compact and marks it busy, or returns nil. The fuller the tier, the less garbage it
// tolerates in a page: a half-dead page is worth compacting only when few pages are free.
func (t *Tier) choose() (best *page, dropUnread, ended bool) {
	policy := t.policy.Load()
	t.lock.Lock()
	defer t.lock.Unlock()
	if t.closed {
		return nil, false, true
	}
	if t.usable(Compacted) == 0 && t.current[Compacted] == nil { // no destination for the live values
		return nil, false, false
	}
	limit := t.aliveUnder(policy)
	if limit == 0 {
		return nil, false, false
	}
	var oldest *page
	for i := range t.pages {
		p := &t.pages[i]
		if p.state != pageClosed || p.bucket == LowTTL || p.buffers != nil || p.busy || p.damaged || p.retryAt > t.ticks {
			continue
		}
		if p.bytes < limit && (best == nil || p.bytes < best.bytes) {
			best = p
		}
		if oldest == nil || int32(p.version.Load()-oldest.version.Load()) < 0 {
			oldest = p
		}
	}
	if best == nil && policy.DropUnread && t.free <= policy.DropUnder {
		best, dropUnread = oldest, true
	}
	if best != nil {
		best.busy = true
	}
	return best, dropUnread, false
}

// aliveUnder returns the threshold of live bytes below which a page is compacted. 0 disables compaction.
func (t *Tier) aliveUnder(policy *Policy) int64 {
	if t.free > policy.CompactUnder {
		return 0
	}
	return max(1, int64((1-float64(t.free)/float64(len(t.pages)))*policy.MaxFrag*float64(t.config.PageSize)))
}

// debtStride is how many pages are counted under the lock at a time. Counting that many takes 20 µs.
const debtStride = 4096

// Debt describes the space that compaction has not reclaimed yet.
type Debt struct {
	Garbage int64 // dead bytes in full pages, including padding and gaps
	Pages   int64 // pages that the policy would compact now
}

// Debt computes the current debt. Pages may change during the scan, so the result is exact only if the tier is idle.
func (t *Tier) Debt() (d Debt) {
	for from := 0; from < len(t.pages); from += debtStride {
		t.addDebt(&d, t.pages[from:min(from+debtStride, len(t.pages))])
	}
	return d
}

func (t *Tier) addDebt(d *Debt, pages []page) {
	policy := t.policy.Load()
	t.lock.Lock()
	defer t.lock.Unlock()
	limit := t.aliveUnder(policy)
	for i := range pages {
		p := &pages[i]
		if p.state != pageClosed {
			continue
		}
		d.Garbage += int64(p.used) - p.bytes
		if p.bucket != LowTTL && !p.damaged && p.bytes < limit {
			d.Pages++
		}
	}
}

// A compaction moves the live values of one page to other pages.
type compaction struct {
	t                      *Tier
	memory                 []byte
	pieces                 [1][]byte
	rescued, skipped, lost int64
	found                  int64 // number of records found
	refused                bool  // a value could not be appended, so the page is kept
	err                    error // a read error, after which the scan is incomplete
}

// page moves the live values out of p and drops p, unless space runs out or part of p is unreadable. The last attempt
// skips an unreadable range and resumes at the next record that starts on a block boundary.
func (c *compaction) page(p *page, dropUnread bool) {
	t := c.t
	if c.memory == nil {
		c.memory = dio.Aligned(blocks(scanBytes) + t.config.BufferSize + dio.BlockSize)
	}
	c.rescued, c.skipped, c.lost, c.found, c.refused, c.err = 0, 0, 0, 0, false, nil
	version := p.version.Load()
	w := walker{page: p.id, version: version, used: p.used}
	for !w.done() {
		from := w.offset &^ (dio.BlockSize - 1)
		n := min(len(c.memory), p.used-from)
		if _, err := p.file.handle.ReadAt(c.memory[:n], p.at+int64(from)); err != nil {
			t.lock.Lock()
			t.counts.ReadErrors++
			t.lock.Unlock()
			if c.err = err; p.tries+1 < compactTries {
				break
			}
			w.offset = from + n
			continue
		}
		if !w.walk(c.memory[:n], from, func(r *Record, ref Ref) bool { return c.record(r, ref, dropUnread) }) {
			break
		}
	}
	c.end(p)
}

// end drops the page if it has no live values left. A page that gave a read error is retried later, a few times. If the
// scan missed some live values, the page is kept until its space is needed. Dropping it would make these values look
// evicted, whereas reads should report that they are lost.
func (c *compaction) end(p *page) {
	t := c.t
	t.lock.Lock()
	t.counts.CompactRescues += c.rescued
	t.counts.CompactLost += c.lost
	p.busy = false
	unread := c.err != nil || !c.refused && c.found < p.taken
	given := int64(0)
	switch {
	case p.state != pageClosed:
		t.settle(p)
	case c.err != nil && p.objects > c.skipped && p.tries+1 < compactTries:
		p.tries++
		p.retryAt = t.ticks + retryTicks
	case unread && p.objects > c.skipped:
		p.damaged, given = true, p.objects-c.skipped
	case c.refused && p.objects > 0: // the remaining values stay until the space is needed
	default:
		t.counts.PageReclaims++
		t.counts.CompactSkipped += c.skipped
		t.drop(p)
	}
	t.lock.Unlock()
	if given > 0 && t.config.Lost != nil {
		err := c.err
		if err == nil {
			err = ErrDamaged
		}
		t.config.Lost(p.file.Name, given, err)
	}
}

// record moves one value if it is live. It returns false if the tier is closing or accepts no values.
func (c *compaction) record(r *Record, ref Ref, dropUnread bool) bool {
	t := c.t
	c.found++
	holds, read := t.config.Owner.Holds(r.Head, r.Key, ref)
	switch {
	case !holds:
		return true
	case dropUnread && !read:
		c.skipped++
		return true
	}
	c.pieces[0] = r.Value
	target, ok := t.AppendWait(Compacted, r.Head, r.Key, c.pieces[:])
	if !ok {
		c.refused = true
		return false
	}
	if t.config.Owner.Moved(r.Head, r.Key, ref, target) {
		c.rescued++
		t.Delete(ref, r.Size)
	} else {
		c.lost++
		t.Delete(target, r.Size)
	}
	return true
}

// AppendWait is like Append, but waits for a free buffer.
func (t *Tier) AppendWait(bucket Bucket, head, key []byte, pieces [][]byte) (Ref, bool) {
	for {
		t.lock.Lock()
		before := t.recycled
		t.lock.Unlock()
		if ref, ok := t.Append(bucket, head, key, pieces); ok {
			return ref, true
		}
		t.lock.Lock()
		for before == t.recycled && !t.closed && t.writing() > 0 {
			t.room.Wait()
		}
		again := before != t.recycled && !t.closed
		t.lock.Unlock()
		if !again {
			return Ref{}, false // the cause is not a shortage of buffers
		}
	}
}

// writing returns the number of buffers that are being written, or are waiting for a copy or a read to finish.
func (t *Tier) writing() int {
	n := t.buffers
	for _, b := range t.open {
		if b != nil {
			n--
		}
	}
	for b := t.spare; b != nil; b = b.next {
		n--
	}
	return n
}

// A walker iterates over the records of a page from its start.
type walker struct {
	page, version uint32
	used          int // bytes of the page that were written
	offset        int // offset of the next record
}

func (w *walker) done() bool { return w.offset >= w.used }

// walk visits the records that are entirely in b. The argument `from` is the offset of b in the page. walk returns
// false if the visitor stops the iteration. Invalid data is skipped up to the next block boundary, since write buffers
// start on block boundaries.
func (w *walker) walk(b []byte, from int, visit func(*Record, Ref) bool) bool {
	first := w.offset
	for w.offset < w.used && w.offset-from < len(b) {
		at := w.offset - from
		ref := Ref{w.page, w.version, uint32(w.offset)}
		record, err := ParseRecord(b[at:], ref)
		if err == nil {
			w.offset += record.Size
			if !visit(&record, ref) {
				return false
			}
			continue
		}
		n := (recordLen(b[at:]) + recordStep - 1) &^ (recordStep - 1)
		if from+len(b) < w.used && w.offset > first && (len(b)-at < recordHead || n > len(b)-at) {
			return true // the record may continue past b
		}
		if n > 0 && n < len(b)-at {
			next := Ref{w.page, w.version, uint32(w.offset + n)}
			if _, err := ParseRecord(b[at+n:], next); err == nil {
				w.offset += n // only this record is damaged
				continue
			}
		}
		w.offset = (w.offset + dio.BlockSize) &^ (dio.BlockSize - 1)
	}
	return true
}
