package undo

import (
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/disktest"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// FuzzLogs recovers, rolls back, purges and frees logs after one page was changed and given a valid checksum. Each walk
// must fail or end, and must not return a log or a record twice.
func FuzzLogs(f *testing.F) {
	r, w := rand.New(rand.NewPCG(1, 0)), newWriter(f)
	logs := []Log{must(w.Create(5, true)), must(w.CreateShared(3)), must(w.CreateShared(4))}
	for i, kind := range []Type{Insert, Update, DeleteMark} {
		for logs[i].Pages < 3 {
			must(w.Append(&logs[i], anyRecord(r, kind)))
		}
	}
	image := w.image()
	pageAt := func(no uint32) []byte { return image[int(no)*page.Size:][:page.Size] }
	address := func(no uint32, offset uint16) []byte {
		return binary.BigEndian.AppendUint16(binary.BigEndian.AppendUint32(nil, no), offset)
	}
	const next = 6 // in a list node
	active, old, newest := logs[0], logs[1], logs[2]
	f.Add(uint8(0), uint16(0), []byte{})
	f.Add(uint8(old.last), uint16(pageNode+next), address(old.last, pageNode))
	f.Add(uint8(old.last), uint16(pageNode+next), address(newest.last, pageNode))
	f.Add(uint8(newest.first), uint16(logHistoryNode+next), address(newest.first, logHistoryNode))
	f.Add(uint8(active.last), uint16(pageNode), address(active.last, pageNode))
	f.Add(uint8(active.last), uint16(pageNode), address(active.first, page.Size-page.TrailerSize))
	f.Add(uint8(active.first), uint16(segmentHeader+4), address(2, page.Size-page.TrailerSize))
	f.Add(uint8(active.first), uint16(logRecords-2), address(0, uint16(get16(pageAt(active.first), logRecords)))[4:])
	f.Add(uint8(active.first), uint16(pageStart), []byte{0, 0})
	inode := page.ParseSegment(pageAt(old.first)[segmentHeader:])
	f.Add(uint8(inode.Page), uint16(inode.Offset+page.InodeFull+4), address(0, uint16(page.Descriptor(page.ExtentPages, page.Size).Node().Offset)))
	f.Add(uint8(w.Rollback), uint16(rollbackSlots+4), address(active.first, 0)[:4])
	f.Fuzz(func(t *testing.T, no uint8, offset uint16, change []byte) {
		p := pageAt(uint32(no) % (newest.last + 1))
		defer copy(p, slices.Clone(p))
		copy(p[max(offset%page.Size, page.DataOffset):], change)
		page.Stamp(p, 1)
		system, err := tablespace.Open(buffer.New(0), disktest.Folder{"ibdata1": image}.FS(), []string{"ibdata1"}, dio.ReadOnly, false)
		if err != nil {
			return
		}
		found, err := Recover(system)
		w := &Writer{Pages: tablespace.NewWriter(), System: system, Rollback: found.Rollback}
		defer w.Pages.Drop()
		seen := map[Pointer]bool{}
		visit := func(at Pointer) {
			if at &^= NoHistory; seen[at] {
				t.Fatalf("%x is returned twice", at)
			}
			seen[at] = true
		}
		for _, l := range found.History {
			if err == nil {
				visit(newPointer(false, l.first, 0))
				err = w.purge(l, visit)
			}
		}
		for _, logs := range found.Active {
			for _, l := range []Log{logs.Insert, logs.Update} {
				if err == nil {
					err = w.rollBack(l, visit)
				}
			}
		}
		if len(change) == 0 && (err != nil || len(found.History) != 2 || len(found.Active) != 1) {
			t.Fatalf("intact pages give %+v, %v", found, err)
		}
	})
}

// purge visits a log's records from the first to the last, and frees the log.
func (w *Writer) purge(l Log, visit func(Pointer)) error {
	for at := l.Start(); !at.IsZero(); {
		d, err := w.Pages.Modify(w.System, at.Page())
		found := false
		if err == nil {
			at, found, err = Seek(d.Data, at)
		}
		if found {
			err = new(Record).ParseHead(d.Data, at.Pointer)
		}
		if err != nil {
			return err
		}
		if found {
			visit(at.Pointer)
			at = After(d.Data, at)
		}
	}
	return w.Free(l)
}

// rollBack visits a log's records from the last to the first, and frees the log.
func (w *Writer) rollBack(l Log, visit func(Pointer)) error {
	for {
		p, at, err := w.Top(&l)
		if p == nil && err == nil {
			return w.Free(l)
		}
		if err == nil {
			err = new(Record).ParseHead(p, at)
		}
		if err == nil {
			visit(at)
			err = w.Pop(&l, p, at)
		}
		if err != nil {
			return err
		}
	}
}
