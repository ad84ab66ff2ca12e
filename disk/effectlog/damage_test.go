package effectlog

import (
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/internal/invariant"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/slab/effects/record"
)

// damaged returns a copy of the log with one bit flipped.
func damaged(t *testing.T, disk *diotest.FS, name string, offset int64, bit int) *diotest.FS {
	t.Helper()
	kept := diotest.Tears(0)[2]
	after := disk.Crash(kept)
	flip(t, after, name, offset, bit)
	return after
}

// flip inverts one bit of a file.
func flip(t *testing.T, disk *diotest.FS, name string, offset int64, bit int) {
	t.Helper()
	f, err := disk.Open(name, 0)
	must(t, err)
	b := make([]byte, 1)
	must(t, second(f.ReadAt(b, offset)))
	b[0] ^= 1 << bit
	must(t, second(f.WriteAt(b, offset)))
}

// maxSample exceeds the size of any test record, and of a frame's padding.
const maxSample = 4200

// Every flipped bit in a closed log is detected, and the error identifies the frame or record. Salvage loses only the
// damaged record. If a frame header or a record's length is damaged, it loses at most that frame.
func TestBitFlips(t *testing.T) {
	trials := 10_000
	if !testenv.Long() || invariant.On {
		trials = 500
	}
	disk := diotest.New()
	w := start(t, disk, &Tail{})
	for group := Group(1); group <= 90; group++ {
		must(t, w.Write(group, chunksOf(group)))
		if group%4 == 0 {
			must(t, w.Flush()) // gives frames with several groups, one group, and part of a group
		}
	}
	must(t, w.Close())
	infos, err := disk.List(".")
	must(t, err)
	frames := framesOf(t, disk)
	random := rand.New(rand.NewPCG(1, 2))
	for range trials {
		file := infos[random.IntN(len(infos))]
		offset, bit := random.Int64N(file.Size()), random.IntN(8)
		flip(t, disk, file.Name(), offset, bit)
		tail, last, err := readAll(disk, ReadOptions{})
		if err == nil && tail.Torn != nil && last == 90 {
			err = tail.Torn
		}
		var damage *DamageError
		if !errors.As(err, &damage) {
			t.Fatalf("%s, offset %d, bit %d: %v", file.Name(), offset, bit, err)
		}
		if damage.File != file.Name() || damage.Offset > offset || damage.Offset < offset-frameHead-maxSample {
			t.Fatalf("%s, offset %d, bit %d: found at %v", file.Name(), offset, bit, damage)
		}
		lost, reported := salvage(t, disk)
		most := 0
		for _, f := range frames {
			if f.File == file.Name() && f.Offset <= offset && offset < f.Offset+f.Bytes {
				most = f.Records
				if damage.Record >= 0 && offset-damage.Offset >= 8 {
					most = 1 // the record's length is intact
				}
				if offset-f.Offset >= frameHead && damage.Record < 0 {
					most = 0 // in the padding
				}
			}
		}
		if lost > most || damage.Record >= 0 && lost == 0 || reported > 1 {
			t.Fatalf("%s, offset %d, bit %d: lost %d records, want at most %d; damage reported %d times: %v", file.Name(), offset, bit, lost, most, reported, damage)
		}
		flip(t, disk, file.Name(), offset, bit) // restore the bit
	}
}

// TestBitFlipsInterrupted flips bits in a log that was not closed, but whose groups are all durable and recorded by
// Note. Each flip must either be detected, or lie in unused space and lose nothing.
func TestBitFlipsInterrupted(t *testing.T) {
	trials := 3_000
	if !testenv.Long() || invariant.On {
		trials = 500
	}
	disk := diotest.New()
	w := start(t, disk, &Tail{})
	for group := Group(1); group <= 90 || w.spare == nil; group++ {
		must(t, w.Write(group, chunksOf(min(group, 90)))) // includes a preallocated segment
		must(t, w.Sync())
	}
	must(t, w.Note())
	last := w.last
	infos, err := disk.List(".")
	must(t, err)
	want := salvaged(t, disk)
	random := rand.New(rand.NewPCG(3, 4))
	harmless := 0
	for range trials {
		file := infos[random.IntN(len(infos))]
		offset, bit := random.Int64N(file.Size()), random.IntN(8)
		flip(t, disk, file.Name(), offset, bit)
		var got []string
		tail, err := Read(disk, ".", ReadOptions{chunk: 8 << 10}, func(b *Batch) error {
			got = append(got, recordsIn(b.Records)...)
			return nil
		})
		var damage *DamageError
		switch {
		case err != nil && (!errors.As(err, &damage) || damage.File != file.Name() || damage.Offset > offset):
			t.Fatalf("%s, offset %d, bit %d: %v", file.Name(), offset, bit, err)
		case err == nil && (tail.Group != last || !slices.Equal(got, want)):
			t.Fatalf("%s, offset %d, bit %d: read up to group %d of %d, and %d of %d records", file.Name(), offset, bit, tail.Group, last, len(got), len(want))
		case err == nil:
			harmless++
		}
		flip(t, disk, file.Name(), offset, bit) // restore the bit
	}
	t.Logf("%d of %d were harmless", harmless, trials)
}

