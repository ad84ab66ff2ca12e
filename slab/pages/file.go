package pages

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// File is a file that backs a Mapping. It is locked while it is open, because two processes would corrupt each other's
// data.
type File struct{ *os.File }

// OpenFile opens or creates the file, and locks it.
func OpenFile(name string) (File, error) {
	f, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return File{}, err
	}
	info, err := f.Stat()
	if err == nil && !info.Mode().IsRegular() {
		err = fmt.Errorf("%s: %w", name, ErrFileKind)
	}
	if err == nil {
		err = lockFile(f)
	}
	if err != nil {
		f.Close()
		return File{}, err
	}
	return File{f}, nil
}

func lockFile(f *os.File) error {
	for {
		switch err := unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB); err {
		case nil:
			return nil
		case unix.EINTR:
		case unix.EWOULDBLOCK:
			return fmt.Errorf("%s: %w", f.Name(), ErrFileInUse)
		default:
			return fmt.Errorf("%s: %w", f.Name(), os.NewSyscallError("flock", err))
		}
	}
}

// Resize sets the file's size without allocating space. If `empty` is true, it also discards the existing content.
func (f File) Resize(n int64, empty bool) error {
	if empty {
		if err := f.Truncate(0); err != nil {
			return err
		}
	}
	return f.Truncate(n)
}

// CheckSpace returns ErrFileSpace if the file system has no room for the file to reach n bytes.
func (f File) CheckSpace(n int64) error {
	free, have, ok := f.Space()
	if !ok || free+have >= n {
		return nil
	}
	return fmt.Errorf("%s: %w: the file needs %d bytes, %d are allocated, and %d are free", f.Name(), ErrFileSpace, n, have, free)
}

// Errors of a File.
var (
	ErrFileKind  = errors.New("slab: the memory file is not a regular file")
	ErrFileInUse = errors.New("slab: the memory file is in use by another process")
	ErrFileSpace = errors.New("slab: the memory file's file system is too small for the limit")
)
