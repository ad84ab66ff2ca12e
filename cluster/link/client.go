package link

import (
	"context"
	"errors"
	"net"
	"os"
	"sync"
	"time"
)

const (
	readBuffer      = 64 << 10
	dedicatedBuffer = 4 << 10
	outKept         = 1 << 20 // larger output buffers are not reused

	// answerMax is how long a connection may be silent while a call waits. The peer is then considered dead, if gossip
	// has not reported that already.
	answerMax = 5 * time.Second
	// slowBytesPerSecond is the rate that is assumed for a long request. The peer is silent until it has received and
	// executed the request, so that time is added to answerMax. Otherwise a long value would be sent again for ever.
	slowBytesPerSecond = 4 << 20

	dialMax   = time.Second
	pauseMin  = 20 * time.Millisecond // pause between connection attempts; calls made during the pause fail at once
	pauseMax  = time.Second
	callsMax  = 1 << 20 // maximum calls in flight from one loop to one node
	replyKept = 64 << 10
)

var (
	errSilent = errors.New("link: no answer")
	errReply  = errors.New("link: a reply without a pending request")
)

// Dialer connects to the node.
type Dialer func(ctx context.Context) (net.Conn, error)

// Client is a connection to one node. Send may be called by any goroutine.
type Client struct {
	dial      Dialer
	dedicated bool          // the connection has a single stream, whose requests may block for a long time
	poller    *Poller       // the poller of the loop that does the I/O; nil if goroutines do it
	wake      chan struct{} // signals new data in `out`
	stop      context.CancelFunc
	done      chan struct{}

	mu       sync.Mutex
	conn     net.Conn
	down     bool // the node is believed to be unreachable
	closed   bool
	chained  bool // the latest chain is intact: all its requests were queued for the current connection
	out      []byte
	spare    []byte
	calls    []*Call       // indexed by call number
	free     []uint32      // unused call numbers
	inFlight int           // number of calls
	since    time.Time     // when inFlight became nonzero
	transfer time.Duration // the sum of Call.transfer for the calls in flight
	timed    bool          // the reply deadline is set
	polled   *polledConn   // replaces conn if the poller owns the connection
}

// NewClient returns a Client that connects when there is something to send.
func NewClient(dial Dialer) *Client { return newClient(dial, false, nil) }

// NewPolledClient is like NewClient, but the loop that owns p does the I/O.
func NewPolledClient(p *Poller, dial Dialer) *Client { return newClient(dial, false, p) }

// NewDedicatedClient returns a Client for a single stream whose requests may block indefinitely. It does not
// reconnect, because the stream's session ends with the connection.
func NewDedicatedClient(dial Dialer) *Client { return newClient(dial, true, nil) }

// Ended reports whether the Client can no longer send.
func (c *Client) Ended() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.closed
}

func newClient(dial Dialer, sole bool, p *Poller) *Client {
	ctx, stop := context.WithCancel(context.Background())
	c := &Client{dial: dial, dedicated: sole, poller: p, wake: make(chan struct{}, 1), stop: stop, done: make(chan struct{})}
	go c.run(ctx)
	return c
}

// Close closes the connection. Calls in flight fail.
func (c *Client) Close() {
	c.mu.Lock()
	c.closed = true
	if c.conn != nil {
		c.conn.Close()
	}
	c.mu.Unlock()
	c.stop()
	<-c.done
}

// Target says where and how a request runs.
type Target struct {
	Epoch    uint32
	Stream   uint32
	Slot     uint16
	Protocol uint8 // an index into Server.Open
	Last     bool  // this is the stream's last request
	Anywhere bool  // the request is for the node, not for a slot
	Many     bool  // the request also uses other slots
	AllSlots bool  // the request uses all slots that the node owns in the epoch, and can be repeated; Slot is one of them
	Follows  bool  // the request continues the chain of the Client's previous request; otherwise it begins a chain
}

// Send queues the concatenation of `parts` as one request. The request is written after Flush.
func (c *Client) Send(call *Call, t Target, parts ...[]byte) {
	call.Reply, call.State = call.Reply[:0], Answered
	call.Batch.Begin()
	c.mu.Lock()
	c.chained = (c.chained || !t.Follows) && !c.down && !c.closed && c.inFlight < callsMax
	if !c.chained {
		c.mu.Unlock()
		call.State = Unsent
		call.Batch.done()
		return
	}
	if n := len(c.free); n > 0 {
		call.number, c.free = c.free[n-1], c.free[:n-1]
		c.calls[call.number] = call
	} else {
		call.number = uint32(len(c.calls))
		c.calls = append(c.calls, call)
	}
	if c.inFlight++; c.inFlight == 1 {
		c.since = time.Now()
	}
	call.transfer = time.Duration(c.append(call.number, t, parts)/slowBytesPerSecond) * time.Second
	c.transfer += call.transfer
	c.mu.Unlock()
}

