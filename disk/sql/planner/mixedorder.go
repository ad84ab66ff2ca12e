package planner

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/planner/keyrange"
)

// mixedOrderTurns returns the disk.Scan.Turns with which a path provides an order such as "priority DESC, id", or nil. Only
// SKIP LOCKED, and UPDATE and DELETE on their cheapest index, use that, because a sort would lock the whole queue.
// Writers that wait for locks would deadlock if they took several ranges in descending order.
func (o *orderSearch) mixedOrderTurns(t *Table, a, cheapest *AccessPath) (turns []int) {
	claims := t.Wait == disk.SkipLocked || o.sel.modifies && a.Index == cheapest.Index && a.Range == nil && t.planner.Session.Personality.KeepsDescendingKeys()
	rows, ok := t.Source.Rows.(disk.TurningScanner)
	if !ok || !claims || o.top == 0 || o.sel.Grouped || o.sel.Distinct || !rows.ScansWithTurns() {
		return nil
	}
	parts, _ := t.extendedParts(&t.Table.Indexes[a.Index])
	if len(a.Equal)+len(o.keys) > len(parts) || slices.ContainsFunc(parts, func(p disk.KeyPart) bool { return p.Prefix }) {
		return nil
	}
	for i, k := range o.keys {
		at := len(a.Equal) + i
		if c, ok := k.Expr.(*eval.Column); !ok || c.Row != t.Number || c.Column != parts[at].Column {
			return nil
		}
		if i > 0 && k.Descending != o.keys[i-1].Descending {
			turns = append(turns, at)
		}
	}
	if turns != nil && a.Range != nil && !comparesOnly(*a.Range, parts[:turns[0]]) {
		return nil
	}
	return turns
}

// comparesOnly reports whether a condition has no other columns than those of some key parts.
func comparesOnly(c keyrange.Condition, parts []disk.KeyPart) bool {
	if c.Op > keyrange.Or {
		return hasWholeColumn(parts, c.Column)
	}
	return !slices.ContainsFunc(c.Items, func(item keyrange.Condition) bool { return !comparesOnly(item, parts) })
}
