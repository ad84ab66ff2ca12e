package slab

import (
	"slices"
	"sync/atomic"
)

// A Snapshot shows every item as it was at one moment, while the store goes on changing. It scans the shards in order.
// Before a writer changes a key that the scan has not yet reached, the writer hands the key's old item to the
// snapshot's owner.
//
//  1. Every change of a key's value, expiry or presence is preceded by shard.preserve, under the same lock.
//  2. The first such call for a key ahead of the scan records the key in snapshotPart.changed. The scan skips those
//     keys, so each key is shown at most once, and keys that were created later are not shown.
//  3. Expiry and flushes are judged as of the snapshot's moment. An item that expired or was flushed after that moment
//     is still shown.
type Snapshot struct {
	store     *Store
	nowMS     int64
	databases *databases
	parts     []snapshotPart
	cursor    Cursor
	handOver  func(Item)
	goOn      func() bool
	changed   atomic.Int64 // total number of keys in the sets of all parts
	ended     atomic.Bool  // writers have stopped recording keys
}

// snapshotPart is a Snapshot's state in one shard, under that shard's lock.
type snapshotPart struct {
	snapshot          *Snapshot
	next              *snapshotPart // the next running snapshot's part in this shard
	scannedBelow      uint64        // keys with a lower hash have been scanned
	changed           map[keyDigest]struct{}
	marks, cacheMarks []uint64
}

// keyDigest identifies a key by two independent hashes.
type keyDigest [2]uint64

// changedKeyBytes is the approximate size of an entry in snapshotPart.changed.
const changedKeyBytes = 40

func (s *Store) digest(keyHash uint64, db uint16, name []byte) keyDigest {
	return keyDigest{keyHash, hash(^s.seed, db, name)}
}

// WithAllLocked calls f while it holds all shards. It replaces LockEvery for a goroutine that has no Handle.
func (s *Store) WithAllLocked(f func()) {
	s.widening.Lock()
	defer s.widening.Unlock()
	for i := range s.shards {
		s.shards[i].lock()
	}
	s.everyHeld.Store(true)
	f()
	s.everyHeld.Store(false)
	for i := range s.shards {
		s.shards[i].mu.Unlock()
	}
}

// BeginSnapshot starts a Snapshot of the current state. The caller holds all shards. Writers call handOver from any
// goroutine, under the item's lock. They also call goOn for each key that they record. Neither callback may call the
// store. Once goOn has returned false, the Snapshot stops growing and its contents are invalid.
func (s *Store) BeginSnapshot(nowMS int64, handOver func(Item), goOn func() bool) *Snapshot {
	x := &Snapshot{store: s, nowMS: nowMS, databases: s.databases.Load(), handOver: handOver, goOn: goOn, cursor: Cursor{Whole: true, dead: true}}
	s.snapshots.Add(1)
	x.parts = make([]snapshotPart, len(s.shards))
	for i := range s.shards {
		sh := &s.shards[i]
		sh.begin()
		x.parts[i] = snapshotPart{snapshot: x, next: sh.snapshots, marks: slices.Clone(sh.marks), cacheMarks: slices.Clone(sh.cacheMarks)}
		sh.snapshots = &x.parts[i]
	}
	return x
}

// Next calls f with the items of one bucket, except those that a writer has already handed over. If the shard is busy,
// Next returns true without visiting anything. Pass true for `locked` if the caller holds all shards.
func (x *Snapshot) Next(locked bool, f func(Item)) (busy bool) {
	sh, p := &x.store.shards[x.cursor.shard], &x.parts[x.cursor.shard]
	if !locked {
		if !sh.tryLockAgain() {
			return true
		}
		defer sh.mu.Unlock()
	}
	sh.walkHome(&x.cursor, x.nowMS, func(it Item) bool {
		if len(p.changed) > 0 {
			if _, changed := p.changed[x.store.digest(x.cursor.hash, it.DB(), it.Key())]; changed {
				return true
			}
		}
		if p.wasLive(sh, it) {
			f(it)
		}
		return true
	})
	if p.scannedBelow = x.cursor.hash; x.cursor.shard != int(sh.first) {
		sh.detach(p)
	}
	if x.Done() {
		x.end()
	}
	return false
}

