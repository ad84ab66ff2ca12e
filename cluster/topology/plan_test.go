package topology_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/internal/testenv"
)

// A model tracks which processes really have each slot's data.
type model struct {
	t    *testing.T
	s    *topology.State
	has  [route.Slots]map[route.NodeID]bool
	rng  *rand.Rand
	next int64
}

func (m *model) join() {
	m.s.Last++
	m.next++
	id := m.s.Last
	m.s.Members = append(m.s.Members, topology.Member{ID: id, Host: fmt.Sprint(id), Capacity: 1, Phase: topology.Serving, Generation: m.next})
	m.s.Rebalance()
}

// copyAll simulates the owners: it copies the missing replicas, and reports them.
func (m *model) copyAll(some bool) {
	for _, owner := range slices.Clone(m.s.Members) {
		if owner.Down {
			continue
		}
		copies := map[route.NodeID]*topology.Copy{}
		m.s.EachMissing(owner.ID, func(slot uint16, to route.NodeID) {
			if some && m.rng.IntN(2) == 0 {
				return
			}
			if copies[to] == nil {
				copies[to] = &topology.Copy{From: owner.ID, To: to, Generation: m.s.Member(to).Generation}
			}
			copies[to].Slots = append(copies[to].Slots, slot)
			m.has[slot][to] = true
		})
		for _, c := range copies {
			m.s.AddReplicas(c)
		}
	}
	m.check("copies")
}

// check verifies that every node in the table has the data, and that every slot has an owner.
func (m *model) check(after string) {
	m.t.Helper()
	for slot := range uint16(route.Slots) {
		row := m.s.Table.Replicas(slot)
		if len(row) == 0 {
			m.t.Fatalf("after %s: slot %d has no owner", after, slot)
		}
		for _, id := range row {
			if !m.has[slot][id] && len(m.has[slot]) > 0 {
				m.t.Fatalf("after %s: the table puts slot %d on %v, but its data is on %v", after, slot, row, m.has[slot])
			}
		}
	}
}

// forget simulates a process that has lost its memory.
func (m *model) forget(id route.NodeID) {
	for slot := range m.has {
		delete(m.has[slot], id)
	}
}

func TestPlansLoseNothing(t *testing.T) {
	for seed := range uint64(testenv.Scale(2, 8)) {
		m := &model{t: t, s: &topology.State{Copies: 2}, rng: rand.New(rand.NewPCG(seed, 2))}
		m.join()
		for slot := range m.has {
			m.has[slot] = map[route.NodeID]bool{1: true}
		}
		m.join()
		m.join()
		m.copyAll(false)
		for range 12 {
			id := m.s.Members[m.rng.IntN(len(m.s.Members))].ID
			switch m.rng.IntN(4) {
			case 0:
				m.join()
				m.check("a node joined")
			case 1: // a node dies, and returns empty
				m.s.MarkDown(id)
				m.forget(id)
				m.check("a node died")
				m.copyAll(true)
				m.next++
				m.s.MarkUp(id, m.next, false)
				m.check("a node returned")
			case 2:
				if len(m.s.Members) > 3 {
					m.s.Member(id).Phase = topology.Leaving
					m.s.Rebalance()
					m.copyAll(true)
					m.copyAll(false)
					if _, n := m.s.Table.Count(id); n != 0 {
						t.Fatalf("a leaving node still has %d replicas", n)
					}
					m.s.Remove(id)
					m.forget(id)
				}
			case 3:
				m.copyAll(true)
			}
			m.copyAll(false) // a second failure would lose the slots that have only one copy
		}
		for slot := range uint16(route.Slots) {
			if got, want := m.s.Table.Replicas(slot), m.s.Target.Replicas(slot); !slices.Equal(got, want) || len(got) != 2 {
				t.Fatalf("seed %d: slot %d is on %v, not on %v", seed, slot, got, want)
			}
		}
	}
}

