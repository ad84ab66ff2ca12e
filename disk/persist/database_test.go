package persist

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/effectlog"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects/record"
)

// empty is a command that empties databases 0 and 2 and then sets a key in each.
func (r *rig) empty(n int) {
	h := r.store.Handle(0)
	var x slab.Held
	h.LockEvery(&x)
	defer x.Unlock()
	if err := x.FlushDatabases(testNowMS, 0, 2); err != nil {
		r.t.Fatal(err)
	}
	for _, db := range []uint16{0, 2} {
		r.put(&x, db, fmt.Sprint("new ", db), n)
	}
}

func (r *rig) put(x *slab.Held, client uint16, name string, n int) {
	h, db := r.store.Handle(0), client
	if list := r.store.Databases(); int(db) < len(list) {
		db = list[db]
	}
	k := h.Key(db, []byte(name))
	it, err := h.Reserve(&k, slab.Spec{ValueLen: 8})
	if err != nil {
		r.t.Fatal(err)
	}
	it.WriteAt(fmt.Appendf(nil, "%08d", n), 0)
	l := h.Under(&k)
	l.Put(it, testNowMS)
	l.Settle()
}

// Flushing databases is logged in the same group as the command's other effects, and the databases are still empty
// after a restart.
func TestDatabasesStayEmpty(t *testing.T) {
	const commands = 300
	disk := diotest.New()
	c := testConfig(disk, ModeLog, FsyncAlways)
	r := open(t, c)
	for n := range commands {
		r.k.Loop(0).BeginTurn()
		var x slab.Held
		r.store.Handle(0).LockEvery(&x)
		for db := range uint16(4) {
			r.put(&x, db, "old", n)
		}
		x.Unlock()
		r.empty(n)
		r.k.Loop(0).EndTurn()
		r.k.Loop(0).EndBatch()
		r.hold(0)
	}
	r.close()
	r = open(t, c)
	r.store.LoadDatabases()
	h := r.store.Handle(0)
	for db, want := range []int{1, 1, 1, 1} {
		if n := h.Count(uint16(db)); n != want {
			t.Errorf("database %d has %d keys, not %d", db, n, want)
		}
	}
	r.close()

	group, flushes, sets := record.Group(0), 0, 0
	if _, err := effectlog.Read(disk, ".", effectlog.ReadOptions{}, func(b *effectlog.Batch) error {
		if b.Group != group && flushes != sets {
			t.Fatalf("group %d has %d flushes and %d of the keys that were set after them", group, flushes, sets)
		}
		group = b.Group
		for at := 0; at < len(b.Records); {
			e, size, err := record.Parse(b.Records[at:])
			if err != nil {
				return err
			}
			if e.Kind == record.KindFlushAll {
				flushes++
			}
			if string(e.Key) == "new 0" && e.Kind == record.KindSet {
				sets++
			}
			at += size
		}
		return nil
	}); err != nil || flushes != commands {
		t.Errorf("%d flushes in the log: %v", flushes, err)
	}
}

// A client fills database 1 during a snapshot, and swaps it in. Without a log, the scan has missed some of the new keys.
func TestSwapWithinASnapshot(t *testing.T) {
	const keys = 30_000
	disk := diotest.New()
	r := open(t, testConfig(disk, ModeSnapshot, FsyncNo))
	defer r.close()
	r.endSnapshots()
	fill := func(db uint16) {
		var x slab.Held
		r.store.Handle(0).LockEvery(&x)
		defer x.Unlock()
		for i := range keys {
			r.put(&x, db, fmt.Sprint(i), i)
		}
		if err := x.SwapDatabases(0, db, testNowMS); err != nil {
			t.Fatal(err)
		}
	}
	fill(0)
	swapped := false
	err := r.k.take(func(time.Duration) bool {
		if !swapped {
			swapped = true
			fill(1)
		}
		return true
	})
	if err != nil || !swapped {
		t.Fatalf("%v, swapped %v", err, swapped)
	}
	again := open(t, testConfig(crashed(t, r, disk), ModeSnapshot, FsyncNo))
	defer again.close()
	again.store.LoadDatabases()
	if n := again.store.Handle(0).Count(0); n != keys {
		t.Errorf("database 0 always had %d keys, and the snapshot has %d", keys, n)
	}
}

