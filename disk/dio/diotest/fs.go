package diotest

import (
	"errors"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/pandabeardb/panda/disk/dio"
)

// ErrStopped means that the simulated process has died; see StopAt.
var ErrStopped = errors.New("diotest: stopped")

// Event describes a call that is about to be made: the method's name in lower case ("open", "write", "sync",
// "syncfolder" ...), the file's name and, for reads, writes and allocations, the number of bytes.
type Event struct {
	Call string
	Name string
	Size int
}

// FS is an in-memory file system; see the package comment.
type FS struct {
	lock    sync.Mutex
	names   map[string]*node // the current entries; "." is the root
	durable map[string]*node // the entries after a crash that loses all pending changes
	pending []rename
	locks   map[string]bool
	space   int64 // disk size; 0 for unlimited
	before  func(Event) error
	calls   int
	stopAt  int // 0: never
}

// A node is a file or a folder.
type node struct {
	folder  bool
	data    content // the current content
	durable content // the content at the last Sync
	pending []change
}

// A rename is a directory change that no SyncFolder has covered. If `source` is empty, the change creates `target`. If
// `target` is empty, it removes `source`.
type rename struct {
	source, target string
	node           *node
}

func (r rename) touches(folder string) bool {
	return r.source != "" && path.Dir(r.source) == folder || r.target != "" && path.Dir(r.target) == folder
}

func (r rename) apply(names map[string]*node) {
	delete(names, r.source)
	if r.target != "" {
		names[r.target] = r.node
	}
}

// New returns an empty file system.
func New() *FS {
	root := &node{folder: true}
	return &FS{
		names:   map[string]*node{".": root},
		durable: map[string]*node{".": root},
		locks:   map[string]bool{},
	}
}

// Before installs a hook that runs before every call. If the hook returns an error, the call fails with it.
func (m *FS) Before(hook func(Event) error) {
	m.lock.Lock()
	defer m.lock.Unlock()
	m.before = hook
}

// StopAt makes the n-th call from now, counted from 1, and all later calls fail with ErrStopped. 0 disables this.
func (m *FS) StopAt(n int) {
	m.lock.Lock()
	defer m.lock.Unlock()
	m.calls, m.stopAt = 0, n
}

// Calls returns the number of calls since StopAt or New.
func (m *FS) Calls() int {
	m.lock.Lock()
	defer m.lock.Unlock()
	return m.calls
}

// SetSpace limits the total size of the files to n bytes. 0 removes the limit.
func (m *FS) SetSpace(n int64) {
	m.lock.Lock()
	defer m.lock.Unlock()
	m.space = n
}

// dead reports whether the process had died before the most recent call.
func (m *FS) dead() bool { return m.stopAt > 0 && m.calls > m.stopAt }

// begin counts a call and runs the hook. It takes the lock unless it returns an error.
func (m *FS) begin(call, name string, size int) error {
	m.lock.Lock()
	m.calls++
	err := error(nil)
	if m.stopAt > 0 && m.calls >= m.stopAt {
		err = ErrStopped
	}
	hook := m.before
	m.lock.Unlock()
	if err == nil && hook != nil {
		err = hook(Event{call, name, size})
	}
	if err == nil && !fs.ValidPath(name) {
		err = fs.ErrInvalid
	}
	if err != nil {
		return &fs.PathError{Op: call, Path: name, Err: err}
	}
	m.lock.Lock()
	return nil
}

// fail wraps err in a *fs.PathError.
func fail(call, name string, err error) error { return &fs.PathError{Op: call, Path: name, Err: err} }

// change applies a directory change, and queues it for the next SyncFolder.
func (m *FS) change(r rename) {
	r.apply(m.names)
	m.pending = append(m.pending, r)
}

// parent returns an error unless the parent folder of `name` exists.
func (m *FS) parent(name string) error {
	if folder := m.names[path.Dir(name)]; folder == nil {
		return fs.ErrNotExist
	} else if !folder.folder {
		return syscall.ENOTDIR
	}
	return nil
}

func (m *FS) Open(name string, mode dio.Mode) (dio.File, error) {
	if err := m.begin("open", name, 0); err != nil {
		return nil, err
	}
	defer m.lock.Unlock()
	n := m.names[name]
	switch err := m.parent(name); {
	case err != nil:
		return nil, fail("open", name, err)
	case n == nil && mode&(dio.Create|dio.New) == 0:
		return nil, fail("open", name, fs.ErrNotExist)
	case n == nil:
		n = &node{}
		m.change(rename{target: name, node: n})
	case mode&dio.New != 0:
		return nil, fail("open", name, fs.ErrExist)
	case n.folder:
		return nil, fail("open", name, syscall.EISDIR)
	}
	return &file{fs: m, node: n, name: name, aligned: mode&dio.Direct != 0, reads: mode&dio.ReadOnly != 0}, nil
}

