package appliance

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
)

// TestUndoClusterCommands checks that an operator can undo cluster commands, including those sent to the wrong node.
func TestUndoClusterCommands(t *testing.T) {
	testenv.Slow(t)
	nodes := []*Node{startMember(t, "host0"), startMember(t, "host1")}
	first, second := nodes[0].member, nodes[1].member
	for _, n := range nodes {
		if err := n.member.Init(1); err != nil {
			t.Fatal(err)
		}
	}
	get, want := setKeys(t, nodes[1])
	if err := second.Leave(t.Context(), second.Self()); err != nil || second.Self() != 0 {
		t.Fatalf("the only node of a cluster cannot leave it: %v", err)
	}
	exchange(t, dial(t, nodes[1].Addrs()[0]), get, want)
	joinTo(t, nodes[1], nodes[0])
	untilAgreed(t, nodes)
	if got := second.Status().Leader; got != 1 {
		t.Errorf("a non-voter reports that node %d is the leader", got)
	}
	if err := second.Abandon(); err == nil {
		t.Error("a node left by force although the voters are up")
	}

	get, want = setKeys(t, nodes[0])
	if err := first.Drain(t.Context(), 2); err != nil {
		t.Fatal(err)
	}
	testenv.Await(t, "the node to be drained", func() bool {
		owned, _ := first.State().Table.Count(2)
		return owned == 0
	})
	if err := first.Resume(t.Context(), 2); err != nil {
		t.Fatal(err)
	}
	testenv.Await(t, "the node to own slots again", func() bool {
		owned, _ := first.State().Table.Count(2)
		return owned == route.Slots/2
	})
	exchange(t, dial(t, nodes[1].Addrs()[0]), get, want)
	untilAgreed(t, nodes)

	for _, copies := range []int{2, 1} {
		if err := first.SetCopies(t.Context(), copies); err != nil {
			t.Fatal(err)
		}
		testenv.Await(t, "a table with that many replicas", func() bool { // wait for the copy to finish: if the next SetCopies canceled it, the copied items would not be purged
			_, one := first.State().Table.Count(1)
			_, two := first.State().Table.Count(2)
			return one+two == copies*route.Slots
		})
		untilAgreed(t, nodes)
		testenv.Await(t, "the requested number of copies", func() bool { return items(nodes...) == int64(copies)*500 })
	}

	third := startMember(t, "host2")
	var lone strings.Builder
	for i := range 20 {
		exchange(t, dial(t, third.Addrs()[0]), fmt.Sprintf("set lone%d 0 0 1\r\nx\r\n", i), "STORED\r\n")
		fmt.Fprintf(&lone, "get lone%d\r\n", i)
	}
	replace := func() error {
		token, err := first.Token(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return third.member.Replace(t.Context(), 2, nodes[0].config.Cluster.Listen, token)
	}
	if err := replace(); err == nil || !strings.Contains(err.Error(), errLives) {
		t.Fatalf("replacing a live node: %v", err)
	}
	end(t, nodes[1])
	if err := replace(); err != nil {
		t.Fatal(err)
	}
	untilAgreed(t, []*Node{nodes[0], third})
	exchange(t, dial(t, third.Addrs()[0]), lone.String(), strings.Repeat("END\r\n", 20))
	exchange(t, dial(t, third.Addrs()[0]), "set a 0 0 1\r\nx\r\nget a\r\n", "STORED\r\nVALUE a 0 1\r\nx\r\nEND\r\n")
}

const errLives = "the node to be replaced is alive"

// TestNodeMoves restarts a voter at another address, while the other nodes still look for it at the old one.
func TestNodeMoves(t *testing.T) {
	testenv.Slow(t)
	nodes := startCluster(t, 3)
	testenv.Await(t, "three voters", func() bool {
		return len(nodes[0].member.State().Voters) == 3 && len(nodes[2].member.State().Voters) == 3
	})
	get, want := setKeys(t, nodes[0])
	end(t, nodes[2])
	c := nodes[2].config
	c.Cluster.Listen = ports.Address(t)
	again, err := New(t.Context(), c, slog.New(slog.DiscardHandler), nil)
	if err == nil {
		err = again.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { end(t, again) })
	nodes[2] = again
	testenv.Await(t, "the node to own its slots again", func() bool {
		s := nodes[0].member.State()
		owned, _ := s.Table.Count(3)
		return owned > 5000 && s.Member(3).Address == c.Cluster.Listen
	})
	exchange(t, dial(t, again.Addrs()[0]), get, want)
}
