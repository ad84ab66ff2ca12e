package effectlog

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/internal/invariant"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/slab/effects/record"
)

const crashGroups = 40 // enough to rotate segments

// promised holds the guarantees that the Writer gave to a session.
type promised struct {
	durable   Group
	forgotten Group // replaced by a snapshot
}

// session writes groups, syncs periodically, calls Forget, and closes the log.
func session(disk *diotest.FS, tail *Tail, every int, options Options) (p promised, err error) {
	p.durable = tail.Group
	w, err := NewWriter(disk, ".", tail, options)
	if err != nil {
		return p, err
	}
	for group := tail.Group + 1; err == nil && group <= tail.Group+crashGroups; group++ {
		err = w.Write(group, chunksOf(group))
		if err == nil && int(group)%every == 0 {
			err = w.Sync()
		}
		if err == nil && int(group)%every == 3 {
			err = w.Flush()
		}
		p.durable = w.Durable()
		if err == nil && int(group)%every == 0 && group%3 > 0 {
			err = w.Note()
		}
		if err == nil && group%8 == 0 {
			p.forgotten = p.durable / 2
			err = w.Forget(p.forgotten)
		}
	}
	if closeErr := w.Close(); err == nil {
		err = closeErr
	}
	if err == nil {
		p.durable = w.Durable()
	}
	return p, err
}

// TestCrash crashes the machine at each I/O call of the writer, with every kind of torn write. All durable groups must
// survive intact, the log must accept further writes, and a second crash during the repair must change nothing.
func TestCrash(t *testing.T) {
	stride := 1
	if !testenv.Long() || invariant.On {
		stride = 17 // the full run takes 100 s with the race detector, and has only one goroutine
	}
	overwrite, beside, large := small, small, small
	large.SegmentBytes *= 24 // larger than the disk
	overwrite.Overwrite = true
	beside.inline = false // the order of calls is not deterministic
	for name, kind := range map[string]struct {
		every, stride int
		options       Options
		space         int64 // disk size; 0 for unlimited
	}{
		"always": {1, 1, small, 0}, "occasional syncs": {7, 2, small, 0},
		"overwriting": {2, 5, overwrite, 0}, "background goroutine": {1, 7, beside, 0},
		"a small disk": {1, 5, large, 16 * segmentBytesMin},
	} {
		t.Run(name, func(t *testing.T) { crashes(t, kind.every, kind.stride*stride, kind.options, kind.space) })
	}
}

func crashes(t *testing.T, every, stride int, options Options, space int64) {
	whole := diotest.New()
	whole.SetSpace(space)
	if _, err := session(whole, &Tail{}, every, options); err != nil {
		t.Fatal(err)
	}
	calls := whole.Calls()
	for n := 1; n <= calls; n += stride {
		disk := diotest.New()
		disk.SetSpace(space)
		disk.StopAt(n)
		p, err := session(disk, &Tail{}, every, options)
		if !errors.Is(err, diotest.ErrStopped) && (options.inline || err != nil) {
			t.Fatalf("stopped at %d of %d: %v", n, calls, err)
		}
		for _, tear := range diotest.Tears(uint64(n)) {
			if err := recovers(disk, tear, p, n%5 == 0); err != nil {
				t.Fatalf("synced every %d, stopped at call %d, %s: %v", every, n, tear.Name, err)
			}
		}
	}
}

// recovers crashes the disk, and then repairs and extends the log.
func recovers(disk *diotest.FS, tear diotest.Tear, p promised, twice bool) error {
	after := disk.Crash(tear)
	after.SetSpace(0)
	tail, last, err := readAll(after, ReadOptions{After: p.forgotten})
	if err != nil {
		return err
	}
	if last < lastOf(p.durable) {
		return fmt.Errorf("read up to group %d, although %d was durable", last, p.durable)
	}
	if twice {
		if err := recoversTwice(after, tear, tail, p.forgotten); err != nil {
			return err
		}
	}
	return prolongs(after, tail, p.forgotten)
}

// recoversTwice crashes again at each call of Repair and of the first writes after it.
func recoversTwice(disk *diotest.FS, tear diotest.Tear, tail *Tail, forgotten Group) error {
	none := diotest.Tears(0)[2] // this tear keeps everything, so Crash makes a copy
	for n := 1; ; n++ {
		again := disk.Crash(none)
		again.StopAt(n)
		itsTail := *tail
		itsTail.segments, itsTail.blank = slices.Clone(tail.segments), slices.Clone(tail.blank)
		err := Repair(again, ".", &itsTail)
		if err == nil {
			var w *Writer
			if w, err = NewWriter(again, ".", &itsTail, small); err == nil {
				err = writeGroups(w, itsTail.Group+1, itsTail.Group+2)
			}
		}
		if err == nil {
			return nil
		}
		if !errors.Is(err, diotest.ErrStopped) {
			return err
		}
		crashed := again.Crash(tear)
		found, last, err := readAll(crashed, ReadOptions{After: forgotten})
		if err != nil || last < tail.Group {
			return fmt.Errorf("after a second crash at call %d: read up to group %d of %d, %w", n, last, tail.Group, err)
		}
		if err := prolongs(crashed, found, forgotten); err != nil {
			return fmt.Errorf("after a second crash at call %d: %w", n, err)
		}
	}
}

