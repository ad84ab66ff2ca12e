package master

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/disk"
)

// SemiSyncSettings are the variables of semi-synchronous replication.
type SemiSyncSettings struct {
	Enabled          bool
	Timeout          time.Duration
	WaitWithoutSlave bool // rpl_semi_sync_master_wait_no_slave
}

// SemiSyncStatus holds the status variables of semi-synchronous replication.
type SemiSyncStatus struct {
	On                           bool // whether commits currently wait for a slave
	Clients, Waiting             uint64
	Acknowledged, Unacknowledged uint64 // commits
	Fallbacks                    uint64 // how often the master stopped waiting
	Waits                        uint64
	WaitTime                     time.Duration
}

// SemiSync makes commits wait until a slave has received them. It is safe for concurrent use.
type SemiSync struct {
	Warn func(text string) // must be set before Configure

	enabled atomic.Bool

	mu       sync.Mutex
	settings SemiSyncSettings
	status   SemiSyncStatus
	acked    disk.LogPosition // the furthest position that any slave has received
	latest   disk.LogPosition // the end of the last commit
	changed  chan struct{}    // closed when acked or status.On changes; nil: no waiters
}

// Configure applies the variables.
func (s *SemiSync) Configure(to SemiSyncSettings) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if to.Enabled != s.settings.Enabled {
		s.status.On = to.Enabled && (to.WaitWithoutSlave || s.status.Clients > 0)
		s.wakeWaiters()
	}
	s.settings = to
	s.enabled.Store(to.Enabled)
}

// Enabled reports whether commits must call Wait.
func (s *SemiSync) Enabled() bool { return s.enabled.Load() }

// Status returns the status variables.
func (s *SemiSync) Status() SemiSyncStatus {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.status
}

// ResetCounters implements FLUSH STATUS.
func (s *SemiSync) ResetCounters() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.status = SemiSyncStatus{On: s.status.On, Clients: s.status.Clients, Waiting: s.status.Waiting}
}

// ForgetPositions is called when the log starts again after RESET MASTER.
func (s *SemiSync) ForgetPositions() {
	s.ResetCounters()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.acked, s.latest = disk.LogPosition{}, disk.LogPosition{}
	s.status.On = s.settings.Enabled && (s.settings.WaitWithoutSlave || s.status.Clients > 0)
}

func (s *SemiSync) wakeWaiters() {
	if s.changed != nil {
		close(s.changed)
		s.changed = nil
	}
}

// addClient counts a semi-synchronous slave until the returned function is called.
func (s *SemiSync) addClient() (remove func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.status.Clients++
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.status.Clients--; s.status.Clients == 0 && !s.settings.WaitWithoutSlave {
			s.fallBack("the last semi-synchronous slave has disconnected")
		}
	}
}

// fallBack switches to asynchronous replication until a slave has caught up. s.mu is held.
func (s *SemiSync) fallBack(why string) {
	if s.status.On {
		s.status.On = false
		s.status.Fallbacks++
		s.wakeWaiters()
		s.Warn("Semi-sync replication switched OFF: " + why)
	}
}

func (s *SemiSync) acknowledge(at disk.LogPosition) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if at.Compare(s.acked) > 0 {
		s.acked = at
		s.wakeWaiters()
	}
	if s.settings.Enabled && !s.status.On && at.Compare(s.latest) >= 0 {
		s.status.On = true
		s.Warn(fmt.Sprintf("Semi-sync replication switched ON at %s, position %d", at.File, at.Offset))
	}
}

// Wait returns when a slave has received the log up to `end`, or when the master has stopped waiting. It returns false
// if the wait was killed.
func (s *SemiSync) Wait(end disk.LogPosition, killed <-chan struct{}) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if end.Compare(s.latest) > 0 {
		s.latest = end
	}
	pending := func() bool { return s.status.On && s.acked.Compare(end) < 0 }
	alive := true
	if pending() {
		start, timer := time.Now(), time.NewTimer(s.settings.Timeout)
		defer timer.Stop()
		s.status.Waiting++
		for alive && pending() {
			if s.changed == nil {
				s.changed = make(chan struct{})
			}
			changed, late := s.changed, false
			s.mu.Unlock()
			select {
			case <-changed:
			case <-timer.C:
				late = true
			case <-killed:
				alive = false
			}
			if s.mu.Lock(); late && pending() {
				s.fallBack(fmt.Sprintf("no slave acknowledged %s, position %d in time", end.File, end.Offset))
			}
		}
		s.status.Waiting--
		s.status.Waits++
		s.status.WaitTime += time.Since(start)
	}
	if s.status.On && alive {
		s.status.Acknowledged++
	} else {
		s.status.Unacknowledged++
	}
	return alive
}
