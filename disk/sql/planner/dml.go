package planner

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// An InsertTarget is the table into which a statement inserts. The statement's expressions see the row built so far,
// and VALUES(column) sees the row that could not be inserted.
type InsertTarget struct {
	Table  *Table
	Values *Table
	scope  *scope
}

// NewInsertTarget starts planning an INSERT.
func (p *Planner) NewInsertTarget(source *Source, name *ast.TableName) (*InsertTarget, error) {
	if source.View != nil {
		return nil, errno.New(errno.NonInsertableTable, source.Name, "INSERT")
	}
	made := &InsertTarget{}
	for _, at := range []**Table{&made.Table, &made.Values} {
		t, err := p.newTable(&Table{Alias: name.Name, Source: source, Table: source.Table})
		if err != nil {
			return nil, err
		}
		*at = t
	}
	made.scope = &scope{planner: p, clause: clauseFields, tables: []*Table{made.Table}, baseTables: []*Table{made.Table}, valuesTable: made.Values, privilege: Read,
		hiddenFromSubqueries: !p.Session.Personality.NestsQueryExpressions()}
	return made, nil
}

// PlanSource plans the query of INSERT … SELECT, whose parameters take their types from the given columns.
func (t *InsertTarget) PlanSource(q *ast.Query, columns []int) (*Query, error) {
	p := t.scope.planner
	if items := q.Selects[0].Items; len(q.Selects) == 1 && len(items) == len(columns) {
		for i, column := range columns {
			typ := values.TypeOf(&t.Table.Table.Columns[column])
			expressions.Expect(p.Session, items[i].Expr, &typ)
		}
	}
	return p.PlanQuery(q)
}

// CompileAssigned is CompileValue for a known column, from which parameters take their type.
func (t *InsertTarget) CompileAssigned(e ast.Expr, column int) (eval.Expression, error) {
	if _, literal := e.(*ast.Literal); literal {
		return t.CompileValue(e)
	}
	made, err := expressions.CompileAssigned(e, t.scope, &t.Table.Table.Columns[column])
	return made, t.scope.planner.DeniedOr(err)
}

// CompileValue compiles the value of a column. It returns nil for DEFAULT.
func (t *InsertTarget) CompileValue(e ast.Expr) (eval.Expression, error) {
	if l, ok := e.(*ast.Literal); ok && l.Kind == ast.LiteralDefault {
		return nil, nil
	}
	made, err := expressions.Compile(e, t.scope)
	return made, t.scope.planner.DeniedOr(err)
}

// CheckQualifier rejects a target column of ON DUPLICATE KEY UPDATE that is qualified with one of the query's tables.
func (t *InsertTarget) CheckQualifier(c *ast.Column) error { return t.scope.checkTargetQualifier(c) }

func (s *scope) checkTargetQualifier(c *ast.Column) error {
	names := func(t *Table) bool { return t.matchesName(c.Schema, c.Table) }
	if !names(s.tables[0]) && slices.ContainsFunc(s.tables[1:], names) {
		return errno.New(errno.BadFieldError, qualifiedName(c), string(s.clause))
	}
	return nil
}

// AddQueryTables makes the tables of an INSERT … SELECT visible to expressions, and the target's columns visible
// to subqueries, as in MySQL.
func (t *InsertTarget) AddQueryTables(q *Query) {
	t.scope.hiddenFromSubqueries = false
	if q.Union == nil && !q.Selects[0].Grouped {
		t.scope.tables = append(t.scope.tables, q.Selects[0].namedTables...)
		if joined := q.Selects[0].coalescedColumns; joined != nil {
			t.scope.visible = append(t.scope.tables[0].exposedNames().visible, joined...)
		}
	}
}

// CarryRowsFor makes a query append the rows of its tables to each result row, if an expression that is evaluated
// afterwards reads those tables.
func (q *Query) CarryRowsFor(e eval.Expression) {
	reads, _ := tablesRead(e)
	s := q.Selects[0]
	for _, t := range s.Tables {
		if reads.Has(t.Number) && !slices.Contains(s.Carried, t) {
			s.Carried = append(s.Carried, t)
		}
	}
}

