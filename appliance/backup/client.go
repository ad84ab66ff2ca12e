package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"syscall"

	"github.com/pandabeardb/panda/cluster/route"
)

// A Dialer connects to the Service of the local node.
type Dialer func() (net.Conn, error)

// A call is one operation on one node.
type call struct {
	node route.NodeID
	conn net.Conn
	in   *frameReader
	stop func() bool
}

func (dial Dialer) call(ctx context.Context, q request) (*call, error) {
	conn, err := dial()
	if err != nil {
		return nil, err
	}
	c := &call{node: q.Node, conn: conn, in: newFrameReader(conn), stop: context.AfterFunc(ctx, func() { conn.Close() })}
	q.Version = protocolVersion
	if err := writeMessage(conn, q); err != nil {
		defer c.close()
		return nil, c.writeError(err)
	}
	return c, nil
}

func (c *call) close() {
	c.stop()
	c.conn.Close()
}

// wrap adds the node's name to a connection error.
func (c *call) wrap(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE) {
		err = errors.New("the node ended the connection; it may have stopped")
	}
	if err == nil || c.node == 0 {
		return err
	}
	return fmt.Errorf("node %d: %w", c.node, err)
}

// writeError returns the reason that the node gave for ending the connection, or else err.
func (c *call) writeError(err error) error {
	if _, _, nodeErr := c.in.next(); nodeErr != nil {
		err = nodeErr
	}
	return c.wrap(err)
}

func (dial Dialer) describe(ctx context.Context, node route.NodeID) (*description, error) {
	c, err := dial.call(ctx, request{Op: opDescribe, Node: node})
	if err != nil {
		return nil, err
	}
	defer c.close()
	var d description
	return &d, c.wrap(c.in.readMessage(&d))
}

// inParallel calls `do` concurrently for each element. On the first error it calls `abort`, and returns that error.
func inParallel[T any](list []T, abort func(), do func(T) error) (err error) {
	var running sync.WaitGroup
	var first sync.Once
	for _, element := range list {
		running.Go(func() {
			if failure := do(element); failure != nil {
				first.Do(func() {
					err = failure
					abort()
				})
			}
		})
	}
	running.Wait()
	return err
}
