package redo

import (
	"bytes"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/innodb/page"
)

// FuzzRecords applies any records to pages of both sizes. Replay receives a record in pieces, so each prefix of a
// record must be incomplete, and the bytes after a record must not matter.
func FuzzRecords(f *testing.F) {
	var g Group
	image := make([]byte, 1024)
	copy(image[page.DataOffset:], "head")
	copy(image[1020:], "tail")
	g.Write(1, 1<<20, 100, []byte("change"))
	g.PackedPage(1<<30, 200, image, true)
	f.Add(append(g.records, kindEnd))
	pages := [][]byte{make([]byte, page.Size), make([]byte, 1024)}
	f.Fuzz(func(t *testing.T, log []byte) {
		for {
			var r, alone Record
			kind, n, err := parse(log, &r)
			if n == 0 {
				if err != nil && !errors.Is(err, ErrForeign) {
					t.Fatal(err)
				}
				return
			}
			for size := range n + 1 {
				if _, m, err := parse(log[:size:size], &alone); err != nil || m != size/n*n {
					t.Fatalf("%d of %d bytes are read as %d, %v", size, n, m, err)
				}
			}
			if !reflect.DeepEqual(alone, r) {
				t.Fatalf("the record is %+v, but %+v at the end of the log", r, alone)
			}
			for _, p := range pages {
				if err := r.Apply(p); kind != kindEnd && err != nil && !errors.Is(err, ErrForeign) {
					t.Fatal(err)
				}
			}
			log = log[n:]
		}
	})
}

// smallFileBytes is the size of the log files of FuzzReplay.
const smallFileBytes = page.LogHead + 8*page.LogBlock

// storeLog splits an image into two log files.
func storeLog(t testing.TB, image []byte) dio.FS {
	folder := diotest.New()
	for i := range filesMin {
		f, err := folder.Open(fileName(i), dio.Create)
		if err == nil {
			_, err = f.WriteAt(image[i*smallFileBytes:][:smallFileBytes], 0)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return folder
}

// recoverLog opens and replays a log, and describes its records.
func recoverLog(folder dio.FS) (l *Log, records []string, err error) {
	if l, err = Open(folder); err == nil {
		err = l.Replay(func(r *Record) error { records = append(records, fmt.Sprint(*r)); return nil })
	}
	return l, records, err
}

// commitGroup appends and syncs a group with one record, and describes the record as recoverLog does.
func commitGroup(t testing.TB, l *Log, size int) string {
	var g Group
	data := bytes.Repeat([]byte{byte(size)}, size)
	g.Write(1, 2, 100, data)
	end, err := l.Append(&g, new(atomic.Uint64))
	if err = errors.Join(err, l.Sync()); err != nil {
		t.Fatal(err)
	}
	return fmt.Sprint(Record{Space: 1, Page: 2, Offset: 100, Data: data, End: end})
}

// FuzzReplay recovers a log that wraps around its files, with a changed checkpoint and changed blocks, all with valid
// checksums. If the log is accepted, a new group must be durable behind the same records. The same log with one flipped
// bit and a wrong checksum must be refused, unless the bit is in the last block or outside the blocks in use.
func FuzzReplay(f *testing.F) {
	image := make([]byte, filesMin*smallFileBytes)
	page.NewLog(image, page.FirstLSN)
	page.SetLogLength(image[page.LogHead:], page.LogBlockStart)
	page.FinishLogBlock(image[page.LogHead:][:page.LogBlock], page.FirstLSN, 0, true)
	l, _, err := recoverLog(storeLog(f, image))
	if err != nil {
		f.Fatal(err)
	}
	for range 2 {
		commitGroup(f, l, 3100)
		if err := l.Checkpoint(); err != nil {
			f.Fatal(err)
		}
	}
	committed := []string{commitGroup(f, l, 10), commitGroup(f, l, 1500), commitGroup(f, l, 300), commitGroup(f, l, 900)}
	for i, file := range l.files {
		if _, err := file.ReadAt(image[i*smallFileBytes:][:smallFileBytes], 0); err != nil {
			f.Fatal(err)
		}
	}
	start, lastBlock := l.checkpoint, l.offset(l.LSN())/page.LogBlock
	toBlockEnd := int16(page.LogBlockEnd - start.LSN%page.LogBlock)
	for _, shift := range [][2]int16{{toBlockEnd, toBlockEnd}, {toBlockEnd + 2, toBlockEnd + 2}, {toBlockEnd + 4, toBlockEnd + 4}, {0, 400}, {0, -9000}} {
		f.Add(shift[0], shift[1], uint16(0), []byte{})
	}
	for block := range uint16(len(image) / page.LogBlock) {
		f.Add(int16(0), int16(0), block*page.LogBlock+4, []byte{1, byte(block * 11)}) // the block's length
		f.Add(int16(0), int16(0), block*page.LogBlock+page.LogBlockStart, []byte{kindEnd, kindWrite})
	}
	f.Fuzz(func(t *testing.T, lsnShift, offsetShift int16, at uint16, change []byte) {
		place, damaged := int(at)%len(image), slices.Clone(image)
		damaged[place] ^= 1 << (len(change) % 8)
		_, records, err := recoverLog(storeLog(t, damaged))
		if int64(place/page.LogBlock) == lastBlock && err == nil {
			records = append(records, committed[len(committed)-1]) // a torn write
		}
		if !errors.Is(err, ErrDamaged) && (err != nil || !slices.Equal(records, committed)) {
			t.Fatalf("a wrong bit at %d gives %d of %d records, %v", place, len(records), len(committed), err)
		}

		changed := slices.Clone(image)
		copy(changed[place:], change)
		for at := 0; at < len(changed); at += page.LogBlock {
			if block := changed[at:][:page.LogBlock]; at%smallFileBytes >= page.LogHead {
				page.PutUint32(block[page.LogBlockEnd:], page.LogChecksum(block))
			}
		}
		for _, at := range page.CheckpointOffsets {
			c, _ := page.ParseCheckpoint(changed[at:])
			page.PutCheckpoint(changed[at:], page.Checkpoint{Number: c.Number, LSN: c.LSN + uint64(lsnShift), Offset: c.Offset + int64(offsetShift)})
		}
		folder := storeLog(t, changed)
		l, records, err := recoverLog(folder)
		if errors.Is(err, ErrDamaged) || errors.Is(err, ErrForeign) {
			return
		} else if err != nil {
			t.Fatal(err)
		}
		if lsnShift == 0 && len(change) == 0 && !slices.Equal(records, committed) {
			t.Fatalf("intact blocks give %d of %d records", len(records), len(committed))
		}
		if !l.HasRoom(700) {
			return
		}
		records = append(records, commitGroup(t, l, 600))
		if _, again, err := recoverLog(folder); err != nil || !slices.Equal(again, records) {
			t.Fatalf("after a commit, %d of %d records are recovered, %v", len(again), len(records), err)
		}
	})
}