// ShowToSubqueries lets subqueries of later expressions see the target's columns.
func (t *InsertTarget) ShowToSubqueries() { t.scope.hiddenFromSubqueries = false }

// Values compiles VALUES(column). The result is NULL outside ON DUPLICATE KEY UPDATE. It is also NULL in a subquery
// whose own table has the column.
func (s *scope) Values(c *ast.Column) (eval.Expression, error) {
	if s.valuesTable == nil {
		if own, _, _ := s.findColumn(c); own != nil || s.outer == nil {
			return eval.Null(), nil
		}
		e, err := s.outer.Values(c)
		if err == nil {
			s.noteOuterReference(s.outer, e)
		}
		return e, err
	}
	at := s.valuesTable.Table.Column(c.Name)
	if at < 0 {
		return nil, errno.New(errno.BadFieldError, qualifiedName(c), string(s.clause))
	}
	return s.columnRef(s.valuesTable, at), s.checkTargetQualifier(c)
}

// A ModifyPlan is the plan of an UPDATE or DELETE: how its rows are found, and the new values of their columns.
type ModifyPlan struct {
	Select       *Select
	Assignments  []Assignment
	Checks       []ViewCheck
	starts       []joinStart // candidate first tables of a multi-table UPDATE, the most likely first
	singleRows   TableSet    // see classifyDerived
	selective    TableSet    // see classifyDerived
	constTables  TableSet    // see joinNest.constTables; only set with scansInOrder
	rightFirst   bool        // see Personality.UpdatesRightTableFirst
	scansInOrder bool        // see Personality.UpdatesScannedTableInOrder
}

// A ViewCheck is a view's WITH CHECK OPTION condition, which modified rows must satisfy.
type ViewCheck struct {
	View      *Source
	Where     eval.Expression
	reference *viewReference
}

// AppliesTo reports whether the statement names a table through the view.
func (c *ViewCheck) AppliesTo(t *Table) bool { return t.view == c.reference }

// An Assignment sets a column of a table. A nil Value means DEFAULT.
type Assignment struct {
	Table  *Table
	Column int
	Value  eval.Expression
}

// PlanModify plans an UPDATE or DELETE, which reads its tables with row locks.
func (p *Planner) PlanModify(from ast.TableRef, where ast.Expr, sets []ast.Set, order []ast.OrderItem, limit *ast.Limit) (*ModifyPlan, error) {
	c, err := p.planModify(&Select{}, from, where, sets, order, limit)
	return c, p.DeniedOr(err)
}

// PlanDelete is PlanModify for a DELETE that reads the given tables.
func (p *Planner) PlanDelete(q *ast.Delete, from ast.TableRef) (*ModifyPlan, error) {
	c, err := p.planModify(&Select{joinSyntax: q.MultiTable}, from, q.Where, nil, q.Order, q.Limit)
	return c, p.DeniedOr(err)
}

