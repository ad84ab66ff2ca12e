package dio

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
)

const (
	folderMode = 0o750 // the owner writes the data, and the group may read it for backups
	fileMode   = 0o640
)

// folder implements FS with the operating system's files.
type folder struct {
	root     string
	readOnly bool
}

// Folder returns the FS of the folder `root`, which it creates if necessary.
func Folder(root string) (FS, error) {
	root, err := filepath.Abs(root)
	if err != nil {
		return nil, err
	}
	parents := changedParents(root)
	if err := os.MkdirAll(root, folderMode); err != nil {
		return nil, err
	}
	for _, parent := range parents {
		if err := (folder{root: parent}).SyncFolder("."); err != nil && !errors.Is(err, fs.ErrPermission) {
			return nil, err
		}
	}
	return folder{root: root}, nil
}

// changedParents returns the folders that gain an entry when `root` is created. They must be synced for `root` to
// survive a crash. Its parent is always included, because `root` may have been created earlier without a sync.
func changedParents(root string) (parents []string) {
	for path := root; ; path = filepath.Dir(path) {
		parent := filepath.Dir(path)
		parents = append(parents, parent)
		if _, err := os.Lstat(parent); err == nil || parent == path {
			return parents
		}
	}
}

// ReadOnlyFolder returns the FS of an existing folder, which another process may be using. It opens every file with
// ReadOnly, and rejects all modifications with syscall.EROFS.
func ReadOnlyFolder(root string) (FS, error) {
	root, err := filepath.Abs(root)
	if err != nil {
		return nil, err
	}
	info, err := os.Stat(root)
	if err == nil && !info.IsDir() {
		err = &fs.PathError{Op: "open", Path: root, Err: syscall.ENOTDIR}
	}
	if err != nil {
		return nil, err
	}
	return folder{root: root, readOnly: true}, nil
}

// refused returns the error for a modification of a read-only folder.
func refused(operation, path string) error {
	return &fs.PathError{Op: operation, Path: path, Err: syscall.EROFS}
}

// writable is like the method `path`, but fails if the folder is read-only.
func (d folder) writable(operation, name string) (string, error) {
	path, err := d.path(operation, name)
	if err == nil && d.readOnly {
		err = refused(operation, path)
	}
	return path, err
}

// path returns the full path of `name`. It rejects a name that leads outside the folder.
func (d folder) path(operation, name string) (string, error) {
	if !fs.ValidPath(name) || strings.ContainsRune(name, filepath.Separator) && filepath.Separator != '/' {
		return "", &fs.PathError{Op: operation, Path: name, Err: fs.ErrInvalid}
	}
	return filepath.Join(d.root, filepath.FromSlash(name)), nil
}

func (d folder) Open(name string, mode Mode) (File, error) {
	path, err := d.path("open", name)
	if err != nil {
		return nil, err
	}
	flags := os.O_RDWR
	if mode&ReadOnly != 0 || d.readOnly {
		flags = os.O_RDONLY
	}
	if d.readOnly && mode&(Create|New) != 0 {
		return nil, refused("open", path)
	}
	if mode&(Create|New) != 0 {
		flags |= os.O_CREATE
	}
	if mode&New != 0 {
		flags |= os.O_EXCL
	}
	f, err := os.OpenFile(path, flags, fileMode)
	if err != nil {
		return nil, err
	}
	info, err := f.Stat()
	if err == nil && !info.Mode().IsRegular() {
		err = &fs.PathError{Op: "open", Path: path, Err: fs.ErrInvalid}
	}
	if err != nil {
		f.Close()
		return nil, err
	}
	aligned := mode&Direct != 0
	file := &diskFile{File: f, aligned: aligned, direct: aligned && bypassCache(f), reads: flags == os.O_RDONLY}
	file.parks.Store(file.direct && mode&Concurrent != 0)
	return file, nil
}

func (d folder) Rename(source, target string) error {
	from, err := d.writable("rename", source)
	if err != nil {
		return err
	}
	to, err := d.writable("rename", target)
	if err != nil {
		return err
	}
	return os.Rename(from, to)
}

func (d folder) Remove(name string) error {
	path, err := d.writable("remove", name)
	if err != nil {
		return err
	}
	return os.Remove(path)
}

