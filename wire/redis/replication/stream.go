package replication

import (
	"maps"
	"strconv"

	"github.com/pandabeardb/panda/slab/object"
)

// streamHeld tracks the state of a stream on the replica. Changes identify groups and consumers by number, but commands
// need their names.
type streamHeld struct {
	last, maxDeleted object.ID
	added            uint64
	there            bool // the key exists, because an entry or a group has created it
	groups           map[uint32]string
	consumers        map[uint32]consumer
}

type consumer struct {
	group uint32
	name  string
}

// newStreamHeld returns the state of s. The argument is nil for a stream that does not exist yet.
func newStreamHeld(s *object.Stream) *streamHeld {
	h := &streamHeld{groups: map[uint32]string{}, consumers: map[uint32]consumer{}}
	if s == nil {
		return h
	}
	h.last, h.maxDeleted, h.added, h.there = s.LastID(), s.MaxDeletedID(), s.Added(), true
	for _, g := range s.Groups() {
		h.groups[g.Number()] = string(g.Name())
		for _, c := range g.Consumers() {
			h.consumers[c.Number()] = consumer{g.Number(), string(c.Name)}
		}
	}
	return h
}

func idText(id object.ID) []byte {
	b := strconv.AppendUint(nil, id.MS, 10)
	return strconv.AppendUint(append(b, '-'), id.Seq, 10)
}

// streamStep writes one step of a stream's change.
func (t *translator) streamStep(db int, name []byte, h *streamHeld, s *object.Step) bool {
	switch s.Do {
	case object.PutEntry:
		t.add(db, name, h, s)
	case object.DropEntry:
		t.collect(db, "XDEL", name, idText(s.ID))
		if h.maxDeleted.Less(s.ID) {
			h.maxDeleted = s.ID
		}
	case object.DropEntriesTo:
		first, ok := s.ID.Next()
		if !ok {
			return false
		}
		t.command(db, "XTRIM", name, []byte("MINID"), []byte("="), idText(first))
	case object.SetHead:
		return t.setHead(db, name, h, s)
	case object.PutSide:
		return t.putSide(db, name, h, &s.Side)
	case object.DropSide:
		return t.dropSide(db, name, h, &s.Side)
	}
	return true
}

func (t *translator) add(db int, name []byte, h *streamHeld, s *object.Step) {
	words := [][]byte{name, idText(s.ID)}
	for fields := object.FieldsOf(s.Name); ; {
		b, ok := fields.Next()
		if !ok {
			break
		}
		words = append(words, b)
	}
	t.command(db, "XADD", words...)
	h.last, h.there = s.ID, true
	h.added++
}

// setHead handles the last step of each change. Usually the entries already imply the new head, so setHead writes
// nothing.
func (t *translator) setHead(db int, name []byte, h *streamHeld, s *object.Step) bool {
	if !h.there {
		return false // a stream without entries or groups must be sent whole
	}
	if h.last != s.ID || h.maxDeleted != s.MaxDeleted || h.added != s.Added {
		h.last, h.maxDeleted, h.added = s.ID, s.MaxDeleted, s.Added
		t.command(db, "XSETID", name, idText(s.ID), []byte("ENTRIESADDED"), strconv.AppendUint(nil, s.Added, 10), []byte("MAXDELETEDID"), idText(s.MaxDeleted))
	}
	return true
}

func (t *translator) putSide(db int, name []byte, h *streamHeld, x *object.Side) bool {
	group, known := h.groups[x.Group]
	switch x.Kind {
	case object.SideGroup:
		words := [][]byte{[]byte("SETID"), name, x.Name, idText(x.ID), []byte("ENTRIESREAD"), number(x.Read)}
		if _, there := h.groups[x.Number]; !there {
			words[0] = []byte("CREATE")
			words = append(words, []byte("MKSTREAM"))
			h.groups[x.Number], h.there = string(x.Name), true
		}
		t.command(db, "XGROUP", words...)
		if x.Read > 0 && uint64(x.Read) > h.added { // Redis 8 limits ENTRIESREAD to ENTRIESADDED, which setHead sets too late
			h.added = uint64(x.Read)
			t.command(db, "XSETID", name, idText(h.last), []byte("ENTRIESADDED"), number(x.Read))
			t.command(db, "XGROUP", []byte("SETID"), name, x.Name, idText(x.ID), []byte("ENTRIESREAD"), number(x.Read))
		}
	case object.SideConsumer:
		if _, there := h.consumers[x.Number]; there {
			return true // only its seen time has changed, which is not replicated
		}
		if !known {
			return false
		}
		h.consumers[x.Number] = consumer{x.Group, string(x.Name)}
		t.command(db, "XGROUP", []byte("CREATECONSUMER"), name, []byte(group), x.Name)
	case object.SidePending:
		owner, there := h.consumers[x.Number]
		if !known || !there {
			return false
		}
		t.command(db, "XCLAIM", name, []byte(group), []byte(owner.name), []byte("0"), idText(x.ID), []byte("TIME"), number(x.Delivery.DeliveredMS),
			[]byte("RETRYCOUNT"), strconv.AppendUint(nil, x.Delivery.Times, 10), []byte("FORCE"), []byte("JUSTID"))
	}
	return true
}

func (t *translator) dropSide(db int, name []byte, h *streamHeld, x *object.Side) bool {
	group, known := h.groups[x.Group]
	switch x.Kind {
	case object.SideGroup:
		maps.DeleteFunc(h.groups, func(_ uint32, of string) bool { return of == string(x.Name) })
		t.command(db, "XGROUP", []byte("DESTROY"), name, x.Name)
	case object.SideConsumer:
		if !known {
			return false
		}
		maps.DeleteFunc(h.consumers, func(_ uint32, c consumer) bool { return c == consumer{x.Group, string(x.Name)} })
		t.command(db, "XGROUP", []byte("DELCONSUMER"), name, []byte(group), x.Name)
	case object.SidePending:
		if !known {
			return false
		}
		t.command(db, "XACK", name, []byte(group), idText(x.ID))
	}
	return true
}

// hasDeletedPending reports whether a new stream has a pending entry whose stream entry has been deleted. XCLAIM cannot
// create such pending entries.
func hasDeletedPending(value []byte) bool {
	missing := map[object.ID]bool{}
	for _, isEntries := range []bool{false, true} {
		steps, _ := object.ReadChange(value)
		for s := (object.Step{}); steps.Next(&s); {
			if !isEntries && s.Do == object.PutSide && s.Side.Kind == object.SidePending {
				missing[s.Side.ID] = true
			} else if isEntries && s.Do == object.PutEntry {
				delete(missing, s.ID)
			}
		}
	}
	return len(missing) > 0
}
