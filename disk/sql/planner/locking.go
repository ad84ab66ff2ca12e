package planner

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/planner/keyrange"
)

// openTable opens a table or a view. FOR UPDATE has no effect on that if the plan will not run.
func (p *Planner) openTable(schema, name, alias string, forUpdate bool) (*Source, error) {
	c, locks := p.Catalog.(LockingCatalog)
	if !forUpdate || !locks || p.Prepares || p.QualifyNames || p.Explain && !p.Analyze {
		return p.Catalog.OpenTable(schema, name, alias)
	}
	source, err := c.OpenForUpdate(schema, name, alias)
	if err == nil {
		p.openedForUpdate = append(p.openedForUpdate, source)
	}
	return source, err
}

// HasOpenedForUpdate reports whether the planner got a table from LockingCatalog.OpenForUpdate.
func (p *Planner) HasOpenedForUpdate(source *Source) bool {
	return slices.Contains(p.openedForUpdate, source)
}

// assignLocks sets the row locks of a SELECT's tables: those of its locking clauses, or else those of the enclosing
// statement.
func (p *Planner) assignLocks(s *ast.Select, tables []*Table) error {
	clauses, err := p.resolveLockingClauses(s.Locking, tables)
	if err != nil {
		return err
	}
	for _, t := range tables {
		c, locked := clauses[t]
		if s.Locking == nil {
			c.Exclusive, locked = s.ForUpdate, s.ForUpdate || s.ShareMode
		}
		switch {
		case c.Exclusive, p.LocksExclusively != nil && t.Source != nil && p.LocksExclusively(t):
			t.Lock = disk.LockExclusive
		case locked:
			t.Lock = disk.LockShared
		default:
			t.Lock = p.Lock
		}
		if c.NoWait {
			t.Wait = disk.NoWait
		} else if c.SkipLocked {
			t.Wait = disk.SkipLocked
		}
		if c.Exclusive && t.Source != nil {
			if err := p.checkLockPrivilege(t); err != nil {
				return err
			}
			p.forUpdate = append(p.forUpdate, t.Source)
		}
	}
	return nil
}

// resolveLockingClauses returns the clause of each table that has one.
func (p *Planner) resolveLockingClauses(clauses []ast.LockingClause, tables []*Table) (map[*Table]ast.LockingClause, error) {
	if clauses == nil {
		return nil, nil
	}
	byTable := map[*Table]ast.LockingClause{}
	for _, c := range clauses {
		for i := 0; c.Of == nil && i < len(tables); i++ {
			if _, taken := byTable[tables[i]]; taken && tables[i].Source != nil {
				return nil, errno.New(errno.DuplicateTableLock, tables[i].lockedName().Alias)
			}
			byTable[tables[i]] = c
		}
		for _, name := range c.Of {
			named := p.tablesNamed(name, tables)
			if named == nil {
				return nil, errno.New(errno.UnresolvedTableLock, quoteLockedName(name))
			}
			for _, t := range named {
				if _, taken := byTable[t]; taken || t.Source == nil && t.view == nil { // MySQL has this error for a derived table, too
					return nil, errno.New(errno.DuplicateTableLock, quoteLockedName(name))
				}
				byTable[t] = c
			}
		}
	}
	return byTable, nil
}

// tablesNamed returns the table with a name, or all tables of the merged view with that name.
func (p *Planner) tablesNamed(name ast.LockedName, tables []*Table) (named []*Table) {
	same := func(a, b string) bool { return a == b || p.Session.FoldNames && strings.EqualFold(a, b) }
	for _, t := range tables {
		if own := t.lockedName(); same(own.Alias, name.Alias) && (name.Schema == "" || same(own.Schema, name.Schema)) {
			named, name.Schema = append(named, t), own.Schema
		}
	}
	return named
}

// lockedName returns the name by which a locking clause refers to the table.
func (t *Table) lockedName() ast.LockedName {
	switch {
	case t.view != nil:
		return ast.LockedName{Schema: t.view.source.Schema, Alias: t.view.alias}
	case t.Source != nil:
		return ast.LockedName{Schema: t.Source.Schema, Alias: t.Alias}
	}
	return ast.LockedName{Alias: t.Alias}
}

func quoteLockedName(n ast.LockedName) string {
	if n.Schema == "" {
		return frm.QuoteIdentifier(n.Alias)
	}
	return frm.QuoteIdentifier(n.Schema) + "." + frm.QuoteIdentifier(n.Alias)
}

// preferClusteredPaths makes a locking read use the clustered index, unless a covering index narrows the search in another
// way. A shared lock on a covering index would not protect the row's other columns, and an exclusive one would be taken in
// the opposite order to a DELETE's. The choice must not depend on estimates.
func (t *Table) preferClusteredPaths(paths []AccessPath) {
	if !t.locksClusteredIndex() {
		return
	}
	for i := range paths {
		clustered := &paths[i]
		if clustered.Index != t.clusteredIndex() || !clustered.Restricted() {
			continue
		}
		for j := range paths {
			if a := &paths[j]; a.Index >= 0 && a.Index != clustered.Index && t.IsCoveringIndex(&t.Table.Indexes[a.Index]) && t.replacesPath(clustered, a) {
				a.Rows, a.cost = max(a.Rows, clustered.Rows), max(a.cost, clustered.cost+fetchRowCost)
			}
		}
	}
}

// locksClusteredIndex reports whether the table has a clustered index, and is read with row locks.
func (t *Table) locksClusteredIndex() bool {
	return (t.Lock != disk.LockNone || t.planner.Serializable) && t.clusteredIndex() >= 0
}

// replacesPath reports whether a path on the clustered index is as selective as a path on a secondary index.
func (t *Table) replacesPath(clustered, a *AccessPath) bool {
	if clustered.UniqueLookup || a.UniqueLookup {
		return clustered.UniqueLookup
	}
	return a.UsedParts <= clustered.UsedParts &&
		slices.EqualFunc(a.Parts[:a.UsedParts], clustered.Parts[:a.UsedParts], func(p, q keyrange.Part) bool { return p.Column == q.Column })
}

// locksRedundantIndex reports whether the table is read with locks, and a secondary index is a prefix or an extension of the
// clustered one, as the unique key of a SERIAL primary key is.
func (t *Table) locksRedundantIndex(index int) bool {
	if !t.locksClusteredIndex() {
		return false
	}
	own, clustered := t.Table.Indexes[index].Parts, t.Table.Indexes[t.clusteredIndex()].Parts
	n := min(len(own), len(clustered))
	return slices.EqualFunc(own[:n], clustered[:n], func(p, q disk.KeyPart) bool { return p.Column == q.Column })
}
