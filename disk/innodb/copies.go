package innodb

import (
	"crypto/rand"
	"errors"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// WithoutCopies calls `run`, which performs crash recovery, while the .ibd files that are copies of others have temporary
// names. It returns those files. Of several files with one tablespace ID, the original is the one that the dictionary
// names. The directory must be discarded if the function fails or is interrupted, as that of a restore is.
func WithoutCopies(folder dio.FS, run func() error) (copies []string, err error) {
	spaces, err := tablespace.FindDuplicates(folder)
	if err != nil {
		return nil, err
	}
	if len(spaces) == 0 {
		return nil, run()
	}
	var tables dictionary
	files := slices.Sorted(maps.Keys(spaces))
	err = withoutFiles(folder, files, func() (err error) {
		tables, err = recoverDictionary(folder)
		return err
	})
	if err != nil {
		return nil, err
	}
	copies = slices.DeleteFunc(files, func(file string) bool {
		entry := tables[strings.TrimSuffix(file, ".ibd")]
		return entry != nil && entry.space == spaces[file]
	})
	return copies, withoutFiles(folder, copies, run)
}

// withoutFiles calls `run` while the files have names that recovery ignores.
func withoutFiles(folder dio.FS, files []string, run func() error) error {
	if len(files) == 0 {
		return run()
	}
	file, aside := files[0], path.Dir(files[0])+"/"+rand.Text()
	if err := folder.Rename(file, aside); err != nil {
		return err
	}
	return errors.Join(withoutFiles(folder, files[1:], run), folder.Rename(aside, file), folder.SyncFolder(path.Dir(file)))
}

// recoverDictionary applies the redo log and reads the dictionary. It keeps the log, so that the next recovery can apply it
// to the files that are absent now.
func recoverDictionary(folder dio.FS) (dictionary, error) {
	names, err := SystemFiles(folder)
	if err != nil || len(names) == 0 {
		return nil, err
	}
	keepLog := errors.New("the redo log is still needed")
	if _, err = tablespace.RecoverLog(folder, names, nil, func([]uint32) error { return keepLog }); err != nil && !errors.Is(err, keepLog) {
		return nil, err
	}
	system, err := tablespace.Open(buffer.New(0), folder, names, dio.ReadOnly, false)
	if err != nil {
		return nil, err
	}
	defer system.Close()
	return readDictionary(system)
}
