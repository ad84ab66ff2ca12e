package mdl

import (
	"strings"
	"time"
)

// A transaction that queues behind DDL may hold a lock that the DDL indirectly waits for, even a row lock that no
// Manager knows. It therefore overtakes after some time. That time grows with the wait of the DDL, until the
// transactions that use the table can end within it.
const patienceMin, patienceMax = time.Second, time.Minute

// The lightest request in a cycle is the victim of the deadlock.
type weight int8

const (
	light weight = iota - 1 // see Owner.Yields
	ordinary
	heavy // DDL, which may have copied a table
)

func weightOf(h *Owner, key string, mode Mode) weight {
	switch {
	case h.Yields:
		return light
	case h.FavorsDDL && mode >= Upgradable && guardsDefinition(key):
		return heavy
	}
	return ordinary
}

func guardsDefinition(key string) bool {
	return key != GlobalKey && !strings.HasPrefix(key, DataPrefix)
}

// queuesBehindDDL reports whether a request must wait because it would be a new obstacle for waiting DDL. Without this
// rule, overlapping transactions would starve the DDL.
func (l *Manager) queuesBehindDDL(h *Owner, key string, mode Mode) bool {
	if !h.FavorsDDL || mode > SharedWrite || l.requests[h].overtakes || !guardsDefinition(key) {
		return false
	}
	for other, want := range l.requests {
		if want.table == key && want.mode >= SharedNoWrite && want.sequence > 0 &&
			(ticket{owner: h, mode: mode}).blocks(other, want.mode) && !(ticket{owner: h, mode: l.heldMode(h, key)}).blocks(other, want.mode) {
			return true
		}
	}
	return false
}

// limitPatience starts the timer after which queuesBehindDDL no longer applies to an owner's request.
func (l *Manager) limitPatience(h *Owner) *time.Timer {
	own, patience := l.requests[h], patienceMin
	for _, want := range l.requests {
		if want.table == own.table && want.sequence > 0 {
			patience = max(patience, own.since.Sub(want.since))
		}
	}
	return time.AfterFunc(min(patience, patienceMax), func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		if now := l.requests[h]; now.sequence == own.sequence {
			now.overtakes = true
			l.requests[h] = now
			l.wakeWaiters()
		}
	})
}
