package dio

import (
	"errors"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/pandabeardb/panda/netio/aio"
)

// A goroutine in a blocking system call keeps its processor until the Go runtime notices, which takes about as long as
// a read from flash. A few sessions that miss the buffer pool would thus stall all others. While accesses overlap, they
// therefore go through the kernel's asynchronous interface, and their goroutines park. A lone access blocks, which has
// the lower latency.

const (
	// parkedDepth is the number of accesses in one queue: a doublewrite batch, and as many reads. Further ones block.
	parkedDepth = 256
	// parkingQueuesMax limits the queues, each of which has a lock and a descriptor.
	parkingQueuesMax = 16
	// loneAccesses is how many accesses in a row must be alone before they block again.
	loneAccesses = 16
)

// An overlap tracks whether disk accesses overlap.
type overlap struct{ running, recent atomic.Int32 }

var accesses overlap

// begin counts an access until `end`, and reports whether accesses have overlapped recently.
func (o *overlap) begin() bool {
	if o.running.Add(1) > 1 {
		o.recent.Store(loneAccesses)
		return true
	}
	return o.recent.Load() > 0 && o.recent.Add(-1) >= 0
}

func (o *overlap) end() { o.running.Add(-1) }

// A parkingQueue is a kernel queue that many goroutines share. While it has accesses, one goroutine collects their results.
type parkingQueue struct {
	signal syscall.RawConn // the kernel's eventfd, in the runtime's poller
	// The method values of collect and take, cached to avoid allocations.
	collector func()
	taker     func(uintptr) bool

	mu         sync.Mutex
	kernel     *aio.Queue
	free       []uint64 // unused tags
	collecting bool
	results    *[parkedDepth]chan aio.Event // by tag
	pending    int
	events     [parkedDepth]aio.Event
}

// parkingResults has the channels of each possible queue. They are made at the start, because the first access may come
// from a test's synctest bubble, whose channels are unusable outside it.
var parkingResults = func() [][parkedDepth]chan aio.Event {
	all := make([][parkedDepth]chan aio.Event, min((runtime.NumCPU()+1)/2, parkingQueuesMax))
	for i := range all {
		for tag := range parkedDepth {
			all[i][tag] = make(chan aio.Event, 1)
		}
	}
	return all
}()

// parkingQueues returns the queues, which last as long as the process. There are none if the kernel refuses them.
var parkingQueues = sync.OnceValue(openParkingQueues)

func openParkingQueues() (queues []*parkingQueue) {
	for i := range min((runtime.GOMAXPROCS(0)+1)/2, len(parkingResults)) {
		kernel, err := aio.New(parkedDepth)
		if err != nil {
			break
		}
		q := &parkingQueue{kernel: kernel, results: &parkingResults[i]}
		q.signal, _ = os.NewFile(uintptr(kernel.FD()), "eventfd").SyscallConn() // fails only for a nil file
		q.collector, q.taker = q.collect, q.take
		for tag := range uint64(parkedDepth) {
			q.free = append(q.free, tag)
		}
		queues = append(queues, q)
	}
	return queues
}

// transferParked reads or writes all of p, and parks the goroutine meanwhile. If it returns false, the caller repeats the
// whole access with a blocking call, which also reports any error.
func (f *diskFile) transferParked(write bool, p []byte, offset int64) bool {
	queues := parkingQueues()
	if len(queues) == 0 {
		return false
	}
	q := queues[uint64(offset)/BlockSize*0x9e3779b97f4a7c15>>32%uint64(len(queues))]
	f.open.RLock()
	defer f.open.RUnlock()
	tag, ok := q.submit(write, f.Fd(), p, offset)
	if !ok {
		return false
	}
	result := <-q.results[tag]
	runtime.KeepAlive(p)
	q.mu.Lock()
	q.free = append(q.free, tag)
	q.mu.Unlock()
	if errors.Is(result.Error, syscall.EOPNOTSUPP) {
		f.parks.Store(false)
	}
	return result.Error == nil && result.N == len(p)
}

func (q *parkingQueue) submit(write bool, fd uintptr, p []byte, offset int64) (tag uint64, ok bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.free) == 0 {
		return 0, false
	}
	if tag = q.free[len(q.free)-1]; write {
		ok = q.kernel.AddWrite(fd, p, offset, tag)
	} else {
		ok = q.kernel.Add(fd, p, offset, tag)
	}
	if !ok {
		return 0, false
	}
	q.free = q.free[:len(q.free)-1]
	q.pending++
	if q.kernel.Flush(); !q.collecting {
		q.collecting = true
		go q.collector()
	}
	return tag, true
}

// collect delivers results until no access is pending.
func (q *parkingQueue) collect() {
	if q.signal.Read(q.taker) != nil { // the runtime could not add the eventfd to its poller
		for !q.take(0) {
			time.Sleep(100 * time.Microsecond)
		}
	}
}

// take delivers the results that are ready, and reports whether that was all.
func (q *parkingQueue) take(uintptr) (done bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, e := range q.events[:q.kernel.Take(q.events[:])] {
		q.results[e.Tag] <- e
		q.pending--
	}
	q.collecting = q.pending > 0
	return !q.collecting
}
