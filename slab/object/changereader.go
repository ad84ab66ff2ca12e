package object

import "encoding/binary"

// ChangeReader decodes a change to a container or to part of a string, as it appears in the stream of effects. It
// serves code that translates changes, for example into commands for a Redis server.
type ChangeReader struct {
	Type Type
	r    reader
}

// ReadChange returns a ChangeReader for a record's value, or false if the value is not a change.
func ReadChange(value []byte) (t ChangeReader, ok bool) {
	if len(value) < changeHead || value[0] > byte(TypeStream) {
		return ChangeReader{}, false
	}
	return ChangeReader{Type(value[0]), reader{rest: value[changeHead:]}}, true
}

// Doing is the operation of a Step.
type Doing uint8

// A put replaces any entry with the same name. A drop may name an entry that does not exist.
const (
	PutEntry      Doing = stepPut      // uses Name, with Value for a hash or Score for a sorted set; for a stream, uses ID, with the fields in Name
	DropEntry     Doing = stepDrop     // uses Name, or ID for a stream
	PutSide       Doing = stepPutSide  // uses Step.Side
	DropSide      Doing = stepDropSide // uses only the key fields of Step.Side
	SpliceList    Doing = stepSplice   // replaces Removed elements at Index with Elements
	DropEntriesTo Doing = stepDropTo   // removes a stream's entries up to ID
	SetHead       Doing = stepHead     // uses ID, MaxDeleted and Added, as Stream.SetHead does
	WriteString   Doing = stepWrite    // writes Value at offset Index, which may lengthen the string
	ExpireField   Doing = stepExpire   // uses Name and ExpiresAtMS; this step follows every PutEntry of a field that expires
)

// Step is one operation of a change. Its bytes are borrowed from the change, and the Elements slice is valid until the
// next step.
type Step struct {
	Do             Doing
	Name, Value    []byte
	Score          float64
	ID, MaxDeleted ID
	Added          uint64
	ExpiresAtMS    int64
	Index, Removed int
	Elements       [][]byte
	Side           Side
}

// Side is a consumer group, a consumer or a pending entry of a stream.
type Side struct {
	Kind     SideKind
	Group    uint32 // the group of a consumer or pending entry
	Number   uint32 // the number of the group or consumer; for a pending entry, the number of its consumer
	Name     []byte
	ID       ID    // a group's last delivered ID, or the pending entry's ID
	Read     int64 // Group.EntriesRead
	Delivery Pending
}

// SideKind is the type of a Side.
type SideKind byte

const (
	SideGroup    SideKind = keyGroup
	SideConsumer SideKind = keyConsumer
	SidePending  SideKind = keyPending
	SideOwned    SideKind = keyOwned // an entry of the index of pending entries by consumer; it carries no new information
)

// Number returns the number that identifies the group in changes.
func (g *Group) Number() uint32 { return g.number }

// Number returns the number that identifies the consumer in changes.
func (c Consumer) Number() uint32 { return c.number }

// Stamp returns the stamp of the last change to the value.
func (v *View) Stamp() uint64 { return v.it.Stamp() }

// SelectStored is like Select, but takes an internal database number, as used in effects.
func (s *Space) SelectStored(db uint16) { s.db, s.follows = db, false }

// Next reads the next step. It returns false at the end or after an error; see Damaged.
func (t *ChangeReader) Next(s *Step) bool {
	r := &t.r
	if len(r.rest) == 0 || r.damaged {
		return false
	}
	if t.Type == TypeString && r.rest[0] == stepLength { // a write follows
		r.byte()
		r.number()
	}
	*s = Step{Do: Doing(r.byte()), Elements: s.Elements[:0]}
	switch {
	case s.Do == PutEntry && t.Type == TypeStream:
		s.ID, s.Name = r.id(), r.string()
	case s.Do == DropEntry && t.Type == TypeStream, s.Do == DropEntriesTo:
		s.ID = r.id()
	case s.Do == PutEntry || s.Do == DropEntry:
		t.entry(s)
	case s.Do == PutSide || s.Do == DropSide:
		key, value := r.string(), []byte(nil)
		if s.Do == PutSide {
			value = r.string()
		}
		r.damaged = r.damaged || !s.Side.read(key, value)
	case s.Do == SpliceList:
		s.Index, s.Removed = r.number(), r.number()
		for n := r.number(); n > 0 && !r.damaged; n-- {
			s.Elements = append(s.Elements, r.string())
		}
		if s.Removed == 0 && len(s.Elements) == 0 { // see stepSplice
			s.Elements = append(s.Elements, nil)
		}
	case s.Do == SetHead:
		if b := r.take(streamHeadSize); b != nil {
			var h streamHead
			h.read(b)
			s.ID, s.MaxDeleted, s.Added = h.last, h.maxDeleted, h.added
		}
	case s.Do == ExpireField:
		s.Name, s.ExpiresAtMS = r.string(), int64(r.number())
	case s.Do == WriteString:
		s.Index, s.Value = r.number(), r.string()
	default:
		r.damaged = true
	}
	return !r.damaged
}

// entry reads an entry of a hash, set or sorted set.
func (t *ChangeReader) entry(s *Step) {
	r := &t.r
	if t.Type == TypeSortedSet && s.Do == PutEntry {
		if b := r.take(scoreShape.fixed); b != nil {
			s.Score = scoreOf(binary.BigEndian.Uint64(b))
		}
	}
	s.Name = r.string()
	if t.Type == TypeHash && s.Do == PutEntry {
		s.Value = r.string()
	}
}

// Damaged reports whether Next has found a malformed step.
func (t *ChangeReader) Damaged() bool { return t.r.damaged }

func (r *reader) id() ID {
	if b := r.take(idSize); b != nil {
		return idOf(b)
	}
	return ID{}
}

// read decodes a key of a stream's second sequence, and its value if present. See group.go.
func (x *Side) read(key, value []byte) bool {
	if len(key) == 0 {
		return false
	}
	x.Kind, key = SideKind(key[0]), key[1:]
	if x.Kind != SideGroup {
		if len(key) < 4 {
			return false
		}
		x.Group, key = binary.BigEndian.Uint32(key), key[4:]
	}
	switch x.Kind {
	case SideGroup:
		x.Name = key
		if len(value) == groupSize {
			x.Number, x.ID = binary.LittleEndian.Uint32(value), idOf(value[4:])
			x.Read = int64(binary.LittleEndian.Uint64(value[4+idSize:]))
		}
	case SideConsumer:
		x.Name = key
		if len(value) == consumerSize {
			x.Number = binary.LittleEndian.Uint32(value)
		}
	case SidePending:
		if len(key) != idSize {
			return false
		}
		x.ID = idOf(key)
		if len(value) == pendingSize {
			x.Number = binary.LittleEndian.Uint32(value)
			x.Delivery = Pending{ID: x.ID, DeliveredMS: int64(binary.LittleEndian.Uint64(value[4:])), Times: binary.LittleEndian.Uint64(value[12:])}
		}
	}
	return true
}
