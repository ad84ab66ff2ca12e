package topology

import (
	"iter"
	"slices"

	"github.com/pandabeardb/panda/cluster/route"
)

// Membership changes become slot moves in two steps. Target changes at once to the intended placement, and Table
// follows as owners copy the missing replicas:
//
//	Rebalance    a member joins or leaves   Target changes
//	AddReplicas  an owner finished a sync   Table gains a replica, and then drops those not in Target
//	MarkDown     members are dead           Table drops their replicas, where others remain
//	MarkUp       a member is back           owners sync the replicas that Target gives it
//
// A slot keeps its only replica even if that replica is down. If all its replicas die together, the slot keeps them in
// order and waits for the first replica, whose data directory has the most changes. The others stay listed if they return
// with their data. If the first is abandoned (MarkLost, Remove), the next live replica takes over.

// Rebalance recomputes Target for the present members.
func (s *State) Rebalance() {
	old := s.Target
	if old == nil {
		old = s.Table
	}
	if s.OneOwner {
		s.rebalanceWhole()
	} else {
		s.Target = route.Place(old, s.PlacementMembers(), s.Copies)
	}
	s.updateRows(func(_ uint16, row []route.NodeID) []route.NodeID { return row })
	s.PlanShards()
}

// updateRows rewrites the rows of Table. Once a slot has all the replicas that Target lists, its other replicas are
// dropped.
func (s *State) updateRows(f func(slot uint16, row []route.NodeID) []route.NodeID) {
	if s.Table == nil {
		s.Table = new(route.Table)
	}
	if s.OneOwner {
		s.updateWhole(f)
		return
	}
	rows := map[uint16][]route.NodeID{}
	var changed []uint16
	lives := s.living()
	for slot := range uint16(route.Slots) {
		before := s.Table.Replicas(slot)
		row := f(slot, before)
		if len(row) < 2 || lives[row[0]] { // otherwise the order records which replica has the most data
			row = convergeRow(row, s.Target.Replicas(slot), lives)
		}
		if !slices.Equal(row, before) {
			s.noteDropped(slot, before, row)
			rows[slot] = row
			changed = append(changed, slot)
		}
	}
	if len(changed) > 0 {
		s.Table = s.Table.With(s.Epoch+1, changed, func(slot uint16) []route.NodeID { return rows[slot] })
	}
}

func convergeRow(row, want []route.NodeID, lives map[route.NodeID]bool) []route.NodeID {
	if len(row) == 0 { // the slot has no data, so any live node can serve it at once
		if living := slices.DeleteFunc(slices.Clone(want), func(id route.NodeID) bool { return !lives[id] }); len(living) > 0 {
			return living
		}
		return want
	}
	for i, id := range want {
		if slices.Contains(row, id) {
			continue
		}
		if len(row) == route.CopiesMax && lives[id] && lastSurplus(row, want) == 0 { // only the owner can make room
			return slices.Delete(slices.Clone(want), i, i+1)
		}
		return row
	}
	if len(want) == 0 {
		return row
	}
	return want
}

// lastSurplus returns the position of a row's last unwanted replica, or -1.
func lastSurplus(row, want []route.NodeID) int {
	i := len(row) - 1
	for i >= 0 && slices.Contains(want, row[i]) {
		i--
	}
	return i
}

// without removes a node from a row, unless that node is the row's only replica.
func without(row []route.NodeID, id route.NodeID) []route.NodeID {
	if len(row) < 2 || !slices.Contains(row, id) {
		return row
	}
	return slices.DeleteFunc(slices.Clone(row), func(r route.NodeID) bool { return r == id })
}

// living reports for each member whether it is up.
func (s *State) living() map[route.NodeID]bool {
	list := map[route.NodeID]bool{}
	for _, m := range s.Members {
		list[m.ID] = !m.Down
	}
	return list
}

// MarkDown marks members as dead and removes their replicas. The next replica of each slot becomes its owner: this
// is the failover. With one owner, sortSuccessors decides which replica is next.
func (s *State) MarkDown(dead ...route.NodeID) {
	before := s.living()
	for _, id := range dead {
		if m := s.Member(id); m != nil && !m.Down {
			m.Down, m.Resigned, m.Refuses = true, false, false
		}
	}
	lives := s.living()
	s.updateRows(func(_ uint16, row []route.NodeID) []route.NodeID {
		isDead := func(id route.NodeID) bool { return !lives[id] }
		if len(row) < 2 || !before[row[0]] || !slices.ContainsFunc(row, isDead) {
			return row
		}
		if left := slices.DeleteFunc(slices.Clone(row), isDead); len(left) > 0 {
			if s.OneOwner && isDead(row[0]) {
				s.sortSuccessors(left)
			}
			return left
		}
		return row
	})
}

