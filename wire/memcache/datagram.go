package memcache

import (
	"bytes"
	"math"
	"net/netip"

	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/memcache/ascii"
	"github.com/pandabeardb/panda/wire/memcache/binary"
	base "github.com/pandabeardb/panda/wire/worker"
)

// A request datagram is a frame header followed by one or more requests. The first byte after the header selects the
// protocol. Reply datagrams have the same header:
//
//	request id    2 bytes, chosen by the client and echoed
//	sequence      2 bytes, the datagram's number within the reply, from 0; ignored in a request
//	total         2 bytes, the number of datagrams in the reply; 1 in a request
//	reserved      2 bytes, 0; ignored in a request
//	payload       at most 1,392 bytes
//
// The following behavior matches both memcached versions:
//
//   - A datagram without a payload, or with a total other than 1, is dropped.
//   - Each request gets its own reply, with its own sequence numbers. So does each key of a get; the
//     reply for the last key includes the END.
//   - An empty reply (a miss, a quiet request, quit) is treated according to its position among the replies that are
//     sent together.
//     If it comes first, it is a bare header with total 0. Otherwise it is omitted.
//   - An incomplete request at the end of a datagram gets no reply.
//
// These differences are deliberate: an incomplete value is not continued from later datagrams, and
// quit does not affect later datagrams. watch, metadump and mgdump are refused, because in memcached
// they take over the socket.
const (
	frameHead    = 8
	framePayload = wire.DatagramMax - frameHead // UDP_DATA_SIZE
	frameVectors = 8                            // pieces of output gathered per datagram
	replyKeepMax = 64 << 10                     // a larger buffer is not kept for the next reply
)

// datagrams implements wire.Datagrams for one socket of one loop.
type datagrams struct {
	session session // runs the current datagram
	source  netip.AddrPort
	in      []byte   // the unconsumed part of the datagram
	out     wire.Out // the reply being built or sent
	packets bool     // the datagram uses the binary protocol

	id       [2]byte
	sequence uint16
	total    uint16
	sending  bool // out holds a complete reply
	first    bool // this is the first reply of a batch, so it is sent even if it is empty
	vectors  [frameVectors][]byte
}

// OpenDatagrams makes the session of a loop's socket.
func (s *Server) OpenDatagrams(loop int, peer wire.Peer) wire.Datagrams {
	w := s.workers[loop]
	d := &datagrams{session: session{worker: w, fd: int32(peer.FD), authenticated: true}}
	d.session.enter(peer, w.SeenMS)
	d.session.conn.datagrams = d
	return d
}

// Datagram implements wire.Datagrams.
func (d *datagrams) Datagram(in []byte, from netip.AddrPort) {
	d.Drop()
	if len(in) <= frameHead || in[4] != 0 || in[5] != 1 {
		return
	}
	d.id = [2]byte(in)
	d.in, d.source = in[frameHead:], from
	d.first = true
	if d.packets = d.in[0] == binary.RequestMagic; d.packets {
		d.session.begin(ProtocolBinary)
	} else {
		d.session.begin(ProtocolASCII)
	}
}

// Reply implements wire.Datagrams.
func (d *datagrams) Reply(dst []byte, nowMS int64) (n int, next wire.Next) {
	if !d.sending {
		if next = d.answer(nowMS); next != wire.Full {
			return 0, next
		}
	}
	n = d.frame(dst)
	if d.out.Len() > 0 {
		return n, wire.Full
	}
	d.sending = false
	if cap(d.out.Buf) > replyKeepMax {
		d.out.Buf = nil
	}
	if len(d.in) > 0 {
		return n, wire.Full
	}
	return n, wire.More
}

// begin resets the session for a new datagram. Unlike a connection, a socket may change its protocol with each
// datagram.
func (s *session) begin(p Protocol) {
	s.setProtocol(p)
	s.store = store{}
	s.scanned, s.ending = 0, wire.BySession
}

// abandon releases the resources of the request in progress.
func (s *session) abandon() {
	if s.state == stateBody {
		s.worker.Handle.Discard(s.store.item)
		s.store = store{}
	}
	s.endWalk()
	s.state = s.between
}

// The method `answer` runs requests until it has a reply to send (Full) or the input is used up (More). It returns
// Yield in the middle of a long listing.
func (d *datagrams) answer(nowMS int64) wire.Next {
	s := &d.session
	w := s.worker
	d.out.NowMS = nowMS
	for len(d.in) > 0 {
		w.beginTurn(s, &d.out)
		p := d.request()
		s.note(nowMS)
		w.endTurn()
		switch {
		case p == wire.Yield && s.state != stateKeys:
			return wire.Yield
		case p == wire.Close:
			d.in = nil
		case p == wire.More:
			d.Drop()
			return wire.More
		}
		if d.send(p) {
			return wire.Full
		}
	}
	d.Drop()
	return wire.More
}

