package member

import (
	"path/filepath"

	"github.com/pandabeardb/panda/cluster/topology"
)

// CheckFiles returns the error with which Open would refuse a directory's files. It changes no file.
func CheckFiles(dir string) error {
	if self, err := readIdentity(dir); err != nil || self == nil {
		return err
	}
	if _, err := readState(dir); err != nil {
		return err
	}
	return topology.CheckLog(filepath.Join(dir, logFile))
}
