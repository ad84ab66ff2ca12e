package myisam

import (
	"errors"
	"fmt"
	"io/fs"
	"path"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio"
)

// Create makes an empty table's files.
func (e *Engine) Create(t *disk.Table, d *disk.Details) error {
	return errors.Join(e.CreateUnsynced(t, d), e.disk.SyncFolder(path.Dir(t.Path)))
}

// CreateUnsynced is Create for a caller that syncs the table's folder afterwards.
func (e *Engine) CreateUnsynced(t *disk.Table, d *disk.Details) error {
	next := uint64(0)
	if d != nil && d.AutoIncrement > 0 {
		next = d.AutoIncrement - 1
	}
	header, err := newHeader(t, next)
	if err != nil {
		return err
	}
	if err = e.make(t.Path+".MYD", nil); err == nil {
		e.protectEmpty(t.Path, header)
		err = e.make(t.Path+".MYI", header)
	}
	return err
}

// make creates or overwrites a file. The file is durable once its folder is synced.
func (e *Engine) make(name string, data []byte) error {
	f, err := e.disk.Open(name, dio.Create|dio.New)
	switch {
	case errors.Is(err, fs.ErrExist):
		if f, err = e.disk.Open(name, dio.Create); err != nil {
			return err
		}
		err = f.Truncate(0)
	case err != nil:
		return err
	case len(data) == 0:
		return f.Close()
	}
	if err == nil && len(data) > 0 {
		_, err = f.WriteAt(data, 0)
	}
	return errors.Join(err, f.Sync(), f.Close())
}

// CheckClosed returns an error if the table is open.
func (e *Engine) CheckClosed(t *disk.Table) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.stores[t.Path] != nil {
		return fmt.Errorf("%s: %w", t, ErrInUse)
	}
	return nil
}

// Drop removes a table's files.
func (e *Engine) Drop(t *disk.Table) error {
	return errors.Join(e.DropUnsynced(t), e.disk.SyncFolder(path.Dir(t.Path)))
}

// DropUnsynced is Drop for a caller that syncs the table's folder afterwards.
func (e *Engine) DropUnsynced(t *disk.Table) error {
	if err := e.CheckClosed(t); err != nil {
		return err
	}
	var failed error
	for _, end := range []string{".MYI", ".MYD"} {
		if err := e.disk.Remove(t.Path + end); err != nil && !errors.Is(err, fs.ErrNotExist) {
			failed = errors.Join(failed, err)
		}
	}
	e.removeSumFile(t.Path)
	e.removeRepairFiles(t.Path)
	return failed
}

// Rename moves a table's files.
func (e *Engine) Rename(t, to *disk.Table) error {
	if err := e.CheckClosed(t); err != nil {
		return err
	}
	err := e.disk.Rename(t.Path+".MYD", to.Path+".MYD")
	if err == nil {
		if err = e.disk.Rename(t.Path+".MYI", to.Path+".MYI"); err != nil {
			err = errors.Join(err, e.disk.Rename(to.Path+".MYD", t.Path+".MYD"))
		}
	}
	if err == nil {
		e.RenameSums(t.Path, to.Path)
	}
	if path.Dir(t.Path) != path.Dir(to.Path) {
		err = errors.Join(err, e.disk.SyncFolder(path.Dir(t.Path)))
	}
	return errors.Join(err, e.disk.SyncFolder(path.Dir(to.Path)))
}

// mark marks a table's index file as open and empty, so that a repair after a crash expects no rows.
func (e *Engine) mark(name string, h *Header) error {
	f, err := e.disk.Open(name, 0)
	if err != nil {
		return err
	}
	state := h.State
	state.OpenCount, state.Records, state.stamp = state.OpenCount+1, 0, 0
	_, err = f.WriteAt(state.appendState(nil), stateAt)
	return errors.Join(err, f.Sync(), f.Close())
}
