package effectlog

import (
	"bytes"
	"encoding/hex"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/slab/effects/record"
)

var rewrite = flag.Bool("rewrite", false, "regenerate testdata/*.txt")

// sample returns record i of a group. The samples cycle through all kinds, fields and value sizes.
func sample(group Group, i int) record.Record {
	r := record.Record{
		Kind:  record.Kind(1 + i%int(record.KindMark)),
		Stamp: uint64(group)<<14 | uint64(i),
		Key:   fmt.Appendf(nil, "key:%d:%d", group, i),
	}
	if i%2 == 1 {
		r.ExpiryMS, r.Flags = 1_800_000_000_000+int64(i), uint32(i)
	}
	if i%3 == 1 {
		r.CAS, r.Bits, r.DB = 1<<63|uint64(i), 7, 15
	}
	switch r.Kind {
	case record.KindSet, record.KindState:
		r.Value = bytes.Repeat([]byte{byte('a' + group%26)}, (int(group%3000)*977+i*131)%3000)
	case record.KindFlushAll:
		for slot := range 1 + i%9 {
			r.Value = record.AppendMark(r.Value, uint64(group)<<14|uint64(slot*7))
		}
	}
	return r
}

// chunk returns records 0 to n-1 of a group.
func chunk(group Group, n int) record.Chunk {
	var b []byte
	for i := range n {
		r := sample(group, i)
		b = record.Append(b, &r)
	}
	return record.Chunk{Pieces: [][]byte{b[:len(b)/3], b[len(b)/3:]}, Records: n}
}

// recordsOf returns the number of test records in a group.
func recordsOf(group Group) int { return 1 + int(group)%5 }

// writeGroups writes groups, each in frames of its own.
func writeGroups(w *Writer, from, to Group) error {
	for group := from; group <= to; group++ {
		if err := w.Write(group, chunksOf(group)); err != nil {
			return err
		}
		if err := w.Flush(); err != nil {
			return err
		}
	}
	return nil
}

// chunksOf returns a test group. Some groups span several frames, and some are empty.
func chunksOf(group Group) []record.Chunk {
	switch {
	case group%11 == 0:
		return []record.Chunk{chunk(group, 12), blockOf(chunk(group, 11)), blockOf(chunk(group, 13)), chunk(group, 10), blockOf(chunk(group, 14))}
	case group%16 == 13:
		return nil
	}
	return []record.Chunk{chunk(group, recordsOf(group))}
}

// blockOf returns a copy of c that can be written in place.
func blockOf(c record.Chunk) record.Chunk {
	whole := slices.Concat(c.Pieces...)
	c.Block = dio.Aligned(int(padded(int64(len(whole)))))
	for i := range c.Block {
		c.Block[i] = 0xff // stale data from an earlier use
	}
	n := copy(c.Block[record.HeadRoom:], whole)
	c.Pieces = [][]byte{c.Block[record.HeadRoom:][:n]}
	return c
}

// lastOf returns the last nonempty group at or before the given group.
func lastOf(group Group) Group {
	for group > 0 && len(chunksOf(group)) == 0 {
		group--
	}
	return group
}

func start(t *testing.T, disk dio.FS, tail *Tail) *Writer {
	t.Helper()
	w, err := NewWriter(disk, ".", tail, small)
	must(t, err)
	t.Cleanup(w.keeper.close)
	return w
}

// small holds options that produce many segments and frames, and a deterministic order of calls.
var small = Options{SegmentBytes: segmentBytesMin, frameBytes: 8 << 10, ownBytes: 1, inline: true}

// readAll reads the log, and checks that it holds the complete groups that follow the group `after`, exactly as
// written.
func readAll(disk dio.FS, options ReadOptions) (tail *Tail, last Group, err error) {
	got := &written{last: options.After}
	options.chunk = []int64{4 << 10, 12 << 10, 0}[reads.Add(1)%3] // small windows, or one that holds everything
	tail, err = Read(disk, ".", options, got.visit)
	if err == nil {
		err = got.whole()
	}
	if err == nil && tail.Group != got.last {
		err = fmt.Errorf("the tail is at %d, the last group was %d", tail.Group, got.last)
	}
	return tail, got.last, err
}

