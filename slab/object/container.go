package object

import (
	"encoding/binary"

	"github.com/pandabeardb/panda/slab"
)

// Type is what kind of value a key has. The numbers are in files.
type Type uint8

const (
	TypeString Type = iota
	TypeList
	TypeSet
	TypeSortedSet
	TypeHash
	TypeStream
)

// String is what Redis's TYPE says.
func (t Type) String() string {
	return [...]string{"string", "list", "set", "zset", "hash", "stream"}[t]
}

// The value of a container's item:
//
//	0  type     1
//	1  flags    1
//	2  a leaf                             a small container, but a stream
//
// or, where flagWide says that there are nodes, or may be:
//
//	 0  type, flags, 2 unused, id, roots, bytes    as slab has them
//	32  counts   2 × 8   of entries in the trees
//	48  a stream's head, then a leaf              a stream: see entry.go
//	48  the earliest expiry 8, then a leaf        a hash with expiry times: see fieldexpiry.go
const (
	countsAt     = slab.ObjectHead
	streamHeadAt = countsAt + 16
	smallAt      = 2

	flagTable = 1                // OBJECT ENCODING says what the large form is called, since a threshold was passed; it stays
	flagTimed = slab.ObjectTimed // a hash has fields that expire
	flagShort = 1 << 5           // scores are short: see score.go
	flagTree  = 1 << 6           // entries are in a tree, even when there are none
	flagWide  = slab.ObjectWide
)

// packedMax is how many bytes of entries a small container has. Redis looks through as many.
const (
	packedMax     = 4000
	packedMaxList = 8000
)

// container is an open container of any type.
type container struct {
	s         *Space
	l         slab.Locked // its key's
	k         slab.Key
	it        slab.Item // nil: nothing was ever put in
	v         []byte    // the item's value
	id        uint32
	kind      Type
	flags     uint8
	evictable bool
	linked    bool // the item is the key's
	writes    bool // open for writing
	changed   bool

	expiresAtMS int64 // that a new one gets

	tells bool   // somebody wants to know what changed
	steps []byte // see change.go

	main      sequence
	side      sequence // where main is a tree: a sorted set's members by hash. A stream's groups.
	stream    streamHead
	liveRanks []int // of a hash with expired fields: see Hash.At
	finger    place // of a set that is only read: see Set.Has
}

var mainShapes = [...]shape{TypeList: listShape, TypeSet: setShape, TypeSortedSet: scoreShape, TypeHash: hashShape, TypeStream: streamShape}

var sideShapes = [...]shape{TypeSortedSet: memberShape, TypeHash: groupShape, TypeStream: groupShape}

// open makes c the container of a key, whose item it has, or none.
func (c *container) open(kind Type, it slab.Item) {
	c.it, c.v, c.kind, c.flags, c.id, c.changed, c.expiresAtMS = it, nil, kind, 0, 0, false, 0
	c.linked, c.tells, c.finger = !it.IsNil(), false, place{}
	c.main.open(c, &mainShapes[kind])
	c.side.open(c, &sideShapes[kind])
	if kind == TypeStream {
		c.flags, c.stream = flagWide, streamHead{}
	}
	c.side.inTree = true
	if !c.linked {
		c.evictable = false // but by the store's policy
		return
	}
	c.evictable = it.Evictable()
	c.v = it.Value()
	c.flags = c.v[1]
	if c.flags&flagShort != 0 {
		c.main.fixed = shortScore
	}
	if c.flags&flagWide == 0 {
		return
	}
	le, v := binary.LittleEndian, c.v[:streamHeadAt]
	c.id = le.Uint32(v[slab.ObjectID:])
	c.main.root, c.main.count = slab.Node(le.Uint64(v[slab.ObjectRoots:])), int(le.Uint64(v[countsAt:]))
	c.side.root, c.side.count = slab.Node(le.Uint64(v[slab.ObjectRoots+8:])), int(le.Uint64(v[countsAt+8:]))
	c.main.inTree, c.liveRanks = c.flags&flagTree != 0, nil
	c.main.bytes = int(le.Uint64(v[slab.ObjectBytes:])) // the sum is what counts
	if kind == TypeStream {
		c.stream.read(c.v[streamHeadAt:])
	}
}

