package topology

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/pandabeardb/panda/cluster/route"
)

// Phase is a member's stage in joining or leaving.
type Phase string

// The phases of a member.
const (
	Serving  Phase = "serving"
	Draining Phase = "draining" // the member hands its slots over, and is then idle
	Leaving  Phase = "leaving"  // the member hands its slots over, and is then removed
	Lost     Phase = "lost"     // the member has been dead so long that its replicas were reassigned
)

// Member describes a node of the cluster.
type Member struct {
	ID         route.NodeID `json:"id"`
	Address    string       `json:"address"`            // host:port for links; the control port is this port plus one
	Clients    string       `json:"clients"`            // address for memcache clients; "": none
	Redis      string       `json:"redis"`              // address for Redis clients
	Sentinel   string       `json:"sentinel,omitempty"` // address for clients of Redis Sentinel
	Host       string       `json:"host"`
	Rack       string       `json:"rack"`
	DataCenter string       `json:"data_center"`
	Capacity   int64        `json:"capacity"` // bytes of memory
	Phase      Phase        `json:"phase"`
	Generation int64        `json:"generation"`      // start time of the registered process
	Down       bool         `json:"down"`            // a member that is down keeps only the replicas that have no live alternative
	Resigned   bool         `json:"resigned"`        // the member is shutting down gracefully, and hands its slots over
	Refuses    bool         `json:"refuses"`         // the member is down, and its host refuses connections
	Keeps      bool         `json:"keeps,omitempty"` // the member's data directory holds all its data, including replicas
	Had        string       `json:"had,omitempty"`   // in phase Lost: the member's former target slots, as a bit set in base64

	// Missed is the last epoch in which the member came back, was reported stale, or lost a slot that it should have. A
	// sync that ended in an earlier epoch no longer counts.
	Missed uint64 `json:"missed,omitempty"`

	// Returned is the last epoch in which the member came back after it was down or had restarted. A node that skips
	// states learns from this field that the member's slots may have failed over.
	Returned uint64 `json:"returned,omitempty"`

	// MayLackKeys is used in a cluster with one owner. It is set if a replica has evicted keys on its own, or runs a
	// release that does not report evictions. The field only affects the order of the owner's successors, so a voter of
	// an older release can safely drop it.
	MayLackKeys bool `json:"may_lack_keys,omitempty"`

	// See survivor.go.
	Snapshots   bool   `json:"snapshots,omitempty"`     // the member's data directory holds snapshots, but no log
	HadAllUntil uint64 `json:"had_all_until,omitempty"` // the epoch in which the member's copy became stale; 0 if it has no stale copy
	Survivor    bool   `json:"survivor,omitempty"`      // the member has become the owner using that stale copy
	Awaited     string `json:"awaited_slots,omitempty"` // the slots that wait for the member as their survivor while it is down, encoded like Had
}

// WithStatusOf returns m's description, with the ID and status of the given member.
func (m Member) WithStatusOf(now Member) Member {
	m.ID, m.Phase, m.Generation, m.Down, m.Resigned, m.Refuses, m.Had = now.ID, now.Phase, now.Generation, now.Down, now.Resigned, now.Refuses, now.Had
	m.Missed, m.Returned, m.HadAllUntil, m.Survivor, m.Awaited, m.MayLackKeys = now.Missed, now.Returned, now.HadAllUntil, now.Survivor, now.Awaited, now.MayLackKeys
	return m
}

// HasFailedSince reports whether the member is considered dead, or has been considered dead at any time since an epoch.
func (m *Member) HasFailedSince(epoch uint64) bool {
	return m.Down && !m.Resigned || m.Returned > epoch
}

// Token lets one node join, once.
type Token struct {
	Hash   []byte `json:"hash"`
	UntilS int64  `json:"until_s"`
}

// A UsedToken is a token with which a node has joined. It is kept so that the node can repeat its join request.
type UsedToken struct {
	Token
	Node route.NodeID `json:"node"`
	Key  []byte       `json:"key"` // hash of the node's public key
}

