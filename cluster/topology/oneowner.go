package topology

import (
	"cmp"
	"slices"

	"github.com/pandabeardb/panda/cluster/route"
)

// In a cluster with OneOwner, all slots have the same owner in every epoch. As in any cluster, a replica is synced and
// marked stale slot by slot. However, only a replica that has every slot can become the owner.

// placeWhole returns the nodes that should each have all slots. It keeps the old nodes that still serve, and adds the
// nodes that spread the copies best. No two nodes share a host.
func placeWhole(old []route.NodeID, members []route.Member, copies int) (row []route.NodeID) {
	var chosen []route.Member
	position := func(m route.Member) int {
		if i := slices.Index(old, m.ID); i >= 0 {
			return i
		}
		return len(old)
	}
	neighbors := func(m route.Member) (n int) {
		for _, c := range chosen {
			if c.DataCenter == m.DataCenter {
				if n++; c.Rack == m.Rack {
					n += route.CopiesMax
				}
			}
		}
		return n
	}
	for members = slices.Clone(members); len(members) > 0 && len(row) < min(copies, route.CopiesMax); {
		best := slices.MinFunc(members, func(a, b route.Member) int {
			return cmp.Or(position(a)-position(b), neighbors(a)-neighbors(b), cmp.Compare(b.Capacity, a.Capacity), cmp.Compare(a.ID, b.ID))
		})
		row, chosen = append(row, best.ID), append(chosen, best)
		members = slices.DeleteFunc(members, func(m route.Member) bool { return m.Host == best.Host })
	}
	return row
}

// completeReplicas returns the nodes that have every slot of a table, the owner first.
func completeReplicas(t *route.Table) []route.NodeID {
	row := slices.Clone(t.Replicas(0))
	for slot := range uint16(route.Slots) {
		row = slices.DeleteFunc(row, func(id route.NodeID) bool { return !t.Has(slot, id) })
	}
	return row
}

// HasSuccessor reports whether the cluster has one owner, and another replica that has all slots.
func (s *State) HasSuccessor() bool {
	return s.OneOwner && s.Table != nil && len(completeReplicas(s.Table)) > 1
}

// FailoverTable returns Table without the replicas that could not take over. With one owner, those are the replicas
// that lack some slots. Use it to count copies.
func (s *State) FailoverTable() *route.Table {
	if !s.OneOwner || s.Table == nil {
		return s.Table
	}
	return withAllRows(s.Table, s.Table.Epoch, completeReplicas(s.Table))
}

// withAllRows returns a table in which every slot has the given replicas. It returns t itself if t already matches.
func withAllRows(t *route.Table, epoch uint64, row []route.NodeID) *route.Table {
	var changed []uint16
	for slot := range uint16(route.Slots) {
		if !slices.Equal(t.Replicas(slot), row) {
			changed = append(changed, slot)
		}
	}
	if len(changed) == 0 {
		return t
	}
	return t.With(epoch, changed, func(uint16) []route.NodeID { return row })
}

// rebalanceWhole recomputes Target.
func (s *State) rebalanceWhole() {
	if s.Target == nil {
		s.Target = new(route.Table)
	}
	old := s.Target.Replicas(0)
	row := placeWhole(old, s.PlacementMembers(), s.Copies)
	if len(old) > 0 && !slices.Contains(row, old[0]) {
		s.sortSuccessors(row)
	}
	s.Target = withAllRows(s.Target, s.Target.Epoch, row)
}

// sortSuccessors puts the best next owner first: a replica that has evicted no keys on its own, and then the one with
// the most memory. Sorting by memory also covers evictions that the voters have not learned of yet.
func (s *State) sortSuccessors(row []route.NodeID) {
	slices.SortStableFunc(row, func(x, y route.NodeID) int {
		switch a, b := s.Member(x), s.Member(y); {
		case a.MayLackKeys == b.MayLackKeys:
			return cmp.Compare(b.Capacity, a.Capacity)
		case a.MayLackKeys:
			return 1
		}
		return -1
	})
}

// updateWhole is like updateRows, for the single row that all slots share. If that row changes, incomplete replicas are
// dropped, and synced again. Otherwise they keep their slots, so that a sync in several parts can finish.
func (s *State) updateWhole(f func(slot uint16, row []route.NodeID) []route.NodeID) {
	complete := completeReplicas(s.Table)
	row := s.convergeWhole(f(0, complete))
	if !slices.Equal(row, complete) || !s.mayKeepIncomplete(complete) {
		s.setWholeTable(withAllRows(s.Table, s.Epoch+1, row))
	}
}

// mayKeepIncomplete reports whether every node in Table is up, and is either complete or wanted by Target. It returns
// false if a slot's row is full and the owner is the only node that could be dropped from it.
func (s *State) mayKeepIncomplete(complete []route.NodeID) bool {
	lives := s.living()
	for slot := range uint16(route.Slots) {
		row := s.Table.Replicas(slot)
		if len(row) == route.CopiesMax && lastSurplus(row, s.Target.Replicas(slot)) == 0 {
			return false
		}
		for _, id := range row {
			if !lives[id] || !slices.Contains(complete, id) && !s.Target.Has(slot, id) {
				return false
			}
		}
	}
	return true
}

// convergeWhole is like convergeRow, for the shared row. The owner remains the owner as long as Target includes it. A
// former owner therefore returns as a replica, which spares clients a second interruption.
func (s *State) convergeWhole(row []route.NodeID) []route.NodeID {
	lives, want := s.living(), s.Target.Replicas(0)
	if len(row) > 0 && lives[row[0]] && slices.Index(want, row[0]) > 0 {
		want = append([]route.NodeID{row[0]}, without(want, row[0])...)
		s.Target = withAllRows(s.Target, s.Target.Epoch, want)
	}
	if len(row) < 2 || lives[row[0]] {
		return convergeRow(row, want, lives)
	}
	return row
}

// updateReplicas is like updateRows, for a function that only adds or removes replicas of some slots and changes no
// owner.
func (s *State) updateReplicas(f func(slot uint16, row []route.NodeID) []route.NodeID) {
	if !s.OneOwner {
		s.updateRows(f)
		return
	}
	var changed []uint16
	before := s.Table
	for slot := range uint16(route.Slots) {
		if row := before.Replicas(slot); !slices.Equal(f(slot, row), row) {
			changed = append(changed, slot)
		}
	}
	if len(changed) == 0 {
		return
	}
	s.setWholeTable(before.With(s.Epoch+1, changed, func(slot uint16) []route.NodeID { return f(slot, before.Replicas(slot)) }))
	if row := s.convergeWhole(completeReplicas(s.Table)); slices.Equal(row, s.Target.Replicas(0)) {
		s.setWholeTable(withAllRows(s.Table, s.Epoch+1, row))
	}
}
