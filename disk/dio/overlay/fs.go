package overlay

import (
	"errors"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/pandabeardb/panda/disk/dio"
)

var errGaveUp = errors.New("the dry run has ended")

// An FS implements dio.FS.
type FS struct {
	base dio.FS

	mu                  sync.Mutex
	files               map[string]*file // those that were opened; nil: removed
	handles             map[*handle]struct{}
	readLeft, writeLeft int64
	gaveUp              bool
}

// New returns an overlay of a folder, with a budget.
func New(base dio.FS, readBytes, writeBytes int64) *FS {
	return &FS{base: base, files: map[string]*file{}, handles: map[*handle]struct{}{}, readLeft: readBytes, writeLeft: writeBytes}
}

// End closes the files that are still open, and reports whether the FS behaved like the real folder, that is, never
// gave up.
func (o *FS) End() (conclusive bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for h := range o.handles {
		h.base.Close()
	}
	clear(o.handles)
	conclusive, o.gaveUp = !o.gaveUp, true
	return conclusive
}

func (o *FS) spend(left *int64, bytes int) error {
	if *left -= int64(bytes); *left < 0 || o.gaveUp {
		return o.giveUp()
	}
	return nil
}

func (o *FS) giveUp() error {
	o.gaveUp = true
	return errGaveUp
}

// find returns an existing file.
func (o *FS) find(name string) (*file, error) {
	name = path.Clean(name)
	if f, known := o.files[name]; f != nil {
		return f, nil
	} else if known {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}
	stored, err := o.base.Open(name, dio.ReadOnly)
	if err != nil {
		return nil, err
	}
	defer stored.Close()
	size, err := stored.Size()
	if err != nil {
		return nil, err
	}
	o.files[name] = &file{origin: name, size: size, baseSize: size}
	return o.files[name], nil
}

func (o *FS) Open(name string, mode dio.Mode) (dio.File, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	f, err := o.find(name)
	switch {
	case errors.Is(err, fs.ErrNotExist) && mode&(dio.Create|dio.New) != 0:
		f = &file{}
		o.files[path.Clean(name)] = f
	case err != nil:
		return nil, err
	case mode&dio.New != 0:
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrExist}
	}
	h := &handle{file: f, fs: o}
	if f.origin != "" {
		if h.base, err = o.base.Open(f.origin, dio.ReadOnly); err != nil {
			return nil, err
		}
		o.handles[h] = struct{}{}
	}
	return h, nil
}

// unlink removes a name. It gives up on a folder or an unreadable file.
func (o *FS) unlink(name string) (*file, error) {
	f, err := o.find(name)
	if err == nil {
		o.files[path.Clean(name)] = nil
	} else if !errors.Is(err, fs.ErrNotExist) {
		err = o.giveUp()
	}
	return f, err
}

func (o *FS) Remove(name string) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	_, err := o.unlink(name)
	return err
}

func (o *FS) Rename(source, target string) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	f, err := o.unlink(source)
	if err == nil {
		o.files[path.Clean(target)] = f
	}
	return err
}

func (o *FS) List(folder string) ([]fs.FileInfo, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	all, err := o.base.List(folder)
	if err != nil {
		return nil, err
	}
	all = slices.DeleteFunc(all, func(stored fs.FileInfo) bool {
		_, known := o.files[path.Join(folder, stored.Name())]
		return known
	})
	if err = o.spend(&o.readLeft, listedBytes*(len(all)+len(o.files))); err != nil {
		return nil, err
	}
	for name, f := range o.files {
		if f != nil && path.Dir(name) == path.Clean(folder) {
			all = append(all, info{path.Base(name), f.size})
		}
	}
	slices.SortFunc(all, func(a, b fs.FileInfo) int { return strings.Compare(a.Name(), b.Name()) })
	return all, nil
}

// listedBytes is charged for each name that List examines, since examining a name takes about as long as reading that
// many bytes.
const listedBytes = 1 << 10

// MakeFolder is not supported.
func (o *FS) MakeFolder(string) error { return o.unsupported() }

// Lock is not supported.
func (o *FS) Lock(string) (io.Closer, error) { return nil, o.unsupported() }

func (o *FS) unsupported() error {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.giveUp()
}

func (o *FS) SyncFolder(string) error               { return nil }
func (o *FS) Space() (free, total int64, err error) { return o.base.Space() }

type info struct {
	name string
	size int64
}

func (i info) Name() string     { return i.name }
func (i info) Size() int64      { return i.size }
func (info) Mode() fs.FileMode  { return 0o600 }
func (info) ModTime() time.Time { return time.Time{} }
func (info) IsDir() bool        { return false }
func (info) Sys() any           { return nil }
