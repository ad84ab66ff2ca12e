package slab

import (
	"encoding/binary"
	"fmt"
	"sync/atomic"

	"github.com/pandabeardb/panda/slab/slots"
)

// A Tier holds values that do not fit in memory. Its methods may be called from any goroutine under a shard lock, so
// they must not call the store, and only Read may block.
type Tier interface {
	// Append stores a value, given as borrowed pieces. It returns false if the tier cannot accept it now.
	Append(kind TierKind, head, key []byte, pieces [][]byte) (TierRef, bool)
	// Delete frees a stored value.
	Delete(ref TierRef, headLen, keyLen, valueLen int)
	// Live reports whether the tier still holds the value at ref.
	Live(ref TierRef) bool
	// IsNearlyFull reports whether the tier will soon drop values to make room.
	IsNearlyFull() bool
	// Read calls `use` with a borrowed value, or returns an error. It waits for the disk; see Item.ReadValue.
	Read(ref TierRef, headLen, keyLen, valueLen int, use func(value []byte)) error
}

// TierRef is the location of a value in a Tier.
type TierRef struct{ Page, Version, Offset uint32 }

// TierKind classifies values that a Tier should store together.
type TierKind uint8

const (
	TierPlain TierKind = iota
	TierLarge          // values of at least TierRules.LargeBytes
	TierShort          // values that expire within TierRules.ShortMS
)

// TierRules select the values that move to a Tier.
type TierRules struct {
	LeastBytes int   // minimum value size; a setting below tierLeast counts as tierLeast
	LargeBytes int   // see TierLarge; 0: no value is large
	ShortMS    int64 // see TierShort
	AgeS       int64 // values that are idle for longer than this move even if memory is free; 0 moves all values, and a negative number moves none
}

// An item whose value is in a tier is a stub, which keeps its header and key in a fixed run. These fields follow the
// key in place of the value:
//
//	page, version, offset  4 each
//	value length           4
const (
	typeMask      = 7 * bitType0
	bitTier       = bitType0 // type 1 in the three type bits
	tierRefLen    = 12
	tierValueLen  = tierRefLen + 4
	tierHeadLen   = dbSize // the tier stores the database number with the key and value
	tierWeighs    = tierRefLen
	_             = uint(bitTier & typeMask)
	tierLeast     = 64 // shorter values would save nothing, and numbers must stay in memory for incr
	tierStubsPart = 4  // stubs may use up to 3/4 of the memory
	// agingChunks and agingBytes limit how much one tick scans, and how much it moves to the tier because of age. They
	// correspond to half a millisecond per tick, and to 160 MB/s.
	agingChunks = 4096
	agingBytes  = 16 << 20
	agingLeast  = 16 // the fixed cost of a run, in chunks
	// Once a value has been read recallReads times, the next read brings it back into memory. Moving the value into memory
	// and out again costs about as much as one read from the tier.
	recallReads = 2
	// Each value that moves to the tier has a weight of 1/stayPart in the mean idle time.
	stayPart = 64
	// Once fixed runs exceed 1/lostPart of memory, the sweep removes the stubs whose values the tier has dropped. Until
	// then those stubs stay, so that a lookup can report Lost instead of Miss.
	lostPart = 8
)

// tiering holds a store's tier and the related state.
type tiering struct {
	tier  Tier
	rules atomic.Pointer[TierRules]
	// crowded means that recovery has run short of room; see dropExpiredIfCrowded.
	crowded atomic.Bool

	// Guarded by Store.reclaiming.
	write    tierWrite
	meanIdle atomic.Int64 // mean idle time of moved values, in 1/stayPart seconds; 0 until a value has moved
	bytes    int          // bytes moved since the start of the tick
	next     uint32       // the run that aging scans next; 0: the oldest
	queue    queue        // the queue of that run
}

// UseTier makes eviction move values to t. The store must be an evicting one. Before the call, Handles may be used only
// for Restore.
func (s *Store) UseTier(t Tier, rules TierRules) {
	s.tiering.tier = t
	s.SetTierRules(rules)
}

// SetTierRules changes the rules of a store that has a tier.
func (s *Store) SetTierRules(rules TierRules) { s.tiering.rules.Store(&rules) }

// OnTier reports whether the value is in a tier. If so, Value, Segment and AppendValue must not be called.
func (it Item) OnTier() bool { return it.has(bitTier) }

// TierRef returns the location of the value in the tier.
func (it Item) TierRef() TierRef {
	b := it.bytes(it.valueOffset(), tierRefLen)
	return TierRef{binary.LittleEndian.Uint32(b), binary.LittleEndian.Uint32(b[4:]), binary.LittleEndian.Uint32(b[8:])}
}

