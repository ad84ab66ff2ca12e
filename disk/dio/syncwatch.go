package dio

import (
	"errors"
	"io/fs"
	"syscall"
)

// WatchSyncs returns a file system that calls the callback `failed` before it returns a sync error. The kernel may have
// dropped the pages that it could not write, so a later sync would succeed without making them durable.
func WatchSyncs(folder FS, failed func(error)) FS { return &watchedFS{folder, failed} }

type watchedFS struct {
	FS
	failed func(error)
}

type watchedFile struct {
	File
	failed func(error)
}

func (w *watchedFS) Open(name string, mode Mode) (File, error) {
	f, err := w.FS.Open(name, mode)
	if err != nil || mode&ReadOnly != 0 {
		return f, err
	}
	return &watchedFile{f, w.failed}, nil
}

// SyncFolder does not call `failed` if the folder cannot be opened, for example for lack of descriptors.
func (w *watchedFS) SyncFolder(name string) error {
	err := w.FS.SyncFolder(name)
	if errors.Is(err, syscall.EIO) || errors.Is(err, syscall.ENOSPC) {
		w.failed(err)
	}
	return err
}

func (w *watchedFile) Sync() error {
	err := w.File.Sync()
	if err != nil && !errors.Is(err, fs.ErrClosed) {
		w.failed(err)
	}
	return err
}
