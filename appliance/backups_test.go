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

func TestRestoredLibraryOutdatesADeletion(t *testing.T) {
	const library = "#!lua name=lib\nredis.register_function('f', function() end)"
	n := startCluster(t, 1, redisCluster(t)...)[0]
	c, server := redisClient(t, n), n.redis.server
	c.Call("FUNCTION", "LOAD", library)
	c.Call("FUNCTION", "FLUSH")
	deletion := server.LibraryVersions()
	if err := n.redis.loadEverywhere(t.Context(), [][]byte{[]byte(library)}); err != nil || len(deletion) != 1 {
		t.Fatal(err, deletion)
	}
	deletion[0].Unsettled = false
	if _, err := server.MergeLibraries(deletion, true); err != nil || len(server.Functions()) != 1 {
		t.Errorf("a senior node's earlier deletion has removed the library (%v)", err)
	}
}