func (it Item) setTierRef(r TierRef) {
	b := it.bytes(it.valueOffset(), tierRefLen)
	binary.LittleEndian.PutUint32(b, r.Page)
	binary.LittleEndian.PutUint32(b[4:], r.Version)
	binary.LittleEndian.PutUint32(b[8:], r.Offset)
}

// TierHeadLen returns the length of the header that every value in a tier has.
func (it Item) TierHeadLen() int { return tierHeadLen }

func (it Item) tierLen() int {
	return int(binary.LittleEndian.Uint32(it.bytes(it.valueOffset()+tierRefLen, 4)))
}

// The method `stored` returns the bytes that follow a small item's key.
func (it Item) stored() []byte { return it.bytes(it.valueOffset(), int(it.lengths()&valueMask)) }

// releaseTier frees the storage that a removed item owns outside its chunk: its value in the tier, its nodes, and its
// external key.
func (s *Store) releaseTier(it Item) {
	s.releaseNodes(it)
	s.releaseKey(it)
	if it.has(bitTier) {
		s.tiering.tier.Delete(it.TierRef(), tierHeadLen, it.keyLen(), it.tierLen())
	}
}

// isLost reports whether the tier has dropped the item's value.
func (s *Store) isLost(it Item) bool { return it.has(bitTier) && !s.tiering.tier.Live(it.TierRef()) }

// ReadValue is like AppendValue, but also reads from the tier, and leaves the value there. It waits for the disk while
// the shard is locked, so it is only for callers that cannot fetch the value in advance. It returns ErrLost if the tier
// has dropped the value.
func (it Item) ReadValue(dst []byte) ([]byte, error) {
	if !it.OnTier() {
		return it.AppendValue(dst), nil
	}
	err := it.s.tiering.tier.Read(it.TierRef(), tierHeadLen, it.keyLen(), it.tierLen(), func(value []byte) { dst = append(dst, value...) })
	switch {
	case err == nil:
		return dst, nil
	case it.s.isLost(it):
		return nil, ErrLost
	}
	return nil, fmt.Errorf("a value cannot be read from flash: %w", err)
}

// mayMoveToTier reports whether an item's value should move to the tier instead of being evicted.
func (s *Store) mayMoveToTier(it Item) bool {
	t := &s.tiering
	return t.tier != nil && !it.has(bitTier) && !it.has(bitObject) && it.Evictable() && !it.hasExternalKey() &&
		it.ValueLen() >= max(tierLeast, t.rules.Load().LeastBytes)
}

// refillsTier reports whether recovery is filling the tier. Eviction then runs all the time although the data fits, so it
// must lose nothing that it can keep. The tier's compactor calls it while UseTier may run, so it detects a tier by the
// atomic rules.
func (s *Store) refillsTier() bool { return s.tiering.rules.Load() != nil && s.recovers.Load() }

// isAged reports whether an item's value should move to the tier because of its age.
func (s *Store) isAged(v *victim, it Item) bool {
	age := s.tiering.rules.Load().AgeS
	return age >= 0 && s.mayMoveToTier(it) && (age == 0 || isIdle(it, v.now, age))
}

// isIdle reports whether an item has been idle for more than the given seconds. The clock counts whole seconds, so a
// difference of one may be almost no time.
func isIdle(it Item, now uint32, seconds int64) bool {
	return int64(idleSeconds(now, it.accessed())) > seconds
}

// tierStubsFull reports whether stubs have used up their share of memory. Each new stub must then replace an old one.
func (s *Store) tierStubsFull() bool {
	a := &s.arena
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.queues[queueFixed].runs >= a.limit-a.limit/tierStubsPart-a.index
}

// tierSize returns the size of the item's stub.
func (it Item) tierSize() int {
	return it.valueOffset() - sizeIf(it.bits(), bitLarge, largeSize) + tierValueLen
}

// A tierWrite is a value that is being written to the tier. It borrows the memory of a large item, which does not
// change while the item is pinned.
type tierWrite struct {
	class  uint8 // the size class of the stub
	kind   TierKind
	head   [tierHeadLen]byte
	key    []byte
	pieces [][]byte
	len    int
}

// pack prepares the tierWrite for an item. The shard is locked.
func (s *Store) pack(it Item, nowMS int64) {
	p := &s.tiering.write
	p.class = s.classes.For(it.tierSize())
	p.kind = s.tiering.rules.Load().kind(it, nowMS)
	binary.LittleEndian.PutUint16(p.head[:], it.DB())
	p.key, p.len, p.pieces = it.Key(), it.ValueLen(), p.pieces[:0]
	for off := 0; off < p.len; {
		piece := it.Segment(off)
		p.pieces = append(p.pieces, piece)
		off += len(piece)
	}
}

