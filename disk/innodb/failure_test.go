package innodb

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/redo"
	"github.com/pandabeardb/panda/internal/testenv"
)

// onDisk returns the rig's simulated file system.
func (g *rig) onDisk() *diotest.FS { return g.e.disk.(*diotest.FS) }

// The method `fails` makes writes to the named file fail. Call it with "" to stop the failures.
func (g *rig) fails(name string) {
	g.onDisk().Before(func(e diotest.Event) error {
		if name != "" && e.Name == name && e.Call == "write" {
			return syscall.ENOSPC
		}
		return nil
	})
}

// TestPurgeKeepsRowForWaitingWriter ends an old reader while a writer waits for a row, so that the row's old versions
// are purged.
func TestPurgeKeepsRowForWaitingWriter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newRig(t)
		old := g.begin(disk.RepeatableRead)
		old.sees(0, 10, 10, "10:100:v10")
		a := g.begin(disk.RepeatableRead)
		a.must(a.change(10, 1, "a"))
		a.commit()
		b := g.begin(disk.RepeatableRead)
		b.insert(40, 400, "taken")
		c := g.begin(disk.RepeatableRead)
		done := make(chan error, 1)
		go func() {
			done <- c.Update(g.r, &disk.Row{Form: disk.FormIndex, Values: [][]byte{integer(10), integer(1), []byte("a")}, ID: appendRowID(nil, [][]byte{integer(10)})},
				[][]byte{integer(10), integer(2), []byte("taken")})
		}()
		synctest.Wait()
		old.must(old.Rollback())
		b.must(b.Rollback())
		c.must(<-done)
		c.commit()
		g.begin(disk.RepeatableRead).sees(0, 10, 10, "10:2:taken")
	})
}

// TestIDLimitsAfterFailedCommit checks that the ID limits of a failed commit are written by the next one.
func TestIDLimitsAfterFailedCommit(t *testing.T) {
	g := newRig(t)
	s := g.e.store
	s.nextTrxID = s.trxIDLimit
	trx, rows := s.trxIDLimit, s.rowIDLimit
	m, err := s.startMtr(nil)
	if err == nil {
		err = m.persistRowID(encodeUint(rows+rowMargin, 6))
	}
	if err != nil || s.trxIDLimit == trx || s.rowIDLimit == rows {
		t.Fatalf("the commit did not need to store an ID limit (%v)", err)
	}
	m.Drop()
	if s.trxIDLimit != trx || s.rowIDLimit != rows {
		t.Error("the store treats an unwritten ID limit as stored")
	}
}

// TestFailedCreate checks that a failed CREATE leaves nothing, and that the next table gets its own
// tablespace.
func TestFailedCreate(t *testing.T) {
	g := newRig(t)
	like := *g.r.Table()
	like.Name, like.Path = "u", "d/u"
	g.e.store.groupMax = 1 // the commit fails after the file is made
	if err := g.e.Create(&like, nil); !errors.Is(err, redo.ErrGroupTooLarge) {
		t.Fatal(err)
	}
	if _, err := g.onDisk().Open("d/u.ibd", 0); !errors.Is(err, fs.ErrNotExist) {
		t.Error(err)
	}
	g.e.store.groupMax = redo.GroupMax
	other := like
	other.Name, other.Path = "v", "d/v"
	if err := errors.Join(g.e.Create(&other, nil), g.e.Create(&like, nil)); err != nil {
		t.Fatal(err)
	}
	if g.e.dictionaryEntry("d/u").space == g.e.dictionaryEntry("d/v").space {
		t.Error("two tables share a tablespace ID")
	}
}

// TestFailedRollback fails the disk during the rollback of a spilled transaction. Its rows must stay invisible, nothing
// more may be written, and recovery must complete the rollback.
func TestFailedRollback(t *testing.T) {
	g := newRig(t)
	g.writeDefinition()
	g.e.store.SpillBytes = 1
	x := g.begin(disk.RepeatableRead)
	x.insert(15, 15, "v15")
	x.must(x.change(20, -1, ""))
	g.fails("ib_logfile0")
	if err := x.Rollback(); !errors.Is(err, syscall.ENOSPC) {
		t.Fatal(err)
	}
	g.fails("")
	x = g.begin(disk.RepeatableRead)
	x.sees(0, 0, 100, all)
	if err := x.tryInsert(200, 1, "later"); !errors.Is(err, errRollbackFailed) {
		t.Errorf("a change after the failed rollback: %v", err)
	}
	if err := g.e.Close(); !errors.Is(err, errRollbackFailed) {
		t.Error(err)
	}
	again, err := reopen(t, g.onDisk(), g.r.Table())
	if err != nil {
		t.Fatal(err)
	}
	again.begin(disk.RepeatableRead).sees(1, 0, 1000, all)
}

// writeDefinition writes the .frm file of the rig's table, without which recovery and purge cannot open the table.
func (g *rig) writeDefinition() {
	g.t.Helper()
	if err := writeDefinition(g.onDisk(), g.r.Table()); err != nil {
		g.t.Fatal(err)
	}
}

