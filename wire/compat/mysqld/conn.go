package mysqld

import (
	"bytes"
	"net"
	"time"

	"github.com/pandabeardb/panda/wire/mysql/client"
)

// An Error is an error packet from the server.
type Error = client.Error

// A Conn is a client connection with conveniences for tests.
type Conn struct {
	*client.Conn
	socket net.Conn
}

// Dial connects to a Unix socket as a user without a password. The character set is utf8.
func Dial(socket, user string) (*Conn, error) { return dial("unix", socket, user, "") }

// DialWithPassword is like Dial, for a user who has a password.
func DialWithPassword(socket, user, password string) (*Conn, error) {
	return dial("unix", socket, user, password)
}

// DialTCP is Dial for a host and port.
func DialTCP(address, user string) (*Conn, error) { return dial("tcp", address, user, "") }

func dial(network, address, user, password string) (*Conn, error) {
	conn, err := net.DialTimeout(network, address, startMax)
	if err != nil {
		return nil, err
	}
	const utf8General = 33
	c, err := client.Login(conn, user, password, "", utf8General, startMax)
	if err != nil {
		return nil, err
	}
	return &Conn{c, conn}, nil
}

// Within sets a deadline for all further use of the connection.
func (c *Conn) Within(limit time.Duration) { c.socket.SetDeadline(time.Now().Add(limit)) }

// Close closes the socket without COM_QUIT, so it may interrupt a statement of another goroutine.
func (c *Conn) Close() error { return c.socket.Close() }

// An Answer holds the columns and status of a statement's first result, the rows of all its results (CALL has several),
// and the warning count of its last result.
type Answer struct {
	client.Status
	Columns []client.Column
	Rows    [][][]byte
}

// A collector is the client.Output that fills an Answer.
type collector struct {
	answer Answer
	row    func([][]byte) error // may be nil
	ended  bool                 // the first result is complete
	err    error                // the error from the row callback; the remaining rows are discarded
}

func (c *collector) Columns(columns []client.Column) error {
	if !c.ended {
		c.answer.Columns = columns
	}
	return nil
}

func (c *collector) Row(values [][]byte) error {
	if c.row != nil && c.err == nil {
		c.err = c.row(values)
	}
	return nil
}

func (c *collector) End(status client.Status) error {
	if !c.ended {
		c.answer.Status = status
	}
	c.answer.Warnings, c.ended = status.Warnings, true
	return nil
}

// Each runs one or more statements and passes each row of their results to the callback, which may be nil. The values
// are valid until the callback returns.
func (c *Conn) Each(statements string, row func(values [][]byte) error) error {
	out := &collector{row: row}
	if err := c.Run([]byte(statements), out); err != nil {
		return err
	}
	return out.err
}

// Ask runs a statement and returns its answer. After an error, the answer holds the data received before the error.
func (c *Conn) Ask(statement string) (*Answer, error) {
	out := new(collector)
	out.row = func(values [][]byte) error {
		row := make([][]byte, len(values))
		for i, value := range values {
			row[i] = bytes.Clone(value)
		}
		out.answer.Rows = append(out.answer.Rows, row)
		return nil
	}
	err := c.Run([]byte(statement), out)
	return &out.answer, err
}

// Rows runs a statement and returns all its rows.
func (c *Conn) Rows(statement string) ([][][]byte, error) {
	answer, err := c.Ask(statement)
	return answer.Rows, err
}
