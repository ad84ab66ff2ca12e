//go:build !linux

package pages

import (
	"errors"
	"os"
)

// Allocate does nothing, because there is no portable way to preallocate file space.
func (f File) Allocate(int64, int64) error { return nil }

// Punch is not supported, so free runs keep their memory.
func (f File) Punch(int64, []byte) error { return errors.ErrUnsupported }

func (f File) Space() (free, have int64, ok bool) { return 0, 0, false }

func DropRange(*os.File, int64, int64) {}
