package memlimit

import (
	"runtime"
	"runtime/metrics"
	"sync"
	"sync/atomic"
)

// availableMin lets small requests run even if the keyspace or the buffer pool leaves no memory.
const availableMin = 24 << 20

var (
	heapMax      atomic.Int64 // 0: no limit is known
	cachePlanned atomic.Int64
	cacheUsed    atomic.Int64
	collecting   sync.Mutex // lets concurrent callers share one collection
)

// PlanCache declares a cache on the Go heap that will grow to the given size and never shrink.
func PlanCache(bytes int64) { cachePlanned.Store(bytes) }

// GrowCache records that the cache declared by PlanCache has allocated more bytes.
func GrowCache(bytes int64) { cacheUsed.Add(bytes) }

// Available returns the memory that all requests share, or 0 if no limit is known.
func Available() int64 {
	heap := heapMax.Load()
	if heap == 0 {
		return 0
	}
	// A cache that is configured to be larger than the machine's memory is rarely filled.
	cache := max(cacheUsed.Load(), min(cachePlanned.Load(), heap/4*3))
	return max(heap-cache, availableMin)
}

// Fits reports whether a request may allocate and keep n more bytes. It may run a collection.
func Fits(n int64) bool {
	available := Available()
	if available == 0 {
		return true
	}
	keepMax := available / 3 * 2
	if n > keepMax {
		return false
	}
	before := readHeap()
	if cache := cacheUsed.Load(); before.live-cache+n <= keepMax && before.allocated-cache+n <= available/6*5 {
		return true
	}
	collecting.Lock()
	defer collecting.Unlock()
	// A sync.Pool retains its objects for one more collection, so two collections are needed.
	for {
		state := readHeap()
		if collections := state.forced - before.forced; collections > 0 {
			if fits := state.live-cacheUsed.Load()+n <= keepMax; fits || collections > 1 {
				return fits
			}
		}
		runtime.GC()
	}
}

// MakeRoom precedes a large allocation that the caller cannot refuse. If the heap is nearly full, it waits for a
// collection: the runtime's limit is soft, and large allocations can outrun a collection in the background. The heap must
// also have grown by a sixteenth of the available memory since the last collection, or another would free too little.
func MakeRoom(n int64) { makeRoom(n, Available()) }

func makeRoom(n, available int64) {
	isDue := func() bool {
		state := readHeap()
		return state.allocated-cacheUsed.Load()+n > available/6*5 && state.allocated-state.live > available/16
	}
	if available == 0 || !isDue() {
		return
	}
	collecting.Lock()
	defer collecting.Unlock()
	if isDue() {
		runtime.GC()
	}
}

// meterStep is the number of bytes that a Meter counts between calls of Fits. One call costs about a microsecond.
const meterStep = 256 << 10

// A Meter counts the small allocations of one owner. The zero value is ready for use.
type Meter struct{ unchecked int }

// Add counts n bytes that the owner is about to keep, and reports whether they fit.
func (m *Meter) Add(n int) bool {
	if m.unchecked += n; m.unchecked < meterStep {
		return true
	}
	m.unchecked = 0
	return Fits(int64(n))
}

// heapState holds the runtime's figures, in bytes.
type heapState struct {
	live      int64 // heap objects and stacks at the last collection
	allocated int64 // heap objects and stacks now, including garbage
	mapped    int64 // everything that the runtime has mapped
	released  int64 // the mapped memory that is not resident
	forced    int64 // number of calls of runtime.GC
}

var samples = struct {
	sync.Mutex
	all [6]metrics.Sample
}{all: [...]metrics.Sample{
	{Name: "/gc/heap/live:bytes"},
	{Name: "/memory/classes/heap/objects:bytes"},
	{Name: "/memory/classes/heap/stacks:bytes"},
	{Name: "/memory/classes/total:bytes"},
	{Name: "/memory/classes/heap/released:bytes"},
	{Name: "/gc/cycles/forced:gc-cycles"},
}}

func readHeap() heapState {
	samples.Lock()
	defer samples.Unlock()
	metrics.Read(samples.all[:])
	value := func(i int) int64 { return int64(samples.all[i].Value.Uint64()) }
	stacks := value(2)
	return heapState{live: value(0) + stacks, allocated: value(1) + stacks, mapped: value(3), released: value(4), forced: value(5)}
}
