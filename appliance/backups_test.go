package appliance

import "testing"

func TestLateStateDoesNotUndoARemoval(t *testing.T) {
	n := new(Node)
	n.noteClusterState(true)
	n.noteRemoval()
	n.noteClusterState(true)
	if n.noteClusterState(false); !n.backups.removed.Load() {
		t.Error("a state of the former cluster has undone the removal")
	}
	if n.noteClusterState(true); n.backups.removed.Load() {
		t.Error("the node counts as removed in its next cluster")
	}
}
