package redo

import (
	"errors"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/innodb/page"
)

// TestFullLastBlock checks that a checkpoint can point to the empty block after a full last block, even if a crash
// lost that empty block.
func TestFullLastBlock(t *testing.T) {
	m, l := newLog(t, page.FirstLSN)
	const head = 8 // a record header and the group's end marker
	var g Group
	g.Write(0, 1, 100, make([]byte, page.LogBlockEnd-int(l.LSN()%page.LogBlock)-head))
	end, err := l.Append(&g, new(atomic.Uint64))
	if err = errors.Join(err, l.Flush()); err != nil || end%page.LogBlock != page.LogBlockStart {
		t.Fatal(end, err)
	}
	file, at := l.locate(end)
	if _, err = file.WriteAt(make([]byte, page.LogBlock), at); err != nil {
		t.Fatal(err)
	}
	records := 0
	for range 2 {
		if l, err = Open(m); err != nil {
			t.Fatal(err)
		}
		if err = l.Replay(func(*Record) error { records++; return nil }); err != nil || l.LSN() != end {
			t.Fatal(l.LSN(), err)
		}
		if err = errors.Join(l.Checkpoint(), l.Close()); err != nil {
			t.Fatal(err)
		}
	}
	if records != 1 {
		t.Errorf("%d records", records)
	}
}

// A write begins with the block that holds the last synced groups. Its failure must not destroy them, even at the end of
// a file, where the write is split.
func TestFailedWriteKeepsSyncedGroups(t *testing.T) {
	const fileBytes = 1 << 20
	for _, size := range []int{10, page.LogBlock, 2 * page.LogBlock} {
		for call := 1; call <= 2; call++ {
			m := diotest.New()
			if err := Create(m, Size{FileBytes: fileBytes}, page.FirstLSN); err != nil {
				t.Fatal(err)
			}
			l, _, err := recoverLog(m)
			if err != nil {
				t.Fatal(err)
			}
			for _, at := l.locate(l.LSN()); at < fileBytes-page.LogBlock; _, at = l.locate(l.LSN()) {
				commitGroup(t, l, int(min(page.Size/2, (fileBytes-at)/5)))
			}
			if err = l.Checkpoint(); err != nil {
				t.Fatal(err)
			}
			synced := commitGroup(t, l, 10)
			var g Group
			g.Write(0, 1, 100, make([]byte, size))
			if _, err = l.Append(&g, new(atomic.Uint64)); err != nil {
				t.Fatal(err)
			}
			m.StopAt(call)
			if err = l.Sync(); !errors.Is(err, diotest.ErrStopped) {
				t.Fatal(err)
			}
			_, records, err := recoverLog(m.Crash(diotest.Tears(1)[2])) // keeps all writes
			if err != nil || !slices.Contains(records, synced) {
				t.Errorf("%d bytes, stopped at call %d: the synced group is not among %d records: %v", size, call, len(records), err)
			}
		}
	}
}

// checkRecovery writes groups, and checks that recovery finds the rest of them from a checkpoint after each one.
func checkRecovery(t *testing.T, folder dio.FS, l *Log) {
	t.Helper()
	var ends []uint64
	for range 8 {
		var g Group
		g.Write(0, 1, 100, make([]byte, 300))
		end, err := l.Append(&g, new(atomic.Uint64))
		if err != nil {
			t.Fatal(err)
		}
		ends = append(ends, end)
	}
	for i, from := range ends {
		err := errors.Join(l.CheckpointAt(from), l.Close())
		if err == nil {
			l, err = Open(folder)
		}
		if err != nil {
			t.Fatal(err)
		}
		records, want := 0, len(ends)-1-i
		if err = l.Replay(func(*Record) error { records++; return nil }); err != nil || records != want {
			t.Fatalf("%d records after LSN %d, want %d: %v", records, from, want, err)
		}
	}
	l.Close()
}

func newLog(t *testing.T, lsn uint64) (dio.FS, *Log) {
	t.Helper()
	folder, err := dio.Folder(t.TempDir())
	if err == nil {
		err = Create(folder, Size{}, lsn)
	}
	if err != nil {
		t.Fatal(err)
	}
	l, err := Open(folder)
	if err != nil {
		t.Fatal(err)
	}
	return folder, l
}

// Block numbers run from 1 to 2^30, and start again after each 512 GiB.
func TestBlockNumbersWrap(t *testing.T) {
	folder, l := newLog(t, 512<<30-3*page.LogBlock+page.LogBlockStart)
	checkRecovery(t, folder, l)
}

// Percona Server and MariaDB allow logs of more than 4 GiB.
func TestCheckpointBeyond4GiB(t *testing.T) {
	folder, l := newLog(t, page.FirstLSN)
	l.fileBytes, l.origin.Offset = 3<<30, 5<<30+page.LogBlockStart
	for _, f := range l.files {
		if err := f.Truncate(l.fileBytes); err != nil { // the files are sparse
			t.Fatal(err)
		}
	}
	checkRecovery(t, folder, l)
}
