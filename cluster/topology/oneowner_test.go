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
func TestAllSlotsKeepOneOwner(t *testing.T) {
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

// newCopied returns a cluster in which every replica has been synced.
func newCopied(t *testing.T, oneOwner bool, nodes route.NodeID, copies int) *State {
	s := &State{OneOwner: oneOwner, Copies: copies}
	for id := range nodes {
		s.Members = append(s.Members, Member{ID: id + 1, Host: fmt.Sprint("host", id), Capacity: 1, Phase: Serving})
		if id == 0 || id == nodes-1 {
			s.Rebalance()
		}
	}
	finishSyncs(t, s)
	return s
}

// finishSyncs reports the missing replicas as synced until none is left, with the leader's MarkDown in between.
func finishSyncs(t *testing.T, s *State) {
	t.Helper()
	for range 5 {
		for _, m := range s.Members {
			missing := map[route.NodeID][]uint16{}
			s.EachMissing(m.ID, func(slot uint16, to route.NodeID) { missing[to] = append(missing[to], slot) })
			for _, to := range s.Members {
				if slots := missing[to.ID]; slots != nil {
					s.AddReplicas(&Copy{From: m.ID, To: to.ID, Slots: slots})
				}
			}
		}
		if s.MarkDown(); s.Target.Moved(s.Table) == 0 {
			return
		}
	}
	t.Fatalf("the syncs repeat without end: slot 0 is on %v, and should be on %v", s.Table.Replicas(0), s.Target.Replicas(0))
}

func TestSyncInPartsFinishesBesideADrainingReplica(t *testing.T) {
	s := newCopied(t, true, 3, 2)
	s.Member(2).Phase = Draining
	s.Rebalance()
	s.AddReplicas(&Copy{From: 1, To: 3, Slots: []uint16{7}})
	if s.MarkDown(); !s.Table.Has(7, 3) {
		t.Error("the first part of the sync is undone")
	}
	if s.FailoverTable().Has(7, 3) || !s.FailoverTable().Has(7, 2) {
		t.Errorf("%v can take over", s.FailoverTable().Replicas(7))
	}
}

// A row holds at most CopiesMax nodes. A new replica must not displace one that is wanted.
func TestNodeIsDrainedFromAFullRow(t *testing.T) {
	for _, oneOwner := range []bool{true, false} {
		for _, drained := range []route.NodeID{1, 2} {
			if !oneOwner && drained == 2 { // with many owners, draining node 1 already covers both an owner and a replica
				continue
			}
			s := newCopied(t, oneOwner, route.CopiesMax+1, route.CopiesMax)
			s.Member(drained).Phase = Draining
			s.Rebalance()
			finishSyncs(t, s)
			if _, left := s.Table.Count(drained); left != 0 {
				t.Errorf("node %d still has %d slots", drained, left)
			}
		}
	}
}

// The owner may have stopped sending changes while its report was delayed.
func TestDelayedReportIsIgnored(t *testing.T) {
	for name, meanwhile := range map[string]func(s *State){
		"Target has changed": func(s *State) { s.Target = s.Target.With(s.Epoch+1, nil, nil) },
		"the owner was down": func(s *State) { s.MarkDown(1); s.MarkUp(1, 0, true) },
	} {
		s := newCopied(t, true, 2, 2)
		report := &Copy{From: 1, To: 2, Slots: []uint16{7}}
		s.MarkDown(2)
		s.MarkUp(2, 0, true)
		s.Epoch++
		report.Epoch = s.Epoch
		meanwhile(s)
		if s.AddReplicas(report); s.Table.Has(7, 2) {
			t.Errorf("%s: the delayed report was accepted", name)
		}
		report.Epoch++
		if s.AddReplicas(report); !s.Table.Has(7, 2) {
			t.Errorf("%s: the repeated report was ignored", name)
		}
	}
}

func TestIncompleteReplicasDoNotBlockEachOther(t *testing.T) {
	s := newCopied(t, true, route.CopiesMax+1, route.CopiesMax)
	lagging := s.Table.Replicas(7)[route.CopiesMax-1]
	s.Member(1).Phase = Draining
	s.Target = withAllRows(s.Target, s.Target.Epoch, placeWhole(s.Target.Replicas(0), s.PlacementMembers(), s.Copies))
	s.RemoveStaleReplicas(&Copy{From: 1, To: lagging, Slots: []uint16{7}})
	s.AddReplicas(&Copy{From: 1, To: s.Target.Replicas(0)[route.CopiesMax-1], Slots: []uint16{7}})
	finishSyncs(t, s)
}
