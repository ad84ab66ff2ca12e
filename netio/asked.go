package netio

import (
	"sync"
	"time"
)

// resumeRequests holds other goroutines' requests to resume sessions of a loop. Requests can arrive after the loop has
// exited, since any goroutine may publish a message to a subscriber.
type resumeRequests struct {
	mu     sync.Mutex
	closed bool    // the poller is closed
	list   []int32 // descriptors of the sessions to resume; an entry of ^fd resumes the session even if it is not parked
	spare  []int32
	taken  bool // the loop is about to process the list, so it needs no wake-up
}

// collect calls f. During the call, requests to resume a session do not wake the loop, so the caller must process those
// requests afterwards.
func (a *resumeRequests) collect(f func()) {
	a.mu.Lock()
	a.taken = true
	a.mu.Unlock()
	f()
	a.mu.Lock()
	a.taken = false
	a.mu.Unlock()
}

// ResumeOne asks a loop to resume the parked session with descriptor fd. Any goroutine may call it, even after the
// server has stopped. If the descriptor has been reused, the new session may be resumed spuriously.
func (s *Server) ResumeOne(loop, fd int) { s.loops[loop].ask(int32(fd)) }

// Nudge is like ResumeOne, but also resumes a session that is not parked, for example so that the session notices that
// it was killed.
func (s *Server) Nudge(loop, fd int) { s.loops[loop].ask(^int32(fd)) }

// Wake asks a loop to resume all parked sessions except sleeping ones. Any goroutine may call it. Calls are coalesced
// until the loop handles them.
func (s *Server) Wake(loop int) {
	if l := s.loops[loop]; l.wakeWaits.CompareAndSwap(false, true) {
		l.postSafely(l.wakeTask)
	}
}

func (l *loop) ask(what int32) {
	a := &l.asked
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.closed {
		return
	}
	a.list = append(a.list, what)
	if len(a.list) == 1 && !a.taken {
		l.poller.post(l.askedTask, nil)
	}
}

// postSafely posts a task unless the poller is closed.
func (l *loop) postSafely(run func(any)) {
	l.asked.mu.Lock()
	defer l.asked.mu.Unlock()
	if !l.asked.closed {
		l.poller.post(run, nil)
	}
}

// resumeAsked resumes the sessions named by ResumeOne and Nudge.
func (l *loop) resumeAsked(any) {
	a := &l.asked
	a.mu.Lock()
	list := a.list
	a.list, a.spare = a.spare[:0], nil
	a.mu.Unlock()
	for _, fd := range list {
		nudge := fd < 0
		if nudge {
			fd = ^fd
		}
		core, c := l.conn(int(fd))
		switch {
		case c == nil:
		case nudge:
			core.Nudge(c)
		default:
			core.ResumeOne(c)
		}
	}
	a.mu.Lock()
	a.spare = list
	a.mu.Unlock()
}

// close closes the poller, once. Later requests are ignored.
func (l *loop) close() {
	l.asked.mu.Lock()
	defer l.asked.mu.Unlock()
	if l.asked.closed {
		return
	}
	l.asked.closed = true
	if l.alarm != nil {
		l.alarm.Stop()
	}
	l.sys.close()
	l.poller.close()
}

// Alarm implements Host. The loop's Cores share a timer.
func (l *loop) Alarm(atMS int64) {
	if l.alarmMS != 0 && l.alarmMS <= atMS {
		return
	}
	l.alarmMS = atMS
	wait := alarmWait(atMS, l.server.clock.NowMS())
	if l.alarm == nil {
		l.alarm = time.AfterFunc(wait, func() { l.postSafely(l.dueTask) })
	} else {
		l.alarm.Reset(wait)
	}
}

// alarmWaitMSMax limits one wait of the timer, because a client's timeout may exceed the 292 years of a time.Duration.
// Core.Due sets the alarm again.
const alarmWaitMSMax = 3600_000

func alarmWait(atMS, nowMS int64) time.Duration {
	return time.Duration(min(max(atMS-nowMS, 0), alarmWaitMSMax)) * time.Millisecond
}

// The method `due` resumes the sessions whose deadline has passed.
func (l *loop) due(any) {
	l.alarmMS = 0
	l.core.Due()
	if l.tls != nil {
		l.tls.Core.Due()
	}
}
