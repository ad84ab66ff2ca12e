package slab

import "github.com/pandabeardb/panda/internal/invariant"

// Kind says what an effect did.
type Kind uint8

const (
	KindSet    Kind = iota + 1 // the key has this item now
	KindTouch                  // the item's expiry changed; its token did not
	KindDelete                 // a client removed the key
	KindExpire                 // the key's time was over
	KindEvict                  // memory was needed
	KindFlush                  // FlushAll had made the item absent; now it is gone
	KindMark                   // the item's marks and its token changed; its value did not
	KindChange                 // parts of the item's value changed: Effect.Change says which
	KindPart                   // of snapshots only: more of an object that a KindSet with this stamp began
	KindGone                   // a client removed the key, which is not here: Change is the key
)

// Effect is one change of one key. Slot and Seq stamp it: Seq grows by one with
// every effect of a slot, for ever.
type Effect struct {
	Kind   Kind
	Slot   uint16
	Source uint16 // the loop whose Handle did it, or Config.Loops: a search for memory did
	DB     uint16 // of KindGone, which has no Item
	Seq    uint64
	Item   Item // the state after KindSet, KindTouch, KindMark and KindChange, the last one before the others
	// Change is, of KindChange, what was put and removed; of KindSet, if it is an object, all of it. It is
	// borrowed, and what Objects restores.
	Change []byte
}

// Stamp is seq << 14 | slot.
func (e Effect) Stamp() uint64 { return e.Seq<<slotBits | uint64(e.Slot) }

// EffectLog is told of every change of the store, under the shard's lock: it takes what
// it needs and returns; it must not block or call the store. See package effects.
type EffectLog interface {
	// Append is told of every change of a key. Effects of one source come one after
	// the other, those of the same slot in the order of their sequences.
	Append(e Effect)

	// BeginAtomic says that the effects of a source until EndAtomic are one command's, which
	// a crash takes back together. The shards of all are locked; if it widens, those of the
	// later ones may not be yet. It is called under their locks.
	BeginAtomic(source uint16, widens bool)
	EndAtomic(source uint16)

	// AppendFlush is told of FlushAll, behind the effects that came before: marks has
	// sequence << 14 | slot for every slot that ever had an effect, slot by slot.
	// Its items up to that sequence are absent. All shards may be locked; marks is borrowed.
	AppendFlush(marks []uint64)
}

// commit is the one function through which every change of a shard goes. It
// advances the slot's sequence, tells the readers, and returns the new stamp
// seq<<14 | slot, which is unique over all keys for ever.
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
	if s := sh.store; s.told.Load()>>kind&1 != 0 {
		s.tell(Effect{Kind: kind, Slot: slot, Source: t.source, Seq: *seq, Item: it, Change: sh.change})
	}
	return stamp
}

// tell tells of an effect.
//
//go:noinline
func (s *Store) tell(e Effect) { s.log.Append(e) }

// Kinds is a set of kinds: 1 << kind each.
type Kinds uint32

// AllKinds are all effects but KindGone, and flushes.
const AllKinds Kinds = 1<<(KindPart+1) - 1

// LogEffects has l told of everything. It is called once, before any Handle is used but
// for Restore.
func (s *Store) LogEffects(l EffectLog) {
	s.log = l
	s.TellEffects(AllKinds)
}

// TellEffects says which effects are told from now on. Any goroutine may call it at any
// time.
func (s *Store) TellEffects(kinds Kinds) { s.told.Store(uint32(kinds)) }

// NowMS is the time as of the last tick: milliseconds since the Unix epoch.
func (s *Store) NowMS() int64 { return s.nowMS.Load() }

// Flushes is how many FlushAlls there were. They are no effects of keys.
func (s *Store) Flushes() uint32 { return s.flushes.Load() }

// FlushAll makes every item of database 0 that is there now absent, by the sequence of
// its slot: items stored later are not touched. It is one step for all shards,
// each of which does its part when it is locked next, or here, if there is a log
// that must know up to where. Memory is found as it is needed.
func (s *Store) FlushAll() {
	s.flushes.Add(1)
	s.noteFlush()
	if s.told.Load() == 0 {
		return
	}
	s.log.AppendFlush(s.FlushMarks()) // a flush is rare, and costs all shards' locks
}

// ReportEnds has f called with each item that expires or is evicted, under its lock. f must not call the store. nil ends that.
func (s *Store) ReportEnds(f func(Item, Kind)) {
	if f == nil {
		s.reportEnd.Store(nil)
		return
	}
	s.reportEnd.Store(&f)
}
