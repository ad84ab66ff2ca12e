package sqlshard

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/pandabeardb/panda/disk/binlog/replicated"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/internal/durable"
)

// The other subfolders of a replica's folder.
const (
	copyFolder  = "copy"  // a copy that is being received
	trashFolder = "trash" // a directory that is being deleted
)

// replacedFolders hold the directories that repairs have replaced. The first folder keeps the oldest directory until
// the operator deletes it. The second folder keeps only the newest directory, so that repeated repairs cannot fill the
// disk.
var replacedFolders = [...]string{"replaced", "replaced-last"}

// A Storage holds a replica's data directory, and the copy that is to replace it.
type Storage interface {
	// Data returns the data directory.
	Data() dio.FS
	// BeginCopy returns an empty folder next to the data directory.
	BeginCopy() (dio.FS, error)
	// DiscardCopy deletes the folder that BeginCopy returned.
	DiscardCopy() error
	// InstallCopy durably replaces the closed directory with the complete copy. If `keep` is set, the old directory is
	// set aside; otherwise it is deleted.
	InstallCopy(keep bool) error
}

// folderStorage is a Storage in a replica's folder.
type folderStorage struct {
	folder string
	data   dio.FS
}

// openStorage opens a replica's folder. If a crash interrupted InstallCopy between its two renames, openStorage
// completes the installation.
func openStorage(folder string) (_ *folderStorage, err error) {
	s := &folderStorage{folder: folder}
	if !exists(s.path(DataFolder)) && exists(filepath.Join(s.path(copyFolder), datadir.ReplicaFile)) {
		err = durable.Rename(s.path(copyFolder), s.path(DataFolder))
	}
	if err == nil { // this also syncs the renames of a killed process, before the former directory is deleted
		s.data, err = dio.Folder(s.path(DataFolder))
	}
	if err == nil {
		err = errors.Join(s.DiscardCopy(), os.RemoveAll(s.path(trashFolder)))
	}
	return s, err
}

func (s *folderStorage) path(name string) string { return filepath.Join(s.folder, name) }
func (s *folderStorage) Data() dio.FS            { return s.data }

// DiscardCopy first recreates the data folder, which is missing if InstallCopy has failed between its renames. Otherwise
// openStorage could install a half-deleted copy, and the next InstallCopy would delete the directory that was set aside.
func (s *folderStorage) DiscardCopy() error {
	if _, err := dio.Folder(s.path(DataFolder)); err != nil {
		return err
	}
	return os.RemoveAll(s.path(copyFolder))
}

func (s *folderStorage) BeginCopy() (dio.FS, error) {
	if err := s.DiscardCopy(); err != nil {
		return nil, err
	}
	return dio.Folder(s.path(copyFolder))
}

func (s *folderStorage) InstallCopy(keep bool) error {
	data, trash := s.path(DataFolder), s.path(trashFolder)
	target := trash
	if keep {
		target = nextReplaced(s.folder)
	}
	err := os.RemoveAll(target)
	if err == nil && exists(data) {
		err = durable.Rename(data, target)
	}
	if err == nil {
		err = durable.Rename(s.path(copyFolder), data)
	}
	if err == nil {
		os.RemoveAll(trash) // the next start tries again
	}
	return err
}

// nextReplaced returns the path in a folder for the next directory that is set aside.
func nextReplaced(folder string) string {
	if first := filepath.Join(folder, replacedFolders[0]); !exists(first) {
		return first
	}
	return filepath.Join(folder, replacedFolders[1])
}

// SetAside moves directories out of a closed replica if they may have rows that exist nowhere else. It puts them in
// another folder, where Replaced finds them. It moves the directories that repairs have replaced, and also the current
// directory if that directory does not match the log. It reports whether it moved any.
func (s *Shard) SetAside(folder string) (kept bool, err error) {
	paths := Replaced(s.options.Folder)
	if (!s.usable.Load() || s.merges.Load() || s.group.Status().Empty) && hasFiles(s.options.Storage.Data()) {
		paths = append(paths, s.path)
	}
	for _, path := range paths {
		target := nextReplaced(folder)
		if err := errors.Join(durable.MkdirAll(folder, 0o700), os.RemoveAll(target)); err != nil {
			return false, err
		}
		if err := durable.Rename(path, target); err != nil {
			return false, err
		}
	}
	return len(paths) > 0, nil
}

// HasDirectory reports whether a replica's folder has a data directory. A new replica has none until its copy is complete.
func HasDirectory(folder string) bool {
	return exists(filepath.Join(folder, DataFolder, datadir.ReplicaFile)) || exists(filepath.Join(folder, copyFolder, datadir.ReplicaFile))
}

// hasFiles reports whether a directory may have anything worth keeping.
func hasFiles(dir dio.FS) bool {
	files, err := dir.List(".")
	return err != nil || slices.ContainsFunc(files, func(f fs.FileInfo) bool { return f.Name() != replicated.RepairFile })
}

// exists reports whether a path exists. It also returns true if the path cannot be examined, so that the caller gets
// the error when it uses the path.
func exists(path string) bool {
	_, err := os.Lstat(path)
	return !errors.Is(err, fs.ErrNotExist)
}

// Replaced returns the paths of the directories that repairs have set aside in a replica's folder.
func Replaced(folder string) (paths []string) {
	for _, name := range replacedFolders {
		if path := filepath.Join(folder, name); exists(path) {
			paths = append(paths, path)
		}
	}
	return paths
}