var reads atomic.Int64

// written checks batches against what the tests wrote.
type written struct {
	last Group  // the last group visited
	rest []byte // expected remainder of a group that spans batches
}

func (w *written) visit(b *Batch) error {
	if b.First > w.last+1 && len(w.rest) == 0 || b.Group < w.last || b.First > b.Group {
		return fmt.Errorf("groups %d to %d follow %d", b.First, b.Group, w.last)
	}
	if b.Group > w.last {
		if err := w.whole(); err != nil {
			return err
		}
		for group := b.First; group <= b.Group; group++ {
			w.rest = append(w.rest, content(group)...)
		}
		w.last = b.Group
	}
	n := 0
	for rest := b.Records; len(rest) > 0; n++ {
		_, _, size := record.Peek(rest)
		rest = rest[size:]
	}
	if n != b.Count {
		return fmt.Errorf("got %d records, want %d", n, b.Count)
	}
	rest, ok := bytes.CutPrefix(w.rest, b.Records)
	if !ok {
		return fmt.Errorf("groups %d to %d have the wrong records", b.First, b.Group)
	}
	w.rest = rest
	return nil
}

// whole returns an error if the last group is incomplete.
func (w *written) whole() error {
	if len(w.rest) > 0 {
		return fmt.Errorf("group %d is incomplete", w.last)
	}
	return nil
}

// content returns the records of a group, and caches them.
func content(group Group) []byte {
	made, ok := contents.Load(group)
	if !ok {
		var b []byte
		for _, c := range chunksOf(group) {
			b = append(b, slices.Concat(c.Pieces...)...)
		}
		made, _ = contents.LoadOrStore(group, b)
	}
	return made.([]byte)
}

var contents sync.Map

func same(a, b record.Record) bool {
	keys := bytes.Equal(a.Key, b.Key) && bytes.Equal(a.Value, b.Value)
	a.Key, a.Value, b.Key, b.Value = nil, nil, nil, nil
	return keys && fmt.Sprint(a) == fmt.Sprint(b)
}

func TestLog(t *testing.T) {
	disk := diotest.New()
	tail, last, err := readAll(disk, ReadOptions{})
	if err != nil || last != 0 {
		t.Fatalf("an empty folder: %d, %v", last, err)
	}
	w := start(t, disk, tail)
	must(t, writeGroups(w, 1, 100))
	if w.Durable() >= 100 {
		t.Errorf("group %d is reported as durable", w.Durable())
	}
	must(t, w.Sync())
	if w.Durable() != 100 {
		t.Errorf("group %d is durable", w.Durable())
	}
	must(t, w.Close())
	if err := w.Write(101, []record.Chunk{chunk(101, 1)}); !errors.Is(err, ErrFailed) {
		t.Errorf("a closed log: %v", err)
	}
	for _, after := range []Group{0, 1, 50, 99, 100, 200} {
		tail, last, err = readAll(disk, ReadOptions{After: after})
		if err != nil || last != max(after, 100) || tail.Torn != nil {
			t.Errorf("after group %d: read up to group %d, %v, %v", after, last, tail.Torn, err)
		}
	}
	must(t, Repair(disk, ".", tail))
	tail, _, err = readAll(disk, ReadOptions{})
	must(t, err)
	w = start(t, disk, tail)
	must(t, writeGroups(w, 101, 110))
	must(t, w.Close())
	if _, last, err = readAll(disk, ReadOptions{}); err != nil || last != 110 {
		t.Errorf("read up to group %d, %v", last, err)
	}
}

