package innodb

import (
	"errors"
	"fmt"
	"math"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
	"github.com/pandabeardb/panda/internal/testenv"
)

// goroutinesIn counts the goroutines whose stacks have all the given functions.
func goroutinesIn(functions ...string) (n int) {
	stacks := make([]byte, 1<<20)
	for stack := range strings.SplitSeq(string(stacks[:runtime.Stack(stacks, true)]), "\n\n") {
		if !slices.ContainsFunc(functions, func(f string) bool { return !strings.Contains(stack, f+"(") }) {
			n++
		}
	}
	return n
}

func (g *rig) awaitGoroutines(n int, functions ...string) {
	g.t.Helper()
	testenv.Await(g.t, fmt.Sprint(n, " goroutines in ", functions), func() bool { return goroutinesIn(functions...) == n })
}

const leafyRows = 100

func leafyValue(id int, letter string) string {
	return fmt.Sprintf("%03d%s", id, strings.Repeat(letter, 1000))
}

// newLeafyRig returns a rig whose rows fill several leaves of the clustered index, and whose column v has no index. No page
// is dirty.
func newLeafyRig(t *testing.T) *rig {
	g := newBlobRig(t)
	g.e.store.SplitHandovers = math.MaxInt16 // a new partition needs the exclusive latch
	g.e.store.stopBackground()
	g.writeDefinition()
	x := g.begin(disk.RepeatableRead)
	for id := range leafyRows {
		x.insert(id, id, leafyValue(id, "a"))
	}
	g.require(errors.Join(x.Commit(), g.e.store.checkpointPast(g.e.store.publishedLSN())))
	return g
}

// leafOf returns the leaf of a row in the clustered index.
func (g *rig) leafOf(id int) tablespace.PageID {
	r := g.r.(*openTable)
	path, err := (&btree{index: r.clustered, space: r.space}).pathToLeaf(nil, 0, [][]byte{integer(id)}, make([][]byte, 1), true)
	g.require(err)
	return tablespace.PageID{Space: r.space, No: path[len(path)-1]}
}

// stallLeaves makes commits wait just before they copy their changes to the leaves of some rows.
func (g *rig) stallLeaves(ids ...int) (resume func()) {
	var buckets []*pageBucket
	for _, id := range ids {
		b := &g.e.store.cleaner.pages[bucketOf(g.leafOf(id))]
		b.mu.Lock()
		buckets = append(buckets, b)
	}
	return func() {
		for _, b := range buckets {
			b.mu.Unlock()
		}
	}
}

// rewrite commits a new value of the same length.
func (g *rig) rewrite(id int) {
	x := g.begin(disk.RepeatableRead)
	if err := errors.Join(x.change(id, id, leafyValue(id, "b")), x.Commit()); err != nil {
		g.t.Error(err)
	}
}

// expectRewritten checks through both indexes that exactly the given rows have changed.
func (g *rig) expectRewritten(ids ...int) {
	g.t.Helper()
	for index := range 2 {
		x := g.begin(disk.RepeatableRead)
		have, err := x.read(index, 0, leafyRows, disk.LockNone)
		var changed []int
		for id, row := range strings.Fields(have) {
			if row == fmt.Sprintf("%d:%d:%s", id, id, leafyValue(id, "b")) {
				changed = append(changed, id)
			} else if row != fmt.Sprintf("%d:%d:%s", id, id, leafyValue(id, "a")) {
				g.t.Fatalf("index %d: row %d is %.20s", index, id, row)
			}
		}
		if x.commit(); err != nil || len(strings.Fields(have)) != leafyRows || !slices.Equal(changed, ids) {
			g.t.Errorf("index %d: rows %v of %d have changed (%v), want %v", index, changed, len(strings.Fields(have)), err, ids)
		}
	}
}

func (g *rig) afterCrash() *rig {
	again, err := reopen(g.t, g.onDisk().Crash(diotest.Tears(1)[0]), g.r.Table())
	g.require(err)
	return again
}

