package replica

import (
	"context"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
)

// This file supports Redis's WAIT, which returns the number of replicas that have all changes made so far.

// confirmMax is how long Confirm waits before it reports fewer replicas than were asked for.
const confirmMax = 200 * time.Millisecond

// A confirmation is a pending call of Confirm.
type confirmation struct {
	enough int
	until  time.Time
	after  map[*follower]uint64 // for each follower, the number of frames that it must acknowledge
	result chan Confirmed
}

// Confirmed holds, for each distinct replica set of a node's slots, the replicas that have acknowledged the changes.
type Confirmed [][]route.NodeID

// unconfirmed is the result when no replica is known to have the changes.
var unconfirmed = Confirmed{nil}

// Least counts, in each set, the nodes that satisfy a condition, and returns the smallest count. If there are no sets,
// it returns math.MaxInt32.
func (c Confirmed) Least(counts func(route.NodeID) bool) int {
	least := math.MaxInt32
	for _, set := range c {
		n := 0
		for _, id := range set {
			if counts(id) {
				n++
			}
		}
		least = min(least, n)
	}
	return least
}

// Count is like Least, but counts every node.
func (c Confirmed) Count() int { return c.Least(func(route.NodeID) bool { return true }) }

// confirmations holds the pending calls of Confirm.
type confirmations struct {
	mu      sync.Mutex
	arrived []*confirmation

	// The following fields belong to the sender's goroutine.
	waiting []*confirmation
	table   *route.Table
	sets    [][]route.NodeID // the distinct replica sets of this node's slots in confirmations.table
}

// Confirm returns the replicas that have all of this node's changes so far. It returns as soon as each slot has the
// requested number of such replicas, or else after confirmMax.
func (r *Replicator) Confirm(ctx context.Context, enough int) Confirmed {
	c := &confirmation{enough: enough, until: time.Now().Add(confirmMax), result: make(chan Confirmed, 1)}
	if !r.env.Stream.Settle(flushTimeout) {
		return unconfirmed
	}
	all := &r.sender.confirmations
	all.mu.Lock()
	all.arrived = append(all.arrived, c)
	all.mu.Unlock()
	r.nudge()
	defer time.AfterFunc(confirmMax, r.nudge).Stop()
	select {
	case confirmed := <-c.result:
		return confirmed
	case <-ctx.Done():
	case <-r.stop:
	}
	return unconfirmed
}

// markConfirmations sends the changes that new Confirm calls are waiting for.
func (snd *sender) markConfirmations() {
	all := &snd.confirmations
	all.mu.Lock()
	arrived := all.arrived
	all.arrived = nil
	all.mu.Unlock()
	if len(arrived) == 0 {
		return
	}
	snd.drain()
	after := map[*follower]uint64{}
	for _, f := range snd.followers {
		if f.seal(); !snd.holdsEarly() {
			after[f] = min(f.lastChange, f.sealed)
		}
	}
	for _, c := range arrived {
		c.after = after
	}
	all.waiting = append(all.waiting, arrived...)
}

// answerConfirmations completes the Confirm calls that are satisfied or have timed out.
func (snd *sender) answerConfirmations() {
	all := &snd.confirmations
	all.waiting = slices.DeleteFunc(all.waiting, func(c *confirmation) bool {
		sets := snd.replicaSets()
		hasConfirmed := func(id route.NodeID) bool {
			f := snd.followers[id]
			frames, asked := c.after[f]
			return asked && !f.failed && f.acked >= frames
		}
		if Confirmed(sets).Least(hasConfirmed) < c.enough && time.Now().Before(c.until) {
			return false
		}
		confirmed := make(Confirmed, len(sets))
		for i, set := range sets {
			confirmed[i] = slices.DeleteFunc(slices.Clone(set), func(id route.NodeID) bool { return !hasConfirmed(id) })
		}
		c.result <- confirmed
		return true
	})
}

// replicaSets returns the replicas that can confirm now.
func (snd *sender) replicaSets() [][]route.NodeID {
	all, table := &snd.confirmations, snd.state.Table
	if table == nil || !snd.isCurrent() || len(snd.handovers) > 0 { // the last changes of slots that are being handed over are still in flight
		return unconfirmed
	}
	if all.table != table {
		all.table, all.sets = table, nil
		table = snd.state.FailoverTable()
		seen := map[[route.CopiesMax]route.NodeID]bool{}
		for slot := range uint16(route.Slots) {
			var row [route.CopiesMax]route.NodeID
			if copy(row[:], table.Replicas(slot)); row[0] == snd.env.Self() && !seen[row] {
				seen[row], all.sets = true, append(all.sets, table.Replicas(slot)[1:])
			}
		}
	}
	return all.sets
}

// noteFailovers records the time if an owner has died between two states.
func (r *Replicator) noteFailovers(old, s *topology.State) {
	if old == nil || old.Table == nil {
		return
	}
	for _, was := range old.Members {
		m := s.Member(was.ID)
		if was.Down || m == nil || m.Generation == was.Generation && (!m.Down || m.Resigned) {
			continue
		}
		if owned, _ := old.Table.Count(was.ID); owned > 0 {
			r.failedOver.Store(int64(time.Since(processStart)))
			if was.ID == r.env.Self() {
				r.deposed.Store(int64(time.Since(processStart)))
			}
		}
	}
}

// LastFailover returns two times: when this node last learned that any owner had been declared dead, and when it last
// learned that it had been declared dead itself. The dead owner's last changes may be lost.
func (r *Replicator) LastFailover() (anyNode, self time.Time) {
	return timeOf(r.failedOver.Load()), timeOf(r.deposed.Load())
}

var processStart = time.Now()

// timeOf converts nanoseconds since processStart, where 0 means never. The result has a monotonic reading, so a step of
// the system clock cannot hide a failover.
func timeOf(ns int64) time.Time {
	if ns == 0 {
		return time.Time{}
	}
	return processStart.Add(time.Duration(ns))
}
