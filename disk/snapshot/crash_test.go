package snapshot

import (
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/internal/invariant"
	"github.com/pandabeardb/panda/internal/testenv"
)

const crashFrames = 8 // frames per snapshot in these tests

// session publishes the snapshots with numbers in the range [from, to], and returns the last one published.
func session(disk dio.FS, from, to int) (published int, err error) {
	published = from - 1
	for seed := from; seed <= to && err == nil; seed++ {
		if err = write(disk, seed, crashFrames, Options{}); err == nil {
			published = seed
		}
	}
	return published, err
}

// TestCrash crashes the machine at each I/O call of the writer, with every kind of torn write. The newest snapshot must
// be the last one published or the one being published. All published files must be valid, and the next snapshot must
// succeed.
func TestCrash(t *testing.T) {
	stride := 1
	if !testenv.Long() || invariant.On {
		stride = 7
	}
	whole := diotest.New()
	if _, err := session(whole, 1, 4); err != nil {
		t.Fatal(err)
	}
	t.Logf("%d calls", whole.Calls())
	for n := 1; n <= whole.Calls(); n += stride {
		disk := diotest.New()
		disk.StopAt(n)
		published, err := session(disk, 1, 4)
		if !errors.Is(err, diotest.ErrStopped) {
			t.Fatalf("stopped at %d: %v", n, err)
		}
		for _, tear := range diotest.Tears(uint64(n)) {
			if err := recovers(disk.Crash(tear), published, published+1); err != nil {
				t.Fatalf("stopped at call %d, %s: %v", n, tear.Name, err)
			}
		}
	}
}

// recovers checks that the newest snapshot has the number `low` or `high`, and then writes another.
func recovers(disk dio.FS, low, high int) error {
	name, h, found, err := Newest(disk, ".")
	if err != nil {
		return err
	}
	last := int(h.Begin) / 100
	if last < low || last > high || found != (last > 0) {
		return fmt.Errorf("%s is the newest, and number %d was published", name, low)
	}
	if err := sameNames(disk, last); err != nil {
		return err
	}
	if _, err := session(disk, last+1, last+1); err != nil {
		return err
	}
	if err := sameNames(disk, last+1); err != nil {
		return err
	}
	infos, err := disk.List(".")
	if err == nil && len(infos) != min(2, last+1) {
		err = fmt.Errorf("found %d files", len(infos))
	}
	return err
}

// sameNames checks that all published snapshots up to `last` are valid.
func sameNames(disk dio.FS, last int) error {
	serials, err := published(disk, ".")
	if err != nil {
		return err
	}
	for i, serial := range serials {
		seed := last - (len(serials) - 1 - i)
		if err := sameAs(disk, fileName(serial), seed, crashFrames, ReadOptions{}); err != nil {
			return fmt.Errorf("%s: %w", fileName(serial), err)
		}
	}
	return nil
}

// TestEachCallFails makes each disk call fail in turn. Earlier snapshots must stay intact, the space must be freed, and
// a crash afterwards must not change the outcome.
func TestEachCallFails(t *testing.T) {
	whole := diotest.New()
	must(t, second(session(whole, 1, 2)))
	before := whole.Calls()
	must(t, second(session(whole, 3, 3)))
	calls := whole.Calls() - before
	first := 1
	if !testenv.Long() || invariant.On {
		first = calls - 5 // the calls that sync and publish the snapshot
	}
	for n := first; n <= calls; n++ {
		disk := diotest.New()
		must(t, second(session(disk, 1, 2)))
		count := 0
		call := ""
		disk.Before(func(e diotest.Event) error {
			if count++; count == n {
				call = e.Call + " " + e.Name
				return syscall.EIO
			}
			return nil
		})
		err := write(disk, 3, crashFrames, Options{})
		disk.Before(nil)
		last := 2
		if err == nil || errors.Is(err, ErrNotRemoved) {
			last = 3 // a failure to close a file or to read the previous snapshot's header is harmless
		}
		if err != nil && !errors.Is(err, syscall.EIO) {
			t.Errorf("%s fails: %v", call, err)
		}
		if name, _ := newest(t, disk); name != fileName(uint64(last)) {
			t.Errorf("%s fails: %v, and the newest is %s", call, err, name)
		}
		if err := errors.Join(sameNames(disk, last), noLeftovers(disk)); err != nil {
			t.Errorf("%s fails: %v", call, err)
		}
		for _, tear := range diotest.Tears(uint64(n)) {
			// The folder's sync may have taken effect although it reported a failure.
			if err := recovers(disk.Crash(tear), last, 3); err != nil {
				t.Errorf("%s fails, %s: %v", call, tear.Name, err)
			}
		}
	}
	t.Logf("%d calls", calls)
}

