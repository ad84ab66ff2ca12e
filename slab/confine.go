package slab

import "time"

// A script can hold its shard locks for a long time. A widening script is one that may access undeclared keys. It takes
// Store.widening and runs exclusively. A confined script accesses only its declared keys, and runs in parallel with
// other confined scripts.
// The two kinds exclude each other like the writer and the readers of a read-write lock, except that each reader has its
// own flag, so readers share no cache line. A widening script can therefore wait for any shard without deadlock, because
// no other script is running.

// LockConfined is like LockAll, but for a long-running command that takes no further locks.
func (h *Handle) LockConfined(keys []Key, x *Held) bool {
	x.wantAll(h, keys, false)
	if x.count <= heldFew {
		if x.count > 0 && !x.lockAtOnce() {
			return false
		}
		if h.confined.Store(true); !h.s.widens.Load() {
			x.confined = true
			x.beginAtomic()
			return true
		}
		x.giveUp(len(h.s.shards))
		h.confined.Store(false)
		x.wantAll(h, keys, false)
	}
	if !x.lockInTurn() {
		return false
	}
	h.confined.Store(true)
	x.confined = true
	x.releaseToken()
	x.beginAtomic()
	return true
}

// excludeConfined waits until no confined command runs, and blocks new ones until releaseToken. The caller holds
// Store.widening. excludeConfined returns false if Handle.Patience ends the wait.
func (h *Handle) excludeConfined() bool {
	h.s.widens.Store(true)
	for i := range h.s.handles {
		for times := 0; h.s.handles[i].confined.Load(); times++ {
			if h.Patience == nil {
				time.Sleep(min(time.Duration(times)*time.Microsecond, time.Millisecond))
			} else if !h.Patience(times) {
				return false
			}
		}
	}
	return true
}

// releaseToken releases Store.widening.
func (x *Held) releaseToken() {
	s := x.h.s
	if x.widens {
		s.widens.Store(false)
	}
	x.token = false
	s.widening.Unlock()
}
