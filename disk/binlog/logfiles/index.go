package logfiles

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/disk/dio"
)

const (
	// indexBytesMax is enough for an index of a million files, far more than any real log has.
	indexBytesMax = 64 << 20
	// numberMax is the highest file number (MAX_LOG_UNIQUE_FN_EXT).
	numberMax = 1<<31 - 1

	newSuffix     = ".new"   // the next version of the index
	removalSuffix = ".purge" // a list of files that are being removed
)

// Folders returns an Options.Folder for the host's file system. Relative paths are resolved against dataDir. Folders
// creates no directory.
func Folders(dataDir string) func(dir string) (dio.FS, error) {
	return func(dir string) (dio.FS, error) {
		if !filepath.IsAbs(dir) {
			dir = filepath.Join(dataDir, dir)
		}
		if _, err := dio.ReadOnlyFolder(dir); err != nil {
			return nil, err
		}
		return dio.Folder(dir)
	}
}

// Locate returns the directory of a path and the file's name in it.
func (s *Set) Locate(file string) (dio.FS, string, error) {
	s.foldersMu.Lock()
	defer s.foldersMu.Unlock()
	dir := path.Dir(file)
	folder := s.folders[dir]
	if folder == nil {
		var err error
		if folder, err = s.options.Folder(dir); err != nil {
			return nil, "", err
		}
		s.folders[dir] = folder
	}
	return folder, path.Base(file), nil
}

func (s *Set) openPath(file string, mode dio.Mode) (dio.File, error) {
	folder, name, err := s.Locate(file)
	if err != nil {
		return nil, err
	}
	return folder.Open(name, mode)
}

// readList reads a file of paths. A missing file is an empty list.
func (s *Set) readList(file string) (paths []string, err error) {
	f, err := s.openPath(file, dio.ReadOnly)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	size, err := f.Size()
	if err == nil && size > indexBytesMax {
		err = fmt.Errorf("%s is too large for a log index", file)
	}
	if err != nil {
		return nil, err
	}
	text, err := io.ReadAll(io.NewSectionReader(f, 0, size))
	for line := range strings.Lines(strings.TrimPrefix(string(text), "\ufeff")) {
		if strings.ContainsRune(line, 0) {
			return nil, fmt.Errorf("%s is damaged or in UTF-16: it must list one log file per line", file)
		}
		if line = strings.TrimSpace(line); line != "" {
			paths = append(paths, strings.Replace(line, `.\`, "./", 1)) // written on Windows
		}
	}
	return paths, err
}

// writeList replaces a file of paths atomically and durably.
func (s *Set) writeList(file string, paths []string) error {
	folder, name, err := s.Locate(file)
	if err != nil {
		return err
	}
	f, err := folder.Open(name+newSuffix, dio.Create)
	if err != nil {
		return err
	}
	var text []byte
	for _, p := range paths {
		text = append(append(text, p...), '\n')
	}
	if err = f.Truncate(0); err == nil && len(text) > 0 {
		_, err = f.WriteAt(text, 0)
	}
	if err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err == nil {
		err = folder.Rename(name+newSuffix, name)
	}
	if err != nil {
		folder.Remove(name + newSuffix)
		return err
	}
	return folder.SyncFolder(".")
}

// remove deletes files durably. A missing file is not an error.
func (s *Set) remove(files ...string) (err error) {
	changed := map[string]dio.FS{}
	for _, file := range files {
		folder, name, failed := s.Locate(file)
		if failed == nil {
			if failed = folder.Remove(name); failed == nil {
				changed[path.Dir(file)] = folder
			}
		}
		if !errors.Is(failed, fs.ErrNotExist) {
			err = errors.Join(err, failed)
		}
	}
	for _, folder := range changed {
		err = errors.Join(err, folder.SyncFolder("."))
	}
	return err
}

// removeLogs deletes log files and their checksums.
func (s *Set) removeLogs(files ...string) error {
	var all []string
	for _, file := range files {
		all = append(all, ChecksumPath(file), file)
	}
	return s.remove(all...)
}

// fileNumber returns the number of a log file with the given base name, or 0 for any other file.
func fileNumber(base, name string) uint64 {
	digits, ok := strings.CutPrefix(name, base+".")
	if !ok {
		return 0
	}
	n, _ := strconv.ParseUint(digits, 10, 63)
	return n
}
