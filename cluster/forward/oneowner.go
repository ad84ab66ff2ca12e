package forward

import (
	"bytes"
	"context"
	"errors"
	"math"
	"net"
	"strconv"

	"github.com/pandabeardb/panda/cluster/link"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/redis/command"
)

// If one node owns all slots, a plain Redis client's whole session runs on that node, as on a single server. Other
// nodes pass the client's bytes through a tunnel, unparsed. When the owner changes, the connection is closed, as with
// Sentinel.

// ownerWaitMS is how long a client waits for an owner. It exceeds the failover time for an unresponsive host.
const ownerWaitMS = 10_000

// receiptWaitMS limits how long awaitReceipt keeps a connection open after the client was killed or after this node
// lost ownership. A slot handover takes less time than this.
const receiptWaitMS = 800

const redisNoOwner = "-CLUSTERDOWN The node that owns all keys cannot be reached\r\n"

// ErrWrongType means that the key now holds a value of another type.
var ErrWrongType = errors.New("the key has another type")

// PutBack puts popped elements back into a key that this node owns.
func (c *Cluster) PutBack(db uint16, source uint8, key []byte, elements [][]byte) error {
	client := link.NewClient(func(ctx context.Context) (net.Conn, error) { return c.env.Dial(ctx, c.env.Self()) })
	defer client.Close()
	done, put := make(answered), command.Source(source).PutBack(key, elements)
	call := &link.Call{Batch: &link.Batch{Waker: done}}
	client.Send(call, link.Target{Protocol: uint8(Redis2), Last: true},
		c.appendOwnRequest(nil, "SELECT", strconv.AppendUint(nil, uint64(db), 10)), c.appendOwnRequest(nil, string(put[0]), put[1:]...))
	client.Flush()
	<-done
	switch reply, selected := bytes.CutPrefix(call.Reply, []byte(redisOK)); {
	case selected && bytes.HasPrefix(reply, []byte(":")):
		return nil
	case selected && bytes.HasPrefix(reply, []byte("-WRONGTYPE")):
		return ErrWrongType
	case len(reply) > 0:
		return errors.New(string(bytes.Trim(reply, "-\r\n")))
	}
	return errors.New("the node serves no requests")
}

// answered is a link.Waker whose channel is closed when its batch is done.
type answered chan struct{}

// Wake implements link.Waker.
func (a answered) Wake(int) { close(a) }

// wholeState is a redisSession's state in a cluster with one owner.
type wholeState struct {
	used        bool         // the local session has received requests
	remote      bool         // the client came through a tunnel
	remoteID    uint64       // the client's link.ClientID on its node; 0 if that node runs an older release
	client      *socketWatch // watches the socket of a client whose pops are tracked; unused if remoteID is set
	tunnel      *tunnel      // tunnel to the owner; redisSession.current points to it once it is open
	waitUntilMS int64        // nonzero while input waits for an owner
	dialAtMS    int64

	ended     bool  // the session or its input ended while deliveries were unconfirmed; see awaitReceipt
	closeAtMS int64 // deadline of awaitReceipt; 0: none
}

// OpenRedisTunnel creates the session for a client of another node.
func (c *Cluster) OpenRedisTunnel(env *RedisEnv, loop int, peer wire.Peer, tunnel uint64) link.TunnelSession {
	s := c.OpenRedis(env, loop, peer).(*redisSession)
	s.whole.remote, s.whole.remoteID, s.proxy = true, tunnel, true
	if env.SentinelMaster != nil {
		host, port, _ := net.SplitHostPort(env.SentinelMaster())
		number, _ := strconv.Atoi(port)
		s.localSession.ShowAsReplica(host, number)
	}
	return s
}

// isWhole reports whether the session is in one-owner mode, in which all its requests run on the node that owns all
// slots.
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
	if s.env.Deliveries != nil {
		s.trackDeliveries(out)
	}
	if n, next = s.localSession.Feed(in, out); (next == wire.Close || next == wire.Cut && s.localSession.Killed()) && s.beginReceipt() {
		next = wire.Wait
	}
	return n, next
}

