package mysql

import (
	"errors"
	"unicode/utf8"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/netio/stream"
)

// conn is a client's connection.
type conn struct {
	server *Server
	stream *stream.Conn
	in     input

	out        []byte  // packets that were not sent yet
	buffer     *[]byte // the pooled memory of the field `out`
	sequence   byte    // the next packet's number
	compressed bool
	quits      bool  // the client has sent COM_QUIT
	loginError error // why its login failed

	greeting      Greeting
	scramble      []byte
	peer          peer
	capabilities  capability
	client        *sql.Client
	account       *accounts.Login
	failedChanges int     // failed COM_CHANGE_USER commands
	session       Session // nil before login
	settings      Settings
	reply         result // of the running query or prepared statement

	statements map[uint32]*statement
	prepared   uint32 // ID of the last prepared statement
	received   uint64 // already reported to Session.Traffic
	sent       uint64
}

// Opened greets the client.
func (c *conn) Opened() error {
	open := int(c.server.open.Add(1))
	c.peer = c.server.peer(c.stream.RemoteAddr())
	greeting, err := c.server.Engine.Greet(c.peer.host, c.peer.ip, open)
	if err != nil {
		c.fail(err)
		c.finish()
		return err
	}
	c.greeting = greeting
	c.stream.LoginTimeout(greeting.Timeout)
	c.stream.ReadTimeout(greeting.Timeout)
	c.greet()
	return c.finish()
}

// Serve handles the client's login, or a command.
func (c *conn) Serve() (err error) {
	defer c.survive(&err)
	for {
		err := c.serve()
		if err != nil {
			if fatalErr := (fatal{}); errors.As(err, &fatalErr) {
				c.fail(fatalErr)
			}
		}
		if flushed := c.finish(); err == nil {
			err = flushed
		}
		if err != nil {
			return err
		}
		c.in.release()
		if !c.in.waiting() {
			return nil
		}
	}
}

// The method `survive` closes the connection after a panic. The method Closed then rolls back the transaction and
// releases the session's locks.
func (c *conn) survive(err *error) {
	if c.server.Recovered == nil {
		return
	}
	if cause := recover(); cause != nil {
		c.server.Recovered(cause)
		*err = errClosed
	}
}

func (c *conn) serve() error {
	if c.session == nil {
		err := c.login()
		c.loginError = err
		if c.session != nil { // the first command may not come for a long time
			c.stream.IdleTimeout(c.session.Settings().Wait)
		}
		return err
	}
	c.sequence, c.in.frame = 0, 0
	c.settings = c.session.Settings()
	c.stream.ReadTimeout(c.settings.Read)
	c.stream.WriteTimeout(c.settings.Write)
	packet, err := c.read(c.settings.Packet)
	if err != nil {
		return err
	}
	err = c.command(packet)
	if c.session == nil { // COM_CHANGE_USER has failed and left no session
		return err
	}
	c.session.Traffic(c.stream.Received-c.received, c.stream.Sent-c.sent)
	c.received, c.sent = c.stream.Received, c.stream.Sent
	after := c.session.Settings()
	c.stream.IdleTimeout(after.Wait)
	if after.Released && err == nil {
		return c.quit(nil)
	}
	return err
}

// Closed ends the session.
func (c *conn) Closed() {
	c.server.open.Add(-1)
	if c.server.Aborted != nil && c.scramble != nil && (c.client == nil || c.loginError != nil) {
		c.server.Aborted(c.peer.host, c.peer.ip, c.loginError)
	}
	if c.client != nil {
		c.client.Aborted = !c.quits
	}
	c.closeSession()
}

func (c *conn) closeSession() {
	for id := range c.statements {
		c.forget(id)
	}
	if c.session != nil {
		c.session.Close()
		c.session = nil
	}
}

// fail sends an error to the client.
func (c *conn) fail(err error) error {
	e := &errno.Error{}
	if !errors.As(err, &e) {
		return err
	}
	start := c.begin()
	c.out = append(c.out, 0xff, byte(e.Code), byte(e.Code>>8))
	if c.capabilities.has(capProtocol41) {
		c.out = append(append(c.out, '#'), e.State...)
	}
	c.out = c.text(c.out, e.Text)
	return c.end(start)
}

const utf8General = 33

// text appends a server message in the client's character set.
func (c *conn) text(dst []byte, text string) []byte {
	if info, _ := collation.Lookup(c.settings.Results); c.settings.Results == 0 || info.CharMin == 1 && isASCII(text) {
		return append(dst, text...)
	}
	dst, _ = values.ConvertCharset(dst, []byte(text), utf8General, c.settings.Results)
	return dst
}

func isASCII(text string) bool {
	for i := range len(text) {
		if text[i] >= utf8.RuneSelf {
			return false
		}
	}
	return true
}

// ok sends an OK packet.
func (c *conn) ok(s *results.Status) error {
	start := c.begin()
	c.out = appendLength(append(c.out, 0), s.Affected)
	c.out = appendLength(c.out, s.InsertID)
	c.out = appendWarningCount(append(c.out, byte(s.Flags), byte(s.Flags>>8)), s.Warnings)
	if s.Info != "" {
		c.out = appendText(c.out, s.Info)
	}
	return c.end(start)
}

// The method `done` sends an OK packet with only the status flags.
func (c *conn) done() error { return c.ok(&results.Status{Flags: c.session.Settings().Status}) }

// eof sends the EOF packet that follows the columns or the rows.
func (c *conn) eof(flags results.StatusFlags, warnings int) error {
	start := c.begin()
	c.out = append(appendWarningCount(append(c.out, 0xfe), warnings), byte(flags), byte(flags>>8))
	return c.end(start)
}

// appendWarningCount appends a count in 16 bits. A larger count saturates, so that it never reads as 0.
func appendWarningCount(dst []byte, n int) []byte {
	n = min(n, 1<<16-1)
	return append(dst, byte(n), byte(n>>8))
}
