package replica

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"maps"
	"slices"
)

// This file maintains the replicas' copies of the owner's unsettled deliveries (deliveries.go).
//
// A follower first receives the whole list, and afterwards receives only updates. It keeps that list until an owner
// sends a new one, so the list survives any number of failovers. After a failover, the new owner takes the last pops
// from whichever replica has them, so it also collects the lists of all replicas.

// In a frameDeliveries, each entry starts with an ID (u64) and a kind (u8), which is deliverySettled or a
// Delivery.Source. If the kind is a source, the database (u16), the key and the element follow. The key and the element
// each have a length prefix (u32).
const (
	deliverySettled = 0
	lastListSource  = 2 // release 1.0.0-rc1 would treat any other source as a list
)

// unsentKeptMax bounds the buffer of entries that is kept for reuse.
const unsentKeptMax = 256 << 10

// allDeliveries is a special ID. A settlement with this ID starts a complete list.
const allDeliveries = 0

func appendSettled(b []byte, id uint64) []byte {
	return append(binary.LittleEndian.AppendUint64(b, id), deliverySettled)
}

func appendDelivery(b []byte, id uint64, d Delivery) []byte {
	b = binary.LittleEndian.AppendUint16(append(binary.LittleEndian.AppendUint64(b, id), d.Source), d.DB)
	for _, field := range [][]byte{d.Key, d.Element} {
		b = append(binary.LittleEndian.AppendUint32(b, uint32(len(field))), field...)
	}
	return b
}

// parseDeliveries calls f for each entry, passing a nil Delivery for a settlement. It reports whether all entries are
// well-formed.
func parseDeliveries(b []byte, f func(id uint64, d *Delivery)) bool {
	for len(b) >= 9 {
		id, kind := binary.LittleEndian.Uint64(b), b[8]
		if b = b[9:]; kind == deliverySettled {
			f(id, nil)
			continue
		}
		if len(b) < 2 {
			return false
		}
		d := Delivery{DB: binary.LittleEndian.Uint16(b), Source: kind}
		b = b[2:]
		for _, field := range []*[]byte{&d.Key, &d.Element} {
			if len(b) < 4 || int64(binary.LittleEndian.Uint32(b)) > int64(len(b)-4) {
				return false
			}
			n := 4 + int(binary.LittleEndian.Uint32(b))
			*field, b = slices.Clone(b[4:n]), b[n:]
		}
		f(id, &d)
	}
	return len(b) == 0
}

// sendDeliveries queues the delivery updates that the followers have not received. It is called before the pops are
// queued.
func (snd *sender) sendDeliveries() {
	if snd.env.Confirmed == nil || !snd.r.OneOwner() {
		return
	}
	x := &snd.r.deliveries
	x.mu.Lock()
	defer x.mu.Unlock()
	switch {
	case snd.ownership.executes(0):
		x.inherit()
	case !snd.owned.has(0):
		x.resign()
	}
	entries, epoch := x.unsent, snd.epoch
	if x.unsent = x.unsent[:0]; cap(x.unsent) > unsentKeptMax {
		x.unsent = nil
	}
	if !x.owning || !snd.owned.has(0) {
		return
	}
	if snd.leaving != nil && snd.leaving[0] != 0 {
		epoch = snd.leaving[0]
	}
	for _, f := range snd.followers {
		switch {
		case f.failed:
		case !f.hasDeliveries:
			frame := appendSettled(newFrame(frameDeliveries), allDeliveries)
			for id, d := range x.unsettled {
				frame = appendDelivery(frame, id, d.Delivery)
			}
			f.seal()
			f.hasDeliveries = true
			f.enqueueAs(epoch, frame)
		case len(entries) > 0:
			f.seal()
			f.enqueueAs(epoch, append(newFrame(frameDeliveries), entries...))
		}
	}
}

