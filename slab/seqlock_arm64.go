package slab

import "sync/atomic"

const hasFence = true

func (l *seqLock) advance() {
	if atomic.AddUint64(&l.version, 1)&1 != 0 {
		fence() // the holder's stores must not be reordered with the increment
	}
}

// fence is a full memory barrier: no memory access is reordered across it.
func fence()
