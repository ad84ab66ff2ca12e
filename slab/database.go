package slab

import (
	"cmp"
	"encoding/binary"
	"slices"
)

// Each client database maps to an internal database, initially the one with the same number. Swapping or emptying a
// client database only changes the mapping, and the items of an unmapped internal database are dead. Only internal
// database 0, which memcache clients use, is emptied in place.
//
// The mapping is stored as an item, so that logs, snapshots and memory files include it.
const (
	tableDB  = 1<<16 - 1 // the database that holds the mapping item
	freshDBs = 1 << 15   // the first number assigned to replace an emptied database
)

var tableName = []byte("databases")

// databases maps client databases to internal ones.
type databases struct {
	stored []uint16             // indexed by client database; higher numbers map to themselves
	dead   [1 << 16 / 64]uint64 // a bit for each unmapped internal database
}

// Databases returns the internal database of each client database. Numbers beyond the end of the list map to
// themselves. The list is borrowed and immutable.
func (s *Store) Databases() []uint16 {
	if d := s.databases.Load(); d != nil {
		return d.stored
	}
	return nil
}

func (s *Store) stored(db uint16) uint16 {
	if list := s.Databases(); int(db) < len(list) {
		return list[db]
	}
	return db
}

// LoadDatabases loads the mapping from the restored data. It is called before clients connect.
func (s *Store) LoadDatabases() {
	var x Held
	s.handles[0].LockEvery(&x)
	defer x.Unlock()
	k := x.h.Key(tableDB, tableName)
	l := x.h.Under(&k)
	it, found := l.Find(0)
	if found != Hit {
		return
	}
	var list []uint16
	for v := it.AppendValue(nil); len(v) > 1; v = v[2:] {
		list = append(list, binary.LittleEndian.Uint16(v))
	}
	s.useDatabases(list)
}

// LookDatabases is Look for the item that stores the mapping.
func (h *Handle) LookDatabases(f func(Item)) {
	k := h.Key(tableDB, tableName)
	h.Look(&k, 0, f)
}

// useDatabases activates a mapping. All shards are locked.
func (s *Store) useDatabases(list []uint16) {
	d := &databases{stored: list}
	for db := range tableDB {
		if db < len(list) || db >= freshDBs {
			d.dead[db/64] |= 1 << (db % 64)
		}
	}
	for _, db := range list {
		d.dead[db/64] &^= 1 << (db % 64)
	}
	s.databases.Store(d)
	for i := range s.shards {
		s.shards[i].flushed = true
	}
}

func (s *Store) isDropped(db uint16) bool { return s.databases.Load().isDropped(db) }

func (d *databases) isDropped(db uint16) bool {
	return d != nil && d.dead[db/64]>>(db%64)&1 != 0
}

// keepDatabases stores a mapping and activates it. All shards are locked.
func (x *Held) keepDatabases(list []uint16, nowMS int64) error {
	for n := len(list); n > 0 && list[n-1] == uint16(n-1); n-- {
		list = list[:n-1]
	}
	s, k := x.h.s, x.h.Key(tableDB, tableName)
	value := make([]byte, 0, 2*len(list))
	for _, db := range list {
		value = binary.LittleEndian.AppendUint16(value, db)
	}
	it, err := x.h.reserveMapping(&k, Spec{ValueLen: len(value)})
	if err != nil {
		return err
	}
	it.WriteAt(value, 0)
	l := x.h.Under(&k)
	defer l.Settle()
	if l.Put(it, nowMS) == 0 {
		return ErrNoMemory
	}
	if len(list) == 0 {
		l.Remove(it)
	}
	s.useDatabases(list)
	return nil
}