func (s *redisSession) trackDeliveries(out *wire.Out) {
	switch w := &s.whole; {
	case w.remoteID != 0:
		s.localSession.TrackDeliveries(s.env.Deliveries, w.remoteID)
	case w.client == nil:
		w.client = s.cluster.receipts.watch(s.cluster.env.Self(), s.peer, out.Len())
		w.client.passedBytes.Store(math.MaxUint64) // the loop writes each reply as soon as the pop has been replicated
		s.localSession.TrackDeliveries(s.env.Deliveries, w.client.id)
	case s.localSession.HasOpenDeliveries():
		w.client.receipt() // check before writing: a failed write would hide that the client disconnected before its replies arrived
	}
}

// InputEnded implements wire.HalfClosing.
func (s *redisSession) InputEnded() bool {
	if t := s.whole.tunnel; t != nil {
		t.client.endInput()
		return s.current == link.TunnelSession(t) && t.endInput()
	}
	if w := s.whole.client; w != nil {
		w.endInput()
	}
	return s.beginReceipt()
}

// InputStopped implements wire.Relaying.
func (s *redisSession) InputStopped() bool {
	t := s.whole.tunnel
	return t != nil && s.current == link.TunnelSession(t) && t.stop()
}

// beginReceipt reports whether a connection that is ending must first wait in awaitReceipt.
func (s *redisSession) beginReceipt() bool {
	if s.whole.ended = s.localSession.HasOpenDeliveries(); s.whole.ended {
		s.localSession.Abandon()
		s.relay.wakeLater()
	}
	return s.whole.ended
}

// awaitReceipt keeps a connection open after QUIT, CLIENT KILL, the end of the client's input or a change of owner,
// until it is known whether the client received its popped elements. A client that closed its socket while a reply was
// in flight responds with a TCP reset.
func (s *redisSession) awaitReceipt(nowMS int64) wire.Next {
	if _, broken := link.SocketState(s.peer.FD); broken {
		return wire.Cut
	}
	w, isKilled := &s.whole, s.localSession.Killed()
	if s.isOwner() {
		s.localSession.SettleDeliveries()
	}
	if w.closeAtMS == 0 && (isKilled || !s.isOwner()) {
		w.closeAtMS = nowMS + receiptWaitMS
	}
	if !s.localSession.HasOpenDeliveries() || w.closeAtMS != 0 && nowMS > w.closeAtMS {
		if isKilled {
			return wire.Cut
		}
		return wire.Close
	}
	s.relay.wakeLater()
	return wire.Wait
}

// resumeKilled ends a session that has been killed.
func (s *redisSession) resumeKilled(out *wire.Out) wire.Next {
	if s.isWhole() && s.whole.tunnel == nil && (s.whole.ended || s.beginReceipt()) {
		return s.awaitReceipt(out.NowMS)
	}
	return wire.Cut
}

func (s *redisSession) resumeWhole(out *wire.Out) wire.Next {
	w := &s.whole
	if w.ended {
		return s.awaitReceipt(out.NowMS)
	}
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
	return s.localSession.Resume(out)
}

// leave ends a session whose node is no longer the owner. If a blocked command has already been served, its reply is
// still sent.
func (s *redisSession) leave(out *wire.Out) wire.Next {
	s.localSession.Abandon()
	if s.localSession.Resume(out); s.beginReceipt() {
		return wire.Wait
	}
	return wire.Close
}

// findOwner reports whether requests can run now, locally or through the tunnel. If not, the caller must return the
// wire.Next result.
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

// adoptTunnel reports whether the tunnel is open. If so, the tunnel replaces the local session.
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
		w.tunnel.Close(wire.BySession)
		w.tunnel, w.dialAtMS = nil, nowMS+retryEvery
		s.relay.wakeLater()
	}
	return opened
}
