package warmup

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strconv"
	"strings"
	"time"
)

const (
	connectLimit = 10 * time.Second
	stallLimit   = 60 * time.Second // the longest time without progress while a peer is expected to read or write
	dumpLimit    = 5 * time.Minute  // longer, because a crawler that finds only expired items sends nothing
	bufferBytes  = 64 << 10
)

// A peer is a connection to the source or the target.
type peer struct {
	net.Conn
	name  string // the side (source or target) and its address
	limit time.Duration
	r     *bufio.Reader
	w     *bufio.Writer
}

// connect opens a connection that ends with ctx.
func connect(ctx context.Context, dial Dial, side, address string) (*peer, error) {
	dialing, cancel := context.WithTimeout(ctx, connectLimit)
	defer cancel()
	network := "tcp"
	if strings.HasPrefix(address, "/") {
		network = "unix"
	}
	c, err := dial(dialing, network, address)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", side, err)
	}
	context.AfterFunc(ctx, func() { c.Close() })
	p := &peer{Conn: c, name: side + " " + address, limit: stallLimit}
	p.r = bufio.NewReaderSize(p, bufferBytes)
	p.w = bufio.NewWriterSize(p, bufferBytes)
	return p, nil
}

// Read reads from the connection with a timeout.
func (p *peer) Read(b []byte) (int, error) {
	p.SetReadDeadline(time.Now().Add(p.limit))
	n, err := p.Conn.Read(b)
	return n, p.failure(err)
}

// Write writes to the connection with a timeout.
func (p *peer) Write(b []byte) (int, error) {
	p.SetWriteDeadline(time.Now().Add(p.limit))
	n, err := p.Conn.Write(b)
	return n, p.failure(err)
}

func (p *peer) failure(err error) error {
	switch {
	case err == nil || err == io.EOF:
		return err
	case errors.Is(err, os.ErrDeadlineExceeded):
		err = ErrStalled
	}
	return fmt.Errorf("%s: %w", p.name, err)
}

// lost returns an error that names the side whose connection ended.
func (p *peer) lost(err error) error {
	if err == io.EOF || err == io.ErrUnexpectedEOF {
		return fmt.Errorf("%s: closed the connection", p.name)
	}
	return err
}

// line returns the next line, which is valid until the next read. A line longer than the buffer is returned in part,
// and the Parse functions reject it.
func (p *peer) line() ([]byte, error) {
	line, err := p.r.ReadSlice('\n')
	if err == bufio.ErrBufferFull {
		err = nil
	}
	return line, err
}

// reply returns the next reply, which borrows from the reader.
func (p *peer) reply() (Reply, error) {
	line, err := p.line()
	if err != nil {
		return Reply{}, p.lost(err)
	}
	r, _, err := ParseReply(line)
	if err != nil {
		return Reply{}, fmt.Errorf("%s: %w: %.80q", p.name, err, line)
	}
	return r, nil
}

// send writes text at once.
func (p *peer) send(text string) error {
	p.w.WriteString(text)
	return p.w.Flush()
}

// greet checks that the peer answers and supports meta commands. It sends `version` first, because a server that
// requires a login may silently disconnect if it gets a line as short as `mn`.
func (p *peer) greet() error {
	p.limit = connectLimit
	line, err := p.ask("version\r\n")
	if err == nil && !strings.HasPrefix(string(line), "CLIENT_ERROR") {
		line, err = p.ask(end)
	}
	if errors.Is(err, ErrStalled) {
		return fmt.Errorf("%s: %w", p.name, ErrMute)
	}
	if err != nil {
		return p.lost(err)
	}
	p.limit = stallLimit
	switch text := strings.TrimSpace(string(line)); text {
	case "MN":
		return nil
	case "ERROR":
		return fmt.Errorf("%s %w", p.name, ErrNoMeta)
	case "CLIENT_ERROR unauthenticated":
		return fmt.Errorf("%s: %w", p.name, ErrUnauthenticated)
	default:
		return fmt.Errorf("%s says %.80q", p.name, text)
	}
}

// ask sends text and returns the line that answers it.
func (p *peer) ask(text string) ([]byte, error) {
	if err := p.send(text); err != nil {
		return nil, err
	}
	return p.line()
}

// counters are some of a server's statistics. Those that it does not report are 0.
type counters struct{ items, writes, evictions, flushes, pid, uptime int64 }

func (p *peer) counters() (c counters, err error) {
	if err := p.send("stats\r\n"); err != nil {
		return c, err
	}
	byName := map[string]*int64{"curr_items": &c.items, "total_items": &c.writes, "evictions": &c.evictions, "cmd_flush": &c.flushes,
		"pid": &c.pid, "uptime": &c.uptime}
	for {
		line, err := p.line()
		if err != nil {
			return c, p.lost(err)
		}
		words := strings.Fields(string(line))
		if len(words) < 2 || words[0] != "STAT" {
			return c, nil // END, or an error: there may be no statistics
		}
		if n := byName[words[1]]; n != nil {
			*n, _ = strconv.ParseInt(words[len(words)-1], 10, 64)
		}
	}
}
