package member

// A member that is started as a single server has only some of the cluster's keys, and the cluster would discard its
// writes when it returns. Both steps therefore need the operator's consent. Earlier releases allowed such a start, so a
// directory that one of them has used last needs no consent for the first step.

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/internal/durable"
)

// aloneFile exists if a member has served its keys as a single server.
const aloneFile = "served-alone"

// CheckAlone returns an error if the node with the given directory must not serve its keys as a single server.
// Otherwise it reports whether the node's cluster has other members. If so, the caller must call RecordAlone.
func CheckAlone(dir string) (hasOthers bool, err error) {
	self, _ := readIdentity(dir) // with a damaged file, the node cannot return to its cluster
	if self == nil {
		return false, nil
	}
	if s, _ := readState(dir); s != nil && !slices.ContainsFunc(s.Members, func(m topology.Member) bool { return m.ID != self.ID }) {
		return false, nil
	}
	if readStarts(dir, self) != nil {
		return true, Refusal{fmt.Errorf("this is node %d of a cluster, but cluster.listen is not set. Set it, or remove %s to serve only this node's keys, "+
			"which may be outdated", self.ID, filepath.Join(dir, startsFile))}
	}
	return true, nil
}

// RecordAlone records that a member is about to serve its keys as a single server.
func RecordAlone(dir string) error {
	return durable.WriteFile(filepath.Join(dir, aloneFile), nil, 0o600)
}

// checkNeverAlone refuses the return of a member that has served as a single server.
func checkNeverAlone(dir string) error {
	name := filepath.Join(dir, aloneFile)
	_, err := os.Stat(name)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	return Refusal{fmt.Errorf("this node has run without cluster.listen, and its cluster would discard the writes of that time. "+
		"Start it that way again to copy any keys that you need; then remove %s", name)}
}