// State is what the voters agree on.
type State struct {
	Epoch   uint64         `json:"epoch"`
	Cluster string         `json:"cluster"` // a random name that identifies the cluster
	Copies  int            `json:"copies"`
	Last    route.NodeID   `json:"last"` // the last ID assigned
	Members []Member       `json:"members"`
	Voters  []route.NodeID `json:"voters"`
	Tokens  []Token        `json:"tokens"`
	Used    []UsedToken    `json:"used,omitempty"`
	Keys    [][]byte       `json:"keys"` // gossip keys; the first is used for encryption
	Secure  bool           `json:"secure"`
	CA      []byte         `json:"ca"`     // certificate of the cluster's authority
	CAKey   []byte         `json:"ca_key"` // the authority's private key

	MySQL *MySQL `json:"mysql,omitempty"` // nil: the cluster holds keys only

	// OneOwner gives all slots to one node; see oneowner.go. In that case, Databases holds the first node's
	// slab.Store.Databases.
	OneOwner  bool     `json:"one_owner,omitempty"`
	Databases []uint16 `json:"databases,omitempty"`

	Table  *route.Table `json:"-"` // the current placement
	Target *route.Table `json:"-"` // the intended placement: owners copy what is missing
}

// Member returns the member with an ID, or nil.
func (s *State) Member(id route.NodeID) *Member {
	i := slices.IndexFunc(s.Members, func(m Member) bool { return m.ID == id })
	if i < 0 {
		return nil
	}
	return &s.Members[i]
}

// Clone returns a copy that may be modified. The tables are shared, and must be replaced rather than modified.
func (s *State) Clone() *State {
	n := *s
	n.Members, n.Voters, n.Tokens = slices.Clone(s.Members), slices.Clone(s.Voters), slices.Clone(s.Tokens)
	n.Used, n.Keys = slices.Clone(s.Used), slices.Clone(s.Keys)
	n.MySQL = s.MySQL.clone()
	return &n
}

// MarshalBinary encodes the JSON and both tables, each with a length prefix.
func (s *State) MarshalBinary() (b []byte, err error) {
	head, err := json.Marshal(s)
	if err != nil {
		return nil, err
	}
	b = append(binary.LittleEndian.AppendUint32(nil, uint32(len(head))), head...)
	for _, t := range []*route.Table{s.Table, s.Target} {
		from := len(b)
		b = append(b, 0, 0, 0, 0)
		if t != nil {
			if b, err = t.AppendBinary(b); err != nil {
				return nil, err
			}
		}
		binary.LittleEndian.PutUint32(b[from:], uint32(len(b)-from-4))
	}
	return b, nil
}

// ErrState means that an encoded state is malformed.
var ErrState = errors.New("topology: malformed state")

// UnmarshalBinary reads what MarshalBinary wrote.
func (s *State) UnmarshalBinary(b []byte) error {
	var parts [3][]byte
	for i := range parts {
		if len(b) < 4 || int64(binary.LittleEndian.Uint32(b)) > int64(len(b)-4) {
			return ErrState
		}
		n := 4 + int(binary.LittleEndian.Uint32(b))
		parts[i], b = b[4:n], b[n:]
	}
	var next State
	if err := json.Unmarshal(parts[0], &next); err != nil {
		return fmt.Errorf("%w: %w", ErrState, err)
	}
	for i, t := range []**route.Table{&next.Table, &next.Target} {
		if len(parts[1+i]) > 0 {
			*t = new(route.Table)
			if err := (*t).UnmarshalBinary(parts[1+i]); err != nil {
				return err
			}
		}
	}
	*s = next
	return nil
}

// A delta is a log entry: the difference between the state of one epoch and the next.
type delta struct {
	ID     uint64                     `json:"id"` // identifies the waiting proposer
	Base   uint64                     `json:"base"`
	Fields map[string]json.RawMessage `json:"fields"`
	Table  []byte                     `json:"table"` // the slot number and the replicas of each slot that changes
	Target []byte                     `json:"target"`
}

const slotBytes = 2 + 2*route.CopiesMax

func fieldsOf(s *State) (fields map[string]json.RawMessage, err error) {
	b, err := json.Marshal(s)
	if err == nil {
		err = json.Unmarshal(b, &fields)
	}
	return fields, err
}