// A group that is larger than a segment extends its segment, and spans several frames.
func TestLargeGroup(t *testing.T) {
	disk := diotest.New()
	w := start(t, disk, &Tail{})
	large := record.Record{Kind: record.KindSet, Stamp: 1, Key: []byte("large"), Value: bytes.Repeat([]byte("v"), frameMax/2)}
	one := record.Chunk{Pieces: [][]byte{record.Append(nil, &large)}, Records: 1}
	must(t, w.Write(1, []record.Chunk{one, one, one}))
	must(t, w.Write(2, []record.Chunk{one}))
	must(t, w.Close())
	var frames []string
	tail, err := Read(disk, ".", ReadOptions{}, func(b *Batch) error {
		frames = append(frames, fmt.Sprintf("%d:%d of %s", b.Group, b.Count, b.File))
		r, _, err := record.Parse(b.Records)
		if !same(r, large) {
			t.Error("wrong record")
		}
		return err
	})
	want := "1:1 of 0000000000000001.log, 1:1 of 0000000000000001.log, 1:1 of 0000000000000001.log, 2:1 of 0000000000000002.log"
	if got := strings.Join(frames, ", "); got != want || err != nil || tail.Group != 2 {
		t.Errorf("%s, %v", got, err)
	}
}

// Forget removes the whole segments that a snapshot covers.
func TestForget(t *testing.T) {
	disk := diotest.New()
	w := start(t, disk, &Tail{})
	must(t, writeGroups(w, 1, 200))
	before := len(w.earlier)
	must(t, w.Forget(100))
	if kept := len(w.earlier); kept == 0 || kept >= before {
		t.Errorf("%d of %d segments are kept", kept, before)
	}
	must(t, w.Close())
	if _, last, err := readAll(disk, ReadOptions{After: 100}); last != 200 || err != nil {
		t.Errorf("read up to group %d, %v", last, err)
	}
	if _, _, err := readAll(disk, ReadOptions{}); !errors.Is(err, ErrGap) {
		t.Errorf("without the snapshot: %v", err)
	}
	if err := w.Forget(1000); err != nil || len(w.earlier) != 0 {
		t.Errorf("%d segments are left, %v", len(w.earlier), err)
	}
}

// A failed write or sync ends the log, and Durable never reports a group that is not durable.
func TestFailures(t *testing.T) {
	broken := errors.New("broken")
	for name, arm := range map[string]func(*diotest.FS) error{
		"sync": func(disk *diotest.FS) error {
			disk.Before(func(e diotest.Event) error {
				if e.Call == "sync" {
					return broken
				}
				return nil
			})
			return broken
		},
		"write": func(disk *diotest.FS) error {
			disk.Before(func(e diotest.Event) error {
				if e.Call == "write" {
					return broken
				}
				return nil
			})
			return broken
		},
	} {
		t.Run(name, func(t *testing.T) {
			disk := diotest.New()
			w := start(t, disk, &Tail{})
			must(t, writeGroups(w, 1, 10))
			must(t, w.Sync())
			want := arm(disk)
			err := writeGroups(w, 11, 200) // beyond the segment
			if err == nil {
				err = w.Sync()
			}
			if !errors.Is(err, want) || !errors.Is(err, ErrFailed) {
				t.Errorf("%v", err)
			}
			disk.Before(nil)
			disk.SetSpace(0)
			if err := w.Write(500, []record.Chunk{chunk(500, 1)}); !errors.Is(err, want) {
				t.Errorf("later: %v", err)
			}
			if err := w.Sync(); !errors.Is(err, want) {
				t.Errorf("later: %v", err)
			}
			w.Close()
			_, last, err := readAll(disk.Crash(diotest.Tears(1)[0]), ReadOptions{})
			if err != nil || last < lastOf(w.Durable()) {
				t.Errorf("read up to group %d of %d, %v", last, w.Durable(), err)
			}
		})
	}
}

