package slab

import (
	"fmt"
	"slices"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

// The type `clients` accesses the store as a client of each database would.
type clients struct {
	t testing.TB
	h *Handle
}

func (c clients) set(db uint16, from, to int) {
	for i := from; i < to; i++ {
		k := c.h.Key(c.h.s.stored(db), fmt.Append(nil, i))
		it, err := c.h.Reserve(&k, Spec{ValueLen: 10})
		if err != nil {
			c.t.Fatal(err)
		}
		l := c.h.Lock(&k)
		l.Put(it, testStartMS)
		l.Unlock()
	}
}

// The method `want` checks how many of 1000 keys each database has, by Count and by lookups.
func (c clients) want(what string, counts ...int) {
	c.t.Helper()
	for db, want := range counts {
		there := 0
		for i := range 1000 {
			k := c.h.Key(c.h.s.stored(uint16(db)), fmt.Append(nil, i))
			c.h.Look(&k, testStartMS, func(Item) { there++ })
		}
		if n := c.h.Count(uint16(db)); n != want || there != want {
			c.t.Errorf("%s: database %d has %d keys and reports %d, want %d", what, db, there, n, want)
		}
	}
}

func (c clients) change(f func(x *Held) error) {
	c.t.Helper()
	var x Held
	c.h.LockEvery(&x)
	defer x.Unlock()
	if err := f(&x); err != nil {
		c.t.Error(err)
	}
}

// TestDatabases checks that a flush empties only its database, that two databases can be swapped, and that the flush
// and the swap survive a restart.
func TestDatabases(t *testing.T) {
	r := newRestarter(t, Config{Loops: 1, Evict: true})
	s := r.open()
	c := clients{t, s.Handle(0)}
	for db := range uint16(4) {
		c.set(db, 0, 100*int(db+1))
	}
	c.want("at first", 100, 200, 300, 400)
	c.change(func(x *Held) error { return x.SwapDatabases(0, 3, testStartMS) })
	c.want("0 and 3 swapped", 400, 200, 300, 100)
	c.change(func(x *Held) error { return x.FlushDatabases(testStartMS, 1) })
	c.want("1 emptied", 400, 0, 300, 100)
	c.set(1, 0, 10)
	c.change(func(x *Held) error { return x.FlushDatabases(testStartMS, 3) }) // internal database 0
	c.set(3, 50, 70)
	c.want("3 emptied", 400, 10, 300, 20)
	r.save(s)
	s = r.reopen()
	s.LoadDatabases()
	c.h = s.Handle(0)
	c.want("after a restart", 400, 10, 300, 20)
	for range 2000 { // the sweep removes the flushed items without changing the counts
		c.h.Tick(testStartMS)
	}
	c.want("swept", 400, 10, 300, 20)
	if n := s.Stats().Items; n != 731 {
		t.Errorf("%d items, including the database mapping", n)
	}
	s.FlushAll()
	c.want("after flushing internal database 0", 400, 10, 300, 0)
	c.change(func(x *Held) error { return x.FlushDatabases(testStartMS, 0, 1, 2, 3) })
	c.want("after flushing all databases", 0, 0, 0, 0)
	var cursor Cursor
	for !c.h.Walk(&cursor, testStartMS, 100, func(it Item) bool { t.Errorf("the walk visited %q", it.Key()); return true }) {
	}
	r.close(s)
}

// TestDatabasesEmptiedOften checks that a database number is not reused while it has items.
func TestDatabasesEmptiedOften(t *testing.T) {
	s := newStore(t, Config{LimitBytes: 16 << 20, Shards: 4, Loops: 1})
	c := clients{t, s.Handle(0)}
	given := map[uint16]bool{}
	for range 50 {
		c.set(5, 0, 10)
		c.change(func(x *Held) error { return x.FlushDatabases(testStartMS, 5) })
		if db := s.stored(5); given[db] {
			t.Errorf("database number %d was reused", db)
		} else {
			given[db] = true
		}
	}
	c.want("at the end", 0, 0, 0, 0, 0, 0)
	if list := s.Databases(); !slices.Equal(list[:5], []uint16{0, 1, 2, 3, 4}) {
		t.Errorf("other databases have changed: %v", list)
	}
}

// With this many databases, the mapping is a large item.
func TestFlushOfTheLastDatabase(t *testing.T) {
	const last = CacheDB - 1
	s := newStore(t, Config{LimitBytes: 16 << 20, Loops: 1, Evict: true})
	h := s.Handle(0)
	clients{t, h}.set(last, 0, 1)
	var x Held
	h.LockEvery(&x)
	err := x.FlushDatabases(testStartMS, last)
	x.Unlock()
	flushed := s.Databases()
	s.databases.Store(nil)
	s.LoadDatabases()
	if err != nil || s.stored(last) == last || !slices.Equal(s.Databases(), flushed) {
		t.Errorf("the database maps to %d: %v", s.stored(last), err)
	}
}

// Flushes can use up the internal databases before the sweep has emptied any.
func TestInternalDatabasesRunOut(t *testing.T) {
	testenv.LongOnly(t)
	s := newStore(t, Config{LimitBytes: 64 << 20, Shards: 4, Loops: 1, Evict: true})
	s.SetCrawler(false)
	h, used := s.Handle(0), map[uint16]bool{}
	flush := func() error {
		clients{t, h}.set(1, 0, 1)
		var x Held
		h.LockEvery(&x)
		defer x.Unlock()
		return x.FlushDatabases(testStartMS, 1)
	}
	for flush() == nil {
		if used[s.stored(1)] {
			t.Fatalf("the database %d was reused with its items", s.stored(1))
		}
		used[s.stored(1)] = true
	}
	if len(used) != tableDB-freshDBs {
		t.Errorf("%d flushes succeeded", len(used))
	}
	h.Tick(testStartMS)
	if err := flush(); err != nil {
		t.Errorf("after a sweep: %v", err)
	}
}