func (d folder) MakeFolder(name string) error {
	path, err := d.writable("mkdir", name)
	if err != nil {
		return err
	}
	err = os.Mkdir(path, folderMode)
	if errors.Is(err, fs.ErrExist) {
		if info, infoErr := os.Stat(path); infoErr == nil && info.IsDir() {
			return nil
		}
	}
	return err
}

func (d folder) List(name string) ([]fs.FileInfo, error) {
	path, err := d.path("readdir", name)
	if err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(path)
	if err != nil {
		return nil, err
	}
	infos := make([]fs.FileInfo, 0, len(entries))
	for _, entry := range entries {
		info, err := entry.Info()
		if errors.Is(err, fs.ErrNotExist) {
			continue // removed since ReadDir
		}
		if err != nil {
			return nil, err
		}
		if info.Mode()&fs.ModeSymlink != 0 {
			if target, err := os.Stat(filepath.Join(path, info.Name())); err == nil && target.Mode().IsRegular() {
				info = linkedFile{target, info.Mode()}
			}
		}
		infos = append(infos, info)
	}
	return infos, nil
}

// A linkedFile describes a symbolic link by the size and time of the file that Open finds there.
type linkedFile struct {
	fs.FileInfo
	mode fs.FileMode
}

func (f linkedFile) Mode() fs.FileMode { return f.mode }

func (d folder) SyncFolder(name string) error {
	path, err := d.writable("sync", name)
	if err != nil {
		return err
	}
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_DIRECTORY, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	if err := f.Sync(); !errors.Is(err, syscall.EINVAL) && !errors.Is(err, errors.ErrUnsupported) {
		return err
	}
	return nil // the file system cannot sync directories, as with some shared folders
}

func (d folder) Lock(name string) (io.Closer, error) {
	path, err := d.writable("lock", name)
	if err != nil {
		return nil, err
	}
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, fileMode)
	if err != nil {
		return nil, err
	}
	if err := lockFile(f); err != nil {
		f.Close()
		return nil, &fs.PathError{Op: "lock", Path: path, Err: err}
	}
	return f, nil
}

func (d folder) Space() (free, total int64, err error) { return Space(d.root) }

// Space is FS.Space for a path. Unlike Folder, it creates and syncs nothing.
func Space(path string) (free, total int64, err error) {
	free, total, err = space(path)
	if err != nil {
		return 0, 0, &fs.PathError{Op: "statfs", Path: path, Err: err}
	}
	return free, total, nil
}

// diskFile implements File with an operating system file.
type diskFile struct {
	*os.File
	aligned bool         // the caller asked for direct I/O
	direct  bool         // direct I/O is in effect
	reads   bool         // the file is read-only
	parks   atomic.Bool  // concurrent accesses may park their goroutines
	open    sync.RWMutex // read-locked while the descriptor is in use, write-locked to close it
	syncing sync.Mutex   // serializes Sync, because the kernel reports a failure to only one caller
	failed  atomic.Pointer[error]
}

func (f *diskFile) Direct() bool { return f.direct }

// refuse returns an error if the file's state or the arguments forbid the call.
func (f *diskFile) refuse(operation string, write bool, p []byte, offset int64) error {
	err := f.afterSync(write)
	if err == nil && f.aligned {
		err = CheckAligned(p, offset)
	}
	if err != nil {
		return &fs.PathError{Op: operation, Path: f.Name(), Err: err}
	}
	return nil
}

// afterSync rejects a write if a Sync has failed or the file is read-only.
func (f *diskFile) afterSync(write bool) error {
	if write && f.reads {
		return syscall.EBADF
	}
	if first := f.failed.Load(); write && first != nil {
		return errors.Join(ErrSyncFailed, *first)
	}
	return nil
}

func (f *diskFile) refuseVec(operation string, write bool, buffers [][]byte, offset int64) error {
	for _, b := range buffers {
		if err := f.refuse(operation, write, b, offset); err != nil {
			return err
		}
	}
	return nil
}

// ReadAt and WriteAt call os.File's methods, which do not allocate.
func (f *diskFile) ReadAt(p []byte, offset int64) (n int, err error) {
	if err := f.refuse("read", false, p, offset); err != nil {
		return 0, err
	}
	n, err = f.File.ReadAt(p, offset)
	if f.endsWithin(n) && errors.Is(err, syscall.EINVAL) {
		err = io.EOF
	}
	return n, err
}

