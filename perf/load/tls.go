package load

import (
	"crypto/tls"
	"net"
	"time"
)

// secure is the TLS state of a connection. The handshake uses the socket directly. After that, TLS records pass through
// memory buffers, and the worker moves them to and from the socket.
type secure struct {
	conn   *tls.Conn
	socket net.Conn // used for the handshake; nil afterwards
	in     []byte   // received ciphertext
	read   int      // number of consumed bytes of secure.in
	out    []byte   // ciphertext to be written
	sent   int      // number of written bytes of secure.out
}

// handshake starts TLS on a connected socket, and logs in.
func handshake(nc net.Conn, c *tls.Config, login func(net.Conn) error) (*secure, error) {
	s := &secure{socket: nc}
	s.conn = tls.Client(s, c)
	if err := nc.SetDeadline(time.Now().Add(StallLimit)); err != nil {
		return nil, err
	}
	err := s.conn.Handshake()
	if err == nil && login != nil {
		err = login(s.conn)
	}
	s.socket = nil
	return s, err
}

// errLater means that no data is available yet. It is temporary, so crypto/tls can continue afterwards.
type errLater struct{}

func (errLater) Error() string   { return "load: later" }
func (errLater) Timeout() bool   { return true }
func (errLater) Temporary() bool { return true }

// Read implements net.Conn.
func (s *secure) Read(p []byte) (int, error) {
	if s.socket != nil {
		return s.socket.Read(p)
	}
	if s.read == len(s.in) {
		s.in, s.read = s.in[:0], 0
		return 0, errLater{}
	}
	n := copy(p, s.in[s.read:])
	s.read += n
	return n, nil
}

// Write implements net.Conn.
func (s *secure) Write(p []byte) (int, error) {
	if s.socket != nil {
		return s.socket.Write(p)
	}
	if s.sent == len(s.out) {
		s.out, s.sent = s.out[:0], 0
	}
	s.out = append(s.out, p...)
	return len(p), nil
}

// Close and the following methods implement net.Conn. The worker owns the socket.
func (s *secure) Close() error                     { return nil }
func (s *secure) LocalAddr() net.Addr              { return nil }
func (s *secure) RemoteAddr() net.Addr             { return nil }
func (s *secure) SetDeadline(time.Time) error      { return nil }
func (s *secure) SetReadDeadline(time.Time) error  { return nil }
func (s *secure) SetWriteDeadline(time.Time) error { return nil }