// send allocates a chunk for the stub and appends the tierWrite to the tier. If either step fails, `send` changes
// nothing and returns 0.
func (s *Store) send() (r ref, to TierRef) {
	t := &s.tiering
	p := &t.write
	if s.tierStubsFull() {
		r = s.takeListed(p.class, &s.domains[domainFixed])
	} else {
		r = s.take(p.class, &s.domains[domainFixed], true)
	}
	if r == 0 {
		return 0, to
	}
	to, ok := t.tier.Append(p.kind, p.head[:], p.key, p.pieces)
	if !ok {
		s.freeChunk(r)
		return 0, to
	}
	t.bytes += p.len
	return r, to
}

func (rules *TierRules) kind(it Item, nowMS int64) TierKind {
	switch at := it.ExpiresAtMS(); {
	case at > nowMS && at-nowMS < rules.ShortMS: // an expired item is here only because its TTL may be extended
		return TierShort
	case rules.LargeBytes > 0 && it.ValueLen() >= rules.LargeBytes:
		return TierLarge
	}
	return TierPlain
}

// takeListed is like take, but never adds a run to the list.
func (s *Store) takeListed(class uint8, d *domain) (r ref) {
	l := &d.classes[class]
	l.mu.Lock()
	if l.head != 0 {
		r = s.pop(l, class)
	}
	l.mu.Unlock()
	return r
}

// The method `replace` writes a stub for the item into chunk r and swaps it in. The stamp stays the same, because the
// keyspace has not changed. The shard is locked, and the caller frees the old item.
func (sh *shard) replace(t *tally, slot *uint64, it Item, r ref, at TierRef) {
	s := sh.store
	to := s.item(r)
	bits := it.bits() &^ bitLarge & (1<<accessShift - 1)
	from, fields := casOffset(it.bits()), it.valueOffset()-casOffset(it.bits())
	group := s.groups.find(s.groups.weight(it.keyLen(), tierWeighs, it.Flags()))
	*to.u32(8) = it.lengths()&^(valueMask|groupMask<<groupShift) | uint32(group)<<groupShift | tierValueLen
	*to.u32(12) = bits | bitTier | it.accessed()<<accessShift
	copy(to.bytes(casOffset(bits), fields), it.bytes(from, fields))
	to.setTierRef(at)
	binary.LittleEndian.PutUint32(to.bytes(to.valueOffset()+tierRefLen, 4), uint32(it.ValueLen()))
	sh.exchange(t, slot, it, to)
}

// exchange replaces an item with an unlinked item that represents the same state of the key. The caller frees the old
// item.
func (sh *shard) exchange(t *tally, slot *uint64, it, to Item) {
	stamp := it.stamp()
	sh.forget(t, it)
	t.add(to)
	sh.counts.bytes += int64(to.Size())
	*slot = *slot&^refMask | uint64(to.ref())
	to.setStamp(stamp)
}

// spill moves a small item's value to the tier, after eviction has chosen the item. If the move fails, spill evicts the
// item.
// The shard is locked, and the chunk is free afterwards.
func (s *Store) spill(v *victim, sh *shard, slot *uint64, it Item, hash uint64) evictResult {
	s.pack(it, v.nowMS)
	if r, at := s.send(); r != 0 {
		s.recordIdleTime(v, it)
		sh.replace(v.tally, slot, it, r, at)
		return moved
	}
	if v.aging {
		return kept
	}
	sh.evictItem(v, slot, it, hash)
	return gone
}

// spillLarge is like spill, but for a large item that has been packed and pinned. It copies the value with no shard
// locked. If the result is `gone`, the caller must drop the index's reference.
func (s *Store) spillLarge(v *victim, sh *shard, it Item, stamp uint64) evictResult {
	r, at := s.send()
	p := &s.tiering.write // the item itself may be read only under the lock
	if r == 0 && v.aging {
		return kept
	}
	if !sh.tryLockAgain() { // the shard's holder may be waiting for this search
		if r != 0 {
			s.tiering.tier.Delete(at, tierHeadLen, len(p.key), p.len)
			s.freeChunk(r)
		}
		return kept
	}
	defer sh.mu.Unlock()
	h := hash(s.seed, it.DB(), it.Key())
	slot := sh.index.locate(h, it.ref())
	switch {
	case slot == nil || it.loadStamp() != stamp: // replaced or removed meanwhile
		if r != 0 {
			s.tiering.tier.Delete(at, tierHeadLen, len(p.key), p.len)
			s.freeChunk(r)
		}
		return kept
	case r == 0:
		sh.evictItem(v, slot, it, h)
	default:
		s.recordIdleTime(v, it)
		sh.replace(v.tally, slot, it, r, at)
	}
	return gone
}

