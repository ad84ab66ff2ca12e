package innodb

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io/fs"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

func readFile(t *testing.T, folder dio.FS, name string) []byte {
	f, err := folder.Open(name, dio.ReadOnly)
	if err != nil {
		t.Fatal(err)
	}
	size, err := f.Size()
	data := make([]byte, size)
	if _, failed := f.ReadAt(data, 0); errors.Join(err, failed, f.Close()) != nil {
		t.Fatal(err, failed)
	}
	return data
}

func writeFile(t *testing.T, folder dio.FS, name string, data []byte) {
	f, err := folder.Open(name, dio.Create)
	if err != nil {
		t.Fatal(err)
	}
	if _, err = f.WriteAt(data, 0); errors.Join(err, f.Close()) != nil {
		t.Fatal(err)
	}
}

// TestLargeCommitOfEarlierVersion opens directories that release 0.3.0 left after a crash during a large commit. The
// commit takes effect only if the log's checkpoints were invalidated.
func TestLargeCommitOfEarlierVersion(t *testing.T) {
	g := newRig(t)
	g.writeDefinition()
	x := g.begin(disk.RepeatableRead)
	x.must(g.e.store.checkpoint())
	before := g.onDisk().Crash(diotest.Tears(1)[0])
	x.insert(40, 400, "v40")
	x.commit()
	x.must(g.e.store.checkpoint())
	pages, log := readFile(t, g.onDisk(), "d/t.ibd")[:6*page.Size], readFile(t, before, "ib_logfile0")[:page.LogHead]
	side := append(make([]byte, 2*dio.BlockSize), pages...)
	copy(side, "panda-01")
	copy(side[dio.BlockSize:], log)
	binary.BigEndian.PutUint32(side[16:], uint32(len(pages)/page.Size))
	binary.BigEndian.PutUint32(side[20:], crc32.Checksum(side[dio.BlockSize:], crc32.MakeTable(crc32.Castagnoli)))
	for want, fenced := range map[string]bool{all: false, all + " 40:400:v40": true} {
		folder := before.Crash(diotest.Tears(1)[0])
		if writeFile(t, folder, tablespace.LargeName, side); fenced {
			writeFile(t, folder, "ib_logfile0", append(log[:page.LogBlock:page.LogBlock], make([]byte, 3*page.LogBlock)...))
		}
		again, err := reopen(t, folder, g.r.Table())
		x.must(err)
		again.begin(disk.RepeatableRead).sees(1, 0, 1000, want)
		if _, err = folder.Open(tablespace.LargeName, 0); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("the file was not removed: %v", err)
		}
	}
}

// TestLargeSegmentIsFreedInSteps purges an undo log that has more extents than one mini-transaction may free.
func TestLargeSegmentIsFreedInSteps(t *testing.T) {
	g := newRig(t)
	s := g.e.store
	s.stopBackground()
	table := g.widen()
	s.SpillBytes, s.extentsMax = 100000, 1
	sizes := map[uint32]bool{}
	for round := range 4 {
		x := g.begin(disk.RepeatableRead)
		x.insert(round, 0, "")
		for n := range 800 { // more than three extents
			x.must(x.change(round, n, strings.Repeat("xy"[n%2:][:1], 5000)))
		}
		x.commit()
		x.must(errors.Join(s.purgeAll(), checkFiles(g.e, table)))
		sizes[g.e.system.Pages()] = true
	}
	if len(sizes) > 1 {
		t.Errorf("the system tablespace grows: %v", sizes)
	}
}

// The steps of freeing a large segment hold no shared lock while they use the disk, and end if DDL takes the tablespace.
func TestFreeingStepsReleaseTheLock(t *testing.T) {
	for _, retired := range []bool{false, true} {
		g := newLeafyRig(t)
		s, space := g.e.store, g.r.(*openTable).space
		var segment page.Segment
		g.require(s.changePages(func(m *mtr) (err error) {
			a := tablespace.Allocator{W: m.Writer, Space: space}
			segment = a.CreateSegment()
			for i := 0; i < 6*page.ExtentPages && err == nil; i++ {
				_, err = a.AllocPage(segment)
			}
			return err
		}))
		s.extentsMax, s.diffPagesMax = 1, 0 // the mini-transactions pin no page
		var postponed []tablespace.Postponed
		g.require(s.changePages(func(m *mtr) error {
			a := tablespace.Allocator{W: m.Writer, Space: space}
			a.DropSegment(segment)
			postponed, m.Postponed = m.Postponed, nil
			return a.Err()
		}))
		g.require(g.e.evictAll())
		free := func() error {
			s.writing.Lock()
			defer s.writing.Unlock()
			s.freePostponed(postponed)
			return nil
		}
		if before := s.log.LSN(); !retired {
			g.expectUnlockedReads("freeing", free)
			p, err := space.Get(segment.Page)
			g.require(err)
			if _, used := page.ParseInode(p.Data, segment.Offset); used {
				t.Error("the segment still exists")
			}
			p.Release()
		} else if space.Retire(); len(postponed) == 0 || free() != nil || s.log.LSN() != before {
			t.Error("a retired tablespace has been changed")
		}
	}
}

// A commit whose off-page values exceed one redo group spills before a commit log gets it.
func TestLongValueSpillsBeforeTheAppend(t *testing.T) {
	for _, kind := range []string{"local", "replicated"} {
		g := newRigWith(t, buffer.New(32<<20), Options{Write: true}).withBlobs()
		g.e.store.stopBackground()
		log, x, value := attachLog(t, g.e, kind), g.begin(disk.RepeatableRead), strings.Repeat("xy", 1000000)
		log.appended = func() {
			if x.ID == 0 {
				t.Errorf("the %s log gets a commit that has yet to spill", kind)
			}
		}
		if x.insert(1, 1, value); x.ID != 0 {
			t.Fatal("the insert has spilled")
		}
		if x.must(x.CommitWith(disk.CommitOptions{Record: fakeRecord{}})); log.end != 1 {
			t.Errorf("the %s log has got %d batches", kind, log.end)
		}
		g.begin(disk.RepeatableRead).sees(0, 0, 9, "1:1:"+value)
	}
}
