package slab

import (
	"sync"
	"sync/atomic"
)

// A seqLock is a mutex with a version, which is odd while the mutex is held. A reader needs no lock if it sees the same
// even version before and after reading (see Handle.Peek).
type seqLock struct {
	mu      sync.Mutex
	version uint64
}

func (l *seqLock) Lock() {
	l.mu.Lock()
	l.advance()
}

func (l *seqLock) TryLock() bool {
	if !l.mu.TryLock() {
		return false
	}
	l.advance()
	return true
}

func (l *seqLock) Unlock() {
	l.advance()
	l.mu.Unlock()
}

// beginRead returns the version for isUnchanged. ok is false while the lock is held.
func (l *seqLock) beginRead() (version uint64, ok bool) {
	version = atomic.LoadUint64(&l.version)
	return version, version&1 == 0
}

// isUnchanged reports whether everything that was read since beginRead is consistent.
func (l *seqLock) isUnchanged(version uint64) bool {
	fence()
	return atomic.LoadUint64(&l.version) == version
}
