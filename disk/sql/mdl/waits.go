package mdl

import "time"

// Blockers returns the owners that keep h waiting: those with a conflicting lock, or else those whose exclusive
// request is queued before the request of h.
func (l *Manager) Blockers(h *Owner) (blockers []*Owner) {
	l.mu.Lock()
	defer l.mu.Unlock()
	want, ok := l.requests[h]
	if !ok {
		return nil
	}
	for _, u := range l.granted[want.table] {
		if u.blocks(h, want.mode) {
			blockers = append(blockers, u.owner)
		}
	}
	if len(blockers) > 0 {
		return blockers
	}
	for other, r := range l.requests {
		if other != h && r.table == want.table && r.mode == Exclusive {
			blockers = append(blockers, other)
		}
	}
	return blockers
}

// WaitTime returns for how long an owner's request has been waiting, or 0 if it has none.
func (l *Manager) WaitTime(h *Owner) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	if r, waits := l.requests[h]; waits {
		return time.Since(r.since)
	}
	return 0
}

// LongestWait returns for how long the oldest request has been waiting.
func (l *Manager) LongestWait() (longest time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, r := range l.requests {
		longest = max(longest, time.Since(r.since))
	}
	return longest
}

const rowLockCheckInterval = 500 * time.Millisecond

// watchRowLocks makes an owner's request fail if it becomes part of a cycle through row locks, which neither the Manager nor
// the engine sees whole. A request that only queues behind another one overtakes instead. Closing the result ends the watch.
func (l *Manager) watchRowLocks(h *Owner) chan<- struct{} {
	sequence, done := l.requests[h].sequence, make(chan struct{})
	go func() {
		for {
			select {
			case <-done:
				return
			case <-time.After(rowLockCheckInterval):
			}
			if h.IsInRowLockCycle() {
				l.chooseVictim(h, sequence)
			}
		}
	}()
	return done
}

func (l *Manager) chooseVictim(h *Owner, sequence int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if want := l.requests[h]; want.sequence == sequence && !l.isCompatible(h, want.table, want.mode) {
		want.isVictim = true
		l.requests[h] = want
		l.wakeWaiters()
	}
}
