package object

import "github.com/pandabeardb/panda/slab"

// A View is a key as a whole, to be written somewhere. Its type says which of the methods below is for
// it. It is borrowed as long as the key is locked.
type View struct {
	DB          uint16 // as clients count
	Name        []byte
	Type        Type
	ExpiresAtMS int64 // 0: never
	it          slab.Item
	c           *container
}

// AppendString appends a string's bytes.
func (v *View) AppendString(dst []byte) []byte { return v.it.AppendValue(dst) }

// HasString reports whether a string's bytes are in memory: those on flash are not.
func (v *View) HasString() bool { return !v.it.OnTier() }

// Len counts a string's bytes, and the parts of all else.
func (v *View) Len() int {
	if v.Type == TypeString {
		return v.it.ValueLen()
	}
	if v.Type == TypeHash {
		return v.Hash().Len()
	}
	return v.c.main.len()
}

// List, Set, SortedSet, Hash and Stream are what the key has, to be read.
func (v *View) List() *List           { return (*List)(v.c) }
func (v *View) Set() *Set             { return (*Set)(v.c) }
func (v *View) SortedSet() *SortedSet { return (*SortedSet)(v.c) }
func (v *View) Hash() *Hash           { return (*Hash)(v.c) }
func (v *View) Stream() *Stream       { return (*Stream)(v.c) }

// look makes v show an item, and reports whether that has anything: all fields of a hash may have expired.
func (v *View) look(it slab.Item) bool {
	v.it, v.Name, v.Type, v.ExpiresAtMS = it, it.Key(), typeOf(it), it.ExpiresAtMS()
	if v.Type != TypeString {
		v.c.open(v.Type, it)
	}
	return v.Type != TypeHash || v.Hash().Len() > 0
}

// View shows a key as a whole; nil: there is none.
func (s *Space) View(name []byte) *View {
	l, it := s.look(s.closed(name))
	defer l.Settle()
	if it.IsNil() {
		return nil
	}
	if !s.noTouch {
		l.Accessed(it, s.nowMS)
	}
	v := &View{DB: s.shared.clientDB(s.db), c: &container{s: s}}
	if !v.look(it) {
		return nil
	}
	return v
}

// A Walker shows all keys to one goroutine, which needs no Space of its own.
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

// Next shows f the keys of about so many buckets of some keys each, every one under its lock, and reports
// whether these were the last. When f returns false the next call begins with the same key. What is there
// throughout the walk is shown once. locked: the caller has locked all keys, and ended what it did.
func (w *Walker) Next(nowMS int64, buckets int, locked bool, f func(*View) bool) (done bool) {
	w.view.c.s.nowMS = nowMS
	walk := w.h.Walk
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

// Cursor returns the walk's position, which Seek takes. It is exact unless f has stopped the walk.
func (w *Walker) Cursor() uint64 { return w.cursor.Number() }

// Seek continues another Walker's walk.
func (w *Walker) Seek(cursor uint64) { w.cursor = slab.CursorOf(cursor) }

// Find shows f the keys of one name in so many databases, each under its lock.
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

// clientDB is the database of clients that one of the store's is.
func (x *Shared) clientDB(stored uint16) uint16 {
	for i, db := range x.Databases() {
		if db == stored {
			return uint16(i)
		}
	}
	return stored
}

// ExpireNew has containers that are made until End expire then: milliseconds since the epoch; 0: never.
func (s *Space) ExpireNew(atMS int64) { s.newExpiresAtMS = atMS }

// SetIdle says that a key was last used so long ago. false: there is none of that name.
func (s *Space) SetIdle(name []byte, idleMS int64) bool {
	l, it := s.look(s.closed(name))
	defer l.Settle()
	if !it.IsNil() {
		l.Accessed(it, s.nowMS-idleMS-999) // it is rounded down to seconds
	}
	return !it.IsNil()
}
