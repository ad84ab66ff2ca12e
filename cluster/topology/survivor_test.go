package topology

import (
	"fmt"
	"slices"
	"testing"

	"github.com/pandabeardb/panda/cluster/route"
)

// Node 3 drops out, then nodes 1 and 2 die and return empty, in either order.
func TestSurvivorBecomesTheOwner(t *testing.T) {
	for _, c := range []struct {
		name     string
		order    []route.NodeID
		vanished []route.NodeID
		isBack   bool
		want     []route.NodeID
	}{
		{"the survivor is back", []route.NodeID{1, 2}, []route.NodeID{1, 2}, true, []route.NodeID{3}},
		{"the owner returns last", []route.NodeID{2, 1}, []route.NodeID{1, 2}, true, []route.NodeID{3}},
		{"the survivor is still silent", []route.NodeID{1, 2}, []route.NodeID{1, 2}, false, []route.NodeID{3, 1}},
		{"the survivor has died too", []route.NodeID{1, 2}, []route.NodeID{1, 2, 3}, false, []route.NodeID{1}},
	} {
		s := &State{OneOwner: true, Copies: 3}
		for id := range route.NodeID(3) {
			s.Members = append(s.Members, Member{ID: id + 1, Host: fmt.Sprint(id), Phase: Serving, Capacity: 1, Generation: 1})
		}
		s.Rebalance()
		s.Epoch++
		s.MarkDown(3)
		if s.Epoch++; c.isBack {
			s.MarkUp(3, 1, true)
		}
		vanished := c.vanished
		for _, id := range c.order {
			s.Epoch++
			s.MarkUp(id, 2, false, vanished...)
			s.PreferSurvivor(id, vanished)
			vanished = slices.DeleteFunc(slices.Clone(vanished), func(other route.NodeID) bool { return other == id })
		}
		if got := s.Table.Replicas(0); !slices.Equal(got, c.want) || s.Member(3).Survivor != (c.want[0] == 3) {
			t.Errorf("%s: the replicas are %v, want %v", c.name, got, c.want)
		}
	}
}

// Node 3 drops out of a table with several owners, and node 1 returns empty.
func TestSurvivorOwnsItsShare(t *testing.T) {
	for _, isBack := range []bool{false, true} {
		s := &State{Copies: 2}
		for id := range route.NodeID(3) {
			s.Members = append(s.Members, Member{ID: id + 1, Host: fmt.Sprint(id), Phase: Serving, Capacity: 1, Generation: 1})
		}
		s.Rebalance()
		s.Epoch++
		s.MarkDown(3)
		if s.Epoch++; isBack {
			s.MarkUp(3, 1, true)
		}
		s.MarkUp(1, 2, false, 1)
		s.PreferSurvivor(1, []route.NodeID{1})
		for slot := range uint16(route.Slots) {
			want := route.NodeID(3)
			if s.Target.Has(slot, 2) {
				want = 2
			}
			if s.Table.Owner(slot) != want || !s.Member(3).Survivor {
				t.Fatalf("returned: %v; slot %d is on %v, want the owner %d", isBack, slot, s.Table.Replicas(slot), want)
			}
		}
		if !isBack {
			s.MarkUp(3, 1, true)
		}
		checkRecovery(t, s)
	}
}

// checkRecovery syncs all replicas. Node 3 stays the survivor until it has been the source of a sync.
func checkRecovery(t *testing.T, s *State) {
	t.Helper()
	var slots []uint16
	for slot := range uint16(route.Slots) {
		slots = append(slots, slot)
	}
	for _, pair := range [][2]route.NodeID{{2, 3}, {2, 1}, {3, 1}} {
		if !s.Member(3).Survivor {
			t.Fatalf("node 3 is not a survivor before the sync %v", pair)
		}
		s.AddReplicas(&Copy{From: pair[0], To: pair[1], Generation: s.Member(pair[1]).Generation, Slots: slots})
	}
	if m := s.Member(3); m.Survivor || m.HadAllUntil != 0 {
		t.Errorf("after the recovery, node 3 is %+v", *m)
	}
}

// All nodes die at once. Node 1 returns with salvaged data, before or after the others.
func TestSalvagedCopyComesLast(t *testing.T) {
	salvaged := func(id route.NodeID) func(*State) {
		return func(s *State) {
			s.DemoteSalvaged(id, nil)
			s.MarkUp(id, 2, true)
		}
	}
	intact := func(s *State) { s.MarkUp(2, 2, true) }
	empty := func(s *State) { s.MarkUp(2, 2, false) }
	for _, c := range []struct {
		name  string
		steps []func(*State)
		want  []route.NodeID
	}{
		{"the other is down", []func(*State){salvaged(1)}, []route.NodeID{2, 1}},
		{"the other returns later", []func(*State){salvaged(1), intact}, []route.NodeID{2}},
		{"the other is back", []func(*State){intact, salvaged(1)}, []route.NodeID{2}},
		{"the other returns empty", []func(*State){salvaged(1), empty}, []route.NodeID{1}},
		{"the other has returned empty", []func(*State){empty, salvaged(1)}, []route.NodeID{1}},
		{"the other is removed", []func(*State){salvaged(1), func(s *State) { s.Remove(2) }}, []route.NodeID{1}},
		{"both are salvaged", []func(*State){salvaged(1), salvaged(2)}, []route.NodeID{1}},
	} {
		for _, oneOwner := range []bool{false, true} {
			s := &State{OneOwner: oneOwner, Copies: 2}
			for id := range route.NodeID(2) {
				s.Members = append(s.Members, Member{ID: id + 1, Host: fmt.Sprint(id), Phase: Serving, Capacity: 1, Generation: 1, Keeps: true})
			}
			s.Rebalance()
			s.MarkDown(1, 2)
			for _, step := range c.steps {
				s.Epoch++
				step(s)
			}
			for slot := range uint16(route.Slots) {
				if got := s.Table.Replicas(slot); !slices.Equal(got, c.want) {
					t.Fatalf("%s, one owner %v: slot %d is on %v, want %v", c.name, oneOwner, slot, got, c.want)
				}
			}
		}
	}
}

