package effectlog

import (
	"errors"
	"fmt"
	"sync"
	"syscall"
	"testing"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/dio/diotest"
)

// scratched is a disk on which some blocks of a file cannot be read.
type scratched struct {
	dio.FS
	name   string
	blocks map[int64]bool // by offset
}

func (s *scratched) Open(name string, mode dio.Mode) (dio.File, error) {
	f, err := s.FS.Open(name, mode)
	if err != nil || name != s.name {
		return f, err
	}
	return &scratchedFile{f, s}, nil
}

type scratchedFile struct {
	dio.File
	disk *scratched
}

func (f *scratchedFile) ReadAt(p []byte, offset int64) (int, error) {
	for at := offset; at < offset+int64(len(p)); at += dio.BlockSize {
		if f.disk.blocks[at] {
			return 0, syscall.EIO
		}
	}
	return f.File.ReadAt(p, offset)
}

// An unreadable sector makes Read fail with an error that locates the sector. Salvage continues, and loses only what
// the sector held: a record, a frame header or a segment header.
func TestUnreadable(t *testing.T) {
	disk := diotest.New()
	w := start(t, disk, &Tail{})
	must(t, writeGroups(w, 1, 90))
	must(t, w.Close())
	frames := framesOf(t, disk)
	for _, f := range frames {
		for offset := f.Offset; offset < f.Offset+f.Bytes; offset += dio.BlockSize {
			bad := &scratched{disk, f.File, map[int64]bool{offset: true}}
			_, _, err := readAll(bad, ReadOptions{})
			var damage *DamageError
			if !errors.As(err, &damage) || damage.File != f.File || damage.Offset != offset || !errors.Is(err, syscall.EIO) {
				t.Fatalf("%s, offset %d: %v", f.File, offset, err)
			}
			lost, _ := salvage(t, bad)
			if most := f.Records; lost > most || lost == 0 && most > 0 && offset == f.Offset {
				t.Fatalf("%s, offset %d: %d records are lost of %d", f.File, offset, lost, most)
			}
		}
	}
	bad := &scratched{disk, frames[0].File, map[int64]bool{0: true}}
	if lost, _ := salvage(t, bad); lost > 0 {
		t.Errorf("a segment header: %d records are lost", lost)
	}
}

// early is a disk on which one read of a block returns zeros, as if the block had not been written yet.
type early struct {
	dio.FS
	name  string
	block int64
	reads int // counts down the reads of the block; the read that reaches 0 gets zeros
}

func (e *early) Open(name string, mode dio.Mode) (dio.File, error) {
	f, err := e.FS.Open(name, mode)
	if err != nil || name != e.name {
		return f, err
	}
	return &earlyFile{f, e}, nil
}

type earlyFile struct {
	dio.File
	disk *early
}

func (f *earlyFile) ReadAt(p []byte, offset int64) (n int, err error) {
	n, err = f.File.ReadAt(p, offset)
	if at := f.disk.block - offset; at >= 0 && at < int64(n) {
		if f.disk.reads--; f.disk.reads == 0 {
			clear(p[at : at+dio.BlockSize])
		}
	}
	return n, err
}

// While the log is in use, a reader may reach a frame before it is written, and reach later frames after they are
// written. This must not be reported as damage.
func TestReadTooEarly(t *testing.T) {
	disk := diotest.New()
	w := start(t, disk, &Tail{})
	for group := Group(1); group <= 7; group++ {
		must(t, writeGroups(w, group, group))
		must(t, w.Sync())
	}
	for _, f := range framesOf(t, disk) {
		e := &early{FS: disk, name: f.File, block: f.Offset, reads: 2} // the first read checks whether the segment is blank
		if _, last, err := readAll(e, ReadOptions{}); f.Group < 6 && (err != nil || last != 7) {
			t.Errorf("group %d: read up to group %d, %v", f.Group, last, err)
		}
	}
}

// A visitor's error ends Read at any point, and leaves no goroutine running.
func TestVisitorsError(t *testing.T) {
	disk := diotest.New()
	w := start(t, disk, &Tail{})
	must(t, writeGroups(w, 1, 90))
	must(t, w.Close())
	enough := errors.New("enough")
	for n := range 60 {
		seen := 0
		_, err := Read(disk, ".", ReadOptions{chunk: 4 << 10}, func(*Batch) error {
			if seen++; seen > n {
				return enough
			}
			return nil
		})
		if !errors.Is(err, enough) || seen != n+1 {
			t.Fatalf("at %d of %d: %v", seen, n, err)
		}
	}
}

// A log that is inspected while it is being written never appears damaged.
func TestInspectInUse(t *testing.T) {
	disk, err := dio.Folder(t.TempDir())
	must(t, err)
	w, err := NewWriter(disk, ".", &Tail{}, Options{SegmentBytes: segmentBytesMin, frameBytes: 8 << 10})
	must(t, err)
	var writing sync.WaitGroup
	stop := make(chan struct{})
	writing.Go(func() {
		for group := Group(1); ; group++ {
			select {
			case <-stop:
				return
			default:
			}
			err := w.Write(group, chunksOf(group))
			if group%3 == 0 {
				err = errors.Join(err, w.Sync())
			}
			if group%64 == 0 {
				err = errors.Join(err, w.Forget(group-40))
			}
			if err != nil {
				t.Error(err)
				return
			}
		}
	})
	for range 200 {
		last := Group(0)
		tail, err := Inspect(disk, ".", "", &Inspector{
			Segment: func(*Segment) {},
			Damage:  func(d *DamageError) { err = errors.Join(err, d) },
			Frame: func(f *Frame) {
				if !f.End && !f.Note && f.Group < last {
					err = errors.Join(err, fmt.Errorf("group %d follows %d", f.Group, last))
				}
				last = f.Group
			},
		})
		if err != nil {
			t.Errorf("read up to group %d, %v: %v", last, tail, err)
			break
		}
	}
	close(stop)
	writing.Wait()
	must(t, w.Close())
}
