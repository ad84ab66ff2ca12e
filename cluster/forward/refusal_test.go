package forward

import (
	"io"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/wire/memcache"
	"github.com/pandabeardb/panda/wire/memcache/binary"
)

// rest sends requests, and returns everything that arrives before the connection is closed.
func (c *client) rest(requests string) string {
	c.t.Helper()
	c.send(requests)
	b, err := io.ReadAll(c.in)
	check(c.t, err)
	return string(b)
}

// A later reply would tell the client that its quiet write has succeeded.
func TestRefusedWriteEndsTheConnection(t *testing.T) {
	const refused = "SERVER_ERROR not enough replicas\r\n"
	for name, storage := range storageKinds {
		t.Run(name, func(t *testing.T) {
			r := newRig(t, storage)
			r.nodes[3].lacksCopies.Store(true)
			for _, exptime := range []string{"1", "-1"} {
				if got := r.connect(r.nodes[1].memcache).rest("gat " + exptime + " {a} {b} {d}\r\nmn\r\nquit\r\n"); got != refused {
					t.Errorf("gat %s: %q", exptime, got)
				}
			}
			for _, entry := range []*node{r.nodes[1], r.nodes[3]} {
				for _, write := range []string{"set {a} 0 0 1 noreply\r\nx", "ms {a} 1 q\r\nx", "mg {a} T1 q", "flush_all", "flush_all noreply"} {
					if got := r.connect(entry.memcache).rest("get {c}\r\n" + write + "\r\nmn\r\nquit\r\n"); got != end+refused {
						t.Errorf("%q: %q", write, got)
					}
				}
				for _, write := range []string{packet(binary.SetQ, 1, 8, "{a}", "x"), setPacket(1, "{a}", "x"), packet(binary.Flush, 1, 0, "", "")} {
					c := r.connect(entry.memcache)
					c.send(write + packet(binary.Noop, 2, 0, "", "") + packet(binary.Quit, 3, 0, "", ""))
					if c.expectPacket(1, binary.TemporaryFailure, ""); c.rest("") != "" {
						t.Errorf("%q: replies follow the refusal", write)
					}
				}
			}
		})
	}
}

// After these lines, a server may take the data block for commands.
func TestInvalidLinesAreSplitAsOnOneNode(t *testing.T) {
	long := strings.Repeat("k", 251)
	for _, compat := range []memcache.Compat{memcache.Config{}.Compat, memcache.Compat1618} {
		r, alone := (&rig{t: t, compat: compat}).start(), (&rig{t: t, compat: compat}).start()
		for _, line := range []string{
			"set {a} 0 0 15", "set {a} x 0 15", "set {a} 0 x 15", "set {a} 0 0 15 x y", "set {a} b 0 0 15", "set {a}" + long + " 0 0 15", "set {a} 0 0 15\x00 x y",
			"cas {a} 0 0 15", "cas {a} 0 0 15 x", "cas {a} 0 0 15 1 x", "cas {a} 0 0 15 1 x y", "set {a} 0 0 2147483647", "delete {a}\x00{b}", "delete a\x00{b}",
			"ms {a} 15 !", "ms {a} 15 Z", "ms {a}" + long + " 15", "ms {a} 15" + strings.Repeat(" k", 16), "ms {a} 15" + strings.Repeat(" k", 17),
		} {
			requests := set("a", "1") + set("{a}", "1") + line + "\r\nset {c} 0 0 3 x\r\nnew\r\nget a {a} {c}\r\ndelete {c}\r\nquit\r\n"
			if got, want := r.connect(r.nodes[1].memcache).rest(requests), alone.connect(alone.nodes[1].localMemcache).rest(requests); got != want {
				t.Errorf("%v, %.60q: got %q, want %q", compat, line, got, want)
			}
		}
	}
}

func TestInvalidGatLeavesReplicasAlone(t *testing.T) {
	r := newRig(t)
	replica := r.connect(r.nodes[1].localMemcache)
	replica.expect(set("{a}", "copy"), stored)
	r.connect(r.nodes[1].memcache).expect("get {c}\r\ngat -1 {a} "+strings.Repeat("k", 251)+"\r\nmn\r\n", end+"CLIENT_ERROR bad command line format\r\nMN\r\n")
	replica.expect("get {a}\r\n", value("{a}", "copy")+end)
}

func TestMetaGetThatWritesIsNotRepeated(t *testing.T) {
	for flags, want := range map[string]string{"v": "EN\r\n", "v T-1": textUnknown, "N30 v": textUnknown} {
		r := newRig(t)
		r.breakNextLink(3)
		r.connect(r.nodes[1].memcache).expect("mg {a} "+flags+"\r\n", want)
	}
}

func TestNoreplyBeforeSpacesHidesAFailure(t *testing.T) {
	r := newRig(t)
	r.isolate(3)
	r.connect(r.nodes[1].memcache).expect("set {a} 0 0 1 noreply \r\nx\r\ndelete {a} noreply \r\nmn\r\n", "MN\r\n")
}