// The method `request` runs one request, or handles one key of a multi-key request.
func (d *datagrams) request() wire.Next {
	s := &d.session
	if s.state == stateLine && bytes.IndexByte(d.in, '\n') < 0 {
		return wire.More
	}
	if w := s.worker; s.IsIdle() && w.server.env.IsMisdirected != nil && w.server.env.IsMisdirected(w.Index, d.in, d.packets) {
		if d.packets {
			_, _ = w.asked.Parse(d.in) // IsMisdirected has parsed it too
		}
		return w.refuseWrite(s, textMisdirected)
	}
	for len(d.in) > 0 {
		if s.state == stateLine || s.state == stateKeys {
			s.worker.Work = 1 // ends the turn after each key of a list
		}
		n, p := s.step(d.in)
		d.in = d.in[n:]
		if p != working {
			return p
		}
		if s.state != stateKeys {
			s.worker.Work = base.TurnWork
		}
	}
	return wire.More
}

// send prepares the output as a reply, and reports whether it must be sent.
func (d *datagrams) send(p wire.Next) bool {
	n := d.out.Len()
	switch {
	case n > 0:
	case !d.first, p == wire.Close && d.session.ending != wire.ByPeer, p == finished && !d.packets:
		return false // memcached sends nothing in these cases
	}
	d.sequence = 0
	d.total = uint16(min((n+framePayload-1)/framePayload, math.MaxUint16))
	d.sending = true
	d.first = p == finished && n > 0 && d.sendsAtOnce()
	return true
}

// sendsAtOnce reports whether memcached would send this reply and the earlier ones immediately, without waiting for
// later ones. memcached does so for binary noop, binary errors without a key, mn, and the reply to a get in 1.6.18.
func (d *datagrams) sendsAtOnce() bool {
	b := d.out.Buf
	switch {
	case d.packets:
		const opcode, key, status, noop = 1, 2, 6, 0x0a
		failed := len(b) > status+1 && b[status]|b[status+1] != 0
		return failed && b[key]|b[key+1] == 0 || len(b) > opcode && b[opcode] == noop
	case bytes.HasPrefix(b, []byte("MN")):
		return true
	}
	return d.session.worker.dialect == ascii.Old && (bytes.HasPrefix(b, []byte("VALUE ")) || string(b) == replyEnd)
}

// frame makes the next datagram.
func (d *datagrams) frame(dst []byte) int {
	copy(dst, d.id[:])
	dst[2], dst[3] = byte(d.sequence>>8), byte(d.sequence)
	dst[4], dst[5] = byte(d.total>>8), byte(d.total)
	dst[6], dst[7] = 0, 0
	d.sequence++
	n := 0
	if b, plain := d.out.Plain(); plain {
		n = copy(dst[frameHead:wire.DatagramMax], b)
	} else {
		for _, v := range d.out.AppendVectors(d.vectors[:0], frameVectors) {
			n += copy(dst[frameHead+n:wire.DatagramMax], v)
		}
		clear(d.vectors[:])
	}
	d.out.Advance(n)
	return frameHead + n
}

// Drop implements wire.Datagrams.
func (d *datagrams) Drop() {
	d.in, d.sending = nil, false
	d.out.Drop()
	d.session.abandon()
}

// Close implements wire.Datagrams.
func (d *datagrams) Close() {
	d.Drop()
	d.session.leave()
}

// appendConn appends the socket's entry in `stats conns`. It shows the sender if the stats request came through this
// socket, and otherwise the listening address.
func (d *datagrams) appendConn(l *connList, c *connection, own bool, since int64) {
	l.line("UDP", "", "UDP")
	local := c.peer.Local
	if own {
		source := d.source.String()
		l.line("addr", datagramNetworkOf(source), source)
		l.line("listen_addr", datagramNetworkOf(local), local)
		l.line("state", "", "conn_parse_cmd")
		l.since(0)
		return
	}
	l.line("addr", datagramNetworkOf(local), local)
	l.line("state", "", "conn_read")
	l.since(since)
}

func datagramNetworkOf(address string) string {
	if address != "" && address[0] == '[' {
		return "udp6:"
	}
	return "udp:"
}
