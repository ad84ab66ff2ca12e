package member

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/pandabeardb/panda/cluster/topology"
)

// CheckFiles returns the error with which Open would refuse a directory's files. It changes no file.
func CheckFiles(dir string) error {
	if self, err := readIdentity(dir); err != nil || self == nil {
		return err
	}
	name := filepath.Join(dir, stateFile)
	if b, err := os.ReadFile(name); err == nil {
		if err := new(topology.State).UnmarshalBinary(b); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return topology.CheckLog(filepath.Join(dir, logFile))
}
