package replica

import (
	"slices"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
)

// At level quorum, no reply waits forever. A replica that is alive but acknowledges nothing is reported as stale, and
// writes continue without it. If that does not help, the waiting connections are closed.

const (
	// stallAfter is the time that replies must have waited before the status reports a stall.
	stallAfter = 2 * time.Second
	// ackTimeout is how long a replica may go without acknowledging anything. It is extended by one second for every
	// ackBytesPerSecond bytes in flight.
	ackTimeout        = 10 * time.Second
	ackBytesPerSecond = 10 << 20
	// cutAfter is the additional time that the voters get to remove a silent replica before the waiting client
	// connections are closed.
	cutAfter = 5 * time.Second
)

// Stalled returns how long replies have been waiting for the replicas, or 0 if that is less than stallAfter.
func (r *Replicator) Stalled() time.Duration { return time.Duration(r.sender.stalled.Load()) }

// endStalls handles a group that has been unconfirmed for too long. It first drops the silent replicas, and later
// disconnects the waiting clients.
func (snd *sender) endStalls(now time.Time) {
	if len(snd.commitPoints) == 0 {
		snd.stalled.Store(0)
		return
	}
	oldest := &snd.commitPoints[0]
	waited, patience := now.Sub(oldest.at), ackTimeout
	for f, frame := range oldest.after {
		if snd.followers[f.id] != f || f.failed || f.acked >= frame {
			continue
		}
		silent := min(waited, now.Sub(f.ackedAt))
		allowed := ackTimeout + time.Duration(f.inFlightBytes/ackBytesPerSecond)*time.Second
		if patience = max(patience, waited-silent+allowed); silent > allowed {
			snd.env.Log.Warn("a replica has stopped acknowledging changes, and is marked as stale", "node", f.id, "seconds", int(silent.Seconds()))
			f.fail()
			f.reconnect()
			snd.cutAt = now.Add(cutAfter)
		}
	}
	if waited < stallAfter {
		waited = 0
	}
	if snd.stalled.Store(int64(waited)); waited > patience+cutAfter && now.After(snd.cutAt) {
		snd.env.Log.Warn("changes were not confirmed in time, so the connections that wait for them are closed", "seconds", int(waited.Seconds()))
		snd.cut()
		snd.cutAt = now.Add(cutAfter)
	}
}

// LacksCopies reports whether writes are refused: because of Env.MinCopies or Env.NeedsCluster, or because the node has
// left its cluster.
func (r *Replicator) LacksCopies() bool { return r.lacksCopies.Load() }

// countCopies is called before the table of a state takes effect.
func (r *Replicator) countCopies(s *topology.State) {
	if s.Table == nil {
		r.exiting = false
	} else if !r.exiting {
		r.removed = false
	}
	if lacks := r.hasTooFewCopies(s) || r.removed; r.lacksCopies.Swap(lacks) != lacks {
		r.env.RefuseWrites(lacks)
	}
}

// Removed is called just before a node that its cluster has removed becomes standalone. The node refuses writes until it
// is in a cluster again, because its clients would take it for an empty server.
func (r *Replicator) Removed() {
	r.ownership.mu.Lock()
	defer r.ownership.mu.Unlock()
	r.markUnfinishedSyncsStale()
	if r.removed, r.exiting = true, true; !r.lacksCopies.Swap(true) {
		r.env.RefuseWrites(true)
	}
}

// losesCopies reports whether writes that were admitted under one of the earlier states would be acknowledged with too
// few copies under s.
func (r *Replicator) losesCopies(s *topology.State, earlier []*topology.State) bool {
	return r.hasTooFewCopies(s) && slices.ContainsFunc(earlier, func(e *topology.State) bool { return !r.hasTooFewCopies(e) })
}

// hasTooFewCopies reports whether writes are refused under a state.
func (r *Replicator) hasTooFewCopies(s *topology.State) bool {
	if r.env.MinCopies <= 1 || s.Table == nil {
		return s.Table == nil && r.env.NeedsCluster
	}
	table := s.FailoverTable()
	for slot := range uint16(route.Slots) {
		if table.Owner(slot) == r.env.Self() && len(table.Replicas(slot)) < r.env.MinCopies {
			return true
		}
	}
	return false
}
