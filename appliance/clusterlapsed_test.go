package appliance

import (
	"strings"
	"testing"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/internal/testenv"
)

// items counts what the nodes have in memory, copies included.
func items(nodes ...*Node) (n int64) {
	for _, node := range nodes {
		n += node.store.Stats().Items
	}
	return n
}

// TestJoiningNodeDropsItsKeys checks that a joining node drops its old keys. The keys that it receives must be visible,
// even if it ran flush_all earlier or its sequence numbers are ahead of the cluster's.
func TestJoiningNodeDropsItsKeys(t *testing.T) {
	nodes := []*Node{startMember(t, "host0"), startMember(t, "host1")}
	if err := nodes[0].member.Init(2); err != nil {
		t.Fatal(err)
	}
	get, want := setKeys(t, nodes[0])
	for range 3 {
		setKeys(t, nodes[1])
	}
	exchange(t, dial(t, nodes[1].Addrs()[0]), "flush_all\r\nset old 0 0 1\r\nx\r\n", "OK\r\nSTORED\r\n")
	joinTo(t, nodes[1], nodes[0])
	untilAgreed(t, nodes)
	for _, n := range nodes {
		exchange(t, dial(t, n.Addrs()[0]), get+"get old\r\n", want+"END\r\n")
	}
	exchange(t, dial(t, nodes[0].Addrs()[0]), "flush_all\r\n", "OK\r\n")
	exchange(t, dial(t, nodes[1].Addrs()[0]), get, strings.Repeat("END\r\n", strings.Count(get, "\n")))
	setKeys(t, nodes[0])
	testenv.Await(t, "replicas of the keys that were stored after flush_all", func() bool {
		c, err := nodes[0].replica.Check(t.Context())
		return err == nil && c.Changing+c.Different == 0 && items(nodes...) == 2*500
	})
}

// TestStaleValuesDoNotReappear permanently kills the node with the newest values. Stale values from a previous owner of the
// slots must not reappear.
func TestStaleValuesDoNotReappear(t *testing.T) {
	testenv.Slow(t)
	nodes := []*Node{startMember(t, "host0"), startMember(t, "host1")}
	if err := nodes[0].member.Init(1); err != nil {
		t.Fatal(err)
	}
	get, want := setKeys(t, nodes[0])
	joinTo(t, nodes[1], nodes[0])
	untilAgreed(t, nodes)
	testenv.Await(t, "the memory to be freed", func() bool { return items(nodes...) == 500 })

	if err := nodes[0].member.Leave(t.Context(), 2); err != nil {
		t.Fatal(err)
	}
	untilAgreed(t, nodes[:1])
	exchange(t, dial(t, nodes[0].Addrs()[0]), get, want)
	testenv.Await(t, "the departed node to drop its keys", func() bool { return nodes[1].member.Self() == 0 && items(nodes[1]) == 0 })

	joinTo(t, nodes[1], nodes[0])
	untilAgreed(t, nodes)
	owned, _ := nodes[0].member.State().Table.Count(1)
	end(t, nodes[1])
	if err := nodes[0].member.Leave(t.Context(), 3); err != nil {
		t.Fatal(err)
	}
	untilAgreed(t, nodes[:1])
	if owned == route.Slots || items(nodes[0]) > 300 {
		t.Errorf("%d slots, %d items", owned, items(nodes[0]))
	}
}
