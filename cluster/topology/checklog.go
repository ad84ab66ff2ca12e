package topology

import (
	"errors"

	bolterrors "go.etcd.io/bbolt/errors"
)

// CheckLog reads the pages of a Log's file, unless another process has it open.
func CheckLog(path string) error {
	if err := checkFile(path); !errors.Is(err, bolterrors.ErrTimeout) {
		return err
	}
	return nil
}
