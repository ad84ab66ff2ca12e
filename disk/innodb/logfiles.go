package innodb

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
	"syscall"

	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/innodb/redo"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
	"github.com/pandabeardb/panda/disk/innodb/undo"
)

// InUseFile exists from startup until a clean shutdown. MySQL records a clean shutdown only in the redo log. Once the
// log has been removed, only this file shows whether the server had crashed.
const InUseFile = "panda-in-use"

// markInUse creates the InUseFile. A full disk must not stop the start.
func markInUse(folder dio.FS) error {
	f, err := folder.Open(InUseFile, dio.New)
	if err == nil {
		err = errors.Join(f.Close(), folder.SyncFolder("."))
	}
	if errors.Is(err, fs.ErrExist) || errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		return nil
	}
	return err
}

func unmarkInUse(folder dio.FS) error {
	err := folder.Remove(InUseFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return errors.Join(err, folder.SyncFolder("."))
}

var errLogLost = errors.New("ib_logfile0 is missing, and the server did not shut down cleanly, so commits would be lost; put back the latest version of the redo log, or restore a backup. " +
	"If MySQL has shut this directory down cleanly in the meantime, remove the file " + InUseFile)

// replaceRemovedLog creates a new redo log if the old one was removed after a clean shutdown. Removing the log is how
// an operator resizes it in MySQL 5.5.
func replaceRemovedLog(folder dio.FS, names []string, size LogSize) error {
	files, err := folder.List(".")
	has := func(name string) bool {
		return slices.ContainsFunc(files, func(f fs.FileInfo) bool { return f.Name() == name })
	}
	switch {
	case err != nil || has(redo.FirstFile):
		return err
	case has(InUseFile) || has(tablespace.LargeName):
		return errLogLost
	}
	system, err := tablespace.Open(buffer.New(0), folder, names, dio.ReadOnly, false)
	if err != nil {
		return err
	}
	defer system.Close()
	if err := system.CheckClean(folder, undo.IsOurs); err != nil {
		return err
	}
	flushed, err := system.FlushLSN()
	if err != nil {
		return err
	}
	return redo.Create(folder, size, flushed)
}

// checkSkippedSpaces fails if the redo log has changes for a table whose file is missing or has lost its first page.
// Recovery would discard those changes, and the file could not be put back afterwards.
func checkSkippedSpaces(folder dio.FS, names []string, skipped []uint32) error {
	system, err := tablespace.Open(buffer.New(0), folder, names, dio.ReadOnly, false)
	if err != nil {
		return err
	}
	defer system.Close()
	tables, err := readDictionary(system)
	for name, entry := range tables {
		if !slices.Contains(skipped, entry.space) {
			continue
		}
		if err := checkGivenUp(folder, name, "the redo log has changes for"); err != nil {
			return err
		}
	}
	return err
}

// checkGivenUp fails unless the operator has removed the .frm file of a table or a partition that recovery cannot open.
// `need` says why recovery needs it.
func checkGivenUp(folder dio.FS, name, need string) error {
	table, _, _ := strings.Cut(name, "#P#")
	if f, err := folder.Open(table+".frm", dio.ReadOnly); err == nil {
		f.Close()
		return fmt.Errorf("%s.ibd is missing or damaged, and %s it; put back the latest version of the file, or remove %s.frm to give up the table", name, need, table)
	} else if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if database := path.Dir(table); isUnmounted(folder, database) {
		return fmt.Errorf("%s is empty or a link to nothing, and %s %s; mount its disk, or remove %[1]s to give up the database", database, need, table)
	}
	return nil
}

// isUnmounted reports whether a database's folder looks as it does while its disk is absent: it is a dangling link, or
// empty.
func isUnmounted(folder dio.FS, database string) bool {
	files, err := folder.List(database)
	if errors.Is(err, fs.ErrNotExist) {
		entries, _ := folder.List(".")
		return slices.ContainsFunc(entries, func(e fs.FileInfo) bool { return e.Name() == database })
	}
	return err == nil && len(files) == 0
}
