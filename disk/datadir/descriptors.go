package datadir

import (
	"container/list"
	"errors"
	"io/fs"
	"path"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio"
)

// descriptorCache is a folder that closes the files of idle tables and reopens them on demand, so the number of tables
// does not depend on the process's descriptor limit. The engines do not notice.
//
// Lock order: tableFile.mu, then descriptors.mu. Eviction takes tableFile.mu only with TryLock.
type descriptorCache struct {
	dio.FS

	mu     sync.Mutex
	innodb fileGroup               // .ibd
	others fileGroup               // the files of MyISAM and CSV tables
	named  map[string][]*tableFile // the files that an engine has open, by their current names
}

// A fileGroup is the files that share a limit.
type fileGroup struct {
	open list.List // each *tableFile that has a descriptor; the first is the next candidate for eviction
	max  int
}

// The defaults of innodb_open_files and table_open_cache.
const innodbFilesDefault, tablesDefault = 300, 400

func newDescriptorCache(folder dio.FS) *descriptorCache {
	d := &descriptorCache{FS: folder, named: map[string][]*tableFile{}}
	d.setLimits(innodbFilesDefault, tablesDefault)
	return d
}

// LimitOpenFiles sets how many InnoDB files, and how many tables of other engines, keep their
// descriptors while they are idle.
func (d *Dir) LimitOpenFiles(innodbFiles, tables int) { d.descriptors.setLimits(innodbFiles, tables) }

// setLimits leaves at least half of the process's descriptors to connections and temporary files.
func (d *descriptorCache) setLimits(innodbFiles, tables int) {
	share := 1 << 20
	var limit syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit) == nil {
		share = int(min(uint64(limit.Cur)/4, uint64(share)))
	}
	d.mu.Lock()
	d.innodb.max, d.others.max = max(min(innodbFiles, share), 1), max(min(2*tables, share), 2)
	d.mu.Unlock()
	d.trim(&d.innodb, 0)
	d.trim(&d.others, 0)
}

