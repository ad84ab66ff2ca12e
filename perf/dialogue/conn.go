package dialogue

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"time"
)

const (
	// Stall is the timeout for a reply. It allows for a machine that is busy with other work.
	Stall = 30 * time.Second
	// atOnce is the largest batch that is written before any reply is read. A batch of this size always fits into the
	// socket's buffer.
	atOnce = 16 << 10
)

// ErrFormat means that a reply violates the protocol. A closed connection does not cause this error.
var ErrFormat = errors.New("malformed reply")

// A Conn is a connection that can be redialed. The zero value is not connected.
type Conn struct {
	net.Conn
	In   *bufio.Reader
	body []byte // buffer for the value in a reply
}

// Dial connects, replacing any previous connection.
func (c *Conn) Dial(network, address string) (err error) {
	c.Hang()
	if c.Conn, err = net.DialTimeout(network, address, Stall); err != nil {
		return err
	}
	c.In = bufio.NewReaderSize(c.Conn, 64<<10)
	return nil
}

// Hang closes the connection, if there is one.
func (c *Conn) Hang() {
	if c.Conn != nil {
		c.Conn.Close()
	}
}

// Speak sends requests, and calls the `hear` callback to read their replies. A large batch is written concurrently,
// because the server may stop reading until its replies are read.
func (c *Conn) Speak(requests []byte, hear func() error) error {
	if err := c.SetDeadline(time.Now().Add(Stall)); err != nil {
		return err
	}
	written := make(chan error, 1)
	write := func() {
		_, err := c.Write(requests)
		written <- err
	}
	if len(requests) < atOnce {
		write()
	} else {
		go write()
	}
	if err := hear(); err != nil {
		c.Close() // ends the writer, too
		<-written
		return err
	}
	return <-written
}

// AnyLine reads a line that ends in CRLF or LF, and strips the terminator.
func (c *Conn) AnyLine() ([]byte, error) {
	b, err := c.In.ReadSlice('\n')
	if err != nil {
		return nil, fmt.Errorf("no reply: %w, after %s", err, Show(b))
	}
	return bytes.TrimSuffix(b[:len(b)-1], []byte("\r")), nil
}

// Line reads a line and strips its CRLF. The result is valid until the next read.
func (c *Conn) Line() ([]byte, error) {
	b, err := c.In.ReadSlice('\n')
	if err != nil {
		return nil, fmt.Errorf("no reply: %w, after %s", err, Show(b))
	}
	if !bytes.HasSuffix(b, []byte("\r\n")) {
		return nil, fmt.Errorf("%w: a line without a carriage return: %s", ErrFormat, Show(b))
	}
	return b[:len(b)-2], nil
}

// Data reads a value of n bytes and its terminator. n must not exceed the given maximum. The value is valid until the
// next call.
func (c *Conn) Data(n, most int) ([]byte, error) {
	if n < 0 || n > most {
		return nil, fmt.Errorf("%w: a value of %d bytes", ErrFormat, n)
	}
	if cap(c.body) < n+2 {
		c.body = make([]byte, n+2, n+n/4+2)
	}
	b := c.body[:n+2]
	if _, err := io.ReadFull(c.In, b); err != nil {
		return nil, fmt.Errorf("a value of %d bytes: %w", n, err)
	}
	if b[n] != '\r' || b[n+1] != '\n' {
		return nil, fmt.Errorf("%w: a value of %d bytes ends in %q", ErrFormat, n, b[n:])
	}
	return b[:n], nil
}
