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

// A cluster's node whose replica is damaged goes on running without MySQL, so its intact components still write to
// their files.
var (
	// transientFiles may be created or removed by a running node.
	transientFiles = regexp.MustCompile(`(^|/)(panda-in-use|panda-reserve|panda-partition-reserve\.new|panda-statistics)$`)
	keyspaceFiles  = regexp.MustCompile(`^(KEYSPACE|\d+\.log)$`)
	memberFiles    = regexp.MustCompile(`^cluster/(node.json|starts|state|topology.db)$|^mysql/panda-superseded$|/data/mysql-bin.(crc-)?0+2$|\.raft$`)
	// recoveredFiles are written by InnoDB's crash recovery. Without a crash, InnoDB writes only a checkpoint to
	// ib_logfile0.
	recoveredFiles = regexp.MustCompile(`/(ibdata1|panda-replica-pages)$|\.ibd$`)
)

// A damaged file can leave a node running without MySQL. mayWrite reports whether such a node may change or create
// another file.
func mayWrite(state, damaged, name string, isNew bool) bool {
	switch {
	case keyspaceFiles.MatchString(name), transientFiles.MatchString(name):
		return true
	case isNew: // a node prepares to fetch what it has lost from other nodes
		return strings.HasPrefix(name+"/", damaged+"/") || path.Ext(name) == ".raft" && path.Ext(damaged) == ".raft"
	case name == damaged:
		return false
	}
	return path.Base(name) == "ib_logfile0" || memberFiles.MatchString(name) || isKilled(state) && recoveredFiles.MatchString(name)
}

// checkUnchanged compares the files after a refusal with their earlier checksums. A process that exits must not change
// any file.
func (s *site) checkUnchanged(state, damaged string, before map[string]uint32, hasRun bool) {
	after := sumFiles(s.t, s.folderOf(state))
	for name := range before {
		if _, exists := after[name]; !exists && !(hasRun && transientFiles.MatchString(name)) {
			s.t.Errorf("the refusal removed %s", name)
		}
	}
	for name, sum := range after {
		if old, existed := before[name]; (!existed || sum != old) && !(hasRun && mayWrite(state, damaged, name, !existed)) {
			s.t.Errorf("the refusal wrote %s", name)
		}
	}
}

// sumFiles returns the checksums of the files below a folder. The checksum of a folder or an unreadable file is 0.
func sumFiles(t *testing.T, folder string) map[string]uint32 {
	sums := map[string]uint32{}
	must(t, filepath.WalkDir(folder, func(path string, _ fs.DirEntry, _ error) error {
		if name, _ := filepath.Rel(folder, path); name != "." {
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