// Two commits stop between their redo and their pages. A third one passes them, and so do readers and the page cleaner, but
// the checkpoint does not.
func TestCommitsChangePagesInParallel(t *testing.T) {
	g := newLeafyRig(t)
	s, resume := g.e.store, g.stallLeaves(0, 50)
	var running sync.WaitGroup
	running.Go(func() { g.rewrite(0) })
	running.Go(func() { g.rewrite(50) })
	g.awaitGoroutines(2, "(*pageTable).edit")
	g.rewrite(99)
	g.expectRewritten(99)
	for progress, err := true, error(nil); progress; {
		progress, err = s.flushOldest()
		g.require(err)
	}
	resume()
	running.Wait()
	g.expectRewritten(0, 50, 99)
	g.afterCrash().expectRewritten(0, 50, 99)
}

// A page that is published late must precede the pages of later groups in the flush list.
func TestFlushListKeepsTheOrderOfTheLog(t *testing.T) {
	g := newLeafyRig(t)
	resume := g.stallLeaves(0)
	var running sync.WaitGroup
	running.Go(func() { g.rewrite(0) })
	g.awaitGoroutines(1, "(*pageTable).edit")
	g.rewrite(99)
	resume()
	running.Wait()
	if q := g.e.store.cleaner.queue; len(q) != 2 || q[0].at != g.leafOf(0) || q[0].oldest >= q[1].oldest {
		t.Errorf("the flush list is %v", q)
	}
}

// A commit whose leaf another one is changing waits for that leaf only, and then drafts it again.
func TestConflictWaitsForItsLeaf(t *testing.T) {
	g := newLeafyRig(t)
	resume := g.stallLeaves(0)
	var running sync.WaitGroup
	running.Go(func() { g.rewrite(0) })
	g.awaitGoroutines(1, "(*pageTable).edit")
	running.Go(func() { g.rewrite(1) })
	g.awaitGoroutines(2, "(*parallelCommit).commitLeaves", "lockSlow")
	g.rewrite(99)
	table := &g.e.store.sharing.spaces[g.leafOf(0).Space.ID%spaceLocks]
	table.RLock(0) // the second commit must not need the whole table
	resume()
	running.Wait()
	table.RUnlock(0)
	g.expectRewritten(0, 1, 99)
	g.afterCrash().expectRewritten(0, 1, 99)
}

// A split moves a row to another leaf after its commit was prepared. That leaf is not among the locked ones.
func TestPreparedRowMovesToAnotherLeaf(t *testing.T) {
	g := newLeafyRig(t)
	x, y := g.begin(disk.ReadCommitted), g.begin(disk.ReadCommitted)
	x.must(x.change(12, 12, leafyValue(12, "b")))
	c, before := x.newRequest(nil, nil), g.leafOf(12)
	y.must(errors.Join(y.change(1, 1, strings.Repeat("c", 7000)), y.Commit()))
	if g.leafOf(12) == before {
		t.Fatal("the row has not moved")
	}
	g.rewrite(1)
	resume := g.stallLeaves(12)
	var running sync.WaitGroup
	running.Go(func() { c.err = g.e.store.groupCommit(c) })
	g.awaitGoroutines(1, "(*pageTable).edit", "(*parallelCommit).commitSpaces")
	resume()
	running.Wait()
	x.must(c.err)
	g.expectRewritten(1, 12)
}