func (p *Planner) planModify(sel *Select, from ast.TableRef, where ast.Expr, sets []ast.Set, order []ast.OrderItem, limit *ast.Limit) (*ModifyPlan, error) {
	sel.nest, sel.modifies = &joinNest{}, true
	s := &scope{planner: p, sel: sel, privilege: Read, writes: true}
	all := sel.nest
	shown, err := s.resolveFrom(from, all)
	if err != nil {
		return nil, err
	}
	if shown.coalesced {
		s.visible = shown.visible
	}
	c := &ModifyPlan{Select: sel}
	several := len(s.baseTables) > 1
	if several { // 5.5 checks the names of the assigned columns first
		err = s.resolveAssignments(c, sets)
	}
	if err == nil {
		err = s.compileCondition(where, clauseWhere, all)
	}
	if err == nil {
		err = s.compileOnClauses()
	}
	if err == nil {
		sel.Order, err = s.resolveSortKeys(order, clauseOrder)
	}
	if err == nil && !several {

		err = s.resolveAssignments(c, sets)
	}
	if err != nil {
		return nil, err
	}
	c.Checks = slices.DeleteFunc(p.checks, func(check ViewCheck) bool { // drop the checks of views that are only read
		return !slices.ContainsFunc(c.Assignments, func(a Assignment) bool { return check.AppliesTo(a.Table) })
	})
	s.clause = clauseFields
	for i := range sets {
		if l, ok := sets[i].Value.(*ast.Literal); !ok || l.Kind != ast.LiteralDefault {
			if err = c.Assignments[i].Table.CheckAssignable(c.Assignments[i].Column); err != nil {
				return nil, err
			}
			if c.Assignments[i].Value, err = expressions.CompileAssigned(sets[i].Value, s, &c.Assignments[i].Table.Table.Columns[c.Assignments[i].Column]); err != nil {
				return nil, err
			}
		}
	}
	if limit != nil {
		if sel.Limit, err = s.compileLimit(limit); err != nil {
			return nil, err
		}
	}
	for _, set := range c.Assignments {
		if err := p.CheckTargetNotInSubquery(set.Table, "UPDATE"); err != nil {
			return nil, err
		}
	}
	sel.Tables, sel.namedTables = s.baseTables, s.tables
	for _, t := range s.baseTables {
		t.Lock, t.scansRows = disk.LockShared, !several // LIMIT must find the same rows as in MySQL
		for i := range t.Used {
			t.Used[i] = true
		}
	}
	if several && len(sets) > 0 && p.Session.Personality.UpdatesScannedTableInOrder() {
		c.classifyDerived()
	}
	if err := p.completeDerived(sel); err != nil {
		return nil, err
	}
	if all.keepConditionOrder = !several; several && len(sets) > 0 {
		c.planJoinStarts(p.Session.Personality)
	}
	p.optimize(sel, false)
	rows := sel.rowSource()
	if len(sel.Order) > 0 && !sel.OrderedByIndex {
		rows = &SortRows{over(rows, rows.EstimatedRows()), sel.Tables, sel.Order, true}
	}
	if sel.Root = sel.withLimit(rows); several {
		return c, sel.checkMaxJoinSize(p.MaxJoinSize)
	}
	return c, nil
}

// assignsAny reports whether the statement assigns any of the given columns of a table. Every assignment may
// change a generated column.
func (c *ModifyPlan) assignsAny(t *Table, columns []int) bool {
	generated := slices.ContainsFunc(columns, func(at int) bool { return t.Table.Columns[at].IsGenerated() })
	return slices.ContainsFunc(c.Assignments, func(s Assignment) bool { return s.Table == t && (generated || slices.Contains(columns, s.Column)) })
}

// resolveAssignments resolves the columns on the left side of SET.
func (s *scope) resolveAssignments(c *ModifyPlan, sets []ast.Set) error {
	s.clause = clauseFields
	var viewTargets map[*Table]*Table // the base table that is updated through each view
	for i := range sets {
		t, column, err := s.findColumn(sets[i].Column)
		if err != nil {
			return err
		}
		if t == nil {
			return errno.New(errno.BadFieldError, qualifiedName(sets[i].Column), string(clauseFields))
		}
		base, at, ok := t.BaseColumn(column)
		if !ok {
			return t.readOnlyError(column, sets[i].Column.Name)
		}
		s.planner.deny(t.checkUpdatePrivilege(column, base, at))
		if base != t {
			if earlier := viewTargets[t]; earlier != nil && earlier != base {
				return errno.New(errno.ViewMultiupdate, t.Source.Schema, t.Source.Name)
			}
			if viewTargets == nil {
				viewTargets = map[*Table]*Table{}
			}
			viewTargets[t] = base
		}
		c.Assignments = append(c.Assignments, Assignment{Table: base, Column: at})
	}
	return nil
}

// UpdateLock returns the lock with which an UPDATE reads its tables. MySQL makes no semi-consistent reads when it sorts
// the rows, so the UPDATE waits for uncommitted rows that might sort first. It avoids the sort if WHERE fixes every
// sort key, or if a range or a LIMIT lets it follow a clustered index that the statement does not modify.
func (c *ModifyPlan) UpdateLock() disk.LockMode {
	s, keys := c.Select, 0
	for _, k := range s.Order {
		if !s.isPinned(k.Expr) {
			keys++
		}
	}
	if keys == 0 {
		return disk.LockUpdate
	}
	t := s.Tables[0]
	if at := t.clusteredIndex(); at >= 0 && s.OrderedByIndex && (s.Limit != nil || t.Access.Restricted()) {
		if columns := indexColumns(&t.Table.Indexes[at]); keys <= len(columns) && !c.assignsAny(t, columns) {
			return disk.LockUpdate
		}
	}
	return disk.LockExclusive
}