func (q *sequence) open(c *container, s *shape) {
	q.shape, q.c, q.inTree, q.root, q.count, q.bytes, q.leaf = *s, c, false, 0, 0, 0, 0
}

// sync writes into the item's value what is kept beside it.
func (c *container) sync() {
	if c.flags&flagWide != 0 && c.kind == TypeHash {
		c.syncExpiry()
	}
	c.v[0], c.v[1] = byte(c.kind), c.flags
	if c.flags&flagWide == 0 {
		return
	}
	le, v := binary.LittleEndian, c.v[:streamHeadAt]
	le.PutUint32(v[slab.ObjectID:], c.id)
	le.PutUint64(v[slab.ObjectRoots:], uint64(c.main.root))
	le.PutUint64(v[slab.ObjectRoots+8:], uint64(c.side.root))
	le.PutUint64(v[countsAt:], uint64(c.main.count))
	le.PutUint64(v[countsAt+8:], uint64(c.side.count))
	if c.kind == TypeStream {
		c.stream.write(c.v[streamHeadAt:])
	}
}

var noEntries = make(leaf, leafHead)

// leafAt is where a small container's leaf begins.
func (c *container) leafAt() int {
	if c.flags&flagWide != 0 {
		if c.kind == TypeHash {
			return timedLeafAt
		}
		if c.v == nil {
			return listsAt
		}
		return listsAt + c.listsLen()
	}
	return smallAt
}

// small is the leaf in the item.
func (c *container) small() leaf {
	if c.v == nil {
		return noEntries
	}
	return leaf(c.v[c.leafAt():])
}

// makeRoom gives a small container's leaf room for so many bytes more, of which a record is part. false: it
// belongs in a tree then.
func (c *container) makeRoom(more int, r *record) (fits bool, err error) {
	b, most := c.small(), packedMax
	if c.kind == TypeList {
		most = packedMaxList
	}
	need := leafHead + b.used() + more
	if r.isLong() || need > most && b.count() > 0 || need > 2*packedMaxList {
		return false, nil
	}
	if need <= len(b) && c.v != nil {
		return true, nil
	}
	return true, c.resize(c.leafAt() + need)
}

// resize gives the item's value room for n bytes, and makes it when there is none.
func (c *container) resize(n int) error {
	if c.v == nil {
		return c.create(n)
	}
	it, ok := c.l.Resize(c.it, n)
	if !ok {
		return ErrMemory
	}
	c.it, c.v = it, it.Value()
	return nil
}

// create reserves the item of a new container.
func (c *container) create(n int) error {
	it, err := c.s.reserve(&c.k, slab.Spec{ValueLen: n, ExpiresAtMS: c.expiresAtMS, Evictable: c.evictable, Object: true})
	if err != nil {
		return c.s.refused(err)
	}
	it.Fill()
	c.it, c.v = it, it.Value()
	clear(c.v[:min(len(c.v), listsAt+leafHead)])
	return nil
}

// newID names the nodes of one container: so those of a dead one are not taken for those of a new one by
// the same key.
func (c *container) newID() {
	if c.id == 0 {
		c.id = c.s.shared.ids.Add(1)
	}
}

// editInTree puts a small container's entries into a tree, then makes the change for which there was no room.
func (c *container) editInTree(p place, replaces bool, r *record) error {
	if err := c.spread(); err != nil {
		return err
	}
	q := &c.main
	switch q.order {
	case byHash:
		p, replaces = q.find(r.key)
	case byKey: // by its rank it could come to the next leaf, where nobody would look for it
		p, _ = q.seek(r.fixed, r.key)
	case byPlace:
		p = q.place(p.i)
	}
	if replaces {
		return q.replace(p, r)
	}
	return q.insert(p, r)
}