// Two commits have drafted the splits of two tables, while a third table's commit has drafted its leaf.
func TestTablesAreSplitInParallel(t *testing.T) {
	g := newLeafyRig(t)
	s := g.e.store
	var commits []*player
	for _, name := range []string{"one", "two"} {
		other, table := *g, *g.r.Table()
		table.Name, table.Path = name, "d/"+name
		g.require(g.e.Create(&table, nil))
		var err error
		other.r, err = g.e.Open(&table)
		g.require(errors.Join(err, other.r.(*openTable).space.Extend(64)))
		x := other.begin(disk.RepeatableRead)
		for id := range 20 {
			x.insert(id, id, leafyValue(id, "a"))
		}
		commits = append(commits, x)
	}
	for i := range s.unpublished { // no commit can append its redo
		s.unpublished[i].start.Store(notAppended)
	}
	var running sync.WaitGroup
	for _, x := range commits {
		running.Go(x.commit)
	}
	running.Go(func() { g.rewrite(0) })
	g.awaitGoroutines(2, "(*parallelCommit).commitSpaces", "(*store).takeUnpublished")
	g.awaitGoroutines(1, "(*parallelCommit).commitLeaves", "(*store).takeUnpublished")
	for i := range s.unpublished {
		s.freeUnpublished(&s.unpublished[i])
	}
	running.Wait()
	g.expectRewritten(0)
	for _, x := range commits {
		if rows, _, err := x.g.begin(disk.RepeatableRead).total(1); rows != 20 || errors.Join(err, checkFiles(g.e, x.g.r.Table())) != nil {
			t.Errorf("%d rows (%v)", rows, err)
		}
	}
}

// Commits that find no free unpublishedGroup sleep until there is one, or until the store fails.
func TestCommitsSleepWithoutAFreeGroup(t *testing.T) {
	for _, failure := range []error{nil, errNeedsRecovery} {
		g := newLeafyRig(t)
		s := g.e.store
		for i := range s.unpublished {
			s.unpublished[i].start.Store(notAppended)
		}
		var running sync.WaitGroup
		for _, id := range []int{0, 50, 99} {
			running.Go(func() {
				x := g.begin(disk.RepeatableRead)
				if err := errors.Join(x.change(id, id, leafyValue(id, "b")), x.Commit()); !errors.Is(err, failure) {
					t.Errorf("the commit returns %v, want %v", err, failure)
				}
			})
		}
		g.awaitGoroutines(3, "(*store).takeUnpublished", "(*Cond).Wait")
		if s.fail(failure); failure == nil {
			s.freeUnpublished(&s.unpublished[0])
		}
		running.Wait()
	}
}

// Writers count their commits in two rows each, which share leaves with the rows of others, while the page cleaner and the
// checkpoint follow closely. Each snapshot and each crash must show both rows alike, with all acknowledged commits.
func TestParallelCommitsBesideCheckpoints(t *testing.T) {
	const writers = 8
	g, commits := newLeafyRig(t), testenv.Scale(60, 3000)
	var acknowledged [writers]atomic.Int64
	acknowledgedNow := func() (least [writers]int64) {
		for w := range writers {
			least[w] = acknowledged[w].Load()
		}
		return least
	}
	check := func(least [writers]int64, g *rig, index int) {
		var counts [leafyRows]int64
		x := g.begin(disk.RepeatableRead)
		defer x.Rollback()
		rows := x.rowsOf(&disk.Scan{Index: index}, disk.LockNone)
		for _, row := range rows {
			counts[disk.FormIndex.Int(row.Values[0])], _ = strconv.ParseInt(string(row.Values[2][:6]), 10, 64)
		}
		for w := range writers {
			if a, b := counts[6*w], counts[leafyRows-1-6*w]; a != b || a < least[w] || len(rows) != leafyRows {
				t.Errorf("writer %d has %d and %d after %d commits, in %d rows", w, a, b, least[w], len(rows))
			}
		}
	}
	var running sync.WaitGroup
	var left atomic.Int32
	left.Store(writers)
	for w := range writers {
		running.Go(func() {
			defer left.Add(-1)
			for n := 1; n <= commits && !t.Failed(); n++ {
				x, v := g.begin(disk.ReadCommitted), fmt.Sprintf("%06d%*s", n, 500+n%5/4*4000, "") // long values split the leaves
				if err := errors.Join(x.change(6*w, 6*w, v), x.change(leafyRows-1-6*w, leafyRows-1-6*w, v), x.Commit()); err != nil {
					t.Error(err)
				}
				acknowledged[w].Store(int64(n))
			}
		})
	}
	crashes := make(chan func(), 1)
	var accesses atomic.Int32
	g.onDisk().Before(func(e diotest.Event) error { // crashes between the steps of a flush
		if strings.HasPrefix(e.Name, "ib_logfile") || len(crashes) > 0 || accesses.Add(1)%37 != 2 {
			return nil
		}
		least, folder := acknowledgedNow(), g.onDisk().Crash(diotest.Tears(1)[0])
		select {
		case crashes <- func() {
			again, err := reopen(t, folder, g.r.Table())
			g.require(err)
			check(least, again, 0)
		}:
		default:
		}
		return nil
	})
	for n := 0; n == 0 || left.Load() > 0; n++ {
		_, err := g.e.store.flushOldest()
		if check(acknowledgedNow(), g, n%2); err != nil {
			t.Error(err)
		}
		if len(crashes) > 0 {
			(<-crashes)()
		}
		if n%16 == 0 {
			check(acknowledgedNow(), g.afterCrash(), 0)
		}
	}
	running.Wait()
	g.onDisk().Before(nil)
	g.require(checkFiles(g.e, g.r.Table()))
}

