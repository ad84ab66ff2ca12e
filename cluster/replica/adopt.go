package replica

import (
	"maps"
	"slices"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
)

// adoptLatest adopts the newest state that the loops use.
func (snd *sender) adoptLatest() {
	o := snd.ownership
	o.mu.Lock()
	if alone := o.standalone; alone != nil {
		o.standalone = nil
		o.mu.Unlock()
		snd.leaveCluster(alone)
		o.mu.Lock()
	}
	latest, pass := o.latest, o.mustHandOver
	var later []*topology.State
	if latest != o.published { // the loops may still use the previous table, and their changes need that table's routes
		latest = snd.state
	}
	if latest != nil && latest != snd.state {
		later, o.pendingStates = o.pendingStates, nil
	}
	o.mu.Unlock()
	switch {
	case latest != nil && latest != snd.state:
		snd.adopt(latest, later...)
	case pass && latest != nil && latest.Table != nil:
		snd.handOverHeld(latest)
	}
}

// adopt switches to a new state. It first sends the changes that the loops made under the previous state and any
// intermediate states, using the routes of all these states.
func (snd *sender) adopt(s *topology.State, between ...*topology.State) {
	old := snd.state
	if s.Table == nil {
		snd.leaveCluster(s)
		return
	}
	if !affectsReplication(old, s) && !slices.ContainsFunc(between, func(s *topology.State) bool { return affectsReplication(old, s) }) {
		snd.state, snd.lostEarly = s, false
		snd.adopted.Store(s.Epoch)
		return
	}
	snd.epoch, snd.leaving = s.Table.Epoch, snd.leavingBy(s, append([]*topology.State{old}, between...))
	snd.promoteHintBackups(old, s)
	snd.inheritHints(old, s)
	snd.buildRoutes(append([]*topology.State{old, s}, between...)...)
	for _, f := range snd.followers { // the followers may have received another owner's list of deliveries meanwhile
		f.hasDeliveries = false
	}
	snd.sendDeliveries()
	snd.sendEarly()
	snd.env.WaitTurns()
	if all := snd.flushAll(); *snd.leaving != [route.Slots]uint64{} {
		snd.noteLostSlots(all)
	}
	snd.settleForHandover(append(slices.Clone(between), s))
	snd.sendDeliveries()
	snd.handOverHeld(s)
	snd.handOverFirst()
	if m := s.Member(snd.env.Self()); m != nil && m.Down && !m.Resigned && len(snd.commitPoints) > 0 ||
		snd.env.Cut != nil && snd.r.losesCopies(s, append([]*topology.State{old}, between...)) {
		snd.cut()
		snd.env.WaitWoken() // wait until the connections are closed
	}
	snd.state, snd.leaving = s, nil
	snd.dropFollowers(old, s)
	snd.resumeFollowers(s)
	snd.pruneHints(s)
	snd.planSyncs(s)
	snd.buildRoutes(s)
	snd.ownership.resetMine(s)
	snd.r.schedulePurge(s)
	if snd.env.Leased != nil && anyMemberReturned(old, s) {
		snd.r.compareSoon(snd.owned)
	}
	snd.endHandovers()
	snd.adopted.Store(s.Epoch)
	snd.env.Wake()
}

// leaveCluster stops replicating after this node has left its cluster. From then on, replies do not wait for other
// nodes.
func (snd *sender) leaveCluster(s *topology.State) {
	snd.state, snd.epoch, snd.early, snd.lostEarly, snd.handovers = s, 0, nil, false, nil
	snd.adopted.Store(0) // another cluster may have lower epochs
	for id, f := range snd.followers {
		f.fail()
		f.client.Close()
		delete(snd.followers, id)
	}
	for _, h := range slices.Clone(snd.hints) {
		snd.dropHints(h)
	}
	snd.buildRoutes()
	o := snd.ownership
	o.mu.Lock()
	defer o.mu.Unlock()
	for name, h := range o.hintBackups {
		h.log.Close()
		delete(o.hintBackups, name)
	}
	for i := range o.mine {
		if o.latest == s { // otherwise this node has already joined another cluster
			o.mine[i].Store(0)
		}
	}
}

// leavingBy returns, for each slot that this node loses in s, the last epoch in which it owned the slot.
func (snd *sender) leavingBy(s *topology.State, before []*topology.State) *[route.Slots]uint64 {
	last, self := new([route.Slots]uint64), snd.env.Self()
	for _, b := range before {
		for slot := range uint16(route.Slots) {
			if b.Table != nil && b.Table.Owner(slot) == self && s.Table.Owner(slot) != self {
				last[slot] = b.Table.Epoch
			}
		}
	}
	return last
}

