package netio

import (
	"crypto/tls"
	"encoding/binary"
	"io"
	"net"
	"time"

	"github.com/pandabeardb/panda/wire"
)

// TLSConn is the TLS state of one connection.
type TLSConn struct {
	conn            *tls.Conn
	handshakeSocket io.ReadWriter // the socket; set only during the handshake
	host            *TLS          // set after the handshake
	core            *Conn
	fd              int

	in  []byte // records not yet passed to crypto/tls, in own or in the loop's buffer
	own []byte // a buffer of the loop's pool, nil most of the time
	out []byte // records waiting for the socket; also from the pool

	sent  int // bytes of out that the socket has accepted
	owed  int // bytes of out that reads produced, such as replies to key updates
	ahead int // plaintext bytes in out that have not been reported to the Core as written
	left  int // bytes of the current record still to be passed to crypto/tls

	framing wire.Framing

	header [recordHeader]byte // of the current record, during the handshake
	have   uint8              // bytes of header received so far
	ending tlsEnding
	flags  tlsFlags
}

// tlsEnding records how a connection's input has ended, and so what further reads return.
type tlsEnding uint8

const (
	endNone tlsEnding = iota
	endStream
	endBroken
)

type tlsFlags uint8

const (
	tlsUsed          tlsFlags = 1 << iota // used since the last idle check
	tlsIdle                               // unused since the last idle check; the next one frees its buffers
	tlsHeld                               // reading is paused while replies to key updates are pending
	tlsShut                               // shut down the write side once out is written
	tlsCoreWaits                          // the Core has asked for Writable events
	tlsWatched                            // Writable events are enabled on the underlying Host
	tlsCloseNotified                      // close_notify was sent
)

// NewTLSConn returns a connection whose handshake goes over socket.
func NewTLSConn(socket io.ReadWriter, config *tls.Config) *TLSConn {
	c := &TLSConn{handshakeSocket: socket}
	c.conn = tls.Server((*tlsSocket)(c), config)
	return c
}

// Handshake performs the handshake, blocking on the peer as needed. It reads nothing beyond the handshake.
func (c *TLSConn) Handshake() error { return c.conn.Handshake() }

// Resumed reports whether the handshake resumed an earlier session.
func (c *TLSConn) Resumed() bool { return c.conn.ConnectionState().DidResume }

// write encrypts p.
func (c *TLSConn) write(p []byte) error {
	n, err := c.conn.Write(p)
	c.framing.AddOutput(n)
	return err
}

// pendingBytes returns the number of bytes waiting for the socket.
func (c *TLSConn) pendingBytes() int { return len(c.out) - c.sent }

// takeWritten returns how many more plaintext bytes can be reported to the Core as written. It withholds one byte for
// each pending record byte, so the Core keeps waiting as long as any record does.
func (c *TLSConn) takeWritten() int {
	left := min(c.ahead, c.pendingBytes())
	n := c.ahead - left
	c.ahead = left
	return n
}

// append adds records to the pending output.
func (c *TLSConn) append(b []byte) {
	pool := &c.host.Core.buffers
	if need := c.pendingBytes() + len(b); need > cap(c.out)-c.sent {
		old := c.out
		c.out = pool.get(need)[:c.pendingBytes()]
		copy(c.out, old[c.sent:])
		c.sent = 0
		if old != nil {
			pool.put(old[:cap(old)])
		}
	}
	c.out = append(c.out, b...)
}

// sendCloseNotify sends close_notify once, unless the connection is broken.
func (c *TLSConn) sendCloseNotify() {
	if c.flags&tlsCloseNotified == 0 && c.ending != endBroken {
		c.flags |= tlsCloseNotified
		_ = c.conn.CloseWrite() // fails harmlessly if the peer is gone
	}
}

// nextRecordLen returns the length of the first record in c.in, or 0 if it is incomplete. For an oversized record it
// returns the length of the header.
func (c *TLSConn) nextRecordLen() int {
	if len(c.in) < recordHeader {
		return 0
	}
	n := int(binary.BigEndian.Uint16(c.in[3:]))
	switch {
	case n > recordSealedMax:
		return recordHeader // enough for crypto/tls to reject it
	case len(c.in) < recordHeader+n:
		return 0
	}
	return recordHeader + n
}

