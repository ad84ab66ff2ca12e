package csv

import (
	"errors"
	"fmt"
	"io/fs"
	"path"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio"
)

const (
	dataEnd = ".CSV"
	newEnd  = ".CSN" // extension of the file that will replace the .CSV
)

// An Engine manages the CSV tables of a data directory.
type Engine struct {
	disk    dio.FS
	write   bool
	boot    uint32
	damaged func(error) // receives the error of each skipped line; nil: no line is skipped
}

// New returns the engine of a data directory. `write` allows changes. Unreadable lines are reported to the callback
// `damaged` and skipped; if the callback is nil, such lines are errors. `boot` is dio.Boot, or 0 for a file system that
// is not the host's.
func New(folder dio.FS, write bool, boot uint32, damaged func(error)) *Engine {
	return &Engine{folder, write, boot, damaged}
}

// Create makes an empty table's files.
func (e *Engine) Create(t *disk.Table, _ *disk.Details) error {
	f, err := e.disk.Open(t.Path+dataEnd, dio.Create)
	if err != nil {
		return err
	}
	size, err := f.Size()
	if err == nil { // write the .CSM file first, since every file matches the checksums of an empty file
		err = writeMeta(e.disk, t.Path, meta{closed: true, sums: &checksums{}}, size > 0)
	}
	if err == nil {
		err = errors.Join(f.Truncate(0), f.Sync())
	}
	return errors.Join(err, f.Close(), e.disk.SyncFolder(path.Dir(t.Path)))
}

// Drop removes a table's files.
func (e *Engine) Drop(t *disk.Table) (err error) {
	for _, end := range []string{dataEnd, metaEnd, newEnd} {
		if failed := e.disk.Remove(t.Path + end); failed != nil && !errors.Is(failed, fs.ErrNotExist) {
			err = failed
			break // rows that stay keep their .CSM file
		}
	}
	return errors.Join(err, e.disk.SyncFolder(path.Dir(t.Path)))
}

// Rename moves a table's files.
func (e *Engine) Rename(t, to *disk.Table) (err error) {
	for _, end := range []string{dataEnd, metaEnd} {
		if failed := e.disk.Rename(t.Path+end, to.Path+end); failed != nil && !errors.Is(failed, fs.ErrNotExist) {
			err = failed
			break
		}
	}
	return errors.Join(err, e.disk.SyncFolder(path.Dir(t.Path)), e.disk.SyncFolder(path.Dir(to.Path)))
}

// Truncate makes a table empty.
func (e *Engine) Truncate(t *disk.Table) error { return e.Create(t, nil) }

// Begin begins a transaction.
func (e *Engine) Begin(disk.TransactionOptions) (disk.Transaction, error) {
	if !e.write {
		return nil, fmt.Errorf("CSV's tables: %w", disk.ErrReadOnly)
	}
	return &transaction{tables: map[*table]bool{}}, nil
}

// Open opens a table. Its file is opened when it is needed.
func (e *Engine) Open(definition *disk.Table) (disk.OpenTable, error) {
	return &table{engine: e, definition: definition, count: readMeta(e.disk, definition.Path).rows}, nil
}
