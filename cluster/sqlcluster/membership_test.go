package sqlcluster

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/pandabeardb/panda/cluster/topology"
)

// A node whose disk is empty may leave the cluster.
func TestUnreadableDiskIsNotEmpty(t *testing.T) {
	m := &membership{disk: &disk{path: filepath.Join(t.TempDir(), "replicas")}}
	m.view.Store(&view{state: &topology.State{MySQL: &topology.MySQL{Shards: []topology.Shard{{Group: 1}}}}})
	if !m.isEmpty() {
		t.Error("a missing folder has replicas")
	}
	if err := os.Symlink(m.disk.path, m.disk.path); err != nil { // a loop fails for root too
		t.Fatal(err)
	}
	if m.isEmpty() {
		t.Error("a folder that cannot be listed is empty")
	}
}