// salvaged returns all records that salvage finds.
func salvaged(t *testing.T, disk dio.FS) (records []string) {
	t.Helper()
	_, err := Read(disk, ".", ReadOptions{Salvage: func(d *DamageError) { t.Error(d) }}, func(b *Batch) error {
		records = append(records, recordsIn(b.Records)...)
		return nil
	})
	must(t, err)
	return records
}

// framesOf returns all frames of a log.
func framesOf(t *testing.T, disk dio.FS) (frames []Frame) {
	t.Helper()
	_, err := Inspect(disk, ".", "", &Inspector{
		Segment: func(*Segment) {},
		Frame:   func(f *Frame) { frames = append(frames, *f) },
		Damage:  func(d *DamageError) { t.Error(d) },
	})
	must(t, err)
	return frames
}

// salvage returns how many records of the 90 groups are lost, and how often damage was reported.
func salvage(t *testing.T, disk dio.FS) (lost, reported int) {
	t.Helper()
	var got []string
	all := all90()
	_, err := Read(disk, ".", ReadOptions{Salvage: func(*DamageError) { reported++ }, chunk: 8 << 10}, func(b *Batch) error {
		records := recordsIn(b.Records)
		if len(records) != b.Count {
			t.Errorf("got %d records, want %d", len(records), b.Count)
		}
		got = append(got, records...)
		return nil
	})
	must(t, err)
	lost = len(all) - len(got)
	if reported == 0 && lost > 0 {
		t.Error("no damage was reported")
	}
	for _, record := range got { // the surviving records must be in the order in which they were written
		i := slices.Index(all, record)
		if i < 0 {
			t.Fatal("found a record that was never written, or is out of order")
		}
		all = all[i+1:]
	}
	return lost, reported
}

// all90 returns every record of the 90 groups.
var all90 = sync.OnceValue(func() (all []string) {
	for group := Group(1); group <= 90; group++ {
		all = append(all, recordsIn(content(group))...)
	}
	return all
})

// recordsIn splits b into records.
func recordsIn(b []byte) (records []string) {
	for len(b) > 0 {
		_, _, n := record.Peek(b)
		records = append(records, string(b[:n]))
		b = b[n:]
	}
	return records
}

// In a log that was not closed, corruption after the durable groups is a torn end. Corruption within them is damage.
func TestTornOrDamaged(t *testing.T) {
	disk := diotest.New()
	w := start(t, disk, &Tail{})
	var offsets []int64
	for group := Group(1); group <= 10; group++ {
		offsets = append(offsets, w.offset)
		must(t, writeGroups(w, group, group))
		if group == 6 {
			must(t, w.Sync())
		}
	}
	for group := Group(1); group <= 10; group++ {
		_, last, err := readAll(damaged(t, disk, "0000000000000001.log", offsets[group-1]+70, 3), ReadOptions{})
		var damage *DamageError
		switch {
		case group <= 6 && !errors.As(err, &damage):
			t.Errorf("damage in the durable group %d: read up to group %d, %v", group, last, err)
		case group <= 6 && damage.Offset != offsets[group-1]+frameHead:
			t.Errorf("damage at %d is found at %v", offsets[group-1]+70, err)
		case group > 6 && (err != nil || last != group-1):
			t.Errorf("torn group %d: read up to group %d, %v", group, last, err)
		}
	}
}