// readRecord passes bytes of one complete record to crypto/tls. Since crypto/tls never holds more than one record, all
// plaintext has been read when no complete record is left.
func (c *TLSConn) readRecord(b []byte) (int, error) {
	for c.left == 0 {
		if c.left = c.nextRecordLen(); c.left > 0 {
			break
		}
		if err := c.host.fill(c); err != nil {
			return 0, err
		}
	}
	n := copy(b, c.in[:c.left])
	c.in = c.in[n:]
	c.left -= n
	return n, nil
}

// readHandshake reads directly from the socket, but never beyond the end of a record, because the input after the
// handshake belongs to the loop. It does not wait for complete records, since garbage would never form one.
func (c *TLSConn) readHandshake(b []byte) (n int, err error) {
	if c.left > 0 {
		n, err = c.handshakeSocket.Read(b[:min(len(b), c.left)])
		c.left -= n
		return n, err
	}
	n, err = c.handshakeSocket.Read(b[:min(len(b), recordHeader-int(c.have))])
	c.have += uint8(copy(c.header[c.have:], b[:n]))
	if c.have == recordHeader {
		c.have, c.left = 0, int(binary.BigEndian.Uint16(c.header[3:]))
	}
	return n, err
}

// tlsSocket is the net.Conn through which crypto/tls uses a TLSConn.
type tlsSocket TLSConn

// Read implements net.Conn.
func (s *tlsSocket) Read(b []byte) (int, error) {
	c := (*TLSConn)(s)
	if c.host == nil {
		return c.readHandshake(b)
	}
	return c.readRecord(b)
}

// Write implements net.Conn. It accepts all of b unless the socket is broken.
func (s *tlsSocket) Write(b []byte) (int, error) {
	c := (*TLSConn)(s)
	t := c.host
	if t == nil {
		return c.handshakeSocket.Write(b)
	}
	if c.framing.AddSealed(len(b)); t.gather {
		t.seal = append(t.seal, b...)
	} else {
		t.send(c, b)
	}
	if c.ending == endBroken {
		return 0, errSocket
	}
	return len(b), nil
}

// Close implements net.Conn. It is never called, because the Core closes the sockets.
func (s *tlsSocket) Close() error { return nil }

// LocalAddr implements net.Conn.
func (s *tlsSocket) LocalAddr() net.Addr { return nil }

// RemoteAddr implements net.Conn.
func (s *tlsSocket) RemoteAddr() net.Addr { return nil }

// SetDeadline implements net.Conn. It does nothing; the handshake's deadline is set on the real socket.
func (s *tlsSocket) SetDeadline(time.Time) error { return nil }

// SetReadDeadline implements net.Conn.
func (s *tlsSocket) SetReadDeadline(time.Time) error { return nil }

// SetWriteDeadline implements net.Conn.
func (s *tlsSocket) SetWriteDeadline(time.Time) error { return nil }

// wouldBlockError reports to crypto/tls that the socket has no input yet. Since the error is temporary, crypto/tls
// continues normally on the next call.
type wouldBlockError struct{}

func (wouldBlockError) Error() string   { return "netio: read would block" }
func (wouldBlockError) Timeout() bool   { return true }
func (wouldBlockError) Temporary() bool { return true }

// cursor is a position in a list of byte slices.
type cursor struct {
	v  [][]byte
	at int // in v[0]
}

// end reports whether nothing is left.
func (c *cursor) end() bool {
	c.skip(0)
	return len(c.v) == 0
}

// first returns the rest of the current piece. end must have returned false.
func (c *cursor) first() []byte { return c.v[0][c.at:] }

// last reports whether only empty pieces follow the current one.
func (c *cursor) last() bool {
	for _, p := range c.v[1:] {
		if len(p) > 0 {
			return false
		}
	}
	return true
}

// len is the number of bytes that are left, or limit if there are more.
func (c *cursor) len(limit int) int {
	n := -c.at
	for _, p := range c.v {
		if n += len(p); n >= limit {
			return limit
		}
	}
	return n
}

// skip advances by n bytes, and past any empty pieces.
func (c *cursor) skip(n int) {
	c.at += n
	for len(c.v) > 0 && c.at >= len(c.v[0]) {
		c.at -= len(c.v[0])
		c.v = c.v[1:]
	}
}

// join copies as many of the next bytes as fit into dst, without advancing.
func (c *cursor) join(dst []byte) []byte {
	n := copy(dst, c.v[0][c.at:])
	for _, p := range c.v[1:] {
		n += copy(dst[n:], p)
	}
	return dst[:n]
}
