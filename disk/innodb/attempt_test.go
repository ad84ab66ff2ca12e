package innodb

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"path"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/innodb/redo"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
	"github.com/pandabeardb/panda/internal/testenv"
)

// A fakeLog is a commit log that writes and syncs one byte for each batch. It serves as a disk.LocalLog, and inside a
// fakeReplicatedLog.
type fakeLog struct {
	file     dio.File
	end      uint64
	appended func() // may be nil
	lost     error
}

type fakeReplicatedLog struct{ *fakeLog }

type fakeRecord struct{ io.WriterTo }

func (fakeRecord) Atomic() bool            { return true }
func (fakeRecord) Placed(disk.LogPosition) {}

func (l *fakeLog) Append([]disk.CommitRecord) (disk.LogPosition, error) {
	_, err := l.file.WriteAt([]byte{1}, int64(l.end))
	if l.end++; l.appended != nil {
		l.appended()
	}
	return disk.LogPosition{File: "log", Offset: l.end}, errors.Join(err, l.file.Sync())
}

func (*fakeLog) Seal()                 {}
func (*fakeLog) Publish()              {}
func (l *fakeLog) Discard()            { l.lost = errors.New("a batch was withdrawn") }
func (l *fakeLog) Abandon(cause error) { l.lost = cause }

func (fakeReplicatedLog) NoteSource(disk.SourcePosition) {}
func (l fakeReplicatedLog) Index() uint64                { return l.end }

// attachLog gives an engine a "local" or a "replicated" commit log.
func attachLog(t *testing.T, e *Engine, kind string) *fakeLog {
	f, err := e.disk.Open("log", dio.Create)
	if err != nil {
		t.Fatal(err)
	}
	l := &fakeLog{file: f}
	if kind == "replicated" {
		e.Commits().SetLog(fakeReplicatedLog{l})
	} else {
		e.Commits().SetLog(l)
	}
	t.Cleanup(func() {
		if l.lost != nil {
			t.Error(l.lost)
		}
	})
	return l
}

// blankSource is a large file that costs nothing to read.
type blankSource struct{}

func (blankSource) Size() (int64, error) { return 1 << 30, nil }
func (blankSource) Close() error         { return nil }
func (blankSource) ReadVec(buffers [][]byte, _ int64) (int, error) {
	return len(buffers[0]), nil
}

// evictAll writes the dirty pages, and then evicts all pages that are not pinned.
func (e *Engine) evictAll() error {
	f, err := e.pool.Open("blank", blankSource{}, buffer.PageSize, false, func(uint32, [][]byte, [][]byte, []error) {})
	if err = errors.Join(err, e.store.checkpointPast(e.store.publishedLSN())); err != nil {
		return err
	}
	defer f.Close()
	for no := range uint32(e.pool.Pages()) {
		if p, err := f.Get(no); err == nil {
			defer p.Release()
		}
	}
	return nil
}

// interrupt drops a suspended mini-transaction, as any other one does.
func (s *store) interrupt() { s.runMtr(func(*mtr) (func(), error) { return nil, nil }) }

// A coldWorkload changes a table whose pages are evicted again and again, and fails at any disk access under a shared lock.
type coldWorkload struct {
	*testing.T
	r      *rand.Rand
	disk   *diotest.FS
	e      *Engine
	table  *disk.Table
	rows   disk.OpenTable
	logged bool
	reader *Transaction // an old snapshot; may be nil
	stored world
	serial int

	mu       sync.Mutex
	accesses map[string]int // by call and kind of file
}

