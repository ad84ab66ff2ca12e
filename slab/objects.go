package slab

import (
	"errors"
	"fmt"
	"slices"
	"time"
)

// Objects serializes and restores containers. Package object implements it. Append is called with the shard locked, and
// Restore is called with the shard unlocked.
type Objects interface {
	// Append appends one part of an object. The part is about `most` bytes long, and starts at the position `from`, or at
	// the beginning if that is nil. Append returns the position of the next part, or nil after the last.
	Append(dst []byte, h *Handle, it Item, from []byte, most int) (packed, next []byte)
	// MayChangeBetweenParts reports whether Append's positions stay valid when the object changes. If not, the caller
	// must take all parts under one lock.
	MayChangeBetweenParts(it Item) bool
	// IsEmpty reports whether an object has no elements, and is of a type that commands remove when it becomes empty.
	IsEmpty(h *Handle, it Item) bool
	// Restore applies a KindSet, KindChange or KindPart whose value is packed. After ErrChange the object is valid, and
	// has as much of the change as could be applied.
	Restore(h *Handle, c *Change, nowMS int64) error
}

// UseObjects enables logging and restoring changes to containers. It is called once, before any Handle is used. Without
// it, the effects of containers carry no data that could be persisted.
func (s *Store) UseObjects(o Objects) { s.objects = o }

// LogsChanges reports whether the log records the details of changes to objects.
func (s *Store) LogsChanges() bool {
	return s.objects != nil && s.loggedKinds.Load()>>KindChange&1 != 0
}

// AppendPacked calls Objects.Append for an object from an effect or a walk.
func (it Item) AppendPacked(dst, from []byte, most int) (packed, next []byte) {
	return it.s.objects.Append(dst, &it.s.handles[0], it, from, most)
}

// MayChangeBetweenParts calls Objects.MayChangeBetweenParts.
func (it Item) MayChangeBetweenParts() bool { return it.s.objects.MayChangeBetweenParts(it) }

// RemoveEmptyObjects removes the containers that are empty because Restore has missed some of their changes, and returns
// their keys. Nothing else may be using the store.
func (h *Handle) RemoveEmptyObjects() (removed []Key) {
	for c := (Cursor{Whole: true}); !h.Walk(&c, 0, Slots, func(it Item) bool {
		if it.IsObject() && h.s.objects.IsEmpty(h, it) {
			removed = append(removed, h.Key(it.DB(), slices.Clone(it.Key())))
		}
		return true
	}); {
	}
	for i := range removed {
		l := h.Lock(&removed[i])
		if it, found := l.Find(0); found == Hit {
			l.Remove(it)
		}
		l.Unlock()
	}
	return removed
}

// Number returns the Handle's loop number.
func (h *Handle) Number() int { return h.id }

// ChangeBytesMax is the size above which a container is logged whole, in parts, in place of its change. It is the size of
// the longest record. A lower limit would more often log a container that is much larger than its change.
const ChangeBytesMax = 3 << 30

// Changed records one effect for all modifications to the object that Find returned. The parameter `change` describes
// them in the format of Objects.Restore, or is nil if they were not recorded.
func (l *Locked) Changed(it Item, change []byte) {
	kind := KindSet
	if change != nil {
		kind = KindChange
	}
	l.sh.change = change
	l.sh.commit(&l.h.tally, kind, l.k.Slot, it)
	l.sh.change = nil
}

// PutObject is like Put, but for an object. `packed` is the whole serialized object.
func (l *Locked) PutObject(it Item, nowMS int64, packed []byte) (ok bool) {
	l.sh.change = packed
	ok = l.Put(it, nowMS) != 0
	l.sh.change = nil
	return ok
}

// RestoreFind looks up the key for a change with this stamp. The second result is true if the key's state is older than
// the change, so that the change must be applied.
func (l *Locked) RestoreFind(stamp uint64) (it Item, older bool) {
	l.sh.sawStamp(stamp)
	notOlder := l.restoreFinds(&l.k, stamp)
	if l.slot != nil {
		it = l.found()
	}
	return it, !notOlder
}

// Restored records that a change was applied to the object that RestoreFind returned.
func (l *Locked) Restored(it Item, stamp uint64) { l.sh.restamp(it, stamp) }

