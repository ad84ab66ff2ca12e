package link

import (
	"errors"
	"net"
	"sync"
	"syscall"
	"time"
)

// A Poller lets an event loop read its clients' replies itself, which saves two goroutine wake-ups per reply. It
// handles only connections without TLS.
type Poller struct {
	epoll  int
	buf    []byte
	events [16]syscall.EpollEvent

	mu      sync.Mutex
	clients map[int32]*Client // by descriptor
}

// NewPoller returns a Poller for a loop to watch, or nil on systems that do not support it.
func NewPoller() (*Poller, error) {
	fd, err := syscall.EpollCreate1(syscall.EPOLL_CLOEXEC)
	if err != nil {
		return nil, err
	}
	return &Poller{epoll: fd, buf: make([]byte, readBuffer), clients: map[int32]*Client{}}, nil
}

// FD returns a descriptor that is readable when Ready has work.
func (p *Poller) FD() int { return p.epoll }

// Close must be called after the clients are closed.
func (p *Poller) Close() { _ = syscall.Close(p.epoll) }

// Ready handles the pending events. It runs on the loop.
func (p *Poller) Ready() {
	for {
		n, err := syscall.EpollWait(p.epoll, p.events[:], 0)
		if n <= 0 && !errors.Is(err, syscall.EINTR) {
			return
		}
		for _, e := range p.events[:max(n, 0)] {
			p.mu.Lock()
			c := p.clients[e.Fd]
			p.mu.Unlock()
			if c == nil {
				continue // it was closed meanwhile
			}
			if e.Events&syscall.EPOLLOUT != 0 {
				c.writeNow()
			}
			c.readNow(p.buf, e.Events&ends != 0)
		}
		if n < len(p.events) {
			return
		}
	}
}

const ends = syscall.EPOLLRDHUP | syscall.EPOLLHUP | syscall.EPOLLERR

const pollerEvents = syscall.EPOLLIN | syscall.EPOLLOUT | syscall.EPOLLRDHUP | 1<<31 // EPOLLET

// polledConn is a connection that a loop reads and writes.
type polledConn struct {
	fd     int // -1: closed
	r      partialReply
	rest   []byte // an incomplete header
	heard  time.Time
	broken chan struct{}
	late   *time.Timer // the reply deadline

	parsing sync.Mutex // held while replies are delivered to their calls
}

// adopt hands a connection to the poller. It returns nil if that is not possible.
func (p *Poller) adopt(c *Client, conn net.Conn) *polledConn {
	tcp, ok := conn.(*net.TCPConn)
	if p == nil || !ok {
		return nil
	}
	f, err := tcp.File() // duplicate the descriptor and close the original, or else every reply would wake Go's own poller
	if err != nil {
		return nil
	}
	fd, err := syscall.Dup(int(f.Fd()))
	f.Close()
	if err != nil {
		return nil
	}
	syscall.CloseOnExec(fd)
	if err = syscall.SetNonblock(fd, true); err != nil {
		syscall.Close(fd)
		return nil
	}
	conn.Close()
	o := &polledConn{fd: fd, heard: time.Now(), broken: make(chan struct{}), late: time.NewTimer(answerMax)}
	p.mu.Lock()
	p.clients[int32(fd)] = c
	p.mu.Unlock()
	c.mu.Lock()
	c.polled = o
	c.mu.Unlock()
	if err := syscall.EpollCtl(p.epoll, syscall.EPOLL_CTL_ADD, fd, &syscall.EpollEvent{Events: pollerEvents, Fd: int32(fd)}); err != nil {
		c.closePolled(o)
	}
	return o
}

// closePolled closes a polled connection. Any goroutine may call it.
func (c *Client) closePolled(o *polledConn) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if o.fd < 0 {
		return
	}
	c.poller.mu.Lock()
	delete(c.poller.clients, int32(o.fd))
	c.poller.mu.Unlock()
	syscall.Close(o.fd)
	o.fd = -1
	close(o.broken)
}

// writeNow writes as much queued data as the socket accepts. An epoll event signals when the socket has room again.
func (c *Client) writeNow() {
	c.mu.Lock()
	o, done := c.polled, 0
	var err error
	for o != nil && o.fd >= 0 && done < len(c.out) {
		var n int
		if n, err = syscall.Write(o.fd, c.out[done:]); err != nil {
			if errors.Is(err, syscall.EINTR) {
				continue
			}
			break
		}
		done += n
	}
	if rest := c.out[done:]; len(rest) > outKept { // too long to move after each write
		c.out = rest
	} else if c.out = c.out[:copy(c.out, rest)]; len(c.out) == 0 && cap(c.out) > outKept {
		c.out = nil
	}
	if done > 0 && !c.timed {
		c.timed = true
		o.late.Reset(answerMax)
	}
	c.mu.Unlock()
	if err != nil && !errors.Is(err, syscall.EAGAIN) {
		c.closePolled(o)
	}
}

// readNow reads the replies that have arrived. If `ended` is set, the peer has closed the connection, and there will be
// no separate event for the EOF that follows the replies.
func (c *Client) readNow(buf []byte, ended bool) {
	c.mu.Lock()
	o := c.polled
	c.mu.Unlock()
	if o == nil {
		return
	}
	o.parsing.Lock()
	defer o.parsing.Unlock()
	for {
		have := copy(buf, o.rest)
		c.mu.Lock()
		n, err := 0, error(syscall.EAGAIN)
		if o.fd >= 0 {
			n, err = syscall.Read(o.fd, buf[have:])
		}
		if n > 0 {
			o.heard = time.Now()
		}
		c.mu.Unlock()
		switch {
		case errors.Is(err, syscall.EINTR):
			continue
		case errors.Is(err, syscall.EAGAIN):
			return
		case n <= 0:
			c.closePolled(o)
			return
		}
		rest, err := c.dispatchReplies(&o.r, buf[:have+n])
		if err != nil {
			c.closePolled(o)
			return
		}
		o.rest = append(o.rest[:0], rest...)
		if have+n < len(buf) && !ended {
			return // further data raises another event
		}
	}
}

// waitIdle returns when the loop no longer touches the calls.
func (o *polledConn) waitIdle() {
	o.parsing.Lock()
	defer o.parsing.Unlock()
	o.rest = nil
}

// servePolled returns when a polled connection ends.
func (c *Client) servePolled(stop <-chan struct{}, o *polledConn) {
	defer o.waitIdle()
	c.writeNow()
	for {
		select {
		case <-o.broken:
			return
		case <-stop:
			c.closePolled(o)
			return
		case <-c.wake: // another goroutine has woken the client
			c.writeNow()
		case <-o.late.C:
			c.mu.Lock()
			wait := c.nextCheck(o.heard)
			silent := c.inFlight > 0 && wait <= 0
			if c.timed = c.inFlight > 0; c.timed {
				o.late.Reset(max(wait, time.Millisecond))
			}
			c.mu.Unlock()
			if silent {
				c.closePolled(o)
				return
			}
		}
	}
}
