package object

import (
	"bytes"
	"encoding/binary"
	"math"
	"math/rand/v2"
)

// A stream's consumer groups are entries of its second sequence (container.side). Numbers in the keys are big-endian.
//
//	key                            value
//	'g' name                       number 4, last ID 16, entries read 8     a group
//	'c' group 4, name              number 4, seen 8, active 8               a consumer
//	'p' group 4, ID 16             consumer 4, delivered 8, times 8         a pending entry
//	'q' group 4, consumer 4, ID 16                                          the same, indexed by consumer
const (
	keyGroup    = 'g'
	keyConsumer = 'c'
	keyPending  = 'p'
	keyOwned    = 'q'

	groupSize    = 4 + idSize + 8
	consumerSize = 4 + 8 + 8
	pendingSize  = 4 + 8 + 8
)

// Group is a consumer group of an open stream.
type Group struct {
	c      *container
	name   []byte
	number uint32

	LastID      ID    // the last delivered entry
	EntriesRead int64 // -1 if unknown
}

// Consumer is a consumer of a group.
type Consumer struct {
	Name     []byte
	SeenMS   int64 // time of its last request
	ActiveMS int64 // time of its last delivery; -1: never
	number   uint32
}

// Pending is an entry that has been delivered to a consumer but not acknowledged.
type Pending struct {
	ID          ID
	DeliveredMS int64
	Times       uint64 // number of deliveries

	consumer uint32
}

// groupKey builds a key in a buffer of the Space.
func (c *container) groupKey(kind byte, numbers []uint32, rest []byte) []byte {
	b := append(c.s.groupKey[:0], kind)
	for _, n := range numbers {
		b = binary.BigEndian.AppendUint32(b, n)
	}
	b = append(b, rest...)
	c.s.groupKey = b
	return b
}

// Group returns the named group, or nil. The Group borrows the bytes of `name`.
func (s *Stream) Group(name []byte) *Group {
	c := (*container)(s)
	p, ok := c.side.seek(nil, c.groupKey(keyGroup, nil, name))
	if !ok {
		return nil
	}
	g := c.groupOf(p)
	g.name = name
	return g
}

func (c *container) groupOf(p place) *Group {
	v := c.side.value(p)
	return &Group{
		c: c, name: c.side.key(p)[1:], number: binary.LittleEndian.Uint32(v),
		LastID: idOf(v[4:]), EntriesRead: int64(binary.LittleEndian.Uint64(v[4+idSize:])),
	}
}

// MakeGroup creates a group. It returns nil and no error if the group already exists.
func (s *Stream) MakeGroup(name []byte, last ID, entriesRead int64) (*Group, error) {
	c := (*container)(s)
	if s.Group(name) != nil {
		return nil, nil
	}
	g := &Group{c: c, name: name, number: c.newNumber(), LastID: last, EntriesRead: entriesRead}
	if err := g.Save(); err != nil {
		return nil, err
	}
	c.headChanged()
	return g, nil
}

// newNumber returns a number for a new group or consumer. Once the counter has run out, it picks a free one at random,
// which is unlikely to be that of a group or consumer that has just been removed.
func (c *container) newNumber() uint32 {
	if c.stream.numbers < math.MaxUint32 {
		c.stream.numbers++
		return c.stream.numbers
	}
	for {
		if n := rand.Uint32(); n != 0 && !c.usesNumber(n) {
			return n
		}
	}
}

// usesNumber reports whether any group or consumer has the number n.
func (c *container) usesNumber(n uint32) bool {
	for _, kind := range []byte{keyGroup, keyConsumer} {
		first, end := c.sideRange([]byte{kind})
		for e := c.side.iterate(first, end-first, false); e.Next(); {
			if binary.LittleEndian.Uint32(c.side.value(e.p)) == n {
				return true
			}
		}
	}
	return false
}

// Groups returns all groups, sorted by name.
func (s *Stream) Groups() (list []*Group) {
	c := (*container)(s)
	first, end := c.sideRange([]byte{keyGroup})
	for e := c.side.iterate(first, end-first, false); e.Next(); {
		g := c.groupOf(e.p)
		g.name = bytes.Clone(g.name)
		list = append(list, g)
	}
	return list
}

// sideRange returns the range of ranks in the second sequence whose keys have the given prefix.
func (c *container) sideRange(prefix []byte) (first, end int) {
	p, _ := c.side.seek(nil, prefix)
	end = c.side.len()
	after := append([]byte(nil), prefix...)
	for i := len(after) - 1; i >= 0; i-- {
		if after[i]++; after[i] != 0 {
			q, _ := c.side.seek(nil, after[:i+1])
			end = c.side.rank(q)
			break
		}
	}
	return c.side.rank(p), end
}