// deltaTo returns the delta from s to `next`.
func (s *State) deltaTo(next *State) (c delta, err error) {
	before, err := fieldsOf(s)
	if err != nil {
		return c, err
	}
	if c.Fields, err = fieldsOf(next); err != nil {
		return c, err
	}
	maps.DeleteFunc(c.Fields, func(name string, v json.RawMessage) bool { return string(before[name]) == string(v) })
	c.Base, c.Table, c.Target = s.Epoch, diffTables(s.Table, next.Table), diffTables(s.Target, next.Target)
	return c, nil
}

// empty reports whether nothing would change.
func (c *delta) empty() bool { return len(c.Fields) == 0 && len(c.Table) == 0 && len(c.Target) == 0 }

// diffTables encodes the rows that differ between two tables.
func diffTables(old, next *route.Table) (b []byte) {
	if next == nil || next == old {
		return nil
	}
	if old == nil {
		old = new(route.Table)
	}
	for slot := range uint16(route.Slots) {
		row := next.Replicas(slot)
		if slices.Equal(row, old.Replicas(slot)) {
			continue
		}
		b = binary.LittleEndian.AppendUint16(b, slot)
		for i := range route.CopiesMax {
			id := route.NodeID(0)
			if i < len(row) {
				id = row[i]
			}
			b = binary.LittleEndian.AppendUint16(b, uint16(id))
		}
	}
	return b
}

// ErrConflict means that a concurrent change was committed first.
var ErrConflict = errors.New("topology: the state has changed meanwhile")

// apply returns the next state. It is deterministic, so all nodes get the same result.
func (s *State) apply(c *delta) (*State, error) {
	if c.Base != s.Epoch {
		return s, ErrConflict
	}
	if !isTableDiff(c.Table) || !isTableDiff(c.Target) {
		return s, fmt.Errorf("%w: %w", ErrState, route.ErrTable)
	}
	fields, err := fieldsOf(s)
	if err != nil {
		return s, err
	}
	maps.Copy(fields, c.Fields)
	b, err := json.Marshal(fields)
	if err != nil {
		return s, err
	}
	next := &State{}
	if err := json.Unmarshal(b, next); err != nil {
		return s, err
	}
	next.Epoch = s.Epoch + 1
	next.Table, next.Target = patchTable(s.Table, next.Epoch, c.Table), patchTable(s.Target, next.Epoch, c.Target)
	return next, nil
}

// EncodeDelta encodes the difference between s and the next epoch's state. The result is much shorter than a whole
// state.
func (s *State) EncodeDelta(next *State) ([]byte, error) {
	c, err := s.deltaTo(next)
	if err != nil {
		return nil, err
	}
	return json.Marshal(c)
}

// ApplyDelta applies the output of EncodeDelta to s, and returns the resulting state.
func (s *State) ApplyDelta(b []byte) (*State, error) {
	var c delta
	if err := json.Unmarshal(b, &c); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrState, err)
	}
	return s.apply(&c)
}

// isTableDiff reports whether b consists of whole rows of existing slots.
func isTableDiff(b []byte) bool {
	for len(b) >= slotBytes && binary.LittleEndian.Uint16(b) < route.Slots {
		b = b[slotBytes:]
	}
	return len(b) == 0
}

// patchTable applies the output of diffTables.
func patchTable(old *route.Table, epoch uint64, b []byte) *route.Table {
	if len(b) == 0 {
		return old
	}
	if old == nil {
		old = new(route.Table)
	}
	rows := map[uint16][]route.NodeID{}
	for ; len(b) > 0; b = b[slotBytes:] {
		row := make([]route.NodeID, route.CopiesMax)
		for i := range row {
			row[i] = route.NodeID(binary.LittleEndian.Uint16(b[2+2*i:]))
		}
		rows[binary.LittleEndian.Uint16(b)] = row
	}
	return old.With(epoch, slices.Collect(maps.Keys(rows)), func(slot uint16) []route.NodeID { return rows[slot] })
}

// PlacementMembers returns the members that should have slots, as input for route.Place.
func (s *State) PlacementMembers() (list []route.Member) {
	for _, m := range s.Members {
		if m.Phase == Serving {
			list = append(list, route.Member{ID: m.ID, Capacity: m.Capacity, Host: m.Host, Rack: m.Rack, DataCenter: m.DataCenter})
		}
	}
	return list
}