func newColdWorkload(t *testing.T, seed uint64, log string, format disk.RowFormat) *coldWorkload {
	w := &coldWorkload{T: t, r: rand.New(rand.NewPCG(seed, 47)), disk: diotest.New(), logged: log != "", stored: world{}, accesses: map[string]int{}}
	w.table = modelTable("cold", rand.New(rand.NewPCG(0, 0)))
	w.table.RowFormat, w.table.Indexes[0].Name, w.table.Columns[0].Flags = format, "PRIMARY", disk.FlagSigned
	w.must(errors.Join(Bootstrap(w.disk, LogSize{FileBytes: 1 << 20}), w.disk.MakeFolder("d"), frm.Layout(w.table, nil), writeDefinition(w.disk, w.table)))
	var err error
	w.e, err = Open(w.disk, buffer.New(0), Options{Write: true})
	w.must(err)
	s := w.e.store
	s.stopBackground()
	s.HistoryBytes = 10000
	if w.logged {
		attachLog(t, w.e, log)
	}
	w.disk.Before(w.watch)
	w.must(w.e.Create(w.table, &disk.Details{MayCompress: true}))
	w.open()
	return w
}

func (w *coldWorkload) must(err error) {
	if w.Helper(); err != nil {
		w.Fatalf("change %d: %v", w.serial, err)
	}
}

func (w *coldWorkload) open() {
	var err error
	w.rows, err = w.e.Open(w.table)
	w.must(err)
}

// watch runs before each disk access. It interrupts every other mini-transaction that waits for a file or a commit log.
func (w *coldWorkload) watch(e diotest.Event) error {
	access := e.Call + " " + strings.TrimRight(path.Base(e.Name), "01")
	if !w.Failed() && !w.e.store.awaitSharedLocks() {
		w.Errorf("%s %s under a shared lock:\n%s", e.Call, e.Name, debug.Stack())
	}
	w.mu.Lock()
	w.accesses[access]++
	interrupts := w.accesses[access]%2 == 0 && (e.Call == "allocate" || access == "write log")
	if w.mu.Unlock(); interrupts && !w.Failed() {
		w.e.store.interrupt()
	}
	return nil
}

func (w *coldWorkload) sometimesEvict() {
	if w.r.IntN(3) > 0 {
		w.must(w.e.evictAll())
	}
}

func (w *coldWorkload) newRow(id int) [][]byte {
	w.serial++
	row := modelRow{id: id, k: w.r.IntN(1000), v: deepValue(w.r.IntN(100)*10000 + w.serial)}
	if w.r.IntN(8) == 0 {
		row.t = strings.Repeat(deepValue(w.serial), 10+w.r.IntN(50))
	}
	return row.values()
}

func (w *coldWorkload) commit(tx *Transaction) {
	o := disk.CommitOptions{DelayedSync: w.r.IntN(2) == 0}
	if w.logged {
		o.Record = fakeRecord{}
	}
	w.must(tx.CommitWith(o))
}

// transact changes a run of rows. It deletes the given share of the existing ones.
func (w *coldWorkload) transact(deletePercent int) {
	tx, err := w.e.Begin(disk.TransactionOptions{})
	w.must(err)
	next, spills, stride := maps.Clone(w.stored), w.r.IntN(4) == 0, 1+w.r.IntN(2)*6
	for n, id := 1<<w.r.IntN(7), w.r.IntN(coldIDs); n > 0; n, id = n-1, (id+stride)%coldIDs {
		key, values := fmt.Sprint("cold ", id), w.newRow(id)
		if _, there := next[key]; !there {
			if deletePercent < 50 {
				next[key] = textOf(values)
				w.must(tx.Insert(w.rows, values))
			}
			continue
		}
		row, err := only(tx, w.rows, byID, id, nil)
		if w.must(err); w.r.IntN(100) < deletePercent {
			delete(next, key)
			w.must(tx.Delete(w.rows, row))
		} else {
			next[key] = textOf(values)
			w.must(tx.Update(w.rows, row, values))
		}
	}
	if w.sometimesEvict(); spills {
		w.must(tx.spill())
		w.sometimesEvict()
	}
	if spills && w.r.IntN(3) == 0 {
		w.must(tx.Rollback())
	} else {
		w.commit(tx)
		w.stored = next
	}
}

const coldIDs = 400

