package replica

import (
	"context"
	"encoding/binary"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/slab/effects/record"
)

// Each replica may have received a different part of a dead owner's last changes. At level quorum the next owner first
// brings all replicas up to the state of the most advanced one. Any data that the new owner then returns to a client
// will survive even if that owner also fails.

const (
	// reconcileTimeout limits the first attempt; the voters decide whether a silent node is dead. The limit doubles after
	// each timeout, because a slow link or disk would otherwise fail every attempt.
	reconcileTimeout    = time.Second
	reconcileTimeoutMax = 16 * time.Second
	reconcileRetry      = 5 * time.Millisecond
)

// failOver makes this node serve slots whose owner is dead. At level quorum their replicas are reconciled first. mu is
// held.
func (o *ownership) failOver(slots []uint16) {
	if o.env.Leased == nil {
		o.inherit(slots)
		return
	}
	for _, slot := range slots {
		o.reconcileSlots.add(slot)
	}
	if len(slots) > 0 && !o.reconciling {
		o.reconciling = true
		o.startReconcile()
	}
}

// noteMoves records when slots were taken from a live owner. After a crash, it assumes that any slot may have just
// moved. mu is held.
func (o *ownership) noteMoves(old, s *topology.State, now time.Time) {
	first := old == nil || old.Table == nil
	if o.env.Leased == nil || first && (!o.restarted || s.Member(o.env.Self()).Resigned) {
		return
	}
	for slot := range uint16(route.Slots) {
		if first {
			o.movedAt[slot] = now
		} else if id := old.Table.Owner(slot); id != s.Table.Owner(slot) && o.mayRun(s.Member(id)) && s.Member(id).Returned <= old.Epoch {
			o.movedAt[slot] = now
		}
	}
}

// mayRun reports whether m is another node that the voters do not count as dead.
func (o *ownership) mayRun(m *topology.Member) bool {
	return m != nil && m.ID != o.env.Self() && (!m.Down || m.Resigned)
}

// mayBeLeased reports whether a slot's dead owner got the slot so recently that the previous owner may still answer
// reads under its lease. A previous owner that is still a replica cannot answer such reads, because `reconcile` waits
// until every replica knows the table. mu is held.
func (o *ownership) mayBeLeased(s *topology.State, slot uint16, now time.Time) bool {
	return now.Sub(o.movedAt[slot]) < silentMax &&
		slices.ContainsFunc(s.Members, func(m topology.Member) bool { return o.mayRun(&m) && !s.Table.Has(slot, m.ID) })
}

// reconcileAll reconciles the replicas of failed-over slots and then opens the slots. It repeats until no such slot is
// left.
func (r *Replicator) reconcileAll() {
	ctx, cancel := r.stopContext()
	defer cancel()
	for timeout := reconcileTimeout; ; {
		s, slots, more := r.ownership.nextReconcile(ctx)
		if !more {
			return
		}
		if err := r.reconcileWithin(ctx, s, &slots, timeout); err != nil {
			r.env.Log.Debug("the replicas of a dead node's slots are not reconciled yet", "error", err)
			if errors.Is(err, context.DeadlineExceeded) {
				timeout = min(2*timeout, reconcileTimeoutMax)
			}
		} else {
			opened := r.ownership.openReconciled(s, &slots)
			if r.wakeAll(); opened {
				continue
			}
		}
		select {
		case <-ctx.Done():
		case <-time.After(reconcileRetry):
		}
	}
}

// nextReconcile returns the newest state and the slots to reconcile. If the last result is false, reconcileAll must
// return.
func (o *ownership) nextReconcile(ctx context.Context) (s *topology.State, slots slotSet, more bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	s = o.latest
	for slot := range o.reconcileSlots.all {
		if s.Table == nil || s.Table.Owner(slot) != o.env.Self() { // the slot's next owner will wait and then reconcile it
			o.reconcileSlots.remove(slot)
		}
	}
	o.reconciling = o.reconcileSlots != (slotSet{}) && ctx.Err() == nil
	return s, o.reconcileSlots, o.reconciling
}

// openReconciled opens slots, unless the table changed while their replicas were reconciled.
func (o *ownership) openReconciled(s *topology.State, slots *slotSet) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.latest.Table != s.Table {
		return false
	}
	list := slices.Collect(slots.all)
	for _, slot := range list {
		o.reconcileSlots.remove(slot)
	}
	o.inherit(list)
	return true
}

