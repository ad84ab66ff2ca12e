package admin

import (
	"bufio"
	"crypto/tls"
	"net"
	"sync"
)

// tlsHandshake is the first byte of a TLS connection. No HTTP request begins with it.
const tlsHandshake = 22

// eitherListener serves HTTP and HTTPS on one port, so that scrapers and panda's own commands need no certificate.
type eitherListener struct {
	net.Listener
	settings *tls.Config
}

func (l eitherListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &eitherConn{Conn: c, stream: sync.OnceValue(func() net.Conn {
		plain := peekedConn{c, bufio.NewReaderSize(c, 16)}
		if first, err := plain.reader.Peek(1); err == nil && first[0] == tlsHandshake {
			return tls.Server(plain, l.settings)
		}
		return plain
	})}, nil
}

// An eitherConn detects TLS or plain HTTP on its first read, so net/http's header timeout also covers the detection.
type eitherConn struct {
	net.Conn
	stream func() net.Conn
}

func (c *eitherConn) Read(p []byte) (int, error)  { return c.stream().Read(p) }
func (c *eitherConn) Write(p []byte) (int, error) { return c.stream().Write(p) }

type peekedConn struct {
	net.Conn
	reader *bufio.Reader
}

func (c peekedConn) Read(p []byte) (int, error) { return c.reader.Read(p) }