// stallDescents makes the next descent of the clustered index wait at the root, until `resume`. After `pass`, other descents
// get a copy of the root.
func (g *rig) stallDescents() (pass, resume func()) {
	r := g.r.(*openTable)
	root, err := r.space.Get(r.clustered.root)
	if g.require(err); !r.space.BeginEdit(root, 1) {
		g.t.Fatal("the root is in use")
	}
	return func() {
			p, err := r.space.Replace(root.No, root.Data)
			g.require(err)
			p.Release()
		}, func() {
			root.EndEdit()
			root.Release()
		}
}

// A whole transaction runs while a consistent read holds the latch, and has already found that its next row has no versions.
func TestCommitDuringOneStepOfAScan(t *testing.T) {
	for round := range 8 {
		index, deletes, withIDs := round&1, round&2 != 0, round&4 != 0
		g := newLeafyRig(t)
		space, id := g.leafOf(0).Space, 1
		for ; g.leafOf(id) == g.leafOf(0); id++ {
		}
		for space.IsCold() {
			space.Prefetch(0, nil)
		}
		c, err := g.begin(disk.RepeatableRead).Scan(g.r, &disk.Scan{Index: index, WithIDs: withIDs}, disk.LockNone)
		g.require(err)
		expect := func(from, to int) {
			for n := from; n < to; n++ {
				if row, err := c.Next(); row == nil || string(row.Values[2]) != leafyValue(n, "a") {
					t.Errorf("round %d: row %d is %.30v (%v)", round, n, row, err)
					return
				}
			}
		}
		expect(0, id)
		space.FreedLeaves.Add(1) // the scan must descend to find its next leaf
		pass, resume := g.stallDescents()
		var running sync.WaitGroup
		running.Go(func() { expect(id, leafyRows) })
		g.awaitGoroutines(1, "(*mvccScan).Next", "(*Page).awaitRead")
		pass()
		done := make(chan struct{})
		running.Go(func() {
			defer close(done)
			if x := g.begin(disk.RepeatableRead); !deletes {
				g.rewrite(id)
			} else if err := errors.Join(x.change(id, -1, ""), x.Commit()); err != nil {
				t.Error(err)
			}
		})
		testenv.Await(t, "the commit, or its wait for the reader", func() bool {
			select {
			case <-done:
				return true
			default:
				return goroutinesIn("(*Guard).lock") > 0
			}
		})
		resume()
		running.Wait()
		c.Close()
	}
}

