package datadir

import (
	"math"
	"path"
	"sync"

	"github.com/pandabeardb/panda/disk/dio"
)

// snapshotFS is a folder that tells the open Snapshot of every change before it is made.
//
// Lock order: gate, Snapshot.mu, mu.
type snapshotFS struct {
	dio.FS

	gate     sync.RWMutex // shared during each change, so that a snapshot begins between changes
	snapshot *Snapshot    // nil: none

	mu       sync.Mutex
	writable map[*watchedFile]struct{}
}

// A watchedFile is a file of a snapshotFS that is open for writing.
type watchedFile struct {
	dio.File
	folder *snapshotFS
	name   string        // "": removed; guarded by folder.mu
	old    *snapshotFile // nil: the snapshot does not have it; guarded by folder.gate
}

func newSnapshotFS(folder dio.FS) *snapshotFS {
	return &snapshotFS{FS: folder, writable: map[*watchedFile]struct{}{}}
}

// attach replaces the snapshot. The gate is held exclusively.
func (d *snapshotFS) attach(s *Snapshot) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.snapshot = s
	for f := range d.writable {
		if f.old = nil; s != nil {
			f.old = s.byName[f.name]
		}
	}
}

func (d *snapshotFS) Open(name string, mode dio.Mode) (dio.File, error) {
	if mode&dio.ReadOnly != 0 {
		return d.FS.Open(name, mode)
	}
	d.gate.RLock()
	defer d.gate.RUnlock()
	f := &watchedFile{folder: d, name: path.Clean(name)}
	if s := d.snapshot; s != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		f.old = s.byName[f.name]
	}
	var err error
	if f.File, err = d.FS.Open(name, mode); err != nil {
		return nil, err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.writable[f] = struct{}{}
	return f, nil
}

func (d *snapshotFS) Rename(source, target string) error {
	if path.Clean(source) == path.Clean(target) {
		return d.FS.Rename(source, target)
	}
	return d.relink(path.Clean(source), path.Clean(target), func() error { return d.FS.Rename(source, target) })
}

func (d *snapshotFS) Remove(name string) error {
	return d.relink("", path.Clean(name), func() error { return d.FS.Remove(name) })
}

// relink runs the callback `change`, which unlinks `target`. If `source` is not empty, the callback also renames
// `source` to `target`.
func (d *snapshotFS) relink(source, target string, change func() error) error {
	d.gate.RLock()
	defer d.gate.RUnlock()
	s := d.snapshot
	if s != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		if f := s.byName[target]; f != nil {
			s.keep(f)
		}
	}
	if err := change(); err != nil {
		return err
	}
	if s != nil {
		if f := s.byName[target]; f != nil {
			f.current = ""
			delete(s.byName, target)
		}
		if f := s.byName[source]; f != nil {
			f.current, s.byName[target] = target, f
			delete(s.byName, source)
		}
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	for f := range d.writable {
		if f.name == target {
			f.name = ""
		} else if f.name == source && source != "" {
			f.name = target
		}
	}
	return nil
}

// beginChange preserves a range of the file. The caller releases the gate after the change.
func (f *watchedFile) beginChange(from, to int64) {
	f.folder.gate.RLock()
	if f.old != nil {
		s := f.folder.snapshot
		s.mu.Lock()
		s.preserve(f.old, from, to)
		s.mu.Unlock()
	}
}

func (f *watchedFile) WriteAt(p []byte, offset int64) (int, error) {
	f.beginChange(offset, offset+int64(len(p)))
	defer f.folder.gate.RUnlock()
	return f.File.WriteAt(p, offset)
}

func (f *watchedFile) WriteVec(buffers [][]byte, offset int64) (int, error) {
	end := offset
	for _, b := range buffers {
		end += int64(len(b))
	}
	f.beginChange(offset, end)
	defer f.folder.gate.RUnlock()
	return f.File.WriteVec(buffers, offset)
}

func (f *watchedFile) Truncate(size int64) error {
	f.beginChange(size, math.MaxInt64)
	defer f.folder.gate.RUnlock()
	return f.File.Truncate(size)
}

// Allocate overwrites nothing, but changes the size that a snapshot records.
func (f *watchedFile) Allocate(offset, n int64) error {
	f.folder.gate.RLock()
	defer f.folder.gate.RUnlock()
	return f.File.Allocate(offset, n)
}

func (f *watchedFile) Close() error {
	f.folder.mu.Lock()
	delete(f.folder.writable, f)
	f.folder.mu.Unlock()
	return f.File.Close()
}