// setSide sets the value of a key in the second sequence.
func (c *container) setSide(key, value []byte) error {
	c.newID()
	r := record{key: key, value: value}
	p, same := c.side.seek(nil, key)
	err := error(nil)
	if same {
		err = c.side.replace(p, &r)
	} else {
		err = c.side.insert(p, &r)
	}
	if err == nil {
		c.put(&c.side, &r)
	}
	return err
}

// dropSide removes a key of the second sequence.
func (c *container) dropSide(key []byte) bool {
	p, ok := c.side.seek(nil, key)
	if ok {
		c.drop(&c.side, p, 1)
	}
	return ok
}

// dropSides removes all keys with the given prefix from the second sequence.
func (c *container) dropSides(prefix []byte) {
	if first, end := c.sideRange(prefix); first < end {
		c.drop(&c.side, c.side.place(first), end-first)
	}
}

// Name returns the group's name.
func (g *Group) Name() []byte { return g.name }

// Save stores LastID and EntriesRead.
func (g *Group) Save() error {
	var v [groupSize]byte
	binary.LittleEndian.PutUint32(v[:], g.number)
	last := g.LastID.bytes()
	copy(v[4:], last[:])
	binary.LittleEndian.PutUint64(v[4+idSize:], uint64(g.EntriesRead))
	return g.c.setSide(g.c.groupKey(keyGroup, nil, g.name), v[:])
}

// Destroy removes the group with its consumers and pending entries.
func (g *Group) Destroy() {
	for _, kind := range []byte{keyConsumer, keyPending, keyOwned} {
		g.c.dropSides(g.c.groupKey(kind, []uint32{g.number}, nil))
	}
	g.c.dropSide(g.c.groupKey(keyGroup, nil, g.name))
}

// Consumer returns the named consumer, or false if it does not exist.
func (g *Group) Consumer(name []byte) (Consumer, bool) {
	p, ok := g.c.side.seek(nil, g.c.groupKey(keyConsumer, []uint32{g.number}, name))
	if !ok {
		return Consumer{}, false
	}
	c := g.consumerOf(p)
	c.Name = name
	return c, true
}

func (g *Group) consumerOf(p place) Consumer {
	v := g.c.side.value(p)
	return Consumer{
		Name: g.c.side.key(p)[5:], number: binary.LittleEndian.Uint32(v),
		SeenMS: int64(binary.LittleEndian.Uint64(v[4:])), ActiveMS: int64(binary.LittleEndian.Uint64(v[12:])),
	}
}

// SaveConsumer stores a consumer's times. To create a consumer, pass one with only the name and times set.
func (g *Group) SaveConsumer(c *Consumer) error {
	if c.number == 0 {
		c.number = g.c.newNumber()
		g.c.headChanged()
	}
	var v [consumerSize]byte
	binary.LittleEndian.PutUint32(v[:], c.number)
	binary.LittleEndian.PutUint64(v[4:], uint64(c.SeenMS))
	binary.LittleEndian.PutUint64(v[12:], uint64(c.ActiveMS))
	return g.c.setSide(g.c.groupKey(keyConsumer, []uint32{g.number}, c.Name), v[:])
}

// RemoveConsumer removes a consumer and its pending entries, and returns the number of those entries.
func (g *Group) RemoveConsumer(c Consumer) (pending int) {
	for _, p := range g.PendingOf(c, ID{}, -1) {
		g.Acknowledge(p.ID)
		pending++
	}
	g.c.dropSide(g.c.groupKey(keyConsumer, []uint32{g.number}, c.Name))
	return pending
}

// Consumers returns all consumers, sorted by name.
func (g *Group) Consumers() (list []Consumer) {
	first, end := g.c.sideRange(g.c.groupKey(keyConsumer, []uint32{g.number}, nil))
	for e := g.c.side.iterate(first, end-first, false); e.Next(); {
		c := g.consumerOf(e.p)
		c.Name = bytes.Clone(c.Name)
		list = append(list, c)
	}
	return list
}

// PendingCount returns the number of pending entries in the group.
func (g *Group) PendingCount() int {
	first, end := g.c.sideRange(g.c.groupKey(keyPending, []uint32{g.number}, nil))
	return end - first
}

// PendingCountOf returns the number of a consumer's pending entries.
func (g *Group) PendingCountOf(c Consumer) int {
	first, end := g.c.sideRange(g.c.groupKey(keyOwned, []uint32{g.number, c.number}, nil))
	return end - first
}

