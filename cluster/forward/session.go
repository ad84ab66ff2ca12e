package forward

import (
	"bytes"
	"slices"

	"github.com/pandabeardb/panda/cluster/link"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/memcache/ascii"
)

const (
	// partsMax limits the number of replies that one turn waits for. It is enough for all requests of one read,
	// provided that each request has at least 16 bytes.
	partsMax = 1024

	// replyBytes is the approximate memory for the replies of one turn: after large replies, turns have fewer parts.
	replyBytes = 16 << 20
	partsMin   = 8

	// restMax is the longest incomplete request that stays in netio's buffer; the session collects longer ones.
	restMax = 8 << 10

	// retryMS is how long a request is retried while its owner is unreachable or changing. It exceeds the failover
	// time.
	retryMS = 3000

	// handoverMS replaces retryMS while a live owner refuses the request. A new owner waits up to 15 s for the old one.
	handoverMS = 15_000 + retryMS

	streamsOf = 16 // number of remote sessions per node and protocol, shared by a loop's clients
)

// Protocol is the protocol of a listener's clients.
type Protocol uint8

// Protocols. Text and Packets are also the values of link.Target.Protocol.
const (
	Text Protocol = iota
	Packets
	Either // detected from the first byte
)

// A requestParser finds the length and the keys of the first request in its input. ok is false if more input is needed.
type requestParser func(s *session, in []byte) (r request, ok bool)

// A session routes one memcache client's requests.
type session struct {
	loop            *loop
	localSession    wire.Session // the client's session on this node
	isAuthenticated func() bool  // true if the client has logged in, or no login is required
	parse           requestParser
	protocol        Protocol
	fd              int

	localBytes      int              // input that belongs to the local session
	routed          routing          // how that input was routed
	skip            int              // input to discard
	skipsLine       bool             // the rest of the line is discarded
	turn            *turn            // nil: no reply is outstanding
	waits           bool             // the session waits for the turn's replies
	blocked         bool             // the next request runs after the turn ends
	unauthenticated bool             // the client has yet to log in
	then            wire.Next        // the local session's result, returned after the turn
	body            []byte           // the received part of a long request for another node
	want            int              // full length of that request; 0 if there is no such request
	dedicated       [2]dedicatedLink // for blocking commands, and for WATCH
}

// Open creates the session for a new memcache connection.
func (c *Cluster) Open(p Protocol, loop int, peer wire.Peer) wire.Session {
	c.Connections.Add(loop, peer.FD)
	s := &session{loop: c.loops[loop], localSession: c.env.Open(p, loop, peer), protocol: p, fd: peer.FD}
	s.isAuthenticated = func() bool { return true }
	if k, ok := s.localSession.(interface{ Known() bool }); ok {
		s.isAuthenticated = k.Known
	}
	switch p {
	case Text:
		s.parse = parseText
	case Packets:
		s.parse = parseBinary
	default:
		s.parse = detectProtocol
	}
	return s
}

// detectProtocol chooses the protocol by a connection's first byte.
func detectProtocol(s *session, in []byte) (request, bool) {
	if local, ok := s.localSession.(interface{ DetectProtocol(in []byte) }); ok {
		local.DetectProtocol(in)
	}
	s.protocol, s.parse = Text, parseText
	if in[0] == packetMagic {
		s.protocol, s.parse = Packets, parseBinary
	}
	return s.parse(s, in)
}

// table returns the current slot table, or nil if the client's requests must stay local.
func (s *session) table() *route.Table {
	env := &s.loop.cluster.env
	if s.unauthenticated = !s.isAuthenticated(); s.unauthenticated || env.Self() == 0 {
		return nil
	}
	return env.Router.Load()
}

// Feed implements wire.Session.
func (s *session) Feed(in []byte, out *wire.Out) (n int, next wire.Next) {
	if s.waits {
		return 0, wire.Wait
	}
	table := s.table()
	if s.localBytes > 0 {
		s.recheckRun(table, in)
	}
	for n < len(in) {
		if s.localBytes > 0 {
			var used int
			used, next = s.feedLocal(in[n:], out)
			n += used
			if next != wire.More || s.localBytes > 0 {
				break
			}
			if s.unauthenticated { // the client may have just logged in
				table = s.table()
			}
			continue
		}
		if s.turn != nil && len(s.turn.parts) >= s.loop.partsLimit() {
			next = wire.Yield
			break
		}
		used := s.request(table, in[n:], out)
		n += used
		if used == 0 && s.localBytes == 0 {
			if s.blocked {
				next, s.blocked = wire.Yield, false
			}
			break
		}
	}
	if s.turn == nil {
		return n, next
	}
	return n, s.endTurn(next, out)
}

