package mvcc

import "slices"

// A recordLock locks one row without the gaps around it.
type recordLock struct {
	abbreviation
	key       [][]byte
	exclusive *Trx
	shared    []*Trx
	memory    []byte // backing array of key
	implied   bool   // the row is also locked implicitly, by the exclusive holder's record in the pages
}

// findRecordLock returns the lock on a row, if there is one. The latch is held exclusively.
func (x *Index) findRecordLock(key [][]byte) (*recordLock, bool) {
	if x.recordLocks.Len() == 0 {
		return nil, false
	}
	x.lockProbe.abbreviation, x.lockProbe.key = x.abbreviate(key), key
	defer func() { x.lockProbe.key = nil }()
	return x.recordLocks.Get(&x.lockProbe)
}

// spareLocksMax is how many released record locks are kept for reuse. spareKeyBytesMax is the maximum key size of such
// a lock.
const spareLocksMax, spareKeyBytesMax = 256, 64

// newRecordLock returns a lock that has no holders and owns a copy of `key`.
func (s *Store) newRecordLock(key [][]byte) *recordLock {
	last := len(s.spareLocks) - 1
	if last < 0 {
		p := &recordLock{}
		p.key, p.memory = CloneInto(nil, nil, key)
		return p
	}
	p := s.spareLocks[last]
	s.spareLocks = s.spareLocks[:last]
	p.key, p.memory = CloneInto(p.key, p.memory, key)
	return p
}

// A RangeLock locks consecutive rows and the gaps between them, like a series of next-key locks. It covers the keys in
// the interval (from, to]. A nil bound means unbounded.
type RangeLock struct {
	holder    *Trx
	exclusive bool
	from, to  [][]byte
	open      bool // the row at the upper bound is not locked
	keyOnly   bool // only the upper bound is locked, whether or not a row has that key
	rowsOnly  bool // merged record locks: the row at the lower bound is locked too, but no gap is locked
	merged    bool // a wider lock has replaced it
}

// A heldLock is an entry in a transaction's list of locks.
type heldLock struct {
	index     *Index
	exclusive bool
	bytes     int32
	record    *recordLock
	keyRange  *RangeLock
}

// LockCount returns the number of locks on the index.
func (x *Index) LockCount() int { return x.recordLocks.Len() + len(x.rangeLocks) }

// recentRangeLocks is the number of recent range locks that holdsLock searches when no transaction is waiting.
const recentRangeLocks = 64

// holdsLock reports whether a transaction holds a row lock of at least the given strength. While no transaction
// waits, it searches only the newest range locks. A full search would be slow for a transaction that changes many rows,
// and a duplicate lock is harmless.
func (x *Index) holdsLock(of *Trx, key [][]byte, exclusive bool) bool {
	if p, ok := x.findRecordLock(key); ok && (p.exclusive == of || !exclusive && slices.Contains(p.shared, of)) {
		return true
	}
	spans := x.rangeLocks
	if len(of.store.waiting) == 0 {
		spans = spans[max(len(spans)-recentRangeLocks, 0):]
	}
	return slices.ContainsFunc(spans, func(s *RangeLock) bool {
		return s.holder == of && (s.exclusive || !exclusive) && s.covers(x, key)
	})
}

// eachConflict visits every other transaction that holds a conflicting lock on a row, or is ahead in the queue for such
// a lock. It stops when the callback returns false.
func (x *Index) eachConflict(of *Trx, key [][]byte, exclusive bool, each func(*Trx) bool) (more bool) {
	if p, ok := x.findRecordLock(key); ok {
		if p.exclusive != nil && p.exclusive != of && !each(p.exclusive) {
			return false
		}
		for _, other := range p.shared {
			if exclusive && other != of && !each(other) {
				return false
			}
		}
	}
	for _, s := range x.foreignRangeLocks(of) {
		if s.holder != of && (s.exclusive || exclusive) && s.covers(x, key) && !each(s.holder) {
			return false
		}
	}
	if len(of.store.waiting) > 0 {
		return of.store.eachEarlierWaiter(of, x, key, exclusive, each)
	}
	return true
}

// foreignRangeLocks returns all range locks, or none if they all belong to the given transaction.
func (x *Index) foreignRangeLocks(of *Trx) []*RangeLock {
	if x.soleHolder == of {
		return nil
	}
	return x.rangeLocks
}

func (s *RangeLock) covers(x *Index, key [][]byte) bool {
	if s.keyOnly {
		return x.compare(key, s.to) == 0
	}
	if s.from != nil {
		if order := x.compare(key, s.from); order < 0 || order == 0 && !s.rowsOnly {
			return false
		}
	}
	if s.to == nil {
		return true
	}
	order := x.compare(key, s.to)
	return order < 0 || order == 0 && !s.open
}

// eachGapHolder visits every other transaction that has a gap lock where `key` would be inserted.
func (x *Index) eachGapHolder(of *Trx, key [][]byte, each func(*Trx) bool) (more bool) {
	for _, s := range x.foreignRangeLocks(of) {
		if s.holder != of && !s.rowsOnly && s.covers(x, key) && !each(s.holder) {
			return false
		}
	}
	return true
}

// LockRecord takes a record lock for which the caller has found no conflict. The latch is held.
func (t *Trx) LockRecord(x *Index, key [][]byte, exclusive bool) {
	if x.holdsLock(t, key, exclusive) {
		return
	}
	p, ok := x.findRecordLock(key)
	if !ok {
		p = t.store.newRecordLock(key)
		p.abbreviation = x.abbreviate(key)
		x.recordLocks.ReplaceOrInsert(p)
	}
	if exclusive {
		p.exclusive = t
	} else {
		p.shared = append(p.shared, t)
	}
	t.addLock(heldLock{index: x, exclusive: exclusive, record: p}, key)
}