// inherit takes over the deliveries that earlier owners have left, and marks them to be put back. mu is held.
func (x *deliveries) inherit() {
	if x.owning, x.superseded = true, false; len(x.kept) == 0 {
		return
	}
	for _, id := range slices.Sorted(maps.Keys(x.kept)) {
		x.open(&openDelivery{Delivery: x.kept[id], returned: true})
	}
	x.kept = nil
	x.journal.replace()
}

// resign converts this node's list from an owner's list into a replica's copy, unless the next owner has already sent
// its own list. mu is held.
func (x *deliveries) resign() {
	for id, d := range x.unsettled {
		if x.journal.replace(); !x.superseded {
			x.add(id, d.Delivery)
		}
	}
	x.owning, x.unsettled = false, nil
}

// add stores a delivery from another node's list. That list may use another owner's IDs. mu is held.
func (x *deliveries) add(id uint64, d Delivery) {
	if x.kept == nil {
		x.kept = map[uint64]Delivery{}
	}
	for ; ; id += 1 << 48 {
		if k, ok := x.kept[id]; !ok || k.DB == d.DB && bytes.Equal(k.Key, d.Key) && bytes.Equal(k.Element, d.Element) {
			x.kept[id] = d
			return
		}
	}
}

// ignoresDeliveries reports whether a frameDeliveries belongs to pops that this node would not apply. applyMu is held.
func (r *Replicator) ignoresDeliveries(epoch uint64) bool {
	return r.ownership.executes(0) || epoch < r.minEpoch[0] || r.followsGap(0, epoch)
}

// keep applies a frameDeliveries, and reports whether it is well-formed.
func (x *deliveries) keep(epoch uint64, b []byte) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	if epoch < x.keptEpoch || len(b) == 0 {
		return true
	}
	if x.journal.add(b); len(x.unsettled) > 0 {
		x.journal.replace()
	}
	return parseDeliveries(b, func(id uint64, d *Delivery) {
		switch {
		case d != nil:
			x.add(id, *d)
		case id == allDeliveries:
			x.kept, x.keptEpoch, x.superseded = nil, epoch, true
		default:
			delete(x.kept, id)
		}
	})
}

// appendKept appends the entries of a replica's list.
func (x *deliveries) appendKept(b []byte) []byte {
	x.mu.Lock()
	defer x.mu.Unlock()
	for id, d := range x.kept {
		b = appendDelivery(b, id, d)
	}
	return b
}

// collectDeliveries adds the replicas' lists to this node's list. The replicas no longer accept pops from the dead
// owner.
func (r *Replicator) collectDeliveries(ctx context.Context, epoch uint64, replicas []position) error {
	x := &r.deliveries
	for _, p := range replicas {
		reply, err := r.request(ctx, p.id, 0, newFrame(frameKeptQuery))
		if err != nil {
			return err
		}
		if entries, ok := bytes.CutPrefix(reply, []byte(replyApplied)); ok { // older versions do not support the query
			x.mu.Lock()
			x.keptEpoch = max(x.keptEpoch, epoch)
			parseDeliveries(entries, func(id uint64, d *Delivery) {
				if d != nil {
					x.add(id, *d)
					x.journal.replace()
				}
			})
			x.mu.Unlock()
		}
	}
	return nil
}

// shareDeliveries adds this node's list to the replicas' lists, before the replicas get the pops that they lack.
func (r *Replicator) shareDeliveries(ctx context.Context, epoch uint64, replicas []position) error {
	for _, p := range replicas {
		frame := r.deliveries.appendKept(newFrame(frameDeliveries))
		if len(frame) == frameHead {
			break
		}
		if reply, err := r.request(ctx, p.id, epoch, frame); err != nil || string(reply) != replyApplied {
			return cmp.Or(err, errAnswer)
		}
	}
	return nil
}

// forget drops all deliveries after this node has left its cluster.
func (x *deliveries) forget() {
	x.mu.Lock()
	defer x.mu.Unlock()
	if len(x.unsettled)+len(x.kept) > 0 {
		x.journal.replace()
	}
	x.owning, x.unsettled, x.unsent, x.kept, x.keptEpoch = false, nil, nil, nil, 0
}
