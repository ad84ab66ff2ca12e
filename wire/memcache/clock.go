package memcache

import "sync"

// relativeMaxSeconds is the largest relative exptime (REALTIME_MAXDELTA). A larger one is a Unix time.
const relativeMaxSeconds = 60 * 60 * 24 * 30

// startSlackMS is the value of memcached's clock when its process starts (ITEM_UPDATE_INTERVAL + 2 seconds). It
// determines which absolute times count as past.
const startSlackMS = 62_000

// expiresAtMS converts an exptime of the text protocol to an expiry time.
func (s *Server) expiresAtMS(exptime int32, nowMS int64) int64 {
	return s.momentMS(int64(exptime), nowMS)
}

// clockStartMS returns the Unix time at which memcached's clock would have started.
func (s *Server) clockStartMS() int64 { return s.env.UnixMS(s.env.StartedAtMS) - startSlackMS }

// momentMS converts a client's exptime to a Unix time.
func (s *Server) momentMS(seconds, nowMS int64) int64 {
	switch {
	case seconds == 0:
		return 0
	case seconds < 0 || seconds > relativeMaxSeconds && seconds*1000 <= s.clockStartMS():
		return s.env.UnixMS(s.pastMS)
	case seconds <= relativeMaxSeconds:
		return nowMS + seconds*1000
	default:
		return seconds * 1000
	}
}

// ttlSeconds returns the seconds until expiresAtMS. A positive time is rounded up, to match a clock that ticks once per
// second.
func ttlSeconds(expiresAtMS, nowMS int64) int64 {
	left := expiresAtMS - nowMS
	if left < 0 {
		return left / 1000
	}
	return (left + 999) / 1000
}

// debugClock is the clock that debugtime moves.
type debugClock struct {
	mu       sync.Mutex
	shiftMS  int64
	paused   bool
	frozenMS int64
}

// now returns the time that commands see: the Unix time, adjusted by debugtime.
func (s *Server) now(loopNowMS int64) int64 {
	nowMS := s.env.UnixMS(loopNowMS)
	if !s.debugging.Load() {
		return nowMS
	}
	s.clock.mu.Lock()
	defer s.clock.mu.Unlock()
	if s.clock.paused {
		return s.clock.frozenMS
	}
	return nowMS + s.clock.shiftMS
}

func (s *Server) pauseClock(loopNowMS int64) {
	s.clock.mu.Lock()
	if !s.clock.paused {
		s.clock.paused = true
		s.clock.frozenMS = s.env.UnixMS(loopNowMS) + s.clock.shiftMS
	}
	s.clock.mu.Unlock()
	s.debugging.Store(true)
}

func (s *Server) resumeClock() {
	s.clock.mu.Lock()
	s.clock.paused = false
	s.clock.mu.Unlock()
}

// moveClock adds seconds to the clock. As in memcached, a paused clock moves by the sum of all adjustments so far.
func (s *Server) moveClock(seconds int64) {
	s.clock.mu.Lock()
	s.clock.shiftMS += seconds * 1000
	s.clock.frozenMS += s.clock.shiftMS
	s.clock.mu.Unlock()
	s.debugging.Store(true)
}