func (d *descriptorCache) Open(name string, mode dio.Mode) (dio.File, error) {
	f := &tableFile{folder: d, name: path.Clean(name), mode: mode}
	switch path.Ext(name) {
	case ".ibd":
		f.group = &d.innodb
	case ".MYD", ".MYI", ".CSV", ".CSM", ".ARZ":
		f.group = &d.others
	default:
		file, err := d.FS.Open(name, mode)
		if disk.IsOutOfDescriptors(err) && d.evictAny() {
			return d.Open(name, mode)
		}
		return file, err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := f.reopen(); err != nil {
		return nil, err
	}
	f.mode &^= dio.Create | dio.New
	f.direct = f.file.Direct()
	return f, nil
}

func (d *descriptorCache) List(name string) ([]fs.FileInfo, error) {
	for {
		if files, err := d.FS.List(name); !disk.IsOutOfDescriptors(err) || !d.evictAny() {
			return files, err
		}
	}
}

func (d *descriptorCache) SyncFolder(name string) error {
	for {
		if err := d.FS.SyncFolder(name); !disk.IsOutOfDescriptors(err) || !d.evictAny() {
			return err
		}
	}
}

func (d *descriptorCache) Rename(source, target string) error {
	source, target = path.Clean(source), path.Clean(target)
	if source == target {
		return d.FS.Rename(source, target)
	}
	if err := d.pin(target); err != nil {
		return err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if err := d.FS.Rename(source, target); err != nil {
		return err
	}
	for _, f := range d.named[source] {
		f.name = target
		d.named[target] = append(d.named[target], f)
	}
	delete(d.named, source)
	return nil
}

func (d *descriptorCache) Remove(name string) error {
	if err := d.pin(path.Clean(name)); err != nil {
		return err
	}
	return d.FS.Remove(name)
}

// pin gives a permanent descriptor to each open file with the given name, because the name is about to be removed.
func (d *descriptorCache) pin(name string) error {
	d.mu.Lock()
	files := slices.Clone(d.named[name])
	d.mu.Unlock()
	for _, f := range files {
		f.pinned.Store(true)
		if file, err := f.acquire(); file != nil {
			f.mu.RUnlock()
		} else if disk.IsOutOfDescriptors(err) {
			return err
		}
	}
	return nil
}

// trim closes idle files until the group has space for the given number of new ones. Files in use may exceed the limit.
func (d *descriptorCache) trim(g *fileGroup, room int) {
	for d.evict(g, func() bool { return g.open.Len()+room > g.max }) {
	}
}

func (d *descriptorCache) evictAny() bool {
	always := func() bool { return true }
	return d.evict(&d.others, always) || d.evict(&d.innodb, always)
}

// evict closes a file that was not used recently, if there is one and the callback `needed` returns true.
func (d *descriptorCache) evict(g *fileGroup, needed func() bool) bool {
	var victim *tableFile
	d.mu.Lock()
	for tries := 2 * g.open.Len(); tries > 0 && victim == nil && needed(); tries-- {
		f := g.open.Front().Value.(*tableFile)
		g.open.MoveToBack(f.element)
		if f.used.Swap(false) || !f.mu.TryLock() {
			continue
		}
		if f.pinned.Load() {
			f.mu.Unlock()
			continue
		}
		victim = f
		g.open.Remove(f.element)
	}
	d.mu.Unlock()
	if victim == nil {
		return false
	}
	defer victim.mu.Unlock()
	// The kernel may forget the write error of a closed file. InnoDB must see that error before its next checkpoint.
	// The other engines guarantee no durability until they sync.
	if g == &d.innodb && victim.unsynced.Swap(false) {
		victim.failed = victim.file.Sync()
	}
	victim.failed = errors.Join(victim.failed, victim.file.Close())
	victim.file, victim.element = nil, nil
	return true
}

// A tableFile is an open file that may be without a descriptor while it is idle.
type tableFile struct {
	folder *descriptorCache
	group  *fileGroup
	direct bool

	name    string        // guarded by folder.mu
	listed  bool          // in folder.named; guarded by folder.mu
	element *list.Element // in group.open, while there is a descriptor

	mu     sync.RWMutex // shared during I/O, exclusive to open or close the descriptor
	mode   dio.Mode
	file   dio.File // nil: no descriptor
	failed error    // returned by all further calls

	used     atomic.Bool // used since the last eviction pass
	unsynced atomic.Bool
	pinned   atomic.Bool // keep the descriptor, because the file cannot be reopened
}

// reopen gets a descriptor. f.mu is held.
func (f *tableFile) reopen() error {
	d := f.folder
	d.trim(f.group, 1)
	for {
		if err := f.tryOpen(); !disk.IsOutOfDescriptors(err) || !d.evictAny() {
			return err
		}
	}
}

// tryOpen opens the file under the folder's lock, so that no Rename can occur between reading the name and opening it.
func (f *tableFile) tryOpen() error {
	d := f.folder
	d.mu.Lock()
	defer d.mu.Unlock()
	file, err := d.FS.Open(f.name, f.mode)
	if err != nil {
		return err
	}
	f.file, f.element = file, f.group.open.PushBack(f)
	f.used.Store(true)
	if !f.listed {
		f.listed, d.named[f.name] = true, append(d.named[f.name], f)
	}
	return nil
}

// acquire returns the descriptor with f.mu held for reading, or an error.
func (f *tableFile) acquire() (dio.File, error) {
	for {
		f.mu.RLock()
		if f.file != nil {
			if !f.used.Load() {
				f.used.Store(true)
			}
			return f.file, nil
		}
		f.mu.RUnlock()
		f.mu.Lock()
		err := f.failed
		if err == nil && f.file == nil {
			err = f.reopen()
		}
		f.mu.Unlock()
		if err != nil {
			return nil, err
		}
	}
}

// withDescriptor runs an operation on the descriptor.
func withDescriptor[T any](f *tableFile, writes bool, operation func(dio.File) (T, error)) (result T, err error) {
	file, err := f.acquire()
	if err != nil {
		return result, err
	}
	defer f.mu.RUnlock()
	result, err = operation(file)
	if writes {
		f.unsynced.Store(true)
	}
	return result, err
}

func (f *tableFile) ReadAt(p []byte, offset int64) (int, error) {
	return withDescriptor(f, false, func(file dio.File) (int, error) { return file.ReadAt(p, offset) })
}

func (f *tableFile) WriteAt(p []byte, offset int64) (int, error) {
	return withDescriptor(f, true, func(file dio.File) (int, error) { return file.WriteAt(p, offset) })
}

func (f *tableFile) ReadVec(buffers [][]byte, offset int64) (int, error) {
	return withDescriptor(f, false, func(file dio.File) (int, error) { return file.ReadVec(buffers, offset) })
}

func (f *tableFile) WriteVec(buffers [][]byte, offset int64) (int, error) {
	return withDescriptor(f, true, func(file dio.File) (int, error) { return file.WriteVec(buffers, offset) })
}

func (f *tableFile) Size() (int64, error) { return withDescriptor(f, false, dio.File.Size) }
func (f *tableFile) Direct() bool         { return f.direct }

func (f *tableFile) Truncate(size int64) error {
	_, err := withDescriptor(f, true, func(file dio.File) (any, error) { return nil, file.Truncate(size) })
	return err
}

func (f *tableFile) Allocate(offset, n int64) error {
	_, err := withDescriptor(f, true, func(file dio.File) (any, error) { return nil, file.Allocate(offset, n) })
	return err
}

func (f *tableFile) Sync() error {
	_, err := withDescriptor(f, false, func(file dio.File) (any, error) {
		f.unsynced.Store(false)
		err := file.Sync()
		if err != nil { // the descriptor remembers the failure and refuses further writes
			f.pinned.Store(true)
		}
		return nil, err
	})
	return err
}

func (f *tableFile) Close() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	d := f.folder
	d.mu.Lock()
	if d.named[f.name] = slices.DeleteFunc(d.named[f.name], func(other *tableFile) bool { return other == f }); len(d.named[f.name]) == 0 {
		delete(d.named, f.name)
	}
	if f.file != nil {
		f.group.open.Remove(f.element)
	}
	d.mu.Unlock()
	err := f.failed
	if f.file != nil {
		err = f.file.Close()
	}
	f.file, f.element, f.failed = nil, nil, fs.ErrClosed
	return err
}