// After a restart, Forget removes only what the snapshot covers, wherever the snapshot begins. Reading from a removed
// group returns an error.
func TestForgetLater(t *testing.T) {
	disk := diotest.New()
	w := start(t, disk, &Tail{})
	must(t, writeGroups(w, 1, 200))
	must(t, w.Close())
	for forgotten := Group(1); forgotten <= 200; forgotten += 7 {
		after := disk.Crash(diotest.Tears(0)[2])
		tail, _, err := readAll(after, ReadOptions{})
		must(t, err)
		w := start(t, after, tail)
		must(t, w.Forget(forgotten))
		oldest := w.Stats().Oldest
		must(t, w.Close())
		if _, last, err := readAll(after, ReadOptions{After: forgotten}); err != nil || last != 200 {
			t.Fatalf("after Forget(%d): read up to group %d, %v", forgotten, last, err)
		}
		if _, last, err := readAll(after, ReadOptions{After: oldest - 1}); err != nil || last != 200 {
			t.Fatalf("starting at group %d: read up to group %d, %v", oldest, last, err)
		}
		if oldest < 2 {
			continue
		}
		if _, last, err := readAll(after, ReadOptions{After: oldest - 2}); !errors.Is(err, ErrGap) {
			t.Fatalf("starting before group %d: read up to group %d, %v", oldest, last, err)
		}
	}
}

// Whenever a call finds no disk space for a new segment or a large group, the call can be retried. A crash in the
// meantime loses nothing durable, and after the retry nothing is lost at all.
func TestFullDisk(t *testing.T) {
	full := 0
	for space := int64(0); space < 6*segmentBytesMin; space += 3 * dio.BlockSize {
		disk := diotest.New()
		w := start(t, disk, &Tail{})
		disk.SetSpace(segmentBytesMin + space)
		again := func(call func() error) {
			t.Helper()
			err := call()
			if errors.Is(err, ErrFull) && errors.Is(err, syscall.ENOSPC) {
				full++
				if err := call(); !errors.Is(err, ErrFull) {
					t.Fatalf("again: %v", err)
				}
				if _, last, err := readAll(disk.Crash(diotest.Tears(1)[0]), ReadOptions{}); err != nil || last < lastOf(w.Durable()) {
					t.Fatalf("after a crash on a full disk: read up to group %d of %d, %v", last, w.Durable(), err)
				}
				disk.SetSpace(0)
				err = call()
			}
			must(t, err)
		}
		for group := Group(1); group <= 60; group++ {
			again(func() error { return w.Write(group, chunksOf(group)) })
			if group%3 == 0 {
				again(w.Flush)
			}
			if group%5 == 0 {
				again(w.Sync)
			}
		}
		must(t, w.Close())
		if _, last, err := readAll(disk, ReadOptions{}); err != nil || last != lastOf(60) {
			t.Fatalf("%d bytes: read up to group %d, %v", space, last, err)
		}
	}
	if full < 10 {
		t.Errorf("the disk was full %d times", full)
	}
}

// A log loses nothing when there is no space for its next segment.
func TestForgetAfterFullDisk(t *testing.T) {
	disk := diotest.New()
	w := start(t, disk, &Tail{})
	must(t, writeGroups(w, 1, 10))
	disk.SetSpace(1)
	if err := writeGroups(w, 11, 200); !errors.Is(err, syscall.ENOSPC) {
		t.Fatal(err)
	}
	w.Forget(3)
	w.Close()
	disk.SetSpace(0)
	if _, last, err := readAll(disk, ReadOptions{}); err != nil || last < lastOf(w.Durable()) || last < 10 {
		t.Errorf("read up to group %d of %d, %v", last, w.Durable(), err)
	}
}

