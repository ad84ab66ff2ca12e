package archive

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"sync"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

const (
	dataEnd = ".ARZ"
	newEnd  = ".ARN" // extension of a replacement file that is being written
)

// An Engine manages the ARCHIVE tables of a data directory.
type Engine struct {
	disk  dio.FS
	write bool
	boot  uint32

	mu    sync.Mutex
	files map[string]*file
}

// New returns the engine of a data directory. `write` allows changes. `boot` is dio.Boot, or 0 for a file system that
// is not the host's.
func New(folder dio.FS, write bool, boot uint32) *Engine {
	return &Engine{disk: folder, write: write, boot: boot, files: map[string]*file{}}
}

// Open opens a table.
func (e *Engine) Open(t *disk.Table) (disk.OpenTable, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	f := e.files[t.Path+dataEnd]
	if f == nil {
		f = &file{engine: e, name: t.Path + dataEnd}
		if err := f.open(t); err != nil {
			return nil, err
		}
		e.files[f.name] = f
	}
	f.users++
	return &table{file: f, definition: t}, nil
}

func (e *Engine) release(f *file) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	if f.users--; f.users > 0 {
		return nil
	}
	if e.files[f.name] == f {
		delete(e.files, f.name)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	return errors.Join(f.endStream(), f.data.Close())
}

// Create makes an empty table's file.
func (e *Engine) Create(t *disk.Table, d *disk.Details) error {
	definition, err := frm.Append(nil, t)
	if err != nil {
		return err
	}
	f, err := e.disk.Open(t.Path+dataEnd, dio.Create)
	if err != nil {
		return err
	}
	h := newHeader(len(definition))
	if d != nil && d.AutoIncrement > 0 {
		h.put(autoIncrementAt, d.AutoIncrement-1)
	}
	h.seal()
	if err = f.Truncate(0); err == nil {
		_, err = f.WriteAt(append(h[:], definition...), 0)
	}
	return errors.Join(err, f.Sync(), f.Close(), e.disk.SyncFolder(path.Dir(t.Path)))
}

// IsEmpty reports whether the table at a path was closed without rows. It also returns true if the table's file is
// damaged and is too short to hold rows in addition to a table definition of the given size.
func (e *Engine) IsEmpty(table string, definitionBytes int) bool {
	f, err := e.disk.Open(table+dataEnd, dio.ReadOnly)
	if err != nil {
		return false
	}
	defer f.Close()
	size, err := f.Size()
	if err != nil {
		return false
	}
	h, err := readHeader(f, size)
	if errors.Is(err, ErrDamaged) {
		return size <= int64(headerBytes+definitionBytes)
	}
	return err == nil && h[dirtyAt] == 0 && h.get(rowsAt) == 0 && !h.hasChanged()
}

// forget removes the table's file from the set of shared files, so that a later Open does not reuse a file that was
// dropped or renamed.
func (e *Engine) forget(t *disk.Table) {
	e.mu.Lock()
	defer e.mu.Unlock()
	delete(e.files, t.Path+dataEnd)
}

// Drop removes a table's files.
func (e *Engine) Drop(t *disk.Table) (err error) {
	e.forget(t)
	for _, end := range []string{dataEnd, newEnd} {
		if failed := e.disk.Remove(t.Path + end); !errors.Is(failed, fs.ErrNotExist) {
			err = errors.Join(err, failed)
		}
	}
	return errors.Join(err, e.disk.SyncFolder(path.Dir(t.Path)))
}

// Rename moves a table's file.
func (e *Engine) Rename(t, to *disk.Table) error {
	e.forget(t)
	return errors.Join(e.disk.Rename(t.Path+dataEnd, to.Path+dataEnd), e.disk.SyncFolder(path.Dir(t.Path)), e.disk.SyncFolder(path.Dir(to.Path)))
}

// Truncate always fails, because ARCHIVE does not support removing rows.
func (e *Engine) Truncate(t *disk.Table) error { return errno.New(errno.IllegalHa, t.Name) }

// Begin begins a transaction.
func (e *Engine) Begin(disk.TransactionOptions) (disk.Transaction, error) {
	if !e.write {
		return nil, fmt.Errorf("ARCHIVE tables: %w", disk.ErrReadOnly)
	}
	return &transaction{}, nil
}

// A transaction appends rows at once, and flushes them when its statement ends.
type transaction struct {
	changes int
	files   []*file
	failed  error
}

func (x *transaction) flush() {
	for _, f := range x.files {
		f.mu.Lock()
		if f.writer != nil {
			x.failed = errors.Join(x.failed, f.flush())
		}
		f.mu.Unlock()
	}
	x.files = x.files[:0]
}

func (x *transaction) BeginStatement() { x.flush() }

func (x *transaction) Scan(r disk.OpenTable, s *disk.Scan, _ disk.LockMode) (disk.Cursor, error) {
	return r.Scan(s)
}

func (x *transaction) Insert(r disk.OpenTable, values [][]byte) error {
	if err := disk.CheckPackedRow(values); err != nil {
		return err
	}
	t := r.(*table)
	err := t.insert(t.definition, values)
	if err == nil {
		if x.changes++; !slices.Contains(x.files, t.file) {
			x.files = append(x.files, t.file)
		}
	}
	return err
}

func (x *transaction) Update(r disk.OpenTable, _ *disk.Row, _ [][]byte) error {
	return errno.New(errno.IllegalHa, r.Table().Name)
}

func (x *transaction) Delete(r disk.OpenTable, row *disk.Row) error { return x.Update(r, row, nil) }

func (x *transaction) Savepoint() disk.Savepoint { return disk.Savepoint(x.changes) }

func (x *transaction) Undo(to disk.Savepoint) error {
	if int(to) < x.changes {
		return disk.ErrNotUndone
	}
	return nil
}

func (x *transaction) Commit() (err error) {
	x.flush()
	err, x.failed, x.changes = x.failed, nil, 0
	return err
}

func (x *transaction) Rollback() error {
	undone := x.Undo(0)
	return errors.Join(x.Commit(), undone)
}
