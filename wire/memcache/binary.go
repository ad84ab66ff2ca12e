package memcache

import (
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/memcache/ascii"
	"github.com/pandabeardb/panda/wire/memcache/binary"
)

// The binary protocol is another encoding of the same commands. A request passes through
//
//	Feed -> run -> request -> serve -> row of packetTable -> functions shared with the text command
//
// If it has a value, it continues through body or Filled to finishPacket.

// bodyMax is the longest body that the new dialect accepts (ITEM_SIZE_MAX_UPPER_LIMIT).
const bodyMax = 1 << 30

// packet is the state of a binary request that needs more input.
type packet struct {
	binary.Reply
	quiet     bool
	status    binary.Status // the status to reply with, in stateLongKey
	mechanism int           // stateSASL: length of the mechanism name at the start of data
	data      []byte        // the data received so far, in stateSASL
}

// setProtocol selects the session's protocol.
func (s *session) setProtocol(p Protocol) {
	switch p {
	case ProtocolAuto:
		s.state = stateFirst
	case ProtocolASCII:
		s.between, s.state = stateLine, stateLine
	default:
		s.between, s.state = statePacket, statePacket
	}
}

// The method `first` selects the protocol from a connection's first byte.
func (s *session) first(in []byte) (n int, p wire.Next) {
	if in[0] == binary.RequestMagic {
		s.setProtocol(ProtocolBinary)
	} else {
		s.setProtocol(ProtocolASCII)
	}
	return 0, working
}

// prefetch prefetches the keys of the requests at the start of the input, and returns the number of bytes scanned.
func (s *session) prefetch(in []byte) int {
	if s.between == statePacket {
		return s.worker.prefetchPackets(in)
	}
	return s.worker.prefetchLines(in)
}

// The method `request` runs the binary request at the start of the input.
func (s *session) request(in []byte) (n int, p wire.Next) {
	w := s.worker
	n, err := w.asked.Parse(in)
	switch {
	case err != nil:
		return s.badRequest(err)
	case n == 0:
		return 0, wire.More
	}
	w.unread = 0
	p = w.serve(s)
	return n - w.unread, p
}

// badRequest handles a request that cannot be parsed. As in memcached, an overlong key is read completely before the
// error is sent.
func (s *session) badRequest(err error) (n int, p wire.Next) {
	if err != binary.ErrLongKey {
		return 0, wire.Close
	}
	w := s.worker
	q := &w.asked
	s.packet.Reply = q.Reply
	if s.packet.status = w.refusal(s); s.packet.status == binary.Success {
		s.packet.status = binary.Invalid
	}
	s.skip = binary.HeaderLen + int(q.ExtrasLen) + int(q.KeyLen)
	s.state = stateLongKey
	return 0, working
}

// longKey skips an overlong key, replies, and closes the connection.
func (s *session) longKey(in []byte) (n int, p wire.Next) {
	n = min(s.skip, len(in))
	if s.skip -= n; s.skip > 0 {
		return n, wire.More
	}
	s.answer(s.packet.status)
	return n, wire.Close
}

// serve runs the request in w.asked. It checks for errors that close the connection in the same order as memcached.
func (w *worker) serve(s *session) wire.Next {
	if status := w.refusal(s); status != binary.Success {
		w.answer(status)
		return wire.Close
	}
	row := &packets[w.asked.Opcode]
	if row.run == nil || w.asked.Opcode == binary.GetConfig && w.server.env.ClusterNodes == nil {
		w.answer(binary.UnknownCommand)
		return s.swallow(int(int32(w.asked.BodyLen))) // the whole body length, although extras and key are already consumed
	}
	if !row.command.Fits(&w.asked) {
		w.answer(binary.Invalid)
		return wire.Close
	}
	if row.flags&changes != 0 && w.cannotWrite() {
		return w.deferRequest(s, binary.HeaderLen+int(w.asked.ExtrasLen)+int(w.asked.KeyLen))
	}
	return row.run(w, s, row.command)
}

// refusal returns the status that rejects a request before dispatch, or Success.
func (w *worker) refusal(s *session) binary.Status {
	q := &w.asked
	switch {
	case !q.Consistent():
		return binary.UnknownCommand
	case q.BodyLen > bodyMax && w.dialect == ascii.New:
		return binary.Invalid
	case !s.authenticated && !packets[q.Opcode].preAuth:
		return binary.AuthFailed
	}
	return binary.Success
}

// answer replies with a status and its message, even to a quiet request.
func (w *worker) answer(status binary.Status) wire.Next {
	return w.explain(status, status.Text())
}

func (w *worker) explain(status binary.Status, text string) wire.Next {
	w.Out.Buf = w.asked.AppendText(w.Out.Buf, status, text)
	return finished
}

// succeed sends an empty success reply, unless the request is quiet.
func (w *worker) succeed(c *binary.Command) wire.Next {
	if !c.Quiet {
		w.Out.Buf = w.asked.AppendHeader(w.Out.Buf, binary.Success, 0, 0, 0, 0)
	}
	return finished
}

// answer is like worker.answer, but replies to the request saved in s.packet.
func (s *session) answer(status binary.Status) wire.Next {
	out := s.worker.Out
	out.Buf = s.packet.AppendText(out.Buf, status, status.Text())
	return finished
}

// swallow skips the next n bytes of input if n is positive.
func (s *session) swallow(n int) wire.Next {
	if n <= 0 {
		return finished
	}
	s.skip, s.state = n, stateSkip
	return working
}

// The method `filled` completes a request after Filled has received the last byte of its value.
func (s *session) filled(out *wire.Out) wire.Next {
	w := s.worker
	w.beginTurn(s, out)
	s.finishPacket()
	s.note(out.NowMS)
	w.endTurn()
	if out.Full() {
		return wire.Full
	}
	return wire.More
}
