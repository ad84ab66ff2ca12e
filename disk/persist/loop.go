package persist

import (
	"sync/atomic"

	"github.com/pandabeardb/panda/slab/effects"
	"github.com/pandabeardb/panda/slab/effects/record"
)

// Loop is an event loop's interface to the keyspace. Only that loop's goroutine may use it.
type Loop struct {
	k      *Keyspace
	source *effects.Source
	waits  record.Group // the last group that this turn observed while the group was not yet durable
	fulls  atomic.Int64 // how often Full returned true
	wants  bool         // replies are waiting, and the writer has not been woken yet
}

// Loop returns the Loop of event loop i.
func (k *Keyspace) Loop(i int) *Loop { return &k.loops[i] }

// Observe records that a request has read a key. The caller holds the shard lock, and passes the item's stamp, or 0 if
// the key does not exist. The reply waits if a crash could still undo what the request saw. For an existing key, it
// waits for writes to the key itself and for expiry changes in its slot. For a missing key, it waits for any write in
// its slot.
func (l *Loop) Observe(slot uint16, stamp uint64) {
	if !l.k.waits() {
		return
	}
	s := l.k.stream.Slot(slot)
	seq := s.Last
	if stamp != 0 {
		seq = max(stamp>>slotBits, s.Touched)
	}
	if seq > l.k.slots[slot].Load() {
		l.waits = max(l.waits, s.Group)
	}
}

// ObserveAll is like Observe, for a reply that depends on any number of keys.
func (l *Loop) ObserveAll() {
	if l.k.waits() {
		l.waits = l.k.stream.Open()
	}
}

// BeginTurn starts a turn. The loop must call EndTurn before it blocks. If replies wait for the log, a turn's effects
// can be written before the turn ends. A turn does not wait for the effects of an earlier tick unless it reads them
// through Observe.
func (l *Loop) BeginTurn() { l.source.BeginTurn(!l.k.waits()) }

// EndTurn returns the group that the turn's replies must wait for, or 0 if they can be sent now. See Keyspace.Released.
func (l *Loop) EndTurn() (wait uint64) {
	touched := l.source.EndTurn()
	if !l.k.waits() {
		if touched != 0 && l.source.Pending() > eagerBytes {
			l.k.wakeWriter()
		}
		return 0
	}
	waits := uint64(max(l.waits, touched))
	l.waits = 0
	if waits <= l.k.released.Load() {
		return 0
	}
	l.wants = true
	return waits
}

// EndBatch wakes the writer for the turns that have ended since the last call. The loop calls it after a batch of
// events, so that their effects form one group. Without the call, the writer wakes by itself within writeEvery.
func (l *Loop) EndBatch() {
	if l.wants {
		l.wants = false
		l.k.wakeWriter()
	}
}

// Full reports whether write requests must wait, because the loop's buffer or the disk is full. It also returns the
// group to wait for.
func (l *Loop) Full() (wait uint64, full bool) {
	if l.source.Pending() < l.k.config.LoopBytes && !l.k.full.held.Load() {
		return 0, false
	}
	l.fulls.Add(1)
	wait = uint64(l.k.stream.Open()) // read before waking the writer, since the following group may never be closed
	l.k.wakeWriter()
	return wait, true
}
