package topology

import (
	"slices"

	"github.com/pandabeardb/panda/cluster/route"
)

// All replicas of a slot may lose their keys at once. A survivor is a node that dropped out earlier and still has an
// older copy. It is preferred to an owner that returns empty. A snapshot without a log counts as such an older copy.

// oldestCopy is the Member.HadAllUntil of a salvaged snapshot, which ranks behind all other survivors.
const oldestCopy = 1

// setWholeTable replaces the table of a cluster with one owner, and records which members have lost slots.
func (s *State) setWholeTable(t *route.Table) {
	if t == s.Table {
		return
	}
	for i := range s.Members {
		m := &s.Members[i]
		_, had := s.Table.Count(m.ID)
		if _, has := t.Count(m.ID); has >= had {
			continue
		}
		m.Missed = s.Epoch + 1
		if had == route.Slots {
			m.HadAllUntil, m.Survivor = s.Epoch+1, false
		}
	}
	s.Table = t
}

func hasAllSlots(t *route.Table, id route.NodeID) bool {
	_, replicas := t.Count(id)
	return replicas == route.Slots
}

// noteDropped records which members have dropped out of a slot's row although they should have the slot. It is for
// clusters with several owners.
func (s *State) noteDropped(slot uint16, before, row []route.NodeID) {
	for _, id := range before {
		if slices.Contains(row, id) || !s.Target.Has(slot, id) {
			continue
		}
		if m := s.Member(id); m != nil {
			m.Missed, m.HadAllUntil = s.Epoch+1, s.Epoch+1
		}
	}
}

// noteRecovered is for clusters with several owners. It forgets a member's older copy once the member's slots are fully
// replicated again. It is not enough that the table assigns the slots to a survivor, because only a sync from the
// survivor proves that the survivor knows of the assignment and has kept the keys.
func (s *State) noteRecovered() {
	for i := range s.Members {
		if m := &s.Members[i]; !s.OneOwner && !m.Down && (m.Survivor || m.HadAllUntil != 0) && s.isFullyReplicated(m.ID) {
			m.HadAllUntil, m.Survivor = 0, false
		}
	}
}

// isFullyReplicated reports whether every slot assigned to a member is present on all its target nodes.
func (s *State) isFullyReplicated(id route.NodeID) bool {
	for slot := range s.TargetSlots(id) {
		for _, other := range s.Target.Replicas(slot) {
			if !s.Table.Has(slot, other) {
				return false
			}
		}
	}
	return true
}

// findSurvivor returns the member whose stale copy of a slot is the most recent, or nil. It is used when the given node
// returns empty. The parameter `vanished` is as for MarkUp.
func (s *State) findSurvivor(slot uint16, id route.NodeID, vanished []route.NodeID) (best *Member) {
	for _, other := range s.Target.Replicas(slot) {
		m := s.Member(other)
		if m == nil || m.ID == id || m.HadAllUntil == 0 || !m.Keeps && !m.Snapshots && slices.Contains(vanished, m.ID) {
			continue
		}
		isCurrent := s.Table.Has(slot, m.ID) && (!s.OneOwner || hasAllSlots(s.Table, m.ID))
		if !isCurrent && (best == nil || m.HadAllUntil > best.HadAllUntil) {
			best = m
		}
	}
	return best
}

// HasSurvivor reports whether PreferSurvivor could have an effect if the given node returns empty.
func (s *State) HasSurvivor(id route.NodeID, vanished []route.NodeID) bool {
	if s.Table == nil {
		return false
	}
	if s.OneOwner {
		return s.findSurvivor(0, id, vanished) != nil
	}
	for slot := range uint16(route.Slots) {
		if s.Table.Has(slot, id) && s.findSurvivor(slot, id, vanished) != nil {
			return true
		}
	}
	return false
}

// PreferSurvivor is called after MarkUp for a process that started empty. If that process would own a slot, a survivor
// owns it instead. If the survivor is down, the slot waits for it, as for any last replica.
func (s *State) PreferSurvivor(id route.NodeID, vanished []route.NodeID) {
	if !s.HasSurvivor(id, vanished) || s.OneOwner && s.Table.Owner(0) != id {
		return
	}
	s.promoteSurvivors(id, vanished, func(uint16, []route.NodeID) []route.NodeID { return []route.NodeID{id} })
	s.Member(id).HadAllUntil = 0
}

