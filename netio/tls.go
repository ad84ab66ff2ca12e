package netio

import (
	"io"

	"github.com/pandabeardb/panda/wire"
)

// Limits of TLS.
const (
	recordMax       = 16 << 10            // maximum plaintext of a record, according to the standard
	recordHeader    = 5                   // bytes: type, version, length
	recordSealedMax = recordMax + 2<<10   // includes the largest overhead of any TLS version; a longer record is rejected based on its header
	tlsReadMax      = 64 << 10            // bytes per socket read; at this size decryption dominates the cost of a large body
	tlsSealMax      = 4 * recordMax       // bytes encrypted per write; four records amortize the system call
	tlsOwedMax      = 4 << 10             // reading pauses when this many bytes of key update replies are pending
	tlsScanMax      = 4 << 10             // connections checked for idle buffers per tick: about 20 µs
	tlsInSize       = tlsReadMax + 20<<10 // room for a partial record plus one read
)

// TLS is the Host of a Core whose connections are encrypted. The Core reads and writes plaintext, and the underlying
// Host carries TLS records. crypto/tls encrypts and decrypts them over an in-memory socket, which returns errWouldBlock
// when it has no complete record (tlsconn.go).
//
// TLS keeps the Host contract: a read is short only if the socket has no more input, and a write
// counts only bytes that the socket has accepted. Plaintext is therefore reported as written only as
// its records are sent, so the Core keeps the connection open until all the records have been sent.
type TLS struct {
	Core   *Core
	Errors Counter // connections closed because of a bad record

	raw   Host
	table []*TLSConn // by file descriptor
	one   [1][]byte

	// The following fields are lent to the connection that is reading or writing.
	in      []byte // records read from the socket
	seal    []byte // outgoing records, when one write carries several
	stage   []byte // plaintext of one record, joined from several pieces
	want    int    // plaintext bytes that the current read can accept
	drained bool   // the socket has no more input
	gather  bool   // outgoing records are collected in TLS.seal
	scan    int    // index in Core.conns where the next idle check starts
}

// NewTLS returns a TLS on top of the Host `raw`, with a Core that has no connections yet.
func NewTLS(raw Host, c CoreConfig) *TLS {
	t := &TLS{
		raw:   raw,
		in:    make([]byte, tlsInSize),
		seal:  make([]byte, 0, tlsSealMax+tlsSealMax/recordMax*(recordSealedMax-recordMax)),
		stage: make([]byte, recordMax),
	}
	t.Core = NewCore(t, c)
	return t
}

// Add takes over a connection whose handshake is done, as Core.Add does.
func (t *TLS) Add(fd int, s wire.Session, kick bool, c *TLSConn) *Conn {
	return t.add(fd, s, kick, c, &t.Core.LoopClients)
}

// add is like Add, but counts the connection in the given LoopClients.
func (t *TLS) add(fd int, s wire.Session, kick bool, c *TLSConn, of *LoopClients) *Conn {
	for len(t.table) <= fd {
		t.table = append(t.table, nil)
	}
	c.host, c.fd, c.handshakeSocket, c.flags = t, fd, nil, tlsUsed
	c.core = t.Core.add(fd, s, kick, of)
	t.table[fd] = c
	return c.core
}

// conn returns a descriptor's connection, or nil if there is none.
func (t *TLS) conn(fd int) *TLSConn {
	if uint(fd) < uint(len(t.table)) {
		return t.table[fd]
	}
	return nil
}

// Event is like Core.Event, but for a TLS connection.
func (t *TLS) Event(fd int, e Events) {
	c := t.conn(fd)
	if c == nil {
		return
	}
	if e&Writable != 0 && c.pendingBytes() > 0 {
		e = t.flushOnWritable(c, e)
	}
	t.Core.Event(c.core, e)
}

// flushOnWritable writes pending records, and returns the events to pass to the Core.
func (t *TLS) flushOnWritable(c *TLSConn, e Events) Events {
	if !t.flush(c) && c.ending == endBroken {
		e |= Readable | Hangup
	}
	return e
}

// Tick calls Core.Tick, and frees the buffers of idle connections.
func (t *TLS) Tick() {
	t.Core.Tick()
	for range min(len(t.Core.conns), tlsScanMax) {
		if t.scan >= len(t.Core.conns) {
			t.scan = 0
		}
		c := t.table[t.Core.conns[t.scan].fd]
		switch {
		case c.flags&tlsUsed != 0:
			c.flags ^= tlsUsed | tlsIdle
		case c.flags&tlsIdle != 0:
			c.flags ^= tlsIdle
			c.shrink()
		}
		t.scan++
	}
}

