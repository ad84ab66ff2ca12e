package worker

// There are two clocks.
//
//   - Loop time (wire.Out.NowMS, Loop.SeenMS, Env.StartedAtMS) is monotonic. It measures timeouts, retry periods,
//     ages and rates.
//   - Unix time (Loop.NowMS, and every time that package slab receives) is the loop time plus the steps of the system
//     clock since the start. Expiry times are stored, replicated and given by clients in Unix time.
//
// A turn reads the steps once, so its commands see one clock.

// UnixMS converts a loop time to Unix time.
func (s *Shared) UnixMS(loopMS int64) int64 { return loopMS + s.stepMS.Load() }

// LoopMS converts a Unix time to loop time.
func (s *Shared) LoopMS(unixMS int64) int64 { return unixMS - s.stepMS.Load() }

// StepClock moves the Unix time of all loops. Keys expire accordingly, but their idle times do not change.
func (s *Shared) StepClock(byMS int64) {
	if byMS < 0 {
		s.Store.BeforeStepBack(-byMS)
	}
	s.stepMS.Add(byMS)
	s.Store.StepClock(byMS)
}

// SeenUnixMS returns SeenMS as Unix time.
func (l *Loop) SeenUnixMS() int64 { return l.shared.UnixMS(l.SeenMS) }
