package stream

import (
	"crypto/tls"
	"errors"
	"net"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cloudwego/netpoll"
	"golang.org/x/sys/unix"
)

var errLate = errors.New("TLS can be started only during a connection's first request")

// A Conn is a connection.
type Conn struct {
	raw      netpoll.Connection
	server   *Server
	session  Session
	accepted time.Time

	tls     *tls.Conn
	plain   []byte // input from TLS or from direct reads; plain[plainAt:] is unread
	plainAt int

	direct      bool // the socket is read by the session's goroutine (direct.go)
	eager       bool // the last request arrived within directWait of the previous reply
	socket      int
	polled      [1]unix.PollFd // scratch space for receiveBlocking
	blockingMax int32          // if there are more direct connections than this, they wait in the parker instead of a system call
	parker      *parker        // nil until first needed
	parked      parkedRead

	release  sync.Mutex
	released bool // netpoll is closing the descriptor, so its number may be reused

	readTimeout time.Duration

	held bool // Throttle has paused reading

	idleSince atomic.Int64 // see monotonicNS; 0 while a request runs
	idleMax   atomic.Int64
	closeAt   atomic.Int64 // see LoginTimeout and monotonicNS; 0: never
	yielded   time.Time    // when the goroutine last yielded to the scheduler

	Received, Sent uint64 // protocol bytes; only the session's goroutine may use them
}

// RemoteAddr returns the client's address.
func (c *Conn) RemoteAddr() net.Addr { return c.raw.RemoteAddr() }

// LocalAddr returns the server's address.
func (c *Conn) LocalAddr() net.Addr { return c.raw.LocalAddr() }

// Close closes the connection. Blocked reads and writes return an error.
func (c *Conn) Close() { c.raw.Close() }

// Abort is like Close, but shuts the socket down before it returns. Close alone leaves the socket open until a running
// request ends, so a client could still send a statement and could not know whether it ran.
func (c *Conn) Abort() {
	c.release.Lock()
	if socket, ok := c.raw.(netpoll.Conn); ok && !c.released {
		_ = unix.Shutdown(socket.Fd(), unix.SHUT_RDWR) // it fails only if the peer is gone
	}
	c.release.Unlock()
	c.Close()
}

// HasPeerLeft reports whether the peer has closed the connection. It consumes no input.
func (c *Conn) HasPeerLeft() bool {
	c.release.Lock()
	defer c.release.Unlock()
	socket, ok := c.raw.(netpoll.Conn)
	if !ok || c.released || !c.raw.IsActive() {
		return ok
	}
	n, _, err := unix.Recvfrom(socket.Fd(), make([]byte, 1), unix.MSG_PEEK|unix.MSG_DONTWAIT) // the poller may not watch this socket
	return n == 0 && err == nil || err == unix.ECONNRESET || err == unix.ETIMEDOUT
}

// ReadTimeout sets how long Next may wait without receiving anything; 0 means no limit. A client that stops in the
// middle of the requested bytes times out after at most twice that time.
func (c *Conn) ReadTimeout(d time.Duration) {
	c.readTimeout = d
	c.raw.SetReadTimeout(d)
}

// lingerTime is how long a goroutine waits for the connection's next request before it exits. A new goroutine would
// have to grow its stack, which takes a quarter of the time of SELECT 1.
const lingerTime = 10 * time.Millisecond

// yieldTime is how long a goroutine serves consecutive requests before it yields to the scheduler. Without a yield, the
// runtime would take the goroutine's processor away after 10 ms, during the goroutine's next system call. The runtime
// would then scan for other such goroutines every 20 µs, which adds as much as a seventh to the cost of a commit.
const yieldTime = 4 * time.Millisecond

// linger waits briefly for another request, and reports whether one has arrived.
func (c *Conn) linger() bool {
	now := time.Now()
	c.idleSince.Store(monotonicNS(now))
	if now.Sub(c.yielded) > yieldTime {
		c.yielded = now
		runtime.Gosched()
	}
	if !c.await(now) {
		return false
	}
	c.idleSince.Store(0)
	return true
}

func (c *Conn) await(now time.Time) bool {
	if c.held && c.raw.Reader().Len() > 0 { // an upload may consist of many requests
		return true
	}
	c.unthrottle()
	if c.direct || c.goDirect() {
		return c.awaitDirect(now)
	}
	c.raw.SetReadTimeout(lingerTime)
	_, err := c.raw.Reader().Peek(1)
	c.raw.SetReadTimeout(c.readTimeout)
	c.eager = time.Since(now) < directWait
	return err == nil
}

// WriteTimeout sets how long Send may wait for the socket to accept the next sendPiece bytes; 0 means no limit.
func (c *Conn) WriteTimeout(d time.Duration) { c.raw.SetWriteTimeout(d) }

// IdleTimeout sets how long the connection may stay without a request; 0 means no limit. It is checked once per second.
func (c *Conn) IdleTimeout(d time.Duration) { c.idleMax.Store(int64(d)) }

// LoginTimeout closes the connection d from now, whatever it is doing then; 0 removes the limit. It is
// checked once per second.
func (c *Conn) LoginTimeout(d time.Duration) {
	at := int64(0)
	if d > 0 {
		at = monotonicNS(time.Now().Add(d))
	}
	c.closeAt.Store(at)
}

var processStart = time.Now()

// monotonicNS converts a time to a number that a step of the system clock does not affect. It is never 0.
func monotonicNS(t time.Time) int64 { return int64(t.Sub(processStart)) + 1 }

func (c *Conn) overdue(now time.Time) bool {
	if at := c.closeAt.Load(); at > 0 && monotonicNS(now) >= at {
		return true
	}
	since, most := c.idleSince.Load(), c.idleMax.Load()
	if since == 0 {
		return c.raw.Reader().Len() > pendingMax
	}
	return most > 0 && monotonicNS(now)-since >= most
}

