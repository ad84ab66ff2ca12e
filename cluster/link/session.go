package link

import (
	"crypto/hmac"
	"log/slog"
	"sync/atomic"

	"github.com/pandabeardb/panda/wire"
)

// SecretLen is the length of the secret that authenticates a connection from another node of the cluster.
const SecretLen = 32

// streamsMax limits the sessions of one connection. No loop of the other node has more clients than this.
const streamsMax = 1 << 20

// joinPollMS is how often a connection's secret is checked again while this node is joining.
const joinPollMS = 10

// A Server creates the sessions for connections from other nodes.
type Server struct {
	// Open holds a session constructor for each protocol. The client's own node has already authenticated the client.
	Open []func(loop int, peer wire.Peer) wire.Session

	// Tunnel creates the session for another node's client, which has not logged in yet. Tunnel may return nil to
	// refuse the client.
	Tunnel func(loop int, peer wire.Peer, tunnel uint64) TunnelSession

	// Owns reports whether this node executes requests for a slot. `epoch` is the sending node's epoch. A nil Owns
	// accepts all requests.
	Owns func(epoch uint32, slot uint16) bool

	// ServesAll reports whether this node serves all the slots that it owns in this epoch. A nil ServesAll counts as
	// true.
	ServesAll func(epoch uint32) bool

	// Secrets returns the accepted secrets. A connection that does not begin with one of them is closed.
	Secrets func() [][]byte

	// IsJoining reports whether this node is about to receive the secrets. New connections wait meanwhile. It may be nil.
	IsJoining func() bool

	// Log receives warnings about nodes that use unknown protocols.
	Log *slog.Logger

	// Connections lists the open connections.
	Connections Registry

	// Waiting lists the connections whose request may block indefinitely.
	Waiting Registry

	sessions atomic.Int64
}

// Session creates the session for a new connection.
func (s *Server) Session(loop int, peer wire.Peer) wire.Session {
	s.Connections.Add(loop, peer.FD)
	return &session{server: s, loop: loop, peer: peer, streams: map[uint32]wire.Session{}}
}

// open begins a stream. The stream's session needs a unique descriptor. If the stream is the connection's only one, its
// session uses the connection's descriptor, so that other sessions can wake it.
func (s *Server) open(c *session, protocol uint8, sole bool) wire.Session {
	if int(protocol) >= len(s.Open) || s.Open[protocol] == nil {
		return s.refuse(c, protocol)
	}
	peer := c.peer
	if !sole {
		peer.FD = -1 - int(s.sessions.Add(1)&(1<<30-1))
	}
	return s.Open[protocol](c.loop, peer)
}

// A session serves a connection from another node.
type session struct {
	server  *Server
	loop    int
	peer    wire.Peer
	streams map[uint32]wire.Session
	tunnel  TunnelSession // serves the whole connection

	trusted bool // the connection began with a valid secret
	refused bool // an unknown protocol was logged
	chain   chain
	head    request
	busy    bool         // the request in session.head is in progress
	current wire.Session // executes the request; nil: the request is skipped
	left    int          // remaining bytes of the request
	flags   uint8        // flags of the request's reply
	dropped bool         // a dedicated connection's stream was ended by this node; see session.drop
	waits   bool         // the connection is registered in Server.Waiting

	mark      wire.Mark // start of the reply piece being built
	at, start int
}

// Feed implements wire.Session.
func (s *session) Feed(in []byte, out *wire.Out) (n int, next wire.Next) {
	if s.tunnel != nil {
		return s.tunnel.Feed(in, out)
	}
	if !s.trusted {
		if len(in) < SecretLen {
			return 0, wire.More
		}
		if joining := s.server.IsJoining != nil && s.server.IsJoining(); !s.authenticate(in[:SecretLen]) {
			if !joining {
				return 0, wire.Cut
			}
			out.ResumeAtMS = out.NowMS + joinPollMS
			return 0, wire.Sleep
		}
		n = SecretLen
	}
	s.abandonIfMoved()
	for {
		if !s.busy {
			if len(in)-n < requestHead {
				return n, wire.More
			}
			r := parseRequest(in[n:])
			if r.flags&flagTunnel != 0 {
				used, next := s.beginTunnel(r, in[n:], out)
				return n + used, next
			}
			if !s.begin(r) {
				return n, wire.Cut
			}
			n += requestHead
			if !s.busy {
				continue
			}
		}
		if n == len(in) {
			return n, wire.More
		}
		used, next := s.run(in[n:], out)
		n += used
		if next != wire.More || s.busy {
			return n, next
		}
		if out.Full() {
			return n, wire.Full
		}
	}
}

