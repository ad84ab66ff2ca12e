package gossip

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/pandabeardb/panda/internal/testenv"
)

// tape is a fake datagram socket. It delivers the queued datagrams once, and records those that the node sends.
type tape struct {
	net.PacketConn
	queued  [][]byte
	expired chan struct{}

	mu   sync.Mutex
	sent [][]byte
}

func newTape(queued [][]byte) *tape { return &tape{queued: queued, expired: make(chan struct{})} }

func (p *tape) ReadFrom(b []byte) (int, net.Addr, error) {
	if len(p.queued) == 0 {
		<-p.expired
		return 0, nil, os.ErrDeadlineExceeded
	}
	n := copy(b, p.queued[0])
	p.queued = p.queued[1:]
	return n, &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 9}, nil
}

func (p *tape) WriteTo(b []byte, _ net.Addr) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.sent = append(p.sent, bytes.Clone(b))
	return len(b), nil
}

func (p *tape) SetReadDeadline(t time.Time) error {
	if !t.IsZero() {
		close(p.expired)
	}
	return nil
}

// aloneConfig describes a node that knows no other node.
func aloneConfig(id int, packets net.PacketConn) Config {
	return Config{
		ID: id, Cluster: "tests", Keys: [][]byte{bytes.Repeat([]byte{1}, 32)}, Address: "127.0.0.1:8", Packets: packets,
		Dial:  func(context.Context, string) (net.Conn, error) { return nil, errors.New("connection refused") },
		Known: func() map[int]string { return nil }, OnChange: func(Peer) {}, Log: slog.New(slog.DiscardHandler),
	}
}

// withGossip runs a function while a node gossips.
func withGossip(t *testing.T, c Config, use func(*Gossip)) {
	g, err := Open(c)
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := g.Close(false); err != nil {
			t.Error(err)
		}
	}()
	use(g)
}

// recordAnnouncements returns the datagrams with which a process of node 1 announces a new, long state.
func recordAnnouncements(t *testing.T, s State) (datagrams [][]byte) {
	socket, streams := newTape(nil), make(chan net.Conn, 1)
	node, peer := aloneConfig(1, socket), aloneConfig(2, newTape(nil))
	peer.Address, peer.Streams = "127.0.0.1:9", streams
	node.Known = func() map[int]string { return map[int]string{2: peer.Address} }
	node.Dial = func(ctx context.Context, _ string) (net.Conn, error) {
		near, far := net.Pipe()
		select {
		case streams <- far:
			return near, nil
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	withGossip(t, peer, func(*Gossip) {
		withGossip(t, node, func(g *Gossip) {
			testenv.Await(t, "the join", func() bool { return g.Peers()[2].Alive })
			g.Set(s)
			testenv.Await(t, "a datagram with the state", func() bool {
				socket.mu.Lock()
				defer socket.mu.Unlock()
				// Datagrams are encrypted, so only their length shows what they contain.
				datagrams = slices.DeleteFunc(slices.Clone(socket.sent), func(d []byte) bool { return len(d) < len(s.encode()) })
				return len(datagrams) > 0
			})
		})
	})
	return datagrams
}

// Other nodes still gossip about a node's previous process while the next one starts.
func TestRestartAmidGossipAboutItself(t *testing.T) {
	stale := recordAnnouncements(t, State{Generation: 1, Host: strings.Repeat("h", 400)})
	for range testenv.Scale(500, 50_000) {
		c := aloneConfig(1, newTape(stale))
		c.State.Generation = 2
		c.OnChange = func(p Peer) {
			if p.ID == 1 && p.State != c.State {
				t.Errorf("the node took the state of generation %d as its own", p.State.Generation)
			}
		}
		withGossip(t, c, func(g *Gossip) {
			if !slices.ContainsFunc(g.list.Members(), func(n *memberlist.Node) bool { return n.Name == "1" }) {
				t.Error("the node considers itself dead")
			}
		})
		if t.Failed() {
			return
		}
	}
}

func TestSetRepeatsADroppedUpdate(t *testing.T) {
	withGossip(t, aloneConfig(1, newTape(nil)), func(g *Gossip) {
		s := State{Epoch: 7}
		g.state.Store(&s) // this is all that remains of a Set whose update memberlist has dropped
		g.Set(s)
		if got := g.Peers()[1].State; got != s {
			t.Errorf("the node gossips %+v", got)
		}
	})
}

func TestSetKeysRemovesAllOldKeys(t *testing.T) {
	key := func(b byte) []byte { return bytes.Repeat([]byte{b}, 32) }
	c := aloneConfig(1, newTape(nil))
	c.Keys = [][]byte{key(1), key(2)}
	withGossip(t, c, func(g *Gossip) {
		want := [][]byte{key(3), key(4)}
		if err := g.SetKeys(want); err != nil {
			t.Fatal(err)
		}
		if got := g.ring.GetKeys(); !slices.EqualFunc(got, want, bytes.Equal) {
			t.Errorf("the keys are %x", got)
		}
	})
}
