package object

import (
	"bytes"

	"github.com/pandabeardb/panda/slab"
)

// A View gives read access to a whole key, for serialization. The field Type determines which of the View's methods
// apply. A View is valid while the key is locked.
type View struct {
	DB          uint16 // the client database
	Name        []byte
	Type        Type
	ExpiresAtMS int64 // 0: never
	it          slab.Item
	c           *container
}

// AppendString appends a string's bytes. HasString must be true.
func (v *View) AppendString(dst []byte) []byte { return v.it.AppendValue(dst)[:len(dst)+v.stringLen()] }

// ReadString is like AppendString, but also reads from flash; see slab.Item.ReadValue.
func (v *View) ReadString(dst []byte) ([]byte, error) { return readString(v.it, dst) }

// readString is like slab.Item.ReadValue, but omits the padding that Space.look would remove.
func readString(it slab.Item, dst []byte) ([]byte, error) {
	b, err := it.ReadValue(dst)
	if err == nil && it.Padded() {
		b = b[:len(dst)+len(TrimPadding(b[len(dst):]))]
	}
	return b, err
}

// stringLen returns a string's length without the padding that Space.look would remove.
func (v *View) stringLen() int {
	if v.it.Padded() && v.HasString() {
		return len(TrimPadding(v.it.AppendValue(nil)))
	}
	return v.it.ValueLen()
}

// TrimPadding returns what Redis's clients see of a value that has slab.MarkPadded.
func TrimPadding(value []byte) []byte { return bytes.TrimRight(value, " ") }

// HasString reports whether a string's bytes are in memory rather than on flash.
func (v *View) HasString() bool { return !v.it.OnTier() }

// Len returns the length of a string, or the number of entries in a container.
func (v *View) Len() int {
	if v.Type == TypeString {
		return v.stringLen()
	}
	if v.Type == TypeHash {
		return v.Hash().Len()
	}
	return v.c.main.len()
}

// List, Set, SortedSet, Hash and Stream return the key's container for reading.
func (v *View) List() *List           { return (*List)(v.c) }
func (v *View) Set() *Set             { return (*Set)(v.c) }
func (v *View) SortedSet() *SortedSet { return (*SortedSet)(v.c) }
func (v *View) Hash() *Hash           { return (*Hash)(v.c) }
func (v *View) Stream() *Stream       { return (*Stream)(v.c) }

// The method `look` points v at an item. It returns false for a hash whose fields have all expired.
func (v *View) look(it slab.Item) bool {
	v.it, v.Name, v.Type, v.ExpiresAtMS = it, it.Key(), typeOf(it), it.ExpiresAtMS()
	if v.Type != TypeString {
		v.c.open(v.Type, it)
	}
	return v.Type != TypeHash || v.Hash().Len() > 0
}

// View returns a View of a key, or nil if it does not exist. The next call overwrites the View.
func (s *Space) View(name []byte) *View {
	l, it := s.look(s.closed(name))
	defer l.Settle()
	if it.IsNil() {
		return nil
	}
	if !s.noTouch {
		l.Accessed(it, s.nowMS)
	}
	if s.view == nil {
		s.view = &View{c: &container{s: s}}
	}
	v := s.view
	if v.DB = s.shared.clientDB(s.db); !v.look(it) {
		return nil
	}
	return v
}

// A Walker visits all keys from one goroutine. It needs no Space.
type Walker struct {
	h      *slab.Handle
	shared *Shared
	view   View
	cursor slab.Cursor
}

// NewWalker begins a walk over a store.
func NewWalker(store *slab.Store, shared *Shared) *Walker {
	w := &Walker{h: store.Handle(0), shared: shared}
	w.view.c = &container{s: &Space{h: w.h, store: store, shared: shared}}
	return w
}

// Next calls f with the keys in about the given number of index buckets, each under its lock, and reports whether the
// walk is complete. If f returns false, the next call starts with the same key. A key that exists throughout the walk
// is visited once. Pass true for `locked` if the caller has locked all keys and called End. Otherwise Next blocks on
// locks, so an event loop must not call it.
func (w *Walker) Next(nowMS int64, buckets int, locked bool, f func(*View) bool) (done bool) {
	w.view.c.s.nowMS = nowMS
	walk := w.view.c.s.store.Walk
	if locked {
		walk = w.h.WalkLocked
	}
	return walk(&w.cursor, nowMS, buckets, func(it slab.Item) bool {
		if it.DB() == slab.CacheDB {
			return true
		}
		w.view.DB = w.shared.clientDB(it.DB())
		return !w.view.look(it) || f(&w.view)
	})
}

// Cursor returns the walk's position, for use with Seek. The position is exact unless Next's callback has stopped the
// walk.
func (w *Walker) Cursor() uint64 { return w.cursor.Number() }

// Seek continues another Walker's walk.
func (w *Walker) Seek(cursor uint64) { w.cursor = slab.CursorOf(cursor) }

// Find looks up `name` in the client databases 0 to `databases`-1, and calls f with each key found, under its lock.
func (w *Walker) Find(name []byte, databases int, nowMS int64, f func(*View) bool) {
	w.view.c.s.nowMS = nowMS
	for db := range databases {
		stored := uint16(db)
		if list := w.shared.Databases(); db < len(list) {
			stored = list[db]
		}
		k := w.h.Key(stored, name)
		w.h.Look(&k, nowMS, func(it slab.Item) {
			w.view.DB = uint16(db)
			if w.view.look(it) {
				f(&w.view)
			}
		})
	}
}

// clientDB returns the client database that maps to an internal one.
func (x *Shared) clientDB(stored uint16) uint16 {
	for i, db := range x.Databases() {
		if db == stored {
			return uint16(i)
		}
	}
	return stored
}

// ExpireNew sets the expiry of the containers that are created between this call and End, in milliseconds since the
// epoch (0 for none).
func (s *Space) ExpireNew(atMS int64) { s.newExpiresAtMS = atMS }

// SetIdle sets a key's idle time, and reports whether the key exists.
func (s *Space) SetIdle(name []byte, idleMS int64) bool {
	l, it := s.look(s.closed(name))
	defer l.Settle()
	if !it.IsNil() {
		l.Accessed(it, s.nowMS-idleMS-999) // the access clock has whole seconds
	}
	return !it.IsNil()
}