// load fills the empty table bottom up.
func (w *coldWorkload) load() {
	tx, err := w.e.Begin(disk.TransactionOptions{})
	w.must(err)
	first := w.newRow(0)
	w.stored["cold 0"] = textOf(first)
	w.must(tx.Insert(w.rows, first))
	d, err := tx.BeginLoad(w.rows, false)
	w.must(err)
	for id := 2; id < coldIDs; id += 2 {
		values := w.newRow(id)
		w.stored[fmt.Sprint("cold ", id)] = textOf(values)
		w.must(d.Add(values))
	}
	_, err = d.Finish(nil)
	w.must(errors.Join(err, w.e.evictAll()))
	w.commit(tx)
}

// run makes the table grow and then shrink, while an old snapshot comes and goes.
func (w *coldWorkload) run(steps int) {
	for step := range steps {
		if w.transact([]int{10, 90}[2*step/steps]); step%6 != 5 {
			continue
		}
		var err error
		if w.reader == nil {
			w.reader, err = w.e.Begin(disk.TransactionOptions{Isolation: disk.RepeatableRead, Snapshot: true})
		} else {
			err, w.reader = errors.Join(w.reader.Rollback(), w.e.evictAll(), w.e.store.purgeAll()), nil
		}
		w.must(err)
	}
}

// define runs each kind of DDL on a cold dictionary, and leaves the table empty.
func (w *coldWorkload) define() {
	wider, other := *w.table, *w.table
	wider.Indexes = append(slices.Clip(wider.Indexes), disk.Index{Name: "kv", Parts: []disk.KeyPart{{Column: 1}, {Column: 2}}})
	other.Name, other.Path = "other", "d/other"
	w.must(frm.Layout(&wider, nil))
	b := BeginIndexBuild(w.rows, &wider, disk.TransactionOptions{})
	for _, step := range []func() error{
		b.Run,
		w.rows.Close, func() error { return w.e.AttachIndexes(w.table, b) }, b.Close,
		func() error { return errors.Join(w.e.MatchDefinition(&wider), w.expectIn(&wider)) },
		func() error { return w.e.MatchDefinition(w.table) },
		func() error { return w.e.Rename(w.table, &other) },
		func() error { return w.e.Create(w.table, nil) },
		func() error { return errors.Join(w.e.Replace(w.table, &other), w.expectIn(w.table)) },
		func() error { return w.e.Create(&other, nil) },
		func() error { return w.e.Drop(&other) },
		func() error { return w.e.Truncate(w.table) },
	} {
		w.must(errors.Join(w.e.evictAll(), step()))
	}
	w.stored = world{}
	w.open()
}

func (w *coldWorkload) expectIn(table *disk.Table) error {
	w.disk.Before(nil)
	defer w.disk.Before(w.watch)
	have, err := seen(w.e, []*disk.Table{table})
	if err == nil && !maps.Equal(have, w.stored) {
		err = fmt.Errorf("the rows differ: %v", differ(w.stored, have))
	}
	return errors.Join(err, checkFiles(w.e, table))
}

func (w *coldWorkload) expectAfterCrash() {
	w.must(w.e.store.log.Sync())
	if have, err := found(w.disk.Crash(diotest.Tears(1)[0]), []*disk.Table{w.table}); err != nil || !maps.Equal(have, w.stored) {
		w.Errorf("after a crash: %v; %v", err, differ(w.stored, have))
	}
}

// No mini-transaction uses the disk under store.writing or the latch, and its repetitions change nothing.
func TestNoDiskAccessUnderSharedLocks(t *testing.T) {
	testenv.Slow(t)
	formats := []disk.RowFormat{disk.RowFormatCompact, disk.RowFormatCompressed, disk.RowFormatDynamic, disk.RowFormatRedundant}
	for i := range testenv.Scale(3, 12) {
		log := []string{"local", "", "replicated"}[i%3]
		t.Run(fmt.Sprint(i, log), func(t *testing.T) {
			w := newColdWorkload(t, testenv.Seed(t)+uint64(i), log, formats[i%len(formats)])
			w.load()
			w.run(testenv.Scale(24, 120))
			w.expectAfterCrash()
			w.define()
			w.transact(0)
			w.expectAfterCrash()
			for _, access := range []string{"read cold.ibd", "read ibdata", "allocate cold.ibd", "truncate cold.ibd", "sync cold.ibd", "sync ib_logfile", "rename cold.ibd", "remove other.ibd"} {
				if w.accesses[access] == 0 {
					t.Errorf("the workload has no %s", access)
				}
			}
		})
	}
}

