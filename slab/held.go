package slab

import "math/bits"

// Held are the locks of all keys of one command, which gets to them by Handle.Under. What it changes is
// one step for everybody else, and for a crash: its effects stand in one group of the log. Keep a Held,
// so that its memory is used again.
//
// Nobody waits for a shard while holding another, but who has Store.widening. So one command
// at a time may lock what it did not name before, in any order.
type Held struct {
	h         *Handle  // nil: nothing is locked
	one       *shard   // of LockOne; nil: shards says which are locked
	shards    []uint64 // a bit for each shard that is locked
	low, high int      // the words that have some
	count     int
	widens    bool
	token     bool // it has Store.widening
	confined  bool // see LockConfined
	exhausted bool // the reserve is used up, and a search has failed
	told      bool // somebody reads effects
}

const (
	// heldTries is how often a busy shard is tried before all are given up: most look at one
	// key, which takes less.
	heldTries = 64
	// heldFew: more shards are seldom free at the same moment. Who wants them waits for one
	// after the other.
	heldFew = 16
)

// LockOne is LockAll of one key: most commands have no more.
func (h *Handle) LockOne(k *Key, x *Held) bool {
	sh := &h.s.shards[k.Slot&h.s.shardMask]
	if !sh.mu.TryLock() && !h.await(&sh.mu) {
		return false
	}
	x.beginOne(h, sh)
	return true
}

// TryLockOne is LockOne that does not wait.
func (h *Handle) TryLockOne(k *Key, x *Held) bool {
	sh := &h.s.shards[k.Slot&h.s.shardMask]
	if !sh.mu.TryLock() {
		return false
	}
	x.beginOne(h, sh)
	return true
}

func (x *Held) beginOne(h *Handle, sh *shard) {
	if x.h != nil {
		panic(errHeldInUse)
	}
	sh.begin()
	x.h, x.one, x.count, x.widens = h, sh, 1, false
	x.beginAtomic()
}

const errHeldInUse = "BUG: slab: a Held that holds locks is used for more"

// LockAll locks the shards of all keys, of which some may be equal. Nothing may block until Held.Unlock.
// false: Handle.Patience was over, and nothing is locked.
func (h *Handle) LockAll(keys []Key, x *Held) bool { return h.lockAll(keys, x, false) }

// LockWidening is LockAll for a command that may meet keys that it did not name, such as a
// script: Held.Lock locks their shards, too. There is one such command at a time; all others
// go on with the shards that it does not have.
func (h *Handle) LockWidening(keys []Key, x *Held) bool { return h.lockAll(keys, x, true) }

func (h *Handle) lockAll(keys []Key, x *Held, widens bool) bool {
	x.wantAll(h, keys, widens)
	locked := true
	if widens || x.count > heldFew {
		if locked = x.lockInTurn(); locked && !widens && x.count < len(h.s.shards) {
			x.releaseToken()
		}
	} else if x.count > 0 {
		locked = x.lockAtOnce()
	}
	if locked {
		x.beginAtomic()
	}
	return locked
}

// LockEvery locks all shards.
func (h *Handle) LockEvery(x *Held) bool {
	locked := h.LockWidening(nil, x)
	if locked {
		x.LockRest()
	}
	return locked
}

// await takes a lock. false: Handle.Patience is over.
func (h *Handle) await(mu *seqLock) bool {
	for times := 0; !mu.TryLock(); times++ {
		if h.Patience == nil {
			mu.Lock()
			break
		}
		if !h.Patience(times) {
			return false
		}
	}
	return true
}

// LockRest locks all shards that are not, for a command that widens.
func (x *Held) LockRest() {
	h := x.h
	if !x.widens || h.every {
		return
	}
	for id := range h.s.shards {
		if x.want(&Key{Slot: uint16(id)}) {
			h.s.shards[id].lock()
		}
	}
	h.every = true
	h.s.everyHeld.Store(true)
}

func (x *Held) begin(h *Handle, widens bool) {
	if x.h != nil {
		panic(errHeldInUse)
	}
	x.h, x.widens, x.low, x.high, x.count = h, widens, len(x.shards), 0, 0
	x.exhausted = false
	if words := (len(h.s.shards) + 63) / 64; len(x.shards) != words {
		x.shards, x.low = make([]uint64, words), words
	}
}

func (x *Held) wantAll(h *Handle, keys []Key, widens bool) {
	x.begin(h, widens)
	for i := range keys {
		x.want(&keys[i])
	}
}

func (x *Held) beginAtomic() {
	s := x.h.s
	if x.told = s.told.Load() != 0; x.told {
		s.log.BeginAtomic(x.h.tally.source, x.widens)
	}
}

