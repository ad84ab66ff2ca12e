package link

import (
	"sync/atomic"
	"time"
)

// A Call is a request in flight.
type Call struct {
	Reply    []byte // complete once the batch is done
	State    State
	Batch    *Batch
	number   uint32
	transfer time.Duration // the time that the request may need because of its length
}

// State is the outcome of a Call.
type State uint8

const (
	Answered State = iota
	Moved          // not executed: the node does not own the slot
	Unsent         // not executed: the node could not be reached
	Failed         // the connection broke, so the request may or may not have been executed
	Closed         // answered, and the session on the other node has ended
)

// Waker resumes the session of a connection.
type Waker interface{ Wake(fd int) }

// Batch counts the calls that a session waits for.
type Batch struct {
	Waker Waker
	FD    int
	left  atomic.Int32
}

// Begin keeps the batch from completing while the session adds calls. End undoes Begin, and reports whether all calls
// are done.
func (b *Batch) Begin()    { b.left.Add(1) }
func (b *Batch) End() bool { return b.left.Add(-1) == 0 }

// Pending reports whether calls are in flight.
func (b *Batch) Pending() bool { return b.left.Load() != 0 }

// done ends one call. After the last call, the batch may be reused at once.
func (b *Batch) done() {
	waker, fd := b.Waker, b.FD
	if b.left.Add(-1) == 0 {
		waker.Wake(fd)
	}
}
