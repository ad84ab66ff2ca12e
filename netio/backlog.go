package netio

import "github.com/pandabeardb/panda/wire"

// A client of a wire.Buffering session may write a whole pipeline before it reads any reply. If the server stopped
// reading when output is blocked, as it does for other sessions, client and server would deadlock. So when output is
// blocked and more input is available, the output moves to the connection's backlog and the session continues to be
// fed. The backlog is written before Conn.out.
//
// Once the session's budget is used up, the connection does stall. A client that reads its replies continues
// at its own pace. A client that does not read them is disconnected.

const (
	backlogChunk = 64 << 10 // chunks let a backlog grow without copying, and shrink as it is written

	// These constants set how long a client may go without reading while the budget is used up. Clients that hold a
	// large share of the budget are disconnected first, which usually makes room for the others.
	largeBacklogPatienceMS = 2000
	smallBacklogPatienceMS = 10_000
	largeBacklogShare      = 4 // a backlog is large if it holds a quarter of the used budget
)

// backlog holds the blocked output of a wire.Buffering session. It exists until all output is written.
type backlog struct {
	budget    *wire.Budget
	chunks    [][]byte
	bytes     int64 // total size of the chunks
	writtenMS int64 // when the socket last accepted bytes
}

// queued is the number of bytes in c's backlog.
func (c *Conn) queued() int64 {
	if c.backlog == nil {
		return 0
	}
	return c.backlog.bytes
}

// unwritten is the number of bytes that wait for c's socket.
func (c *Conn) unwritten() int64 {
	if c.out == nil {
		return c.queued()
	}
	return c.queued() + int64(c.out.Len())
}

// hasInput reports whether there may be new input for c's session.
func (c *Conn) hasInput() bool {
	return c.flags&closing == 0 && (c.flags&readable != 0 || len(c.rest) > 0 && c.flags&needsInput == 0)
}

// beginBacklog creates a backlog for c if its session has an output budget.
func (l *Core) beginBacklog(c *Conn) {
	s, ok := c.session.(wire.Buffering)
	if !ok {
		return
	}
	budget := s.OutputBudget()
	if budget == nil {
		return
	}
	c.backlog = &backlog{budget: budget, writtenMS: l.clock.NowMS()}
	l.setWaitFlags(c, c.flags|backlogged)
	if c.flags&inBacklogs == 0 {
		c.flags |= inBacklogs
		l.backlogs = append(l.backlogs, c)
	}
}

// extendBacklog is called with output that the socket did not accept. It reports whether it moved the output to the
// backlog, so that c may continue. It may close c.
func (l *Core) extendBacklog(c *Conn, out *wire.Out) bool {
	if c.backlog == nil {
		if l.beginBacklog(c); c.backlog == nil {
			return false
		}
	}
	b, n := c.backlog, int64(out.Len())
	if !l.checkOutputLimit(c, b.bytes+n) || !c.hasInput() || c.session.(wire.Buffering).OutputBudget() == nil || !b.budget.Allows(n) {
		return false
	}
	b.budget.Used.Add(n)
	for out.Len() > 0 {
		l.vecs = out.AppendVectors(l.vecs[:0], vectorsMax)
		before := b.bytes
		for _, v := range l.vecs {
			b.append(v)
		}
		clear(l.vecs)
		out.Advance(int(b.bytes - before))
	}
	return true
}

// checkOutputLimit asks c's session whether the session allows this much unwritten output, and closes c if not.
func (l *Core) checkOutputLimit(c *Conn, bytes int64) bool {
	if s, ok := c.session.(wire.Buffering); ok && !s.OutputWaits(bytes, l.clock.NowMS()) {
		l.kill(c, wire.BySession)
		return false
	}
	return true
}

func (b *backlog) append(p []byte) {
	b.bytes += int64(len(p))
	for len(p) > 0 {
		last := len(b.chunks) - 1
		if last < 0 || len(b.chunks[last]) == cap(b.chunks[last]) {
			b.chunks = append(b.chunks, make([]byte, 0, backlogChunk))
			last++
		}
		n := min(len(p), cap(b.chunks[last])-len(b.chunks[last]))
		b.chunks[last], p = append(b.chunks[last], p[:n]...), p[n:]
	}
}

