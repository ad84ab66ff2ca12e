package replica

import (
	"cmp"
	"encoding/binary"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
)

// A job that a blocking pop has removed would be lost if a node died before the client had taken charge of it. So with
// one owner at level quorum, the replicas learn of each such delivery before they learn of the pop, and keep it until the
// owner says that it is settled. The next owner puts unsettled deliveries back. The owner does so itself if the client's
// connection breaks, or the node through which the client is connected goes down.
//
// A delivery is settled by the client's next request, by its orderly close, or by time. That time starts when the reply
// is released. If the reply passes through another node, that node must also have answered afterwards.

const (
	// settleAfter is how long a delivery stays unsettled if its client sends no further request. Celery records a job on
	// another connection, a few milliseconds after it has received it.
	settleAfter = 500 * time.Millisecond
	// settleUnheard replaces the answer of a node that is no replica. The voters have marked a dead node down by then.
	settleUnheard = 10 * time.Second
	// reviewEvery is how often the unsettled deliveries are looked at.
	reviewEvery = 20 * time.Millisecond
)

// A Delivery is an element that a client has popped.
type Delivery struct {
	DB           uint16
	Left         bool
	Key, Element []byte
}

// In a frameDeliveries each entry is an ID (u64) and a kind (u8). Unless that is deliverySettled, the database (u16)
// follows, and the key and the element, each after its length (u32).
const (
	deliverySettled = iota
	deliveryLeft
	deliveryRight
)

type deliveries struct {
	mu         sync.Mutex
	last       uint64
	unsettled  map[uint64]*openDelivery // on the owner
	unsent     []byte                   // entries
	reviewedAt time.Time
	kept       map[uint64]Delivery // on a replica
}

// An openDelivery is a Delivery that the owner has not settled.
type openDelivery struct {
	Delivery
	via route.NodeID // 0: the client is connected to the owner

	replied    bool
	barrier    uint64
	releasedAt time.Time

	probed   *follower // via's, which settles it by acknowledging frame
	frame    uint64
	failures uint64 // of probed, at that time

	returned, pushing bool
}

// Deliver implements command.Deliveries.
func (r *Replicator) Deliver(via, db uint16, left bool, key, element []byte) (id uint64) {
	x := &r.deliveries
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.unsettled == nil {
		x.unsettled = map[uint64]*openDelivery{}
	}
	x.last++
	x.unsettled[x.last] = &openDelivery{Delivery: Delivery{db, left, slices.Clone(key), slices.Clone(element)}, via: route.NodeID(via)}
	kind := byte(deliveryRight)
	if left {
		kind = deliveryLeft
	}
	x.unsent = binary.LittleEndian.AppendUint16(append(binary.LittleEndian.AppendUint64(x.unsent, x.last), kind), db)
	for _, b := range [][]byte{key, element} {
		x.unsent = append(binary.LittleEndian.AppendUint32(x.unsent, uint32(len(b))), b...)
	}
	return x.last
}

// Replied implements command.Deliveries.
func (r *Replicator) Replied(id, barrier uint64) {
	r.deliveries.mu.Lock()
	defer r.deliveries.mu.Unlock()
	if d := r.deliveries.unsettled[id]; d != nil {
		d.replied, d.barrier = true, barrier
	}
}

// Settle implements command.Deliveries. It ignores a delivery whose reply is still held back. A former owner leaves its
// deliveries to the next one.
func (r *Replicator) Settle(id uint64) {
	r.deliveries.mu.Lock()
	defer r.deliveries.mu.Unlock()
	if d := r.deliveries.unsettled[id]; d != nil && r.ownership.executes(0) && (d.pushing || r.env.Confirmed.Load() >= d.barrier) {
		r.deliveries.settle(id)
	}
}

// Return implements command.Deliveries.
func (r *Replicator) Return(id uint64) {
	r.deliveries.mu.Lock()
	defer r.deliveries.mu.Unlock()
	if d := r.deliveries.unsettled[id]; d != nil {
		d.returned = true
		r.nudge()
	}
}

func (x *deliveries) settle(id uint64) {
	if _, ok := x.unsettled[id]; ok {
		delete(x.unsettled, id)
		x.unsent = append(binary.LittleEndian.AppendUint64(x.unsent, id), deliverySettled)
	}
}

