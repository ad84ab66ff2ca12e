package object

import (
	"math/rand/v2"
	"slices"
	"sync/atomic"

	"github.com/pandabeardb/panda/slab"
)

// Rules are the Redis settings that determine the result of OBJECT ENCODING.
type Rules struct {
	HashEntries, HashValueBytes           int // hash-max-listpack-…
	SortedSetEntries, SortedSetValueBytes int // zset-max-listpack-…
	SetInts                               int // set-max-intset-entries
	SetEntries, SetValueBytes             int // set-max-listpack-…
	ListSize                              int // list-max-listpack-size; 0: lists are never a listpack
}

// DefaultRules are Redis's defaults.
var DefaultRules = Rules{HashEntries: 512, HashValueBytes: 64, SortedSetEntries: 128, SortedSetValueBytes: 64, SetInts: 512,
	SetEntries: 128, SetValueBytes: 64, ListSize: -2}

// Shared is the state that is common to all Spaces of a server.
type Shared struct {
	rules     atomic.Pointer[Rules]
	databases atomic.Pointer[[]uint16] // the database mapping; nil: the identity
	ids       atomic.Uint32            // the last id given to a container with nodes
	changeMax int                      // slab.ChangeBytesMax; tests lower it

	ExpiredFields atomic.Int64 // how many hash fields were removed because they had expired
}

// NewShared returns a Shared with DefaultRules.
func NewShared() *Shared {
	x := &Shared{changeMax: slab.ChangeBytesMax}
	x.SetRules(DefaultRules)
	x.ids.Store(rand.Uint32()) // avoids the ids of containers that survived a restart
	return x
}

// SetRules changes the rules for later writes.
func (x *Shared) SetRules(r Rules) { x.rules.Store(&r) }

// Databases returns the internal database of each client database. nil, the initial value, means that each maps to
// itself. The mapping must be persisted with the keys.
func (x *Shared) Databases() []uint16 {
	if p := x.databases.Load(); p != nil {
		return *p
	}
	return nil
}

// SetDatabases changes the mapping. All keys must be locked.
func (x *Shared) SetDatabases(list []uint16) { x.databases.Store(&list) }

// Space gives one event loop's commands access to the keys. It is not safe for concurrent use.
type Space struct {
	h      *slab.Handle
	store  *slab.Store
	shared *Shared

	selected uint16    // the client's database; valid if Space.follows is set
	follows  bool      // Space.db was set by Select
	mapping  *[]uint16 // Shared.databases as of that Select

	db       uint16 // the internal database
	nowMS    int64
	late     bool      // see SetLate
	noTouch  bool      // see SetNoTouch
	restores bool      // the Space belongs to a Keeper
	key      *slab.Key // the key that was used last
	met      slab.Key  // the buffer for a key that was not passed to Expect

	ahead    []slab.Key // the keys passed to Expect
	distinct int        // number of keys in Space.ahead that differ from their predecessor
	next     int        // index of the first unused key in Space.ahead

	held    slab.Held
	keys    []slab.Key // the keys that Space.held has locked
	nextKey int        // index in Space.keys of the most likely next lookup

	newExpiresAtMS int64 // the expiry for new containers

	open    []*container // containers; those in use come first
	used    int
	editing bool       // one of those in use has been opened for writing
	probe   *container // used by probeOf
	view    *View      // what View returned
	changes []Change
	pending []pendingString // used by SetStrings

	scratch  []byte // a long string, copied
	taken    []byte // what Take or Pop returned
	groupKey []byte
	number   []byte // what Increment returned
	inPlace  slab.InPlace
	score    [scoreSize]byte

	// Buffers for rebuilding a leaf.
	packed, other  []byte // the leaf's entries
	hashes, sorted []uint64
	longs          []slab.Node // the leaf's long strings; those of the new entry start at index Space.fresh
	fresh          int
	freshBytes     int
	long           [longMemories][]byte // buffers for reading long strings
	spread         []byte
	entry          []byte // a packed stream entry
	spares         []slab.Node
}

// NewSpace returns a Space for the loop that owns h.
func NewSpace(store *slab.Store, h *slab.Handle, shared *Shared) *Space {
	return &Space{h: h, store: store, shared: shared, key: &noKey}
}

var noKey slab.Key

func (s *Space) rules() *Rules { return s.shared.rules.Load() }

// Select sets the database in which names are looked up.
func (s *Space) Select(db uint16) {
	s.selected, s.follows, s.mapping = db, true, s.shared.databases.Load()
	s.db = s.stored(db)
}

// followSelected repeats Select if another loop has flushed or swapped databases since the last Select. Such a change
// cannot happen while a lock is held. followSelected returns its argument.
func (s *Space) followSelected(locked bool) bool {
	if s.shared.databases.Load() != s.mapping && s.follows {
		s.Select(s.selected)
	}
	return locked
}

