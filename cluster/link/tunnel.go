package link

import (
	"encoding/json"
	"errors"
	"io"
	"net"
	"time"

	"github.com/pandabeardb/panda/wire"
)

// A tunnel is a connection that carries one client's bytes unchanged, in both directions. Its first request has
// flagTunnel and describes the client. The other node sends an empty reply, and then treats the connection as a direct
// client that has not logged in yet.

// peerMax bounds the description of a client.
const peerMax = 1 << 10

// ErrMoved means that the node does not execute the slot's requests.
var ErrMoved = errors.New("link: the node does not own the slot")

// A TunnelSession serves a client through a tunnel.
type TunnelSession interface {
	wire.Killable
	wire.Interrupting
	wire.Buffering
}

// tunneledPeer describes a client and its tunnel.
type tunneledPeer struct {
	wire.Peer
	Tunnel uint64 // see TunnelID; 0 if the node does not provide receipts
}

// OpenTunnel turns a new connection into a tunnel for a client. It fails unless the other node executes requests for
// the target's slot.
func OpenTunnel(conn net.Conn, t Target, client wire.Peer, id uint64) error {
	peer, err := json.Marshal(tunneledPeer{client, id})
	if err != nil {
		return err
	}
	head := request{length: uint32(len(peer)), epoch: t.Epoch, slot: t.Slot, flags: flagTunnel}
	if err := conn.SetDeadline(time.Now().Add(dialMax)); err != nil {
		return err
	}
	if _, err := conn.Write(append(head.append(nil), peer...)); err != nil {
		return err
	}
	var reply [replyHead]byte
	if _, err := io.ReadFull(conn, reply[:]); err != nil {
		return err
	}
	if _, _, flags := parseReply(reply[:]); flags != 0 {
		return ErrMoved
	}
	return conn.SetDeadline(time.Time{})
}

// beginTunnel answers a request that has flagTunnel. The request is at the start of the input.
func (s *session) beginTunnel(r request, in []byte, out *wire.Out) (n int, next wire.Next) {
	if r.length > peerMax || s.server.Tunnel == nil || len(s.streams) > 0 {
		return 0, wire.Cut
	}
	if n = requestHead + int(r.length); len(in) < n {
		return 0, wire.More
	}
	var client tunneledPeer
	if json.Unmarshal(in[requestHead:n], &client) != nil {
		return n, wire.Cut
	}
	if client.FD = s.peer.FD; s.accepts(&r) {
		s.tunnel = s.server.Tunnel(s.loop, client.Peer, client.Tunnel)
	}
	if s.beginReply(out); s.tunnel == nil {
		s.endReply(out, flagMoved)
		return n, wire.Close
	}
	s.endReply(out, 0)
	return n, wire.More
}

// InputEnded implements wire.HalfClosing.
func (s *session) InputEnded() bool {
	t, ok := s.tunnel.(wire.HalfClosing)
	return ok && t.InputEnded()
}

// Interrupts implements wire.Interrupting.
func (s *session) Interrupts() bool { return s.tunnel != nil && s.tunnel.Interrupts() }

// OutputBudget implements wire.Buffering.
func (s *session) OutputBudget() *wire.Budget {
	if s.tunnel == nil {
		return nil
	}
	return s.tunnel.OutputBudget()
}

// OutputWaits implements wire.Buffering.
func (s *session) OutputWaits(bytes, nowMS int64) bool {
	return s.tunnel == nil || s.tunnel.OutputWaits(bytes, nowMS)
}

// OutputDropped implements wire.Buffering.
func (s *session) OutputDropped(bytes int64) {
	if s.tunnel != nil {
		s.tunnel.OutputDropped(bytes)
	}
}