// Resign is like MarkDown, for a member that shuts down gracefully.
func (s *State) Resign(id route.NodeID) {
	s.MarkDown(id)
	if m := s.Member(id); m != nil {
		m.Resigned = true
	}
}

// MarkUp records that a member is alive. The parameter `has` says whether the member still has its data, in memory or
// in its data directory. `vanished` lists members whose processes are certainly gone. A vanished member without a log has
// lost its data, so no slot waits for it. If all replicas of a slot have lost their data in this way, the slot keeps
// its owner; see PreferSurvivor and MarkUpFromSnapshot for the copies that may be left.
func (s *State) MarkUp(id route.NodeID, generation int64, has bool, vanished ...route.NodeID) {
	m := s.Member(id)
	if m == nil {
		return
	}
	s.markUp(m, generation, func(uint16) bool { return has }, vanished)
	if !has {
		m.HadAllUntil, m.Survivor = 0, false
	}
}

// markUp is like MarkUp, but asks for each slot whether the member has it.
func (s *State) markUp(m *Member, generation int64, hasSlot func(uint16) bool, vanished []route.NodeID) {
	id := m.ID
	if m.Generation != generation {
		s.MarkDown(append(slices.Clone(vanished), id)...)
	}
	m.Down, m.Resigned, m.Refuses, m.Awaited, m.Generation = false, false, false, "", generation
	m.Missed, m.Returned = s.Epoch+1, s.Epoch+1
	counts := func(r route.NodeID) bool { return s.mayHaveData(r, vanished) }
	s.updateRows(func(slot uint16, row []route.NodeID) []route.NodeID {
		switch at, has := slices.Index(row, id), hasSlot(slot); {
		case at < 0 || len(row) < 2:
		case has && !slices.ContainsFunc(row[:at], counts), at == 0 && !slices.ContainsFunc(row[1:], counts):
			return row[at : at+1]
		case !has:
			left := slices.DeleteFunc(without(row, id), func(r route.NodeID) bool { return !counts(r) })
			switch {
			case len(left) == 0:
				return without(row, id)
			case !s.Member(left[0]).Down: // the other replicas' logs may end at different points
				return left[:1]
			}
			return left
		}
		return row
	})
}

// mayHaveData reports whether a member's process may still run, or has left a log.
func (s *State) mayHaveData(id route.NodeID, vanished []route.NodeID) bool {
	m := s.Member(id)
	return !slices.Contains(vanished, id) || m != nil && m.Keeps
}

// withoutAbandoned removes an abandoned member from a row. If the slot was waiting for that member, the first live
// replica takes over alone, with its own data.
func withoutAbandoned(row []route.NodeID, id route.NodeID, lives map[route.NodeID]bool) []route.NodeID {
	waited := len(row) > 1 && row[0] == id && !lives[id]
	row = slices.DeleteFunc(slices.Clone(row), func(r route.NodeID) bool { return r == id })
	if next := slices.IndexFunc(row, func(r route.NodeID) bool { return lives[r] }); waited && next >= 0 {
		return row[next : next+1]
	}
	return row
}

// MarkLost reassigns the replicas of a dead member. If the member returns, it gets the same slots again, because it may
// have missed only a few changes.
func (s *State) MarkLost(id route.NodeID) {
	var had slotBits
	for slot := range uint16(route.Slots) {
		if s.Target.Has(slot, id) {
			had.add(slot)
		}
	}
	m := s.Member(id)
	m.Phase, m.Had = Lost, had.String()
	s.Rebalance()
	lives := s.living()
	s.updateRows(func(_ uint16, row []route.NodeID) []route.NodeID {
		if len(row) < 2 {
			return row
		}
		return withoutAbandoned(row, id, lives)
	})
}

// RestoreLost undoes MarkLost.
func (s *State) RestoreLost(id route.NodeID) {
	var slots []uint16
	for slot := range s.TargetSlots(id) {
		if row := s.Target.Replicas(slot); len(row) < route.CopiesMax && !slices.Contains(row, id) {
			slots = append(slots, slot)
		}
	}
	s.Target = s.Target.With(s.Target.Epoch, slots, func(slot uint16) []route.NodeID { return append(s.Target.Replicas(slot), id) })
	m := s.Member(id)
	m.Phase, m.Had = Serving, ""
	s.Rebalance()
}

