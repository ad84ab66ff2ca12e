package mdl

import (
	"slices"
	"strings"
	"time"
)

// A busy table is never free, so new requests must queue behind a waiting one. But a transaction that queues may hold a lock
// that the earlier request indirectly waits for, even a row lock that no Manager knows. It therefore overtakes after some
// time. That time grows with the wait of the earlier request, until the transactions that use the table can end within it.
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
	case h.IsClient && mode >= Upgradable && guardsDefinition(key):
		return heavy
	}
	return ordinary
}

func guardsDefinition(key string) bool {
	return key != GlobalKey && !strings.HasPrefix(key, DataPrefix)
}

func (l *Manager) isPatient(h *Owner) bool { return h.IsClient && !l.requests[h].overtakes }

// wouldObstruct reports whether a lock would be a new obstacle for a queued request of another owner.
func (l *Manager) wouldObstruct(h *Owner, key string, mode Mode, other *Owner, want request) bool {
	return want.table == key && want.sequence > 0 &&
		(ticket{owner: h, mode: mode}).blocks(other, want.mode) && !(ticket{owner: h, mode: l.heldMode(h, key)}).blocks(other, want.mode)
}

// queuesBehindDDL reports whether a request must wait because it would be a new obstacle for waiting DDL. Without this
// rule, overlapping transactions would starve the DDL.
func (l *Manager) queuesBehindDDL(h *Owner, key string, mode Mode) bool {
	if !l.isPatient(h) || mode > SharedWrite || !guardsDefinition(key) {
		return false
	}
	for other, want := range l.requests {
		if want.mode >= SharedNoWrite && l.wouldObstruct(h, key, mode, other, want) {
			return true
		}
	}
	return false
}

// queuesBehindOverdue keeps overlapping uses of LOCK TABLES … READ from starving a writer. Such a request waits for a
// writer that had already waited for patienceMin when it arrived. Writers never queue behind it, or a dump that waits for
// one idle transaction would stall them all.
func (l *Manager) queuesBehindOverdue(h *Owner, key string, mode Mode) bool {
	if !l.isPatient(h) || mode == SharedRead || mode.isSharedWrite() || mode > ReadOnly || !guardsDefinition(key) {
		return false
	}
	own, waits := l.requests[h]
	if !waits {
		own.since = time.Now()
	}
	for other, want := range l.requests {
		if want.mode <= ReadOnly && own.since.Sub(want.since) >= patienceMin && l.wouldObstruct(h, key, mode, other, want) {
			return true
		}
	}
	return false
}

// queuesBehindDataWriter reports whether an owner that has locked the data of other tables must wait behind this table's
// writer. Without this rule, overlapping joins would starve the writer. Owners that yield take their locks in one order.
func (l *Manager) queuesBehindDataWriter(h *Owner, key string) bool {
	return h.Yields && l.isPatient(h) && l.heldMode(h, key) == 0
}

// queuesBehindGlobalRead reports whether a new writer must wait behind FLUSH TABLES WITH READ LOCK. Without this rule,
// overlapping writers would starve the FLUSH. A transaction that has written continues, because a running statement may be
// waiting for it.
func (l *Manager) queuesBehindGlobalRead(h *Owner) bool {
	for _, want := range l.requests {
		if want.table == GlobalKey && want.mode == ReadOnly {
			return h.IsClient && h.private.tickets == 0 || l.isPatient(h) && l.hasOnlyRead(h)
		}
	}
	return false
}

// hasOnlyRead reports whether all locks of an owner's transaction and statement are SharedRead locks on definitions.
func (l *Manager) hasOnlyRead(h *Owner) bool {
	isMore := func(key string) bool { return l.heldMode(h, key) > SharedRead }
	return len(h.DataLocks) == 0 && !slices.ContainsFunc(h.TransactionLocks, isMore) && !slices.ContainsFunc(h.StatementLocks, isMore)
}

// limitPatience starts the timer after which an owner's request overtakes.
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