func (f *diskFile) WriteAt(p []byte, offset int64) (n int, err error) {
	if err := f.refuse("write", true, p, offset); err != nil {
		return 0, err
	}
	if f.parks.Load() {
		defer accesses.end()
		if accesses.begin() && f.transferParked(true, p, offset) {
			return len(p), nil
		}
	}
	return f.File.WriteAt(p, offset)
}

// endsWithin reports whether a direct read of n bytes reached the end of the file inside a block. The next read would
// then fail as unaligned instead of returning EOF.
func (f *diskFile) endsWithin(n int) bool { return f.direct && n&(BlockSize-1) != 0 }

func (f *diskFile) ReadVec(buffers [][]byte, offset int64) (n int, err error) {
	if err := f.refuseVec("read", false, buffers, offset); err != nil {
		return 0, err
	}
	if len(buffers) == 1 && f.parks.Load() {
		defer accesses.end()
		if accesses.begin() && f.transferParked(false, buffers[0], offset) {
			return len(buffers[0]), nil
		}
	}
	return f.transfer("read", readVec, buffers, offset)
}

func (f *diskFile) WriteVec(buffers [][]byte, offset int64) (n int, err error) {
	if err := f.refuseVec("write", true, buffers, offset); err != nil {
		return 0, err
	}
	return f.transfer("write", writeVec, buffers, offset)
}

// vecMax is how many buffers go into one system call (IOV_MAX of all systems).
const vecMax = 1024

// transfer repeats `call` until all buffers are transferred, since the kernel may transfer less than requested.
func (f *diskFile) transfer(operation string, call func(fd int, buffers [][]byte, offset int64) (int, error),
	buffers [][]byte, offset int64) (n int, err error) {
	raw, err := f.SyscallConn()
	if err != nil {
		return 0, err
	}
	for rest := skip(buffers, 0); len(rest) > 0; {
		var done int
		controlErr := raw.Control(func(fd uintptr) { done, err = call(int(fd), rest[:min(len(rest), vecMax)], offset+int64(n)) })
		switch {
		case controlErr != nil:
			err = controlErr
		case err == syscall.EINTR:
			continue
		case err == nil && done == 0 && operation == "read":
			return n, io.EOF
		case err == nil && done == 0:
			err = io.ErrShortWrite
		}
		if err != nil {
			return n, &fs.PathError{Op: operation, Path: f.Name(), Err: err}
		}
		n += done
		rest = skip(rest, done)
		if len(rest) > 0 && f.endsWithin(n) {
			return n, io.EOF
		}
	}
	return n, nil
}

// skip returns the buffers that remain after n bytes, without leading empty ones. It does not modify the caller's
// slices.
func skip(buffers [][]byte, n int) [][]byte {
	for len(buffers) > 0 && n >= len(buffers[0]) {
		n -= len(buffers[0])
		buffers = buffers[1:]
	}
	if n > 0 {
		rest := make([][]byte, len(buffers))
		copy(rest, buffers)
		rest[0] = rest[0][n:]
		return rest
	}
	return buffers
}

func (f *diskFile) Size() (int64, error) {
	info, err := f.Stat()
	if err != nil {
		return 0, err
	}
	return info.Size(), nil
}

func (f *diskFile) Truncate(size int64) error {
	if err := f.refuse("truncate", true, nil, 0); err != nil {
		return err
	}
	return f.File.Truncate(size)
}

func (f *diskFile) Allocate(offset, n int64) error {
	if err := f.refuse("allocate", true, nil, 0); err != nil {
		return err
	}
	f.open.RLock()
	defer f.open.RUnlock()
	if err := allocate(f.File, offset, n); err != nil {
		return &fs.PathError{Op: "allocate", Path: f.Name(), Err: err}
	}
	return nil
}

func (f *diskFile) Sync() error {
	f.open.RLock()
	defer f.open.RUnlock()
	f.syncing.Lock()
	defer f.syncing.Unlock()
	if err := f.refuse("sync", true, nil, 0); err != nil {
		return err
	}
	if err := syncData(f.File); err != nil {
		return f.failSync(err)
	}
	return nil
}

func (f *diskFile) Close() error {
	f.open.Lock()
	defer f.open.Unlock()
	return f.File.Close()
}

func (f *diskFile) failSync(cause error) error {
	err := error(&fs.PathError{Op: "sync", Path: f.Name(), Err: cause})
	f.failed.CompareAndSwap(nil, &err)
	return err
}