// AwaitNextSurvivor is called before MarkUp for a process that has lost its data. The slots that have waited for it as
// their survivor get the next one, if there is any.
func (s *State) AwaitNextSurvivor(id route.NodeID, vanished []route.NodeID) {
	if s.Member(id).Awaited == "" {
		return
	}
	awaited := parseSlotBits(s.Member(id).Awaited)
	s.promoteSurvivors(id, vanished, func(slot uint16, row []route.NodeID) []route.NodeID {
		if !awaited.has(slot) {
			return nil
		}
		return without(row, id)
	})
}

// promoteSurvivors gives a node's slots to their survivors. `fallback` returns the nodes that take a slot over if its
// survivor is down and gets abandoned, or nil to leave the slot as it is.
func (s *State) promoteSurvivors(id route.NodeID, vanished []route.NodeID, fallback func(slot uint16, row []route.NodeID) []route.NodeID) {
	chosen := map[*Member][]uint16{}
	s.updateRows(func(slot uint16, row []route.NodeID) []route.NodeID {
		if len(row) == 0 || row[0] != id {
			return row
		}
		next := fallback(slot, row)
		survivor := s.findSurvivor(slot, id, vanished)
		if survivor == nil || next == nil {
			return row
		}
		if chosen[survivor] = append(chosen[survivor], slot); survivor.Down {
			return append([]route.NodeID{survivor.ID}, next...)
		}
		return []route.NodeID{survivor.ID}
	})
	for m, slots := range chosen {
		if m.Survivor = true; m.Down {
			awaited := parseSlotBits(m.Awaited)
			for _, slot := range slots {
				awaited.add(slot)
			}
			m.Awaited = awaited.String()
		}
	}
}

// MarkUpFromSnapshot is MarkUp for a process that has loaded a snapshot, and has no log. Any replica that may still have
// its memory or a log is preferred, but an intact snapshot remains a survivor. A salvaged one is the last survivor.
func (s *State) MarkUpFromSnapshot(id route.NodeID, generation int64, isSalvaged bool, vanished []route.NodeID) {
	m := s.Member(id)
	s.MarkDown(append(slices.Clone(vanished), id)...)
	if isSalvaged {
		s.AwaitNextSurvivor(id, vanished)
	}
	awaited, before := parseSlotBits(m.Awaited), slices.Clone(s.Members)
	s.markUp(m, generation, awaited.has, vanished)
	for i, other := range before {
		if !other.Down && other.HadAllUntil <= oldestCopy { // if it was dropped, it had waited for this node, and keeps its rank
			s.Members[i].HadAllUntil = other.HadAllUntil
		}
	}
	if isSalvaged {
		s.PreferSurvivor(id, vanished)
		m.HadAllUntil, m.Survivor = oldestCopy, false
	}
}

// DemoteSalvaged is called before MarkUp for a process that has recovered only a part of its data. Any other replica that
// may have its data is preferred. While those replicas are down, the node stays listed after them, so that it takes over
// if they are abandoned or return empty. The parameter `vanished` is as for MarkUp.
func (s *State) DemoteSalvaged(id route.NodeID, vanished []route.NodeID) {
	awaited := parseSlotBits(s.Member(id).Awaited) // the other replicas of these slots are empty
	s.MarkDown(append(slices.Clone(vanished), id)...)
	s.updateRows(func(slot uint16, row []route.NodeID) []route.NodeID {
		if !slices.Contains(row, id) || awaited.has(slot) {
			return row
		}
		others := slices.DeleteFunc(slices.Clone(row), func(r route.NodeID) bool { return r == id || !s.mayHaveData(r, vanished) })
		switch {
		case len(others) == 0:
			return row
		case !s.Member(others[0]).Down: // the replicas' logs may end at different points
			return others[:1]
		}
		return append(others, id)
	})
}
