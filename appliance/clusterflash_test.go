package appliance

import (
	"path/filepath"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/slab"
)

// TestValuesOnFlashReachNewReplica also checks that anti-entropy accepts a replica that has the values in memory.
func TestValuesOnFlashReachNewReplica(t *testing.T) {
	testenv.Slow(t)
	first := startMember(t, "host0", "flash.files", filepath.Join(t.TempDir(), "flash")+":64MB")
	first.store.SetTierRules(slab.TierRules{})
	if err := first.member.Init(2); err != nil {
		t.Fatal(err)
	}
	untilAgreed(t, []*Node{first})
	keys := []string{"a", "b", "c", "d", "e", "f", "g", "h"}
	putOnFlash(t, first, dial(t, first.Addrs()[0]), keys...)
	second := startMember(t, "host1")
	joinTo(t, second, first)
	nodes := []*Node{first, second}
	untilAgreed(t, nodes)
	for _, n := range nodes {
		if c, err := n.replica.Check(t.Context()); c.Different > 0 || c.Equal == 0 || err != nil {
			t.Errorf("the comparison gives %+v: %v", c, err)
		}
	}
	h := second.store.Handle(0)
	for _, key := range keys {
		k, got := h.Key(0, []byte(key)), ""
		if h.Look(&k, second.store.NowMS(), func(it slab.Item) { got = string(it.AppendValue(nil)) }); got != flashText(key) {
			t.Errorf("the new node has %q for %s", got, key)
		}
	}
}