// reviewDeliveries settles the deliveries whose time has come, and puts back those that were lost on their way.
func (snd *sender) reviewDeliveries(now time.Time) {
	x := &snd.r.deliveries
	x.mu.Lock()
	defer x.mu.Unlock()
	if len(x.unsettled) == 0 || now.Sub(x.reviewedAt) < reviewEvery && snd.r.attached.Load() {
		return
	}
	if x.reviewedAt = now; !snd.ownership.executes(0) {
		clear(x.unsettled)
		return
	}
	var lost []uint64
	for id, d := range x.unsettled {
		m := snd.state.Member(d.via)
		switch {
		case d.pushing:
		case d.returned || m != nil && m.Down && !m.Resigned:
			lost = append(lost, id)
		case snd.hasArrived(d, now):
			x.settle(id)
		}
	}
	if len(lost) == 0 || !snd.mayRedeliver() {
		return
	}
	slices.SortFunc(lost, func(a, b uint64) int { return cmp.Compare(b, a) })
	var list []Delivery
	for _, id := range lost {
		x.unsettled[id].pushing, list = true, append(list, x.unsettled[id].Delivery)
	}
	snd.r.running.Go(func() {
		snd.env.Redeliver(list)
		for _, id := range lost {
			snd.r.Settle(id)
		}
	})
}

// hasArrived reports whether a client has had time to take charge of a delivery.
func (snd *sender) hasArrived(d *openDelivery, now time.Time) bool {
	if d.releasedAt.IsZero() {
		if d.replied && snd.env.Confirmed.Load() >= d.barrier {
			d.releasedAt = now
		}
		return false
	}
	age, f := now.Sub(d.releasedAt), snd.followers[d.via]
	switch {
	case age < settleAfter:
		return false
	case d.via == 0:
		return true
	case f == nil:
		return age > settleUnheard
	case !f.failed && (d.probed != f || d.failures != f.failures):
		f.seal()
		f.enqueue(newFrame(frameDeliveries))
		d.probed, d.frame, d.failures = f, f.sealed, f.failures
	}
	return d.probed == f && d.failures == f.failures && f.acked >= d.frame
}

func (snd *sender) mayRedeliver() bool {
	return snd.env.Redeliver != nil && snd.r.OneOwner() && snd.r.Owns(0, 0) && !snd.r.LacksCopies()
}

// sendDeliveries queues what the followers do not know of deliveries yet.
func (snd *sender) sendDeliveries() {
	x := &snd.r.deliveries
	x.mu.Lock()
	entries := x.unsent
	x.unsent = nil
	x.mu.Unlock()
	if len(entries) == 0 {
		return
	}
	for _, f := range snd.followers {
		f.seal()
		f.enqueue(append(newFrame(frameDeliveries), entries...))
	}
}

// keep applies a frameDeliveries, and reports whether it is well-formed.
func (x *deliveries) keep(b []byte) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.kept == nil {
		x.kept = map[uint64]Delivery{}
	}
	for len(b) >= 9 {
		id, kind := binary.LittleEndian.Uint64(b), b[8]
		if b = b[9:]; kind == deliverySettled {
			delete(x.kept, id)
			continue
		}
		if len(b) < 2 {
			return false
		}
		d := Delivery{DB: binary.LittleEndian.Uint16(b), Left: kind == deliveryLeft}
		b = b[2:]
		for _, field := range []*[]byte{&d.Key, &d.Element} {
			if len(b) < 4 || int64(binary.LittleEndian.Uint32(b)) > int64(len(b)-4) {
				return false
			}
			n := 4 + int(binary.LittleEndian.Uint32(b))
			*field, b = slices.Clone(b[4:n]), b[n:]
		}
		x.kept[id] = d
	}
	return len(b) == 0
}

// followOwner forgets the deliveries that are not this node's to put back: it has missed frames, or another node has
// become the owner.
func (r *Replicator) followOwner(old, s *topology.State) {
	if s.Table != nil && old != nil && old.Table != nil && s.Table.Has(0, r.env.Self()) &&
		(s.Table.Owner(0) == old.Table.Owner(0) && old.Table.Has(0, r.env.Self()) || s.Table.Owner(0) == r.env.Self()) {
		return
	}
	r.deliveries.mu.Lock()
	defer r.deliveries.mu.Unlock()
	r.deliveries.kept = nil
}

// redeliver puts the previous owner's unsettled deliveries back, the last one first, once this node serves the slots.
func (snd *sender) redeliver() {
	x := &snd.r.deliveries
	if !snd.mayRedeliver() {
		return
	}
	x.mu.Lock()
	kept := x.kept
	x.kept = nil
	x.mu.Unlock()
	var list []Delivery
	for _, id := range slices.SortedFunc(maps.Keys(kept), func(a, b uint64) int { return cmp.Compare(b, a) }) {
		list = append(list, kept[id])
	}
	if len(list) > 0 {
		snd.r.running.Go(func() { snd.env.Redeliver(list) })
	}
}