// affectsReplication reports whether s differs from the old state in slot placement or in member liveness. Other
// changes (tokens, keys, voters) are skipped; otherwise moving slots would have to wait until all nodes had processed
// those changes.
func affectsReplication(old, s *topology.State) bool {
	return old.Table == nil || old.Target == nil || s.Target == nil || old.Table.Epoch != s.Table.Epoch || old.Target.Epoch != s.Target.Epoch ||
		!slices.EqualFunc(old.Members, s.Members, func(a, b topology.Member) bool {
			return a.ID == b.ID && a.Generation == b.Generation && a.Down == b.Down && a.Resigned == b.Resigned && a.Address == b.Address
		})
}

// anyMemberReturned reports whether a partitioned or stalled node has returned. That node's unacknowledged changes may
// have reached some replicas of its former slots.
func anyMemberReturned(old, s *topology.State) bool {
	return slices.ContainsFunc(s.Members, func(m topology.Member) bool {
		before := old.Member(m.ID)
		return before != nil && before.Down && !before.Resigned && !m.Down && m.Generation == before.Generation
	})
}

// isCurrent reports whether the sender has adopted the newest known state.
func (snd *sender) isCurrent() bool { return snd.state == snd.ownership.latestState() }

// recipients lists the followers and hint sets that receive the changes of some slots.
type recipients struct {
	followers []*follower
	hints     []*hintSet // for absent nodes
}

// executesNothingIn reports whether this process serves no slot under a state. At level quorum that is the case until
// the process is registered. Until then, the replicas that a state lists belong to the node's previous process.
func (snd *sender) executesNothingIn(s *topology.State) bool {
	m := s.Member(snd.env.Self())
	return s.Table == nil || snd.env.Leased != nil && m != nil && m.Generation != snd.env.Generation
}

// buildRoutes computes each slot's recipients from the tables of all the given states.
func (snd *sender) buildRoutes(states ...*topology.State) {
	self, groups := snd.env.Self(), map[string]*recipients{}
	states = slices.DeleteFunc(states, snd.executesNothingIn)
	copies := slices.DeleteFunc(slices.Collect(maps.Values(snd.syncs)), func(c *syncJob) bool { return c.stage == stageReset || c.hints != nil && !c.hints.drained })
	var ids []route.NodeID
	var name []byte
	var lately [32]struct { // cache recent results: map lookups would dominate the run time, and requests may be waiting
		name  string
		group *recipients
	}
	snd.owned = slotSet{}
	for slot := range uint16(route.Slots) {
		ids = ids[:0]
		for _, s := range states {
			if s.Table.Owner(slot) != self {
				continue
			}
			snd.owned.add(slot)
			for _, id := range s.Table.Replicas(slot)[1:] {
				if !slices.Contains(ids, id) {
					ids = append(ids, id)
				}
			}
		}
		for _, c := range copies {
			if c.slots.has(slot) && !slices.Contains(ids, c.to.id) {
				ids = append(ids, c.to.id)
			}
		}
		if len(ids) > 1 {
			slices.Sort(ids)
		}
		name = name[:0]
		for _, id := range ids {
			name = append(name, byte(id), byte(id>>8))
		}
		for i, h := range snd.hints {
			if h.slots.has(slot) && !h.drained {
				name = append(name, 0, 0, byte(i), byte(i>>8))
			}
		}
		if len(name) == 0 {
			snd.routes[slot] = nil
			continue
		}
		last := &lately[(name[0]^name[len(name)/2])%byte(len(lately))]
		if last.name != string(name) {
			g := groups[string(name)]
			if g == nil {
				g = snd.newRecipients(ids, slot)
				groups[string(name)] = g
			}
			last.name, last.group = string(name), g
		}
		snd.routes[slot] = last.group
	}
}

// newRecipients collects a slot's followers and the hint sets of its absent replicas.
func (snd *sender) newRecipients(ids []route.NodeID, slot uint16) *recipients {
	g := &recipients{}
	for _, id := range ids {
		g.followers = append(g.followers, snd.follower(id))
	}
	for _, h := range snd.hints {
		if h.slots.has(slot) && !h.drained {
			g.hints = append(g.hints, h)
		}
	}
	return g
}
