package redis

import (
	"testing"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects"
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/redis/conf"
	"github.com/pandabeardb/panda/wire/redis/resp"
	base "github.com/pandabeardb/panda/wire/worker"
)

// A rig is a Server without sockets and with a frozen clock.
type rig struct {
	t       testing.TB
	server  *Server
	nowMS   int64
	clients []*rigClient
	next    int64
}

const (
	rigStartMS = 1_800_000_000_000
	rigReserve = 16 << 20
)

func newRig(t testing.TB) *rig { return newRigOf(t, 64<<20) }

// newRigOf returns a rig with the given memory limit.
func newRigOf(t testing.TB, bytes int64) *rig { return newRigWith(t, bytes, false) }

// newRigWith is newRigOf with an optional stream of effects.
func newRigWith(t testing.TB, bytes int64, withEffects bool) *rig {
	return newRigWithin(t, bytes, bytes+rigReserve, withEffects)
}

// newRigWithin is newRigWith on a machine with the given capacity for keys.
func newRigWithin(t testing.TB, bytes, capacity int64, withEffects bool) *rig {
	store, err := slab.New(slab.Config{LimitBytes: bytes, CapacityBytes: capacity, Loops: 2, Evict: true, StartMS: rigStartMS, Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { store.Close() })
	r := &rig{t: t, nowMS: rigStartMS}
	settings := conf.New()
	if err := settings.Read("", []byte("enable-debug-command yes\npanda-redis-version 7.0")); err != nil {
		t.Fatal(err)
	}
	shared, err := base.New(base.Env{Store: store, Loops: 2, StartedAtMS: rigStartMS})
	if err != nil {
		t.Fatal(err)
	}
	env := Env{Shared: shared, Objects: object.NewShared(), Settings: settings, PID: 1, Version: "test", Follower: idleFollower{}}
	if withEffects {
		store.UseObjects(object.NewKeeper(store, env.Objects, 2))
		env.Effects = effects.New(store, effects.Config{Loops: 2})
	}
	r.server, err = New(env)
	if err != nil {
		t.Fatal(err)
	}
	r.server.clockFrozen = true
	return r
}

// as72 switches the rig to the default version. A rig starts as Redis 7.0, which most tests compare with.
func (r *rig) as72() *rig {
	r.server.conf.Put("panda-redis-version", "7.2")
	if err := r.server.applySettings(); err != nil {
		r.t.Fatal(err)
	}
	return r
}

// A rigClient is a connection to a rig.
type rigClient struct {
	rig     *rig
	session wire.Session
	out     wire.Out
	in      []byte // input that has not been consumed
	parked  bool
	closed  bool
}

func (r *rig) dial() *rigClient {
	r.next++
	c := &rigClient{rig: r}
	c.session = r.server.Open(int(r.next)%2, wire.Peer{FD: int(r.next), Network: "tcp", Remote: "127.0.0.1:50000", Local: "127.0.0.1:6379"})
	r.clients = append(r.clients, c)
	return c
}

// send gives a request to the session.
func (c *rigClient) send(args ...string) {
	c.in = resp.AppendRequest(c.in, args...)
	c.feed()
}

// feed passes the input to the session and handles its result, as an event loop does.
func (c *rigClient) feed() {
	for len(c.in) > 0 && !c.closed {
		c.out.NowMS = c.rig.nowMS
		n, next := c.session.Feed(c.in, &c.out)
		c.in = c.in[n:]
		if c.after(next); next == wire.More || next == wire.Sleep || next == wire.Wait {
			break
		}
	}
	c.rig.resume()
}

func (c *rigClient) after(next wire.Next) {
	c.parked = next == wire.Sleep || next == wire.Wait || next == wire.Park || c.parked && next == wire.Full
	if next == wire.Close || next == wire.Cut {
		c.closed = true
		c.session.Close(wire.BySession)
	}
}

// resume resumes all parked sessions until none produces output.
func (r *rig) resume() {
	for again := true; again; {
		again = false
		for _, c := range r.clients {
			if !c.parked || c.closed {
				continue
			}
			before := c.out.Len()
			c.out.NowMS = r.nowMS
			next := c.session.(wire.Parked).Resume(&c.out)
			c.after(next)
			if next == wire.More && len(c.in) > 0 {
				c.feed()
			}
			again = again || c.out.Len() > before || next != wire.Sleep && next != wire.Wait
		}
	}
}

// reply removes and returns the next reply, or nil if there is none.
func (c *rigClient) reply() []byte {
	b, ok := c.out.Plain()
	if !ok {
		c.rig.t.Fatal("pinned output")
	}
	_, n, err := resp.ParseValue(b)
	if err != nil {
		c.rig.t.Fatalf("%q: %v", b, err)
	}
	if n == 0 {
		return nil
	}
	reply := append([]byte(nil), b[:n]...)
	c.out.Advance(n)
	return reply
}

// call sends a request, and returns its reply.
func (c *rigClient) call(args ...string) string {
	c.send(args...)
	return string(c.reply())
}