// TestLateCopy checks that a copy to a process that has since died does not count.
func TestLateCopy(t *testing.T) {
	s := &topology.State{Copies: 2, Members: []topology.Member{
		{ID: 1, Host: "a", Capacity: 1, Phase: topology.Serving}, {ID: 2, Host: "b", Capacity: 1, Phase: topology.Draining, Generation: 5},
	}}
	s.Rebalance()
	s.Members[1].Phase = topology.Serving
	s.Rebalance()
	c := &topology.Copy{From: 1, To: 2, Generation: 5}
	for slot := range uint16(route.Slots) {
		if s.Target.Owner(slot) == 1 && len(c.Slots) < 2 {
			c.Slots = append(c.Slots, slot)
		}
	}
	slot, other := c.Slots[0], c.Slots[1]+1
	s.MarkDown(2)
	s.MarkUp(2, 6, false)
	s.AddReplicas(c)
	if s.Table.Has(slot, 2) {
		t.Error("a copy to an earlier process was accepted")
	}
	c.Generation = 6
	s.AddReplicas(c)
	if !s.Table.Has(slot, 2) || s.Table.Has(other, 2) {
		t.Errorf("slots %d and %d are on %v and %v", slot, other, s.Table.Replicas(slot), s.Table.Replicas(other))
	}
	s.RemoveStaleReplicas(c)
	if s.Table.Has(slot, 2) {
		t.Error("a replica that has missed changes still counts as in sync")
	}
}

// TestLostMemberRegainsItsSlots checks that a lost member gets its former slots back, and that no other node has to
// copy anything.
func TestLostMemberRegainsItsSlots(t *testing.T) {
	s := &topology.State{Copies: 2}
	for id := range route.NodeID(5) {
		s.Members = append(s.Members, topology.Member{ID: id + 1, Host: fmt.Sprint(id), Capacity: 1, Phase: topology.Serving})
		s.Rebalance()
	}
	before := s.Target
	s.MarkLost(3)
	if _, n := s.Target.Count(3); n != 0 || len(slices.Collect(s.TargetSlots(3))) < route.Slots*2/5-1 {
		t.Errorf("a lost member has %d target slots, and receives the changes of %d", n, len(slices.Collect(s.TargetSlots(3))))
	}
	lost := s.Target
	s.RestoreLost(3)
	same, others := 0, 0
	for slot := range uint16(route.Slots) {
		for _, id := range s.Target.Replicas(slot) {
			switch {
			case id == 3 && before.Has(slot, 3):
				same++
			case id != 3 && !lost.Has(slot, id):
				others++
			}
		}
	}
	if _, n := s.Target.Count(3); same < n*95/100 || others > route.Slots/100 {
		t.Errorf("of its %d target slots the node had %d before, and other nodes must copy %d", n, same, others)
	}
}

// TestSuccessorMovesNothingElse checks that a replacement node gets the dead node's target slots, and that the other
// nodes keep theirs.
func TestSuccessorMovesNothingElse(t *testing.T) {
	s := &topology.State{Copies: 2}
	join := func(id route.NodeID) {
		s.Members = append(s.Members, topology.Member{ID: id, Host: fmt.Sprint(id), Capacity: 1, Phase: topology.Serving})
	}
	for id := range route.NodeID(4) {
		join(id + 1)
	}
	s.Rebalance()
	before := s.Target
	_, had := before.Count(2)
	s.MarkDown(2)
	join(5)
	s.ReplaceMember(2, 5)
	s.Rebalance()
	if moved := s.Target.Moved(before); moved != had || s.Member(2) != nil {
		t.Errorf("%d replicas moved, but the dead node had %d", moved, had)
	}
}

// After a power failure, the former owner of a slot has the most complete data on its disk.
func TestAllRestart(t *testing.T) {
	s := &topology.State{Copies: 2}
	for id := range route.NodeID(2) {
		s.Members = append(s.Members, topology.Member{ID: id + 1, Host: fmt.Sprint(id), Capacity: 1, Phase: topology.Serving})
	}
	s.Rebalance()
	before := s.Table
	s.MarkUp(1, 7, false, 2)
	s.MarkUp(2, 8, false)
	for slot := range uint16(route.Slots) {
		if got, want := s.Table.Replicas(slot), before.Replicas(slot)[:1]; !slices.Equal(got, want) {
			t.Fatalf("slot %d is on %v, and was owned by %v", slot, got, want)
		}
	}
}

