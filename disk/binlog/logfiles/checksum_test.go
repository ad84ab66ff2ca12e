package logfiles

import (
	"errors"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/dio/diotest"
)

const firstFile = "log.000001"

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func commit(t *testing.T, s *Set, bodies ...string) {
	for _, body := range bodies {
		must(t, s.Write(event(body)))
		s.Publish()
	}
}

func flip(t *testing.T, folder dio.FS, name string, at int64, bit byte) {
	f, err := folder.Open(name, 0)
	must(t, err)
	b := make([]byte, 1)
	_, err = f.ReadAt(b, at)
	_, failed := f.WriteAt([]byte{b[0] ^ bit}, at)
	must(t, err, failed, f.Close())
}

func verifyFrom(t *testing.T, s *Set, start int64) error {
	v, err := s.NewVerifier(firstFile)
	must(t, err)
	defer v.Close()
	return v.Verify(uint64(start), 1<<40)
}

// wantProtected requires that the first file is intact, and that a change of any byte is noticed.
func wantProtected(t *testing.T, s *Set, folder dio.FS) {
	t.Helper()
	must(t, verifyFrom(t, s, 0))
	files, err := s.List()
	must(t, err)
	for at := range files[0].Size {
		flip(t, folder, firstFile, at, 4)
		if !errors.Is(verifyFrom(t, s, 0), ErrChecksum) || !errors.Is(verifyFrom(t, s, at), ErrChecksum) {
			t.Fatalf("damage at offset %d is not noticed", at)
		}
		flip(t, folder, firstFile, at, 4)
	}
}

func TestChecksumsCoverEveryPublishedByte(t *testing.T) {
	folder := diotest.New()
	s := newSet(t, folder, "head")
	commit(t, s, "one")
	folder.Before(func(e diotest.Event) error {
		if e.Call == "write" && strings.Contains(e.Name, "crc") {
			return syscall.ENOSPC
		}
		return nil
	})
	commit(t, s, "no room")
	folder.Before(nil)
	must(t, s.Write(event("discarded")), s.Discard())
	commit(t, s, "two")
	last := s.Written()
	must(t, s.Write(event("rotate")), s.Create(event("next")))
	flip(t, folder, firstFile, inUseOffset, inUseFlag)
	wantProtected(t, s, folder)

	for at := range int64(4 * recordSize) { // a damaged checksum file must not cause the log to be rejected
		flip(t, folder, ChecksumPath(firstFile), at, 1)
		must(t, verifyFrom(t, s, 0))
		flip(t, folder, ChecksumPath(firstFile), at, 1)
	}
	flip(t, folder, firstFile, last-1, 1)
	must(t, verifyFrom(t, s, last), s.Reset())
	if files, _ := folder.List("."); len(files) != 1 {
		t.Errorf("a reset leaves %d files", len(files))
	}
}

func TestChecksumsAfterAPowerFailure(t *testing.T) {
	folder := diotest.New()
	s := newSet(t, folder, "head")
	commit(t, s, "one", "two")
	must(t, s.Sync())
	checkpoint := s.End()
	commit(t, s, strings.Split(strings.Repeat("lost ", 50), " ")...)
	for _, tear := range diotest.Tears(1) {
		after := folder.Crash(tear)
		s := newSet(t, after)
		must(t, s.Resume(checkpoint))
		commit(t, s, "other")
		v, err := s.NewVerifier(firstFile)
		if must(t, err, v.Verify(0, s.End().Offset)); v.Skipped {
			t.Log(tear.Name, "leaves a hole")
		} else {
			wantProtected(t, s, after)
		}
	}
}