// TargetSlots returns the slots that Target assigns to a member. For a lost member, it returns the slots that were
// assigned before it was marked lost.
func (s *State) TargetSlots(id route.NodeID) iter.Seq[uint16] {
	var had slotBits
	if m := s.Member(id); m != nil && m.Phase == Lost {
		had = parseSlotBits(m.Had) // empty if an older version marked the member as lost
	}
	return func(yield func(uint16) bool) {
		for slot := range uint16(route.Slots) {
			if (s.Target.Has(slot, id) || had.has(slot)) && !yield(slot) {
				return
			}
		}
	}
}

// ReplaceMember removes a member at once and assigns its slots to the replacement. The caller must call Rebalance
// afterwards.
func (s *State) ReplaceMember(gone, next route.NodeID) {
	var slots []uint16
	for slot := range uint16(route.Slots) {
		if s.Target.Has(slot, gone) && !s.Target.Has(slot, next) {
			slots = append(slots, slot)
		}
	}
	before := s.Target
	s.Target = before.With(before.Epoch, slots, func(slot uint16) []route.NodeID {
		row := slices.Clone(before.Replicas(slot))
		row[slices.Index(row, gone)] = next
		return row
	})
	s.Remove(gone)
}

// Remove removes a member and its replicas at once.
func (s *State) Remove(id route.NodeID) {
	lives := s.living()
	s.Members = slices.DeleteFunc(s.Members, func(m Member) bool { return m.ID == id })
	s.Rebalance()
	s.updateRows(func(_ uint16, row []route.NodeID) []route.NodeID { return withoutAbandoned(row, id, lives) })
}

// A Copy is an owner's report about another node's replicas of some slots.
type Copy struct {
	From       route.NodeID `json:"from"` // the slots' owner
	To         route.NodeID `json:"to"`
	Generation int64        `json:"generation"` // generation of the target node's process
	Slots      []uint16     `json:"slots"`
	Epoch      uint64       `json:"epoch,omitempty"` // an epoch in which the owner knew the sync to be complete; 0 if an older version sent the report
}

// AddReplicas adds replicas whose sync has finished. It ignores slots that have changed owner meanwhile. It also
// ignores the report if the target node has since restarted or missed changes.
//
// An owner stops sending changes when Target no longer wants the replica, or when the owner loses the slots. Either event
// may have been reversed by the time a delayed report arrives. So a report that predates such an event is ignored, and
// the owner reports again if the replica is still in sync.
func (s *State) AddReplicas(c *Copy) {
	from, to := s.Member(c.From), s.Member(c.To)
	if from == nil || to == nil || to.Down || to.Generation != c.Generation || c.Epoch != 0 && c.Epoch < max(to.Missed, from.Missed, s.Target.Epoch) {
		return
	}
	listed := slotSet(c.Slots)
	s.updateReplicas(func(slot uint16, row []route.NodeID) []route.NodeID {
		if !listed[slot] || len(row) == 0 || row[0] != c.From || slices.Contains(row, c.To) || !s.Target.Has(slot, c.To) {
			return row
		}
		if len(row) == route.CopiesMax {
			surplus := lastSurplus(row, s.Target.Replicas(slot))
			if surplus <= 0 { // the owner must hand the slot over first; see convergeRow
				return row
			}
			row = without(row, row[surplus])
		}
		return append(slices.Clone(row), c.To)
	})
	s.noteRecovered()
}

// RemoveStaleReplicas removes replicas that missed changes from their current or previous owner.
func (s *State) RemoveStaleReplicas(c *Copy) {
	if to := s.Member(c.To); to != nil {
		to.Missed = s.Epoch + 1
	}
	listed := slotSet(c.Slots)
	s.updateReplicas(func(slot uint16, row []route.NodeID) []route.NodeID {
		if !listed[slot] || len(row) == 0 || row[0] == c.To {
			return row
		}
		return without(row, c.To)
	})
}

func slotSet(list []uint16) *[route.Slots]bool {
	set := new([route.Slots]bool)
	for _, slot := range list {
		set[slot&(route.Slots-1)] = true
	}
	return set
}

// EachMissing calls f for each replica that an owner must copy.
func (s *State) EachMissing(owner route.NodeID, f func(slot uint16, to route.NodeID)) {
	if s.Table == nil || s.Target == nil {
		return
	}
	for slot := range uint16(route.Slots) {
		if s.Table.Owner(slot) != owner {
			continue
		}
		for _, id := range s.Target.Replicas(slot) {
			if m := s.Member(id); m != nil && !m.Down && !s.Table.Has(slot, id) {
				f(slot, id)
			}
		}
	}
}
