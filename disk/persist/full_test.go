package persist

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/internal/invariant"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/slab"
)

// notes collects the messages for the operator.
type notes struct {
	mu   sync.Mutex
	list []Note
}

func (n *notes) add(note Note) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.list = append(n.list, note)
}

// take returns the notes since the previous call.
func (n *notes) take() []Note {
	n.mu.Lock()
	defer n.mu.Unlock()
	list := n.list
	n.list = nil
	return list
}

// used returns the total size of the files on a disk.
func used(t *testing.T, disk *diotest.FS) (sum int64) {
	t.Helper()
	infos, err := disk.List(".")
	if err != nil {
		t.Fatal(err)
	}
	for _, info := range infos {
		sum += info.Size()
	}
	return sum
}

// On a full disk, writes wait and reads continue. Acknowledged writes survive a crash during the wait, and the others
// complete later.
func TestFullDisk(t *testing.T) {
	for _, fsync := range []Fsync{FsyncAlways, FsyncEverySecond, FsyncNo} {
		t.Run(fmt.Sprint(fsync), func(t *testing.T) { synctest.Test(t, func(t *testing.T) { testFullDisk(t, fsync) }) })
	}
}

func testFullDisk(t *testing.T, fsync Fsync) {
	disk := diotest.New()
	reported := &notes{}
	c := testConfig(disk, ModeLog, fsync)
	c.Note = reported.add
	r := open(t, c)
	disk.SetSpace(used(t, disk) + 1000)
	acked := r.contents()
	value := []byte(strings.Repeat("v", 1000))
	wait, full := uint64(0), false
	for i := 0; !full && i < 1000; i++ {
		r.set(i&1, fmt.Sprintf("key-%d", i), value, slab.Spec{})
		waits := r.k.Loop(i & 1).EndTurn()
		pass(25 * time.Millisecond)
		if r.k.Released().Load() >= waits && !r.k.full.held.Load() {
			acked = r.contents()
		}
		wait, full = r.k.Loop(0).Full()
	}
	if !full || !r.k.Stats().DiskFull || len(acked) < 5 {
		t.Fatalf("full: %v, %d keys, %+v", full, len(acked), r.k.Stats())
	}
	pass(3 * time.Minute)
	if s := r.k.Stats(); !s.DiskFull || s.DisksFull != 1 || r.k.Err() != nil {
		t.Errorf("later: %+v, %v", s, r.k.Err())
	}
	if released := r.k.Released().Load(); released >= wait {
		t.Errorf("group %d is released, but requests wait for group %d", released, wait)
	}
	if err := r.k.Snapshot(); !errors.Is(err, ErrFull) {
		t.Errorf("a snapshot: %v", err)
	}
	checkNotes(t, reported.take(), "writes wait", "has been full for 1m", "has been full for 2m")
	crashed := c
	crashed.Disk = disk.Crash(diotest.Tears(1)[0])
	crashed.Disk.(*diotest.FS).SetSpace(0)
	after := open(t, crashed)
	for key, want := range acked {
		if got := after.contents()[key]; got != want {
			t.Errorf("after a crash %q is %q, want %q", key, got, want)
		}
	}
	after.close()

	reported.take()
	disk.SetSpace(0)
	pass(retryEvery + 2*writeEvery)
	if _, full := r.k.Loop(0).Full(); full || r.k.Released().Load() < wait || r.k.Stats().DiskFull {
		t.Errorf("with room again: full %v, released %d of %d", full, r.k.Released().Load(), wait)
	}
	checkNotes(t, reported.take(), "the disk has free space again after 3m")
	want := r.contents()
	r.close()
	again := open(t, c)
	sameContents(t, again.contents(), want)
	again.close()
}

// pass advances virtual time, and lets all goroutines do the work that is due.
func pass(d time.Duration) {
	<-time.After(d) // virtual
	synctest.Wait()
}

// checkNotes checks that each note contains the expected text.
func checkNotes(t *testing.T, got []Note, want ...string) {
	t.Helper()
	for _, text := range want {
		if !slices.ContainsFunc(got, func(n Note) bool { return strings.Contains(n.Text, text) }) {
			t.Errorf("no note says %q: %v", text, got)
		}
	}
}

// Close fails on a full disk, but loses nothing that was durable.
func TestCloseOnFullDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := diotest.New()
		c := testConfig(disk, ModeLog, FsyncAlways)
		r := open(t, c)
		disk.SetSpace(used(t, disk) + 1000)
		var acked map[string]string
		for i := 0; !r.k.full.held.Load(); i++ {
			acked = r.contents()
			r.set(0, fmt.Sprint(i), make([]byte, 5000), slab.Spec{})
			r.k.Loop(0).EndTurn()
			pass(25 * time.Millisecond)
		}
		if err := r.k.Close(); !errors.Is(err, ErrFull) {
			t.Errorf("closed with %v", err)
		}
		if err := r.store.Close(); err != nil {
			t.Error(err)
		}
		disk.SetSpace(0)
		again := open(t, c)
		defer again.close()
		got := again.contents()
		maps.DeleteFunc(got, func(key, state string) bool { return acked[key] == "" })
		sameContents(t, got, acked)
	})
}

