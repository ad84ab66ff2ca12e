package topology

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/internal/testenv"
)

// Whatever happens to members and replicas, all slots have the same owner, and a new owner already had a replica of
// every slot.
func TestOneOwnerStaysOne(t *testing.T) {
	rng := rand.New(rand.NewPCG(uint64(testenv.Seed(t)), 1))
	s := &State{OneOwner: true, Copies: 3}
	for id := range route.NodeID(4) {
		s.Members = append(s.Members, Member{ID: id + 1, Host: fmt.Sprint("host", id), Capacity: 1, Phase: Serving})
		s.Rebalance()
	}
	halves := [2][]uint16{}
	for slot := range uint16(route.Slots) {
		halves[slot%2] = append(halves[slot%2], slot)
	}
	changes := 0
	for step := range testenv.Scale(300, 5000) {
		before := completeReplicas(s.Table)
		s.Epoch++
		m := &s.Members[rng.IntN(len(s.Members))]
		report := &Copy{From: before[0], To: m.ID, Slots: halves[rng.IntN(2)]}
		switch n := rng.IntN(20); {
		case n == 0:
			s.MarkDown(m.ID)
		case n == 1:
			s.RemoveStaleReplicas(report)
		case n == 2 && len(s.PlacementMembers()) > 1:
			m.Phase = Draining
			s.Rebalance()
		case n < 5:
			m.Phase = Serving
			s.Rebalance()
		case m.Down:
			s.MarkUp(m.ID, 0, true)
		default:
			s.AddReplicas(report)
		}
		owner := s.Table.Owner(0)
		if owned, _ := s.Table.Count(owner); owned != route.Slots {
			t.Fatalf("step %d: node %d owns %d slots", step, owner, owned)
		}
		if owner == before[0] {
			continue
		}
		if changes++; !slices.Contains(before, owner) && owner != report.To {
			t.Fatalf("step %d: node %d became the owner, but only %v had all slots", step, owner, before)
		}
		if old := s.Member(before[0]); !old.Down && old.Phase == Serving && s.Target.Has(0, old.ID) {
			t.Fatalf("step %d: node %d lost the slots without a reason", step, old.ID)
		}
	}
	if changes == 0 {
		t.Error("the owner never changed")
	}
}

// The leader calls MarkDown twice a second, usually without a dead node. That must not undo the first part of a sync.
func TestSyncInPartsFinishes(t *testing.T) {
	s := &State{OneOwner: true, Copies: 3}
	for id := range route.NodeID(3) {
		s.Members = append(s.Members, Member{ID: id + 1, Host: fmt.Sprint("host", id), Capacity: 1, Phase: Serving})
		s.Rebalance()
	}
	report := func(to route.NodeID, half int) *Copy {
		s.Epoch++
		c := &Copy{From: 1, To: to, Epoch: s.Epoch}
		for slot := range route.Slots / 2 {
			c.Slots = append(c.Slots, uint16(2*slot+half))
		}
		return c
	}
	for half := range 2 {
		s.AddReplicas(report(2, half))
		s.MarkDown()
		s.Rebalance()
	}
	if !hasAllSlots(s.Table, 2) {
		t.Fatal("the replica lacks slots after both halves were synced")
	}

	early := report(3, 0)
	s.AddReplicas(early)
	s.MarkDown(2) // this drops the incomplete replica, too
	s.AddReplicas(early)
	if _, has := s.Table.Count(3); has != 0 {
		t.Errorf("a repeated report has given %d slots back to a dropped replica", has)
	}
	s.AddReplicas(report(3, 0))
	s.MarkDown(3)
	if _, has := s.Table.Count(3); has != 0 {
		t.Errorf("a dead replica has kept %d slots", has)
	}
}
