package dio

import (
	"errors"
	"syscall"

	"github.com/pandabeardb/panda/netio/aio"
)

// takenMax is how many completions are collected at a time.
const takenMax = 64

// A Queue submits a loop's reads to the kernel asynchronously, without a worker for each. Only one goroutine may use
// it. Another may call Close after that goroutine has exited.
type Queue struct {
	kernel *aio.Queue // nil if the Pool does all the work
	pool   *Pool
	calls  []*Call  // calls in the kernel, indexed by tag
	free   []uint64 // unused tags
	off    bool     // the file system does not support asynchronous reads
	events [takenMax]aio.Event
}

// NewQueue creates a Queue for up to `depth` concurrent reads. Calls that the kernel cannot perform without blocking go
// to the pool.
func NewQueue(pool *Pool, depth int) *Queue {
	q := &Queue{pool: pool}
	kernel, err := aio.New(depth)
	if err != nil {
		return q // kernel queues are unsupported or exhausted, and FD returns -1
	}
	q.kernel = kernel
	q.calls, q.free = make([]*Call, depth), make([]uint64, depth)
	for i := range q.free {
		q.free[i] = uint64(depth - 1 - i)
	}
	return q
}

// FD returns a descriptor for edge-triggered polling, or -1 if there is none. Call Take when it becomes readable.
func (q *Queue) FD() int {
	if q.kernel == nil {
		return -1
	}
	return q.kernel.FD()
}

// Submit is like Pool.Submit, but a read starts at the next Flush. Done is called by Take or on a worker.
func (q *Queue) Submit(c *Call) error {
	if !q.add(c) {
		return q.pool.Submit(c)
	}
	return nil
}

// add queues a read for the kernel, and reports whether that was possible.
func (q *Queue) add(c *Call) bool {
	if q.kernel == nil || q.off || len(q.free) == 0 || c.Kind != CallRead || len(c.Buffers) != 1 {
		return false
	}
	f, ok := c.File.(*diskFile)
	if !ok || !f.direct || f.refuse("read", false, c.Buffers[0], c.Offset) != nil {
		return false
	}
	if !f.open.TryRLock() {
		return false // a pending Close waits for reads that only Take can complete
	}
	last := len(q.free) - 1
	tag := q.free[last]
	if !q.kernel.Add(f.Fd(), c.Buffers[0], c.Offset, tag) {
		f.open.RUnlock()
		return false
	}
	q.free, q.calls[tag] = q.free[:last], c
	return true
}

// Flush starts the submitted reads.
func (q *Queue) Flush() {
	if q.kernel != nil {
		q.kernel.Flush()
	}
}

// Take completes the reads that have finished. It does not block.
func (q *Queue) Take() {
	if q.kernel == nil {
		return
	}
	for n := takenMax; n == takenMax; {
		n = q.kernel.Take(q.events[:])
		q.complete(n)
	}
}

// complete handles the first n events.
func (q *Queue) complete(n int) {
	for i := range q.events[:n] {
		e := &q.events[i]
		c := q.calls[e.Tag]
		q.calls[e.Tag] = nil
		q.free = append(q.free, e.Tag)
		c.File.(*diskFile).open.RUnlock()
		if e.Error == nil && e.N == len(c.Buffers[0]) {
			c.N, c.Err = e.N, nil
			c.Done(c)
		} else {
			q.retryOnWorker(c, e.Error)
		}
	}
}

// retryOnWorker repeats a failed or short read on a worker, so that EOF and errors match those of File.ReadAt.
func (q *Queue) retryOnWorker(c *Call, cause error) {
	q.off = q.off || errors.Is(cause, syscall.EOPNOTSUPP)
	if err := q.pool.Submit(c); err != nil {
		c.N, c.Err = 0, err
		c.Done(c)
	}
}

// Close waits for the reads in flight and completes them. The Pool must still be open.
func (q *Queue) Close() error {
	if q.kernel == nil {
		return nil
	}
	for n := q.kernel.Wait(q.events[:]); n > 0; n = q.kernel.Wait(q.events[:]) {
		q.complete(n)
	}
	err := q.kernel.Close()
	q.kernel = nil
	return err
}