// reserveMapping allocates the item of the mapping. A small one may use the memory that the store keeps back, so that a
// flush works in a full store.
func (h *Handle) reserveMapping(k *Key, spec Spec) (Item, error) {
	if spec.ValueLen >= largeMin {
		return h.Reserve(k, spec)
	}
	s, d := h.s, h.domain
	if s.evicts {
		d = &s.domains[domainFixed]
	}
	r := s.take(s.classes.For(chunkSize(k, &spec, bitDB)), d, true)
	if r == 0 {
		return Item{}, ErrNoMemory
	}
	it := s.item(r)
	it.write(k, &spec, bitDB)
	return it, nil
}

// table returns a copy of the database mapping, extended to cover the given databases.
func (x *Held) table(dbs ...uint16) []uint16 {
	list := slices.Clone(x.h.s.Databases())
	for len(list) <= int(slices.Max(dbs)) {
		list = append(list, uint16(len(list)))
	}
	return list
}

// SwapDatabases swaps two client databases. The caller has called LockEvery.
func (x *Held) SwapDatabases(a, b uint16, nowMS int64) error {
	list := x.table(a, b)
	list[a], list[b] = list[b], list[a]
	x.h.s.swaps.Add(1)
	return x.keepDatabases(list, nowMS)
}

// Swaps returns the number of SwapDatabases calls.
func (s *Store) Swaps() uint32 { return s.swaps.Load() }

// SetDatabases adopts a mapping returned by another store's Databases method. The caller has called LockEvery.
func (x *Held) SetDatabases(list []uint16, nowMS int64) error {
	return x.keepDatabases(slices.Clone(list), nowMS)
}

// FlushDatabases empties the given client databases. The caller has called LockEvery. The memory is reclaimed later, on
// demand and by ticks.
func (x *Held) FlushDatabases(nowMS int64, dbs ...uint16) error {
	s, list, plain, changed := x.h.s, x.table(dbs...), false, false
	logged := s.loggedKinds.Load() != 0 // if the log has no reader, the flush marks need not be logged
	for _, db := range dbs {
		if list[db] == 0 {
			plain = true
		} else if x.h.count(list[db]) > 0 {
			if list[db], changed = x.emptyDatabase(list); !changed {
				return ErrNoMemory
			}
		}
	}
	if changed || plain && logged { // the flush must share its log group with an effect
		if err := x.keepDatabases(list, nowMS); err != nil {
			return err
		}
	}
	s.noteFlush()
	s.Purge()
	if !plain {
		return nil
	}
	n := s.flushes.Add(1)
	for i := range s.shards {
		sh, before := &s.shards[i], slices.Clone(s.shards[i].marks)
		sh.flush(n)
		for j := range before {
			if s.own != nil && !s.own(uint16(j<<sh.bits|i)) {
				sh.marks[j] = before[j]
				sh.forgetCounts()
			}
		}
	}
	if logged {
		s.log.AppendFlush(s.flushMarks(true))
	}
	return nil
}

// FlushOwn keeps a flush from removing replicas of other nodes' keys. After the call, FlushDatabases flushes only the
// slots for which the `own` callback returns true. FlushAll flushes each slot only up to the owner's sequence, because
// the local sequence may be ahead. The upTo callback returns the owner's sequence.
func (s *Store) FlushOwn(own func(slot uint16) bool, upTo func(slot uint16, seq uint64) uint64) {
	s.own, s.flushTo = own, upTo
}

// emptyDatabase returns an internal database that has no items and is not in `list`, or false if the sweep has not
// emptied any yet. It reuses a number as late as possible, because a reader of the log recognizes a flush by the change of
// the mapping.
func (x *Held) emptyDatabase(list []uint16) (uint16, bool) {
	s := x.h.s
	db := cmp.Or(s.lastDB, max(freshDBs, slices.Max(list)))
	for range tableDB - freshDBs {
		if db != s.lastDB && !slices.Contains(list, db) && x.h.count(db) == 0 {
			s.lastDB = db
			return db, true
		}
		if db++; db == tableDB {
			db = freshDBs
		}
	}
	return 0, false
}