// recordIdleTime updates the running mean of idle times when memory pressure has moved a value to the tier.
func (s *Store) recordIdleTime(v *victim, it Item) {
	if v.aging {
		return
	}
	mean := &s.tiering.meanIdle
	was := mean.Load()
	mean.Store(max(1, was-was/stayPart+int64(idleSeconds(v.now, it.accessed()))))
}

// trimTierStubs evicts the unread stubs of the oldest fixed run, if stubs have used up their share of memory. The
// caller holds Store.reclaiming.
func (s *Store) trimTierStubs(v *victim) {
	if s.tiering.tier == nil || !s.tierStubsFull() {
		return
	}
	a := &s.arena
	a.mu.Lock()
	id := a.queues[queueFixed].oldest
	ok := id != 0
	if ok {
		s.selectVictim(v, id)
	}
	a.mu.Unlock()
	if ok {
		v.heads, v.all = true, false
		s.reclaimVictim(v)
		v.heads = false
	}
}

// evictTierStub evicts or keeps an item whose value is in the tier.
func (sh *shard) evictTierStub(v *victim, slot *uint64, it Item, hash uint64) evictResult {
	s := sh.store
	switch {
	case s.isLost(it):
		sh.unlink(v.tally, hash, slot, it, KindEvict)
		return gone
	case !v.heads:
		return kept
	case *slot&freqMask != 0:
		*slot -= freqOne
		return kept
	}
	sh.evictItem(v, slot, it, hash)
	return gone
}

// tickTier moves a limited amount of old values to the tier.
func (s *Store) tickTier() {
	t := &s.tiering
	if t.tier == nil || t.rules.Load().AgeS < 0 {
		return
	}
	s.reclaiming.Lock()
	defer s.reclaiming.Unlock()
	defer s.victim.tally.publish()
	v := &s.victim
	v.aging, v.all = true, false
	t.bytes = 0
	for looked := 0; looked < agingChunks && t.bytes < agingBytes && s.nextAging(v); {
		looked += agingLeast
		if v.class < maxClasses {
			looked += int(s.classes.Cap[v.class])
		}
		s.reclaimVictim(v)
		if t.next == 0 {
			break // the next tick begins another round
		}
	}
	v.aging = false
}

// nextAging chooses the next run in order of age, first from the small queue and then from the main queue. It returns
// false if there is none.
func (s *Store) nextAging(v *victim) bool {
	t, a := &s.tiering, &s.arena
	a.mu.Lock()
	defer a.mu.Unlock()
	id := t.next
	if id == 0 || a.runs[id].queue != t.queue { // a new round, or the run has left its queue
		t.queue, id = queueSmall, a.queues[queueSmall].oldest
	}
	if id == 0 && t.queue == queueSmall {
		t.queue, id = queueMain, a.queues[queueMain].oldest
	}
	if id == 0 {
		t.next = 0
		return false
	}
	s.selectVictim(v, id)
	t.next = a.runs[id].newer
	if t.next == 0 && t.queue == queueSmall {
		t.queue, t.next = queueMain, a.queues[queueMain].oldest
	}
	return true
}

// sweepsLost reports whether the sweep removes items whose values are lost.
func (s *Store) sweepsLost() bool {
	if s.tiering.tier == nil {
		return false
	}
	a := &s.arena
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.queues[queueFixed].runs > a.limit/lostPart
}

// tierKey builds the Key of a tier record.
func (s *Store) tierKey(head, key []byte) (k Key, ok bool) {
	if len(head) != tierHeadLen {
		return Key{}, false
	}
	db := binary.LittleEndian.Uint16(head)
	return Key{DB: db, Slot: slots.Of(key), Bytes: key, Hash: hash(s.seed, db, key)}, true
}

// TierHolds reports whether a key's current value is the one at ref, and whether it has been read since eviction last
// examined it. Any goroutine may call TierHolds.
func (s *Store) TierHolds(head, key []byte, ref TierRef) (holds, read bool) {
	s.atTier(head, key, ref, func(sh *shard, slot *uint64, it Item) {
		nowMS := s.nowMS.Load()
		kind := sh.deadKind(it, nowMS)
		holds, read = kind == 0 || kind == KindExpire && (s.refillsExpired() || s.keepsExpired(it, nowMS)), *slot&freqMask != 0
	})
	return holds, read
}

