package replica

import (
	"encoding/binary"
	"errors"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/slab/effects/record"
)

// A slot's next owner stores the same hints as its current owner, so that the absent node can still catch up if the
// current owner also dies.

// A backupID identifies a hintSet of another owner.
type backupID struct {
	owner  route.NodeID
	number uint32
}

const (
	backupHead  = 2 + 8 + 2 + 4              // the target node, its generation, the owner, and the set's number
	backupFirst = setBytes + 2*8*route.Slots // followed by the slots, and the node's range of sequences for each slot
)

// startHintBackups makes the slots' next owners store the present and future contents of h.
func (snd *sender) startHintBackups(h *hintSet, s *topology.State) {
	slots := map[*follower]*slotSet{}
	for slot := range uint16(route.Slots) {
		row := s.Table.Replicas(slot)
		if !h.slots.has(slot) || len(row) < 2 {
			continue
		}
		f := snd.follower(row[1])
		addSlotFor(slots, f, slot)
		h.backup[slot] = f
	}
	for f, set := range slots {
		b := appendSet(snd.backupFrame(h, frameHintsBegin), set)
		for _, list := range [][]uint64{h.from, h.upTo} {
			for _, seq := range list {
				b = binary.LittleEndian.AppendUint64(b, seq)
			}
		}
		h.backupFrames[f] = nil
		f.seal()
		f.enqueue(b)
	}
}

func (snd *sender) backupFrame(h *hintSet, kind byte) []byte {
	b := binary.LittleEndian.AppendUint16(newFrame(kind), uint16(h.id))
	b = binary.LittleEndian.AppendUint64(b, uint64(h.generation))
	return binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint16(b, uint16(snd.env.Self())), h.number)
}

// sendHintBackups sends the next owners any hints that were added since the last call.
func (snd *sender) sendHintBackups() {
	for _, h := range snd.hints {
		for f, b := range h.backupFrames {
			if len(b) > 0 {
				f.seal()
				f.enqueue(append(snd.backupFrame(h, frameHints), b...))
				h.backupFrames[f] = b[:0]
			}
		}
	}
}

var errBadHint = errors.New("malformed hint")

// storeHintBackup handles an owner's frameHintsBegin or frameHints.
func (r *Replicator) storeHintBackup(kind byte, b []byte) error {
	if len(b) < backupHead || kind == frameHintsBegin && len(b) < backupHead+backupFirst {
		return errBadHint
	}
	m := &topology.Member{ID: route.NodeID(binary.LittleEndian.Uint16(b)), Generation: int64(binary.LittleEndian.Uint64(b[2:]))}
	name := backupID{route.NodeID(binary.LittleEndian.Uint16(b[10:])), binary.LittleEndian.Uint32(b[12:])}
	b = b[backupHead:]
	o := &r.ownership
	if kind == frameHintsBegin {
		h := r.openHints(m)
		if h == nil {
			return nil // the owner still has the hints
		}
		h.slots = parseSet(b)
		b = b[setBytes:]
		for slot := range h.from {
			h.from[slot], h.upTo[slot] = binary.LittleEndian.Uint64(b[8*slot:]), binary.LittleEndian.Uint64(b[8*(slot+route.Slots):])
		}
		o.mu.Lock()
		defer o.mu.Unlock()
		if before := o.hintBackups[name]; before != nil { // from an earlier process of the owner, which used the same number
			before.log.Close()
		}
		o.hintBackups[name] = h
		return nil
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	h := o.hintBackups[name]
	for h != nil && len(b) > 0 {
		n, err := record.Check(b)
		if err != nil {
			return err
		}
		h.add(b[:n])
		b = b[n:]
	}
	return nil
}

// promoteHintBackups takes over the hints of dead owners for the slots that this node now owns, and drops backups
// that are no longer needed.
func (snd *sender) promoteHintBackups(old, s *topology.State) {
	self := snd.env.Self()
	o := snd.ownership
	o.mu.Lock()
	defer o.mu.Unlock()
	for name, h := range o.hintBackups {
		m, owner := s.Member(h.id), s.Member(name.owner)
		wanted := m != nil && m.Generation == h.generation && h.log.Err() == nil && (owner == nil || !owner.Resigned)
		if wanted && owner != nil && !owner.Down {
			wanted = false
			for slot := uint16(0); slot < route.Slots && !wanted; slot++ {
				wanted = h.slots.has(slot) && !s.Table.Has(slot, h.id)
			}
			if wanted {
				continue
			}
		}
		delete(o.hintBackups, name)
		for slot := range uint16(route.Slots) {
			if !wanted || s.Table.Owner(slot) != self || old.Table == nil || old.Table.Owner(slot) != name.owner || h.upTo[slot] != snd.r.last[slot].Load() {
				h.slots.remove(slot) // the dead owner's last changes may be missing
			}
		}
		h.inherited = true
		if h.slots == (slotSet{}) {
			h.log.Close()
			continue
		}
		snd.hints = append(snd.hints, h)
	}
}

// recheckHints checks the hints for slots that were closed when the hints were started or inherited. While such a slot
// was closed, its dead owner's last changes may have arrived, and the hints do not contain those changes.
func (snd *sender) recheckHints() {
	o := snd.ownership
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, h := range snd.hints {
		for slot := range uint16(route.Slots) {
			switch at := o.openedAt[slot]; {
			case !o.opened.has(slot) || !h.slots.has(slot) || h.upTo[slot] >= at:
			case h.inherited:
				h.slots.remove(slot)
			default:
				h.from[slot], h.upTo[slot] = at, at
			}
		}
	}
	o.opened = slotSet{}
}
