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

var errLate = errors.New("TLS is for a connection's first request")

// A Conn is a connection.
type Conn struct {
	raw      netpoll.Connection
	server   *Server
	session  Session
	accepted time.Time

	tls     *tls.Conn
	plain   []byte // what TLS gave, or the socket itself; from plainAt on nobody has read it
	plainAt int

	direct      bool // the socket is read by the session's goroutine (direct.go)
	eager       bool // the last request came within directWait of the reply before it
	socket      int
	polled      [1]unix.PollFd // memory for receiveBlocking
	blockingMax int32          // with more direct connections than this, it parks
	parker      *parker        // nil until it first parks
	parked      parkedRead

	release  sync.Mutex
	released bool // netpoll closes the descriptor, whose number may then be reused

	readTimeout time.Duration

	held bool // the socket is not read (Throttle)

	idleSince atomic.Int64 // in ns; 0: a request runs
	idleMax   atomic.Int64
	yielded   time.Time // when others could last run in its place

	Received, Sent uint64 // bytes of the protocol, by its session's goroutine only
}

// RemoteAddr is where the client is.
func (c *Conn) RemoteAddr() net.Addr { return c.raw.RemoteAddr() }

// LocalAddr is the server's end of the connection.
func (c *Conn) LocalAddr() net.Addr { return c.raw.LocalAddr() }

// Close ends the connection. Whoever waits for it gets an error.
func (c *Conn) Close() { c.raw.Close() }

// Abort is Close with the socket shut down before it returns. Close alone leaves the socket open until a running
// request ends, so a client could still send a statement and could not know whether it ran.
func (c *Conn) Abort() {
	c.release.Lock()
	if socket, ok := c.raw.(netpoll.Conn); ok && !c.released {
		_ = unix.Shutdown(socket.Fd(), unix.SHUT_RDWR) // it fails only if the peer is gone
	}
	c.release.Unlock()
	c.Close()
}

// ReadTimeout is for how long Next waits; 0: without end.
func (c *Conn) ReadTimeout(d time.Duration) {
	c.readTimeout = d
	c.raw.SetReadTimeout(d)
}

// lingerTime is how long a goroutine waits for the connection's next request, before it leaves
// the connection idle. A new one would have to grow its stack: a quarter of the time of SELECT 1.
const lingerTime = 10 * time.Millisecond

// yieldTime is how long a goroutine serves one request after the other before the runtime may run
// another. After 10 ms the runtime would take its processor away in the next call of the system, and
// look every 20 µs for more to take: a seventh of what a commit costs.
const yieldTime = 4 * time.Millisecond

// linger says whether another request has come.
func (c *Conn) linger() bool {
	now := time.Now()
	c.idleSince.Store(now.UnixNano())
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
	if c.direct || c.goDirect() {
		return c.awaitDirect(now)
	}
	c.raw.SetReadTimeout(lingerTime)
	_, err := c.raw.Reader().Peek(1)
	c.raw.SetReadTimeout(c.readTimeout)
	c.eager = time.Since(now) < directWait
	return err == nil
}

// WriteTimeout is for how long Send waits; 0: without end.
func (c *Conn) WriteTimeout(d time.Duration) { c.raw.SetWriteTimeout(d) }

// IdleTimeout is how long the connection may be without a request; 0: for ever. It is kept
// to a second.
func (c *Conn) IdleTimeout(d time.Duration) { c.idleMax.Store(int64(d)) }

func (c *Conn) overdue(now int64) bool {
	since, most := c.idleSince.Load(), c.idleMax.Load()
	if since == 0 {
		return c.raw.Reader().Len() > pendingMax
	}
	return most > 0 && now-since >= most
}

// Next waits for n bytes and returns them.
func (c *Conn) Next(n int) ([]byte, error) {
	c.Received += uint64(n)
	if c.held {
		c.resume(n)
	}
	if c.tls == nil && !c.direct && len(c.plain) == c.plainAt {
		return c.raw.Reader().Next(n)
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

// recordMax is the most that a record of TLS holds: with room for it, no plaintext stays
// inside of crypto/tls, where no event would tell of it.
const recordMax = 16 << 10

// open reads more into plain, for a request of n bytes. What was returned before stays as it is.
func (c *Conn) open(n int) error {
	if cap(c.plain)-len(c.plain) < recordMax {
		rest := c.plain[c.plainAt:]
		larger := make([]byte, len(rest), max(2*len(rest), min(n, pendingMax))+recordMax)
		copy(larger, rest)
		c.plain, c.plainAt = larger, 0
	}
	got, err := c.fill(c.plain[len(c.plain):cap(c.plain)])
	c.plain = c.plain[:len(c.plain)+got]
	if got > 0 {
		return nil
	}
	return err
}

func (c *Conn) fill(p []byte) (int, error) {
	if c.tls != nil {
		return c.tls.Read(p)
	}
	if c.direct {
		n, err := c.receive(p, time.Now())
		if !errors.Is(err, errQuiet) {
			return n, err
		}
		c.endDirect() // the rest of a request may be long in coming
		c.attach()
	}
	r := c.raw.Reader()
	if _, err := r.Peek(1); err != nil {
		return 0, err
	}
	got, err := r.Next(min(r.Len(), len(p)))
	return copy(p, got), err
}

// bufferKept is the longest buffer that a direct connection keeps from request to request.
const bufferKept = 4 * recordMax

// Release gives up what Next returned.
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

// Send writes p and waits until it was taken. After an error p may still be read.
func (c *Conn) Send(p []byte) error {
	c.Sent += uint64(len(p))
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
	w := c.raw.Writer()
	if _, err := w.WriteBinary(p); err != nil {
		return err
	}
	return w.Flush()
}

// StartTLS takes the client's handshake and goes on encrypted. It belongs to the first request.
func (c *Conn) StartTLS(config *tls.Config) error {
	if c.direct {
		return errLate
	}
	conn := tls.Server(&records{Conn: c.raw, reader: c.raw.Reader()}, config)
	if err := conn.Handshake(); err != nil {
		return err
	}
	c.tls = conn
	return nil
}

// TLS says how the connection is encrypted; nil: it is not.
func (c *Conn) TLS() *tls.ConnectionState {
	if c.tls == nil {
		return nil
	}
	state := c.tls.ConnectionState()
	return &state
}

// records gives crypto/tls one record after the other, so that it never holds the next one:
// an event comes only for what is still here.
type records struct {
	net.Conn
	reader netpoll.Reader
	left   int // of the current record
}

const (
	recordHead    = 5
	recordLengths = 3 // where the length stands, in two bytes
)

func (r *records) Read(p []byte) (int, error) {
	if r.left == 0 {
		head, err := r.reader.Peek(recordHead)
		if err != nil {
			return 0, err
		}
		r.left = recordHead + int(head[recordLengths])<<8 + int(head[recordLengths+1])
	}
	n, err := r.Conn.Read(p[:min(len(p), r.left)])
	r.left -= n
	return n, err
}
