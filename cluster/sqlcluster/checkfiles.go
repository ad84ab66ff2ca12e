package sqlcluster

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// CheckFiles returns the error with which a Node would refuse its files. It changes no file. servesOwn reports
// whether the Node will certainly open the node's own data directory.
func CheckFiles(dir, replicaDir, dataDir string) (servesOwn bool, err error) {
	var known consent
	if err := readJSON(filepath.Join(dir, consentFile), &known); err != nil {
		return false, err
	}
	if known.Cluster != "" {
		return false, readJSON(filepath.Join(replicaDir, diskFile), &disk{})
	}
	_, superseded := os.Stat(filepath.Join(dataDir, supersededFile))
	_, replicas := os.Stat(filepath.Join(replicaDir, diskFile))
	return errors.Is(superseded, fs.ErrNotExist) && errors.Is(replicas, fs.ErrNotExist), nil
}
