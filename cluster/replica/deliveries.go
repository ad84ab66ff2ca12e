package replica

import (
	"cmp"
	"encoding/binary"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/pandabeardb/panda/cluster/topology"
)

// A job that BLPOP or BRPOP has removed would be lost if the owner died before its client had taken charge of it. So
// with one owner at level quorum, the replicas learn of each such delivery before they learn of the pop, and keep it
// until the owner says that it is settled. The next owner puts unsettled deliveries back.

// settleAfter is how long a delivery stays unsettled if its client sends no further request. Celery records a job on
// another connection, a few milliseconds after it has received it.
const settleAfter = 500 * time.Millisecond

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
	mu        sync.Mutex
	last      uint64
	unsettled map[uint64]time.Time // on the owner
	unsent    []byte               // entries
	kept      map[uint64]Delivery  // on a replica
}

// BeforePop announces a blocking pop. From then on a group is sent only after the sessions that it served have called
// Deliver.
func (r *Replicator) BeforePop() {
	if !r.popsSeen.Load() {
		r.popsSeen.Store(true)
	}
}

// Deliver records a popped element and returns the argument for Settle.
func (r *Replicator) Deliver(db uint16, left bool, key, element []byte) (id uint64) {
	x := &r.deliveries
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.unsettled == nil {
		x.unsettled = map[uint64]time.Time{}
	}
	x.last++
	x.unsettled[x.last] = time.Now()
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

// Settle records that the client has taken charge of an element.
func (r *Replicator) Settle(id uint64) {
	r.deliveries.mu.Lock()
	defer r.deliveries.mu.Unlock()
	r.deliveries.settle(id)
}

func (x *deliveries) settle(id uint64) {
	if _, ok := x.unsettled[id]; ok {
		delete(x.unsettled, id)
		x.unsent = append(binary.LittleEndian.AppendUint64(x.unsent, id), deliverySettled)
	}
}

// awaitDeliveries returns when the sessions whose pops have run so far have called Deliver.
func (snd *sender) awaitDeliveries() {
	snd.env.WaitTurns() // the turn that served a blocked client has woken its loop
	snd.env.WaitWoken() // that loop may have been at the end of a batch
	snd.env.WaitWoken()
}

// sendDeliveries queues what the followers do not know of deliveries yet.
func (snd *sender) sendDeliveries() {
	x := &snd.r.deliveries
	x.mu.Lock()
	for id, at := range x.unsettled {
		if time.Since(at) > settleAfter {
			x.settle(id)
		}
	}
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
	if snd.env.Redeliver == nil || !snd.r.OneOwner() || !snd.r.Owns(0, 0) {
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
