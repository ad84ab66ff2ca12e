package durable

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// WriteFile replaces the contents of a file atomically.
func WriteFile(name string, data []byte, mode fs.FileMode) error { return write(name, data, mode, nil) }

// Rewrite is WriteFile for a file that belongs to the operator. An existing file keeps its mode, and also its owner and
// group as far as the process may set them. Only a new file gets the given mode.
func Rewrite(name string, data []byte, mode fs.FileMode) error {
	old, err := os.Stat(name)
	if err != nil {
		return WriteFile(name, data, mode)
	}
	owner, _ := old.Sys().(*syscall.Stat_t)
	return write(name, data, old.Mode(), owner)
}

func write(name string, data []byte, mode fs.FileMode, owner *syscall.Stat_t) error {
	f, err := os.CreateTemp(filepath.Dir(name), filepath.Base(name)+".*.new")
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	err = errors.Join(err, chmod(f, mode))
	if owner != nil && f.Chown(int(owner.Uid), int(owner.Gid)) != nil {
		f.Chown(-1, int(owner.Gid)) // any member of the group may do this
	}
	if err = errors.Join(err, f.Sync(), f.Close()); err == nil {
		err = Rename(f.Name(), name)
	}
	if err != nil {
		os.Remove(f.Name())
	}
	return err
}

// chmod sets a file's mode. It tolerates file systems without permissions, such as FAT.
func chmod(f *os.File, mode fs.FileMode) error {
	if err := f.Chmod(mode); !errors.Is(err, fs.ErrPermission) && !errors.Is(err, errors.ErrUnsupported) {
		return err
	}
	return nil
}

// Rename calls os.Rename and then syncs both directories. The caller must already have synced the file.
func Rename(source, target string) error {
	if err := os.Rename(source, target); err != nil {
		return err
	}
	err := SyncDir(filepath.Dir(target))
	if filepath.Dir(source) != filepath.Dir(target) {
		err = errors.Join(err, SyncDir(filepath.Dir(source)))
	}
	return err
}

// MkdirAll is like os.MkdirAll, but also syncs every directory that gained an entry.
func MkdirAll(dir string, mode fs.FileMode) error {
	var parents []string
	for path := filepath.Clean(dir); path != filepath.Dir(path); path = filepath.Dir(path) {
		if _, err := os.Lstat(path); err == nil {
			break
		}
		parents = append(parents, filepath.Dir(path))
	}
	err := os.MkdirAll(dir, mode)
	for i := 0; i < len(parents) && err == nil; i++ {
		err = SyncDir(parents[i])
	}
	return err
}

// SyncDir makes the creations, renames and removals in a directory durable. It succeeds if the directory is unreadable
// or its file system cannot sync directories, because nothing more can be done.
func SyncDir(dir string) error {
	d, err := os.Open(dir)
	if err == nil {
		err = errors.Join(d.Sync(), d.Close())
	}
	if errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EINVAL) || errors.Is(err, errors.ErrUnsupported) {
		return nil
	}
	return err
}
