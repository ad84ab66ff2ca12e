package datadir

import (
	"fmt"

	"github.com/pandabeardb/panda/disk"
)

// unsupportedEngine handles tables whose rows are on another server. They can be listed, renamed and dropped.
type unsupportedEngine struct{}

func engineError(t *disk.Table) error {
	return fmt.Errorf("%s: %w: %s", t, ErrUnsupportedEngine, t.Engine)
}

func (unsupportedEngine) Create(t *disk.Table, _ *disk.Details) error { return engineError(t) }
func (unsupportedEngine) Truncate(t *disk.Table) error                { return engineError(t) }
func (unsupportedEngine) Drop(*disk.Table) error                      { return nil }
func (unsupportedEngine) Rename(_, _ *disk.Table) error               { return nil }
