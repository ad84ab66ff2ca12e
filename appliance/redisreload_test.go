package appliance

import (
	"fmt"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/slab"
)

// storedValue returns a string of a node's own store, even if the node only replicates it.
func storedValue(n *Node, db int, key string) (value string) {
	stored := uint16(db)
	if list := n.store.Databases(); db < len(list) {
		stored = list[db]
	}
	k := n.store.Handle(0).Key(stored, []byte(key))
	n.store.Handle(0).Look(&k, 1, func(it slab.Item) { value = string(it.Value()) })
	return value
}

// A replica that restored its copy would discard the owner's next change.
func TestReloadLeavesReplicasAlone(t *testing.T) {
	testenv.Slow(t)
	for _, mode := range []string{"off", "snapshot"} {
		var nodes []*Node
		for i := range 2 {
			nodes = append(nodes, startMember(t, fmt.Sprint("host", i), redisSettings(t, "enable-debug-command yes", "persist.mode", mode, "persist.folder", t.TempDir())...))
		}
		if err := nodes[0].member.Init(2); err != nil {
			t.Fatal(err)
		}
		joinTo(t, nodes[1], nodes[0])
		untilAgreed(t, nodes)
		c := redisClient(t, nodes[0])
		for _, value := range []string{"old", "new"} {
			for i := range 20 {
				wantReply(t, c, "OK", "set", fmt.Sprint("key", i), value)
			}
			for i := range 20 {
				testenv.Await(t, "the value "+value, func() bool { return storedValue(nodes[0], 0, fmt.Sprint("key", i)) == value })
			}
			wantReply(t, c, "OK", "debug", "reload")
			wantReply(t, c, ":20", "dbsize")
		}
	}
}

func TestReloadOnTheOnlyOwnerReachesReplicas(t *testing.T) {
	var nodes []*Node
	for i := range 2 {
		nodes = append(nodes, startMember(t, fmt.Sprint("host", i), redisSettings(t, "enable-debug-command yes", "persist.mode", "snapshot", "persist.folder", t.TempDir())...))
	}
	if err := nodes[0].member.InitOneOwner(2); err != nil {
		t.Fatal(err)
	}
	joinTo(t, nodes[1], nodes[0])
	untilAgreed(t, nodes)
	c := redisClient(t, nodes[0])
	if refused := runLines(c, "", "select 1", "set kept 1", "debug reload", "set gone 1", "debug reload nosave", "set last 1"); len(refused) > 0 {
		t.Fatal(refused)
	}
	testenv.Await(t, "the reloaded keys on the replica", func() bool {
		return storedValue(nodes[1], 1, "last") != "" && storedValue(nodes[1], 1, "kept") != "" && storedValue(nodes[1], 1, "gone") == ""
	})
}
