package planner

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// In the standard grammar a derived table can refer to enclosing queries, so it is planned where FROM names it. If it
// turns out to be independent, it is merged, or executed before the SELECT around it is optimized; see pushdown.go.

// A Refill says when the rows of a derived table become stale.
type Refill uint8

const (
	RefillNever    Refill = iota
	RefillPerRun          // it reads an enclosing query; see Query.Dependents
	RefillPerScan         // it reads other tables of its FROM clause
	RefillPerRound        // it holds the rows that the last round of a recursion added
)

// A definitionSite is the query in which a derived table or a common table expression is defined. It is zero for the
// top level of an UPDATE or DELETE.
type definitionSite struct {
	query    *Query
	outer    *scope // the scope around the query
	standard bool   // see ast.Query.Standard
	single   bool   // the table has no other reference
	first    *Table // of a common table expression: the reference whose rows later references share
}

// A commonTableKey identifies a common table expression among those in scope.
type commonTableKey struct{ viewDepth, number int }

// enterQuery makes a query the site of the definitions that follow. It returns the previous site, for leaveQuery.
func (p *Planner) enterQuery(q *ast.Query, plan *Query, outer *scope) (before definitionSite) {
	plan.Standard = q.Standard
	before, p.site = p.site, definitionSite{query: plan, outer: outer, standard: q.Standard}
	if q.With == nil {
		return before
	}
	references := map[int]int{}
	for _, use := range ast.CollectDerivedTables(nil, q, nil) {
		if c := use.Query.Common; c != nil {
			references[c.Number]++
		}
	}
	for _, d := range q.With {
		site := p.siteOf(d.Common)
		*site = p.site
		site.single = references[d.Common.Number] == 1
	}
	return before
}

func (p *Planner) leaveQuery(before definitionSite) { p.site = before }

func (p *Planner) siteOf(c *ast.CommonTable) *definitionSite {
	key := commonTableKey{p.viewDepth, c.Number}
	if p.commonTables == nil {
		p.commonTables = map[commonTableKey]*definitionSite{}
	}
	if p.commonTables[key] == nil {
		p.commonTables[key] = &definitionSite{}
	}
	return p.commonTables[key]
}

// resolveDerived adds a derived table to a nest.
func (s *scope) resolveDerived(r *ast.DerivedTable, in *joinNest) (_ fromNames, err error) {
	p := s.planner
	t := p.materialized[r]
	switch {
	case t != nil:
	case r.Common != nil:
		t, err = s.planInPlace(r, p.siteOf(r.Common))
	case r.Query.Standard || p.viewDepth > 0:
		t, err = s.planInPlace(r, &definitionSite{query: p.site.query, outer: s.outer, single: true})
	default:
		t, err = p.planDerivedTable(r, nil)
	}
	if err != nil {
		return fromNames{}, err
	}
	return s.addTable(t, in)
}

// planInPlace plans a derived table that can refer to the scope around its definition.
func (s *scope) planInPlace(r *ast.DerivedTable, site *definitionSite) (*Table, error) {
	p, outer := s.planner, site.outer
	if first := site.first; first != nil && (!p.QualifyNames || p.viewDepth > 0) {
		s.inheritReferences(first.Derived, site.outer)
		return p.newTable(&Table{Alias: r.Alias, Derived: first.Derived, Table: first.Table, Refill: first.Refill, SharesRowsOf: first, deferred: &deferral{}})
	}
	if r.Lateral {
		outer = &scope{planner: p, outer: s.outer, clause: clauseFrom, tables: s.tables, baseTables: s.baseTables, privilege: Read}
	}
	t, err := p.planDerivedTable(r, outer)
	if err != nil {
		return nil, err
	}
	q := t.Derived
	t.deferred = &deferral{shared: !site.single || q.hasVolatileRows()}
	switch s.inheritReferences(q, site.outer); {
	case q.OuterTables.Intersects(s.ownTables()):
		t.Refill = RefillPerScan
	case q.isCorrelated():
		t.Refill, site.query.Dependents = RefillPerRun, append(site.query.Dependents, t)
	case !r.IsOperand && (p.mergeable[r] && t.canMerge() && !q.hasVolatileRows() || s.canMergeColumns(t)):
		t.mergedColumns = make([]eval.Expression, len(t.Table.Columns))
		return t, nil
	default:
		t.deferred.materializes = p.viewDepth == 0
	}
	if t.deferred.shared {
		site.first = t
	}
	if p.assigned.hasAssignments() && (len(q.Selects[0].Tables) == 0 || len(q.Selects[0].Aggregates) > 0 && len(q.Selects[0].Group) == 0) { // (SELECT @n := 0) runs before the other tables
		err = p.completeTable(t)
	}
	return t, err
}

