package memcache

import (
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/memcache/ascii"
	base "github.com/pandabeardb/panda/wire/worker"
)

// state is the kind of input that a session expects next.
type state uint8

const (
	stateLine      state = iota // a command line
	stateBody                   // the data of a store command, copied into its item
	stateSkip                   // the data of a store command that failed
	stateKeys                   // the remaining keys of a get
	stateDiscard                // the rest of a line whose reply is known
	stateDump                   // the last byte of `stats detail dump`, held until the reply is complete
	stateWalk                   // like stateDump, but for a command that scans all items
	stateWatch                  // anything; a watcher's input is discarded
	stateToken                  // a line from an unauthenticated client; see authtoken.go
	stateTokenData              // the data block with an unauthenticated client's credentials
	stateFirst                  // the first byte, which selects the protocol
	statePacket                 // a request of the binary protocol
	stateLongKey                // the rest of a binary request whose key is too long
	stateSASL                   // the data of opcodes 21 and 22
)

// Internal results of a step, in addition to those that a session returns.
const (
	working  wire.Next = 1<<7 + iota // the request continues with the following bytes
	finished                         // a request was answered
)

// session is the state of one client connection.
type session struct {
	worker  *worker
	state   state
	between state     // the state between requests: stateLine or statePacket
	scanned int       // stateLine: bytes already searched for a newline
	skip    int       // stateSkip: bytes left to skip
	keys    keys      // stateKeys
	exptime int32     // stateKeys: as given to gat
	verdict string    // stateDiscard: the reply when the line ends
	dumped  int       // stateDump: lines already appended
	walk    *itemWalk // stateWalk
	store   store     // stateBody
	packet  packet    // the binary request in progress

	authenticated bool       // always true if no authentication is required
	token         *tokenData // stateTokenData
	sasl          *saslState // nil before opcode 21 or 22

	fd      int32       // the descriptor, as trace lines show it
	ending  wire.Reason // the reason for returning Close, if the client requested it
	watcher *watcher    // stateWatch
	conn    *connection // visible to other loops
	status  uint64      // the last value stored in conn.status
	fetches base.Fetches
}

// Feed implements wire.Session.
func (s *session) Feed(in []byte, out *wire.Out) (int, wire.Next) {
	w := s.worker
	if s.fetches.Awaits() {
		return 0, wire.Wait
	}
	w.beginTurn(s, out)
	n, next := s.run(in)
	if next == wire.More || next == wire.Close || next == wire.Cut {
		w.Drop(&s.fetches)
	}
	s.note(out.NowMS)
	w.endTurn()
	return n, next
}

// run executes requests until the input is used up, the output is full or the turn is over.
func (s *session) run(in []byte) (used int, next wire.Next) {
	w := s.worker
	prefetched := 0
	for used < len(in) {
		if used >= prefetched && s.state == s.between {
			prefetched = used + s.prefetch(in[used:])
		}
		n, p := s.step(in[used:])
		used += n
		switch p {
		case working:
		case finished:
			if w.Out.Full() {
				return used, wire.Full
			}
			if w.turnOver() {
				return used, w.yield(used < len(in))
			}
		case wire.Yield:
			return used, w.yield(true)
		case wire.Close:
			return used, s.closeAction()
		case wire.Park:
			return len(in), p
		default:
			return used, p
		}
	}
	return used, wire.More
}

// step does one piece of work, and returns the number of bytes consumed.
func (s *session) step(in []byte) (n int, p wire.Next) {
	switch s.state {
	case stateLine:
		return s.line(in)
	case statePacket:
		return s.request(in)
	case stateBody:
		return s.body(in)
	case stateSkip:
		n = min(s.skip, len(in))
		if s.skip -= n; s.skip > 0 {
			return n, working
		}
		s.state = s.between
		return n, finished
	case stateKeys:
		return s.moreKeys(in)
	case stateDump:
		return s.dump()
	case stateWalk:
		return s.continueWalk()
	case stateWatch:
		return len(in), wire.Park
	case stateToken:
		return s.tokenLine(in)
	case stateTokenData:
		return s.tokenBlock(in)
	case stateFirst:
		return s.first(in)
	case stateLongKey:
		return s.longKey(in)
	case stateSASL:
		return s.saslData(in)
	default:
		return s.discard(in)
	}
}

// The method `line` runs the command line at the start of the input.
func (s *session) line(in []byte) (n int, p wire.Next) {
	w := s.worker
	if s.scanned > 0 {
		if _, n = ascii.Line(in[s.scanned:]); n == 0 {
			return s.incomplete(in)
		}
		s.scanned = 0
	}
	line, n := w.line(in)
	if n == 0 {
		return s.incomplete(in)
	}
	w.unread = 0
	p = w.command(s, line, n)
	return n - w.unread, p
}

// The method `incomplete` handles a line without an ending. As in memcached, a line of more than MaxLine bytes closes
// the connection unless the command is a get. The keys of a get are processed as they arrive.
func (s *session) incomplete(in []byte) (n int, p wire.Next) {
	if len(in) <= ascii.MaxLine {
		s.scanned = len(in)
		return 0, wire.More
	}
	s.scanned = 0
	return s.longGet(in)
}

// discard drops the rest of a line, and answers at its end.
func (s *session) discard(in []byte) (n int, p wire.Next) {
	if _, n = ascii.Line(in); n == 0 {
		return len(in), wire.More
	}
	s.worker.replyAlways(s.verdict)
	s.verdict = ""
	s.state = stateLine
	return n, finished
}

// Body implements wire.Session.
func (s *session) Body(dst [][]byte) [][]byte {
	if s.state != stateBody {
		return dst
	}
	return s.store.room(dst)
}

// Filled implements wire.Session. Only a binary request can finish here, because the \r\n after a text protocol value
// always arrives through Feed.
func (s *session) Filled(n int, out *wire.Out) wire.Next {
	st := &s.store
	st.got += n
	if !st.packet || st.got < st.len {
		return wire.More
	}
	return s.filled(out)
}

// Close implements wire.Session.
func (s *session) Close(why wire.Reason) {
	if s.state == stateBody {
		s.worker.Handle.Discard(s.store.item)
		s.store = store{}
	}
	s.worker.Drop(&s.fetches)
	s.closeAuth()
	s.endWalk()
	s.state = stateDiscard
	s.traceClosed(why)
	s.leave()
}
