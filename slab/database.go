package slab

import (
	"encoding/binary"
	"slices"
)

// A client's database is one of the store's: at first the one of the same number. To swap two, or
// to empty one, changes which it is, and what nobody's database has any more is dead. Only the
// store's database 0, which memcache's clients have, is emptied in place.
//
// Which is which is an item of its own, so that logs, snapshots and memory files have it.
const (
	tableDB  = 1<<16 - 1 // has that item
	freshDBs = 1 << 15   // the first that is given for one that was emptied
)

var tableName = []byte("databases")

// databases are those that clients have.
type databases struct {
	stored []uint16             // of the first ones; all others are their own
	dead   [1 << 16 / 64]uint64 // a bit for each that is nobody's
}

// Databases says in which of the store's databases each of the clients' first ones is. All others
// are in their own. It is borrowed, and does not change.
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

// LoadDatabases takes Databases from what was restored, before clients come.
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
	for v := it.Value(); len(v) > 1; v = v[2:] {
		list = append(list, binary.LittleEndian.Uint16(v))
	}
	s.useDatabases(list)
}

// useDatabases makes a list effective. All shards are locked.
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

// keepDatabases makes a list effective, and keeps it. All shards are locked.
func (x *Held) keepDatabases(list []uint16, nowMS int64) error {
	for n := len(list); n > 0 && list[n-1] == uint16(n-1); n-- {
		list = list[:n-1]
	}
	s, k, spec := x.h.s, x.h.Key(tableDB, tableName), Spec{ValueLen: 2 * len(list)}
	if spec.ValueLen >= largeMin {
		return ErrTooLarge
	}
	d := x.h.domain
	if s.evicts {
		d = &s.domains[domainFixed]
	}
	r := s.take(s.classes.For(chunkSize(&k, &spec, bitDB)), d, true)
	if r == 0 {
		return ErrNoMemory
	}
	it := s.item(r)
	it.write(&k, &spec, bitDB)
	for i, db := range list {
		binary.LittleEndian.PutUint16(it.Value()[2*i:], db)
	}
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

// table is Databases for a change, as long as these need.
func (x *Held) table(dbs ...uint16) []uint16 {
	list := slices.Clone(x.h.s.Databases())
	for len(list) <= int(slices.Max(dbs)) {
		list = append(list, uint16(len(list)))
	}
	return list
}

// SwapDatabases has two of the clients' databases change places. LockEvery holds.
func (x *Held) SwapDatabases(a, b uint16, nowMS int64) error {
	list := x.table(a, b)
	list[a], list[b] = list[b], list[a]
	return x.keepDatabases(list, nowMS)
}

// SetDatabases makes a list that another store's Databases returned this one's. LockEvery holds.
func (x *Held) SetDatabases(list []uint16, nowMS int64) error {
	return x.keepDatabases(slices.Clone(list), nowMS)
}

// FlushDatabases empties some of the clients' databases. LockEvery holds. The memory is found as it
// is needed, and by ticks.
func (x *Held) FlushDatabases(nowMS int64, dbs ...uint16) error {
	s, list, plain, changed := x.h.s, x.table(dbs...), false, false
	told := s.told.Load() != 0 // else nobody would ever take the marks
	for _, db := range dbs {
		if list[db] == 0 {
			plain = true
		} else if x.h.count(list[db]) > 0 {
			list[db], changed = x.emptyDatabase(list), true
		}
	}
	if changed || plain && told { // the flush is in the group of an effect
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
	if told {
		s.log.AppendFlush(s.flushMarks(true))
	}
	return nil
}

// FlushOwn has FlushDatabases leave copies of other nodes' keys: own names this one's slots. FlushAll
// empties them up to a sequence of their owner's, which upTo has: a slot's here may be ahead.
func (s *Store) FlushOwn(own func(slot uint16) bool, upTo func(slot uint16, seq uint64) uint64) {
	s.own, s.flushTo = own, upTo
}

// emptyDatabase is one of the store's that has nothing, and that list does not have.
func (x *Held) emptyDatabase(list []uint16) uint16 {
	db := max(freshDBs, slices.Max(list)) // the last one that was given
	for slices.Contains(list, db) || x.h.count(db) > 0 {
		if db++; db == tableDB {
			db = freshDBs
		}
	}
	return db
}