// RestorePut replaces the item that RestoreFind returned with a reserved object. It returns false if the index is full,
// in which case the caller still owns the item.
func (l *Locked) RestorePut(it Item, c *Change, nowMS int64) bool {
	it.setMarks(c.Marks)
	l.restoreFinds(&l.k, c.Stamp)
	return l.restoreSet(&Change{Key: l.k, Past: Past{Stamp: c.Stamp}, item: it}, nowMS) == nil
}

// RestoreWrite applies patches to the string that RestoreFind returned. A value that grows, is pinned or is in a tier
// gets a new item. If the tier cannot return the value, the outdated item is removed. That is an error unless the tier
// had already evicted the value. Objects.Restore must return the error as it is, and may then be called again.
func (l *Locked) RestoreWrite(it Item, patches []Patch, c *Change, nowMS int64) error {
	if it.fits(patches) {
		it.patch(patches)
		l.Restored(it, c.Stamp)
		return nil
	}
	length := it.ValueLen()
	spec, to := l.SpecForEdit(it, PatchedLen(length, patches)), c.item
	if !to.IsNil() && c.wanted.inheritedRuns == 0 { // such an item always suits, so brief pins cannot cause endless retries
		spec.inheritedRuns = 0
	}
	if to.IsNil() || c.wanted != spec {
		c.wanted = spec
		return errNeedsCopy
	}
	switch err := to.loadValue(it); {
	case err == nil:
	case l.h.s.isLost(it):
		l.restoreRemoves(l.k.Hash)
		return nil
	case int(c.rereads) < len(rereadPauses):
		return errReread
	default:
		l.restoreRemoves(l.k.Hash)
		return fmt.Errorf("slab: cannot read a changed value from flash: %w", err)
	}
	to.patchAfter(length, patches)
	to.setMarks(it.Marks())
	c.item = Item{}
	return l.restoreSet(&Change{Key: l.k, Past: Past{Stamp: c.Stamp}, item: to}, nowMS)
}

// With these errors, RestoreWrite asks restoreObject for work that needs the shard unlocked.
var (
	errNeedsCopy = errors.New("slab: no item is reserved for the copy")
	errReread    = errors.New("slab: the value must be read again")
)

// rereadPauses precede the further attempts to read a value from the tier. They are short, because all later changes wait.
var rereadPauses = [...]time.Duration{0, 10 * time.Millisecond, 100 * time.Millisecond}

// restoreObject applies a packed change.
func (h *Handle) restoreObject(c *Change, nowMS int64) (err error) {
	c.item, c.rereads = Item{}, 0
	defer h.discardCopy(c)
	for {
		switch err = h.s.objects.Restore(h, c, nowMS); err {
		case errNeedsCopy: // the items of a locked shard could not make room
			h.discardCopy(c)
			if c.item, err = h.Reserve(&c.Key, c.wanted); err != nil {
				return err
			}
		case errReread:
			time.Sleep(rereadPauses[c.rereads])
			c.rereads++
		default:
			return err
		}
	}
}

func (h *Handle) discardCopy(c *Change) {
	if !c.item.IsNil() {
		h.Discard(c.item)
		c.item = Item{}
	}
}

// loadValue is like inherit, but also reads from the tier. The shard's lock keeps compaction from moving the value.
func (it Item) loadValue(from Item) error {
	if !from.OnTier() {
		it.inherit(from)
		return nil
	}
	return it.s.tiering.tier.Read(from.TierRef(), tierHeadLen, from.keyLen(), from.tierLen(), func(value []byte) { it.WriteAt(value, 0) })
}

// restoreObjects applies the leading packed changes, and returns how many it has completed.
func (h *Handle) restoreObjects(changes []Change, nowMS int64) (done int, err error) {
	for ; done < len(changes) && changes[done].Packed; done++ {
		if err := h.restoreObject(&changes[done], nowMS); err != nil {
			return done, err
		}
	}
	return done, nil
}

// plain returns the number of changes before the first packed one.
func plain(changes []Change) int {
	for i := range changes {
		if changes[i].Packed {
			return i
		}
	}
	return len(changes)
}
