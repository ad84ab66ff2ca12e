package memlimit

import (
	"math"
	"os"
	"runtime"
	"runtime/debug"
	"sync"
	"sync/atomic"
)

const (
	// gcPercentMax lets a small heap grow to five times its live size. The keyspace is not on the heap, so this costs
	// little memory and keeps collections many seconds apart.
	gcPercentMax = 400

	// garbageMin is the garbage that a large heap may always accumulate between collections.
	garbageMin = 256 << 20
	// cacheGarbageMin replaces garbageMin if the cache is small, because the cache's size indicates how much memory the
	// process should use.
	cacheGarbageMin = 32 << 20
)

// A collector adjusts the runtime's settings after each collection.
type collector struct {
	total       int64 // the memory that the process may use; 0 if unknown
	environment int64 // GOMEMLIMIT; math.MaxInt64 if it is not set
	percent     int   // the current GC percentage; 0 if GOGC is set
	limit       int64 // the current memory limit
}

var start sync.Once

// Start limits the Go heap. The parameter is the memory that the whole process may use, in bytes; 0 means unknown. Only
// the first call has an effect.
func Start(total int64) {
	start.Do(func() {
		c := &collector{total: total, environment: debug.SetMemoryLimit(-1)}
		if os.Getenv("GOGC") == "" {
			c.percent = gcPercentMax
			debug.SetGCPercent(c.percent)
		}
		c.adjust()
	})
}

// adjust updates the runtime's settings, and arranges to run again after the next collection.
func (c *collector) adjust() {
	state := readHeap()
	if percent := gcPercent(state.live, cacheUsed.Load()); c.percent != 0 && differs(int64(percent), int64(c.percent)) {
		c.percent = percent
		debug.SetGCPercent(percent)
	}
	if heap := min(heapRoom(c.total, state), c.environment); heap != math.MaxInt64 {
		heapMax.Store(max(heap, availableMin))
		// A limit below the live heap would make the collector run without pause.
		limit := max(heap, state.live+state.live/16+availableMin)
		if os.Getenv("GOMEMLIMIT") == "" && differs(limit, c.limit) {
			c.limit = limit
			debug.SetMemoryLimit(limit)
		}
	}
	runtime.AddCleanup(new(*collector), (*collector).adjust, c)
}

// differs reports whether a setting has changed enough to justify the stop-the-world pause of applying it.
func differs(wanted, current int64) bool { return max(wanted-current, current-wanted) > current/32 }

// gcPercent returns the GC percentage that lets garbage grow to the size of the live heap, excluding the cache. The
// allowance is at least an eighth of the whole live heap. That is enough for the cache, because the collector does not
// scan the cache's pages.
func gcPercent(live, cache int64) int {
	least := int64(garbageMin)
	if cache > 0 {
		least = min(max(cacheGarbageMin, cache*3/2), garbageMin)
	} else if limit := keyspaceLimit.Load(); limit > 0 {
		least = min(keyspaceGarbageMin+limit/keyspaceShare, garbageMin)
	}
	garbage := max(least, live-cache, live/8)
	return int(min(garbage*100/max(live, 1), gcPercentMax))
}

// If the keyspace has a limit, the allowed garbage is 8 MB plus 1 % of that limit.
const (
	keyspaceGarbageMin = 8 << 20
	keyspaceShare      = 100
)

var keyspaceLimit atomic.Int64

// SetKeyspaceLimit keeps the garbage small relative to the keyspace's limit, so that the process's memory use stays
// close to that limit.
func SetKeyspaceLimit(bytes int64) { keyspaceLimit.Store(bytes) }
