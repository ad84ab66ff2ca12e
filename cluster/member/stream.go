package member

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
)

const switching = "HTTP/1.1 101 Switching Protocols\r\n\r\n"

var errNoStream = errors.New("the node refuses the connection; it may run an older version")

// hijack turns a request's connection into a plain stream. It returns nil if that fails.
func hijack(w http.ResponseWriter) net.Conn {
	conn, buffered, err := http.NewResponseController(w).Hijack()
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return nil
	}
	conn.SetDeadline(time.Time{})
	if _, err := io.WriteString(conn, switching); err != nil || buffered.Reader.Buffered() > 0 {
		conn.Close() // protocol error: a node must not send data before it has the reply
		return nil
	}
	return conn
}

// dialStream opens a stream to a path of a control port. The other node accepts it with hijack.
func (c *control) dialStream(ctx context.Context, address, path string) (net.Conn, error) {
	conn, err := c.node.dial(ctx, address)
	if err != nil {
		return nil, err
	}
	if deadline, ok := ctx.Deadline(); ok {
		conn.SetDeadline(deadline)
	}
	var head bytes.Buffer
	header := http.Header{"Host": {"panda"}, "Content-Length": {"0"}}
	c.sign(header)
	head.WriteString("POST " + path + " HTTP/1.1\r\n")
	_ = header.Write(&head) // writing to memory cannot fail
	head.WriteString("\r\n")
	_, err = conn.Write(head.Bytes())
	answer := make([]byte, len(switching))
	if err == nil {
		_, err = io.ReadFull(conn, answer)
	}
	if err == nil && string(answer) != switching {
		err = errNoStream
	}
	if err != nil {
		conn.Close()
		return nil, err
	}
	return conn, conn.SetDeadline(time.Time{})
}

// serveBackup hands the connection to Config.Backup.
func (c *control) serveBackup(w http.ResponseWriter, _ *http.Request) {
	if conn := hijack(w); conn != nil {
		defer conn.Close()
		if serve := c.node.config.Backup; serve != nil {
			serve(conn)
		}
	}
}

// DialBackup connects to the Config.Backup of another member.
func (n *Node) DialBackup(ctx context.Context, id route.NodeID) (net.Conn, error) {
	m := n.State().Member(id)
	if m == nil {
		return nil, fmt.Errorf("node %d is not a member", id)
	}
	ctx, cancel := context.WithTimeout(ctx, answerMax)
	defer cancel()
	return n.control.dialStream(ctx, controlAddress(m.Address), "/backup")
}