// TestDDLWithUncommittedChanges runs DDL on a table that an open transaction has changed, which can happen through a
// cascade. The changes are dropped with the table's rows, and a rename waits for them.
func TestDDLWithUncommittedChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newRig(t)
		table := g.r.Table()
		other := *table
		other.Name, other.Path = "other", path.Dir(table.Path)+"/other"
		x := g.begin(disk.RepeatableRead)
		_, err := x.acquireTableLock(g.e.stateOf(g.r.(*openTable)), false, true)
		x.must(err)
		x.must(x.change(10, -1, ""))
		x.must(g.r.Close())
		renamed := make(chan error, 1)
		go func() {
			release, err := g.e.LockForDDL(table)
			if err == nil {
				err = g.e.Rename(table, &other)
				release()
			}
			renamed <- err
		}()
		synctest.Wait()
		if len(renamed) > 0 {
			t.Fatalf("the DDL did not wait: %v", <-renamed)
		}
		x.must(x.Commit())
		x.must(<-renamed)
		for _, do := range []func(*disk.Table) error{g.e.Truncate, g.e.Drop} {
			x = g.begin(disk.RepeatableRead)
			opened, err := g.e.Open(&other)
			x.must(err)
			x.must(x.Transaction.Insert(opened, [][]byte{integer(7), integer(7), []byte("new")}))
			x.must(opened.Close())
			x.must(do(&other))
			if !g.e.stateOf(opened.(*openTable)).evicted.Load() {
				t.Error("the state of the dropped table was not evicted")
			}
			x.must(x.Commit())
		}
		if g.e.Has(other.Path) {
			t.Error("the dropped table still exists")
		}
		x.must(g.e.Close())
	})
}

// TestDDLSyncCounts counts the syncs of DDL operations, because a migration runs hundreds of such operations.
func TestDDLSyncCounts(t *testing.T) {
	g := newRig(t)
	made := *g.r.Table()
	made.Name, made.Path = "made", "d/made"
	syncs := 0
	g.onDisk().Before(func(e diotest.Event) error {
		if strings.HasPrefix(e.Call, "sync") {
			syncs++
		}
		return nil
	})
	if err := g.r.Close(); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		what string
		most int
		do   func() error
	}{
		{"CREATE syncs the file, the folder and the log", 3, func() error { return g.e.Create(&made, nil) }},
		{"ALTER syncs the log", 1, func() error { return g.e.Replace(g.r.Table(), &made) }},
		{"TRUNCATE syncs the log", 1, func() error { return g.e.Truncate(g.r.Table()) }},
		{"RENAME syncs the log and the folder", 2, func() error { return g.e.Rename(g.r.Table(), &made) }},
		{"DROP syncs the log and the folder", 2, func() error { return g.e.Drop(&made) }},
	} {
		syncs = 0
		if err := c.do(); err != nil || syncs != c.most {
			t.Errorf("%s: %d syncs (%v)", c.what, syncs, err)
		}
	}
}

// TestCrashAfterTruncate recovers while the doublewrite buffer has pages that are beyond the end of the table's
// file.
func TestCrashAfterTruncate(t *testing.T) {
	g := newRig(t)
	x := g.begin(disk.RepeatableRead)
	for id := 1000; id < 5000; id++ {
		x.insert(id, id, fmt.Sprintf("v%090d", id))
	}
	x.commit()
	x.must(g.r.Close())
	x.must(g.e.Truncate(g.r.Table()))
	x.must(g.onDisk().SyncFolder("."))
	after := g.onDisk().Crash(diotest.Tears(1)[0])
	e, err := Open(after, buffer.New(0), Options{Write: true})
	if err != nil {
		t.Fatal(err)
	}
	x.must(e.Close())
	f, err := after.Open("d/t.ibd", 0)
	x.must(err)
	if size, err := f.Size(); err != nil || size > 8*page.Size {
		t.Errorf("the file has %d bytes (%v)", size, err)
	}
}

// TestCrashDuringCreateTable checks that a new file of zeros, whose space ID reads as 0, is not mistaken for a part
// of the system tablespace.
func TestCrashDuringCreateTable(t *testing.T) {
	g := newRig(t)
	x := g.begin(disk.RepeatableRead)
	x.insert(100, 1, "new") // the log refers to an .ibd file, and then to the system tablespace
	x.commit()
	table := *g.r.Table()
	table.Name, table.Path = "u", "d/u"
	x.must(g.e.Create(&table, nil))
	f, err := g.onDisk().Open("d/half.ibd", dio.Create)
	x.must(err)
	x.must(errors.Join(f.Allocate(0, 7*page.Size), f.Sync(), g.onDisk().SyncFolder("d"), g.onDisk().SyncFolder(".")))
	e, err := Open(g.onDisk().Crash(diotest.Tears(1)[0]), buffer.New(0), Options{Write: true})
	x.must(err)
	if !e.Has("d/u") {
		t.Error("a table is lost")
	}
	x.must(e.Close())
}

