//go:build !linux

package appliance

import (
	"errors"
	"os"

	"github.com/pandabeardb/panda/slab"
)

// newHandover fails, because this system has no memory files.
func newHandover() (*slab.Handover, error) { return nil, errors.ErrUnsupported }

func newAnonymousFile(name string) (*os.File, error) {
	f, err := os.CreateTemp("", name)
	if err != nil {
		return nil, err
	}
	return f, os.Remove(f.Name())
}
