package planner

import (
	"errors"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/functions"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// ViewDepthMax limits the nesting of views. RENAME TABLE can make views refer to each other.
const ViewDepthMax = 64

// A mergedView has no rows of its own. Its columns are expressions over its base tables, which take its place in the
// join.
type mergedView struct {
	columns []eval.Expression
	reads   []TableSet
	denied  []error  // per column, the privilege error of the view's definer
	from    []*Table // the tables and views that its FROM clause names
	tables  TableSet // its base tables
	first   int      // the number of the leftmost base table, which contributes to every row of the view
}

// insideView runs the callback with the default database, the character sets and the privileges of a view.
func (p *Planner) insideView(source *Source, do func() error) error {
	if p.viewDepth == ViewDepthMax {
		return errno.New(errno.ViewRecursive, source.Schema, source.Name)
	}
	if p.viewDepth == 0 {
		p.outermostView = source
	}
	p.viewDepth, p.usesViews = p.viewDepth+1, true
	schema, variable, guard, refused := p.Schema, p.Variable, p.Privileges, p.denied
	defer func() {
		p.viewDepth--
		p.Schema, p.Variable, p.Privileges, p.denied = schema, variable, guard, refused
	}()
	p.Schema, p.Variable, p.denied = source.View.Schema, nil, nil
	defer p.enterViewContext(source.View)()
	if guard != nil {
		var err error
		if p.Privileges, err = guard.ForView(source); err != nil {
			return err
		}
	}
	return p.DeniedOr(p.WrapViewError(source, do()))
}

// enterViewContext makes literals and CURRENT_USER() mean what they meant to the view's creator, until the returned
// function is called.
func (p *Planner) enterViewContext(v *View) (leave func()) {
	s := p.Session
	charset, connection, parsed, definer := s.Charset, s.Collation, s.ParsedCollation, p.viewDefiner
	if d := v.Definition; d != nil {
		if id := collation.ByName(d.ConnectionCollation); id != 0 {
			s.Charset, s.Collation, s.ParsedCollation = collation.DefaultOf("utf8"), id, id // the view was parsed from UTF-8
			if d.ClientCharset == "binary" || strings.HasPrefix(d.ClientCharset, "utf8") {
				s.Charset = collation.DefaultOf(d.ClientCharset)
			}
		}
		if d.Security != 0 {
			p.viewDefiner = d.Definer.User + "@" + d.Definer.Host
		}
	}
	return func() {
		s.Charset, s.Collation, s.ParsedCollation, p.viewDefiner = charset, connection, parsed, definer
	}
}

// ViewDefiner returns the account of the innermost SQL SECURITY DEFINER view being planned, or "".
func (s *scope) ViewDefiner() string { return s.planner.viewDefiner }

// WrapViewError turns an error about a missing object into ER_VIEW_INVALID, and reports the original as a warning.
func (p *Planner) WrapViewError(source *Source, err error) error {
	if cause := missingObject(err); cause != nil && p.Session.Warn != nil {
		p.Session.Warn("Error", cause)
	}
	return hideMissingObject(source, err)
}

func hideMissingObject(view *Source, err error) error {
	if missingObject(err) != nil {
		return errno.New(errno.ViewInvalid, view.Schema, view.Name)
	}
	return err
}

// missingObject returns the error if it reports a missing table, column, database or routine, and otherwise nil.
func missingObject(err error) *errno.Error {
	if e, ok := errors.AsType[*errno.Error](err); ok {
		switch e.Code {
		case errno.NoSuchTable, errno.BadFieldError, errno.BadDbError, errno.SpDoesNotExist:
			return e
		}
	}
	return nil
}

const checkCascaded = 2 // WITH CASCADED CHECK OPTION, as stored in a view's .frm file

// CheckOptionApplies reports whether the condition of the last of some nested views applies to modified rows. The
// statement names the first of them. MySQL 5.5 considers only the CHECK OPTION of that one.
func (p *Planner) CheckOptionApplies(nested []*Source) bool {
	for i, view := range nested {
		if check := view.View.Definition.Check; check == checkCascaded || check > 0 && i == len(nested)-1 {
			return true
		}
		if !p.Session.Personality.ChecksUnderlyingViews() {
			break
		}
	}
	return false
}

// Mergeable reports whether the view can use the MERGE algorithm, in which its tables take its place.
func (v *View) Mergeable() bool {
	if len(v.Query.Selects) > 1 || v.Query.With != nil || v.asksForTempTable() {
		return false
	}
	s := v.Query.Selects[0]
	if _, derived := s.From.(*ast.DerivedTable); derived || s.Distinct || s.From == nil || len(s.Group) > 0 || s.Having != nil || s.HasWindows() || s.Limit != nil || v.Query.Limit != nil {
		return false
	}
	for _, item := range s.Items {
		if preventsViewMerge(item.Expr) {
			return false
		}
	}
	return true
}

func (v *View) asksForTempTable() bool { return v.Definition != nil && v.Definition.Algorithm == 1 }

// preventsViewMerge reports whether an expression contains an aggregate, a subquery or a user variable.
func preventsViewMerge(e ast.Expr) bool {
	found := false
	ast.Walk(e, func(e ast.Expr) bool {
		switch e := e.(type) {
		case *ast.Aggregate, *ast.Subquery, *ast.Exists, *ast.Quantified, *ast.UserVariable, *ast.Assign:
			found = true
		case *ast.In:
			found = found || e.Query != nil
		}
		return !found
	})
	return found
}

// mergeView adds the tables and conditions of a view to a nest.
func (s *scope) mergeView(source *Source, alias string, in *joinNest) (fromNames, error) {
	t := &Table{Alias: alias, Source: source, mergedView: &mergedView{}, planner: s.planner}
	t.initPrivileges(s.planner)
	inner := &scope{planner: s.planner, sel: &Select{}, privilege: Read, writes: s.writes, rollup: s.rollup, rollupColumns: s.rollupColumnsBelow(source.View), mergedIntoSubquery: s.outer != nil || s.mergedIntoSubquery}
	if s.writes {
		above := s.planner.targetViews
		s.planner.targetViews = append(above, source)
		defer func() { s.planner.targetViews = above }()
	}
	err := s.planner.insideView(source, func() error {
		q := source.View.Query.Selects[0]
		inner.inViewForUpdate = s.planner.viewForUpdate == source.View.Query
		if _, err := inner.resolveFrom(q.From, in); err != nil {
			return err
		}
		if err := inner.compileCondition(q.Where, clauseWhere, in); err != nil {
			return err
		}
		if err := inner.compileOnClauses(); err != nil {
			return err
		}
		if nested := s.planner.targetViews; s.writes && s.planner.CheckOptionApplies(nested) {
			if err := inner.compileChecks(nested[0], q); err != nil {
				return err
			}
		}
		if err := inner.compileViewColumns(t, q.Items); err != nil {
			return err
		}
		order, err := inner.resolveSortKeys(slices.Concat(source.View.Query.Order, q.Order), clauseOrder)
		if len(inner.sel.Aggregates) == 0 {
			s.viewOrder = slices.Concat(s.viewOrder, order, inner.viewOrder)
		}
		return err
	})
	if err != nil {
		return fromNames{}, err
	}
	t.mergedView.from, t.mergedView.first = inner.tables, inner.baseTables[0].Number
	for _, real := range inner.baseTables {
		t.mergedView.tables.Add(real.Number)
		real.inMergedView = true
	}
	s.baseTables = append(s.baseTables, inner.baseTables...)
	if err := s.checkUniqueAlias(t); err != nil {
		return fromNames{}, err
	}
	s.tables = append(s.tables, t)
	return t.exposedNames(), nil
}

// compileChecks adds a view's WHERE and ON conditions to those that updated rows must satisfy.
func (s *scope) compileChecks(named *Source, q *ast.Select) error {
	for _, condition := range appendInnerJoinConditions(splitConjuncts(nil, q.Where), q.From) {
		e, err := expressions.CompileViewCheck(condition, s)
		if err != nil {
			return err
		}
		s.planner.checks = append(s.planner.checks, ViewCheck{named, e, s.planner.view})
	}
	return nil
}

func appendInnerJoinConditions(all []ast.Expr, from ast.TableRef) []ast.Expr {
	j, ok := from.(*ast.Join)
	if !ok {
		return all
	}
	if all = appendInnerJoinConditions(all, j.Left); j.Outer {
		return all
	}
	return splitConjuncts(appendInnerJoinConditions(all, j.Right), j.On)
}

func (s *scope) compileViewColumns(t *Table, items []ast.SelectItem) error {
	definition := &disk.Table{Schema: t.Source.Schema, Name: t.Source.Name}
	s.clause = clauseFields
	refused := s.planner.denied
	defer func() { s.planner.denied = refused }() // a column's privilege error is reported only if the column is read
	for i := range items {
		s.reads, s.planner.denied = TableSet{}, nil
		e, err := expressions.Compile(items[i].Expr, s)
		if err != nil {
			return err
		}
		if c, ok := e.(*eval.Column); ok {
			c.OfView = true
		} else if e.Type().Boolean && s.Session().Personality.HasRevisedFunctions() {
			e = newViewCondition(e)
		} else if eval.KeepsDeclaredType(e) { // MySQL sorts the view's column as text
			keepMemberText(e.Type())
		}
		t.mergedView.denied = append(t.mergedView.denied, s.planner.denied)
		t.mergedView.columns, t.mergedView.reads = append(t.mergedView.columns, e), append(t.mergedView.reads, s.reads)
		name := defaultItemName(&items[i])
		if items[i].HasAlias {
			name = items[i].Alias
		}
		if i < len(t.Source.View.Columns) {
			name = t.Source.View.Columns[i]
		}
		s.items = append(s.items, Item{e, name})
		s.planner.viewsHaveJSON = s.planner.viewsHaveJSON || e.Type().Column == disk.TypeJSON
		definition.Columns = append(definition.Columns, ColumnForType(name, declaredType(e)))
	}
	t.Table = definition
	t.Used = make([]bool, len(definition.Columns))
	return nil
}

// A viewCondition is a condition that a merged view selects. Like a stored one, it is 1 or 0 in JSON, not true or false.
type viewCondition struct {
	of  eval.Expression
	typ values.Type
}

func newViewCondition(e eval.Expression) *viewCondition {
	c := &viewCondition{e, *e.Type()}
	c.typ.Boolean = false
	return c
}

func (c *viewCondition) Operands() []eval.Expression         { return []eval.Expression{c.of} }
func (c *viewCondition) Type() *values.Type                  { return &c.typ }
func (c *viewCondition) Print(b *strings.Builder)            { eval.Print(b, c.of) }
func (c *viewCondition) Eval(ctx *eval.Context) values.Value { return c.of.Eval(ctx) }

var _ eval.Wrapper = (*viewCondition)(nil)

// inheritViewOrder appends the ORDER BY of merged views to that of the SELECT, where the order of rows is
// observable.
func (s *scope) inheritViewOrder(limited bool) {
	sel := s.sel
	if sel.Rollup || sel.SortsForWindows() || len(sel.Aggregates) > 0 && len(sel.Group) == 0 || s.outer != nil && !limited {
		return
	}
	for _, o := range s.viewOrder {
		if o.Item = -1; !eval.IsConstant(o.Expr) {
			sel.Order = append(sel.Order, o)
		}
	}
}

// BaseColumn returns the base table column for a column of a view. ok is false if the column is computed, or belongs
// to a materialized view or derived table.
func (t *Table) BaseColumn(column int) (table *Table, at int, ok bool) {
	if t.mergedView == nil {
		return t, column, t.Derived == nil
	}
	c, ok := functions.WithoutCollate(t.mergedView.columns[column]).(*eval.Column)
	if !ok || t.planner.byNumber[c.Row].Derived != nil {
		return nil, 0, false
	}
	return t.planner.byNumber[c.Row], c.Column, true
}

// readOnlyError returns the error of an UPDATE that assigns a column for which BaseColumn fails.
func (t *Table) readOnlyError(column int, name string) error {
	if t.mergedView != nil {
		if _, plain := functions.WithoutCollate(t.mergedView.columns[column]).(*eval.Column); !plain {
			return errno.New(errno.NonupdateableColumn, name)
		}
	}
	return errno.New(errno.NonUpdatableTable, t.Alias, "UPDATE") // the column belongs to a materialized view or derived table
}

// qualifyColumn writes the full name of a column into an AST node, for the stored definition of a view.
func (t *Table) qualifyColumn(c *ast.Column, column int) {
	c.Table, c.Name, c.Schema = t.Alias, t.Table.Columns[column].Name, ""
	if t.Source != nil && t.Alias == t.Source.Name {
		c.Schema = t.Source.Schema
	}
}

// ReadsJSON reports whether a table or view of the planned statement has a JSON column.
func (p *Planner) ReadsJSON() bool {
	return p.viewsHaveJSON || slices.ContainsFunc(p.byNumber, func(t *Table) bool {
		return t != nil && t.Table != nil && slices.ContainsFunc(t.Table.Columns, func(c disk.Column) bool { return c.Type == disk.TypeJSON })
	})
}
