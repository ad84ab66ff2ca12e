package object

import "encoding/binary"

// Told reads a change of a container, or of a part of a string, as the stream of effects has it, for who says
// it in other words: to a Redis server, say.
type Told struct {
	Type Type
	r    reader
}

// ReadTold begins with a record's value. false: it is none of ours.
func ReadTold(value []byte) (t Told, ok bool) {
	if len(value) < changeHead || value[0] > byte(TypeStream) {
		return Told{}, false
	}
	return Told{Type(value[0]), reader{value[changeHead:], false}}, true
}

// Doing is what a Step does.
type Doing uint8

// What is put replaces what has the same name; what is dropped need not be there.
const (
	PutEntry      Doing = stepPut      // Name; a hash's Value, a sorted set's Score, a stream's ID with fields in Name
	DropEntry     Doing = stepDrop     // Name, or a stream's ID
	PutSide       Doing = stepPutSide  // Side
	DropSide      Doing = stepDropSide // Side without its values
	SpliceList    Doing = stepSplice   // from Index on Removed elements go, and Elements come
	DropEntriesTo Doing = stepDropTo   // a stream's, up to ID
	SetHead       Doing = stepHead     // ID, MaxDeleted, Added: as Stream.SetHead
	WriteString   Doing = stepWrite    // Value, from Index on
	ExpireField   Doing = stepExpire   // Name, ExpiresAtMS; it follows every PutEntry of a field that expires
)

// Step is a part of a change. It is borrowed from that, but for Elements: they are until the next one.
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

// Side is something of a stream's groups.
type Side struct {
	Kind     SideKind
	Group    uint32 // of a consumer and of what is pending
	Number   uint32 // that a group or a consumer goes by; of what is pending: its consumer's
	Name     []byte
	ID       ID    // that a group has come to; or that is pending
	Read     int64 // Group.EntriesRead
	Delivery Pending
}

// SideKind is what a Side is.
type SideKind byte

const (
	SideGroup    SideKind = keyGroup
	SideConsumer SideKind = keyConsumer
	SidePending  SideKind = keyPending
	SideOwned    SideKind = keyOwned // the same again, by consumer: without any meaning of its own
)

// Number is what a group goes by in changes.
func (g *Group) Number() uint32 { return g.number }

// Number is what a consumer goes by in changes.
func (c Consumer) Number() uint32 { return c.number }

// Stamp is that of the last change of the value.
func (v *View) Stamp() uint64 { return v.it.Stamp() }

// SelectStored is Select for a database of the store's, as effects name them.
func (s *Space) SelectStored(db uint16) { s.db, s.follows = db, false }

// Next reads the next step. false: there is none; see Damaged.
func (t *Told) Next(s *Step) bool {
	r := &t.r
	if len(r.rest) == 0 || r.damaged {
		return false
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

// entry reads one of a hash, a set or a sorted set.
func (t *Told) entry(s *Step) {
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

// Damaged reports whether Next has met something that is no step.
func (t *Told) Damaged() bool { return t.r.damaged }

func (r *reader) id() ID {
	if b := r.take(idSize); b != nil {
		return idOf(b)
	}
	return ID{}
}

// read takes a key of a stream's second sequence apart, and its value, if that is there: see group.go.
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
