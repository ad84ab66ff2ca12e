package datadir

import (
	"errors"

	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/dio"
)

// ErrNoInnoDB means that a dry run has ended at the point where a start would create InnoDB's files.
var ErrNoInnoDB = errors.New("the directory is not initialized")

// dryRunPoolBytes is enough to read the dictionary, and to roll back transactions.
const dryRunPoolBytes = 16 << 20

// DryRun opens the directory at `path` through an overlay that absorbs all writes, and then calls `check`.
func DryRun(overlay dio.FS, path string, o Options, check func(*Dir) error) error {
	o.dryRun, o.Budget = true, budgetWith(buffer.New(dryRunPoolBytes))
	defer o.Budget.pool.Abandon()
	d, err := open(overlay, path, o)
	if err != nil {
		return err
	}
	defer d.Close()
	return check(d)
}
