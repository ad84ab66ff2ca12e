package executor

import (
	"bytes"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

// A looseScanner skips through an index from group to group.
type looseScanner struct {
	*scanner
	emit       func() bool
	needsValue bool     // rows in which the argument of MIN and MAX is NULL are skipped
	group      [][]byte // the key prefix of the row found last; nil: none was found
	null       bool     // the argument of MIN and MAX is NULL in that row
	more       bool
}

func (p *pipeline) compileLooseScan(op *planner.Scan, next func() bool) func() bool {
	l := &looseScanner{emit: next}
	l.scanner = p.newScanner(op, l.found)
	return l.run
}

func (l *looseScanner) run() bool {
	l.more = true
	ranges := l.buildRanges()
	for i := range ranges {
		if l.op.Access.Reverse {
			i = len(ranges) - 1 - i
		}
		if !l.readGroups(*l.scanOf(&ranges[i])) {
			return false
		}
	}
	return l.ctx.Err == nil
}

// readGroups returns the needed rows of each group in a range.
func (l *looseScanner) readGroups(rest disk.Scan) bool {
	loose, whole := l.op.Loose, rest
	for l.findFirst(&rest, false) {
		group := l.group
		if l.null && !rest.Reverse { // NULL sorts first, and the group may have values after it
			rest.Low, rest.LowOpen = append(slices.Clip(group), nil), true
			continue
		}
		if loose.Argument != nil && !l.null && (rest.Reverse && loose.First || !rest.Reverse && loose.Last) {
			other := whole
			if other.Reverse = !whole.Reverse; max(len(whole.Low), len(whole.High)) <= loose.Parts { // else the range is within the group
				other.Low, other.High, other.LowOpen, other.HighOpen = group, group, false, false
			}
			if l.findFirst(&other, true); !l.more {
				break
			}
		}
		if rest.Reverse {
			rest.High, rest.HighOpen = group, true
		} else {
			rest.Low, rest.LowOpen = group, true
		}
	}
	return l.more && l.ctx.Err == nil
}

// findFirst passes on the first matching row of a range. It returns true if it found a row and the consumer accepts
// more rows.
func (l *looseScanner) findFirst(s *disk.Scan, needsValue bool) bool {
	l.group, l.needsValue = nil, needsValue
	l.readRange(s)
	return l.group != nil && l.more && l.ctx.Err == nil
}

func (l *looseScanner) found() bool {
	t, loose := l.op.Table, l.op.Loose
	if l.null = loose.Argument != nil && loose.Argument.RawValue(l.ctx) == nil; l.null && l.needsValue {
		return true
	}
	for _, p := range t.Table.Indexes[l.op.Access.Index].Parts[:loose.Parts] {
		l.group = append(l.group, bytes.Clone(l.ctx.Rows[t.Number].Values[p.Column]))
	}
	l.more = l.emit()
	return false
}
