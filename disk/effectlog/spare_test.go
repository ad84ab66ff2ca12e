package effectlog

import (
	"errors"
	"fmt"
	"testing"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/slab/effects/record"
)

// chunkOf returns a chunk with one record of the given size.
func chunkOf(size int) record.Chunk {
	r := record.Record{Kind: record.KindSet, Stamp: 1, Key: []byte("key")}
	head := record.Append(nil, &r)
	r.Value = make([]byte, size-len(head))
	return record.Chunk{Pieces: [][]byte{record.Append(nil, &r)}, Records: 1}
}

// groupsToSpare returns groups that cover all kinds of frames.
func groupsToSpare() map[string][]record.Chunk {
	groups := map[string][]record.Chunk{}
	for _, size := range []int{100, dio.BlockSize, 10_000, 40_000, 64<<10 - record.HeadRoom, 100_000, 1_000_000} {
		groups[fmt.Sprintf("one record of %d bytes", size)] = []record.Chunk{chunkOf(size)}
		groups[fmt.Sprintf("a block with %d bytes", size)] = []record.Chunk{blockOf(chunkOf(size))}
	}
	for _, n := range []int{2, 20, 100} {
		var blocks, mixed []record.Chunk
		for i := range n {
			blocks = append(blocks, blockOf(chunkOf(4100+i))) // each wastes most of a block on padding
			mixed = append(mixed, chunkOf(100+i), blockOf(chunkOf(9000+i)))
		}
		groups[fmt.Sprintf("%d blocks", n)], groups[fmt.Sprintf("%d mixed chunks", n)] = blocks, mixed
	}
	return groups
}

// After Spare, a group can be written on a full disk, whatever is buffered and however full the segment is.
func TestSpare(t *testing.T) {
	for name, chunks := range groupsToSpare() {
		for before := 0; before < 40; before += testenv.Scale(4, 1) {
			for _, waits := range []bool{false, true} {
				testSpare(t, fmt.Sprintf("%s after %d, waits: %v", name, before, waits), chunks, before, waits)
			}
		}
	}
}

func testSpare(t *testing.T, name string, chunks []record.Chunk, before int, waits bool) {
	t.Helper()
	disk := diotest.New()
	options := small
	options.SegmentBytes = int64(1+before%3) * segmentBytesMin
	w, err := NewWriter(disk, ".", &Tail{}, options)
	must(t, err)
	disk.SetSpace(1) // so that only Spare can create a segment
	group := Group(1)
	for ; group <= Group(before); group++ {
		err := w.Write(group, []record.Chunk{chunkOf(3000)})
		if err == nil {
			err = w.Flush()
		}
		if errors.Is(err, ErrFull) {
			group++
			break
		}
		must(t, err)
	}
	if waits && w.pending.size == 0 {
		must(t, w.Write(group, []record.Chunk{chunkOf(5000)}))
		group++
	}
	if err := w.Spare(chunks); !errors.Is(err, ErrFull) && w.size-w.offset < w.need(chunks) {
		t.Errorf("%s: on a full disk: %v", name, err)
	}
	disk.SetSpace(0)
	must(t, w.Spare(chunks))
	must(t, w.Spare(chunks)) // the space is already reserved
	disk.SetSpace(1)
	if err := w.Write(group, chunks); err != nil {
		t.Errorf("%s: %v", name, err)
	} else if err := w.Sync(); err != nil {
		t.Errorf("%s: %v", name, err)
	}
	disk.SetSpace(0)
	must(t, w.Close())
	if tail, err := Read(disk, ".", ReadOptions{}, wholeRecords); err != nil || tail.Group < group {
		t.Errorf("%s: %+v, %v", name, tail, err)
	}
}

// Spare replaces a preallocated segment that is too small, even while it is still being created.
func TestSpareTooSmall(t *testing.T) {
	for _, ready := range []bool{true, false} {
		disk := diotest.New()
		w := start(t, disk, &Tail{})
		group := Group(1)
		writeSmall(t, w, &group, func() bool { return w.spare == nil })
		w.spare.ready.Store(ready)
		large := []record.Chunk{chunkOf(3 * segmentBytesMin)}
		must(t, w.Spare(large))
		disk.SetSpace(1)
		must(t, w.Write(group, large))
		must(t, w.Sync())
		disk.SetSpace(0)
		must(t, w.Close())
		if tail, err := Read(disk, ".", ReadOptions{}, wholeRecords); err != nil || tail.Group != group {
			t.Errorf("%+v, %v", tail, err)
		}
	}
}

// A group that is larger than a new segment and does not fit on the disk consumes no space.
func TestLargeGroupOnFullDisk(t *testing.T) {
	disk := diotest.New()
	w := start(t, disk, &Tail{})
	const room = 10 * dio.BlockSize
	disk.SetSpace(w.size + room)
	large := []record.Chunk{chunkOf(3 * segmentBytesMin)}
	for range 2 {
		if err := w.Write(1, large); !errors.Is(err, ErrFull) {
			t.Fatal(err)
		}
		if free, _, err := disk.Space(); free != room || err != nil {
			t.Errorf("%d bytes are free, %v", free, err)
		}
	}
	disk.SetSpace(0)
	must(t, w.Spare(large)) // the segment has only its header, and is extended
	if w.spare != nil {
		t.Error("another segment was created")
	}
	disk.SetSpace(1)
	must(t, w.Write(1, large))
	disk.SetSpace(0)
	must(t, w.Close())
	if tail, err := Read(disk, ".", ReadOptions{}, wholeRecords); err != nil || tail.Group != 1 {
		t.Errorf("%+v, %v", tail, err)
	}
}

// An empty segment that was started on a nearly full disk is extended far enough to include the reserve for its new
// size.
func TestSpareInASmallSegment(t *testing.T) {
	for name, chunks := range groupsToSpare() {
		for _, waits := range []bool{false, true} {
			testSpareInASmallSegment(t, fmt.Sprintf("%s, waits: %v", name, waits), chunks, waits)
		}
	}
}

func testSpareInASmallSegment(t *testing.T, name string, chunks []record.Chunk, waits bool) {
	t.Helper()
	disk := diotest.New()
	options := small
	options.SegmentBytes = 64 << 20
	disk.SetSpace(segmentBytesMin)
	w, err := NewWriter(disk, ".", &Tail{}, options)
	must(t, err)
	if w.size != segmentBytesMin {
		t.Fatalf("the segment has %d bytes", w.size)
	}
	group := Group(1)
	if waits {
		must(t, w.Write(group, []record.Chunk{chunkOf(5000)}))
		group++
	}
	disk.SetSpace(0)
	must(t, w.Spare(chunks))
	disk.SetSpace(1)
	if err := w.Write(group, chunks); err != nil {
		t.Errorf("%s: %v", name, err)
	} else if err := w.Sync(); err != nil {
		t.Errorf("%s: %v", name, err)
	}
	disk.SetSpace(0)
	must(t, w.Close())
}
