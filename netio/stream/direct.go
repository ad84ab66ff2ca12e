package stream

import (
	"errors"
	"io"
	"net"
	"runtime"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/cloudwego/netpoll"
	"golang.org/x/sys/unix"
)

// Passing a request from netpoll's poller to the session's goroutine costs as much as a short request itself. A
// connection that sends requests back to back is therefore detached from the poller, and its goroutine reads the socket
// directly until the client is quiet for directWait.
//
// While there are few such connections, each waits in a system call, and the kernel wakes exactly the thread that serves
// it. With many such connections, the threads would contend for the runtime's processors, so the goroutines park in the
// runtime's poller instead.

// directMax limits how many connections are read directly at the same time. Each holds a thread or a second descriptor.
const directMax = 256

var directs atomic.Int32 // the number of direct connections, across all servers

// directWait is how long a client may be quiet before netpoll gets the connection back. This duration exceeds the
// kernel's tick, so that a wait does not reprogram the timer interrupt.
const directWait = 5 * time.Millisecond

// errQuiet means that the client has sent nothing for directWait.
var errQuiet = errors.New("no input from the client")

// goDirect detaches the socket from the poller if the connection qualifies and directMax allows it.
func (c *Conn) goDirect() bool {
	if c.tls != nil || !c.eager {
		return false
	}
	if directs.Add(1) > directMax {
		directs.Add(-1)
		return false
	}
	operator, marks := c.operator()
	// The busy state makes the poller skip events that it has fetched but not yet handled.
	if operator == nil || !atomic.CompareAndSwapInt32(marks.state, operatorIdle, operatorBusy) {
		directs.Add(-1)
		return false
	}
	if operator.Control(netpoll.PollDetach) != nil {
		atomic.StoreInt32(marks.state, operatorIdle)
		directs.Add(-1)
		return false
	}
	c.direct, c.socket, c.blockingMax = true, operator.FD, int32(min(runtime.GOMAXPROCS(0), runtime.NumCPU())/2)
	if r := c.raw.Reader(); r.Len() > 0 {
		rest, _ := r.Next(r.Len())
		c.plain, c.plainAt = append(make([]byte, 0, len(rest)+recordMax), rest...), 0
	}
	return true
}

// endDirect leaves direct mode. The caller must then attach the socket to the poller again, or close the socket.
func (c *Conn) endDirect() {
	if !c.direct {
		return
	}
	_, marks := c.operator()
	atomic.StoreInt32(marks.state, operatorIdle)
	c.direct = false
	directs.Add(-1)
	if c.parker != nil {
		c.parker.close()
		c.parker = nil
	}
}

// Duplex must be called before one goroutine reads while another sends. Direct mode and Throttle are for a single
// goroutine.
func (c *Conn) Duplex() {
	c.unthrottle()
	if c.direct {
		c.endDirect()
		c.attach()
	}
}

// receive waits for input, for about directWait.
func (c *Conn) receive(p []byte, now time.Time) (int, error) {
	if directs.Load() > c.blockingMax {
		if c.parker == nil {
			c.parker, c.parked.try = newParker(c.socket), c.tryRead
		}
		if c.parker != nil {
			return c.receiveParked(p, now)
		}
	}
	return c.receiveBlocking(p)
}

// A parkedRead is the argument and the result of Conn.tryRead.
type parkedRead struct {
	try    func(uintptr) bool // the method value Conn.tryRead, cached to avoid an allocation
	buffer []byte
	n      int
	err    error
}

func (c *Conn) receiveParked(p []byte, now time.Time) (int, error) {
	r := &c.parked
	r.buffer = p
	arrived := c.parker.wait(now, r.try) || c.tryRead(0) // on a busy server the wait may time out although there is input
	r.buffer = nil
	switch {
	case !c.raw.IsActive():
		return 0, net.ErrClosed
	case !arrived:
		return 0, errQuiet
	case r.n == 0 && r.err == nil:
		return 0, io.EOF
	}
	return max(r.n, 0), r.err
}

// tryRead reads once, and reports whether the result was anything but EAGAIN.
func (c *Conn) tryRead(uintptr) bool {
	r := &c.parked
	for r.err = syscall.EINTR; r.err == syscall.EINTR; {
		r.n, r.err = readSocket(c.socket, r.buffer)
	}
	return r.err != syscall.EAGAIN
}

func (c *Conn) receiveBlocking(p []byte) (int, error) {
	for wait := int(directWait / time.Millisecond); ; {
		c.polled[0] = unix.PollFd{Fd: int32(c.socket), Events: unix.POLLIN}
		ready, err := unix.Poll(c.polled[:], wait)
		switch {
		case !c.raw.IsActive():
			return 0, net.ErrClosed
		case errors.Is(err, unix.EINTR):
			continue
		case err != nil:
			return 0, err
		case ready == 0:
			return 0, errQuiet
		}
		n, err := readSocket(c.socket, p)
		switch {
		case n > 0:
			return n, nil
		case err == nil:
			return 0, io.EOF
		case !errors.Is(err, syscall.EAGAIN) && !errors.Is(err, syscall.EINTR):
			return 0, err
		}
	}
}

// awaitDirect waits for the next request.
func (c *Conn) awaitDirect(now time.Time) bool {
	if c.plainAt < len(c.plain) {
		return true
	}
	if cap(c.plain) < recordMax {
		c.plain, c.plainAt = make([]byte, 0, recordMax), 0
	}
	n, err := c.receive(c.plain[:cap(c.plain)], now)
	if err != nil {
		c.plain, c.plainAt = nil, 0
		c.endDirect()
		if errors.Is(err, errQuiet) {
			c.attach()
		} else {
			c.Close()
		}
		return false
	}
	c.plain, c.plainAt = c.plain[:n], 0
	return true
}

// sendDirect writes as much as the socket accepts without blocking. The caller passes the rest to netpoll, which
// blocks.
func (c *Conn) sendDirect(p []byte) (rest []byte, err error) {
	for {
		if !c.raw.IsActive() {
			return nil, net.ErrClosed
		}
		n, err := writeSocket(c.socket, p)
		switch {
		case n == len(p):
			return nil, nil
		case n > 0:
			p = p[n:]
		case errors.Is(err, syscall.EINTR):
		case errors.Is(err, syscall.EAGAIN):
			c.endDirect()
			c.attach()
			return p, nil
		default:
			return nil, err
		}
	}
}