// Read implements Host.
func (t *TLS) Read(fd int, p []byte) int {
	t.one[0] = p
	return t.ReadVectors(fd, t.one[:])
}

// ReadVectors implements Host.
func (t *TLS) ReadVectors(fd int, v [][]byte) int {
	c := t.table[fd]
	switch {
	case c.ending == endStream:
		return 0
	case c.ending == endBroken:
		return Broken
	case c.owed > tlsOwedMax:
		c.flags |= tlsHeld
		return Again
	}
	t.drained, t.want = false, 0
	for _, p := range v {
		t.want += len(p)
	}
	c.flags = c.flags&^tlsIdle | tlsUsed
	waited := c.pendingBytes()
	n, err := t.readInto(c, v)
	c.owed += c.pendingBytes() - waited
	if err != nil {
		return t.readEnd(c, n, err)
	}
	t.keep(c)
	return n
}

// readInto decrypts into v until v is full or the input runs out.
func (t *TLS) readInto(c *TLSConn, v [][]byte) (total int, err error) {
	for _, p := range v {
		for len(p) > 0 {
			if err := c.feedRecord(); err != nil {
				return total, err
			}
			n, err := c.conn.Read(p)
			total += n
			if err != nil {
				return total, err
			}
			if p = p[n:]; len(p) > 0 && t.drained && c.nextRecordLen() == 0 {
				return total, nil // avoid a read from crypto/tls that is certain to fail
			}
		}
	}
	return total, nil
}

// readEnd returns the result of a read that failed with err after n bytes.
func (t *TLS) readEnd(c *TLSConn, n int, err error) int {
	if err == errWouldBlock {
		t.keep(c)
		if n == 0 {
			return Again
		}
		return n
	}
	switch {
	case err == io.EOF: // with or without close_notify, which many clients omit
		c.ending = endStream
	case err == errSocket:
		c.ending = endBroken
	default:
		c.ending = endBroken
		t.Errors.Add(1)
	}
	c.in = nil
	t.keep(c)
	switch {
	case n > 0:
		c.core.flags |= hangup // keep reading until the end of the stream
		return n
	case c.ending == endStream:
		return 0
	}
	return Broken
}

// fill reads from c's socket, and appends to the partial record in c.in.
func (t *TLS) fill(c *TLSConn) error {
	if t.drained {
		return errWouldBlock
	}
	base := copy(t.in, c.in)
	if c.own != nil {
		t.Core.buffers.put(c.own)
		c.own = nil
	}
	c.in = t.in[:base]
	size := min(t.want+t.want/32+512, tlsReadMax)
	n := t.raw.Read(c.fd, t.in[base:base+size])
	switch {
	case n == Again:
		t.drained = true
		return errWouldBlock
	case n == 0 && base == 0:
		return io.EOF
	case n <= 0:
		return errSocket
	}
	t.drained = n < size
	c.in = t.in[:base+n]
	return nil
}

// keep moves c's unprocessed records from the loop's buffer to c's own buffer, or frees c's buffer if there are no such
// records.
func (t *TLS) keep(c *TLSConn) {
	switch {
	case len(c.in) == 0:
		if c.own != nil {
			t.Core.buffers.put(c.own)
			c.own = nil
		}
		c.in = nil
	case c.own == nil:
		c.own = t.Core.buffers.get(len(c.in))
		c.in = c.own[:copy(c.own, c.in)]
	}
}

// Write implements Host. It has a fast path for replies that fit into one record, as most do.
func (t *TLS) Write(fd int, p []byte) int {
	c := t.table[fd]
	if len(p) > recordMax || c.pendingBytes() > 0 || c.ahead > 0 || c.ending == endBroken {
		t.one[0] = p
		return t.WriteVectors(fd, t.one[:])
	}
	c.flags = c.flags&^tlsIdle | tlsUsed
	if err := c.write(p); err != nil {
		c.ending = endBroken
		return Broken
	}
	if c.pendingBytes() == 0 {
		return len(p)
	}
	c.ahead = len(p)
	if n := c.takeWritten(); n > 0 {
		return n
	}
	return Again
}