// Deliver makes an entry pending for consumer c, with the delivery time and count in p. It takes the entry from any
// previous owner. After an error nothing has changed.
func (g *Group) Deliver(c Consumer, p Pending) error {
	id := p.ID.bytes()
	owned := func(consumer uint32) []byte { return g.c.groupKey(keyOwned, []uint32{g.number, consumer}, id[:]) }
	old, was := g.Pending(p.ID)
	if err := g.c.setSide(owned(c.number), nil); err != nil {
		return err
	}
	var v [pendingSize]byte
	binary.LittleEndian.PutUint32(v[:], c.number)
	binary.LittleEndian.PutUint64(v[4:], uint64(p.DeliveredMS))
	binary.LittleEndian.PutUint64(v[12:], p.Times)
	if err := g.c.setSide(g.c.groupKey(keyPending, []uint32{g.number}, id[:]), v[:]); err != nil {
		if !was || old.consumer != c.number {
			g.c.dropSide(owned(c.number))
		}
		return err
	}
	if was && old.consumer != c.number {
		g.c.dropSide(owned(old.consumer))
	}
	return nil
}

// Pending returns the pending entry with the given ID, if there is one.
func (g *Group) Pending(id ID) (Pending, bool) {
	b := id.bytes()
	at, ok := g.c.side.seek(nil, g.c.groupKey(keyPending, []uint32{g.number}, b[:]))
	if !ok {
		return Pending{}, false
	}
	return g.pendingOf(at), true
}

// LastPending returns the pending entry with the highest ID. The group must have a pending entry.
func (g *Group) LastPending() Pending {
	_, end := g.c.sideRange(g.c.groupKey(keyPending, []uint32{g.number}, nil))
	return g.pendingOf(g.c.side.place(end - 1))
}

func (g *Group) pendingOf(p place) Pending {
	v := g.c.side.value(p)
	return Pending{
		ID: idOf(g.c.side.key(p)[5:]), consumer: binary.LittleEndian.Uint32(v),
		DeliveredMS: int64(binary.LittleEndian.Uint64(v[4:])), Times: binary.LittleEndian.Uint64(v[12:]),
	}
}

// Has reports whether the consumer owns the pending entry p.
func (c Consumer) Has(p Pending) bool { return c.number == p.consumer }

// Owner returns the consumer that owns a pending entry.
func Owner(consumers []Consumer, p Pending) (c Consumer) {
	for _, c = range consumers {
		if c.Has(p) {
			return c
		}
	}
	return Consumer{}
}

// Acknowledge removes a pending entry, and reports whether it existed.
func (g *Group) Acknowledge(id ID) bool {
	p, ok := g.Pending(id)
	if !ok {
		return false
	}
	b := id.bytes()
	g.c.dropSide(g.c.groupKey(keyPending, []uint32{g.number}, b[:]))
	g.c.dropSide(g.c.groupKey(keyOwned, []uint32{g.number, p.consumer}, b[:]))
	return true
}

// PendingFrom returns up to `count` pending entries, starting at an ID. If `count` is -1, there is no limit.
func (g *Group) PendingFrom(id ID, count int) (list []Pending) {
	b := id.bytes()
	from, _ := g.c.side.seek(nil, g.c.groupKey(keyPending, []uint32{g.number}, b[:]))
	first := g.c.side.rank(from)
	_, end := g.c.sideRange(g.c.groupKey(keyPending, []uint32{g.number}, nil))
	for e := g.c.side.iterate(first, most(count, end-first), false); e.Next(); {
		list = append(list, g.pendingOf(e.p))
	}
	return list
}

// PendingOf is like PendingFrom, but returns only one consumer's entries.
func (g *Group) PendingOf(c Consumer, id ID, count int) (list []Pending) {
	b := id.bytes()
	from, _ := g.c.side.seek(nil, g.c.groupKey(keyOwned, []uint32{g.number, c.number}, b[:]))
	first := g.c.side.rank(from)
	_, end := g.c.sideRange(g.c.groupKey(keyOwned, []uint32{g.number, c.number}, nil))
	for e := g.c.side.iterate(first, most(count, end-first), false); e.Next(); {
		list = append(list, Pending{ID: idOf(e.Key()[9:]), consumer: c.number})
	}
	for i := range list {
		list[i], _ = g.Pending(list[i].ID)
	}
	return list
}

// The function `most` limits n to `count`, unless `count` is negative.
func most(count, n int) int {
	if count < 0 {
		return n
	}
	return min(count, n)
}
