package netio

import "github.com/pandabeardb/panda/wire"

// A session calls Breathe during a very long turn, such as a slow script. The loop then serves its wire.Interrupting
// sessions in the middle of that turn. Events for all other descriptors are recorded, and handled when the turn has
// ended.

// Breathe serves a loop's interrupting sessions without waiting. Only the loop's own goroutine may
// call it, in the turn of the session with descriptor fd.
func (s *Server) Breathe(loop, fd int) {
	l := s.loops[loop]
	if l.breath == nil {
		l.breath = &breath{in: make([]byte, readBufferSize), vecs: make([][]byte, 0, vectorsMax)}
	}
	in, out, vecs := l.core.in, l.core.out, l.core.vecs
	l.core.in, l.core.out, l.core.vecs = l.breath.in, wire.Out{}, l.breath.vecs
	defer func() { l.core.in, l.core.out, l.core.vecs = in, out, vecs }()
	l.sys.settle()
	defer l.sys.settle()
	events := [breathMax]fdEvent{}
	for _, h := range events[:l.poller.pollNow(events[:])] {
		c := l.plain(h.fd)
		switch {
		case c != nil && h.fd != fd && interrupts(c.session):
			l.event(h.fd, h.events)
			continue
		case h.fd == l.poller.tasksFD():
			for _, a := range l.poller.takeAccepted() {
				l.add(a)
			}
		case c == nil && !l.core.leaving:
			l.acceptFrom(h.fd)
		}
		if n := len(l.breath.late); n == 0 || l.breath.late[n-1] != h {
			l.breath.late = append(l.breath.late, h)
		}
	}
}

// acceptFrom accepts connections if fd belongs to a listener.
func (l *loop) acceptFrom(fd int) {
	for _, ln := range l.server.listeners {
		if ln.fd == fd {
			l.accept(ln)
		}
	}
}

// breathMax is how many events one call of Breathe handles.
const breathMax = 64

// fdEvent is a descriptor with its events.
type fdEvent struct {
	fd     int
	events Events
}

// breath holds a loop's state for Breathe. It is allocated on first use.
type breath struct {
	in   []byte // a second read buffer, since the loop's own buffer is in use
	vecs [][]byte
	late []fdEvent
}

func interrupts(s wire.Session) bool {
	i, ok := s.(wire.Interrupting)
	return ok && i.Interrupts()
}

func (l *loop) plain(fd int) *Conn {
	if uint(fd) < uint(len(l.table)) {
		return l.table[fd]
	}
	return nil
}

// catchUp handles the events that Breathe deferred. It runs after each batch.
func (l *loop) catchUp() {
	late := l.breath.late
	l.breath.late = nil
	for _, h := range late {
		if h.fd == l.poller.tasksFD() {
			l.poller.runTasks()
			continue
		}
		l.event(h.fd, h.events)
	}
	if len(l.breath.late) > 0 { // one of those events called Breathe again
		l.poller.ready()
	}
}
