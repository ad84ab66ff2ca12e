package migration

import (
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

// noteSlots records the slots of a source that is a cluster node.
func (m *migration) noteSlots() error {
	slots, err := m.config.Source.slots()
	if err != nil {
		return fmt.Errorf("the source's slots cannot be confirmed: %w", err)
	}
	m.sourceSlots = &slots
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
