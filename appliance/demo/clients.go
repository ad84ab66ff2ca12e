package demo

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/pandabeardb/panda/wire/mysql/client"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

const (
	replyTimeout = 30 * time.Second
	utf8mb4      = 45
)

// A conn is a client's connection in any of the protocols.
type conn struct {
	net.Conn
	lines *bufio.Reader
	sql   *client.Conn
	stop  func() bool
}

// dial connects to a node. The connection is closed when ctx ends.
func dial(ctx context.Context, n *node, protocol string) (*conn, error) {
	socket, err := new(net.Dialer).DialContext(ctx, "tcp", n.addresses[protocol])
	if err != nil {
		return nil, err
	}
	c := &conn{Conn: socket, lines: bufio.NewReader(socket), stop: context.AfterFunc(ctx, func() { socket.Close() })}
	if protocol == "mysql" {
		if c.sql, err = client.Login(socket, "root", "", "", utf8mb4, replyTimeout); err != nil {
			c.close()
			return nil, err
		}
	}
	return c, nil
}

func (c *conn) close() {
	c.stop()
	c.Close()
}

func (c *conn) send(request []byte) error {
	err := c.SetDeadline(time.Now().Add(replyTimeout))
	if err == nil {
		_, err = c.Write(request)
	}
	return err
}

// redis runs a command and returns its error.
func (c *conn) redis(args ...any) error {
	texts := make([]string, len(args))
	for i, a := range args {
		texts[i] = fmt.Sprint(a)
	}
	err := c.send(resp.AppendRequest(nil, texts...))
	for in := []byte{}; err == nil; {
		var line []byte
		line, err = c.lines.ReadBytes('\n')
		in = append(in, line...)
		switch reply, n, wrong := resp.ParseValue(in); {
		case wrong != nil:
			return wrong
		case n > 0 && reply.Kind == '-':
			return errors.New(string(reply.Text))
		case n > 0:
			return nil
		}
	}
	return err
}

// memcache sends a get or a set, and reports whether the reply contained a value. A value must be a single line.
func (c *conn) memcache(format string, args ...any) (found bool, err error) {
	for err = c.send(fmt.Appendf(nil, format, args...)); err == nil; found = true {
		var line string
		switch line, err = c.lines.ReadString('\n'); {
		case line == "END\r\n" || line == "STORED\r\n":
			return found, nil
		case strings.Contains(line, "ERROR"):
			return false, errors.New(strings.TrimSpace(line))
		}
	}
	return false, err
}

// query runs SQL and drops its results.
func (c *conn) query(format string, args ...any) error {
	if err := c.SetDeadline(time.Now().Add(replyTimeout)); err != nil {
		return err
	}
	return c.sql.Run(fmt.Appendf(nil, format, args...), discard{})
}

type discard struct{}

func (discard) Columns([]client.Column) error { return nil }
func (discard) Row([][]byte) error            { return nil }
func (discard) End(client.Status) error       { return nil }
