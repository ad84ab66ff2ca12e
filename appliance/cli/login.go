package cli

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/pandabeardb/panda/appliance/credentials"
)

// loginLimit is how long a server may take to answer a login.
const loginLimit = 10 * time.Second

// A login is the user and password that a command sends to a server. They come from a file in the server's own format,
// because an option would be visible in the process list.
type login struct {
	file           string
	user, password string
}

// flag adds the option that names the file.
func (l *login) flag(c *cobra.Command, name, help string) {
	c.Flags().StringVar(&l.file, name, "", help+", with the first user:password line of this file")
	if err := c.MarkFlagFilename(name); err != nil {
		panic("BUG: cli: " + err.Error())
	}
}

// read reads the file, if one is named.
func (l *login) read() (err error) {
	if l.file != "" {
		l.user, l.password, err = credentials.ReadLogin(l.file)
	}
	return err
}

// connect dials and logs in.
func (l *login) connect(ctx context.Context, network, address string) (net.Conn, error) {
	c, err := new(net.Dialer).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	if err := l.text(c); err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

// The method `text` logs in with memcached's text protocol (-Y), in which the first set command is the login. It sends
// no credentials to a server that does not require them, because that server would store them as an item.
func (l *login) text(c net.Conn) error {
	if l.file == "" {
		return nil
	}
	said, err := ask(c, "version\r\n")
	if err != nil || !strings.HasPrefix(said, "CLIENT_ERROR unauthenticated") {
		return err
	}
	who := l.user + " " + l.password
	said, err = ask(c, fmt.Sprintf("set auth 0 0 %d\r\n%s\r\n", len(who), who))
	if err != nil || said == "STORED" {
		return err
	}
	return l.refused(said)
}

func (l *login) refused(said string) error {
	return fmt.Errorf("%s: the server rejected the login of user %q: %s", l.file, l.user, said)
}

// hangUp adds a hint to a connection-reset error, because a TLS server resets the connection when it receives plain
// text. A write after the reset fails with EPIPE.
func hangUp(err error, hint string) string {
	if errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE) {
		return " (" + hint + ")"
	}
	return ""
}

// ask sends text and returns the reply line, without reading beyond it.
func ask(c net.Conn, text string) (string, error) {
	if err := c.SetDeadline(time.Now().Add(loginLimit)); err != nil {
		return "", err
	}
	if _, err := io.WriteString(c, text); err != nil {
		return "", err
	}
	var line []byte
	for b := []byte{0}; ; line = append(line, b[0]) {
		if _, err := io.ReadFull(c, b); err != nil {
			return "", fmt.Errorf("login: %w", err)
		}
		if b[0] == '\n' || len(line) == 1<<10 {
			return strings.TrimSuffix(string(line), "\r"), c.SetDeadline(time.Time{})
		}
	}
}

// A binary SASL request has a header of 24 bytes, then the mechanism, then the credentials.
const (
	binaryHeader  = 24
	binaryAuth    = 0x21
	binaryUnknown = 0x81 // status: there is no such command
	mechanism     = "PLAIN"
)

// sasl logs in to the binary protocol (-S).
func (l *login) sasl(c net.Conn) error {
	if l.file == "" {
		return nil
	}
	body := mechanism + "\x00" + l.user + "\x00" + l.password
	b := make([]byte, binaryHeader, binaryHeader+len(body))
	b[0], b[1], b[3] = 0x80, binaryAuth, byte(len(mechanism))
	binary.BigEndian.PutUint32(b[8:], uint32(len(body)))
	if err := c.SetDeadline(time.Now().Add(loginLimit)); err != nil {
		return err
	}
	if _, err := c.Write(append(b, body...)); err != nil {
		return err
	}
	if _, err := io.ReadFull(c, b); err != nil {
		return fmt.Errorf("login: %w", err)
	}
	size := binary.BigEndian.Uint32(b[8:])
	if b[0] != 0x81 || size > 1<<10 {
		return errors.New("login: the server does not speak memcached's binary protocol")
	}
	said := make([]byte, size)
	if _, err := io.ReadFull(c, said); err != nil {
		return fmt.Errorf("login: %w", err)
	}
	if status := binary.BigEndian.Uint16(b[6:]); status != 0 && status != binaryUnknown {
		return l.refused(string(said))
	}
	return c.SetDeadline(time.Time{})
}