// Without a page cleaner, commits find the redo log full, too much of it unsynced, or too many pages dirty.
func TestCommitsMakeRoomWithoutSharedLocks(t *testing.T) {
	testenv.Slow(t)
	for _, size := range []LogSize{{FileBytes: 1 << 20}, {FileBytes: 16 << 20}} {
		folder := diotest.New()
		if err := errors.Join(Bootstrap(folder, size), folder.MakeFolder("d")); err != nil {
			t.Fatal(err)
		}
		e, err := Open(folder, buffer.New(0), Options{Write: true, NoPageCleaner: true})
		w := &coldWorkload{T: t, disk: folder, e: e, table: modelTable("cold", rand.New(rand.NewPCG(0, 0))), accesses: map[string]int{}}
		w.must(errors.Join(err, frm.Layout(w.table, nil)))
		w.must(e.Create(w.table, nil))
		w.open()
		folder.Before(w.watch)
		for id := range 200 {
			tx, err := e.Begin(disk.TransactionOptions{DelayedSync: true})
			w.must(errors.Join(err, tx.Insert(w.rows, modelRow{id: id, t: strings.Repeat("x", 50000)}.values()), tx.Commit()))
		}
		if folder.Before(nil); w.accesses["write cold.ibd"] == 0 {
			t.Error("no page was written")
		}
	}
}

// While a commit or DDL waits for the disk, a commit on a cached table gets through.
func TestCachedCommitPassesStalledAccess(t *testing.T) {
	g := newColdRig(t, 300)
	hot, made := *g.r.Table(), *g.r.Table()
	hot.Name, hot.Path, made.Name, made.Path = "hot", "d/hot", "made", "d/made"
	g.require(g.e.Create(&hot, nil))
	rows, err := g.e.Open(&hot)
	g.require(err)
	x := g.begin(disk.RepeatableRead)
	for id := 1; id < 600; id += 2 {
		x.insert(id, id, deepValue(id))
	}
	var passed atomic.Int32
	pass := func() error {
		tx, err := g.e.Begin(disk.TransactionOptions{DelayedSync: true})
		return errors.Join(err, tx.Insert(rows, [][]byte{integer(int(passed.Add(1))), integer(0), nil}), tx.Commit())
	}
	g.require(errors.Join(g.e.evictAll(), pass()))
	g.e.store.SpillBytes = 1 << 30
	g.onDisk().Before(func(e diotest.Event) error {
		if strings.Contains(e.Name, "hot") || strings.HasPrefix(e.Name, "ib") && e.Call != "sync" || t.Failed() { // the other commit needs these
			return nil
		}
		done := make(chan error, 1)
		go func() { done <- pass() }()
		select {
		case err := <-done:
			return err
		case <-time.After(lockPatience):
			t.Errorf("a commit waits for %s %s", e.Call, e.Name)
			return nil
		}
	})
	x.Options.DelayedSync = true // a sync would keep the other commit in the queue of the second stage
	x.commit()
	if passed.Load() < 10 {
		t.Errorf("only %d accesses", passed.Load())
	}
	g.require(errors.Join(g.e.Create(&made, nil), g.e.Truncate(&made), g.e.Drop(&made)))
	g.onDisk().Before(nil)
	g.require(errors.Join(rows.Close(), checkFiles(g.e, g.r.Table(), &hot)))
}