// request is the method that routes the requests at the start of the input. It adds local requests to localBytes, or
// sends a remote request and returns the bytes consumed. If it does neither, it needs more input or the outstanding
// replies.
func (s *session) request(table *route.Table, in []byte, out *wire.Out) (used int) {
	switch {
	case s.turn.isExclusive():
		s.blocked = true
		return 0
	case s.skip > 0:
		used = min(s.skip, len(in))
		s.skip -= used
		return used
	case s.skipsLine:
		_, rest, found := bytes.Cut(in, []byte{'\n'})
		s.skipsLine = !found
		return len(in) - len(rest)
	case s.want > 0:
		return s.collect(table, in, out)
	}
	r, ok := s.parse(s, in)
	if !ok {
		return 0
	}
	s.routeRequest(table, &r)
	if r.action == runLocal {
		s.beginRun(table, &r, in)
		return 0
	}
	if r.tooLong && table != nil && s.turn == nil {
		out.Buf, s.skipsLine = append(out.Buf, textLongLine...), true
		return r.n
	}
	if r.badKey && table != nil && s.turn == nil {
		out.Buf = append(out.Buf, ascii.ErrFormat...)
		return r.n
	}
	if r.action == runLocalOrdered {
		if s.blocked = s.turn != nil; !s.blocked {
			s.localBytes, s.routed.head = r.n, s.routed.head[:0]
		}
		return 0
	}
	if s.blocked = r.action == runOnAll && s.turn != nil; s.blocked { // an earlier request may yet be retried
		return 0
	}
	if r.n > len(in) {
		return s.incomplete(table, &r, in, out)
	}
	s.send(table, &r, in[:r.n], out)
	return r.n
}

// routeRequest decides where a request is executed.
func (s *session) routeRequest(table *route.Table, r *request) {
	if table == nil {
		if r.action != runLocalOrdered {
			r.action = runLocal
		}
		return
	}
	switch r.action {
	case runAtOwner:
		r.slot = route.Slot(r.key)
		r.node = table.Owner(r.slot)
	case runAtOwners:
		s.routeKeys(table, r)
	default:
		return
	}
	if r.action == runAtOwner && s.isHere(r.node, r.slot) {
		r.action = runLocal
	}
}

// isHere reports whether the local session executes a slot's requests. The parameter `node` is the slot's owner. Once a
// request of the turn has taken the link to this node, later ones follow it, because they would overtake it otherwise.
func (s *session) isHere(node route.NodeID, slot uint16) bool {
	env := &s.loop.cluster.env
	return node == 0 || node == env.Self() && env.Ready(slot) && (s.turn == nil || !slices.Contains(s.turn.asked, node))
}

// incomplete handles a partly received request that is bound for another node.
func (s *session) incomplete(table *route.Table, r *request, in []byte, out *wire.Out) (used int) {
	switch {
	case r.n <= restMax:
		return 0
	case r.n > s.loop.cluster.env.BodyMax && r.head > 0: // the owner refuses the request after reading only its head
		s.skip = r.n - r.head
		r.n, r.headOnly = r.head, true
		s.send(table, r, in[:r.head], out)
		return r.head
	}
	s.want = r.n
	s.body = append(make([]byte, 0, min(r.n, max(2*len(in), bodyMin))), in...)
	return len(in)
}

const bodyMin = 16 << 10 // initial buffer size for a long request

// collect consumes more of a long request, and sends it once it is complete.
func (s *session) collect(table *route.Table, in []byte, out *wire.Out) (used int) {
	used = min(s.want-len(s.body), len(in))
	s.body = append(s.body, in[:used]...)
	s.sendIfComplete(table, out)
	return used
}

// sendIfComplete sends a long request once all of it has arrived.
func (s *session) sendIfComplete(table *route.Table, out *wire.Out) {
	if len(s.body) < s.want {
		return
	}
	b := s.body
	s.body, s.want = nil, 0
	r, _ := s.parse(s, b)
	if r.action != runAtOwners { // recheckRun also collects the rest of a get
		r.slot = route.Slot(r.key)
		r.action, r.node = runAtOwner, s.loop.cluster.env.Self()
		if table != nil {
			r.node = table.Owner(r.slot)
		}
	}
	s.send(table, &r, b, out)
}

// feedLocal feeds the local session the input that belongs to it.
func (s *session) feedLocal(in []byte, out *wire.Out) (used int, next wire.Next) {
	if s.turn != nil {
		out = s.turn.localOut(s.loop, out)
	}
	used, next = s.localSession.Feed(in[:min(len(in), s.localBytes)], out)
	s.localBytes -= used
	return used, next
}

