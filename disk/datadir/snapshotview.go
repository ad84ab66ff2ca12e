package datadir

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"path"

	"github.com/pandabeardb/panda/disk/dio"
)

// A snapshotView is a file system with the files of a Snapshot that have not been copied yet. It implements only the
// methods that read, and is not safe for concurrent use.
type snapshotView struct {
	dio.FS
	snapshot *Snapshot
	files    map[string]*snapshotFile
	folders  map[string][]fs.FileInfo
	alive    func() error
	unheard  int   // bytes read since `alive` was last called
	failure  error // the first failure to read, which does not mean that the files are damaged
}

func newSnapshotView(s *Snapshot, alive func() error) *snapshotView {
	v := &snapshotView{snapshot: s, files: map[string]*snapshotFile{}, folders: map[string][]fs.FileInfo{}, alive: alive}
	for _, f := range s.files {
		if folder, name := path.Split(f.Name); name != "" {
			v.files[f.Name] = f
			v.folders[path.Clean(folder)] = append(v.folders[path.Clean(folder)], viewEntry{name: name})
		}
	}
	return v
}

// A viewEntry has only a name.
type viewEntry struct {
	fs.FileInfo
	name string
}

func (e viewEntry) Name() string { return e.name }

func (v *snapshotView) List(folder string) ([]fs.FileInfo, error) { return v.folders[folder], nil }

func (v *snapshotView) Open(name string, _ dio.Mode) (dio.File, error) {
	f := v.files[name]
	if f == nil {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}
	return &viewFileReader{view: v, file: f}, nil
}

type viewFileReader struct {
	dio.File
	view *snapshotView
	file *snapshotFile
}

func (r *viewFileReader) Size() (int64, error) { return r.file.Size, nil }
func (r *viewFileReader) Close() error         { return nil }

func (r *viewFileReader) ReadAt(data []byte, offset int64) (n int, err error) {
	v := r.view
	n = int(min(int64(len(data)), max(r.file.Size-offset, 0)))
	if v.unheard += n; v.unheard >= readBytes {
		v.unheard, v.failure = 0, cmp.Or(v.failure, v.alive())
	}
	if v.failure == nil && n > 0 {
		v.failure = v.snapshot.peek(r.file, data[:n], offset)
	}
	switch {
	case v.failure != nil:
		return 0, v.failure
	case n < len(data):
		return n, io.EOF
	}
	return n, nil
}

// peek reads a range of a file that is still to be copied.
func (s *Snapshot) peek(f *snapshotFile, data []byte, offset int64) error {
	s.mu.Lock()
	file, err := s.open(f)
	if file != nil && file != f.removed {
		defer file.Close()
	}
	s.mu.Unlock()
	read := 0
	if file != nil { // as in copyFile, writers do not wait for this read
		read, err = file.ReadAt(data, offset)
	}
	if err != nil && err != io.EOF {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for at := 0; at < len(data) && s.failure == nil; {
		within := (offset + int64(at)) % preserveBytes
		end := min(at+int(preserveBytes-within), len(data))
		if place, ok := f.blocks[offset+int64(at)-within]; ok {
			_, s.failure = s.preserved.ReadAt(data[at:end], place+within)
		} else if end > read {
			s.failure = errors.New("another program has shortened " + f.Name)
		}
		at = end
	}
	return s.failure
}