// A value that is larger than the buffer pool is read and freed without a shared lock.
func TestHugeValueIsReadWithoutSharedLocks(t *testing.T) {
	g := newBlobRig(t)
	value := bytes.Repeat([]byte(deepValue(1)), (buffer.PagesMin+100)*buffer.PageSize/700)
	x := g.begin(disk.RepeatableRead)
	x.must(errors.Join(x.Insert(g.r, [][]byte{integer(1), integer(1), value}), x.Commit(), writeDefinition(g.onDisk(), g.r.Table())))
	g.reopenCold()
	g.e.store.stopBackground()
	x = g.begin(disk.RepeatableRead)
	g.expectUnlockedReads("huge value", func() error {
		row, err := only(x.Transaction, g.r, 0, 1, nil)
		if err == nil && !bytes.Equal(row.Values[2], value) {
			t.Error("the value differs")
		}
		return errors.Join(err, x.Delete(g.r, row), x.Commit(), g.e.store.purgeAll())
	})
	x.must(checkFiles(g.e, g.r.Table()))
}

// A replicated batch cannot be withdrawn, even if it has become too large by the time that it is applied again.
func TestAppendedBatchBecomesTooLarge(t *testing.T) {
	g := newDeepRig(t, disk.RowFormatCompact)
	s, log := g.e.store, attachLog(t, g.e, "replicated")
	log.appended = func() {
		s.diffPagesMax = 3
		s.interrupt()
	}
	x := g.begin(disk.RepeatableRead)
	for id := range 100 {
		x.insert(id, id, deepValue(id))
	}
	want, err := x.read(0, 0, 100, disk.LockNone)
	x.must(errors.Join(err, x.CommitWith(disk.CommitOptions{Record: fakeRecord{}}), s.log.Sync()))
	again, err := reopen(t, g.onDisk().Crash(diotest.Tears(1)[0]), g.r.Table())
	x.must(err)
	for _, g := range []*rig{g, again} {
		g.begin(disk.RepeatableRead).sees(1, 0, 100, want)
		if stored, _, err := g.e.Commits().StoredPositions(); stored.Offset != 1 || log.end != 1 {
			t.Errorf("%d batches; the stored position is %v (%v)", log.end, stored, err)
		}
	}
}

// A transaction that has spilled stays invisible, and its undo log unpurged, until its commit is durable.
func TestSpilledCommitIsInvisibleUntilItIsDurable(t *testing.T) {
	for _, failure := range []error{nil, syscall.EIO} {
		g := newRig(t)
		g.writeDefinition()
		g.e.store.stopBackground()
		x, checks := g.begin(disk.RepeatableRead), 0
		x.must(errors.Join(x.change(10, 5, "c"), x.change(20, -1, ""), x.tryInsert(3, 3, "d"), x.spill()))
		var early *player
		g.onDisk().Before(func(e diotest.Event) error {
			if e.Call != "sync" {
				return nil
			}
			checks, early = checks+1, g.begin(disk.RepeatableRead)
			x.must(g.e.store.purgeAll())
			early.sees(1, 0, 1000, all)
			return failure
		})
		if err := x.Commit(); !errors.Is(err, failure) || checks != 1 {
			t.Fatal(checks, err)
		}
		g.onDisk().Before(nil)
		if err := g.e.store.purgeAll(); !errors.Is(err, failure) {
			t.Error(err)
		}
		early.sees(0, 0, 1000, all)
		if early.commit(); failure != nil {
			g.begin(disk.RepeatableRead).sees(0, 0, 1000, all)
			continue
		}
		g.begin(disk.ReadCommitted).sees(0, 0, 1000, "3:3:d 10:5:c 30:300:v30")
		if x.must(g.e.store.purgeAll()); len(g.e.store.history.logs) > 0 {
			t.Error("the undo log was not purged")
		}
	}
}