func (m *FS) Rename(source, target string) error {
	if err := m.begin("rename", source, 0); err != nil {
		return err
	}
	defer m.lock.Unlock()
	n, old := m.names[source], m.names[target]
	switch err := m.parent(target); {
	case !fs.ValidPath(target):
		return fail("rename", target, fs.ErrInvalid)
	case err != nil:
		return fail("rename", target, err)
	case n == nil:
		return fail("rename", source, fs.ErrNotExist)
	case n.folder || old != nil && old.folder:
		return fail("rename", source, syscall.EISDIR) // no engine renames folders
	case source != target:
		m.change(rename{source, target, n})
	}
	return nil
}

func (m *FS) Remove(name string) error {
	if err := m.begin("remove", name, 0); err != nil {
		return err
	}
	defer m.lock.Unlock()
	n := m.names[name]
	switch err := m.parent(name); {
	case err != nil:
		return fail("remove", name, err)
	case n == nil:
		return fail("remove", name, fs.ErrNotExist)
	case n.folder && len(m.list(name)) > 0:
		return fail("remove", name, syscall.ENOTEMPTY)
	}
	m.change(rename{source: name})
	return nil
}

func (m *FS) MakeFolder(name string) error {
	if err := m.begin("makefolder", name, 0); err != nil {
		return err
	}
	defer m.lock.Unlock()
	n := m.names[name]
	switch err := m.parent(name); {
	case err != nil:
		return fail("makefolder", name, err)
	case n == nil:
		m.change(rename{target: name, node: &node{folder: true}})
	case !n.folder:
		return fail("makefolder", name, fs.ErrExist)
	}
	return nil
}

func (m *FS) List(name string) ([]fs.FileInfo, error) {
	if err := m.begin("list", name, 0); err != nil {
		return nil, err
	}
	defer m.lock.Unlock()
	if n := m.names[name]; n == nil {
		return nil, fail("list", name, fs.ErrNotExist)
	} else if !n.folder {
		return nil, fail("list", name, syscall.ENOTDIR)
	}
	return m.list(name), nil
}

func (m *FS) list(folder string) (infos []fs.FileInfo) {
	for name, n := range m.names {
		if name != "." && path.Dir(name) == folder {
			infos = append(infos, info{path.Base(name), n.data.size, n.folder})
		}
	}
	slices.SortFunc(infos, func(a, b fs.FileInfo) int { return strings.Compare(a.Name(), b.Name()) })
	return infos
}

func (m *FS) SyncFolder(name string) error {
	if err := m.begin("syncfolder", name, 0); err != nil {
		return err
	}
	defer m.lock.Unlock()
	if n := m.names[name]; n == nil {
		return fail("syncfolder", name, fs.ErrNotExist)
	} else if !n.folder {
		return fail("syncfolder", name, syscall.ENOTDIR)
	}
	moved := map[*node]int{} // the last covered change of each file, which cannot overtake the file's earlier ones
	for i, r := range m.pending {
		if r.touches(name) && r.node != nil {
			moved[r.node] = i
		}
	}
	var left []rename
	for i, r := range m.pending {
		if r.touches(name) || i < moved[r.node] {
			r.apply(m.durable)
		} else {
			left = append(left, r)
		}
	}
	m.pending = left
	return nil
}

func (m *FS) Lock(name string) (io.Closer, error) {
	if err := m.begin("lock", name, 0); err != nil {
		return nil, err
	}
	defer m.lock.Unlock()
	if err := m.parent(name); err != nil {
		return nil, fail("lock", name, err)
	}
	if m.locks[name] {
		return nil, fail("lock", name, dio.ErrInUse)
	}
	if m.names[name] == nil {
		m.change(rename{target: name, node: &node{}})
	}
	m.locks[name] = true
	return unlock{m, name}, nil
}

type unlock struct {
	fs   *FS
	name string
}

func (u unlock) Close() error {
	u.fs.lock.Lock()
	defer u.fs.lock.Unlock()
	delete(u.fs.locks, u.name)
	return nil
}

// endless is the size that Space reports for an unlimited disk.
const endless = 1 << 50

func (m *FS) Space() (free, total int64, err error) {
	if err := m.begin("space", ".", 0); err != nil {
		return 0, 0, err
	}
	defer m.lock.Unlock()
	total = m.space
	if total == 0 {
		total = endless
	}
	return max(total-m.used(), 0), total, nil
}

func (m *FS) used() (sum int64) {
	for _, n := range m.names {
		sum += n.data.size
	}
	return sum
}

// room returns ENOSPC if the file n cannot grow to the given size.
func (m *FS) room(n *node, size int64) error {
	if more := size - n.data.size; m.space > 0 && more > 0 && m.used()+more > m.space {
		return syscall.ENOSPC
	}
	return nil
}

type info struct {
	name   string
	size   int64
	folder bool
}

func (i info) Name() string       { return i.name }
func (i info) Size() int64        { return i.size }
func (i info) ModTime() time.Time { return time.Time{} }
func (i info) IsDir() bool        { return i.folder }
func (i info) Sys() any           { return nil }
func (i info) Mode() fs.FileMode {
	if i.folder {
		return fs.ModeDir | 0o750
	}
	return 0o640
}
