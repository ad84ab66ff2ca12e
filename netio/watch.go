package netio

// A Watched is an additional descriptor that a loop polls.
type Watched struct {
	FD          int    // polled for input, edge-triggered
	Ready       func() // called when FD becomes readable; parked sessions are resumed afterwards
	Names       bool   // resume only the sessions for which the Ready callback calls Server.ResumeOne
	Ended       func() // the last callback; called when the loop exits, and may be nil
	BeforeBatch func() // called after each wait, before any other work; may be nil
	AfterBatch  func() // called after each batch of events, tasks and turns, before the next wait; may be nil
}

// Watch adds a descriptor to a loop, which runs w's callbacks on its own goroutine. Watch must be called before Start.
// The caller closes the descriptor after Stop.
func (s *Server) Watch(loop int, w Watched) error {
	if s.started.Load() {
		return errStarted
	}
	l := s.loops[loop]
	l.watched = append(l.watched, w)
	return l.poller.watch(w.FD)
}

// watchedEvent handles an event if fd is a Watched, and reports whether it is. If a request to resume a session arrives
// during the callback, it is handled right after the callback, without posting a task.
func (l *loop) watchedEvent(fd int) bool {
	for i := range l.watched {
		if w := &l.watched[i]; w.FD == fd && w.Names {
			l.asked.collect(w.Ready)
			l.resumeAsked(nil)
			return true
		} else if w.FD == fd {
			l.wakeWaits.Store(true)
			w.Ready()
			l.wake(nil)
			return true
		}
	}
	return false
}

// beforeBatch is called by the poller after each wait.
func (l *loop) beforeBatch() {
	for i := range l.watched {
		if before := l.watched[i].BeforeBatch; before != nil {
			before()
		}
	}
}

// afterBatch is called by the poller before it waits.
func (l *loop) afterBatch() {
	if l.breath != nil && len(l.breath.late) > 0 {
		l.catchUp()
	}
	for i := range l.watched {
		if after := l.watched[i].AfterBatch; after != nil {
			after()
		}
	}
}