// want notes a key's shard, and reports whether it is new.
func (x *Held) want(k *Key) bool {
	id := int(k.Slot & x.h.s.shardMask)
	word, bit := id/64, uint64(1)<<(id%64)
	if x.shards[word]&bit != 0 {
		return false
	}
	x.shards[word] |= bit
	x.low, x.high = min(x.low, word), max(x.high, word)
	x.count++
	return true
}

// next is the first shard from id on that is wanted; -1: there is none.
func (x *Held) next(id int) int {
	for word := max(id/64, x.low); word <= x.high; word++ {
		rest := x.shards[word]
		if word == id/64 {
			rest = rest >> (id % 64) << (id % 64)
		}
		if rest != 0 {
			return word*64 + bits.TrailingZeros64(rest)
		}
	}
	return -1
}

// lockInTurn takes Store.widening, and locks what is wanted, one shard after the other.
func (x *Held) lockInTurn() bool {
	s := x.h.s
	if !x.h.await(&s.widening) {
		return x.giveUp(0)
	}
	if x.token = true; x.widens && !x.h.excludeConfined() {
		x.releaseToken()
		return x.giveUp(0)
	}
	for id := x.next(0); id >= 0; id = x.next(id + 1) {
		if !x.h.await(&s.shards[id].mu) {
			x.releaseToken()
			return x.giveUp(id)
		}
		s.shards[id].begin()
	}
	return true
}

// giveUp releases what is locked: the shards before one.
func (x *Held) giveUp(before int) bool {
	for id := x.next(0); id >= 0; id = x.next(id + 1) {
		if x.shards[id/64] &^= 1 << (id % 64); id < before {
			x.h.s.shards[id].mu.Unlock()
		}
	}
	x.h = nil
	return false
}

// lockAtOnce locks what is wanted, or gives all up and waits for the one that is busy.
func (x *Held) lockAtOnce() bool {
	shards := x.h.s.shards
	for first := x.next(0); ; {
		if !x.h.await(&shards[first].mu) {
			return x.giveUp(0)
		}
		shards[first].begin()
		busy := -1
		for id := x.next(0); id >= 0 && busy < 0; id = x.next(id + 1) {
			if id != first && !shards[id].tryLockAgain() {
				busy = id
			}
		}
		if busy < 0 {
			return true
		}
		for id := x.next(0); id < busy; id = x.next(id + 1) {
			if id != first {
				shards[id].mu.Unlock()
			}
		}
		shards[first].mu.Unlock()
		first = busy
	}
}

func (sh *shard) tryLockAgain() bool {
	for range heldTries {
		if sh.tryLock() {
			return true
		}
	}
	return false
}

// InUse reports whether x is between a lock and its Unlock, even of no shard.
func (x *Held) InUse() bool { return x.h != nil }

// Any reports whether shards are locked, and Every whether all are.
func (x *Held) Any() bool   { return x.h != nil && x.count > 0 }
func (x *Held) Every() bool { return x.h != nil && x.count == len(x.h.s.shards) }

// Lock reports whether a key's shard is locked. A command that widens locks it; any other one begins
// again with LockWidening.
func (x *Held) Lock(k *Key) bool {
	id := int(k.Slot & x.h.s.shardMask)
	switch sh := &x.h.s.shards[id]; {
	case x.one != nil:
		return x.one == sh
	case x.shards[id/64]>>(id%64)&1 != 0:
	case !x.widens:
		return false
	default:
		sh.lock()
		x.want(k)
	}
	return true
}

// Unlock releases all there is, and lets indexes grow.
func (x *Held) Unlock() {
	h := x.h
	if h == nil {
		return
	}
	s := h.s
	if x.told {
		s.log.EndAtomic(h.tally.source)
	}
	if sh := x.one; sh != nil {
		x.h, x.one = nil, nil
		grow := sh.index.wantsGrow()
		sh.mu.Unlock()
		if grow {
			h.grow(sh)
		}
		return
	}
	if h.every {
		h.every = false
		s.everyHeld.Store(false)
	}
	for id := x.next(0); id >= 0; id = x.next(id + 1) {
		sh := &s.shards[id]
		if !sh.index.wantsGrow() {
			x.shards[id/64] &^= 1 << (id % 64)
		}
		sh.mu.Unlock()
	}
	if x.token {
		x.releaseToken()
	}
	if x.confined {
		x.confined = false
		h.confined.Store(false)
	}
	x.h = nil
	for id := x.next(0); id >= 0; id = x.next(id + 1) {
		x.shards[id/64] &^= 1 << (id % 64)
		h.grow(&s.shards[id])
	}
}

// has reports whether a shard is among the locked ones.
func (x *Held) has(sh *shard) bool {
	if x.one != nil {
		return x.one == sh
	}
	return x.shards[sh.first/64]>>(sh.first%64)&1 != 0
}
