package sql

import (
	"slices"

	"github.com/pandabeardb/panda/disk/sql/planner"
)

// tablesInUse lists the tables of the running statement and of the statements that called it. A function or trigger may
// not change a table that one of its callers uses, because the caller holds rows and positions of that table.
//
// A statement's depth is the number of functions and triggers that it runs in. The entries of a statement that has ended
// remain until the next one begins at its depth or at a smaller one.
type tablesInUse struct {
	uses     []tableUse
	hasMerge bool // one of them may be a MERGE table, so different tables may share rows
}

type tableUse struct {
	source *planner.Source
	depth  int
}

// add records that the statement at a depth uses a table.
func (t *tablesInUse) add(source *planner.Source, depth int) {
	if use := (tableUse{source, depth}); !slices.Contains(t.uses, use) {
		t.uses = append(t.uses, use)
	}
}

// beginStatement forgets the tables of the statements that have ended when a new one begins at a depth.
func (t *tablesInUse) beginStatement(depth int) {
	t.uses = slices.DeleteFunc(t.uses, func(use tableUse) bool { return use.depth >= depth })
}

// forgetSince forgets the tables that were added after the first n.
func (t *tablesInUse) forgetSince(n int) {
	t.uses = slices.Delete(t.uses, min(n, len(t.uses)), len(t.uses))
}

// usedByCaller reports whether a caller of the statement at a depth uses a table, directly or through a MERGE table.
func (t *tablesInUse) usedByCaller(source *planner.Source, depth int) bool {
	return slices.ContainsFunc(t.uses, func(use tableUse) bool {
		return use.depth < depth && (use.source == source || t.hasMerge && use.source.SharesRows(source))
	})
}
