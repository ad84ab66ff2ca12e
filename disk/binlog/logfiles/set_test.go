package logfiles

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/dio/diotest"
)

func event(body string) []byte {
	e := append(make([]byte, headerSize), body...)
	binary.LittleEndian.PutUint32(e[lengthOffset:], uint32(len(e)))
	return e
}

func openOn(folder dio.FS) (*Set, error) {
	return Open(Options{Base: "./log", Index: "./log.index", Checksums: true, Folder: func(string) (dio.FS, error) { return folder, nil }})
}

// newSet returns a set with one file for each head.
func newSet(t *testing.T, folder dio.FS, heads ...string) *Set {
	t.Helper()
	s, err := openOn(folder)
	for _, head := range heads {
		if err == nil {
			err = s.Create(event(head))
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func expectNext(t *testing.T, r *Reader, body string, want error) {
	t.Helper()
	got, err := r.Next()
	if !errors.Is(err, want) || want == nil && !bytes.Equal(got, event(body)) {
		t.Fatalf("Next: %.40q, %v; want %.40q, %v", got, err, body, want)
	}
}

// A listing that fails must not make the files count as missing, which a purge by age would remove.
func TestPurgeFailsWithItsListing(t *testing.T) {
	folder := diotest.New()
	s, err := Open(Options{Base: "./log", Index: "./log.index", Folder: func(string) (dio.FS, error) { return folder, nil }})
	must(t, err)
	for range 3 {
		must(t, s.Create(nil))
	}
	folder.Before(func(e diotest.Event) error {
		if e.Call == "list" {
			return syscall.EMFILE
		}
		return nil
	})
	if _, err = s.Purge(func(f FileInfo) bool { return !f.Missing }); !errors.Is(err, syscall.EMFILE) || len(s.Names()) != 3 {
		t.Errorf("%v; left: %v", err, s.Names())
	}
}

func TestReaderSeesOnlyWhatIsPublished(t *testing.T) {
	s := newSet(t, diotest.New(), "one")
	r, err := s.NewReader("", FirstOffset)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	expectNext(t, r, "one", nil)
	large := strings.Repeat("x", 3*readAhead)
	if err = errors.Join(s.Write(event("discarded")), s.Discard(), s.Write(event(large))); err != nil {
		t.Fatal(err)
	}
	expectNext(t, r, "", ErrCaughtUp)
	changed := r.Changed()
	s.Publish()
	<-changed
	expectNext(t, r, large, nil)
	if err = errors.Join(s.Write(event("last")), s.Create(event("two"))); err != nil {
		t.Fatal(err)
	}
	expectNext(t, r, "last", nil)
	expectNext(t, r, "", io.EOF)
	if err = r.NextFile(); err != nil {
		t.Fatal(err)
	}
	expectNext(t, r, "two", nil)
	if err = errors.Join(s.Reset(), s.Create(event("again"))); err != nil || s.End().File != "log.000001" {
		t.Fatal(err, s.End())
	}
	expectNext(t, r, "", ErrReset)
}

func TestDamagedEvents(t *testing.T) {
	short := event("")
	short[lengthOffset] = 3
	for want, tail := range map[error][]byte{ErrTruncated: event("cut")[:20], ErrBogus: short, ErrTooLarge: event("larger than the limit")} {
		s := newSet(t, diotest.New(), "one")
		if err := errors.Join(s.Write(tail), s.Create(event("two"))); err != nil {
			t.Fatal(err)
		}
		r, err := s.NewReader("log.000001", FirstOffset)
		if err != nil {
			t.Fatal(err)
		}
		r.SizeMax = 30
		expectNext(t, r, "one", nil)
		expectNext(t, r, "", want)
		r.Close()
	}
}

func TestPurgeSparesFilesInUse(t *testing.T) {
	s := newSet(t, diotest.New(), "one", "two", "three")
	r, err := s.NewReader("log.000002", FirstOffset)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range [][]string{{"log.000002", "log.000003"}, {"log.000003"}} {
		if _, err = s.Purge(func(FileInfo) bool { return false }); err != nil || !slices.Equal(s.Names(), want) {
			t.Fatalf("%v, %v; want %v", s.Names(), err, want)
		}
		r.Close()
	}
	if _, err = s.NewReader("log.000001", FirstOffset); !errors.Is(err, ErrNotInIndex) {
		t.Fatal(err)
	}
}

// After a power failure at any call, the index lists only complete files, and no purged file is left.
func TestPowerFailure(t *testing.T) {
	for stop := 1; ; stop++ {
		folder := diotest.New()
		s := newSet(t, folder, "one", "two")
		folder.StopAt(stop)
		_, err := s.Purge(func(FileInfo) bool { return false })
		if err == nil {
			err = s.Create(event("three"))
		}
		for _, tear := range diotest.Tears(1) {
			after := folder.Crash(tear)
			reopened := newSet(t, after)
			listed := reopened.Names()
			for _, name := range listed {
				r, err := reopened.NewReader(name, FirstOffset)
				if err == nil {
					_, err = r.Next()
					r.Close()
				}
				if err != nil {
					t.Fatalf("call %d, %s: %s: %v", stop, tear.Name, name, err)
				}
			}
			_, missing := after.Open("log.000001", dio.ReadOnly)
			if !slices.Contains(listed, "log.000002") || missing == nil && listed[0] != "log.000001" {
				t.Fatalf("call %d, %s: the index lists %v", stop, tear.Name, listed)
			}
		}
		if err == nil && folder.Calls() < stop {
			return
		}
	}
}
