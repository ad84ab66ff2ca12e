package recorder

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

// A Use is what a statement can do to a table.
type Use uint8

const (
	Reads   Use = iota
	Appends     // it only inserts rows
	Modifies
)

// A TableFinder finds the tables that a statement can reach through views, triggers and routines, as a Recorder does
// before it logs a statement. A TableFinder works without a binary log, too.
type TableFinder struct {
	footprint footprint
	summaries summaries
	summary   summary
}

// NewTableFinder returns the TableFinder of a session.
func NewTableFinder(c Catalog) *TableFinder {
	f := &TableFinder{}
	f.footprint.catalog, f.footprint.summaries = c, &f.summaries
	return f
}

// EachTable takes the metadata locks of all tables that a statement can reach, and then calls the callback for every
// permanent one. The parameter `reusable` means that the same AST may be passed again.
func (f *TableFinder) EachTable(tree ast.Statement, reusable bool, schema string, each func(*planner.Source, Use)) error {
	defer f.footprint.reset()
	defer f.summary.reset()
	root := &f.summary
	if reusable {
		root = f.summaries.of(tree, false)
	} else {
		root.addStatement(tree)
	}
	if err := f.footprint.build(root, schema, true); err != nil {
		return err
	}
	for _, t := range f.footprint.tables {
		switch {
		case t.kind != Permanent:
		case t.changes == 0:
			each(t.source, Reads)
		case t.changes == inserts:
			each(t.source, Appends)
		default:
			each(t.source, Modifies)
		}
	}
	return nil
}

// Inspect calls the callback for every table that a statement can reach, without locking the tables. It reports whether
// the statement stores the same values when it is replayed from a log, and whether it uses a temporary table or
// CONNECTION_ID().
func (f *TableFinder) Inspect(tree ast.Statement, schema string, sysdateIsNow bool, each func(source *planner.Source, changed bool)) (repeatable, ofThread bool, err error) {
	defer f.footprint.reset()
	defer f.summary.reset()
	f.summary.addStatement(tree)
	if err := f.footprint.build(&f.summary, schema, false); err != nil {
		return false, false, err
	}
	for _, t := range f.footprint.tables {
		each(t.source, t.changes != 0)
	}
	t := f.footprint.traits
	return t&unrepeatable == 0 && (sysdateIsNow || t&usesSysdate == 0), t&usesThread != 0, nil
}

// Changes reports whether a program's body changes a table under the given name or alias.
func (f *TableFinder) Changes(body ast.Statement, name, alias string) bool {
	return slices.ContainsFunc(f.summaries.of(body, false).tables, func(use tableUse) bool {
		return use.changes != 0 && strings.EqualFold(use.name.Name, name) && isCalled(use.name, alias)
	})
}
