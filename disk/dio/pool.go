package dio

import "sync"

// PoolQueueMax is how many calls may wait for a worker. With 8 workers and 100 µs per flash read, the last call waits
// 50 ms, which clients still tolerate. Further calls are rejected immediately, and the caller decides how to degrade.
const PoolQueueMax = 4096

// A Call is a File operation that a Pool performs. Its owner may reuse it after Done has been called.
type Call struct {
	File    File
	Kind    Kind
	Buffers [][]byte // for CallRead and CallWrite
	Offset  int64
	Done    func(*Call) // runs on a worker; must be short, and usually posts to a loop

	N   int // the result of the operation
	Err error

	next *Call
}

// Kind selects the File operation of a Call.
type Kind uint8

const (
	CallRead Kind = iota
	CallWrite
	CallSync
)

func (c *Call) do() {
	c.N, c.Err = 0, nil
	switch c.Kind {
	case CallRead:
		if len(c.Buffers) == 1 {
			c.N, c.Err = c.File.ReadAt(c.Buffers[0], c.Offset)
		} else {
			c.N, c.Err = c.File.ReadVec(c.Buffers, c.Offset)
		}
	case CallWrite:
		if len(c.Buffers) == 1 {
			c.N, c.Err = c.File.WriteAt(c.Buffers[0], c.Offset)
		} else {
			c.N, c.Err = c.File.WriteVec(c.Buffers, c.Offset)
		}
	case CallSync:
		c.Err = c.File.Sync()
	}
	c.Done(c)
}

// A Pool performs calls for goroutines that must not block. Calls start in the order of Submit, and complete in any
// order. A Sync covers the writes whose Done was called before the Sync was submitted.
type Pool struct {
	lock    sync.Mutex
	work    sync.Cond // signals a new call or Close
	head    *Call
	tail    **Call
	waiting int
	closed  bool
	workers sync.WaitGroup
}

// NewPool starts a pool of workers. Close stops them.
func NewPool(workers int) *Pool {
	p := &Pool{}
	p.work.L = &p.lock
	p.tail = &p.head
	for range workers {
		p.workers.Go(p.run)
	}
	return p
}

// Submit queues c, which belongs to the pool until Done is called. If Submit fails, Done is not called.
func (p *Pool) Submit(c *Call) error {
	p.lock.Lock()
	defer p.lock.Unlock()
	switch {
	case p.closed:
		return ErrPoolClosed
	case p.waiting == PoolQueueMax:
		return ErrPoolBusy
	}
	c.next = nil
	*p.tail = c
	p.tail = &c.next
	p.waiting++
	p.work.Signal()
	return nil
}

// Close rejects new calls, and waits for the queued ones to complete.
func (p *Pool) Close() {
	p.lock.Lock()
	p.closed = true
	p.work.Broadcast()
	p.lock.Unlock()
	p.workers.Wait()
}

func (p *Pool) run() {
	for c := p.take(); c != nil; c = p.take() {
		c.do()
	}
}

// take waits for a call. It returns nil when the pool is closed and its queue is empty.
func (p *Pool) take() *Call {
	p.lock.Lock()
	defer p.lock.Unlock()
	for p.head == nil {
		if p.closed {
			return nil
		}
		p.work.Wait()
	}
	c := p.head
	p.head, c.next = c.next, nil
	if p.head == nil {
		p.tail = &p.head
	}
	p.waiting--
	return c
}