func (s *Space) stored(db uint16) uint16 {
	if list := s.shared.Databases(); int(db) < len(list) {
		return list[db]
	}
	return db
}

// Lock locks a command's single key, in all databases. The caller must not block until Unlock. nowMS is the time for
// the whole command, in milliseconds since the epoch.
func (s *Space) Lock(name []byte, nowMS int64) bool {
	s.SetTime(nowMS)
	return s.followSelected(s.h.LockOne(s.find(name), &s.held))
}

// TryLock is like Lock, but takes a key number from Expect and does not wait.
func (s *Space) TryLock(key int, nowMS int64) bool {
	s.SetTime(nowMS)
	if !s.h.TryLockOne(&s.ahead[key], &s.held) {
		return false
	}
	s.key, s.next = &s.ahead[key], key+1
	return s.followSelected(true)
}

// LockAll locks several keys, in all databases. The list may contain duplicates.
func (s *Space) LockAll(names [][]byte, nowMS int64) bool {
	return s.followSelected(s.keepKeys(s.h.LockAll(s.prepareKeys(names, nowMS), &s.held)))
}

// keepKeys clears the prepared keys unless they were locked, because the caller may reuse the buffers that hold the key
// names.
func (s *Space) keepKeys(locked bool) bool {
	if !locked {
		s.keys = s.keys[:0]
	}
	return locked
}

// prepareKeys hashes and prefetches the keys of a command, except those that were passed to Expect. The hashes serve
// both for locking and for look-ups.
func (s *Space) prepareKeys(names [][]byte, nowMS int64) []slab.Key {
	s.SetTime(nowMS)
	s.keys, s.nextKey, s.key = s.keys[:0], 0, &noKey
	for i := s.next; i < len(s.ahead) && len(s.keys) < len(names); i++ {
		if k := &s.ahead[i]; s.names(k, names[len(s.keys)]) {
			s.keys, s.next = append(s.keys, *k), i+1
		} else if len(s.keys) > 0 {
			break
		}
	}
	expected := len(s.keys)
	for _, name := range names[expected:] {
		s.keys = append(s.keys, s.h.Key(s.db, name))
	}
	if rest := s.keys[expected:]; len(rest) > 1 {
		s.h.Foresee(rest[:min(len(rest), prefetchedKeys)])
	}
	return s.keys
}

// prefetchedKeys is how many keys of one command are prefetched. Prefetching more would push the first keys out of the
// CPU cache.
const prefetchedKeys = 128

// LockEvery locks all keys, for commands without key arguments.
func (s *Space) LockEvery(nowMS int64) bool {
	s.SetTime(nowMS)
	return s.followSelected(s.h.LockEvery(&s.held))
}

// Holds reports whether the Space has locked the keys of a slot.
func (s *Space) Holds(slot uint16) bool { return s.held.Holds(slot) }

// Unlock calls End and unlocks all keys. Borrowed bytes become invalid.
func (s *Space) Unlock() {
	s.End()
	s.held.Unlock()
	s.changes, s.keys = s.changes[:0], s.keys[:0]
}

// End finishes one of several commands that run under the same locks, as in EXEC or a script. It emits one effect for
// each changed key, and removes empty containers. Borrowed bytes stay valid.
func (s *Space) End() error {
	err := error(nil)
	if s.used > 0 {
		err = s.close()
	}
	s.newExpiresAtMS = 0
	s.key = &noKey // the next command may reuse the memory of these names
	return err
}

// Save closes a key's container before End does. Storing a new container fails if the index is full, so a command that
// moves an element to a new key saves that key before it removes the element from its source.
func (s *Space) Save(name []byte) error {
	if c := s.opened(s.find(name)); c != nil {
		return c.save()
	}
	return nil
}

// close saves all open containers.
func (s *Space) close() (err error) {
	for _, c := range s.open[:s.used] {
		if c.writes {
			if e := c.save(); e != nil {
				err = e
			}
		}
	}
	s.used, s.editing = 0, false
	return err
}

// A Change describes what happened to a key since it was locked.
type Change struct {
	DB   uint16 // the internal database
	Name []byte // borrowed from the command
	Type Type
	What What
	// Elements is the number of elements that were added, replaced or removed. It is 0 for a change of the whole value.
	Elements int
}

// A What value is a set of events on a key.
type What uint8

const (
	Made    What = 1 << iota // the key was created, or is the target of a rename or copy
	Written                  // the key's value changed
	Removed                  // the key was removed
	Retimed                  // the key's expiry changed
)

// Changes returns the changes since the locks were taken. The result is valid until Unlock.
func (s *Space) Changes() []Change { return s.changes }

