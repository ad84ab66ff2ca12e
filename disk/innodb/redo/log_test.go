package redo

import (
	"errors"
	"sync/atomic"
	"testing"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/innodb/page"
)

// TestFullLastBlock checks that a checkpoint can point to the empty block after a full last block, even if a crash
// lost that empty block.
func TestFullLastBlock(t *testing.T) {
	m, err := dio.Folder(t.TempDir())
	if err == nil {
		err = Create(m, Size{}, page.FirstLSN)
	}
	if err != nil {
		t.Fatal(err)
	}
	l, err := Open(m)
	if err != nil {
		t.Fatal(err)
	}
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