// A batch waits for room in the redo log, and another mini-transaction drops its drafts, including the prepared ones.
func TestInterruptedBatchWithPreparations(t *testing.T) {
	g := newRig(t)
	s, waits := g.e.store, 0
	s.stopBackground()
	x, y := g.begin(disk.ReadCommitted), g.begin(disk.ReadCommitted)
	x.must(errors.Join(x.change(10, 5, "c"), y.change(20, -1, "")))
	batch := []*commitRequest{x.newRequest(nil, nil), y.newRequest(nil, nil)}
	if p := batch[0].prepared; p == nil || len(p.drafts) == 0 {
		t.Fatal("nothing was prepared")
	}
	s.writing.Lock()
	err := s.tryBatch(batch, func(m *mtr) error {
		if waits++; waits > 1 {
			return m.commitBatch(batch, disk.LogPosition{})
		}
		return m.Misses.Await(func() error { // as in appendRedo
			s.interrupt()
			return nil
		})
	})
	s.writing.Unlock()
	x.must(errors.Join(err, s.syncBatch(batch)))
	g.checkIndexes(0, []string{"10:5:c", "30:300:v30"})
}

// A slave takes a failed commit for a rollback, so the rows must stay invisible, even if no version in memory hides them.
func TestCommitIsInvisibleUntilItsRedoIsWritten(t *testing.T) {
	for _, kind := range []string{"shared undo", "load"} {
		for i := range 4 {
			o, logged := disk.CommitOptions{Source: &disk.SourcePosition{}, DelayedSync: i&1 != 0}, i&2 != 0
			t.Run(fmt.Sprint(kind, i), func(t *testing.T) {
				g := newDeepRig(t, disk.RowFormatCompact)
				s := g.e.store
				if s.stopBackground(); logged {
					log := attachLog(t, g.e, "local")
					defer func() { log.lost = nil }()
					o.Record = fakeRecord{}
				}
				x := g.begin(disk.RepeatableRead)
				switch x.insert(1, 1, "a"); kind {
				case "shared undo":
					s.HistoryBytes = 0
					g.begin(disk.RepeatableRead).sees(0, 0, 10, "")
				case "load":
					d, err := x.BeginLoad(g.r, false)
					x.must(err)
					x.must(d.Add([][]byte{integer(2), integer(2), nil}))
					_, err = d.Finish(nil)
					x.must(err)
				}
				g.fails(redo.FirstFile)
				if err := x.CommitWith(o); !errors.Is(err, syscall.ENOSPC) {
					t.Fatal(err)
				}
				g.begin(disk.ReadCommitted).sees(0, 0, 10, "")
			})
		}
	}
}

// A load, or a commit with records in the shared undo log, is synced without a shared lock. Until then no reader sees it, its
// rows stay locked, and its undo records are not purged.
func TestCommitWithoutVersionsIsInvisibleUntilItIsDurable(t *testing.T) {
	for round := range 4 {
		loads, logged := round&1 != 0, round&2 != 0
		g := newDeepRig(t, disk.RowFormatCompact)
		s, o, before, after := g.e.store, disk.CommitOptions{}, "", "1:1:a 3:3:c"
		x := g.begin(disk.RepeatableRead)
		x.insert(1, 1, "a")
		if loads {
			d, err := x.BeginLoad(g.r, false)
			x.must(errors.Join(err, d.Add([][]byte{integer(3), integer(3), []byte("c")})))
			_, err = d.Finish(nil)
			x.must(err)
		} else {
			x.insert(2, 2, "b")
			x.commit()
			before, after, x = "1:1:a 2:2:b", "3:3:c 1:5:d", g.begin(disk.RepeatableRead)
			x.must(errors.Join(x.change(1, 5, "d"), x.change(2, -1, ""), x.tryInsert(3, 3, "c")))
		}
		if logged {
			attachLog(t, g.e, "local")
			o.Record = fakeRecord{}
		}
		old := g.begin(disk.RepeatableRead)
		old.sees(0, 0, 9, before)
		s.HistoryBytes = 0
		var early *player
		g.onDisk().Before(func(e diotest.Event) error {
			if e.Call != "sync" || e.Name == "log" || early != nil {
				return nil
			}
			if early = g.begin(disk.RepeatableRead); !s.awaitSharedLocks() {
				t.Fatal("a sync under a shared lock")
			}
			old.sees(1, 0, 9, before)
			old.commit()
			x.must(s.purgeAll())
			early.sees(0, 0, 9, before)
			early.sees(1, 0, 9, before)
			if row, ok := NewKeyReader(g.r, nil, 0).Read(nil, [][]byte{integer(3)}); ok && row != nil {
				t.Error("a point read finds the new row")
			}
			for n := range 4 { // the deleted row and the new one, in two indexes
				index, id := n%2, 2+n/2
				locker := g.begin(disk.ReadCommitted)
				locker.Options.LockWait = 0
				if _, err := locker.read(index, id, id, disk.LockShared); !errors.Is(err, disk.ErrLockWaitTimeout) {
					t.Errorf("round %d: a locking read of row %d in index %d: %v", round, id, index, err)
				}
				locker.Rollback()
			}
			return nil
		})
		x.must(x.CommitWith(o))
		g.onDisk().Before(nil)
		x.must(s.purgeAll())
		early.sees(1, 0, 9, before)
		early.commit()
		if x.must(s.purgeAll()); len(s.history.logs) > 0 {
			t.Error("the undo log was not purged")
		}
		g.begin(disk.RepeatableRead).sees(1, 0, 9, after)
	}
}

