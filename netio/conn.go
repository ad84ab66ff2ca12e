package netio

import "github.com/pandabeardb/panda/wire"

// Conn is one connection of a Core. An idle Conn owns no buffer.
type Conn struct {
	session wire.Session
	of      *LoopClients
	out     *wire.Out // pending output: the socket is full, the barrier is not yet passed, or the session yielded
	backlog *backlog  // pending output that precedes Conn.out; see backlog.go
	rest    []byte    // input that the session has not consumed; a slice of Conn.own
	own     []byte    // a buffer of the loop's pool, nil most of the time

	activeMS   int64 // when the last byte arrived
	deadlineMS int64 // for a closing or sleeping connection
	discarded  int32 // bytes discarded while lingering
	fd         int32
	index      int32 // in Core.conns
	place      int32 // index in Core.sleepers, if the timed flag is set
	flags      connFlags
	heldTurns  uint8 // turns for which a yielding session's output has been held back
}

type connFlags uint32

const (
	readable   connFlags = 1 << iota // the socket may have more input
	hangup                           // keep reading until the end of the stream
	ended                            // the end of the stream was read
	needsInput                       // the session has seen Conn.rest and needs more input
	stalled                          // the socket accepted only part of Conn.out
	queued                           // on the ready list
	closing                          // the session is closed; write pending output, then close
	lingering                        // closing, all output is written, and the write side is shut down
	kickable                         // the idle timeout applies
	gone                             // closed
	parked                           // the session is to be resumed
	waiting                          // the session returned Wait, so it must be resumed before it is fed
	inParked                         // the connection is listed in Core.parked, but may no longer be parked
	neverFed                         // the session has received no input yet
	cut                              // close without lingering once all output is written
	sleeping                         // parked, but skipped by Core.Resume
	timed                            // in Core.sleepers
	barred                           // Conn.out, which may be empty, waits for the barrier
	backlogged                       // the connection has a backlog
	inBacklogs                       // the connection is listed in Core.backlogs, but may no longer have a backlog
)

// FD is the file descriptor.
func (c *Conn) FD() int { return int(c.fd) }

// Gone reports whether the connection is closed.
func (c *Conn) Gone() bool { return c.flags&gone != 0 }

// readsAtOnce reports whether an event for c would be followed by a read.
func (c *Conn) readsAtOnce() bool {
	return c.flags&(stalled|backlogged|barred|queued|closing|gone|waiting) == 0 && len(c.rest) == 0
}

// keep saves unconsumed input for the next Feed of c's session. If c has its own buffer, the input is already a slice
// of that buffer. Otherwise the input is in the loop's buffer, which is valid only for this turn, so the input is
// copied.
func (l *Core) keep(c *Conn, rest []byte) {
	switch {
	case len(rest) == 0:
		if c.own != nil {
			l.buffers.put(c.own)
			c.own, c.rest = nil, nil
		}
	case c.own != nil:
		c.rest = rest
	default:
		c.own = l.buffers.get(len(rest))
		c.rest = c.own[:copy(c.own, rest)]
	}
}

// settle moves c.rest to a smaller buffer, because that input may stay buffered for a long time.
func (l *Core) settle(c *Conn) {
	if len(c.own) < 4*len(c.rest) || len(c.own) == 1<<bufferShiftMin {
		return
	}
	old := c.own
	c.own = l.buffers.get(len(c.rest))
	c.rest = c.own[:copy(c.own, c.rest)]
	l.buffers.put(old)
}

// grow moves c.rest to the front of a buffer that is large enough to be at least half empty afterwards.
func (l *Core) grow(c *Conn) {
	if 2*len(c.rest) <= len(c.own) {
		c.rest = c.own[:copy(c.own, c.rest)]
		return
	}
	old := c.own
	c.own = l.buffers.get(2 * len(c.rest))
	c.rest = c.own[:copy(c.own, c.rest)]
	l.buffers.put(old)
}