func TestMissingParts(t *testing.T) {
	disk := diotest.New()
	w := start(t, disk, &Tail{})
	must(t, writeGroups(w, 1, 90))
	must(t, w.Close())
	kept := diotest.Tears(0)[2]
	for name, harm := range map[string]func(*diotest.FS) error{
		"no first segment":  func(d *diotest.FS) error { return d.Remove("0000000000000001.log") },
		"no second segment": func(d *diotest.FS) error { return d.Remove("0000000000000002.log") },
		"swapped segments": func(d *diotest.FS) error {
			return errors.Join(d.Rename("0000000000000001.log", "x"),
				d.Rename("0000000000000002.log", "0000000000000001.log"), d.Rename("x", "0000000000000002.log"))
		},
		"a short segment": func(d *diotest.FS) error { return truncate(d, "0000000000000001.log", 5*dio.BlockSize) },
		"no end": func(d *diotest.FS) error {
			return truncate(d, "0000000000000001.log", int64(len(readFile(t, d, "0000000000000001.log")))-dio.BlockSize)
		},
	} {
		t.Run(name, func(t *testing.T) {
			after := disk.Crash(kept)
			must(t, harm(after))
			var damage *DamageError
			if _, last, err := readAll(after, ReadOptions{}); !errors.As(err, &damage) {
				t.Errorf("read up to group %d, %v", last, err)
			}
		})
	}
	after := disk.Crash(kept)
	f, err := after.Open("0000000000000002.log", 0)
	must(t, err)
	head := readFile(t, after, "0000000000000002.log")[:dio.BlockSize]
	head[12]++ // the version
	reseal(head)
	must(t, second(f.WriteAt(head, 0)))
	for _, options := range []ReadOptions{{}, {Salvage: func(*DamageError) {}}} {
		if _, _, err := readAll(after, options); !errors.Is(err, ErrVersion) {
			t.Errorf("a segment of a later version: %v", err)
		}
	}
}

func truncate(disk *diotest.FS, name string, size int64) error {
	f, err := disk.Open(name, 0)
	if err != nil {
		return err
	}
	return f.Truncate(size)
}

// Corruption of a durable group counts as damage if a Note follows the group, even if the group is skipped because a
// snapshot covers it.
func TestDamageBeforeANote(t *testing.T) {
	disk := diotest.New()
	w := start(t, disk, &Tail{})
	var offsets []int64
	for group := Group(1); group <= 10; group++ {
		offsets = append(offsets, w.offset)
		must(t, writeGroups(w, group, group))
		must(t, w.Sync())
	}
	_, last, err := readAll(damaged(t, disk, "0000000000000001.log", offsets[4]+70, 3), ReadOptions{After: 9})
	var damage *DamageError
	if !errors.As(err, &damage) {
		t.Errorf("after damage in a skipped group: read up to group %d, %v", last, err)
	}
	must(t, w.Note())
	must(t, w.Note())
	if _, last, err = readAll(damaged(t, disk, "0000000000000001.log", offsets[9]+70, 3), ReadOptions{}); !errors.As(err, &damage) {
		t.Errorf("after damage in the last group: read up to group %d, %v", last, err)
	}
	must(t, writeGroups(w, 11, 12))
	must(t, w.Close())
	if tail, last, err := readAll(disk, ReadOptions{}); err != nil || last != 12 || tail.Torn != nil {
		t.Errorf("read up to group %d, %v, %v", last, tail, err)
	}
}

// A damaged header does not change a segment's position in the log.
func TestDamagedHead(t *testing.T) {
	disk := diotest.New()
	w := start(t, disk, &Tail{})
	must(t, writeGroups(w, 1, 90))
	must(t, w.Forget(30))
	must(t, w.Close())
	infos, err := disk.List(".")
	must(t, err)
	after := damaged(t, disk, infos[0].Name(), 20, 1)
	tail, err := Read(after, ".", ReadOptions{After: 30, Salvage: func(*DamageError) {}}, wholeRecords)
	must(t, err)
	if tail.Group != 90 {
		t.Errorf("read up to group %d", tail.Group)
	}
	must(t, Repair(after, ".", tail))
	w = start(t, after, tail)
	must(t, w.Forget(91))
	must(t, writeGroups(w, 91, 95))
	must(t, w.Close())
	if _, last, err := readAll(after, ReadOptions{After: 90}); err != nil || last != 95 {
		t.Errorf("read up to group %d, %v", last, err)
	}
}