func (c *Client) append(number uint32, t Target, parts [][]byte) (length int) {
	head := request{call: number, epoch: t.Epoch, stream: t.Stream, slot: t.Slot, protocol: t.Protocol}
	for _, p := range parts {
		length += len(p)
	}
	head.length = uint32(min(length, LengthMax+1)) // the other node refuses a longer request; a wrapped length would get past that
	if t.Last {
		head.flags |= flagLast
	}
	if t.Anywhere {
		head.flags |= flagAnywhere
	}
	if t.Many {
		head.flags |= flagMany
	}
	if t.AllSlots {
		head.flags |= flagMany | flagAllSlots
	}
	if t.Follows {
		head.flags |= flagFollows
	}
	if c.dedicated {
		head.flags |= flagDedicated
	}
	c.out = head.append(c.out)
	for _, p := range parts {
		c.out = append(c.out, p...)
	}
	return length
}

// End ends a stream that has no request in flight. The other node sends no reply.
func (c *Client) End(t Target) {
	c.mu.Lock()
	if !c.down && !c.closed && c.conn != nil {
		t.Last = true
		c.append(0, t, nil)
	}
	c.mu.Unlock()
	c.Flush()
}

// Flush writes the queued requests.
func (c *Client) Flush() {
	if c.poller != nil {
		c.mu.Lock()
		own := c.polled != nil
		c.mu.Unlock()
		if own {
			c.writeNow()
			return
		}
	}
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

// run connects whenever there is something to send, until the Client is closed.
func (c *Client) run(ctx context.Context) {
	defer close(c.done)
	pause := pauseMin
	for {
		select {
		case <-ctx.Done():
			c.fail(Unsent)
			return
		case <-c.wake:
		}
		dialing, cancel := context.WithTimeout(ctx, dialMax)
		conn, err := c.dial(dialing)
		cancel()
		if err == nil && c.begin(conn) {
			pause = pauseMin
			if o := c.poller.adopt(c, conn); o != nil {
				c.servePolled(ctx.Done(), o)
			} else {
				c.serve(ctx, conn)
			}
			c.fail(Failed)
			if !c.dedicated {
				continue
			}
		}
		c.fail(Unsent)
		if c.dedicated {
			return
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(pause):
			pause = min(2*pause, pauseMax)
		}
		c.mu.Lock()
		c.down = false // the next request tries again
		c.mu.Unlock()
	}
}

// disableLinger makes Close discard unsent data. Otherwise the kernel would keep sending to a partitioned node for
// minutes, and a request could be executed long after its client received an error.
func disableLinger(conn net.Conn) {
	if t, ok := conn.(interface{ NetConn() net.Conn }); ok { // TLS
		conn = t.NetConn()
	}
	if t, ok := conn.(*net.TCPConn); ok {
		_ = t.SetLinger(0) // fails only if the connection is closed
	}
}

// begin records the connection, unless the Client was closed meanwhile.
func (c *Client) begin(conn net.Conn) bool {
	disableLinger(conn)
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		conn.Close()
		return false
	}
	c.conn, c.timed = conn, false
	return true
}

// fail ends all calls.
func (c *Client) fail(how State) {
	c.mu.Lock()
	calls := c.calls
	c.calls, c.free, c.inFlight, c.transfer, c.out = nil, nil, 0, 0, nil
	c.conn, c.polled, c.down, c.chained = nil, nil, how == Unsent, false
	c.closed = c.closed || c.dedicated
	c.mu.Unlock()
	for _, call := range calls {
		if call != nil {
			call.State = how
			call.Batch.done()
		}
	}
}

// serve writes requests until the connection breaks.
func (c *Client) serve(ctx context.Context, conn net.Conn) {
	broken := make(chan struct{})
	go func() {
		c.read(conn)
		conn.Close()
		close(broken)
	}()
	for {
		if b := c.takeOutput(conn); len(b) > 0 {
			if _, err := conn.Write(b); err != nil {
				break
			}
			c.recycleBuffer(b)
			continue
		}
		select {
		case <-c.wake:
			continue
		case <-ctx.Done():
		case <-broken:
		}
		break
	}
	conn.Close()
	<-broken
}