// UpdatesDuringScan reports whether MySQL 5.5 updates rows as it finds them. It does so for a single table, unless
// the update changes the scan order.
func (c *ModifyPlan) UpdatesDuringScan() bool {
	if len(c.Select.Tables) != 1 || len(c.Select.Order) > 0 || len(c.Assignments) == 0 {
		return false
	}
	t := c.Select.Tables[0]
	if t.Source == nil || t.Source.Table == nil {
		return false
	}
	through := t.Access.Index
	if t.Access.IndexMerge != nil {
		return true
	}
	if t.isClustered() && c.assignsAny(t, t.PrimaryKeyColumns()) {
		return false
	}
	return through < 0 || !c.assignsAny(t, indexColumns(&t.Table.Indexes[through]))
}

// FindDeleteTarget resolves a table name in the target list of a multi-table DELETE.
func (c *ModifyPlan) FindDeleteTarget(n *ast.TableName) (*Table, error) {
	var found *Table
	for _, t := range c.Select.namedTables {
		own := t.HasAlias || t.Source == nil // the name is local to the statement and belongs to no database
		schema := n.Schema
		if schema == "" && !own {
			schema = t.planner.Schema
		}
		if !t.matchesName(schema, n.Name) || n.Schema != "" && own {
			continue
		}
		if found != nil {
			return nil, errno.New(errno.NonuniqTable, n.Name)
		}
		found = t
	}
	if found == nil {
		return nil, errno.New(errno.UnknownTable, n.Name, "MULTI DELETE")
	}
	return found.deleteBaseTable()
}

// SingleDeleteTarget returns the table from which a single-table DELETE removes rows.
func (c *ModifyPlan) SingleDeleteTarget() (*Table, error) {
	return c.Select.namedTables[0].deleteBaseTable()
}

// deleteBaseTable returns the base table that a DELETE from t affects, if the privileges allow it. t may be a view.
func (t *Table) deleteBaseTable() (base *Table, err error) {
	if t.mergedView == nil {
		base = t
	} else {
		for _, below := range t.planner.byNumber {
			switch {
			case !t.mergedView.tables.Has(below.Number):
			case base != nil:
				return nil, errno.New(errno.ViewDeleteMergeView, t.Source.Schema, t.Source.Name)
			default:
				base = below
			}
		}
	}
	if base == nil || base.Derived != nil {
		return nil, errno.New(errno.NonUpdatableTable, t.Alias, "DELETE")
	}
	return base, t.checkDeletePrivilege(base)
}

// DeleteTargets returns the tables from which a DELETE removes rows. `room` may be nil.
func (c *ModifyPlan) DeleteTargets(q *ast.Delete, room []*Table) ([]*Table, error) {
	tables := room[:0]
	if !q.MultiTable {
		first, err := c.SingleDeleteTarget()
		if err != nil {
			return nil, err
		}
		tables = append(tables, first)
	}
	for i := 0; q.MultiTable && i < len(q.Tables); i++ {
		t, err := c.FindDeleteTarget(q.Tables[i])
		switch {
		case err != nil:
			return nil, err
		case slices.Contains(tables, t):
			return nil, errno.New(errno.NonuniqTable, q.Tables[i].Name)
		}
		tables = append(tables, t)
	}
	for _, t := range tables {
		if t.Source == nil || t.Source.View != nil {
			return nil, errno.New(errno.NonUpdatableTable, t.Alias, "DELETE")
		}
		t.Lock = disk.LockExclusive
	}
	return tables, nil
}

// AsQuery returns the search for the rows as a query that selects the new values, for EXPLAIN.
func (c *ModifyPlan) AsQuery() *Query {
	s := *c.Select
	s.Number, s.Root = 1, &Project{over(s.Root, s.Root.EstimatedRows())}
	for _, set := range c.Assignments {
		if set.Value != nil {
			s.Items = append(s.Items, Item{Expr: set.Value})
		}
	}
	return &Query{Selects: []*Select{&s}}
}
