package memcache

import (
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/memcache/ascii"
)

// noFlush is the value of Server.flushSecond when no flush_all is pending.
const noFlush = 0

// flushAll implements flush_all, which invalidates all items now or after a delay. A new flush_all replaces a pending
// one.
func flushAll(w *worker, _ *session) wire.Next {
	r := &w.request
	w.noteNoreply()
	w.count(flushCommands)
	if w.server.config.FlushDisabled {
		return w.reply("CLIENT_ERROR flush_all not allowed\r\n")
	}
	words := 1
	if w.noreply {
		words = 2
	}
	exptime := int32(0)
	if r.Len() != words {
		var ok bool
		if exptime, ok = w.dialect.Int32(r.Token(1)); !ok {
			return w.reply(replyExptime)
		}
	}
	w.flush(int64(exptime))
	return w.reply(replyOK)
}

// flush runs flush_all for both protocols.
func (w *worker) flush(exptime int64) {
	w.Walked()
	w.server.flush(exptime, w.NowMS)
	w.flushing = w.server.flushDue(w.NowMS)
	w.ObserveAll()
}

// flush performs or schedules a flush_all. Because memcached's clock counts whole seconds, a delayed flush covers one
// entire second, and items stored during that second are invalid immediately. The covered second is the one before the
// time that the client gave. In the old dialect with CAS disabled, it is one second later.
func (s *Server) flush(seconds, nowMS int64) {
	s.flushing.Lock()
	defer s.flushing.Unlock()
	second := nowMS / 1000
	inSeconds := s.dialect == ascii.Old && s.config.CASDisabled // in that case an immediate flush also covers the current second
	switch {
	case seconds > relativeMaxSeconds && seconds*1000 <= s.clockStartMS():
		s.oldestMS.Store(0)
		s.plan(noFlush) // a time before memcached's clock began cancels the flush
		return
	case seconds > relativeMaxSeconds:
		second = seconds - 1
	case seconds > 0:
		second += seconds - 1
	default:
		if !inSeconds {
			second = noFlush
		}
		s.oldestMS.Store(nowMS)
		s.flushStore(second)
		return
	}
	if inSeconds {
		second++
	}
	s.oldestMS.Store(second*1000 + 1000)
	s.plan(second)
}

// The method `plan` schedules a flush that covers the given second.
func (s *Server) plan(second int64) {
	s.flushSecond.Store(second)
	s.keepState()
}

// PendingFlush returns the Unix second that a pending flush_all covers.
func (s *Server) PendingFlush() (second int64, pending bool) {
	second = s.flushSecond.Load()
	return second, second != noFlush
}

// UnixMS converts the time of the loops' clock to the time in which flushes are scheduled.
func (s *Server) UnixMS(loopMS int64) int64 { return s.now(loopMS) }

// AdoptFlush schedules another node's pending flush_all, unless its second has passed or this node has one already.
// `loopMS` is the time of the loops' clock. Any goroutine may call AdoptFlush.
func (s *Server) AdoptFlush(second, loopMS int64) {
	s.flushing.Lock()
	defer s.flushing.Unlock()
	if s.flushSecond.Load() == noFlush && second >= s.now(loopMS)/1000 {
		s.oldestMS.Store(second*1000 + 1000)
		s.plan(second)
	}
}

// flushDue reports whether the pending flush covers the current second. During a covered second, all items count as
// absent. Once that second has passed, flushDue performs the flush.
func (s *Server) flushDue(nowMS int64) (covered bool) {
	second := s.flushSecond.Load()
	switch now := nowMS / 1000; {
	case second == noFlush || now < second:
		return false
	case now == second:
		return true
	}
	s.flushing.Lock() // other loops must wait, or the flush could remove items that they store afterwards
	defer s.flushing.Unlock()
	if s.flushSecond.Load() == second {
		s.flushStore(noFlush)
	}
	return false
}
