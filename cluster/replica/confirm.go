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

// Redis's WAIT asks how many replicas have the changes made so far.

// confirmMax is how long Confirm waits before it reports fewer replicas than were asked for.
const confirmMax = 200 * time.Millisecond

// A confirmation is a pending call of Confirm.
type confirmation struct {
	enough int
	until  time.Time
	after  map[*follower]uint64 // the frames that each must have acknowledged
	count  chan int
}

// confirmations holds those calls.
type confirmations struct {
	mu      sync.Mutex
	arrived []*confirmation

	// These belong to the sender.
	waiting []*confirmation
	table   *route.Table
	sets    [][]route.NodeID // the distinct replica sets of this node's slots in table
}

// Confirm returns how many replicas have all changes that this node has made so far; the least number of any of its
// slots, or math.MaxInt32 if it owns none. It returns as soon as that is enough, or else after confirmMax.
func (r *Replicator) Confirm(ctx context.Context, enough int) int {
	c := &confirmation{enough: enough, until: time.Now().Add(confirmMax), count: make(chan int, 1)}
	if !r.env.Stream.Settle(flushTimeout) {
		return 0
	}
	all := &r.sender.confirmations
	all.mu.Lock()
	all.arrived = append(all.arrived, c)
	all.mu.Unlock()
	r.nudge()
	defer time.AfterFunc(confirmMax, r.nudge).Stop()
	select {
	case n := <-c.count:
		return n
	case <-ctx.Done():
	case <-r.stop:
	}
	return 0
}

// markConfirmations sends the changes that new calls ask about.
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
		if f.seal(); len(snd.early) == 0 {
			after[f] = min(f.lastChange, f.sealed)
		}
	}
	for _, c := range arrived {
		c.after = after
	}
	all.waiting = append(all.waiting, arrived...)
}

// answerConfirmations answers the calls that need not wait longer.
func (snd *sender) answerConfirmations() {
	all := &snd.confirmations
	all.waiting = slices.DeleteFunc(all.waiting, func(c *confirmation) bool {
		n := snd.countConfirmed(c)
		if n < c.enough && time.Now().Before(c.until) {
			return false
		}
		c.count <- n
		return true
	})
}

func (snd *sender) countConfirmed(c *confirmation) int {
	all, table := &snd.confirmations, snd.state.Table
	if table == nil || !snd.isCurrent() {
		return 0
	}
	if all.table != table {
		all.table, all.sets = table, nil
		seen := map[[route.CopiesMax]route.NodeID]bool{}
		for slot := range uint16(route.Slots) {
			var row [route.CopiesMax]route.NodeID
			if copy(row[:], table.Replicas(slot)); row[0] == snd.env.Self() && !seen[row] {
				seen[row], all.sets = true, append(all.sets, table.Replicas(slot)[1:])
			}
		}
	}
	least := math.MaxInt32
	if len(snd.handovers) > 0 { // its last changes of those slots are under way
		least = 0
	}
	for _, set := range all.sets {
		n := 0
		for _, id := range set {
			f := snd.followers[id]
			if frames, asked := c.after[f]; asked && !f.failed && f.acked >= frames {
				n++
			}
		}
		least = min(least, n)
	}
	return least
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
			r.failedOver.Store(time.Now().UnixNano())
			if was.ID == r.env.Self() {
				r.deposed.Store(time.Now().UnixNano())
			}
		}
	}
}

// LastFailover returns when this node last learned that an owner had been declared dead, and when that was itself.
// The owner's last changes may be lost.
func (r *Replicator) LastFailover() (anyNode, self time.Time) {
	return time.Unix(0, r.failedOver.Load()), time.Unix(0, r.deposed.Load())
}