// LockedLast reports whether the transaction's newest lock is an exclusive record lock on a row. The latch is held.
func (t *Trx) LockedLast(x *Index, key [][]byte) bool {
	if len(t.locks) == 0 {
		return false
	}
	h := &t.locks[len(t.locks)-1]
	return h.index == x && h.exclusive && h.record != nil && x.compare(h.record.key, key) == 0
}

// addLock records a lock and counts its memory.
func (t *Trx) addLock(h heldLock, key [][]byte) {
	h.bytes = int32(lockBytes + valuesSize(key))
	t.locks = append(withRoom(t.locks), h)
	t.lockBytes += int64(h.bytes)
	t.store.activeBytes += int64(h.bytes)
}

// LockRange locks everything after a key, until RangeLock.SetEnd limits it. The latch is held.
func (t *Trx) LockRange(x *Index, from [][]byte, exclusive bool) *RangeLock {
	s := &RangeLock{holder: t, exclusive: exclusive, from: from}
	if len(x.rangeLocks) == 0 {
		x.soleHolder = t
	} else if x.soleHolder != t {
		x.soleHolder = nil
	}
	x.rangeLocks = append(x.rangeLocks, s)
	t.addLock(heldLock{index: x, exclusive: exclusive, keyRange: s}, from)
	return s
}

// LockKey locks a key whether or not a row has it. The latch is held.
func (t *Trx) LockKey(x *Index, key [][]byte, exclusive bool) {
	s := t.LockRange(x, nil, exclusive)
	s.to, s.keyOnly = Clone(key), true
}

// SetEnd sets the upper bound of the range. If `open` is set, the row at that bound is excluded. The latch is held.
func (s *RangeLock) SetEnd(to [][]byte, open bool) {
	if s.to, s.open = nil, open; to != nil {
		s.to = Clone(to)
	}
}

// Merged reports whether the lock was merged into a wider one. It can then no longer be extended, so a scan must take a
// new lock.
func (s *RangeLock) Merged() bool { return s.merged }

// LockCount returns a number that grows with each lock that the transaction takes.
func (t *Trx) LockCount() int { return t.compaction.offset + len(t.locks) }

// ReleaseLocks releases the locks that were taken between two values of LockCount, unless they have been compacted
// since. The latch is held.
func (t *Trx) ReleaseLocks(from, to int) {
	if from < t.compaction.floor || from >= to || to > t.LockCount() {
		return
	}
	tail := t.locks[from-t.compaction.offset:]
	slices.Reverse(tail[to-from:]) // two reversals move the later locks to the front, in their order
	slices.Reverse(tail)
	t.releaseFrom(len(t.locks) - (to - from))
}

// releaseFrom releases t.locks[to:].
func (t *Trx) releaseFrom(to int) {
	for _, h := range slices.Backward(t.locks[to:]) {
		t.lockBytes -= int64(h.bytes)
		t.store.activeBytes -= int64(h.bytes)
		if h.keyRange != nil {
			at := len(h.index.rangeLocks) - 1 // the newest locks are at the end
			for h.index.rangeLocks[at] != h.keyRange {
				at--
			}
			if h.index.rangeLocks = slices.Delete(h.index.rangeLocks, at, at+1); len(h.index.rangeLocks) == 0 {
				h.index.soleHolder = nil // the pointer would keep the transaction's session in memory
			}
			continue
		}
		t.releaseRecord(h)
	}
	clear(t.locks[to:])
	t.locks = t.locks[:to]
	t.store.wakeWaiters()
}

// releaseRecord releases a record lock.
func (t *Trx) releaseRecord(h heldLock) {
	p := h.record
	if h.exclusive {
		p.exclusive, p.implied = nil, false
	} else { // a shared lock, possibly taken before an exclusive one
		p.shared = slices.DeleteFunc(p.shared, func(other *Trx) bool { return other == t })
	}
	if p.exclusive == nil && len(p.shared) == 0 {
		h.index.recordLocks.Delete(p)
		if len(t.store.spareLocks) < spareLocksMax && cap(p.memory) <= spareKeyBytesMax {
			t.store.spareLocks = append(t.store.spareLocks, p)
		}
	}
}

// CheckLockMemory compacts the transaction's locks if it has many, and aborts the transaction if they still do not fit
// in memory. The latch is held.
func (t *Trx) CheckLockMemory() error {
	t.CompactLocks()
	return t.checkMemory(lockBytes)
}

// TryLockRow locks a row of the clustered index exclusively, if it has no lock, no waiter and no versions. That needs
// fewer searches than CanLock and LockRecord. The latch is held.
func (t *Trx) TryLockRow(rows *Index, key [][]byte) bool {
	r := rows.versions
	if len(rows.rangeLocks) > 0 || len(t.store.waiting) > 0 || len(r.writers) > 0 || r.Chain(key) != nil {
		return false
	}
	p := t.store.newRecordLock(key)
	p.abbreviation, p.exclusive = rows.abbreviate(key), t
	if other, locked := rows.recordLocks.ReplaceOrInsert(p); locked {
		rows.recordLocks.ReplaceOrInsert(other)
		return false
	}
	t.addLock(heldLock{index: rows, exclusive: true, record: p}, key)
	return true
}
