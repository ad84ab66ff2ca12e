package wire

import (
	"sync/atomic"
	"time"
)

// Next is the action that a Session requests when a call returns.
type Next uint8

const (
	// More means that all usable input was consumed, and the session needs more.
	More Next = iota
	// Yield means that the turn is used up, although complete requests may remain. The session is fed the rest after
	// the loop's other connections have had their turns.
	Yield
	// Full means that Out has reached its cap, or that the session must wait for Out.Barrier before it consumes more.
	// The session is fed the remaining input when the output has drained, and its socket is not read until then.
	Full
	// Close means to write the output and then close the connection.
	Close
	// Park is like More, but the session, which must implement Parked, expects to produce output without further input.
	// The session keeps being resumed as long as it returns Park.
	Park
	// Wait is like Park, but in the middle of a request. Until Resume returns something else, the connection is not
	// read, the end of its stream is not noticed, and a server stop does not close it.
	Wait
	// Sleep is like Park, but ticks and Server.Wake skip the session, so any number of sleepers costs no processor
	// time. The session is resumed at Out.ResumeAtMS, by netio.Server.ResumeOne, and when its output has drained.
	Sleep
	// Cut is like Close, but does not linger. Further input from the client causes a reset, which may destroy replies
	// still in flight.
	Cut
)

// Reason is the reason why a connection ended.
type Reason uint8

const (
	BySession Reason = iota // the session returned Close
	ByPeer                  // the peer closed its side
	ByError                 // the socket failed
	ByIdle                  // the idle timeout expired
	ByStop                  // the server is stopping
)

// A Session is the protocol state of one client connection. It does no I/O, starts no goroutine and never blocks,
// except briefly on a shard's lock.
type Session interface {
	// Feed passes the unconsumed input to the session, and returns how many bytes the session consumed. The rest is
	// passed again later, followed by any new input. The input slice is borrowed until Feed returns. If Feed sets an
	// Out.Barrier that has not been passed, the returned action is delayed until the barrier is passed. The method
	// Close may still be called meanwhile.
	Feed(in []byte, out *Out) (n int, next Next)

	// Body appends to dst the buffers that should receive the next input bytes unparsed, in order and up to dst's
	// capacity. netio may read directly into them and call Filled, or it may pass the bytes to Feed as usual.
	Body(dst [][]byte) [][]byte

	// Filled reports that n bytes have been read into the buffers from Body. That may complete a request, so Filled may
	// append replies to `out`.
	Filled(n int, out *Out) Next

	// Close is the last call, made when the connection has ended. The session must release the resources that it has
	// reserved.
	Close(why Reason)
}

// Parked is a Session that may return Park, to wait for something other than input. A parked session is still fed. It
// may consume the input, or leave the input unconsumed and return Park, in which case the input is kept until the
// session is no longer parked.
type Parked interface {
	Session

	// Resume is called while the session is parked: on the loop's ticks, on netio.Server.Wake, and when the session's
	// output has drained. A session that returns Wait or Sleep with an Out.Barrier is resumed once that is passed, or at
	// once if it already is. Resume is never called while output is pending or Out.Barrier has not been passed. Calls may be
	// spurious, and netio.Server.Nudge causes a call even if the session is not parked. The result means:
	//   - Park, Wait, Sleep: stay parked, in that manner.
	//   - Full: resume again when the output has drained.
	//   - Yield: resume again after the loop's other connections.
	//   - More: stop being parked, and feed the unconsumed input.
	//   - Close: close the connection.
	Resume(out *Out) Next
}

// Killable is a Parked session that can be killed while its peer is not reading. Resume is not called in that state, so
// netio.Server.Nudge calls Killed instead. If Killed returns true, the connection is closed and its pending output
// dropped.
type Killable interface {
	Parked
	Killed() bool
}

// Transport holds the network layer's counters for a protocol's statistics. All values are totals since the start,
// except those marked as current.
type Transport struct {
	CurrentConnections  int64
	BarredConnections   int64 // current: waiting for Out.Barrier
	TotalConnections    int64
	RejectedConnections int64 // over the connection limit
	IdleKicks           int64 // closed by the idle timeout
	BytesRead           int64
	BytesWritten        int64
	AcceptingPaused     bool  // current: accepting is paused at the connection limit
	ListenDisabled      int64 // how often accepting was paused
	TLSHandshakeErrors  int64 // handshakes that failed after the client had sent data
	TLSRecordErrors     int64 // connections closed because of a bad record
	TLSNewSessions      int64 // handshakes that did not resume a session

	Datagrams DatagramCounts
	Loops     LoopWork // for all clients
}

// LoopWork is the total work of all event loops, as of their last ticks.
type LoopWork struct {
	Cycles int64         // wake-ups
	Busy   time.Duration // estimated from a sample of the cycles
}

// Peer describes the endpoints of a connection.
type Peer struct {
	FD      int    // the socket's number, as statistics and logs show it
	Network string // "tcp", "unix", "udp"
	Remote  string // "127.0.0.1:53124", "[::1]:53124"; "" for unix
	Local   string // the server's address: "127.0.0.1:11211", or the socket's path

	Framing *Framing // nil without TLS
}

// An Interrupting session can be fed in the middle of another session's very long turn on the same loop.
type Interrupting interface {
	Session
	Interrupts() bool // reports whether it may interrupt now
}

// Buffering is a Session whose client may write any amount before it reads. netio keeps feeding the session while its
// output is blocked, and buffers that output in memory.
type Buffering interface {
	Session
	// OutputBudget returns the budget that buffered output is charged to. If it returns nil, the session is not fed
	// while its output is blocked, like an ordinary Session.
	OutputBudget() *Budget
	// OutputWaits receives the number of unwritten bytes. It is called whenever that number grows, and on each tick. It is
	// also called with 0 once all bytes are written. If it returns false, the connection is closed at once.
	OutputWaits(bytes, nowMS int64) bool
	// OutputDropped reports that the connection is being closed because the budget is used up and the
	// client does not read.
	OutputDropped(bytes int64)
}

// Budget is memory that many connections share. Any goroutine may use it.
type Budget struct {
	Used, Limit atomic.Int64 // bytes
}

// Allows reports whether the given number of additional bytes fits within the limit.
func (b *Budget) Allows(bytes int64) bool { return b.Used.Load()+bytes <= b.Limit.Load() }

// A HalfClosing session may have replies outstanding when its peer has closed its sending side.
type HalfClosing interface {
	Parked

	// InputEnded is called at the end of the input. If it returns true, the session is treated as if it had returned
	// Wait, and it must eventually return Close.
	InputEnded() bool
}

// A Relaying session forwards its requests, so replies may be outstanding when the server stops.
type Relaying interface {
	Parked

	// InputStopped is called when a stop ends the input. The result means the same as that of HalfClosing.InputEnded.
	InputStopped() bool
}