// TestAllDieAtOnce checks that a slot waits for its first replica, whose data directory is the most complete. If that
// node is abandoned, the next replica takes over with its own data.
func TestAllDieAtOnce(t *testing.T) {
	for what, giveUp := range map[string]func(*topology.State){
		"lost": func(s *topology.State) { s.MarkLost(3) }, "removed": func(s *topology.State) { s.Remove(3) },
	} {
		s := &topology.State{Copies: 2}
		for id := range route.NodeID(3) {
			s.Members = append(s.Members, topology.Member{ID: id + 1, Host: fmt.Sprint(id), Capacity: 1, Phase: topology.Serving})
		}
		s.Rebalance()
		before := s.Table
		s.MarkDown(1, 2, 3)
		s.MarkUp(1, 7, true)
		s.Rebalance()
		s.MarkUp(2, 8, true)
		for slot := range uint16(route.Slots) {
			if want := before.Owner(slot); s.Table.Owner(slot) != want || want != 3 && len(s.Table.Replicas(slot)) != 1 {
				t.Fatalf("slot %d is on %v, and was on %v", slot, s.Table.Replicas(slot), before.Replicas(slot))
			}
		}
		giveUp(s)
		for slot := range uint16(route.Slots) {
			if row, had := s.Table.Replicas(slot), before.Replicas(slot); len(row) != 1 || !slices.Contains(had, row[0]) || row[0] == 3 {
				t.Fatalf("%s: slot %d is on %v, and was on %v", what, slot, row, had)
			}
		}
	}
}

// TestSlotsGoToNodesWithLogs checks that after a power failure a slot goes to the nodes that have it on disk,
// regardless of its previous owner and of which node returns first.
func TestSlotsGoToNodesWithLogs(t *testing.T) {
	for _, order := range [][]route.NodeID{{1, 2, 3}, {1, 3, 2}, {2, 3, 1}, {3, 1, 2}} {
		s := &topology.State{Copies: 3}
		for id := range route.NodeID(3) {
			s.Members = append(s.Members, topology.Member{ID: id + 1, Host: fmt.Sprint(id), Capacity: 1, Phase: topology.Serving, Keeps: id == 2})
		}
		s.Rebalance()
		vanished := []route.NodeID{1, 2, 3}
		for _, id := range order {
			s.MarkUp(id, 7, id == 3, vanished...)
			vanished = slices.DeleteFunc(vanished, func(v route.NodeID) bool { return v == id })
			for slot := range uint16(route.Slots) {
				if row := s.Table.Replicas(slot); row[0] != 3 {
					t.Fatalf("slot %d is on %v after the return of %v", slot, row, order)
				}
			}
		}
	}
}

// TestLateReportOfStaleCopyIsIgnored checks that a late report of a complete copy is ignored if the replica has missed changes
// since.
func TestLateReportOfStaleCopyIsIgnored(t *testing.T) {
	for what, since := range map[string]func(*topology.State){
		"missed changes": func(s *topology.State) { s.RemoveStaleReplicas(&topology.Copy{From: 1, To: 2}) },
		"was cut off":    func(s *topology.State) { s.MarkDown(2); s.MarkUp(2, 5, true) },
	} {
		s := &topology.State{Epoch: 7, Copies: 2, Members: []topology.Member{{ID: 1, Host: "a", Capacity: 1, Phase: topology.Serving}}}
		s.Rebalance()
		s.Members = append(s.Members, topology.Member{ID: 2, Host: "b", Capacity: 1, Phase: topology.Serving, Generation: 5})
		s.Rebalance()
		since(s)
		s.Epoch++
		if s.AddReplicas(&topology.Copy{From: 1, To: 2, Generation: 5, Slots: []uint16{3}, Epoch: 7}); s.Table.Has(3, 2) {
			t.Errorf("a node %s, but an earlier copy was still accepted", what)
		}
		if s.AddReplicas(&topology.Copy{From: 1, To: 2, Generation: 5, Slots: []uint16{3}, Epoch: 8}); !s.Table.Has(3, 2) {
			t.Errorf("a node %s, and a later copy was not accepted", what)
		}
	}
}

// TestLostSlotsAreServed covers slots whose replicas are all gone, while another of their target nodes is down.
func TestLostSlotsAreServed(t *testing.T) {
	s := &topology.State{Copies: 2}
	for id := range route.NodeID(3) {
		s.Members = append(s.Members, topology.Member{ID: id + 1, Host: fmt.Sprint(id), Capacity: 1, Phase: topology.Serving})
	}
	s.Rebalance()
	s.MarkDown(1)
	s.MarkDown(2)
	s.Remove(2)
	for slot := range uint16(route.Slots) {
		if row := s.Table.Replicas(slot); !slices.Equal(row, []route.NodeID{3}) {
			t.Fatalf("slot %d is on %v", slot, row)
		}
	}
}