// reconcileWithin makes one attempt. It gives up early if the table changes, because the attempt may be waiting for a
// replica that the voters have dropped.
func (r *Replicator) reconcileWithin(ctx context.Context, s *topology.State, slots *slotSet, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	go func() {
		defer cancel()
		for r.ownership.latestState().Table == s.Table {
			select {
			case <-ctx.Done():
				return
			case <-time.After(reconcileTimeout):
			}
		}
	}()
	return r.reconcile(ctx, s, slots)
}

// reconcile makes the in-sync replicas of slots equal to the most advanced one.
func (r *Replicator) reconcile(ctx context.Context, s *topology.State, slots *slotSet) error {
	number := r.newRound(s)
	ask := r.appendRound(binary.LittleEndian.AppendUint64(newFrame(frameQuery), s.Table.Epoch), number, slots)
	r.applyMu.Lock() // this node, too, rejects the dead owner's changes from now on
	began := r.beginRound(parseRound(ask[frameHead+8:]))
	r.applyMu.Unlock()
	if !began {
		return errStaleRound
	}
	if r.torn.Load() != nil && s.HasSuccessor() {
		return errTorn
	}
	list, err := r.queryReplicas(ctx, s, slots, ask)
	if err == nil && s.OneOwner {
		err = r.collectDeliveries(ctx, s.Table.Epoch, list)
	}
	if err == nil && s.OneOwner {
		err = r.shareDeliveries(ctx, s.Table.Epoch, list)
	}
	if err != nil {
		return err
	}
	for _, p := range list {
		if err := r.sendMissed(ctx, r.env.Self(), s.Table.Epoch, number, p.reply[8*route.Slots:]); err != nil {
			return err
		}
	}
	for _, p := range list {
		if err := r.catchUpReplica(ctx, s, number, p); err != nil {
			return err
		}
	}
	return r.waitLogged(ctx)
}

// A position is a replica's reply to a frameQuery about some slots.
type position struct {
	id    route.NodeID
	slots *slotSet
	reply []byte
}

// queryReplicas asks all replicas for their sequences in parallel.
func (r *Replicator) queryReplicas(ctx context.Context, s *topology.State, slots *slotSet, ask []byte) (list []position, err error) {
	var asking sync.WaitGroup
	var mu sync.Mutex
	for id, some := range r.slotsByFollower(s.Table, slots) {
		asking.Go(func() {
			reply, failed := r.request(ctx, id, s.Table.Epoch, append([]byte(nil), ask...))
			if failed == nil && len(reply) < 8*route.Slots {
				failed = errors.New(string(reply))
			}
			mu.Lock()
			defer mu.Unlock()
			list, err = append(list, position{id, some, reply}), errors.Join(err, failed)
		})
	}
	asking.Wait()
	return list, err
}

// catchUpReplica sends a replica the changes that it lacks. If the backlog does not cover them, the replica is
// reported as stale.
func (r *Replicator) catchUpReplica(ctx context.Context, s *topology.State, number uint64, p position) error {
	var from [route.Slots]uint64
	lacks, stale := false, &topology.Copy{From: r.env.Self(), To: p.id}
	r.applyMu.Lock()
	for slot := range uint16(route.Slots) {
		has, last := binary.LittleEndian.Uint64(p.reply[8*int(slot):]), r.last[slot].Load()
		from[slot] = has
		switch {
		case !p.slots.has(slot) || has == last:
		case has > last || r.backlog.gone[slot] > has || r.backlog.upTo[slot] != last:
			stale.Slots = append(stale.Slots, slot)
		default:
			lacks = true
		}
	}
	var missed []byte
	if lacks {
		missed = r.backlog.appendSince(nil, p.slots, &from)
	}
	r.applyMu.Unlock()
	if len(stale.Slots) > 0 {
		r.env.Log.Warn("a replica lacks some of a dead node's last changes, and gets a full copy", "node", p.id, "slots", len(stale.Slots))
		return errors.Join(errStaleRound, r.env.ReportStale(ctx, stale))
	}
	return r.sendMissed(ctx, p.id, s.Table.Epoch, number, missed)
}

// sendMissed makes a node apply changes that it has missed.
func (r *Replicator) sendMissed(ctx context.Context, id route.NodeID, epoch, number uint64, records []byte) error {
	for len(records) > 0 {
		n := 0
		for n < len(records) && (n < frameBytes || r.OneOwner()) {
			_, _, size := record.Peek(records[n:])
			n += size
		}
		reply, err := r.request(ctx, id, epoch, append(binary.LittleEndian.AppendUint64(newFrame(frameMissed), number), records[:n]...))
		if err == nil && string(reply) != replyApplied {
			err = errors.New(string(reply))
		}
		if err != nil {
			return err
		}
		records = records[n:]
	}
	return nil
}
