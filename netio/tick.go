package netio

import (
	"slices"
	"time"
)

const (
	tickEveryDefault = 100 * time.Millisecond

	// idleTicks is the factor by which the tick interval grows on a server without connections. No client can notice
	// the delay, and the processor can sleep longer.
	idleTicks = 25

	// restTicks is how many ticks keep the normal interval after the last connection has closed. These ticks finish
	// deferred work, such as releasing memory.
	restTicks = 300
)

// tick posts a tick to every loop periodically. It skips a loop that has not yet run the previous tick.
func (s *Server) tick() {
	defer s.ticking.Done()
	p := pace{every: s.config.TickEvery, quietTicks: restTicks}
	t := time.NewTimer(p.every)
	defer t.Stop()
	for {
		select {
		case <-s.tickEnd:
			return
		case <-s.tickSoon:
			if p.wake() {
				t.Reset(p.every)
			}
			continue
		case <-t.C:
		}
		if slices.ContainsFunc(s.clients, (*Clients).full) {
			s.handshakes.makeRoom()
		}
		for _, l := range s.loops {
			if l.tickWaits.CompareAndSwap(false, true) {
				l.poller.post(l.tickTask, nil)
			}
		}
		t.Reset(p.next(s.conns.Load() > 0 || len(s.datagramListeners) > 0))
	}
}

// wakeTicker restores the normal tick interval.
func (s *Server) wakeTicker() {
	select {
	case s.tickSoon <- struct{}{}:
	default:
	}
}

// pace computes the interval between ticks.
type pace struct {
	every      time.Duration
	quietTicks int // ticks since the server last had a client
}

// next returns the time until the next tick. Pass true for `busy` if the server has connections or UDP sockets.
func (p *pace) next(busy bool) time.Duration {
	if p.quietTicks++; busy {
		p.quietTicks = 0
	}
	if p.quietTicks > restTicks {
		return idleTicks * p.every
	}
	return p.every
}

// wake is called when an idle server accepts a connection. It reports whether the timer must be reset, which is the
// case only during a long interval. If every connection reset the timer, clients that connect and disconnect quickly
// could postpone the tick forever.
func (p *pace) wake() bool {
	rested := p.quietTicks > restTicks
	p.quietTicks = 0
	return rested
}
