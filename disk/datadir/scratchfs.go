package datadir

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/disk/dio"
)

// A scratchFS is a folder that exists only as long as the process. Its directory and its small files are in memory. A
// larger file is an unlinked temporary file. Nothing is ever synced.
type scratchFS struct {
	tempDir string
	memory  atomic.Int64 // bytes of the files in memory

	mu    sync.Mutex
	files map[string]*scratchFile
}

// A file moves to disk when it exceeds scratchFileMemoryMax, or when it grows while the total exceeds scratchMemoryMax.
const scratchFileMemoryMax, scratchMemoryMax = 256 << 10, 32 << 20

type scratchFile struct {
	folder *scratchFS
	users  int // the number of handles, plus one while the file has a name; guarded by folder.mu

	mu   sync.RWMutex
	data []byte
	file *os.File // nil: the contents are in the field `data`
}

// A scratchHandle is an open scratchFile.
type scratchHandle struct {
	*scratchFile
	closed atomic.Bool
}

func notFound(op, name string) error { return &fs.PathError{Op: op, Path: name, Err: fs.ErrNotExist} }

func (d *scratchFS) Open(name string, mode dio.Mode) (dio.File, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	f := d.files[path.Clean(name)]
	switch {
	case f != nil && mode&dio.New != 0:
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrExist}
	case f == nil && mode&(dio.Create|dio.New) == 0:
		return nil, notFound("open", name)
	case f == nil:
		f = &scratchFile{folder: d, users: 1}
		d.files[path.Clean(name)] = f
	}
	f.users++
	return &scratchHandle{scratchFile: f}, nil
}

func (d *scratchFS) Rename(source, target string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	f := d.files[path.Clean(source)]
	if f == nil {
		return notFound("rename", source)
	}
	delete(d.files, path.Clean(source))
	d.files[path.Clean(target)].release()
	d.files[path.Clean(target)] = f
	return nil
}

func (d *scratchFS) Remove(name string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	f := d.files[path.Clean(name)]
	if f == nil {
		return notFound("remove", name)
	}
	delete(d.files, path.Clean(name))
	f.release()
	return nil
}

// clear removes all files.
func (d *scratchFS) clear() {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, f := range d.files {
		f.release()
	}
	clear(d.files)
}

// release drops one reference to a file. The receiver may be nil. folder.mu is held.
func (f *scratchFile) release() {
	if f == nil {
		return
	}
	if f.users--; f.users > 0 {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.folder.memory.Add(-int64(len(f.data))); f.file != nil {
		f.file.Close() // its contents no longer matter
	}
	f.data = nil
}

func (d *scratchFS) List(name string) (all []fs.FileInfo, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for at, f := range d.files {
		if path.Dir(at) == path.Clean(name) {
			size, failed := f.Size()
			all, err = append(all, scratchInfo{path.Base(at), size}), errors.Join(err, failed)
		}
	}
	slices.SortFunc(all, func(a, b fs.FileInfo) int { return strings.Compare(a.Name(), b.Name()) })
	return all, err
}

func (d *scratchFS) MakeFolder(string) error               { return nil }
func (d *scratchFS) SyncFolder(string) error               { return nil }
func (d *scratchFS) Lock(string) (io.Closer, error)        { return nil, errors.ErrUnsupported }
func (d *scratchFS) Space() (free, total int64, err error) { return 0, 0, errors.ErrUnsupported }

type scratchInfo struct {
	name string
	size int64
}

func (i scratchInfo) Name() string     { return i.name }
func (i scratchInfo) Size() int64      { return i.size }
func (scratchInfo) Mode() fs.FileMode  { return 0o600 }
func (scratchInfo) ModTime() time.Time { return time.Time{} }
func (scratchInfo) IsDir() bool        { return false }
func (scratchInfo) Sys() any           { return nil }

func (h *scratchHandle) Close() error {
	if !h.closed.Swap(true) {
		h.folder.mu.Lock()
		defer h.folder.mu.Unlock()
		h.release()
	}
	return nil
}

func (f *scratchFile) Sync() error  { return nil }
func (f *scratchFile) Direct() bool { return false }

func (f *scratchFile) Size() (int64, error) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.size()
}

func (f *scratchFile) size() (int64, error) {
	if f.file == nil {
		return int64(len(f.data)), nil
	}
	return f.file.Seek(0, io.SeekEnd)
}

func (f *scratchFile) ReadAt(p []byte, offset int64) (n int, err error) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	if f.file != nil {
		return f.file.ReadAt(p, offset)
	}
	if n = copy(p, f.data[min(offset, int64(len(f.data))):]); n < len(p) {
		err = io.EOF
	}
	return n, err
}

func (f *scratchFile) WriteAt(p []byte, offset int64) (int, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if end := offset + int64(len(p)); f.file == nil && end > int64(len(f.data)) {
		if err := f.resize(end); err != nil {
			return 0, err
		}
	}
	if f.file != nil {
		return f.file.WriteAt(p, offset)
	}
	return copy(f.data[offset:], p), nil
}

func (f *scratchFile) ReadVec(buffers [][]byte, offset int64) (int, error) {
	return dio.TransferEach(f.ReadAt, buffers, offset)
}

func (f *scratchFile) WriteVec(buffers [][]byte, offset int64) (int, error) {
	return dio.TransferEach(f.WriteAt, buffers, offset)
}

func (f *scratchFile) Truncate(size int64) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.resize(size)
}

// Allocate writes zeros to the disk, so that a full disk fails the statement and not a later flush.
func (f *scratchFile) Allocate(offset, n int64) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	size, err := f.size()
	if err != nil || offset+n <= size {
		return err
	}
	if err = f.resize(offset + n); err != nil || f.file == nil {
		return err
	}
	zeros := make([]byte, min(offset+n-size, 64<<10))
	for at := size; at < offset+n && err == nil; at += int64(len(zeros)) {
		_, err = f.file.WriteAt(zeros[:min(int64(len(zeros)), offset+n-at)], at)
	}
	if err != nil {
		err = errors.Join(err, f.file.Truncate(size))
	}
	return err
}

// resize sets the size, and moves the file to the disk if necessary. mu is held.
func (f *scratchFile) resize(size int64) error {
	grown := size - int64(len(f.data))
	if f.file == nil && grown > 0 && (size > scratchFileMemoryMax || f.folder.memory.Load()+grown > scratchMemoryMax) {
		if err := f.moveToDisk(); err != nil {
			return err
		}
	}
	if f.file != nil {
		return f.file.Truncate(size)
	}
	f.folder.memory.Add(grown)
	f.data = append(f.data[:min(size, int64(len(f.data)))], make([]byte, max(grown, 0))...)
	return nil
}

func (f *scratchFile) moveToDisk() error {
	file, err := os.CreateTemp(f.folder.tempDir, "#sql-")
	if err != nil {
		return err
	}
	if err = os.Remove(file.Name()); err == nil {
		_, err = file.WriteAt(f.data, 0)
	}
	if err != nil {
		return errors.Join(err, file.Close())
	}
	f.folder.memory.Add(-int64(len(f.data)))
	f.file, f.data = file, nil
	return nil
}
