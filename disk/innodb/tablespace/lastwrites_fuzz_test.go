package tablespace

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"maps"
	"slices"
	"testing"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/innodb/page"
)

func storeFile(t *testing.T, folder dio.FS, name string, content []byte) dio.File {
	f, err := folder.Open(name, dio.Create)
	if err == nil {
		_, err = f.WriteAt(content, 0)
	}
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// FuzzLastWrites opens a file of any slots, some of which get valid checksums. A new tablespace must get a slot that no
// other one uses.
func FuzzLastWrites(f *testing.F) {
	slot := func(id, lsn byte) []byte { return []byte{3: id, 7: 3, 15: lsn, slotSize - 1: 0} }
	f.Add(slices.Concat(slot(1, 5), slot(2, 6), slot(3, 7), []byte("torn")), uint8(2))
	f.Add(slices.Concat(slot(1, 5), slot(1, 6), slot(2, 7)), uint8(0))
	f.Add(slices.Concat(slot(1, 0), slot(1, 6), slot(2, 7)), uint8(0))
	f.Fuzz(func(t *testing.T, data []byte, invalid uint8) {
		data = bytes.Clone(data)
		for i := range len(data) / slotSize {
			b := data[i*slotSize:]
			binary.BigEndian.PutUint32(b[slotSumAt:], crc32.ChecksumIEEE(b[:slotSumAt])+uint32(invalid>>(i%8)&1))
		}
		folder := diotest.New()
		storeFile(t, folder, LastWritesFile, data)
		w, err := OpenLastWrites(folder)
		if err != nil {
			t.Fatal(err)
		}
		id, p := uint32(1), make([]byte, page.Size)
		for _, known := w.spaces[id]; known; _, known = w.spaces[id] {
			id++
		}
		page.InitHeader(p, id, 3, page.TypeIndex)
		page.SetLSN(p, 100)
		w.note([]Page{{No: 3, Data: p}})
		if again, err := OpenLastWrites(folder); err != nil || w.spaces[id].lsn != 100 || !maps.Equal(again.spaces, w.spaces) {
			t.Fatalf("%v reads back as %v, %v", w.spaces, again, err)
		}
	})
}
