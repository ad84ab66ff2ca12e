package redistest

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/wire/redis/resp"
)

// An Original is a redis-server process that listens on a unix socket.
type Original struct {
	t      testing.TB
	socket string
}

// Start starts redis-server 7.0 with additional arguments, and stops it when the test ends. It skips the test if that
// version is not installed.
func Start(t testing.TB, args ...string) *Original {
	t.Helper()
	program, err := exec.LookPath("redis-server")
	if err != nil {
		t.Skip("redis-server is not installed")
	}
	out, err := exec.Command(program, "--version").Output()
	if err != nil || !strings.Contains(string(out), "v=7.0.") {
		t.Skipf("redis-server is not 7.0 but %s", out)
	}
	return start(t, program, args)
}

// The later versions that wire/compat/redis-later-peers.sh installs.
const (
	Redis72 = "redis-7.2"
	Redis8  = "redis-8.8"
	Valkey  = "valkey-9.1"
)

// PeerFile returns the path of a file of a later version. The test is skipped if that version is not installed.
func PeerFile(t testing.TB, peer, name string) string {
	t.Helper()
	dir, err := os.Getwd()
	for ; err == nil && dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		home := filepath.Join(dir, ".cache", "peers", peer)
		if _, err := os.Stat(filepath.Join(home, "complete")); err == nil {
			return filepath.Join(home, name)
		}
	}
	t.Skipf("%s is not installed: see wire/compat/redis-later-peers.sh", peer)
	return ""
}

// StartLater is Start for a later version.
func StartLater(t testing.TB, peer string, args ...string) *Original {
	t.Helper()
	product, _, _ := strings.Cut(peer, "-")
	return start(t, PeerFile(t, peer, "bin/"+product+"-server"), args)
}

func start(t testing.TB, program string, args []string) *Original {
	t.Helper()
	dir, err := os.MkdirTemp("", "redis") // a socket's path must be short
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	o := &Original{t, filepath.Join(dir, "s")}
	server := exec.Command(program, append([]string{"--port", "0", "--unixsocket", o.socket, "--save", "", "--dir", dir}, args...)...)
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		server.Process.Kill()
		server.Wait()
	})
	return o
}

// Socket returns the path of the server's socket.
func (o *Original) Socket() string { return o.socket }

// Dial connects a client.
func (o *Original) Dial() *Client {
	o.t.Helper()
	for deadline := time.Now().Add(10 * time.Second); ; {
		conn, err := net.Dial("unix", o.socket)
		if err == nil {
			o.t.Cleanup(func() { conn.Close() })
			return &Client{t: o.t, conn: conn}
		}
		if time.Now().After(deadline) {
			o.t.Fatal(err)
		}
	}
}

// Connect connects a client to the server at address.
func Connect(t testing.TB, network, address string) *Client {
	t.Helper()
	conn, err := net.Dial(network, address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return &Client{t: t, conn: conn}
}

// Client is a connection to a server that speaks Redis's protocol.
type Client struct {
	t    testing.TB
	conn net.Conn
	in   []byte
}

// replyMax limits the wait for a reply. It allows for a race build on a busy machine.
const replyMax = time.Minute

// Send writes a request.
func (c *Client) Send(args ...string) {
	c.t.Helper()
	if _, err := c.conn.Write(resp.AppendRequest(nil, args...)); err != nil {
		c.t.Fatal(err)
	}
}

// Call sends a request and returns the bytes of its reply.
func (c *Client) Call(args ...string) []byte {
	c.t.Helper()
	c.Send(args...)
	reply := c.Reply(replyMax)
	if reply == nil {
		c.t.Fatalf("%q: no reply", args)
	}
	return reply
}

// Pipeline sends requests in one write and returns the bytes of their replies.
func (c *Client) Pipeline(requests ...[]string) (replies [][]byte) {
	c.t.Helper()
	var out []byte
	for _, args := range requests {
		out = append(out, resp.AppendRequest(nil, args...)...)
	}
	if _, err := c.conn.Write(out); err != nil {
		c.t.Fatal(err)
	}
	for i, args := range requests {
		reply := c.Reply(replyMax)
		if reply == nil {
			var before strings.Builder // an earlier request may be the one without a reply
			for j := max(0, i-60); j < i; j++ {
				fmt.Fprintf(&before, "\n%.40q: %.100q", requests[j], replies[j])
			}
			c.t.Fatalf("%q: no complete reply in %.100q, after%s", args, c.in, &before)
		}
		replies = append(replies, reply)
	}
	return replies
}

// Value is like Call, but parses the reply.
func (c *Client) Value(args ...string) resp.Value {
	c.t.Helper()
	v, _, _ := resp.ParseValue(c.Call(args...))
	return v
}

// Reply returns the bytes of the next reply. It returns nil on a timeout or if the connection is closed.
func (c *Client) Reply(wait time.Duration) []byte {
	c.t.Helper()
	if err := c.conn.SetReadDeadline(time.Now().Add(wait)); err != nil {
		c.t.Fatal(err)
	}
	for {
		_, n, err := resp.ParseValue(c.in)
		if err != nil {
			c.t.Fatalf("%q: %v", c.in, err)
		}
		if n > 0 {
			reply := bytes.Clone(c.in[:n])
			c.in = c.in[n:]
			return reply
		}
		c.in = slices.Grow(c.in, 64<<10)
		n, err = c.conn.Read(c.in[len(c.in):cap(c.in)])
		c.in = c.in[:len(c.in)+n]
		if n == 0 && err != nil {
			if !errors.Is(err, os.ErrDeadlineExceeded) {
				c.in = nil
			}
			return nil
		}
	}
}
