package netio

import (
	"container/heap"

	"github.com/pandabeardb/panda/wire"
)

// Ticks do not visit sleeping sessions (wire.Sleep), so these sessions cost no processor time, however many there are.
// A sleeping session is resumed by Server.ResumeOne or Server.Nudge, at its deadline, or when its output has drained.

// dueMax is how many sessions one call of Due resumes. It equals the size of an event batch. The remaining sessions are
// resumed after the loop has handled any new events.
const dueMax = 256

// sleep marks c's session to be resumed on request, and also at atMS if that is not 0.
func (l *Core) sleep(c *Conn, atMS int64) {
	if c.flags&(closing|gone) != 0 {
		return
	}
	c.flags |= parked | sleeping
	if atMS > 0 {
		c.flags |= timed
		c.deadlineMS = atMS
		heap.Push(&l.sleepers, c)
		l.alarm()
	}
}

// endSleep clears c's sleeping state and deadline.
func (l *Core) endSleep(c *Conn) {
	if c.flags&timed != 0 {
		heap.Remove(&l.sleepers, int(c.place))
	}
	c.flags &^= sleeping | timed
}

// alarm asks the host to call Due at the earliest deadline.
func (l *Core) alarm() {
	if len(l.sleepers) > 0 {
		l.host.Alarm(l.sleepers[0].deadlineMS)
	}
}

// Due resumes the sessions whose deadline has passed.
func (l *Core) Due() {
	now := l.clock.NowMS()
	for n := 0; n < dueMax && len(l.sleepers) > 0 && l.sleepers[0].deadlineMS <= now; n++ {
		c := heap.Pop(&l.sleepers).(*Conn)
		c.flags &^= timed
		l.ResumeOne(c)
	}
	l.alarm()
}

// ResumeOne resumes c's session if it is parked. If its output is blocked, the session is resumed once the output has
// drained.
func (l *Core) ResumeOne(c *Conn) {
	if c.flags&(parked|closing|gone|stalled|barred|queued) == parked {
		l.resume(c)
	}
}

// Nudge resumes c's session even if it is not parked, so that the session can handle a notification. If c's output is
// blocked and the session reports that it was killed (wire.Killable), Nudge closes c.
func (l *Core) Nudge(c *Conn) {
	if c.flags&(closing|gone) != 0 {
		return
	}
	if _, ok := c.session.(wire.Parked); !ok {
		return
	}
	if c.flags&(stalled|barred) != 0 {
		if m, ok := c.session.(wire.Killable); ok && m.Killed() {
			l.kill(c, wire.BySession)
			return
		}
	}
	c.flags |= parked
	l.ResumeOne(c)
}

// sleepers is a heap of connections, ordered by deadline.
type sleepers []*Conn

func (s sleepers) Len() int           { return len(s) }
func (s sleepers) Less(i, j int) bool { return s[i].deadlineMS < s[j].deadlineMS }

func (s sleepers) Swap(i, j int) {
	s[i], s[j] = s[j], s[i]
	s[i].place, s[j].place = int32(i), int32(j)
}

// Push implements heap.Interface.
func (s *sleepers) Push(c any) {
	c.(*Conn).place = int32(len(*s))
	*s = append(*s, c.(*Conn))
}

// Pop implements heap.Interface.
func (s *sleepers) Pop() any {
	last := len(*s) - 1
	c := (*s)[last]
	(*s)[last] = nil
	*s = (*s)[:last]
	return c
}