func noLeftovers(disk dio.FS) error {
	infos, err := disk.List(".")
	for _, info := range infos {
		if strings.HasSuffix(info.Name(), suffixTemp) {
			err = fmt.Errorf("%s is left", info.Name())
		}
	}
	return err
}

// If the disk fills up at any point, the snapshot fails and its space is freed.
func TestFullDisk(t *testing.T) {
	disk := diotest.New()
	must(t, second(session(disk, 1, 2)))
	need := readSize(t, disk, fileName(2))
	must(t, disk.Remove(fileName(2)))
	used := readSize(t, disk, fileName(1))
	for more := int64(0); more < need-1; more += 2 * dio.BlockSize {
		disk.SetSpace(used + more + 1)
		if err := write(disk, 2, crashFrames, Options{}); !errors.Is(err, syscall.ENOSPC) {
			t.Fatalf("with %d bytes: %v", more, err)
		}
		if free, _, err := disk.Space(); free != more+1 || err != nil {
			t.Fatalf("%d of %d bytes are free", free, more+1)
		}
		must(t, sameNames(disk, 1))
	}
	disk.SetSpace(used + need)
	must(t, write(disk, 2, crashFrames, Options{}))
	must(t, sameNames(disk, 2))
}

// The space is freed as soon as the write fails, without waiting for the next call.
func TestFullDiskAtOnce(t *testing.T) {
	disk := diotest.New()
	removed := make(chan string, 1)
	disk.Before(func(e diotest.Event) error {
		if e.Call == "remove" {
			removed <- e.Name
		}
		return nil
	})
	w, err := Create(disk, ".", Options{})
	must(t, err)
	disk.SetSpace(dio.BlockSize)
	must(t, w.Append(records(1, 0, 10), 10))
	w.endFrame()
	w.handOver()
	if name := <-removed; name != tempName(1) {
		t.Errorf("%s was removed", name)
	}
	for err = nil; err == nil; { // until the background goroutine's error arrives
		err = w.Append(records(1, 0, 10), 10)
	}
	wantIs(t, err, ErrFailed)
	wantIs(t, err, syscall.ENOSPC)
	wantIs(t, w.Finish(1, sequences(1)), ErrFailed)
	wantIs(t, w.Publish(), ErrFailed)
	must(t, w.Abandon())
	wantNames(t, disk)
}

// A removal that failed succeeds when Abandon is retried.
func TestAbandonAgain(t *testing.T) {
	disk := diotest.New()
	w, err := Create(disk, ".", Options{})
	must(t, err)
	disk.Before(func(e diotest.Event) error {
		if e.Call == "write" || e.Call == "remove" {
			return syscall.EIO
		}
		return nil
	})
	must(t, w.Append(records(1, 0, 10), 10))
	wantIs(t, w.Finish(1, sequences(1)), syscall.EIO)
	wantIs(t, w.Abandon(), syscall.EIO)
	disk.Before(nil)
	must(t, w.Abandon())
	wantNames(t, disk)
	next, err := Create(disk, ".", Options{})
	must(t, err)
	must(t, w.Abandon()) // nothing is left to remove
	wantNames(t, disk, tempName(1))
	must(t, next.Abandon())
}

// cached is a file system without direct I/O.
type cached struct {
	dio.FS
	syncs atomic.Int32
}

type cachedFile struct {
	dio.File
	fs *cached
}

func (c *cached) Open(name string, mode dio.Mode) (dio.File, error) {
	f, err := c.FS.Open(name, mode)
	return &cachedFile{f, c}, err
}

func (f *cachedFile) Direct() bool { return false }

func (f *cachedFile) Sync() error {
	f.fs.syncs.Add(1)
	return f.File.Sync()
}

// With the page cache, the file is synced periodically, and a failure of such a sync fails the snapshot.
func TestPeriodicSyncs(t *testing.T) {
	disk := &cached{FS: diotest.New()}
	w, err := Create(disk, ".", Options{})
	must(t, err)
	large := make([]byte, 3*syncBytes)
	must(t, w.Append(large, 1)) // not a valid record, but it is never read
	must(t, w.Finish(1, sequences(1)))
	if syncs := disk.syncs.Load(); syncs != 4 {
		t.Errorf("%d syncs", syncs)
	}
	must(t, w.Publish())
	w, err = Create(disk, ".", Options{})
	must(t, err)
	disk.FS.(*diotest.FS).Before(func(e diotest.Event) error {
		if e.Call == "sync" {
			return syscall.EIO
		}
		return nil
	})
	for err = nil; err == nil; {
		err = w.Append(large, 1)
	}
	wantIs(t, err, syscall.EIO)
	must(t, w.Abandon())
	wantNames(t, disk, fileName(1))
}
