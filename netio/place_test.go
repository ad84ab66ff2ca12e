package netio

import (
	"testing"

	"github.com/pandabeardb/panda/netio/numa"
)

func TestConnectionsGoNearTheirQueue(t *testing.T) {
	s, err := New(Config{Loops: 4, Placement: &numa.Plan{LoopNodes: []int{0, 0, 1, 1}}})
	if err != nil {
		t.Fatal(err)
	}
	defer s.close()
	for _, c := range []struct {
		counts     [4]int64
		node, want int
	}{
		{[4]int64{0, 0, 0, 0}, 1, 2},
		{[4]int64{0, 0, 0, 0}, 0, 1}, // the accepting loop
		{[4]int64{0, 1, 1, 1}, 1, 0}, // an idle loop is preferred to one on the same NUMA node
		{[4]int64{40, 41, 51, 50}, 1, 3},
		{[4]int64{40, 41, 51, 51}, 1, 0},
		{[4]int64{5, 4, 3, 4}, -1, 2},
		{[4]int64{5, 4, 4, 3}, 2, 3}, // a node without loops
	} {
		for i, n := range c.counts {
			s.loops[i].count.Store(n)
		}
		if got := s.loops[1].emptiestNear(c.node).id; got != c.want {
			t.Errorf("loops with %v connections, a queue on node %d: loop %d, want %d", c.counts, c.node, got, c.want)
		}
	}
}