// A client empties database 1 and refills it during the scan.
func TestFlushOfADatabaseWithinASnapshot(t *testing.T) {
	t.Run("the first mapping", func(t *testing.T) { flushWithinASnapshot(t, 1) })
	t.Run("a later mapping", func(t *testing.T) { flushWithinASnapshot(t, 2) })
}

// flushWithinASnapshot refills database 1 the given number of times before the snapshot. The first time, it is already empty
// and keeps its internal number.
func flushWithinASnapshot(t *testing.T, refills int) {
	const keys = 30_000
	disk := diotest.New()
	r := open(t, testConfig(disk, ModeSnapshot, FsyncNo))
	defer r.close()
	r.endSnapshots()
	h := r.store.Handle(0)
	refill := func(prefix string) {
		var x slab.Held
		h.LockEvery(&x)
		defer x.Unlock()
		if err := x.FlushDatabases(testNowMS, 1); err != nil {
			t.Fatal(err)
		}
		db := uint16(1)
		if list := r.store.Databases(); list != nil {
			db = list[1]
		}
		for i := range keys {
			r.put(&x, db, fmt.Sprint(prefix, i), i)
		}
	}
	for range refills {
		refill("old")
	}
	flushed := false
	err := r.k.take(func(time.Duration) bool {
		if !flushed && r.k.snapshots.doneItems.Load() > keys/2 {
			flushed = true
			refill("new")
		}
		return true
	})
	if err != nil || !flushed {
		t.Fatalf("%v, flushed %v", err, flushed)
	}
	again := open(t, testConfig(crashed(t, r, disk), ModeSnapshot, FsyncNo))
	defer again.close()
	again.store.LoadDatabases()
	if got, want := again.store.Databases(), r.store.Databases(); !slices.Equal(got, want) {
		t.Errorf("the snapshot maps the databases to %v, want %v", got, want)
	}
}

// Swaps interrupt every scan, and the last one restores the default mapping, for which the store has no item.
func TestSwapBackWithinTheLastScan(t *testing.T) {
	const keys = 30_000
	disk := diotest.New()
	r := open(t, testConfig(disk, ModeSnapshot, FsyncNo))
	defer r.close()
	r.endSnapshots()
	locked := func(f func(x *slab.Held)) {
		var x slab.Held
		r.store.Handle(0).LockEvery(&x)
		defer x.Unlock()
		f(&x)
	}
	swap := func(x *slab.Held) {
		if err := x.SwapDatabases(0, 1, testNowMS); err != nil {
			t.Fatal(err)
		}
	}
	locked(func(x *slab.Held) {
		for i := range keys {
			r.put(x, 0, fmt.Sprint(i), i)
		}
	})
	if scansMax%2 == 1 {
		locked(swap)
	}
	swaps, swappedAt := 0, int64(0)
	err := r.k.take(func(time.Duration) bool {
		done := r.k.snapshots.doneItems.Load()
		if done < swappedAt { // the next scan has begun
			swappedAt = 0
		}
		if swappedAt == 0 && done > keys/2 {
			swaps, swappedAt = swaps+1, done
			locked(swap)
		}
		return true
	})
	if err != nil || swaps != scansMax {
		t.Fatalf("%v after %d swaps", err, swaps)
	}
	again := open(t, testConfig(crashed(t, r, disk), ModeSnapshot, FsyncNo))
	defer again.close()
	again.store.LoadDatabases()
	if got := again.store.Databases(); len(got) > 0 {
		t.Errorf("the snapshot maps the databases to %v, want the default", got)
	}
}
