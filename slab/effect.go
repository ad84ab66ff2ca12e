package slab

import "github.com/pandabeardb/panda/internal/invariant"

// Kind identifies the type of an effect.
type Kind uint8

const (
	KindSet    Kind = iota + 1 // the key now has this item
	KindTouch                  // the item's expiry changed; its CAS token did not
	KindDelete                 // a client removed the key
	KindExpire                 // the key expired
	KindEvict                  // the key was evicted to free memory
	KindFlush                  // an item that FlushAll had invalidated was removed
	KindMark                   // the item's marks and CAS token changed; its value did not
	KindChange                 // parts of the item's value changed; see Effect.Change
	KindPart                   // the next part of an object whose KindSet had the same stamp
	KindGone                   // a client removed a key that is not in this store; Effect.Change holds the key
)

// Effect is one change to one key. Slot and Seq form its stamp. Seq increases by one with every effect in the slot and
// is never reset.
type Effect struct {
	Kind   Kind
	Slot   uint16
	Source uint16 // the loop whose Handle made the change, or Config.Loops for eviction
	DB     uint16 // set for KindGone, which has no Item
	Seq    uint64
	Item   Item // the new state for KindSet, KindTouch, KindMark and KindChange; otherwise the removed item
	// Change holds the added and removed elements for KindChange. For a KindSet that stores an object, it holds the whole
	// object. It is borrowed, and in the format that Objects.Restore accepts.
	Change []byte
}

// Stamp returns seq << 14 | slot.
func (e Effect) Stamp() uint64 { return e.Seq<<slotBits | uint64(e.Slot) }

// EffectLog receives every change to the store. Its methods run under the shard lock, so they must copy what they need,
// and must not block or call the store. See package effects.
type EffectLog interface {
	// Append receives a change to a key. A source's effects arrive in order, and the effects of one slot arrive in
	// sequence order.
	Append(e Effect)

	// BeginAtomic declares that a source's effects until EndAtomic belong to one command, so recovery must apply all or
	// none of them. It is called with the command's shards locked. If `widens` is true, the command may lock more shards
	// later.
	BeginAtomic(source uint16, widens bool)
	EndAtomic(source uint16)

	// AppendFlush receives a FlushAll, after all earlier effects. `marks` has one element, sequence << 14 | slot, for
	// every slot that has ever had an effect, in slot order. The slot's items up to that sequence are invalid. All
	// shards are locked, and `marks` is borrowed.
	AppendFlush(marks []uint64)
}

// commit is the single function through which every change to a shard passes. It advances the slot's sequence, logs the
// effect, and returns the new stamp seq<<14 | slot, which is never reused.
func (sh *shard) commit(t *tally, kind Kind, slot uint16, it Item) (stamp uint64) {
	if invariant.On {
		sh.checkPreserved(it)
	}
	seq := &sh.seqs[slot>>sh.bits]
	*seq++
	stamp = *seq<<slotBits | uint64(slot)
	if kind == KindSet || kind == KindMark || kind == KindChange {
		it.setStamp(stamp)
	}
	if s := sh.store; s.emittedKinds.Load()>>kind&1 != 0 {
		s.emit(Effect{Kind: kind, Slot: slot, Source: t.source, Seq: *seq, Item: it, Change: sh.change})
	}
	return stamp
}

// emit passes an effect to the log and to the Observer.
//
//go:noinline
func (s *Store) emit(e Effect) {
	if s.loggedKinds.Load()>>e.Kind&1 != 0 {
		s.log.Append(e)
	}
	if o := s.observer.Load(); o != nil {
		s.reportWrite(*o, &e)
	}
}

// Kinds is a bit set, with bit 1 << kind for each Kind.
type Kinds uint32

// AllKinds selects flushes and all effects except KindGone.
const AllKinds Kinds = 1<<(KindPart+1) - 1

// LogEffects sends all effects to l. It is called once. Until then, Handles may be used only for Restore.
func (s *Store) LogEffects(l EffectLog) {
	s.log = l
	s.SetLoggedKinds(AllKinds)
}

// SetLoggedKinds selects the effects that the log receives from now on. Any goroutine may call it at any time.
func (s *Store) SetLoggedKinds(kinds Kinds) {
	s.selecting.Lock()
	defer s.selecting.Unlock()
	s.emittedKinds.Or(uint32(kinds)) // first, so that commit misses no effect that the log expects
	s.loggedKinds.Store(uint32(kinds))
	s.selectKinds()
}

// NowMS returns the time of the last tick, in milliseconds since the Unix epoch.
func (s *Store) NowMS() int64 { return s.nowMS.Load() }

// Flushes returns the number of FlushAll calls. A flush produces no per-key effects.
func (s *Store) Flushes() uint32 { return s.flushes.Load() }

// FlushAll invalidates every existing item of database 0. It records each slot's current sequence as a flush mark, and
// items that are stored later are unaffected. The flush is atomic across shards. Each shard records its marks when it
// is next locked, or at once if a log needs them. The memory is reclaimed on demand. The caller holds no lock.
func (s *Store) FlushAll() {
	if s.loggedKinds.Load() == 0 {
		s.flushes.Add(1)
	} else {
		s.WithAllLocked(func() { // no later change may reach the log before the flush: a Redis replica would lose it
			n := s.flushes.Add(1)
			for i := range s.shards {
				s.shards[i].flush(n)
			}
			s.log.AppendFlush(s.flushMarks(true))
		})
	}
	s.noteFlush()
	s.reportFlush()
}

// ReportEnds registers f to be called with each item that expires or is evicted, under the item's lock. f must not call
// the store. A nil f removes the callback.
func (s *Store) ReportEnds(f func(Item, Kind)) {
	if f == nil {
		s.reportEnd.Store(nil)
		return
	}
	s.reportEnd.Store(&f)
}
