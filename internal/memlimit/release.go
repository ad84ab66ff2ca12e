package memlimit

import (
	"runtime/debug"
	"sync/atomic"
)

// The runtime collects garbage only when more memory is allocated, and returns free memory slowly. An idle server would
// therefore keep the buffers of one large request for minutes.
const (
	// largeMin is the smallest buffer that NoteLarge counts, and releaseMin is the total that justifies a collection.
	largeMin   = 64 << 10
	releaseMin = 16 << 20
	// Memory is released once no large buffer has been noted for releaseAfterMS. A second release follows after
	// releaseAgainMS, for buffers that slow clients were still using.
	releaseAfterMS = 1000
	releaseAgainMS = 10_000
)

var large struct {
	bytes     atomic.Int64 // noted since the last release
	seen      atomic.Int64 // value of the bytes field at changedMS
	changedMS atomic.Int64
	againMS   atomic.Int64 // when the second release is due; 0: none is pending
}

// NoteLarge records a buffer of n bytes that will soon be garbage.
func NoteLarge(n int) {
	if n >= largeMin {
		large.bytes.Add(int64(n))
	}
}

// ReleaseIfIdle returns the heap's garbage to the system, in the background, once no more large buffers are being
// allocated. Call it several times a second.
func ReleaseIfIdle(nowMS int64) {
	collectEarly(nowMS)
	if isReleaseDue(nowMS) {
		go debug.FreeOSMemory()
	}
}

func isReleaseDue(nowMS int64) bool {
	switch bytes, again := large.bytes.Load(), large.againMS.Load(); {
	case large.seen.Swap(bytes) != bytes:
		large.changedMS.Store(nowMS)
	case nowMS-large.changedMS.Load() < releaseAfterMS:
	case bytes >= releaseMin:
		large.bytes.Add(-bytes)
		large.againMS.Store(nowMS + releaseAgainMS)
		return true
	case again != 0 && nowMS >= again:
		large.againMS.Store(0)
		return true
	}
	return false
}

// A buffer for a message of announced size may grow ahead of the received data, up to trustedBytes or up to trustFactor
// times its current length.
const trustedBytes, trustFactor = 1 << 20, 16

// NextCapacity returns the next capacity for a buffer. `have` is its current length, and `want` is the announced final
// length. The last capacity is exactly the final length, and the discarded buffers add up to a fifteenth of that. If a
// sender stops early, the buffer is at most 16 times as large as the data received.
func NextCapacity(have, want int) int {
	for want > trustedBytes && want/trustFactor > have {
		want /= trustFactor
	}
	return want
}
