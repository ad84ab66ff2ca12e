package netio

import "github.com/pandabeardb/panda/wire"

// The barrier holds replies back until a shared counter has reached a given value.
//
// A session sets wire.Out.Barrier to the value that the counter must reach before the client may
// see its replies. Until then the connection is barred: its output stays in Conn.out and its
// events are only recorded. Handling those events can wait, because the next write detects a peer that has hung up or
// died. A barred connection therefore does not spin or block others. If the disk is slow, the connection holds its
// descriptor at most until the context of Stop ends.
//
// Another goroutine advances the counter and then reads Counts.Barred. A loop increments
// Counts.Barred and then reads the counter again. All four operations are sequentially consistent,
// so at least one side sees the other's write, and no wake-up is lost.

// passMax is how many connections one call of Passed releases. It equals the size of an event batch. Writing to that
// many connections takes about 1 ms. The remaining connections are released after the loop has handled any new events.
const passMax = 256

// bar makes c wait if out.Barrier has not been reached, and reports whether c waits.
func (l *Core) bar(c *Conn, out *wire.Out) bool {
	if l.passed(out.Barrier) {
		l.skipBarrier(c, out)
		return false
	}
	l.Counts.Barred.Add(1)
	if l.passed(out.Barrier) {
		l.Counts.Barred.Add(-1)
		l.skipBarrier(c, out)
		return false
	}
	if out != c.out {
		c.out = l.outs.get(l.outCap)
		out.MoveTo(c.out)
	}
	c.flags |= barred
	l.barred = append(l.barred, c)
	if !l.barBegan {
		l.barBegan = true
		l.host.Ready()
	}
	return true
}

// skipBarrier handles a barrier that was passed before c could wait for it. A session that waits or sleeps may need
// nothing else, so it is resumed, as it would be by Passed.
func (l *Core) skipBarrier(c *Conn, out *wire.Out) {
	out.Barrier = 0
	if c.flags&(waiting|sleeping) != 0 {
		l.queue(c)
	}
}

// BeganToWait reports whether a connection has begun to wait for the barrier since the last call. The end of an event
// batch is a good time to advance the counter, because one advance then releases all the batch's replies.
func (l *Core) BeganToWait() (began bool) {
	began, l.barBegan = l.barBegan, false
	return began
}

// The method `passed` reports whether the barrier's counter has reached `number`.
func (l *Core) passed(number uint64) bool {
	return l.barrier == nil || l.barrier.Load() >= number
}

// unbar ends c's wait for the barrier.
func (l *Core) unbar(c *Conn) {
	c.flags &^= barred
	c.out.Barrier = 0
	l.Counts.Barred.Add(-1)
}

// Passed must be called after the barrier's counter has advanced. It writes the output that was waiting. Released
// connections that have more to do are put on the ready list. Even if many connections wait for the same value, they
// delay the others by at most passMax writes.
func (l *Core) Passed() {
	l.passing, l.barred = l.barred, l.passing[:0]
	left := passMax
	for i, c := range l.passing {
		switch {
		case c.flags&gone != 0:
		case !l.passed(c.out.Barrier):
			l.barred = append(l.barred, c)
		case left == 0:
			l.barred = append(l.barred, l.passing[i:]...)
			clear(l.passing)
			l.passMore = true
			l.host.Ready()
			return
		default:
			left--
			l.pass(c)
		}
	}
	clear(l.passing)
}

// pass writes c's held output, and queues c if it has more to do.
func (l *Core) pass(c *Conn) {
	l.unbar(c)
	if c.flags&closing != 0 {
		c.deadlineMS = l.clock.NowMS() + closeStallMSMax // start the timeout now, because the peer has had nothing to read so far
	}
	if l.drain(c) && (len(c.rest) > 0 || c.flags&(readable|parked) != 0) {
		l.queue(c)
	}
}
