package forward

import (
	"bytes"

	"github.com/pandabeardb/panda/cluster/link"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// Where one node owns all slots, a plain Redis client has its whole session on that node, as on a single server. Other
// nodes pass its bytes through a tunnel, unparsed. When the owner changes, the connection is closed, as Sentinel does.

// ownerWaitMS is how long a client waits for an owner: longer than the failover of a silent host.
const ownerWaitMS = 10_000

const redisNoOwner = "-CLUSTERDOWN The node that owns all keys cannot be reached\r\n"

// wholeState is a redisSession's state in a cluster with one owner.
type wholeState struct {
	used        bool    // the local session has had requests
	remote      bool    // the client came through a tunnel
	tunnel      *tunnel // to the owner; it is open once redisSession.current is this
	waitUntilMS int64   // nonzero while input waits for an owner
	dialAtMS    int64
	popping     bool // a blocking pop waits in the local session
}

// OpenRedisTunnel creates the session for a client of another node.
func (c *Cluster) OpenRedisTunnel(env *RedisEnv, loop int, peer wire.Peer) link.TunnelSession {
	s := c.OpenRedis(env, loop, peer).(*redisSession)
	s.whole.remote, s.proxy = true, true
	return s
}

// isWhole reports whether the session follows the rules of this file.
func (s *redisSession) isWhole() bool {
	return s.whole.remote || s.whole.tunnel != nil || s.proxy && s.env.OneOwner() && s.relay.turn == nil && len(s.localInput) == 0 && !s.input.Partial()
}

// isOwner reports whether this node owns all slots, even if it cannot serve them yet.
func (s *redisSession) isOwner() bool {
	table := s.cluster.env.Router.Load()
	return table != nil && table.Owner(0) == s.cluster.env.Self()
}

func (s *redisSession) feedWhole(in []byte, out *wire.Out) (n int, next wire.Next) {
	if next, ok := s.findOwner(out); !ok {
		return 0, next
	}
	if t := s.whole.tunnel; t != nil {
		t.followOwner(s.cluster.env.Router.Load())
		return t.Feed(in, out)
	}
	s.whole.used = true
	if s.env.BeforePop == nil || s.localSession.Partial() {
		return s.localSession.Feed(in, out)
	}
	if n = blockingPopLen(in); n == 0 || s.localSession.Waits() {
		return s.localSession.Feed(in, out)
	}
	s.env.BeforePop()
	barrier := out.Barrier
	s.whole.popping = true
	if n, next = s.localSession.Feed(in[:n], out); next == wire.More && n < len(in) {
		next = wire.Yield
	}
	s.releasePop(out, barrier)
	return n, next
}

func (s *redisSession) resumeWhole(out *wire.Out) wire.Next {
	w := &s.whole
	if w.waitUntilMS != 0 {
		if next, ok := s.findOwner(out); !ok {
			return next
		}
		return wire.More
	}
	switch {
	case w.tunnel != nil:
		w.tunnel.followOwner(s.cluster.env.Router.Load())
		return w.tunnel.Resume(out)
	case (w.used || w.remote) && !s.isOwner():
		return s.leave(out)
	}
	barrier := out.Barrier
	next := s.localSession.Resume(out)
	s.releasePop(out, barrier)
	return next
}

// releasePop sends the reply of a blocking pop without waiting for the replicas. If it waited, an owner that died
// between their confirmation and the reply would take the element with it; now it is delivered again instead.
func (s *redisSession) releasePop(out *wire.Out, barrier uint64) {
	if s.whole.popping && !s.localSession.Waits() {
		s.whole.popping, out.Barrier = false, barrier
	}
}

// leave ends a session whose node is no longer the owner. A blocked command that was served gets its reply.
func (s *redisSession) leave(out *wire.Out) wire.Next {
	s.localSession.Abandon()
	s.localSession.Resume(out)
	return wire.Close
}

// findOwner reports whether requests can run now, here or through the tunnel. If not, the session answers next.
func (s *redisSession) findOwner(out *wire.Out) (next wire.Next, ok bool) {
	w, table := &s.whole, s.cluster.env.Router.Load()
	switch {
	case w.tunnel != nil:
		ok = s.adoptTunnel(out.NowMS)
	case s.isOwner():
		ok = s.cluster.env.Ready(0)
	case w.used || w.remote || table == nil:
		return s.leave(out), false
	case out.NowMS >= w.dialAtMS:
		w.tunnel = s.cluster.dialTunnel(table, s.relay.loop.id, s.peer, s.localSession.OutputBudget())
	}
	switch {
	case ok:
		w.waitUntilMS = 0
		return wire.More, true
	case w.waitUntilMS == 0:
		w.waitUntilMS = out.NowMS + ownerWaitMS
	case out.NowMS > w.waitUntilMS:
		out.Buf = append(out.Buf, redisNoOwner...)
		return wire.Close, false
	}
	return wire.Wait, false
}

// adoptTunnel reports whether the tunnel is open, and then replaces the local session by it.
func (s *redisSession) adoptTunnel(nowMS int64) bool {
	w := &s.whole
	if s.current == link.TunnelSession(w.tunnel) {
		return true
	}
	opened, ended := w.tunnel.status()
	switch {
	case opened:
		s.localSession.Close(wire.BySession)
		s.current = w.tunnel
	case ended:
		w.tunnel, w.dialAtMS = nil, nowMS+retryEvery
		s.relay.wakeLater()
	}
	return opened
}

// blockingPopLen returns the length of the BLPOP, BRPOP or BLMPOP that in begins with, or 0.
func blockingPopLen(in []byte) int {
	_, rest, _ := bytes.Cut(in[:min(len(in), 24)], []byte("\r\n$"))
	if len(rest) < 9 || rest[3]|0x20 != 'b' ||
		!command.Equal(rest[3:8], "blpop") && !command.Equal(rest[3:8], "brpop") && !command.Equal(rest[3:9], "blmpop") {
		return 0
	}
	request := resp.Request{MaxBulk: len(in), MaxQuery: len(in)}
	if n, whole, err := request.Parse(in); whole && err == nil {
		return n
	}
	return 0
}