// authenticate compares the connection's first bytes with the cluster's secrets.
func (s *session) authenticate(given []byte) bool {
	for _, secret := range s.server.Secrets() {
		s.trusted = s.trusted || hmac.Equal(secret, given)
	}
	return s.trusted
}

// begin starts a request. It returns false if the header is invalid.
func (s *session) begin(r request) bool {
	if r.length > LengthMax || r.length == 0 && r.flags&flagLast == 0 {
		return false
	}
	s.current, s.flags = s.streams[r.stream], 0
	if r.length == 0 {
		s.end(r.stream)
		return true
	}
	if r.flags&flagFollows == 0 {
		s.chain = chain{}
	}
	if !s.accepts(&r) {
		s.chain.refuse(&r)
		s.current, s.flags = nil, flagMoved
	} else if s.current == nil {
		if len(s.streams) >= streamsMax {
			return false
		}
		s.current = s.server.open(s, r.protocol, r.flags&flagDedicated != 0)
		s.streams[r.stream] = s.current
	}
	s.head, s.left, s.busy = r, int(r.length), true
	return true
}

// accepts reports whether this node executes a request.
func (s *session) accepts(r *request) bool {
	switch srv := s.server; {
	case r.flags&flagAnywhere != 0 || srv.Owns == nil:
		return true
	case s.chain.wouldOvertake(r):
		return false
	case r.flags&flagMany != 0 && srv.ServesAll != nil && !srv.ServesAll(r.epoch):
		return false
	default:
		return srv.Owns(r.epoch, r.slot)
	}
}

// abandonIfMoved refuses a request from an earlier turn after all, if this node no longer executes it. The rest of the
// request is skipped.
func (s *session) abandonIfMoved() {
	if !s.busy || s.left == 0 || s.current == nil || s.accepts(&s.head) {
		return
	}
	if a, ok := s.current.(Abandoner); !ok || a.Abandon() {
		s.chain.refuse(&s.head)
		s.drop()
		s.flags |= flagMoved
	}
}

// drop ends the current request's stream, although the sender has not asked for that. A dedicated connection is closed
// after the reply. Otherwise the sender's next request would open a new session, and EXEC would run without its WATCH.
func (s *session) drop() {
	s.end(s.head.stream)
	s.dropped = s.head.flags&flagDedicated != 0
}

// end closes a stream.
func (s *session) end(stream uint32) {
	if c := s.streams[stream]; c != nil {
		c.Close(wire.BySession)
		delete(s.streams, stream)
	}
	s.current = nil
}

// run feeds a request's bytes to its session.
func (s *session) run(in []byte, out *wire.Out) (used int, next wire.Next) {
	whole := len(in) >= s.left
	in = in[:min(len(in), s.left)]
	s.beginReply(out)
	if s.current == nil {
		used = len(in)
	} else {
		used, next = s.current.Feed(in, out)
	}
	s.left -= used
	if whole && next == wire.More && s.left > 0 { // the request is incomplete
		next = wire.Close
	}
	return s.after(next, used, len(in)-used, out)
}

// The method `after` handles the result of the request's session.
func (s *session) after(next wire.Next, used, unused int, out *wire.Out) (int, wire.Next) {
	switch next {
	case wire.Close, wire.Cut:
		s.drop()
		s.flags |= flagClosed
		s.left -= unused
		used += unused
	case wire.Park, wire.Wait, wire.Sleep:
		s.endReply(out, flagMore)
		if next == wire.Wait || s.head.flags&flagDedicated == 0 {
			return used, wire.Wait
		}
		s.server.Waiting.Add(s.loop, s.peer.FD)
		s.waits = true
		return used, next // so that netio notices a disconnect
	}
	if s.left > 0 {
		s.endReply(out, flagMore)
		return used, passOn(next)
	}
	if s.head.flags&flagAllSlots != 0 && s.flags&flagMoved == 0 && !s.accepts(&s.head) {
		s.flags |= flagMoved
	}
	s.endReply(out, 0)
	s.busy = false
	if s.head.flags&flagLast != 0 {
		s.end(s.head.stream)
	}
	if s.dropped {
		return used, wire.Close
	}
	return used, wire.More
}