// Next waits for n bytes and returns them.
func (c *Conn) Next(n int) ([]byte, error) {
	c.Received += uint64(n)
	if c.tls == nil && !c.direct && len(c.plain) == c.plainAt {
		return c.nextPolled(n)
	}
	for len(c.plain)-c.plainAt < n {
		if err := c.open(n); err != nil {
			return nil, err
		}
	}
	p := c.plain[c.plainAt : c.plainAt+n : c.plainAt+n]
	c.plainAt += n
	return p, nil
}

// nextPolled waits until netpoll has buffered n bytes. netpoll's timeout limits the whole wait, so the wait is repeated
// as long as input arrives.
func (c *Conn) nextPolled(n int) ([]byte, error) {
	for r := c.raw.Reader(); ; {
		buffered := r.Len()
		if buffered < n {
			c.unthrottle()
		}
		p, err := r.Next(n)
		if err == nil || !errors.Is(err, netpoll.ErrReadTimeout) || r.Len() == buffered {
			return p, err
		}
	}
}

// recordMax is the largest plaintext of a TLS record. Reading into a buffer of this size leaves no plaintext inside
// crypto/tls, where it would raise no event.
const recordMax = 16 << 10

// open reads more input into c.plain, for a request of n bytes. Slices returned earlier stay valid.
func (c *Conn) open(n int) error {
	if cap(c.plain)-len(c.plain) < recordMax {
		rest := c.plain[c.plainAt:]
		larger := make([]byte, len(rest), max(2*len(rest), min(n, pendingMax))+recordMax)
		copy(larger, rest)
		c.plain, c.plainAt = larger, 0
	}
	got, err := c.fill(c.plain[len(c.plain):cap(c.plain)], n-(len(c.plain)-c.plainAt))
	c.plain = c.plain[:len(c.plain)+got]
	if got > 0 {
		return nil
	}
	return err
}

// fill waits for any input, and reads it into p. It takes no more than the missing bytes from netpoll, so that the
// following ones need not be copied.
func (c *Conn) fill(p []byte, missing int) (int, error) {
	if c.tls != nil {
		return c.tls.Read(p)
	}
	if c.direct {
		n, err := c.receive(p, time.Now())
		if !errors.Is(err, errQuiet) {
			return n, err
		}
		c.endDirect() // the rest of the request may take a long time
		c.attach()
	}
	if _, err := c.peek(1); err != nil {
		return 0, err
	}
	r := c.raw.Reader()
	got, err := r.Next(min(r.Len(), len(p), missing))
	return copy(p, got), err
}

// bufferKept is the largest buffer that a direct connection keeps between requests.
const bufferKept = 4 * recordMax

// Release frees the slices that Next returned.
func (c *Conn) Release() {
	switch {
	case c.plainAt < len(c.plain):
	case c.direct && cap(c.plain) <= bufferKept:
		c.plain, c.plainAt = c.plain[:0], 0
	default:
		c.plain, c.plainAt = nil, 0 // an idle connection has no buffer
	}
	if c.tls == nil && !c.direct {
		c.raw.Reader().Release()
	}
}

// sendPiece is the most that one flush writes. netpoll's write timeout limits a whole flush, so each piece restarts it.
const sendPiece = 256 << 10

// Send writes p, and blocks until the socket has accepted it. After an error netpoll may still read p, so the caller
// must not reuse it.
func (c *Conn) Send(p []byte) error {
	c.Sent += uint64(len(p))
	c.unthrottle()
	if c.tls != nil {
		_, err := c.tls.Write(p)
		return err
	}
	if c.direct {
		rest, err := c.sendDirect(p)
		if err != nil || len(rest) == 0 {
			return err
		}
		p = rest
	}
	for w := c.raw.Writer(); len(p) > 0; {
		n := min(len(p), sendPiece)
		if _, err := w.WriteBinary(p[:n]); err != nil {
			return err
		}
		if err := w.Flush(); err != nil {
			return err
		}
		p = p[n:]
	}
	return nil
}

// StartTLS performs the server's side of the TLS handshake, and encrypts the connection from then on. It must be called
// during the first request.
func (c *Conn) StartTLS(config *tls.Config) error {
	if c.direct {
		return errLate
	}
	conn := tls.Server(&records{Conn: c.raw, owner: c}, config)
	if err := conn.Handshake(); err != nil {
		return err
	}
	c.tls = conn
	return nil
}

// TLS returns the connection's TLS state, or nil if it is not encrypted.
func (c *Conn) TLS() *tls.ConnectionState {
	if c.tls == nil {
		return nil
	}
	state := c.tls.ConnectionState()
	return &state
}

// The type `records` passes one TLS record at a time to crypto/tls, so that crypto/tls never buffers the next record.
// netpoll raises events only for input that is still in netpoll's own buffer.
type records struct {
	net.Conn
	owner *Conn
	left  int // unread bytes of the current record
}

const (
	recordHead    = 5
	recordLengths = 3 // offset of the two-byte length
)

func (r *records) Read(p []byte) (int, error) {
	if r.left == 0 {
		head, err := r.owner.peek(recordHead)
		if err != nil {
			return 0, err
		}
		r.left = recordHead + int(head[recordLengths])<<8 + int(head[recordLengths+1])
	}
	if _, err := r.owner.peek(1); err != nil {
		return 0, err
	}
	n, err := r.Conn.Read(p[:min(len(p), r.left)])
	r.left -= n
	r.owner.raw.Reader().Release() // Read keeps the buffers that peek has exposed
	return n, err
}
