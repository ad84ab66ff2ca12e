package slab

import "math/bits"

// Held is the set of shard locks for all keys of one command. The command accesses the keys through Handle.Under. The
// command's changes are atomic for other clients. They are also atomic in a crash, because the command's effects form
// one group in the log. Reuse a Held to avoid allocations.
//
// Only the holder of Store.widening may wait for a shard while it holds another. Therefore only one command at a time
// may lock undeclared keys, and that command may lock them in any order.
type Held struct {
	h         *Handle  // nil if nothing is locked
	one       *shard   // set by LockOne; if nil, Held.shards lists the locked shards
	shards    []uint64 // a bit for each shard that is locked
	low, high int      // the range of words in Held.shards that have bits set
	count     int
	widens    bool
	token     bool // this Held holds Store.widening
	confined  bool // see LockConfined
	exhausted bool // the reserve is used up, and a search has failed
	logged    bool // effects are being logged
}

const (
	// heldTries is the number of attempts to lock a busy shard before all locks are released. Most lock holders access
	// only one key, and finish before the attempts run out.
	heldTries = 64
	// heldFew is the largest number of shards that a command tries to lock at once. The shards of a larger set are seldom
	// all free at the same moment, so a command that needs more shards waits for them one at a time.
	heldFew = 16
)

// LockOne is like LockAll, but for a single key, which is the common case.
func (h *Handle) LockOne(k *Key, x *Held) bool {
	sh := &h.s.shards[k.Slot&h.s.shardMask]
	if !sh.mu.TryLock() && !h.await(&sh.mu) {
		return false
	}
	x.beginOne(h, sh)
	return true
}

// TryLockOne is like LockOne, but does not wait.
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

const errHeldInUse = "BUG: slab: a Held was reused while it holds locks"

// LockAll locks the shards of all keys, which may include duplicates. The caller must not block until Held.Unlock.
// LockAll returns false, with nothing locked, if Handle.Patience ends the wait.
func (h *Handle) LockAll(keys []Key, x *Held) bool { return h.lockAll(keys, x, false) }

// LockWidening is like LockAll, but for a command that may access undeclared keys, such as a script. Held.Lock locks
// their shards later. Only one such command runs at a time, and other commands continue on the shards that it does not
// hold.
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

// await acquires a lock. It returns false if Handle.Patience ends the wait.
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

// LockRest locks all remaining shards for a widening command.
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
	if x.logged = s.loggedKinds.Load() != 0; x.logged {
		s.log.BeginAtomic(x.h.tally.source, x.widens)
	}
}

// The method `want` adds a key's shard to the set, and reports whether the shard was not in the set before.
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

// next returns the first shard in the set whose number is at least `id`, or -1.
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

// lockInTurn takes Store.widening, and then locks the shards in the set one at a time.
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

// giveUp unlocks the shards whose numbers are less than `before`, empties the set, and returns false.
func (x *Held) giveUp(before int) bool {
	for id := x.next(0); id >= 0; id = x.next(id + 1) {
		if x.shards[id/64] &^= 1 << (id % 64); id < before {
			x.h.s.shards[id].mu.Unlock()
		}
	}
	x.h = nil
	return false
}

// lockAtOnce locks all shards in the set. If a shard is busy, lockAtOnce releases the others, waits for the busy shard,
// and retries.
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

// InUse reports whether x is between a lock call and Unlock, even if x holds no shard.
func (x *Held) InUse() bool { return x.h != nil }

// Any reports whether any shard is locked. Every reports whether all shards are locked.
func (x *Held) Any() bool   { return x.h != nil && x.count > 0 }
func (x *Held) Every() bool { return x.h != nil && x.count == len(x.h.s.shards) }

// Holds reports whether a slot's shard is locked.
func (x *Held) Holds(slot uint16) bool {
	return x.h != nil && x.has(&x.h.s.shards[slot&x.h.s.shardMask])
}

// Lock reports whether a key's shard is held. For a widening command it locks the shard if necessary. Any other command
// must restart with LockWidening if the result is false.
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

// Unlock releases all locks, and then grows the indexes that need it.
func (x *Held) Unlock() {
	h := x.h
	if h == nil {
		return
	}
	s := h.s
	if x.logged {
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
	for word := x.low; word <= x.high; word++ {
		growing := uint64(0)
		for m := x.shards[word]; m != 0; m &= m - 1 {
			sh := &s.shards[word*64+bits.TrailingZeros64(m)]
			if sh.index.wantsGrow() {
				growing |= m & -m
			}
			sh.mu.Unlock()
		}
		x.shards[word] = growing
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

// The method `has` reports whether a shard is among the locked ones.
func (x *Held) has(sh *shard) bool {
	if x.one != nil {
		return x.one == sh
	}
	return x.shards[sh.first/64]>>(sh.first%64)&1 != 0
}