// Low disk space is reported once, and so is the return to enough space.
func TestSpaceWarning(t *testing.T) {
	for _, mode := range []Mode{ModeLog, ModeSnapshot} {
		synctest.Test(t, func(t *testing.T) {
			disk := diotest.New()
			reported := &notes{}
			c := testConfig(disk, mode, FsyncEverySecond)
			c.Note = reported.add
			r := open(t, c)
			defer r.close()
			const size = 10 << 20
			check := func(free int64, low bool, text string) {
				t.Helper()
				disk.SetSpace(size)
				ballast, err := disk.Open("ballast", dio.Create)
				if err == nil {
					err = ballast.Truncate(0)
				}
				if err == nil {
					err = ballast.Truncate(size - used(t, disk) - free)
				}
				if err != nil {
					t.Fatal(err)
				}
				pass(3 * spaceEvery)
				s := r.k.Stats()
				if s.DiskFree != free || s.DiskTotal != size || s.DiskLow != low {
					t.Errorf("%d free: %+v", free, s)
				}
				got := reported.take()
				if text == "" && len(got) > 0 || text != "" && (len(got) != 1 || !strings.Contains(got[0].Text, text) || errors.Is(got[0].Err, ErrSpace) != low) {
					t.Errorf("%d free: got notes %v, want %q", free, got, text)
				}
			}
			check(size/2, false, "")
			check(size/10+1, false, "")
			check(size/10-1, true, "0 MB of 10 MB are free, less than the recommended 1 MB")
			check(size/20, true, "")
			check(size/10+1, true, "") // within the margin
			check(size/2, false, "MB free again")
		})
	}
}

// The desired free space covers two snapshots and several segments, whatever the disk's size.
func TestSpaceWanted(t *testing.T) {
	r := open(t, testConfig(diotest.New(), ModeLog, FsyncNo))
	defer r.close()
	r.fill(1, 300)
	if err := r.k.Snapshot(); err != nil {
		t.Fatal(err)
	}
	s := r.k.Stats().Snapshot
	if want := r.k.spaceWanted(0); s.Bytes == 0 || want != 2*s.Bytes+spaceSegments*64<<10 {
		t.Errorf("spaceWanted = %d, with snapshots of %d bytes", want, s.Bytes)
	}
}

// Once there is space, Close writes the waiting group and the changes after it. They are also written before a snapshot
// is published.
func TestCloseOfAFullDisk(t *testing.T) {
	for _, snapshot := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			disk := diotest.New()
			c := testConfig(disk, ModeLog, FsyncEverySecond)
			r := open(t, c)
			disk.SetSpace(used(t, disk) + 1000)
			value := []byte(strings.Repeat("v", 1000))
			for i := 0; !r.k.full.held.Load(); i++ {
				r.set(0, fmt.Sprintf("key-%d", i), value, slab.Spec{})
				pass(25 * time.Millisecond)
			}
			r.set(1, "behind", value, slab.Spec{}) // this request was already running
			want := r.contents()
			disk.SetSpace(1 << 30)
			if snapshot {
				err := r.k.onWriter(func() error {
					open := uint64(r.k.stream.Open())
					if err := r.k.writeAll(); err != nil || r.k.released.Load() < open {
						t.Errorf("%v, released %d of %d", err, r.k.released.Load(), open)
					}
					return nil
				})
				if err != nil {
					t.Error(err)
				}
			}
			r.close()
			r = open(t, c)
			if got := r.contents(); len(got) != len(want) || got["behind"] == "" {
				t.Errorf("%d keys, want %d", len(got), len(want))
			}
			r.close()
		})
	}
}

// If the log fails while a snapshot is syncing it, the keyspace fails, even if nothing more is written.
func TestLogFailsInSnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := diotest.New()
		r := open(t, testConfig(disk, ModeLog, FsyncNo))
		r.fail = true
		disk.Before(func(e diotest.Event) error {
			if strings.HasSuffix(e.Name, ".log") {
				return errors.New("broken")
			}
			return nil
		})
		r.set(0, "key", []byte("x"), slab.Spec{})
		if err := r.k.Snapshot(); err == nil {
			t.Error("a snapshot was published")
		}
		pass(time.Second)
		if r.k.Err() == nil {
			t.Error("the failure was not reported")
		}
		r.close()
	})
}

// If a store is full and may not evict, its content still fits after recovery, even after many items were added and
// removed.
func TestFullStoreIsRecovered(t *testing.T) {
	testenv.Slow(t)
	if invariant.On {
		t.Skip("SKIP: in a race build the store cannot grow beyond its initial limit, but recovery needs it to when eviction is off")
	}
	for _, snapshot := range []bool{false, true} {
		disk := diotest.New()
		c := testConfig(disk, ModeLog, FsyncNo)
		r := open(t, c)
		next, oldest := 0, 0
		for range 10 {
			for r.tryset(next&1, fmt.Sprintf("key-%d", next), make([]byte, 5000)) {
				next++
			}
			if snapshot {
				if _, err := r.k.StartSnapshot(); err != nil && !errors.Is(err, ErrBusy) {
					t.Fatal(err)
				}
			}
			for oldest < next-next/10 {
				r.hold(0)
				r.remove(0, fmt.Sprintf("key-%d", oldest))
				oldest++
			}
		}
		want := r.contents()
		r.close()
		again := open(t, c)
		sameContents(t, again.contents(), want)
		again.close()
	}
}

// tryset is like set, and reports whether there was enough memory.
func (r *rig) tryset(loop int, key string, value []byte) bool {
	r.hold(loop)
	h := r.store.Handle(loop)
	k := h.Key(0, []byte(key))
	it, err := h.Reserve(&k, slab.Spec{ValueLen: len(value)})
	if err != nil {
		return false
	}
	it.WriteAt(value, 0)
	l := h.Lock(&k)
	cas := l.Put(it, testNowMS)
	l.Unlock()
	return cas != 0
}
