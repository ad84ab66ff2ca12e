package commands

import (
	"bufio"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/pandabeardb/panda/perf/peer"
)

// replyTimeout is long, because its only purpose is to detect a server that hangs.
const replyTimeout = time.Minute

// A client holds a server and the connections to it.
type client struct {
	*peer.Server
	conns   []*os.File
	readers []*bufio.Reader
}

func start(spec peer.Spec, connections int) (*client, error) {
	server, err := peer.Start(spec)
	if err != nil {
		return nil, err
	}
	c := &client{Server: server}
	for range connections {
		conn, err := dial(server)
		if err != nil {
			c.close()
			return nil, err
		}
		c.conns, c.readers = append(c.conns, conn), append(c.readers, bufio.NewReaderSize(conn, 64<<10))
	}
	return c, nil
}

// dial returns a blocking socket. With Go's poller, the server would have to wake the client for every reply, which
// costs the server CPU time.
func dial(server *peer.Server) (*os.File, error) {
	conn, err := net.Dial(server.Network, server.Address)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	raw, err := conn.(syscall.Conn).SyscallConn()
	if err != nil {
		return nil, err
	}
	fd := -1
	if failed := raw.Control(func(own uintptr) { fd, err = syscall.Dup(int(own)) }); failed != nil || err != nil {
		return nil, errors.Join(failed, err)
	}
	syscall.CloseOnExec(fd)
	timeout := syscall.NsecToTimeval(int64(replyTimeout))
	if err := errors.Join(syscall.SetNonblock(fd, false), syscall.SetsockoptTimeval(fd, syscall.SOL_SOCKET, syscall.SO_RCVTIMEO, &timeout)); err != nil {
		return nil, errors.Join(err, syscall.Close(fd))
	}
	return os.NewFile(uintptr(fd), server.Address), nil
}

func (c *client) close() {
	for _, conn := range c.conns {
		conn.Close()
	}
	c.Kill()
}

// A pipeline is a batch of requests that are sent together.
type pipeline struct {
	bytes []byte
	count int
}

// exchange sends a pipeline on the first connection, and reads its replies.
func (c *client) exchange(p pipeline) error {
	if _, err := c.conns[0].Write(p.bytes); err != nil {
		return err
	}
	return skipReplies(c.readers[0], p.count)
}

// advance moves from one wave (a pipeline per connection) to the next. On each connection it reads the replies and
// immediately sends the next pipeline, so that the server stays busy. Either wave may be empty.
func (c *client) advance(sent, next []pipeline) error {
	for i := range max(len(sent), len(next)) {
		if len(sent) > 0 {
			if err := skipReplies(c.readers[i], sent[i].count); err != nil {
				return err
			}
		}
		if len(next) > 0 {
			if _, err := c.conns[i].Write(next[i].bytes); err != nil {
				return err
			}
		}
	}
	return nil
}

// skipReplies reads n RESP2 replies, and fails at an error reply.
func skipReplies(r *bufio.Reader, n int) error {
	for ; n > 0; n-- {
		line, err := r.ReadSlice('\n')
		if err != nil {
			return err
		}
		switch line[0] {
		case '-':
			return fmt.Errorf("the server replied %q", line)
		case '*', '$':
			size, err := strconv.Atoi(string(line[1 : len(line)-2]))
			if err == nil && size >= 0 && line[0] == '$' {
				_, err = r.Discard(size + 2)
			} else {
				n += max(size, 0)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// fill runs a request for every member of every key.
func (c *client) fill(request string, keys, members int) error {
	const batch = 1000
	t, p := newTemplate(request), pipeline{}
	for i := range keys * members {
		if t.expand(&p, i%keys, i/keys); p.count >= batch || i == keys*members-1 {
			if err := c.exchange(p); err != nil {
				return fmt.Errorf("%s: %w", request, err)
			}
			p = pipeline{bytes: p.bytes[:0]}
		}
	}
	return nil
}

// A template holds a workload's requests. See type family for the placeholders.
type template struct {
	requests [][]string
	random   *rand.Rand
	word     []byte
}

func newTemplate(workload string) *template {
	t := &template{random: rand.New(rand.NewPCG(1, 2))}
	for request := range strings.SplitSeq(strings.ReplaceAll(workload, "%x", "13.%r 52.%r"), " ; ") {
		t.requests = append(t.requests, strings.Fields(request))
	}
	return t
}

// expand appends the requests for one key and member.
func (t *template) expand(p *pipeline, key, member int) {
	for _, words := range t.requests {
		p.bytes = appendHeader(p.bytes, '*', len(words))
		for _, w := range words {
			t.word = t.appendWord(t.word[:0], w, key, member)
			p.bytes = append(append(appendHeader(p.bytes, '$', len(t.word)), t.word...), '\r', '\n')
		}
		p.count++
	}
}

func appendHeader(b []byte, kind byte, n int) []byte {
	return append(strconv.AppendInt(append(b, kind), int64(n), 10), '\r', '\n')
}

var value100 = strings.Repeat("0123456789", 10)

func (t *template) appendWord(b []byte, word string, key, member int) []byte {
	for i := 0; i < len(word); i++ {
		switch word[i:min(i+2, len(word))] {
		case "%k":
			b = appendPadded(b, key)
		case "%m":
			b = appendPadded(b, member)
		case "%n":
			b = strconv.AppendInt(b, int64(member), 10)
		case "%r":
			b = strconv.AppendInt(b, t.random.Int64N(1_000_000), 10)
		case "%v":
			b = append(b, value100...)
		case "%b":
			for range 128 << 10 {
				b = append(b, byte(t.random.Uint32()))
			}
		default:
			if b = append(b, word[i]); word[i] == '~' {
				b[len(b)-1] = ' '
			}
			continue
		}
		i++
	}
	return b
}

func appendPadded(b []byte, n int) []byte {
	b = append(b, "000000000000"...)
	for i := len(b) - 1; n > 0; i, n = i-1, n/10 {
		b[i] = byte('0' + n%10)
	}
	return b
}
