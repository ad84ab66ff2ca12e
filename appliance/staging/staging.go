package staging

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/pandabeardb/panda/internal/durable"
)

// The staging directory is inside the destination, because the destination may be a mount point. It exists until the
// result is complete.
const (
	stagingName = ".panda-restoring"
	formerName  = ".panda-restore" // earlier releases started servers beside it, so it counts only in an empty directory
)

// Check refuses a directory in which a restore is running or has not finished. A server would start there without the
// data, and without its accounts.
func Check(dir string) error {
	for _, name := range []string{stagingName, formerName} {
		if _, err := os.Lstat(filepath.Join(dir, name)); err != nil {
			continue // the caller reports a directory that cannot be read
		}
		if others, _ := otherEntries(dir); name == stagingName || len(others) == 0 {
			return fmt.Errorf("a restore into %s has not finished (%s exists); if it is no longer running, empty the directory and repeat the restore", dir, name)
		}
	}
	return nil
}

// otherEntries lists a directory, except for staging directories and the file system's own entry.
func otherEntries(dir string) ([]fs.DirEntry, error) {
	entries, err := os.ReadDir(dir)
	return slices.DeleteFunc(entries, func(e fs.DirEntry) bool {
		return e.Name() == "lost+found" || e.Name() == stagingName || e.Name() == formerName
	}), err
}

// errPartial means that the destination has only a part of the result.
var errPartial = errors.New("empty the directory before you repeat the restore")

// Prepare creates and locks the staging directory. The returned function takes the restore's error, and removes that
// directory unless Publish has moved only a part. After a failure, it also removes a destination that Prepare created.
func Prepare(dir string, ownerOfParent bool) (staging string, end func(failure error) error, err error) {
	entries, err := otherEntries(dir)
	created := errors.Is(err, fs.ErrNotExist)
	if err != nil && !created {
		return "", nil, err
	}
	if len(entries) > 0 {
		return "", nil, fmt.Errorf("%s is not empty: it has %s. A restore replaces nothing; name a new directory, or move this one away", dir, entries[0].Name())
	}
	if err := durable.MkdirAll(dir, 0o750); err != nil {
		return "", nil, err
	}
	if parent, err := os.Stat(filepath.Join(dir, "..")); err == nil && created && ownerOfParent && os.Geteuid() == 0 {
		if owner, ok := parent.Sys().(*syscall.Stat_t); ok {
			if err := os.Lchown(dir, int(owner.Uid), int(owner.Gid)); err != nil {
				return "", nil, errors.Join(err, os.Remove(dir))
			}
		}
	}
	lock, err := os.Open(dir)
	if err != nil {
		return "", nil, err
	}
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); errors.Is(err, syscall.EWOULDBLOCK) {
		return "", nil, errors.Join(fmt.Errorf("another restore is writing to %s", dir), lock.Close())
	}
	staging = filepath.Join(dir, stagingName)
	if err := cmp.Or(os.RemoveAll(filepath.Join(dir, formerName)), os.RemoveAll(staging), durable.MkdirAll(staging, 0o700)); err != nil { // a restore that was killed leaves its staging directory behind
		return "", nil, errors.Join(err, lock.Close())
	}
	return staging, func(failure error) error {
		defer lock.Close()
		if errors.Is(failure, errPartial) {
			return nil
		}
		err := cmp.Or(os.RemoveAll(staging), durable.SyncDir(dir))
		if failure != nil && created {
			os.Remove(dir) // fails if the directory is not empty
		}
		return err
	}, nil
}

// Publish moves the entries of `staging`, which is the staging directory or a directory in it, into dir.
// When run as root, it changes the files' owner to the owner of dir.
func Publish(staging, dir string) error {
	info, err := os.Stat(dir)
	if err != nil {
		return err
	}
	if owner, ok := info.Sys().(*syscall.Stat_t); ok && os.Geteuid() == 0 && owner.Uid != 0 {
		err := filepath.WalkDir(staging, func(name string, _ fs.DirEntry, err error) error {
			return cmp.Or(err, os.Lchown(name, int(owner.Uid), int(owner.Gid)))
		})
		if err != nil {
			return err
		}
	}
	entries, err := os.ReadDir(staging)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if _, err := os.Lstat(filepath.Join(dir, e.Name())); err == nil {
			return fmt.Errorf("%s appeared during the restore; has a server started there?", filepath.Join(dir, e.Name()))
		}
	}
	for _, e := range entries {
		if err := durable.Rename(filepath.Join(staging, e.Name()), filepath.Join(dir, e.Name())); err != nil {
			return fmt.Errorf("%w; %w", err, errPartial)
		}
	}
	return nil
}