// TestMarkedRowHasNoPages checks that a delete-marked record no longer references BLOB pages, because MySQL would
// free them when it reuses the record.
func TestMarkedRowHasNoPages(t *testing.T) {
	m := []byte("....\x00\x00\x00\x07\x00\x00\x00\x26\x00\x00\x00\x00\x00\x00\x10\x00")
	page.ClearReference(m)
	if r := page.ParseReference(m); r.Page != page.None || r.Length != 0 {
		t.Errorf("%+v", r)
	}
}

// TestDiskFails fails one write, sync or other call at any point of a workload. The error must be reported, and
// acknowledged changes must survive a restart or a power failure.
func TestDiskFails(t *testing.T) {
	const seed = 4
	calls, tears := callsOf(t, seed), diotest.Tears(seed)
	failures := min(testenv.Scale(12, 150), calls)
	for i := range failures {
		at, reason := i*calls/failures, []syscall.Errno{syscall.EIO, syscall.ENOSPC}[i%2]
		w := newWorkload(t, seed)
		failed := ""
		var made atomic.Int64 // the page cleaner writes in parallel
		w.disk.Before(func(e diotest.Event) error {
			if strings.Contains(changing, " "+e.Call+" ") {
				if made.Add(1)-1 == int64(at) {
					failed = e.Call + " " + e.Name
					return reason
				}
			}
			return nil
		})
		for steps := workSteps; steps > 0; steps-- {
			err := w.run(1)
			if err == nil {
				continue
			}
			if w.e.Failed() != nil {
				if !errors.Is(err, reason) {
					t.Errorf("%s: the error does not mention the disk failure: %v", failed, err)
				}
				break // changes are refused until a restart
			}
			have, err := seen(w.e, w.tables)
			if w.defines && maps.Equal(have, w.next) { // the DDL committed, and only its file operation failed
				w.after = have
			}
			if err != nil || !maps.Equal(have, w.after) {
				t.Fatalf("%s: the engine continues with the wrong rows: %v; %v", failed, err, differ(w.after, have))
			}
		}
		for _, after := range []*diotest.FS{w.disk.Crash(tears[i%len(tears)]), w.disk} {
			if after == w.disk {
				w.closeTables()
				w.e.Close()
			}
			have, err := found(after, w.tables)
			if err != nil || !maps.Equal(have, w.after) && !maps.Equal(have, w.next) {
				t.Errorf("%s, then a restart: %v; %v", failed, err, differ(w.after, have))
			}
		}
	}
}

// TestFullDisk fills the disk during a workload and then frees space. Changes are refused meanwhile, and nothing is
// lost.
func TestFullDisk(t *testing.T) {
	w := newWorkload(t, 5)
	refused := 0
	for round := range 12 {
		free, total, err := w.disk.Space()
		if err != nil {
			t.Fatal(err)
		}
		w.disk.SetSpace(total - free + int64(round%3)*page.Size*3)
		for range 25 {
			if err := w.run(1); err != nil {
				if refused++; !errors.Is(err, syscall.ENOSPC) {
					t.Fatalf("the error does not mention the full disk: %v", err)
				}
			}
		}
		w.disk.SetSpace(0)
		if err := w.run(5); err != nil {
			t.Fatalf("after space was freed: %v", err)
		}
		if have, err := seen(w.e, w.tables); err != nil || !maps.Equal(have, w.after) {
			t.Fatalf("%v; %v", err, differ(w.after, have))
		}
	}
	if refused == 0 {
		t.Error("the disk was never full")
	}
	if err := errors.Join(w.closeTables(), w.e.Close()); err != nil {
		t.Error(err)
	}
	if have, err := found(w.disk, w.tables); err != nil || !maps.Equal(have, w.after) {
		t.Errorf("after a restart: %v; %v", err, differ(w.after, have))
	}
}

// TestTruncateAfterRestart checks that TRUNCATE keeps the row format of a table that is known only from the
// dictionary.
func TestTruncateAfterRestart(t *testing.T) {
	g := newRig(t)
	x := g.begin(disk.RepeatableRead)
	for _, format := range []disk.RowFormat{disk.RowFormatRedundant, disk.RowFormatCompact, disk.RowFormatDynamic} {
		table := *g.r.Table()
		table.Path, table.RowFormat = fmt.Sprint("d/f", format), format
		x.must(g.e.Create(&table, nil))
	}
	made := maps.Clone(g.e.tables)
	x.commit()
	x.must(errors.Join(g.r.Close(), g.e.Close()))
	e, err := Open(g.onDisk(), buffer.New(0), Options{Write: true})
	x.must(err)
	for name, entry := range made {
		if known := e.dictionaryEntry(name); known == nil || known.flags != entry.flags {
			t.Errorf("%s: %+v, want %+v", name, known, entry)
		}
	}
	x.must(e.Close())
}
