package route

import (
	"encoding/binary"
	"errors"
	"slices"
	"sync/atomic"
)

// CopiesMax is the maximum number of replicas of a slot. With 5, a majority remains even if two are lost at once.
const CopiesMax = 5

// A NodeID identifies a node in its cluster and is never reused. 0 means no node.
type NodeID uint16

// A Table maps each slot to the nodes that have it.
type Table struct {
	Epoch uint64 // epoch of the change that created the table
	slots [Slots][CopiesMax]NodeID
}

// Owner returns the node that executes a slot's requests, or 0 if there is none.
func (t *Table) Owner(slot uint16) NodeID { return t.slots[slot&(Slots-1)][0] }

// Replicas returns the nodes that have a slot, the owner first. The slice belongs to the table.
func (t *Table) Replicas(slot uint16) []NodeID {
	row := &t.slots[slot&(Slots-1)]
	n := 0
	for n < CopiesMax && row[n] != 0 {
		n++
	}
	return row[:n:n]
}

// Has reports whether a node is among a slot's replicas.
func (t *Table) Has(slot uint16, id NodeID) bool { return slices.Contains(t.Replicas(slot), id) }

// Count returns how many slots a node owns, and how many replicas it holds in total.
func (t *Table) Count(id NodeID) (owned, replicas int) {
	for s := range t.slots {
		switch slices.Index(t.slots[s][:], id) {
		case -1:
		case 0:
			owned++
			fallthrough
		default:
			replicas++
		}
	}
	return owned, replicas
}

// With returns a copy in which the given slots have new replicas.
func (t *Table) With(epoch uint64, slots []uint16, replicas func(slot uint16) []NodeID) *Table {
	n := *t
	n.Epoch = epoch
	for _, s := range slots {
		row := [CopiesMax]NodeID{}
		copy(row[:], replicas(s))
		n.slots[s] = row
	}
	return &n
}

// Moved returns the number of replicas that are in t but not in the old table.
func (t *Table) Moved(old *Table) (n int) {
	for s := range t.slots {
		for _, id := range t.Replicas(uint16(s)) {
			if !old.Has(uint16(s), id) {
				n++
			}
		}
	}
	return n
}

// A Router holds the current table.
type Router struct{ table atomic.Pointer[Table] }

// Load returns the current table, or nil if there is none.
func (r *Router) Load() *Table { return r.table.Load() }

// Clear removes the table: the node is standalone.
func (r *Router) Clear() { r.table.Store(nil) }

// Store installs a table unless a later one is already installed. It reports whether it installed t.
func (r *Router) Store(t *Table) bool {
	for {
		old := r.table.Load()
		if old != nil && old.Epoch >= t.Epoch {
			return false
		}
		if r.table.CompareAndSwap(old, t) {
			return true
		}
	}
}

// ErrTable means that an encoded table is malformed.
var ErrTable = errors.New("route: malformed slot table")

// AppendBinary appends the table's epoch, its number of columns, and the columns.
func (t *Table) AppendBinary(dst []byte) ([]byte, error) {
	columns := 0
	for s := range t.slots {
		columns = max(columns, len(t.Replicas(uint16(s))))
	}
	dst = append(binary.LittleEndian.AppendUint64(dst, t.Epoch), byte(columns))
	for s := range t.slots {
		for _, id := range t.slots[s][:columns] {
			dst = binary.LittleEndian.AppendUint16(dst, uint16(id))
		}
	}
	return dst, nil
}

// MarshalBinary implements encoding.BinaryMarshaler.
func (t *Table) MarshalBinary() ([]byte, error) { return t.AppendBinary(nil) }

// UnmarshalBinary implements encoding.BinaryUnmarshaler.
func (t *Table) UnmarshalBinary(b []byte) error {
	if len(b) < 9 || b[8] > CopiesMax || len(b) != 9+int(b[8])*Slots*2 {
		return ErrTable
	}
	n := Table{Epoch: binary.LittleEndian.Uint64(b)}
	columns := int(b[8])
	b = b[9:]
	for s := range n.slots {
		for c := range columns {
			n.slots[s][c] = NodeID(binary.LittleEndian.Uint16(b))
			b = b[2:]
		}
	}
	*t = n
	return nil
}