// advance drops n bytes that were written.
func (b *backlog) advance(n int) {
	b.bytes -= int64(n)
	b.budget.Used.Add(-int64(n))
	for n > 0 && n >= len(b.chunks[0]) {
		n -= len(b.chunks[0])
		b.chunks[0], b.chunks = nil, b.chunks[1:]
	}
	if n > 0 {
		b.chunks[0] = b.chunks[0][n:]
	}
}

// writeBacklog writes c's backlog. It returns 0 once the backlog is empty, and otherwise Again or Broken.
func (l *Core) writeBacklog(c *Conn) int {
	for b := c.backlog; b.bytes > 0; {
		l.vecs = append(l.vecs[:0], b.chunks[:min(len(b.chunks), vectorsMax)]...)
		want := 0
		for _, v := range l.vecs {
			want += len(v)
		}
		n := l.host.WriteVectors(int(c.fd), l.vecs)
		clear(l.vecs)
		if n < 0 {
			return n
		}
		c.of.Counts.BytesWritten.Add(int64(n))
		b.advance(n)
		b.writtenMS = l.clock.NowMS()
		if n < want {
			return Again
		}
	}
	return 0
}

// drainBacklog writes the backlog of a connection that is not stalled. It reports whether c is alive.
func (l *Core) drainBacklog(c *Conn) bool {
	switch l.writeBacklog(c) {
	case Broken:
		l.kill(c, wire.ByError)
		return false
	case 0:
		l.endBacklog(c)
	}
	return true
}

// endBacklog is called when all of c's output is written.
func (l *Core) endBacklog(c *Conn) {
	if s, ok := c.session.(wire.Buffering); ok {
		s.OutputWaits(0, l.clock.NowMS())
	}
	c.dropBacklog()
	c.activeMS = l.clock.NowMS()
	l.setWaitFlags(c, c.flags&^backlogged)
}

func (c *Conn) dropBacklog() {
	if n := c.queued(); n > 0 {
		c.backlog.budget.Used.Add(-n)
	}
	c.backlog = nil
}

// setWaitFlags changes c's flags, and requests write events while c is stalled or has a backlog.
func (l *Core) setWaitFlags(c *Conn, flags connFlags) {
	before, now := c.flags&(stalled|backlogged) != 0, flags&(stalled|backlogged) != 0
	if c.flags = flags; before != now {
		l.host.WantWrite(int(c.fd), now)
	}
}

// tickBacklogs enforces the limits that depend on time, and resumes stalled connections once their output budget has
// room again.
func (l *Core) tickBacklogs(now int64) {
	for _, c := range l.backlogs {
		if c.flags&(backlogged|barred|gone) == backlogged && l.checkOutputLimit(c, c.unwritten()) {
			l.tickBacklog(c, now)
		}
	}
	kept := l.backlogs[:0]
	for _, c := range l.backlogs {
		if c.flags&(backlogged|gone) == backlogged {
			kept = append(kept, c)
		} else {
			c.flags &^= inBacklogs
		}
	}
	clear(l.backlogs[len(kept):])
	l.backlogs = kept
}

func (l *Core) tickBacklog(c *Conn, now int64) {
	if c.flags&stalled != 0 && c.hasInput() && l.drain(c) {
		l.queue(c)
		return
	}
	b := c.backlog
	if b == nil || b.budget.Allows(c.unwritten()-b.bytes) || b.bytes == 0 && !c.hasInput() {
		return
	}
	patienceMS := int64(smallBacklogPatienceMS)
	if c.unwritten() >= b.budget.Used.Load()/largeBacklogShare {
		patienceMS = largeBacklogPatienceMS
	}
	if now-b.writtenMS >= patienceMS {
		if s, ok := c.session.(wire.Buffering); ok {
			s.OutputDropped(c.unwritten())
		}
		l.kill(c, wire.BySession)
	}
}
