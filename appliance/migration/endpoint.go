package migration

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/pandabeardb/panda/wire/redis/resp"
)

// Endpoint is a server that speaks Redis's protocol.
type Endpoint struct {
	Network, Address string
	User, Password   string
	TLS              bool
	Quiet            time.Duration // the read timeout after which the connection counts as broken; 0: none

	Encryption    func() (*tls.Config, error) // the TLS settings; nil: the system's CAs, and no client certificate
	LocalIP       net.IP                      // to connect from; nil: any
	AnnouncedIP   string                      // the address that this replica announces to its master; "": its source address
	AnnouncedPort int                         // the port that this replica announces; 0: the port that it serves

	clientName string // in CLIENT LIST
}

// ParseEndpoint reads a URL.
func ParseEndpoint(text string) (e Endpoint, err error) {
	u, err := url.Parse(text)
	if err != nil || strings.Trim(u.Query().Get("db"), "0") != "" { // each database keeps its number
		return e, ErrAddress
	}
	e.User = u.User.Username()
	e.Password, _ = u.User.Password()
	if e.Password == "" { // redis://password@host, a form that some users write
		e.User, e.Password = "", e.User
	}
	switch u.Scheme {
	case "redis", "rediss":
		port := u.Port()
		if port == "" {
			port = "6379"
		}
		e.Network, e.Address, e.TLS = "tcp", net.JoinHostPort(u.Hostname(), port), u.Scheme == "rediss"
		if u.Hostname() == "" || strings.Trim(u.Path, "/0") != "" {
			return e, ErrAddress
		}
	case "redis+unix", "unix":
		e.Network, e.Address = "unix", u.Path
	default:
		return e, ErrAddress
	}
	return e, nil
}

// IsURL reports whether text is meant as a Redis URL.
func IsURL(text string) bool {
	return strings.HasPrefix(text, "redis://") || strings.HasPrefix(text, "rediss://") || strings.HasPrefix(text, "redis+unix://")
}

const (
	dialTimeout  = 10 * time.Second
	replyTimeout = 30 * time.Second
)

// pinged is a connection with a read timeout, for a peer that sends pings while it is alive.
type pinged struct {
	net.Conn
	quiet time.Duration
}

func (p *pinged) Read(b []byte) (int, error) {
	if err := p.SetReadDeadline(time.Now().Add(p.quiet)); err != nil {
		return 0, err
	}
	return p.Conn.Read(b)
}

// link is a connection for synchronous requests and replies.
type link struct {
	net.Conn
	in       *bufio.Reader
	unparsed []byte // input that the method `value` has not parsed yet
}

// errRefused means that the server has replied with an error.
var errRefused = errors.New("refused")

// errLogin means that the password is wrong. It has no text, because the server's reply explains it.
var errLogin = errors.New("")

// dial connects and logs in.
func (e *Endpoint) dial() (*link, error) { return e.dialContext(context.Background()) }

// dialContext is like dial, but gives up when ctx ends.
func (e *Endpoint) dialContext(ctx context.Context) (*link, error) {
	d := &net.Dialer{Timeout: dialTimeout}
	var conn net.Conn
	var err error
	if e.LocalIP != nil {
		d.LocalAddr = &net.TCPAddr{IP: e.LocalIP}
	}
	if e.TLS {
		var settings *tls.Config
		if e.Encryption != nil {
			if settings, err = e.Encryption(); err != nil {
				return nil, err
			}
		}
		conn, err = (&tls.Dialer{NetDialer: d, Config: settings}).DialContext(ctx, e.Network, e.Address)
	} else {
		conn, err = d.DialContext(ctx, e.Network, e.Address)
	}
	if err != nil {
		return nil, err
	}
	if e.Quiet > 0 {
		conn = &pinged{conn, e.Quiet}
	}
	l := &link{Conn: conn, in: bufio.NewReaderSize(conn, 64<<10)}
	defer l.closeWhenDone(ctx)()
	if e.Password != "" {
		words := []string{"AUTH", e.User, e.Password}
		if e.User == "" {
			words = []string{"AUTH", e.Password}
		}
		if _, err := l.ask(words...); err != nil {
			conn.Close()
			return nil, fmt.Errorf("%w%w", errLogin, err)
		}
	}
	if e.clientName != "" {
		if _, err := l.ask("CLIENT", "SETNAME", e.clientName); err != nil && !errors.Is(err, errRefused) {
			conn.Close()
			return nil, err
		}
	}
	return l, nil
}

// closeWhenDone closes the link when ctx ends, unless `stop` is called first.
func (l *link) closeWhenDone(ctx context.Context) (stop func() bool) {
	return context.AfterFunc(ctx, func() { l.Close() })
}

// ask sends a request whose reply is a line or a bulk string.
func (l *link) ask(words ...string) (reply string, err error) {
	if err := l.SetDeadline(time.Now().Add(replyTimeout)); err != nil {
		return "", err
	}
	defer l.SetDeadline(time.Time{})
	if _, err := l.Write(resp.AppendRequest(nil, words...)); err != nil {
		return "", err
	}
	line, err := l.line()
	switch {
	case err != nil:
		return "", err
	case line[0] == '-':
		return "", fmt.Errorf("%s: %w: %s", words[0], errRefused, line[1:])
	case line[0] != '$':
		return line[1:], nil
	}
	size, ok := resp.ParseInt([]byte(line[1:]))
	if !ok || size < 0 || size > 1<<20 {
		return "", fmt.Errorf("%s: %w: %.100q", words[0], errRefused, line)
	}
	b := make([]byte, size+2)
	for n := 0; n < len(b); {
		m, err := l.in.Read(b[n:])
		if n += m; err != nil {
			return "", err
		}
	}
	return string(b[:size]), nil
}

// askValue is like `ask`, but accepts a reply of any kind. The reply is valid until the next call.
func (l *link) askValue(words ...string) (v resp.Value, err error) {
	if err := l.SetDeadline(time.Now().Add(replyTimeout)); err != nil {
		return v, err
	}
	defer l.SetDeadline(time.Time{})
	if _, err := l.Write(resp.AppendRequest(nil, words...)); err != nil {
		return v, err
	}
	if v, err = l.value(); err == nil && v.Kind == '-' {
		err = fmt.Errorf("%s: %w: %s", words[0], errRefused, v.Text)
	}
	return v, err
}

// value reads a reply of any kind. It is valid until the next call.
func (l *link) value() (resp.Value, error) {
	for {
		v, n, err := resp.ParseValue(l.unparsed)
		if n > 0 || err != nil {
			l.unparsed = l.unparsed[n:]
			return v, err
		}
		b := slices.Grow(l.unparsed, 32<<10)
		n, err = l.in.Read(b[len(b):cap(b)])
		if l.unparsed = b[:len(b)+n]; err != nil {
			return v, err
		}
	}
}

// line reads the next non-empty line. A source sends empty lines while it writes its dump.
func (l *link) line() (string, error) {
	for {
		b, err := l.in.ReadSlice('\n')
		if err != nil {
			return "", err
		}
		if text := strings.TrimRight(string(b), "\r\n"); text != "" {
			return text, nil
		}
	}
}