func TestZerosAreDataIfTheyWereSynced(t *testing.T) {
	for _, c := range []struct {
		promises          []bool
		committed, intact bool
	}{
		{[]bool{false, true, true}, true, true},
		{[]bool{true, true}, false, false},
		{[]bool{true, false, false, false}, true, false},
	} {
		folder := diotest.New()
		s := newSet(t, folder, "head")
		for i, always := range c.promises {
			if mustSync := s.PromiseSyncs(always); mustSync != slices.Contains(c.promises[max(i-2, 0):i+1], true) { // the previous batch may be unpublished
				t.Errorf("%v: commit %d: mustSync is %v", c, i, mustSync)
			}
			commit(t, s, string(make([]byte, 2*sectorSize)))
		}
		must(t, s.Sync())
		end, committed := s.End().Offset, uint64(0)
		if c.committed {
			committed = end
		}
		s = newSet(t, folder.Crash(diotest.Tears(1)[0])) // this crash loses all unsynced writes
		must(t, s.EndChecksumsAt(firstFile, end, committed))
		if err := verifyFrom(t, s, 0); (err == nil) != c.intact {
			t.Errorf("%v: %v", c, err)
		}
	}
}

func TestOnlyZerosWithoutAChecksumAreHoles(t *testing.T) {
	for _, synced := range []bool{false, true} {
		folder := diotest.New()
		s := newSet(t, folder, "head")
		ends := []uint64{s.End().Offset}
		for range 2 {
			s.PromiseSyncs(synced)
			commit(t, s, string(make([]byte, 2*sectorSize)))
			ends = append(ends, s.End().Offset)
		}
		flip(t, folder, ChecksumPath(firstFile), recordSize, 1)
		v, err := s.NewVerifier(firstFile)
		must(t, err, v.Verify(ends[0], ends[0]+1)) // the skipped range spans two calls
		if err := v.Verify(ends[0]+1, ends[1]); (err == nil) != synced {
			t.Errorf("synced is %v: %v", synced, err)
		}
		must(t, v.Verify(ends[1], ends[2]), v.VerifyTail(ends[1], ends[2]))
	}
}

func TestChecksumsOfAReplacedFileAreIgnored(t *testing.T) {
	folder := diotest.New()
	s := newSet(t, folder, "head")
	s.MarkIrreversible()
	commit(t, s, "one", "two")
	must(t, s.Close(), folder.Remove(firstFile), folder.Remove("log.index"))
	s = newSet(t, folder)
	s.options.Checksums = false
	must(t, s.Create(event("another server's head")))
	commit(t, s, "three", "four")
	if had, err := s.HadIrreversible(firstFile, FirstOffset); had || err != nil {
		t.Error(had, err)
	}
	s.options.Checksums = true
	must(t, verifyFrom(t, s, 0), s.Resume(s.End()))
	wantProtected(t, s, folder)
}

func TestCommitDoesNotAllocate(t *testing.T) {
	folder, err := dio.Folder(t.TempDir())
	must(t, err)
	s, e := newSet(t, folder, "head"), event("one")
	defer s.Close()
	if n := testing.AllocsPerRun(100, func() { s.Write(e); s.Publish() }); n != 0 {
		t.Errorf("%v allocations", n)
	}
}

// FuzzChecksums adds a well-formed record with an arbitrary range, and arbitrary bytes, to the checksums of a log.
// Verification must end, and may fail only with ErrChecksum.
func FuzzChecksums(f *testing.F) {
	f.Add(int64(0), int64(10), uint8(0), []byte{})
	f.Add(int64(-5), int64(10), uint8(1), []byte("torn"))
	f.Add(int64(1<<62), int64(1), uint8(3), []byte{})
	f.Fuzz(func(t *testing.T, start, end int64, position uint8, tail []byte) {
		folder := diotest.New()
		s := newSet(t, folder, "head")
		commit(t, s, "one", "two")
		var encoded [recordSize]byte
		(&record{start: start, end: end}).encode(&encoded)
		sums, err := folder.Open(ChecksumPath(firstFile), 0)
		must(t, err)
		_, err = sums.WriteAt(append(encoded[:], tail...), int64(position%8)*recordSize)
		must(t, err, sums.Close())
		if err := verifyFrom(t, s, int64(position)); !errors.Is(err, ErrChecksum) {
			must(t, err)
		}
	})
}
