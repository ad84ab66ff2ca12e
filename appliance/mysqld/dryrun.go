package mysqld

import (
	"errors"
	"path/filepath"

	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/dio/overlay"
	"github.com/pandabeardb/panda/disk/sql"
)

// A dry run ends at these limits, so that it adds little to the time and the memory of a long crash recovery.
const dryRunReadBytes, dryRunWriteBytes = 128 << 20, 32 << 20

// DryRun returns the error that the server would report when it opens its files. It changes no file. It runs InnoDB's
// crash recovery, loads the system tables, and recovers the binary log. It returns nil if it cannot tell.
func (c *Config) DryRun() error {
	overlays := map[string]*overlay.FS{}
	folders := func(dir string) (dio.FS, error) {
		if !filepath.IsAbs(dir) {
			dir = filepath.Join(c.DataDir, dir)
		}
		base, err := dio.ReadOnlyFolder(dir)
		if err == nil && overlays[dir] == nil {
			overlays[dir] = overlay.New(base, dryRunReadBytes, dryRunWriteBytes)
		}
		return overlays[dir], err
	}
	folder, err := folders(".")
	if err != nil || c.DataDir == "" {
		return nil // a real start creates the directory, or reports the error
	}
	err = datadir.DryRun(folder, c.DataDir, c.directoryOptions(), func(dir *datadir.Dir) error {
		if err := c.checkAccounts(dir); err != nil {
			return err
		}
		return c.checkBinaryLog(dir, folders)
	})
	for _, o := range overlays {
		if !o.End() || errors.Is(err, datadir.ErrNoInnoDB) || errors.Is(err, datadir.ErrRunning) {
			err = nil
		}
	}
	return err
}

func (c *Config) checkAccounts(dir *datadir.Dir) error {
	if isNew, err := dir.NeedsAccounts(); err != nil || isNew || c.OpenToAll {
		return err
	}
	tables, err := sql.Open(dir)
	if err != nil {
		return err
	}
	defer tables.Close()
	return openAccounts(dir, tables)
}

func (c *Config) checkBinaryLog(dir *datadir.Dir, folders func(string) (dio.FS, error)) error {
	if !c.binlog.enabled || dir.Commits() == nil {
		return nil
	}
	files := c.binaryLogFiles()
	files.Folder = folders
	log, err := binlog.OpenLog(binlog.LogOptions{Files: files, Commits: dir.Commits(), Warn: func(string) {}, Settings: func() binlog.LogSettings { return binlog.LogSettings{} }})
	if err != nil {
		return explainBinaryLog(files, err)
	}
	return log.Files().Close()
}