// prolongs repairs the log, appends to it, and reads it back.
func prolongs(disk *diotest.FS, tail *Tail, forgotten Group) error {
	for range 2 { // the second Repair has nothing to do
		if err := Repair(disk, ".", tail); err != nil {
			return err
		}
	}
	w, err := NewWriter(disk, ".", tail, small)
	if err != nil {
		return err
	}
	if err := writeGroups(w, tail.Group+1, tail.Group+3); err != nil {
		return err
	}
	if err := Repair(disk, ".", tail); err != nil { // a late Repair must have no effect
		return err
	}
	if err := w.Close(); err != nil {
		return err
	}
	end, last, err := readAll(disk, ReadOptions{After: forgotten})
	if err == nil && (last != lastOf(tail.Group+3) || end.Torn != nil) {
		err = fmt.Errorf("extended to group %d, read up to %d, torn: %v", tail.Group+3, last, end.Torn)
	}
	return err
}

// The process is killed at each call of the writer, and its successor at each call of Repair. The power then fails at each
// call of a third process. What a process has repaired must stay.
func TestKillsBeforePowerFailure(t *testing.T) {
	whole := diotest.New()
	_, err := session(whole, &Tail{}, 7, small)
	must(t, err)
	for n := whole.Calls() / 10; n <= whole.Calls(); n += testenv.Scale(whole.Calls()/3, 3) {
		disk := diotest.New()
		disk.StopAt(n)
		p, _ := session(disk, &Tail{}, 7, small)
		repairUntil := func(disk *diotest.FS, call int) (_ *diotest.FS, repaired Group, isDone bool) {
			disk = disk.Kill()
			tail, last, err := readAll(disk, ReadOptions{After: p.forgotten})
			must(t, err)
			if disk.StopAt(call); Repair(disk, ".", tail) != nil {
				return disk, 0, false
			}
			return disk, last, true
		}
		for second, isLast := 1, false; !isLast; second++ {
			var killed *diotest.FS
			killed, _, isLast = repairUntil(disk, second)
			for third, isDone := 1, false; !isDone; third++ {
				again, repaired, ok := repairUntil(killed, third)
				for _, tear := range diotest.Tears(uint64(n))[:testenv.Scale(2, 16)] {
					if _, last, err := readAll(again.Crash(tear), ReadOptions{After: p.forgotten}); err != nil || last < max(repaired, lastOf(p.durable)) {
						t.Fatalf("calls %d, %d and %d, %s: read up to group %d, %v", n, second, third, tear.Name, last, err)
					}
				}
				isDone = ok
			}
		}
	}
}

// The process dies after writing a segment's end frame but before syncing it. The next process must sync that frame
// before it continues.
func TestEndedAndNotDurable(t *testing.T) {
	disk := diotest.New()
	w := start(t, disk, &Tail{})
	last := Group(0)
	for !w.ended {
		last++
		must(t, w.Write(last, []record.Chunk{chunk(last, 2)}))
		must(t, w.Flush())
	}
	tail, err := Read(disk, ".", ReadOptions{}, wholeRecords)
	must(t, err)
	if tail.Group != last || !tail.ended {
		t.Fatalf("read up to group %d of %d, ended: %v", tail.Group, last, tail.ended)
	}
	must(t, Repair(disk, ".", tail))
	next := start(t, disk, tail)
	must(t, next.Write(last+1, []record.Chunk{chunk(last+1, 2)}))
	must(t, next.Sync())
	for _, tear := range diotest.Tears(1) {
		found, err := Read(disk.Crash(tear), ".", ReadOptions{}, wholeRecords)
		if err != nil || found.Group != last+1 {
			t.Errorf("%s: %+v, %v", tear.Name, found, err)
		}
	}
}

// The process dies after all segments except a preallocated one have been deleted. There is nothing to repair, and the
// log reuses that segment's number.
func TestOnlyPreallocatedSegmentRemains(t *testing.T) {
	disk := diotest.New()
	w := start(t, disk, &Tail{})
	last := Group(0)
	for !w.ended || w.segment.serial < 3 {
		last++
		must(t, w.Write(last, []record.Chunk{chunk(last, 2)}))
		must(t, w.Sync())
	}
	begun := w.Stats().Begun
	must(t, w.begin(last+1)) // begin a segment for the next group, without writing the group
	must(t, w.Forget(last))
	for range 2 {
		tail, err := Read(disk, ".", ReadOptions{After: last}, wholeRecords)
		must(t, err)
		if !tail.Empty() || tail.Ends(".", begun) != nil || tail.Ends(".", begun+1) == nil {
			t.Errorf("%+v, begun %d", tail, begun)
		}
		must(t, Repair(disk, ".", tail))
		w = start(t, disk, tail)
		if w.segment.serial != begun+1 || w.Stats().Begun != begun {
			t.Errorf("continued in segment %d, begun %d", w.segment.serial, w.Stats().Begun)
		}
	}
}