// TierMoved notifies the store that the tier has moved a value from source to target. It returns false if no item
// refers to the value. Any goroutine may call TierMoved.
func (s *Store) TierMoved(head, key []byte, source, target TierRef) (wanted bool) {
	s.atTier(head, key, source, func(_ *shard, _ *uint64, it Item) {
		it.setTierRef(target)
		wanted = true
	})
	return wanted
}

// atTier calls f under the shard's lock if the key's value is the one at ref.
func (s *Store) atTier(head, key []byte, ref TierRef, f func(*shard, *uint64, Item)) {
	k, ok := s.tierKey(head, key)
	if !ok {
		return
	}
	sh := &s.shards[k.Slot&s.shardMask]
	sh.lock()
	defer sh.mu.Unlock()
	slot := sh.index.find(&k)
	if slot == nil {
		return
	}
	if it := s.item(refOf(slot)); it.has(bitTier) && it.TierRef() == ref {
		f(sh, slot, it)
	}
}

func refOf(slot *uint64) ref { return ref(*slot & refMask) }

// Lose removes the item that Find returned, after the tier has failed to read its value.
func (l *Locked) Lose(it Item) { l.remove(it, KindEvict) }

// Recalls reports whether a read should move an item's value from the tier back into memory. The item must come from
// Find. The result is true if the item has been read repeatedly, and its idle time is short enough for it to stay in
// memory. Call Recalls before Accessed.
func (l *Locked) Recalls(it Item, nowMS int64) bool {
	t, now := &l.h.s.tiering, l.h.s.seconds(nowMS)
	if age := t.rules.Load().AgeS; age > 0 && isIdle(it, now, age) {
		return false
	}
	stay := t.meanIdle.Load()
	return l.Reads() >= recallReads && (stay == 0 || !isIdle(it, now, stay/stayPart+1))
}

// Reads returns the recent read count, from 0 to 3, of the item that Find returned.
func (l *Locked) Reads() int { return int(*l.lookupSlot() & freqMask / freqOne) }

// RefillSpec describes the item that Locked.Refill needs for a stub.
func (it Item) RefillSpec() Spec {
	spec := Spec{ValueLen: it.tierLen(), Flags: it.Flags(), ExpiresAtMS: it.ExpiresAtMS(), Evictable: it.Evictable()}
	if it.CAS() != it.Version() {
		spec.CAS = it.CAS()
	}
	return spec
}

// Refill replaces a stub with a reserved item that holds the whole value. The keyspace and the CAS token do not change.
// If the stub has gained a field that the reserved item lacks, Refill discards the reserved item and returns false.
func (l *Locked) Refill(it, full Item) bool {
	if !full.has(bitExpiry) && it.ExpiresAtMS() != 0 || !full.has(bitCAS) && it.CAS() != it.Version() || !full.has(bitFlags) && it.Flags() != 0 {
		l.discard(full)
		return false
	}
	if full.has(bitExpiry) {
		full.setExpiry(it.ExpiresAtMS())
	}
	if full.has(bitCAS) {
		cas := uint64(0)
		if it.has(bitCAS) {
			cas = *it.u64(casOffset(it.bits()))
		}
		*full.u64(casOffset(full.bits())) = cas
	}
	const marks = bitEvictable | bitStale | bitTokenSent | bitFetched | bitKeyEncoded | bitPadded
	*full.u32(12) = full.bits()&^(marks) | it.bits()&marks
	full.setAccessed(it.accessed())
	full.setHeat(it.Heat())
	l.h.s.releaseTier(it)
	l.sh.exchange(&l.h.tally, l.lookupSlot(), it, full)
	l.discard(it)
	return true
}

// A TierValue describes a value in a tier.
type TierValue struct {
	Ref      TierRef
	Version  uint64 // the Item.Version of the item that has this value
	HeadLen  int
	ValueLen int
}

// OnTier reports whether a key's value is in a tier, and describes the value. OnTier neither records an access nor
// removes a dead item.
func (h *Handle) OnTier(k *Key, nowMS int64) (v TierValue, ok bool) {
	sh := &h.s.shards[k.Slot&h.s.shardMask]
	sh.lock()
	defer sh.mu.Unlock()
	slot := sh.index.find(k)
	if slot == nil {
		return v, false
	}
	it := h.s.item(refOf(slot))
	if !it.has(bitTier) || sh.deadKind(it, nowMS) != 0 || h.s.isLost(it) {
		return v, false
	}
	return TierValue{it.TierRef(), it.Version(), tierHeadLen, it.tierLen()}, true
}