// endTurn flushes the turn's requests and waits for the replies.
func (s *session) endTurn(next wire.Next, out *wire.Out) wire.Next {
	s.then = next
	s.flush()
	if !s.turn.batch.End() {
		s.waits = true
		return s.wait(out)
	}
	if now := s.finishTurn(out); now != wire.More {
		return now
	}
	if next == wire.Full {
		return wire.Yield // the remaining input is fed once the output is written
	}
	return next // More, or Yield if input remains
}

// flush writes the turn's requests, batched with those of the loop's other sessions where possible.
func (s *session) flush() {
	l := s.loop
	for _, c := range s.turn.used {
		if l.poller == nil || s.turn.dedicated {
			c.Flush()
		} else if !slices.Contains(l.unwritten, c) {
			l.unwritten = append(l.unwritten, c)
		}
	}
	clear(s.turn.used)
	s.turn.used, s.turn.asked = s.turn.used[:0], s.turn.asked[:0]
}

// finishTurn writes the turn's replies, unless some requests must be retried.
func (s *session) finishTurn(out *wire.Out) wire.Next {
	if s.retryTurn(out.NowMS) {
		s.waits = true
		return s.wait(out)
	}
	s.waits = false
	if closes := s.turn.write(out); closes {
		s.then = wire.Close
	}
	s.loop.recycleTurn(s.turn)
	s.turn = nil
	switch s.then {
	case wire.Yield, wire.Full:
		return wire.More
	}
	return s.then
}

// wait returns the wire.Next value with which the session waits for the turn's replies. A blocking command may take a
// long time, so the session sleeps during such a turn. Sleeping lets netio notice a disconnect.
func (s *session) wait(out *wire.Out) wire.Next {
	if s.turn.blocks() {
		out.ResumeAtMS = 0
		return wire.Sleep
	}
	return wire.Wait
}

// Resume implements wire.Parked.
func (s *session) Resume(out *wire.Out) wire.Next {
	if s.waits {
		if s.turn.batch.Pending() {
			return s.wait(out)
		}
		if next := s.finishTurn(out); s.waits || next == wire.More || next == wire.Close || next == wire.Cut {
			return next
		}
	}
	if p, ok := s.localSession.(wire.Parked); ok {
		return p.Resume(out)
	}
	return wire.More
}

// Killed implements wire.Killable.
func (s *session) Killed() bool {
	if s.loop.cluster.Connections.Cutting() {
		return true
	}
	k, ok := s.localSession.(wire.Killable)
	return ok && k.Killed()
}

// Body implements wire.Session.
func (s *session) Body(dst [][]byte) [][]byte {
	if !s.waits && s.localBytes > 0 {
		s.recheckRun(s.table(), nil)
	}
	switch {
	case s.waits:
	case s.localBytes > 0:
		return s.localSession.Body(dst)
	case s.want > 0:
		if len(s.body) == cap(s.body) {
			grown := make([]byte, len(s.body), min(2*cap(s.body), s.want))
			copy(grown, s.body)
			s.body = grown
		}
		return append(dst, s.body[len(s.body):min(cap(s.body), s.want)])
	}
	return dst
}

// Filled implements wire.Session.
func (s *session) Filled(n int, out *wire.Out) wire.Next {
	if s.localBytes > 0 {
		s.localBytes -= n
		return s.localSession.Filled(n, out)
	}
	s.body = s.body[:len(s.body)+n]
	s.sendIfComplete(s.table(), out)
	if s.turn == nil {
		return wire.More
	}
	return s.endTurn(wire.More, out)
}

// Close implements wire.Session. A waiting turn is not recycled, because its calls are still in flight.
func (s *session) Close(why wire.Reason) {
	if s.turn != nil {
		s.turn.drop()
	}
	s.turn, s.body = nil, nil
	s.loop.cluster.Connections.Remove(s.fd)
	s.localSession.Close(why)
}

// target returns the slot and stream for a request on another node.
func (s *session) target(table *route.Table, r *request) link.Target {
	t := link.Target{Slot: r.slot, Protocol: uint8(s.protocol), Stream: uint32(s.protocol)*streamsOf + uint32(s.fd)%streamsOf}
	if table != nil {
		t.Epoch = uint32(table.Epoch)
	}
	if r.headOnly { // the remote session is left in the middle of a request
		t.Stream, t.Last = uint32(s.fd)+cutStreams, true
	}
	return t
}

// cutStreams is the base of the stream numbers for requests that are sent without their value.
const cutStreams = 1 << 16
