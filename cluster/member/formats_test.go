package member

import (
	"sync/atomic"
	"testing"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
)

// For a new member, the others count as old until gossip has told their release, but not the other way round. Both
// changes must be reported when they happen, because the periodic work of an idle node runs only every few seconds.
func TestOldPeersAreReportedOnEachChange(t *testing.T) {
	a, b := ports.Address(t), ports.Address(t)
	first, second := openPeer(t, t.TempDir(), a, "s", a, b), openPeer(t, t.TempDir(), b, "s", a, b)
	defer first.Close()
	defer second.Close()
	var has, had atomic.Bool
	second.WatchOldPeers(func(old, below2 bool) {
		has.Store(old || below2)
		had.CompareAndSwap(false, old)
	})
	wantForm(t, first, "<nil>")
	var hadBelow2 atomic.Bool
	first.WatchOldPeers(func(old, below2 bool) {
		hadBelow2.CompareAndSwap(false, below2)
		if old {
			t.Error("the new member counted as old")
		}
	})
	if had.Load() {
		t.Error("a node that is in no cluster has old peers")
	}
	wantForm(t, second, "<nil>")
	if !had.Load() {
		t.Error("a member counted as upgraded before gossip had seen it")
	}
	testenv.Await(t, "the report that the new member may lack level 2", hadBelow2.Load)
	testenv.Await(t, "the report that no peer is old", func() bool { return !has.Load() })
}