// HasChanged reports whether Changes lists the named key of the selected database.
func (s *Space) HasChanged(name []byte) bool {
	db := s.find(name).DB
	return slices.ContainsFunc(s.changes, func(c Change) bool { return c.DB == db && equal(c.Name, name) })
}

func (s *Space) note(k *slab.Key, t Type, what What) {
	s.changes = append(s.changes, Change{k.DB, k.Bytes, t, what, 0})
}

// Expect registers a key of an upcoming command, and returns its number. The name must not change until Forget.
func (s *Space) Expect(name []byte) (key int) {
	key = len(s.ahead)
	s.ahead = slices.Grow(s.ahead, 1)[:key+1]
	if k := &s.ahead[key]; key > 0 && equal(name, s.ahead[key-1].Bytes) {
		*k = s.ahead[key-1]
		k.Bytes = name
	} else {
		s.h.SetKey(k, s.db, name)
		s.distinct++
	}
	return key
}

// Foresee prefetches the expected keys, all at once, while nothing is locked.
func (s *Space) Foresee() {
	if s.distinct > 1 {
		s.h.Foresee(s.ahead)
	}
}

// equal is like bytes.Equal, but is optimized for names that differ at their ends.
func equal(a, b []byte) bool {
	n := len(a)
	return n == len(b) && (n == 0 || a[n-1] == b[n-1] && string(a) == string(b))
}

// Forget clears the keys that Expect has registered.
func (s *Space) Forget() { s.ahead, s.next, s.distinct, s.key = s.ahead[:0], 0, 0, &noKey }

// find returns the key for a name in the selected database.
func (s *Space) find(name []byte) *slab.Key {
	if k := s.key; s.names(k, name) {
		return k
	}
	return s.findSlow(name)
}

// The method `names` reports whether k was made from this same slice, in the selected database.
func (s *Space) names(k *slab.Key, name []byte) bool {
	return len(name) > 0 && len(k.Bytes) == len(name) && &k.Bytes[0] == &name[0] && k.DB == s.db
}

func (s *Space) findSlow(name []byte) *slab.Key {
	if n := len(s.keys); n > 0 {
		if s.nextKey == n {
			s.nextKey = 0
		}
		if k := &s.keys[s.nextKey]; s.names(k, name) {
			s.key = k
			s.nextKey++
			return k
		}
	}
	for i := s.next; i < len(s.ahead); i++ {
		if k := &s.ahead[i]; s.names(k, name) {
			s.key, s.next = k, i+1
			return k
		}
	}
	s.h.SetKey(&s.met, s.db, name)
	s.key = &s.met
	return s.key
}

// look returns a key's item, or a nil Item. The caller must call l.Settle.
func (s *Space) look(k *slab.Key) (l slab.Locked, it slab.Item) {
	l = s.h.Under(k)
	it, found := l.Find(s.nowMS)
	switch {
	case found != slab.Hit || s.isExpiredHash(it):
		it = slab.Item{}
	case it.Padded() && !it.OnTier():
		it = s.trim(&l, k, it)
	}
	return // `return l, it` would count as a copy of l for go vet
}

// trim removes the padding from a number that a memcache client has shortened. It keeps the padding if there is no
// memory.
func (s *Space) trim(l *slab.Locked, k *slab.Key, it slab.Item) slab.Item {
	s.scratch = it.AppendValue(s.scratch[:0])
	number := TrimPadding(s.scratch)
	to, err := s.h.Reserve(k, slab.Spec{
		ValueLen: len(number), Flags: it.Flags(), ExpiresAtMS: it.ExpiresAtMS(), CAS: it.CAS(), Evictable: it.Evictable(),
	})
	if err != nil {
		return it
	}
	to.WriteAt(number, 0)
	l.Put(to, s.nowMS)
	it, _ = l.Find(s.nowMS)
	return it
}

func typeOf(it slab.Item) Type {
	if !it.IsObject() {
		return TypeString
	}
	return Type(it.Segment(0)[0])
}

// bufferKept is the largest buffer that ReleaseBuffers keeps.
const bufferKept = 1 << 20

// ReleaseBuffers drops the memory that the Space allocated for large values, and returns the size of that memory. No
// lock may be held.
func (s *Space) ReleaseBuffers() (bytes int) {
	release := func(b *[]byte) {
		if cap(*b) > bufferKept {
			bytes, *b = bytes+cap(*b), nil
		}
	}
	for _, b := range [...]*[]byte{&s.scratch, &s.taken, &s.groupKey, &s.packed, &s.entry, &s.long[longKey], &s.long[longValue], &s.long[longOther]} {
		release(b)
	}
	for _, c := range s.open {
		release(&c.steps)
	}
	return bytes
}
