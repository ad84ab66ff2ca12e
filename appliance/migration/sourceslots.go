package migration

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Each master of a Redis Cluster has its own import. When a key moves, one import deletes it and another restores it, in
// either order. An import therefore fails if its source's slots change, or if a key migrates to its source.

// slots returns the slots of a cluster node, or of its master if it is a replica. It fails if one of them is moving.
func (e *Endpoint) slots() (string, error) {
	l, err := e.dial()
	if err != nil {
		return "", err
	}
	defer l.Close()
	nodes, err := l.askValue("CLUSTER", "NODES")
	if err != nil {
		return "", err
	}
	const idAt, flagsAt, masterAt, slotsAt = 0, 2, 3, 8 // fields of a line
	slotsByID, own := map[string]string{}, ""
	for line := range strings.Lines(string(nodes.Text)) {
		f := strings.Fields(line)
		if len(f) < slotsAt {
			continue
		}
		slotsByID[f[idAt]] = strings.Join(f[slotsAt:], " ")
		if slices.Contains(strings.Split(f[flagsAt], ","), "myself") {
			if own = f[masterAt]; own == "-" {
				own = f[idAt]
			}
		}
	}
	if strings.Contains(slotsByID[own], "[") { // [slot->-node] or [slot-<-node]
		return "", ErrResharded
	}
	return slotsByID[own], nil
}

// noteSlots records the slots of a source that is a cluster node. If the source does not list them, only a key that
// migrates to it reveals a resharding.
func (m *migration) noteSlots() error {
	switch slots, err := m.config.Source.slots(); {
	case errors.Is(err, ErrResharded):
		return err
	case err != nil:
		m.config.Note(fmt.Sprintf("WARNING: the source does not list its slots (%v), so the import notices a resharding only if a key moves to this node", err))
	default:
		m.sourceSlots = &slots
	}
	return nil
}

// checkSlots fails unless the source has the slots that noteSlots has recorded.
func (m *migration) checkSlots() error {
	before := m.sourceSlots
	if before == nil {
		return nil
	}
	if err := m.noteSlots(); err != nil || *m.sourceSlots == *before {
		return err
	}
	return ErrResharded
}