// spread puts a small container's entries into a tree.
func (c *container) spread() error {
	least := countsAt + 16
	wasWide := c.flags&flagWide != 0
	if wasWide {
		least = c.leafAt() + leafHead
	}
	if len(c.v) < least {
		if err := c.resize(least); err != nil {
			return err
		}
	}
	s, b := c.s, c.small()
	count := b.count()
	s.spread = c.longScores(s.spread[:0], b.entries())
	short := c.flags & flagShort
	c.setShort(0)
	c.newID()
	c.main.inTree = true
	for at := 0; count > 0; count-- {
		size := c.main.size(s.spread[at:])
		if err := c.spreadEntry(s.spread[at : at+size]); err != nil {
			c.main.clear()
			if c.kind == TypeSortedSet {
				c.side.clear()
			}
			c.main.inTree = false
			c.setShort(short)
			return err
		}
		at += size
	}
	if wasWide {
		b.set(0, 0)
	} else {
		clear(c.v[slab.ObjectBytes:][:8]) // an entry stood there: save counts from 0
	}
	c.flags |= flagTree | flagWide
	if it, ok := c.l.Resize(c.it, least); ok { // else it stays as large as it is
		c.it, c.v = it, it.Value()
	}
	return nil
}

// spreadEntry puts an entry, which has no long string, at the end of the tree.
func (c *container) spreadEntry(e []byte) error {
	q := &c.main
	r := record{fixed: q.fixedOf(0, e)}
	n, size := length(e[q.fixed:])
	r.key = e[q.fixed+size:][:n]
	if q.strings == 2 {
		e = e[q.fixed+size+n:]
		n, size = length(e)
		r.value = e[size:][:n]
	}
	if c.kind == TypeSortedSet {
		at, _ := c.side.find(r.key)
		if err := c.side.insert(at, &r); err != nil {
			return err
		}
	}
	p := q.place(q.len())
	if q.order == byHash {
		p, _ = q.find(r.key)
	}
	return q.insert(p, &r)
}

// fits reports whether a string may be in a container.
func (c *container) fits(b []byte) bool { return len(b) <= maxString }

// label notes whether the container has passed a threshold after an entry came whose key and
// value are so long.
func (c *container) label(keyLen, valueLen int) {
	if c.flags&flagTable != 0 {
		return
	}
	r, passed := c.s.rules(), false
	switch c.kind {
	case TypeHash:
		passed = c.main.len() > r.HashEntries || max(keyLen, valueLen) > r.HashValueBytes
	case TypeSortedSet:
		passed = c.main.len() > r.SortedSetEntries || keyLen > r.SortedSetValueBytes
	case TypeSet:
		passed = c.main.len() > r.SetInts
	}
	if passed {
		c.flags |= flagTable
	}
}

// removeKey removes the entry with a key, and reports whether it was there.
func (c *container) removeKey(key []byte) bool {
	p, ok := c.main.find(key)
	if ok {
		c.drop(&c.main, p, 1)
	}
	return ok
}

// take removes an entry and returns its key, in memory of the Space's.
func (c *container) take(p place) []byte {
	c.s.taken = append(c.s.taken[:0], c.main.key(p)...)
	c.drop(&c.main, p, 1)
	return c.s.taken
}

// scan shows the entries of a sequence from a cursor on: whole leaves, so that a cursor is where one
// begins. A small container is one.
func (q *sequence) scan(cursor uint64, count int, f func(p place)) (next uint64) {
	if !q.inTree {
		for p := (place{}); p.i < q.len(); p = q.next(p) {
			f(p)
		}
		return 0
	}
	if q.root == 0 {
		return 0
	}
	n := q.descend(cursor << cursorShift)
	for {
		b := q.leafOf(n)
		for p := (place{node: n}); p.i < b.count(); p.i++ {
			f(p)
			p.at += q.size(q.raw(p))
		}
		q.trace(n)
		if next = q.nextOrder() >> cursorShift; next == 0 {
			return 0
		}
		if count -= b.count(); count <= 0 {
			return next
		}
		n = q.beside(n, 1)
	}
}

// nextOrder is where the leaf after the path's begins, 0 if that is the last.
func (q *sequence) nextOrder() uint64 {
	h := q.c.s.h
	for level := range h.Level(q.root) {
		if s := q.path[level]; s.i+1 < h.References(s.node) {
			return inner(h.Content(s.node)).order(s.i + 1)
		}
	}
	return 0
}
