package worker

import "github.com/pandabeardb/panda/slab"

// Log is a loop's side of what makes the store durable: a disk/persist.Loop. Only
// the loop's goroutine calls it.
type Log interface {
	// Observe is told, under the shard's lock, what a request has seen of a key of
	// the slot: the stamp of its item, 0 if there is none.
	Observe(slot uint16, stamp uint64)
	// ObserveAll is Observe for a reply that tells of any number of keys.
	ObserveAll()
	// BeginTurn is called before what EndTurn ends.
	BeginTurn()
	// EndTurn returns the barrier of the turn's replies, 0 for none: wire.Out.Barrier.
	EndTurn() (barrier uint64)
	// Full reports whether nothing that changes the store may run before a barrier.
	Full() (barrier uint64, full bool)
}

// Observe tells the log what a request has seen of a locked key.
func (l *Loop) Observe(k *slab.Locked, it slab.Item, found slab.Lookup) {
	stamp := uint64(0)
	if found == slab.Hit {
		stamp = it.Stamp()
	}
	l.log.Observe(k.Slot(), stamp)
}

// ObserveSlot is Observe of any keys of a slot that is locked.
func (l *Loop) ObserveSlot(slot uint16) { l.log.Observe(slot, 0) }

// ObserveAll tells the log that a reply tells of any number of keys.
func (l *Loop) ObserveAll() {
	if l.log != nil {
		l.log.ObserveAll()
	}
}

// Logs reports whether there is a log.
func (l *Loop) Logs() bool { return l.log != nil }

// Full reports whether a command that changes something has to wait, since the log has not
// taken what the loop's commands did before. The output waits for it; after that the
// command is to be tried again.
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

// LogIsFull is Full outside a turn.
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

// CannotWrite is Full, or Env.RefusesWrites.
func (l *Loop) CannotWrite() bool { return l.guarded && l.cannotWrite() }

func (l *Loop) cannotWrite() bool { return l.shared.RefusesWrites() || l.Full() }
