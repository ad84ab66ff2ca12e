package object

import (
	"encoding/binary"

	"github.com/pandabeardb/panda/slab"
)

// Type is the data type of a key. The numbers are stored in files.
type Type uint8

const (
	TypeString Type = iota
	TypeList
	TypeSet
	TypeSortedSet
	TypeHash
	TypeStream
)

// String returns the name that Redis's TYPE reports.
func (t Type) String() string {
	return [...]string{"string", "list", "set", "zset", "hash", "stream"}[t]
}

// The value of a container's item has this layout:
//
//	0  type     1
//	1  flags    1
//	2  a leaf       the entries of a small container other than a stream
//
// With flagWide, which means that the container can have nodes, the layout is:
//
//	 0  type, flags, 2 unused, id, roots, bytes     as defined by slab
//	32  counts    2 × 8   entries in each tree
//	48  a stream's head, then a leaf                a stream: see entry.go
//	48  the earliest expiry 8, then a leaf          a hash with expiry times: see fieldexpiry.go
const (
	countsAt     = slab.ObjectHead
	streamHeadAt = countsAt + 16
	smallAt      = 2

	flagTable = 1                // a size threshold was exceeded, so OBJECT ENCODING reports the large encoding; never cleared
	flagTimed = slab.ObjectTimed // a hash has fields that expire
	flagShort = 1 << 5           // scores are short: see score.go
	flagTree  = 1 << 6           // entries are in a tree, even if it is empty
	flagWide  = slab.ObjectWide
)

// packedMax is the maximum size of a small container's entries, in bytes. Redis searches a similar amount linearly.
const (
	packedMax     = 4000
	packedMaxList = 8000
)

// container is an open container of any type.
type container struct {
	s         *Space
	l         slab.Locked // the key's lock
	k         slab.Key
	it        slab.Item // nil for a new container that is still empty
	v         []byte    // the item's value
	id        uint32
	kind      Type
	flags     uint8
	evictable bool
	linked    bool // the item is in the index
	writes    bool // open for writing
	changed   bool
	elements  int // how many elements were added, replaced or removed

	expiresAtMS int64 // the expiry for a new container

	logsSteps bool   // changes are recorded in steps
	steps     []byte // see change.go

	main      sequence
	side      sequence // a large sorted set's members by hash, a stream's groups, or a hash's expiry times
	stream    streamHead
	liveRanks []int // for a hash with expired fields: see Hash.At
	finger    place // for a read-only set: see Set.Has
}

var mainShapes = [...]shape{TypeList: listShape, TypeSet: setShape, TypeSortedSet: scoreShape, TypeHash: hashShape, TypeStream: streamShape}

var sideShapes = [...]shape{TypeSortedSet: memberShape, TypeHash: groupShape, TypeStream: groupShape}

// open initializes c from a key's item, which is nil for a new container.
func (c *container) open(kind Type, it slab.Item) {
	c.it, c.v, c.kind, c.flags, c.id, c.changed, c.expiresAtMS = it, nil, kind, 0, 0, false, 0
	c.linked, c.logsSteps, c.finger, c.elements = !it.IsNil(), false, place{}, 0
	c.main.open(c, &mainShapes[kind])
	c.side.open(c, &sideShapes[kind])
	if kind == TypeStream {
		c.flags, c.stream = flagWide, streamHead{}
	}
	c.side.inTree = true
	if !c.linked {
		c.evictable = false // only the store's eviction policy can evict the container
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
	c.main.bytes = int(le.Uint64(v[slab.ObjectBytes:])) // only the sum of both trees matters
	if kind == TypeStream {
		c.stream.read(c.v[streamHeadAt:])
	}
}

func (q *sequence) open(c *container, s *shape) {
	q.shape, q.c, q.inTree, q.root, q.count, q.bytes, q.leaf = *s, c, false, 0, 0, 0, 0
}

// sync writes the container's cached header fields back to the item's value.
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

// leafAt returns the offset of a small container's leaf.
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

// The method `small` returns the leaf in the item.
func (c *container) small() leaf {
	if c.v == nil {
		return noEntries
	}
	return leaf(c.v[c.leafAt():])
}

// usedBytes returns the length of the item's value without the unused end of its chunk.
func (c *container) usedBytes() int {
	if c.main.inTree && c.kind != TypeStream {
		return min(len(c.v), timedLeafAt+leafHead)
	}
	return c.leafAt() + leafHead + c.small().used()
}

// makeRoom grows a small container's leaf by the given number of bytes, to hold record r. The result `fits` is false if
// the container must become a tree instead.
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

// resize makes room for n bytes in the item's value, creating the item if necessary.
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

// newID assigns the id that is stored in the container's nodes. The id distinguishes those nodes from the nodes of a
// deleted container with the same key.
func (c *container) newID() {
	for c.id == 0 {
		c.id = c.s.shared.ids.Add(1)
	}
}

// editInTree converts a small container to a tree, and then applies the edit that did not fit.
func (c *container) editInTree(p place, replaces bool, r *record) error {
	if err := c.spread(); err != nil {
		return err
	}
	q := &c.main
	switch q.order {
	case byHash:
		p, replaces = q.find(r.key)
	case byKey: // inserting by rank could put the entry in the next leaf, where a search would miss it
		p, _ = q.seek(r.fixed, r.key)
	case byPlace:
		p = q.place(p.i)
	}
	if replaces {
		return q.replace(p, r)
	}
	return q.insert(p, r)
}

// spread converts a small container to a tree.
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
		clear(c.v[slab.ObjectBytes:][:8]) // these bytes held an entry, but the save method expects the count to start at 0
	}
	c.flags |= flagTree | flagWide
	if it, ok := c.l.Resize(c.it, least); ok { // on failure the item keeps its size
		c.it, c.v = it, it.Value()
	}
	return nil
}

// spreadEntry adds a packed entry to the tree. The entry has no long string.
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

// `fits` reports whether a string is short enough for a container.
func (c *container) fits(b []byte) bool { return len(b) <= maxString }

// The method `label` sets flagTable if a new entry with these lengths has taken the container past a threshold.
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

// removeKey removes the entry with the given key, and reports whether it was there.
func (c *container) removeKey(key []byte) bool {
	p, ok := c.main.find(key)
	if ok {
		c.drop(&c.main, p, 1)
	}
	return ok
}

// take removes an entry, and returns its key in a buffer of the Space.
func (c *container) take(p place) []byte {
	c.s.taken = append(c.s.taken[:0], c.main.key(p)...)
	c.drop(&c.main, p, 1)
	return c.s.taken
}

// scan visits the entries of a sequence starting at a cursor. It visits whole leaves, so a cursor is always the start
// of a leaf. A small container is a single leaf.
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

// nextOrder returns the starting order (see orderOf) of the leaf after the one on the cached path, or 0 if there is
// none.
func (q *sequence) nextOrder() uint64 {
	h := q.c.s.h
	for level := range h.Level(q.root) {
		if s := q.path[level]; s.i+1 < h.References(s.node) {
			return inner(h.Content(s.node)).order(s.i + 1)
		}
	}
	return 0
}
