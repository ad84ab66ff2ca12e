package valkey

import (
	"bufio"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/perf/peer"
	"github.com/pandabeardb/panda/wire/redis/redistest"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// startPair starts Valkey and panda. panda runs two event loops.
func startPair(t *testing.T, memoryMB int, options ...string) (pair [2]*peer.Server) {
	for i, spec := range []peer.Spec{
		{Kind: peer.Panda, Binary: testenv.Binary(t), RESP: true, Threads: 2},
		{Kind: peer.Redis, Binary: redistest.PeerFile(t, redistest.Valkey, "bin/valkey-server")},
	} {
		spec.MemoryMB, spec.Extra, spec.StartLimit = memoryMB, append([]string{"--dir", t.TempDir()}, options...), time.Minute
		s, err := peer.Start(spec)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(s.Kill)
		pair[i] = s
	}
	return pair
}

// client reads replies without keeping them. After its first error it does nothing.
type client struct {
	conn net.Conn
	in   *bufio.Reader
	out  resp.Writer
	err  error
}

func dial(t *testing.T, s *peer.Server) *client {
	conn, err := net.Dial(s.Network, s.Address)
	if err != nil {
		t.Fatal(err)
	}
	c := &client{conn: conn, in: bufio.NewReaderSize(conn, 256<<10)}
	t.Cleanup(func() {
		if conn.Close(); c.err != nil {
			t.Errorf("%s: %v", s.Spec.Kind, c.err)
		}
	})
	return c
}

func (c *client) add(args ...string) { c.out.Buf = resp.AppendRequest(c.out.Buf, args...) }

func (c *client) flush() {
	if c.err == nil {
		c.err = c.conn.SetDeadline(time.Now().Add(time.Minute))
	}
	if c.err == nil {
		_, c.err = c.conn.Write(c.out.Buf)
	}
	c.out.Buf = c.out.Buf[:0]
}

// next reads a line and, for a bulk reply, the string that follows it. The result is valid until the next call, and is
// nil for a missing value.
func (c *client) next() []byte {
	var line []byte
	if c.err == nil {
		line, c.err = c.in.ReadSlice('\n')
	}
	switch {
	case c.err != nil:
		return nil
	case line[0] == '-':
		c.err = fmt.Errorf("%q", line)
	case line[0] == '$':
		size, _ := resp.ParseInt(line[1 : len(line)-2])
		if size < 0 {
			return nil
		}
		if line, c.err = c.in.Peek(int(size) + 2); c.err != nil {
			return nil
		}
		_, c.err = c.in.Discard(len(line))
	}
	return line[:len(line)-2]
}

func (c *client) call(args ...string) string {
	c.add(args...)
	c.flush()
	return string(c.next())
}

// procBytes reads a line "NAME: 123 kB" from a file in /proc/PID. It returns 0 for a process that has ended.
func procBytes(pid int, file, name string) int64 {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, file))
	_, rest, _ := strings.Cut(string(text), "\n"+name+":")
	digits, _, _ := strings.Cut(strings.TrimSpace(rest), " ")
	kilobytes, _ := strconv.ParseInt(digits, 10, 64)
	return kilobytes << 10
}
