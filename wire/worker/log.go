package worker

import "github.com/pandabeardb/panda/slab"

// Log is a loop's interface to the write-ahead log, implemented by disk/persist.Loop. Only the loop's goroutine calls
// it.
type Log interface {
	// Observe records that a request has read a key in the slot. stamp is the item's stamp, or 0 if the key is absent.
	// The caller holds the shard's lock.
	Observe(slot uint16, stamp uint64)
	// ObserveAll is like Observe, for a reply that may depend on any key.
	ObserveAll()
	// BeginTurn is called at the start of each turn.
	BeginTurn()
	// EndTurn returns the wire.Out.Barrier for the turn's replies, or 0 for none.
	EndTurn() (barrier uint64)
	// Full reports whether changes to the store must wait until the returned barrier is passed.
	Full() (barrier uint64, full bool)
}

// Observe reports to the log that a request has read a locked key.
func (l *Loop) Observe(k *slab.Locked, it slab.Item, found slab.Lookup) {
	stamp := uint64(0)
	if found == slab.Hit {
		stamp = it.Stamp()
	}
	l.log.Observe(k.Slot(), stamp)
}

// ObserveSlot is like Observe, for any keys of a locked slot.
func (l *Loop) ObserveSlot(slot uint16) { l.log.Observe(slot, 0) }

// ObserveAll reports to the log that a reply may depend on any key.
func (l *Loop) ObserveAll() {
	if l.log != nil {
		l.log.ObserveAll()
	}
}

// Logs reports whether there is a log.
func (l *Loop) Logs() bool { return l.log != nil }

// Full reports whether a write command must wait because the log has not yet accepted the loop's earlier changes. If
// so, it sets the output's barrier, and the caller must retry the command once the barrier is passed.
func (l *Loop) Full() bool {
	if l.log == nil {
		return false
	}
	barrier, full := l.log.Full()
	if full {
		l.Out.Barrier = max(l.Out.Barrier, barrier)
	}
	return full
}

// LogIsFull is like Full, for use outside a turn.
func (l *Loop) LogIsFull() (full bool) {
	if l.log != nil {
		_, full = l.log.Full()
	}
	return full
}

func (l *Loop) endLog() {
	if barrier := l.log.EndTurn(); barrier > 0 {
		l.Out.Barrier = max(l.Out.Barrier, barrier)
	}
}

// RefusesWrites reports whether the keys have too few copies in the cluster.
func (e *Env) RefusesWrites() bool { return e.LacksCopies != nil && e.LacksCopies.Load() }

// CannotWrite reports whether Full or Env.RefusesWrites is true.
func (l *Loop) CannotWrite() bool { return l.guarded && l.cannotWrite() }

func (l *Loop) cannotWrite() bool { return l.shared.RefusesWrites() || l.Full() }
