package accidents

import (
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// A node starts its parts one after the other. The intact ones write their own files before a later part refuses to
// start.
var (
	// transientFiles may be created or removed by any start.
	transientFiles = regexp.MustCompile(`(^|/)(panda-in-use|panda-reserve|panda-statistics)$`)
	keyspaceFiles  = regexp.MustCompile(`^(KEYSPACE|\d+\.log)$`)
	// memberFiles are written by a cluster's node, which goes on running without MySQL.
	memberFiles = regexp.MustCompile(`^cluster/(node.json|state|topology.db)$|^mysql/panda-superseded$|/data/mysql-bin.0+2$|\.raft$`)
	// recoveredFiles are written by InnoDB's crash recovery. Without a crash, it writes only a checkpoint to ib_logfile0.
	recoveredFiles = regexp.MustCompile(`/(ibdata1|panda-replica-pages)$|\.ibd$`)
)

// mayWrite reports whether a node may change or add another file when a damaged file prevents it from starting.
func mayWrite(state, damaged, name string, isNew bool) bool {
	switch {
	case isCopy(state) || !strings.HasPrefix(damaged, "mysql") && !strings.HasPrefix(damaged, "cluster"):
		return false
	case keyspaceFiles.MatchString(name):
		return true
	case isNew: // a node prepares to fetch its lost data from other nodes
		return isCluster(state) && (strings.HasPrefix(name+"/", damaged+"/") || path.Ext(name) == ".raft" && path.Ext(damaged) == ".raft")
	case name == damaged:
		return false
	}
	return path.Base(name) == "ib_logfile0" || memberFiles.MatchString(name) || isKilled(state) && recoveredFiles.MatchString(name)
}

// checkUnchanged compares the files after a refusal with their earlier checksums.
func (s *site) checkUnchanged(state, damaged string, before map[string]uint32) {
	after := sumFiles(s.t, s.folderOf(state))
	for name := range before {
		if _, exists := after[name]; !exists {
			s.t.Errorf("the refusal removed %s", name)
		}
	}
	for name, sum := range after {
		if old, existed := before[name]; (!existed || sum != old) && !mayWrite(state, damaged, name, !existed) {
			s.t.Errorf("the refusal wrote %s", name)
		}
	}
}

// sumFiles returns the checksums of the files below a folder. The checksum of a folder or an unreadable file is 0.
func sumFiles(t *testing.T, folder string) map[string]uint32 {
	sums := map[string]uint32{}
	must(t, filepath.WalkDir(folder, func(path string, _ fs.DirEntry, _ error) error {
		if name, _ := filepath.Rel(folder, path); name != "." && !transientFiles.MatchString(name) {
			sum := crc32.NewIEEE()
			if f, err := os.Open(path); err == nil {
				io.Copy(sum, f)
				f.Close()
			}
			sums[name] = sum.Sum32()
		}
		return nil
	}))
	return sums
}