// A commit with records in the shared undo log becomes visible, and drops its versions, during a point read of an older snapshot.
func TestPointReadSpansALoggedCommit(t *testing.T) {
	g := newLeafyRig(t)
	reader, k := g.begin(disk.RepeatableRead), NewKeyReader(g.r, nil, 0)
	reader.sees(0, 1000, 1000, "")
	g.e.store.HistoryBytes = 0
	var running sync.WaitGroup
	var resume func()
	var returned atomic.Bool
	g.onDisk().Before(func(e diotest.Event) error {
		if e.Call != "sync" || resume != nil {
			return nil
		}
		_, resume = g.stallDescents()
		running.Go(func() {
			defer returned.Store(true)
			if row, ok := k.Read(reader.Transaction, [][]byte{integer(50)}); ok && string(row.Values[2]) != leafyValue(50, "a") {
				t.Errorf("the snapshot sees %.10s", row.Values[2])
			}
		})
		testenv.Await(t, "the read, or its wait for the root", func() bool {
			return returned.Load() || goroutinesIn("(*KeyReader).Read", "(*Page).awaitRead") > 0
		})
		return nil
	})
	g.rewrite(50)
	resume()
	running.Wait()
	if row, ok := k.Read(nil, [][]byte{integer(50)}); !ok || string(row.Values[2]) != leafyValue(50, "b") {
		t.Errorf("a later point read returns %.30v, %v", row, ok)
	}
}

// A parallel commit stores the counters of its tables, also of one in which it has changed no row.
func TestParallelCommitStoresCounters(t *testing.T) {
	g := newRigWith(t, buffer.New(0), textOptions)
	g.e.store.stopBackground()
	g.writeDefinition()
	plain, table := *g, *g.r.Table()
	table.Name, table.Path, table.Columns = "counted", "d/counted", slices.Clone(table.Columns)
	table.Columns[0].Check = disk.CheckAutoIncrement
	g.require(errors.Join(frm.Layout(&table, nil), writeDefinition(g.onDisk(), &table), g.e.Create(&table, nil)))
	var err error
	g.r, err = g.e.Open(&table)
	g.require(err)
	batchID := g.e.store.preparations.trxID.Load()
	for round, target := range []*rig{g, &plain, g} {
		x := target.begin(disk.RepeatableRead)
		first, err := x.ReserveAutoIncrement(g.r, 10, 1, 1)
		x.must(errors.Join(err, x.tryInsert(1+round, 0, fmt.Sprint(round)), x.Commit()))
		again := openTextRig(t, g.onDisk().Crash(diotest.Tears(1)[0]), &table)
		if next, err := again.r.(disk.AutoIncrementer).Reserve(1, 1, 1); next != first+10 || err != nil {
			t.Errorf("the next value is %d (%v), want %d", next, err, first+10)
		}
	}
	if g.e.store.preparations.trxID.Load() != batchID {
		t.Error("a leader has committed")
	}
}

// If the pool has no frame for a logged page, the commit stays invisible, the server stops, and recovery applies the commit.
func TestParallelCommitFailsAfterItsRedo(t *testing.T) {
	g := newLeafyRig(t)
	s, failures := g.e.store, 0
	s.onFailure = func(error) { failures++ }
	x := g.begin(disk.RepeatableRead)
	x.must(x.change(0, 0, leafyValue(0, "b")))
	var pinned []*buffer.Page
	pinAll := func(f *buffer.File, pages uint32) {
		for no := range pages {
			if p, err := f.Get(no); err == nil {
				pinned = append(pinned, p)
			}
		}
	}
	blank, err := g.e.pool.Open("blank", blankSource{}, buffer.PageSize, false, func(uint32, [][]byte, [][]byte, []error) {})
	g.require(err)
	pinAll(g.leafOf(0).Space.File, g.leafOf(0).Space.Pages())
	pinAll(blank, uint32(g.e.pool.Pages()))
	if err = x.Commit(); !errors.Is(err, errNeedsRecovery) || failures == 0 {
		t.Fatal(failures, err)
	}
	for _, p := range pinned {
		p.Release()
	}
	g.expectRewritten()
	g.require(errors.Join(s.log.Sync(), s.checkpointPast(s.publishedLSN())))
	g.afterCrash().expectRewritten(0)
}
