package memlimit

import (
	"os"
	"runtime"
	"runtime/metrics"
	"sync/atomic"
)

// A cache that allocates little would still fill its whole allowance of garbage, and keep that memory resident. An early
// collection of its small heap takes a few milliseconds, so one in some seconds costs a thousandth of a core.
const (
	earlyEveryMS    = 5000
	earlyGarbageMin = 512 << 10
	earlyLiveMax    = 16 << 20
)

var earlyCheckedMS atomic.Int64

// collectEarly collects a small heap beside a keyspace with a limit.
func collectEarly(nowMS int64) {
	if nowMS-earlyCheckedMS.Load() < earlyEveryMS || keyspaceLimit.Load() == 0 {
		return
	}
	earlyCheckedMS.Store(nowMS)
	go func() {
		samples := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/memory/classes/heap/objects:bytes"}}
		metrics.Read(samples)
		live, all := samples[0].Value.Uint64(), samples[1].Value.Uint64()
		if live < earlyLiveMax && all > live+earlyGarbageMin && os.Getenv("GOGC") == "" {
			runtime.GC()
		}
	}()
}
