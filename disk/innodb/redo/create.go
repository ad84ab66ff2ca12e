package redo

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/innodb/page"
)

// A Size is the size of a new log. Zero fields mean MySQL's defaults.
type Size struct {
	Files     int   // innodb_log_files_in_group
	FileBytes int64 // innodb_log_file_size: a multiple of 1 MB
}

const (
	newFiles     = 2
	newFileBytes = 5 << 20
	zeroBytes    = 1 << 20 // written at a time
)

// FirstFile is the log file that has the checkpoints.
const FirstFile = "ib_logfile0"

func fileName(i int) string { return fmt.Sprintf("ib_logfile%d", i) }

// Create creates an empty log that continues at an LSN. FirstFile appears last, so a crash leaves a whole log or none.
func Create(folder dio.FS, size Size, lsn uint64) error {
	const unfinished = FirstFile + ".new"
	files, fileBytes := cmp.Or(size.Files, newFiles), cmp.Or(size.FileBytes, newFileBytes)
	if err := folder.Remove(FirstFile); err != nil && !errors.Is(err, fs.ErrNotExist) { // left by an interrupted first start
		return err
	}
	for i := 1; i < files; i++ {
		if err := createFile(folder, fileName(i), fileBytes, nil); err != nil {
			return err
		}
	}
	for i := files; folder.Remove(fileName(i)) == nil; i++ { // left by an earlier log that had more files
	}
	head := make([]byte, page.LogHead+page.LogBlock)
	page.NewLog(head, lsn)
	block := head[page.LogHead:]
	page.SetLogLength(block, int(lsn%page.LogBlock))
	page.SetFirstGroup(block, int(lsn%page.LogBlock))
	page.FinishLogBlock(block, lsn, 0, true)
	err := createFile(folder, unfinished, fileBytes, head)
	if err == nil {
		err = folder.SyncFolder(".")
	}
	if err == nil {
		err = folder.Rename(unfinished, FirstFile)
	}
	if err == nil {
		err = folder.SyncFolder(".")
	}
	return err
}

// createFile fills a file with zeros rather than only allocating it, because otherwise every commit would cost a second
// write for file system metadata.
func createFile(folder dio.FS, name string, size int64, head []byte) error {
	f, err := folder.Open(name, dio.Create)
	if err != nil {
		return err
	}
	zeros := make([]byte, zeroBytes)
	err = f.Truncate(0)
	for at := int64(0); at < size && err == nil; at += zeroBytes {
		_, err = f.WriteAt(zeros, at)
	}
	if head != nil && err == nil {
		_, err = f.WriteAt(head, 0)
	}
	if err == nil {
		err = f.Sync()
	}
	return errors.Join(err, f.Close())
}