// Once a replicated log has a batch, a full disk cannot roll it back.
func TestDiskFillsUpDuringAppend(t *testing.T) {
	g := newDeepRig(t, disk.RowFormatCompact)
	s, log := g.e.store, attachLog(t, g.e, "replicated")
	log.appended = func() {
		g.onDisk().Before(func(e diotest.Event) error {
			if e.Call == "allocate" {
				return syscall.ENOSPC
			}
			return nil
		})
		for err := error(nil); err == nil; { // other work takes the pages that the drafts have counted on
			_, err = s.runMtr(func(m *mtr) (func(), error) {
				r := g.r.(*openTable)
				_, err := m.storeBlob(&btree{index: r.clustered, space: r.space}, make([]byte, 1000))
				return nil, err
			})
		}
	}
	x := g.begin(disk.RepeatableRead)
	for id := range 100 {
		x.insert(id, id, deepValue(id))
	}
	if err := x.CommitWith(disk.CommitOptions{Record: fakeRecord{}}); !errors.Is(err, disk.ErrCommitUnknown) || !errors.Is(log.lost, syscall.ENOSPC) {
		t.Errorf("the commit returns %v, and the log is told %v", err, log.lost)
	}
	log.lost = nil
	g.begin(disk.ReadCommitted).sees(0, 0, 100, "")
}

// However many requests leave a batch, none is applied more than twice.
func TestLeavingRequestsCostLinearWork(t *testing.T) {
	batch, applied, committed := make([]*commitRequest, 64), map[*commitRequest]int{}, 0
	for i := range batch {
		batch[i] = &commitRequest{attempt: newAttempt()}
	}
	isCold := func(c *commitRequest) bool { return slices.Index(batch, c)%3 == 2 }
	new(store).writeInParts(batch, func(part []*commitRequest) error {
		for _, c := range part {
			if applied[c]++; isCold(c) {
				return c.attempt.Await(nil)
			}
		}
		committed += len(part)
		return nil
	})
	for i, c := range batch {
		if applied[c] > 2 || (c.err != nil) != isCold(c) || committed != 43 {
			t.Fatalf("request %d is applied %d times (%v); %d are committed", i, applied[c], c.err, committed)
		}
	}
}

// A page that belongs to no request is read once for the whole batch, and no request leaves for it.
func TestBatchReadsItsCommonPageOnce(t *testing.T) {
	g := newRig(t)
	s := g.e.store
	s.stopBackground()
	x, y := g.begin(disk.ReadCommitted), g.begin(disk.ReadCommitted)
	x.must(g.e.evictAll())
	x.must(errors.Join(x.change(10, 5, "c"), y.change(20, -1, "")))
	batch := []*commitRequest{x.newRequest(fakeRecord{}, nil), y.newRequest(fakeRecord{}, nil)}
	if g.e.system.Has(tablespace.TrxSystemPage) {
		t.Fatal("the page for the end of the commit log is cached")
	}
	x.must(s.draftBatch(batch))
}