// takeOutput returns the bytes to write and arms the reply deadline; see checkTimeout.
func (c *Client) takeOutput(conn net.Conn) []byte {
	c.mu.Lock()
	defer c.mu.Unlock()
	b := c.out
	c.out, c.spare = c.spare[:0], nil
	if len(b) > 0 && !c.timed && !c.dedicated {
		c.timed = true
		_ = conn.SetReadDeadline(time.Now().Add(answerMax)) // fails only if the connection is closed; Write then fails too
	}
	return b
}

func (c *Client) recycleBuffer(b []byte) {
	if cap(b) > outKept {
		return
	}
	c.mu.Lock()
	c.spare = b
	c.mu.Unlock()
}

// checkTimeout decides whether a read timeout is an error. The timeout is ignored if no call is in flight, or if the
// reply is not overdue yet. `heard` is the time when data last arrived.
func (c *Client) checkTimeout(conn net.Conn, heard time.Time, err error) error {
	if !errors.Is(err, os.ErrDeadlineExceeded) {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.inFlight == 0 {
		c.timed = false
		return conn.SetReadDeadline(time.Time{})
	}
	wait := c.nextCheck(heard)
	if wait <= 0 {
		return errSilent
	}
	return conn.SetReadDeadline(time.Now().Add(wait))
}

// nextCheck returns the time until the calls in flight must be checked again. It is not positive if their replies are
// overdue. mu is held.
func (c *Client) nextCheck(heard time.Time) time.Duration {
	if c.since.After(heard) {
		heard = c.since
	}
	return min(answerMax+c.transfer-time.Since(heard), answerMax) // a long call may end sooner
}

// read reads and dispatches replies.
func (c *Client) read(conn net.Conn) error {
	size := readBuffer
	if c.dedicated { // a small buffer: there may be thousands of these connections
		size = dedicatedBuffer
	}
	buf := make([]byte, size)
	var r partialReply
	have, heard := 0, time.Time{}
	for {
		n, err := conn.Read(buf[have:])
		if n == 0 && err != nil {
			if err = c.checkTimeout(conn, heard, err); err != nil {
				return err
			}
			continue
		}
		heard = time.Now()
		rest, err := c.dispatchReplies(&r, buf[:have+n])
		if err != nil {
			return err
		}
		have = copy(buf, rest)
	}
}

// A partialReply is a piece of a reply that has not arrived completely.
type partialReply struct {
	call  *Call
	left  int
	flags uint8
}

// dispatchReplies delivers the replies in b to their calls. It returns the unconsumed bytes, which are an incomplete
// header.
func (c *Client) dispatchReplies(r *partialReply, b []byte) (rest []byte, err error) {
	for {
		if r.call == nil {
			if len(b) < replyHead {
				return b, nil
			}
			length, number, flags := parseReply(b)
			b = b[replyHead:]
			if r.call = c.find(number); r.call == nil {
				return nil, errReply
			}
			r.left, r.flags = int(length), flags
		}
		n := min(r.left, len(b))
		r.call.Reply = append(r.call.Reply, b[:n]...)
		b = b[n:]
		if r.left -= n; r.left > 0 {
			return nil, nil
		}
		if r.flags&flagMore == 0 {
			c.complete(r.call, r.flags)
		}
		r.call = nil
	}
}

func (c *Client) find(number uint32) *Call {
	c.mu.Lock()
	defer c.mu.Unlock()
	if int(number) >= len(c.calls) {
		return nil
	}
	return c.calls[number]
}

// complete ends a call.
func (c *Client) complete(call *Call, flags uint8) {
	switch {
	case flags&flagMoved != 0:
		call.State = Moved
	case flags&flagClosed != 0:
		call.State = Closed
	}
	c.mu.Lock()
	c.calls[call.number] = nil
	c.free = append(c.free, call.number)
	c.inFlight--
	c.transfer -= call.transfer
	c.mu.Unlock()
	call.Batch.done()
}

// Recycle prepares a Call for another request. It releases the reply buffer if that is large.
func (c *Call) Recycle() {
	if cap(c.Reply) > replyKept {
		c.Reply = nil
	}
	c.Batch = nil
}