// Groups that are out of order and chunks that are too large are rejected, and the log continues. An empty group is
// durable as soon as the groups before it are.
func TestGroups(t *testing.T) {
	disk := diotest.New()
	w := start(t, disk, &Tail{})
	must(t, writeGroups(w, 1, 3))
	for _, group := range []Group{0, 2, 3} {
		if err := w.Write(group, []record.Chunk{chunk(group, 1)}); !errors.Is(err, ErrGroup) {
			t.Errorf("group %d: %v", group, err)
		}
	}
	large := record.Chunk{Pieces: [][]byte{make([]byte, frameMax), {1}}, Records: 2}
	if err := w.Write(4, []record.Chunk{large}); !errors.Is(err, ErrChunk) {
		t.Errorf("a chunk of two records: %v", err)
	}
	must(t, w.Write(4, nil))
	if w.Durable() != 0 {
		t.Errorf("%d is durable", w.Durable())
	}
	must(t, w.Sync())
	must(t, w.Write(5, nil))
	if w.Durable() != 5 {
		t.Errorf("%d is durable", w.Durable())
	}
	must(t, w.Close())
	if _, last, err := readAll(disk, ReadOptions{}); err != nil || last != 3 {
		t.Errorf("read up to group %d, %v", last, err)
	}
}

// Only files with a segment's name count as segments, and an interrupted log must be repaired.
func TestNamesAndRepair(t *testing.T) {
	disk := diotest.New()
	w := start(t, disk, &Tail{})
	must(t, writeGroups(w, 1, 3))
	for _, name := range []string{"panda.log", "1.log", "0000000000000001.log.old", "zzzzzzzzzzzzzzzz.log"} {
		f, err := disk.Open(name, dio.New)
		must(t, err)
		must(t, f.Close())
	}
	tail, last, err := readAll(disk, ReadOptions{})
	if err != nil || last != 3 {
		t.Fatalf("read up to group %d, %v", last, err)
	}
	if _, err := NewWriter(disk, ".", tail, Options{}); !errors.Is(err, ErrNotRepaired) {
		t.Errorf("%v", err)
	}
}

// TestLayout pins the bytes of the format, because files of this version must stay readable forever.
func TestLayout(t *testing.T) {
	disk := diotest.New()
	w := start(t, disk, &Tail{})
	w.segment.identity = 0x1122334455667788 // replaces the random identity
	w.segment.put(w.stage)
	must(t, second(w.file.WriteAt(w.stage[:dio.BlockSize], 0)))
	set := record.Record{Kind: record.KindSet, Stamp: 3<<14 | 5, ExpiryMS: 0x0102030405060708, CAS: 0x1112131415161718,
		Flags: 0x21222324, Bits: 0x31323334, DB: 0x41424344, Key: []byte("key"), Value: []byte("value")}
	gone := record.Record{Kind: record.KindDelete, Stamp: 4<<14 | 5, Key: []byte("key")}
	all := record.Record{Kind: record.KindFlushAll, Stamp: 5 << 14, Value: record.AppendMark(record.AppendMark(nil, 5<<14), 4<<14|5)}
	state := record.Record{Kind: record.KindState, Stamp: 6 << 14, Key: []byte("memcache"), Value: []byte("its own")}
	var b []byte
	for _, r := range []*record.Record{&set, &gone, &all, &state} {
		b = record.Append(b, r)
	}
	must(t, w.Write(9, []record.Chunk{{Pieces: [][]byte{b}, Records: 4}}))
	must(t, w.Close())
	got := hex.Dump(readFile(t, disk, "0000000000000001.log"))
	got = dropZeros(got)
	const golden = "testdata/layout.txt"
	if *rewrite {
		must(t, os.WriteFile(golden, []byte(got), 0o644))
	}
	want, err := os.ReadFile(golden)
	if err != nil || got != string(want) {
		t.Errorf("%v\n%s", err, got)
	}
}

// dropZeros removes the all-zero lines from a hex dump.
func dropZeros(dump string) string {
	var b strings.Builder
	for line := range strings.Lines(dump) {
		if !strings.Contains(line, strings.Repeat("00 ", 8)+" "+strings.Repeat("00 ", 8)) {
			b.WriteString(line)
		}
	}
	return b.String()
}

func readFile(t *testing.T, disk dio.FS, name string) []byte {
	t.Helper()
	f, err := disk.Open(name, 0)
	must(t, err)
	size, err := f.Size()
	must(t, err)
	b := make([]byte, size)
	if _, err := f.ReadAt(b, 0); err != nil && err != io.EOF {
		t.Fatal(err)
	}
	return b
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
