package backup

import (
	"testing"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/snapshot"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects/record"
)

func TestRestoredSnapshotTakesALongKey(t *testing.T) {
	folder, err := dio.Folder(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	file, err := snapshot.Create(folder, ".", snapshot.Options{})
	if err != nil {
		t.Fatal(err)
	}
	w := &snapshotWriter{file: file, sequences: make([]uint64, slab.Slots)}
	for _, length := range []int{1, 9 << 20, 1} {
		w.add(&record.Record{Kind: record.KindSet, Stamp: 1, Key: make([]byte, length)})
	}
	if err := w.finish(nil); err != nil {
		t.Error(err)
	}
}