// Node 2 drops out, node 1 returns empty, and node 2 needs salvage. Node 2 keeps the slots unless node 1 has copied them.
func TestSalvagedSurvivor(t *testing.T) {
	var all []uint16
	for slot := range uint16(route.Slots) {
		all = append(all, slot)
	}
	down := func(s *State) { s.MarkDown(2) }
	up := func(s *State) { s.MarkUp(2, 1, true) }
	stale := func(s *State) { s.RemoveStaleReplicas(&Copy{To: 2, Slots: all}) }
	copied := func(s *State) { s.AddReplicas(&Copy{From: 2, To: 1, Generation: 2, Slots: all}) }
	outage := func(s *State) { s.MarkDown(1, 2) }
	empty := func(s *State) {
		s.MarkUp(1, 2, false)
		s.PreferSurvivor(1, nil)
	}
	salvaged := func(s *State) {
		s.DemoteSalvaged(2, nil)
		s.MarkUp(2, 2, true)
	}
	for _, c := range []struct {
		name  string
		steps []func(*State)
		want  []route.NodeID
	}{
		{"it stayed down", []func(*State){down, empty, salvaged}, []route.NodeID{2}},
		{"it was briefly back", []func(*State){down, up, down, empty, salvaged}, []route.NodeID{2}},
		{"it has returned and was copied", []func(*State){down, empty, up, copied, outage, salvaged}, []route.NodeID{1, 2}},
		{"it stayed up and was copied", []func(*State){stale, empty, copied, outage, salvaged}, []route.NodeID{1, 2}},
	} {
		s := &State{OneOwner: true, Copies: 2}
		for id := range route.NodeID(2) {
			s.Members = append(s.Members, Member{ID: id + 1, Host: fmt.Sprint(id), Phase: Serving, Capacity: 1, Generation: 1, Keeps: true})
		}
		s.Rebalance()
		for _, step := range c.steps {
			s.Epoch++
			step(s)
		}
		if got := s.Table.Replicas(0); !slices.Equal(got, c.want) {
			t.Errorf("%s: the replicas are %v, want %v", c.name, got, c.want)
		}
	}
}

// Nodes 2 and 3 die together, and node 1 returns empty. Node 2 then needs salvage. It keeps the slots that it shares with
// node 1, but not those of which node 3 has an intact copy.
func TestSalvagedSurvivorYieldsItsOtherSlots(t *testing.T) {
	s := &State{Copies: 2}
	for id := range route.NodeID(3) {
		s.Members = append(s.Members, Member{ID: id + 1, Host: fmt.Sprint(id), Phase: Serving, Capacity: 1, Generation: 1, Keeps: true})
	}
	s.Rebalance()
	s.MarkDown(2, 3)
	s.Epoch++
	s.MarkUp(1, 2, false)
	s.PreferSurvivor(1, nil)
	s.Epoch++
	s.DemoteSalvaged(2, nil)
	s.MarkUp(2, 2, true)
	s.Epoch++
	s.MarkUp(3, 2, true)
	for slot := range uint16(route.Slots) {
		want := []route.NodeID{2}
		if s.Target.Has(slot, 3) {
			want[0] = 3
		}
		if got := s.Table.Replicas(slot); !slices.Equal(got, want) {
			t.Fatalf("slot %d of %v is on %v, want %v", slot, s.Target.Replicas(slot), got, want)
		}
	}
}

// All nodes die at once, and have only snapshots. In whatever order they return, the best snapshot must win.
func TestBestSnapshotWins(t *testing.T) {
	const emptied, salvaged, intact = 0, 1, 2
	for _, states := range [][3]int{{emptied, emptied, intact}, {salvaged, intact, emptied}, {emptied, salvaged, intact}, {emptied, salvaged, emptied}, {salvaged, emptied, emptied}} {
		for _, order := range [][]route.NodeID{{1, 2, 3}, {1, 3, 2}, {2, 1, 3}, {2, 3, 1}, {3, 1, 2}, {3, 2, 1}} {
			for _, areSilent := range []bool{false, true} {
				s := &State{Copies: 3}
				for id := range route.NodeID(3) {
					s.Members = append(s.Members, Member{ID: id + 1, Host: fmt.Sprint(id), Phase: Serving, Capacity: 1, Generation: 1, Snapshots: true})
				}
				s.Table = new(route.Table).With(1, []uint16{0}, func(uint16) []route.NodeID { return []route.NodeID{1, 2, 3} })
				s.Target = s.Table
				s.Epoch++
				s.MarkDown(1, 2, 3)
				for i, id := range order {
					vanished := order[i:]
					if s.Epoch++; areSilent {
						vanished = vanished[:1]
					}
					if states[id-1] != emptied {
						s.MarkUpFromSnapshot(id, 2, states[id-1] == salvaged, vanished)
						continue
					}
					s.AwaitNextSurvivor(id, vanished)
					s.MarkUp(id, 2, false, vanished...)
					s.PreferSurvivor(id, vanished)
				}
				if got := s.Table.Replicas(0); len(got) != 1 || states[got[0]-1] != slices.Max(states[:]) {
					t.Errorf("states %v, order %v, silent %v: the replicas are %v", states, order, areSilent, got)
				}
			}
		}
	}
}