// passOn converts the result of a stream's session into the result for the connection.
func passOn(next wire.Next) wire.Next {
	if next == wire.Close || next == wire.Cut {
		return wire.More
	}
	return next
}

// beginReply reserves room for the header of a reply.
func (s *session) beginReply(out *wire.Out) {
	s.mark, s.at, s.start = out.Mark(), len(out.Buf), out.Len()
	out.Buf = append(out.Buf, make([]byte, replyHead)...)
}

// endReply writes the header for the output since beginReply. An empty piece is sent only if it is the last.
func (s *session) endReply(out *wire.Out, more uint8) {
	length := out.Len() - s.start - replyHead
	if length == 0 && more != 0 {
		out.Rewind(s.mark)
		return
	}
	putReply(out.Buf[s.at:], uint64(length), s.head.call, s.flags|more)
}

// Body implements wire.Session.
func (s *session) Body(dst [][]byte) [][]byte {
	if s.tunnel != nil {
		return s.tunnel.Body(dst)
	}
	if s.abandonIfMoved(); !s.busy || s.current == nil {
		return dst
	}
	before, room := len(dst), 0
	dst = s.current.Body(dst)
	for _, p := range dst[before:] {
		room += len(p)
	}
	if room > s.left { // the body is longer than the link request
		return dst[:before]
	}
	return dst
}

// Filled implements wire.Session.
func (s *session) Filled(n int, out *wire.Out) wire.Next {
	if s.tunnel != nil {
		return s.tunnel.Filled(n, out)
	}
	s.beginReply(out)
	s.left -= n
	_, next := s.after(s.current.Filled(n, out), 0, 0, out)
	return next
}

// Resume implements wire.Parked.
func (s *session) Resume(out *wire.Out) wire.Next {
	if s.tunnel != nil {
		return s.tunnel.Resume(out)
	}
	p, ok := s.current.(wire.Parked)
	if !s.busy || !ok {
		return wire.More
	}
	s.endWait()
	s.beginReply(out)
	if s.cancelIfMoved() {
		s.flags |= flagMoved
		_, next := s.after(wire.More, 0, 0, out)
		return next
	}
	_, next := s.after(p.Resume(out), 0, 0, out)
	return next
}

// cancelIfMoved ends the wait of a blocked or postponed request whose slot has moved to another node.
func (s *session) cancelIfMoved() bool {
	r, owns := &s.head, s.server.Owns
	if r.flags&flagAnywhere != 0 || owns == nil || owns(r.epoch, r.slot) {
		return false
	}
	if p, ok := s.current.(Postponer); ok && p.Withdraw() != nil {
		s.chain.refuse(r)
		s.drop() // discards a transaction that has begun
		return true
	}
	w, ok := s.current.(Waiter)
	return ok && s.left == 0 && r.flags&flagDedicated != 0 && w.GiveUp()
}

func (s *session) endWait() {
	if s.waits {
		s.waits = false
		s.server.Waiting.Remove(s.peer.FD)
	}
}

// A Waiter is a session whose request may block until another client acts.
type Waiter interface {
	// GiveUp cancels the blocked request without a reply. It returns false if no request is blocked, or if the request
	// already has a reply.
	GiveUp() bool
}

// An Abandoner is a session that may act on a request before it has consumed the request's last byte. Any other
// session's request has no effect until then, unless it is sent with Target.Anywhere.
type Abandoner interface {
	// Abandon reports whether the unfinished request may run again from its start on another node. If so, the session
	// is closed. Otherwise the session must finish the request without using the store.
	Abandon() bool
}

// A Postponer is a session that may accept a request and run it later.
type Postponer interface {
	// Withdraw cancels such a request without a reply, and returns its arguments. It returns nil if there is none.
	Withdraw() [][]byte
}

// Killed implements wire.Killable.
func (s *session) Killed() bool {
	return s.server.Connections.Cutting() || s.tunnel != nil && s.tunnel.Killed()
}

// Close implements wire.Session.
func (s *session) Close(why wire.Reason) {
	if s.tunnel != nil {
		s.tunnel.Close(why)
	}
	s.endWait()
	s.server.Connections.Remove(s.peer.FD)
	for _, c := range s.streams {
		c.Close(why)
	}
	clear(s.streams)
	s.current = nil
}
