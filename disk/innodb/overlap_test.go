package innodb

import (
	"bytes"
	"runtime/debug"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio/diotest"
)

// expectOverlap fails unless a function has `width` reads under way at once. The disk blocks the buffer pool's background
// reads, apart from the first `alone`, until that many have arrived. Other reads pass, since a descent needs each page
// to find the next.
func (g *rig) expectOverlap(name string, alone, width int, run func() error) {
	var arrived atomic.Int32
	var timedOut atomic.Bool
	complete := make(chan bool)
	g.onDisk().Before(func(e diotest.Event) error {
		if e.Call != "read" || timedOut.Load() || !bytes.Contains(debug.Stack(), []byte("readInBackground")) {
			return nil
		}
		if n := int(arrived.Add(1)) - alone; n == width {
			close(complete)
		} else if n > 0 {
			select {
			case <-complete:
			case <-time.After(lockPatience):
				timedOut.Store(true)
			}
		}
		return nil
	})
	defer g.onDisk().Before(nil)
	if err := run(); err != nil || timedOut.Load() || int(arrived.Load()) < alone+width {
		g.t.Errorf("%s: %d reads in the background, but never %d at once (%v)", name, arrived.Load(), width, err)
	}
}

func TestReadsOfAStatementOverlap(t *testing.T) {
	g := newColdRig(t, 2000)
	read := func(index, high int, lock disk.LockMode) func(*player) error {
		return func(x *player) error { _, err := x.read(index, 500, high, lock); return err }
	}
	overlaps := func(name string, alone, width int, run func(*player) error) {
		g.reopenCold()
		g.e.store.stopBackground()
		x := g.begin(disk.RepeatableRead)
		g.expectOverlap(name, alone, width, func() error { defer x.reads.Wait(); return run(x) })
		x.commit()
	}
	// The table has three indexes. An update or a delete has already read its row, and an update moves two entries.
	overlaps("insert", 0, 3, func(x *player) error { return x.tryInsert(1001, 900, deepValue(1001)) })
	overlaps("update", 0, 4, func(x *player) error { return x.change(1200, 1900, deepValue(1601)) })
	overlaps("delete", 0, 2, func(x *player) error { return x.change(1400, -1, "") })
	// Lookups and scans double their read-ahead, so the first steps are narrower.
	overlaps("lookups", 2, 4, read(1, 700, disk.LockNone))
	overlaps("locking lookups", 2, 4, read(1, 700, disk.LockShared))
	overlaps("range", 1, 2, read(0, 4000, disk.LockNone))
	overlaps("locking range", 1, 2, read(0, 4000, disk.LockExclusive))

	// The leaves of a large transaction are evicted before it commits.
	x := g.begin(disk.RepeatableRead)
	for id := 2000; id <= 2000+2*preparedRowsMax; id += 2 {
		x.must(x.change(id, id, deepValue(id)))
	}
	x.reads.Wait()
	g.require(g.e.evictAll())
	g.expectOverlap("commit", 0, 16, x.Commit)
}
