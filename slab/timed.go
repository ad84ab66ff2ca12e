package slab

import "encoding/binary"

// A hash whose fields expire is a timed object: it has ObjectWide and ObjectTimed in its second byte, and the earliest
// expiry time of its fields at ObjectDue. The store counts such objects, and its sweep reports those that are due.
// Package object removes the fields.
const (
	ObjectTimed = 1 << 4
	ObjectDue   = ObjectHead + 16

	// dueMax is how many keys one tick reports. The next round of the sweep finds the others.
	dueMax = 1024
)

// DueKey names a timed object that has expired fields.
type DueKey struct {
	DB   uint16
	Slot uint16
	Name []byte
}

// DueKeys returns the keys that the Handle's last Tick has found. The list is borrowed until the next Tick.
func (h *Handle) DueKeys() []DueKey { return h.sweep.due }

func (it Item) isTimed() bool {
	v := it.wide()
	return v != nil && v[1]&ObjectTimed != 0
}

// IsDue reports whether the item is a timed object with an expired field.
func (it Item) IsDue(nowMS int64) bool {
	return it.isTimed() && int64(binary.LittleEndian.Uint64(it.Value()[ObjectDue:])) <= nowMS
}

// SetTimed changes ObjectTimed in a wide object that is in the index.
func (l *Locked) SetTimed(it Item, timed bool) {
	l.sh.countKey(it, -1)
	flags := &it.Value()[1]
	if *flags &^= ObjectTimed; timed {
		*flags |= ObjectWide | ObjectTimed
	}
	l.sh.countKey(it, 1)
}

// noteIfDue adds a live object to the list of DueKeys if one of its fields has expired.
func (w *sweep) noteIfDue(it Item) {
	if len(w.due) < dueMax && it.IsDue(w.nowMS) {
		w.due = append(w.due, DueKey{it.DB(), uint16(it.stamp() & (Slots - 1)), append([]byte(nil), it.Key()...)})
		w.dead++
	}
}