func (x *Snapshot) end() {
	if !x.ended.Swap(true) {
		x.store.snapshots.Add(-1)
	}
}

// Running returns how many Snapshots of the store are recording changes.
func (x *Snapshot) Running() int64 { return x.store.snapshots.Load() }

// Done reports whether all items have been visited. After that, no writer calls handOver.
func (x *Snapshot) Done() bool { return x.cursor.shard == len(x.parts) }

// MemoryBytes returns the memory that the Snapshot uses to record changed keys.
func (x *Snapshot) MemoryBytes() int64 { return x.changed.Load() * changedKeyBytes }

// Close abandons a Snapshot. It does not wait for writers, so handOver may still be called shortly after Close returns.
func (x *Snapshot) Close() {
	x.end()
	from := x.cursor.shard
	if x.cursor.shard = len(x.parts); from == len(x.parts) {
		return
	}
	go func() {
		for i := from; i < len(x.parts); i++ {
			sh := &x.store.shards[i]
			sh.mu.Lock()
			sh.detach(&x.parts[i])
			sh.mu.Unlock()
		}
	}()
}

func (sh *shard) detach(p *snapshotPart) {
	link := &sh.snapshots
	for *link != p {
		link = &(*link).next
	}
	*link = p.next
	p.forgetChanged()
	*p = snapshotPart{}
}

func (p *snapshotPart) forgetChanged() {
	if p.changed != nil {
		p.snapshot.changed.Add(-int64(len(p.changed)))
		p.changed = nil
	}
}

// wasLive reports whether an item was live when the snapshot began, by the same rules as shard.deadKind. The store's
// internal items are never shown.
func (p *snapshotPart) wasLive(sh *shard, it Item) bool {
	db, stamp, x := it.DB(), it.stamp(), p.snapshot
	flushedBy := func(marks []uint64) bool { return marks != nil && stamp>>slotBits <= marks[stamp&(Slots-1)>>sh.bits] }
	switch {
	case db == tableDB, it.has(bitExpiry) && it.expired(x.nowMS):
		return false
	case db == CacheDB:
		return !flushedBy(p.cacheMarks)
	case db != 0:
		return !x.databases.isDropped(db)
	}
	return !flushedBy(p.marks) && !(it.Evictable() && flushedBy(p.cacheMarks))
}

// WillChange must be called before a key's item is changed by other means than the methods of Locked.
func (l *Locked) WillChange() { l.sh.preserve(&l.k) }

// preserve hands a key's item to the snapshots that still need it.
func (sh *shard) preserve(k *Key) {
	if sh.snapshots != nil {
		sh.preserveSlow(k)
	}
}

func (sh *shard) preserveSlow(k *Key) {
	for p := sh.snapshots; p != nil; p = p.next {
		if p.snapshot.ended.Load() {
			p.forgetChanged()
		}
		if !p.needs(k) {
			continue
		}
		if p.changed == nil {
			p.changed = map[keyDigest]struct{}{}
		}
		p.changed[sh.store.digest(k.Hash, k.DB, k.Bytes)] = struct{}{}
		p.snapshot.changed.Add(1)
		if slot := sh.index.find(k); slot != nil {
			if it := sh.store.item(refOf(slot)); p.wasLive(sh, it) {
				p.snapshot.handOver(it)
			}
		}
		if !p.snapshot.goOn() {
			p.snapshot.end()
		}
	}
}

func (p *snapshotPart) needs(k *Key) bool {
	if k.Hash < p.scannedBelow || p.snapshot.ended.Load() {
		return false
	}
	_, changed := p.changed[p.snapshot.store.digest(k.Hash, k.DB, k.Bytes)]
	return !changed
}

// checkPreserved checks invariant 1 for an item that has been changed.
func (sh *shard) checkPreserved(it Item) {
	for p := sh.snapshots; p != nil; p = p.next {
		if p.needs(&Key{DB: it.DB(), Bytes: it.Key(), Hash: hash(sh.store.seed, it.DB(), it.Key())}) {
			panic("BUG: slab: a key was changed before it was preserved for a snapshot")
		}
	}
}
