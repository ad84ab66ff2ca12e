package memlimit

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync/atomic"
)

// A cache server that allocates little would still fill its whole garbage allowance eventually, and keep that memory
// resident. Collecting its small heap takes a few milliseconds, so an early collection every few seconds costs a
// thousandth of a core.
const (
	earlyEveryMS    = 5000
	earlyGarbageMin = 512 << 10
	earlyReleaseMin = 2 << 20
	earlyLiveMax    = 16 << 20
)

var early struct {
	checkedMS atomic.Int64
	cycles    atomic.Uint64 // the number of automatic collections at checkedMS
}

// collectEarly runs the garbage collector early if the heap is small and the keyspace has a limit. After a burst of
// requests it also releases free memory to the OS. It skips the release while requests are still causing collections,
// because those requests would reuse that memory.
func collectEarly(nowMS int64) {
	if nowMS-early.checkedMS.Load() < earlyEveryMS || keyspaceLimit.Load() == 0 {
		return
	}
	early.checkedMS.Store(nowMS)
	go func() {
		samples := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/memory/classes/heap/objects:bytes"},
			{Name: "/memory/classes/heap/free:bytes"}, {Name: "/gc/cycles/automatic:gc-cycles"}}
		metrics.Read(samples)
		live, all, free, cycles := samples[0].Value.Uint64(), samples[1].Value.Uint64(), samples[2].Value.Uint64(), samples[3].Value.Uint64()
		switch isQuiet := early.cycles.Swap(cycles) == cycles; {
		case live >= earlyLiveMax || os.Getenv("GOGC") != "":
		case isQuiet && all+free > live+earlyReleaseMin:
			debug.FreeOSMemory()
		case all > live+earlyGarbageMin:
			runtime.GC()
		}
	}()
}
