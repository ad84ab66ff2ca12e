package topology

import (
	"slices"

	"github.com/pandabeardb/panda/cluster/route"
)

// With OneOwner, the keys are data and not a cache. If all replicas lose them, a node that dropped out earlier and still
// has its older copy is better than an owner that returns empty.

// setWholeTable replaces the table of a cluster with one owner, and records which members no longer have every slot.
func (s *State) setWholeTable(t *route.Table) {
	if t == s.Table {
		return
	}
	for _, id := range completeReplicas(s.Table) {
		if m := s.Member(id); m != nil && !hasAllSlots(t, id) {
			m.HadAllUntil, m.Survivor = s.Epoch+1, false
		}
	}
	s.Table = t
}

func hasAllSlots(t *route.Table, id route.NodeID) bool {
	_, replicas := t.Count(id)
	return replicas == route.Slots
}

// FindSurvivor returns the member with the most recent older copy, for the case that id returns empty; 0: there is none.
// vanished is as for MarkUp.
func (s *State) FindSurvivor(id route.NodeID, vanished []route.NodeID) route.NodeID {
	if !s.OneOwner || s.Table == nil {
		return 0
	}
	var best Member
	for _, m := range s.Members {
		hasCopy := m.Keeps || !slices.Contains(vanished, m.ID)
		if m.ID != id && hasCopy && m.HadAllUntil > best.HadAllUntil && s.Target.Has(0, m.ID) && !hasAllSlots(s.Table, m.ID) {
			best = m
		}
	}
	return best.ID
}

// PreferSurvivor is called after MarkUp of a process that has begun empty. If that would be the owner, a survivor takes
// its place. The slots wait for a survivor that is down, as they do for any last replica.
func (s *State) PreferSurvivor(id route.NodeID, vanished []route.NodeID) {
	survivor := s.Member(s.FindSurvivor(id, vanished))
	if survivor == nil || s.Table.Owner(0) != id {
		return
	}
	row := []route.NodeID{survivor.ID}
	if survivor.Down {
		row = append(row, id)
	}
	s.updateWhole(func(uint16, []route.NodeID) []route.NodeID { return row })
	survivor.Survivor, s.Member(id).HadAllUntil = true, 0
}