func (q *Query) isCorrelated() bool {
	return !q.OuterTables.Empty() || q.HasOuterAggregates || q.readsVolatileItem
}

// hasVolatileRows reports whether two plans of a query could return different rows.
func (q *Query) hasVolatileRows() bool {
	return q.isVolatile() || q.anyTable(func(t *Table) bool { return t.Derived != nil && t.Derived.hasVolatileRows() })
}

// refillsVolatile reports whether a run of the query executes a volatile derived table again.
func (q *Query) refillsVolatile() bool {
	return q.anyTable(func(t *Table) bool { return t.Refill != RefillNever && t.Derived.isVolatile() })
}

func (q *Query) anyTable(test func(*Table) bool) bool {
	return slices.ContainsFunc(q.Selects, func(s *Select) bool { return slices.ContainsFunc(s.Tables, test) })
}

// inheritReferences makes the outer references of a derived table count for the queries between its use and its
// definition.
func (s *scope) inheritReferences(q *Query, definedIn *scope) {
	s.reads = s.reads.Union(q.OuterTables)
	for at := s; at != nil && at != definedIn; at = at.outer {
		at.hasOuterAggregates = at.hasOuterAggregates || q.HasOuterAggregates
		at.readsVolatileItem = at.readsVolatileItem || q.readsVolatileItem
	}
}

// planDerivedTable plans a subquery in FROM. The scope `outer` may be nil.
func (p *Planner) planDerivedTable(r *ast.DerivedTable, outer *scope) (*Table, error) {
	switch {
	case r.JSON != nil:
		return p.planJSONTable(r, outer)
	case r.Common != nil && r.Common.Anchors > 0:
		return p.planRecursion(r, outer)
	}
	q, err := p.resolveDerivedQuery(r.Query, outer)
	if err == nil && !r.IsOperand {
		err = p.nameDerivedColumns(r, q.Columns)
	}
	if err != nil {
		return nil, err
	}
	t := &Table{Alias: r.Alias, Derived: q, Table: q.tempTableDefinition(r.Alias)}
	if p.Session.Personality.KeepsDerivedQuotients() {
		t.widenQuotients(p)
		t.widenBoundDecimals(p)
	}
	return p.newTable(t)
}

// nameDerivedColumns applies the column list of a derived table, and checks the names.
func (p *Planner) nameDerivedColumns(r *ast.DerivedTable, columns []Column) error {
	if len(columns) > sortedColumnsMax {
		return errno.New(errno.TooManyFields)
	}
	if r.Columns != nil && len(r.Columns) != len(columns) {
		return errno.New(errno.ViewWrongList)
	}
	for i := range columns {
		if p.QualifyNames && p.viewDepth == 0 { // the view stores another text for the expression
			item := &r.Query.FirstSelect().Items[i]
			item.Alias, item.HasAlias = columns[i].Name, true
		}
		if r.Columns != nil {
			columns[i].Name = r.Columns[i]
		}
		if slices.ContainsFunc(columns[:i], func(c Column) bool { return sameName(c.Name, columns[i].Name) }) {
			return errno.New(errno.DupFieldname, columns[i].Name)
		}
	}
	return nil
}

// declareColumns gives a query the columns of a table, whatever its SELECTs return. Like a UNION, it then hides these
// SELECTs from the queries that read it.
func (q *Query) declareColumns(t *disk.Table) {
	q.Union, q.Columns = t, nil
	for i := range t.Columns {
		typ := values.TypeOf(&t.Columns[i])
		q.Columns = append(q.Columns, Column{Name: t.Columns[i].Name, Type: &typ})
	}
}
