package datadir

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/pandabeardb/panda/disk/dio"
)

// An ownerFS makes the directory's owner the owner of the files that root creates. Otherwise that user's server could
// not open them.
type ownerFS struct {
	dio.FS
	root     string
	uid, gid int
}

// withOwner wraps the file system of a directory if the process runs as root and the directory belongs to another user.
func withOwner(folder dio.FS, root string) dio.FS {
	info, err := os.Stat(root)
	if err != nil || os.Geteuid() != 0 {
		return folder
	}
	if owner, ok := info.Sys().(*syscall.Stat_t); ok && owner.Uid != 0 {
		return &ownerFS{folder, root, int(owner.Uid), int(owner.Gid)}
	}
	return folder
}

func (o *ownerFS) giveAway(name string) error {
	err := os.Lchown(filepath.Join(o.root, name), o.uid, o.gid)
	if errors.Is(err, fs.ErrPermission) { // as in a container without CAP_CHOWN
		return nil
	}
	return err
}

func (o *ownerFS) Open(name string, mode dio.Mode) (dio.File, error) {
	if mode&(dio.Create|dio.New) == 0 {
		return o.FS.Open(name, mode)
	}
	f, err := o.FS.Open(name, mode|dio.New)
	if errors.Is(err, fs.ErrExist) && mode&dio.New == 0 { // a file that exists keeps its owner
		return o.FS.Open(name, mode&^dio.Create)
	}
	if err != nil {
		return nil, err
	}
	if err := o.giveAway(name); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

func (o *ownerFS) MakeFolder(name string) error {
	if _, err := os.Lstat(filepath.Join(o.root, name)); err == nil {
		return o.FS.MakeFolder(name)
	}
	if err := o.FS.MakeFolder(name); err != nil {
		return err
	}
	return o.giveAway(name)
}