// WriteVectors implements Host.
func (t *TLS) WriteVectors(fd int, v [][]byte) int {
	c := t.table[fd]
	if c.ending == endBroken {
		return Broken
	}
	c.flags = c.flags&^tlsIdle | tlsUsed
	total := 0
	if c.pendingBytes() > 0 || c.ahead > 0 {
		t.flush(c)
		total = c.takeWritten()
	}
	from := cursor{v: v}
	from.skip(total)
	for c.pendingBytes() == 0 && c.ending != endBroken && !from.end() {
		n, err := t.sealSome(c, &from)
		if err != nil {
			c.ending = endBroken
			break
		}
		c.ahead = n
		total += c.takeWritten()
	}
	switch {
	case c.ending == endBroken:
		return Broken
	case total == 0 && !from.end():
		return Again
	}
	return total
}

// sealSome encrypts at most tlsSealMax bytes into as few records as possible, and sends them in one write.
func (t *TLS) sealSome(c *TLSConn, from *cursor) (n int, err error) {
	t.gather = from.len(recordMax+1) > recordMax
	for n < tlsSealMax && err == nil && !from.end() {
		p := from.first()
		switch {
		case len(p) < recordMax && !from.last():
			p = from.join(t.stage)
		case !from.last():
			p = p[:min(len(p)&^(recordMax-1), tlsSealMax-n)]
		default:
			p = p[:min(len(p), tlsSealMax-n)]
		}
		err = c.write(p)
		from.skip(len(p))
		n += len(p)
	}
	if t.gather {
		t.gather = false
		t.send(c, t.seal)
		t.seal = t.seal[:0]
	}
	return n, err
}

// send writes records to c's socket, and queues the bytes that the socket does not accept. Pending records are written
// first.
func (t *TLS) send(c *TLSConn, b []byte) {
	if c.pendingBytes() == 0 && len(b) > 0 {
		switch n := t.raw.Write(c.fd, b); {
		case n == Broken:
			c.ending = endBroken
			return
		case n > 0:
			b = b[n:]
		}
	}
	if len(b) > 0 {
		c.append(b)
		t.wantWrite(c)
	}
}

// flush writes pending records. It reports whether all were written.
func (t *TLS) flush(c *TLSConn) bool {
	if n := c.pendingBytes(); n > 0 {
		wrote := t.raw.Write(c.fd, c.out[c.sent:])
		if wrote == Broken {
			c.ending = endBroken
			return false
		}
		if wrote > 0 {
			c.sent += wrote
		}
		if wrote < n {
			return false
		}
		t.Core.buffers.put(c.out[:cap(c.out)])
		c.out, c.sent, c.owed = nil, 0, 0
		if c.flags&tlsShut != 0 {
			t.raw.CloseWrite(c.fd)
		}
		t.wantWrite(c)
		t.release(c)
	}
	return true
}

// release resumes reading from c if tlsHeld had paused it.
func (t *TLS) release(c *TLSConn) {
	if c.flags&tlsHeld != 0 {
		c.flags &^= tlsHeld
		c.core.flags |= readable
		t.Core.queue(c.core)
	}
}

// wantWrite enables Writable events for c while the Core or pending records need them.
func (t *TLS) wantWrite(c *TLSConn) {
	want := c.flags&tlsCoreWaits != 0 || c.pendingBytes() > 0
	if want != (c.flags&tlsWatched != 0) {
		c.flags ^= tlsWatched
		t.raw.WantWrite(c.fd, want)
	}
}

// WantWrite implements Host.
func (t *TLS) WantWrite(fd int, on bool) {
	c := t.table[fd]
	c.flags &^= tlsCoreWaits
	if on {
		c.flags |= tlsCoreWaits
	}
	t.wantWrite(c)
}

// Flush implements deferring.
func (t *TLS) Flush(fd int) bool { return flushDeferred(t.raw, fd) }

// CloseWrite implements Host. It sends close_notify before it shuts down the write side.
func (t *TLS) CloseWrite(fd int) {
	c := t.table[fd]
	c.sendCloseNotify()
	if c.pendingBytes() > 0 {
		c.flags |= tlsShut
		return
	}
	t.raw.CloseWrite(fd)
}

// Close implements Host.
func (t *TLS) Close(fd int) {
	c := t.table[fd]
	c.sendCloseNotify()
	c.in = nil
	t.keep(c)
	if c.out != nil {
		t.Core.buffers.put(c.out[:cap(c.out)])
		c.out = nil
	}
	t.raw.Close(fd)
	t.table[fd] = nil
}

// Ready implements Host.
func (t *TLS) Ready() { t.raw.Ready() }

// Alarm implements Host.
func (t *TLS) Alarm(atMS int64) { t.raw.Alarm(atMS) }
