package planner

import (
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/planner/keyrange"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/internal/memlimit"
)

// A Planner plans one statement.
type Planner struct {
	Catalog      Catalog
	Session      *eval.Session
	Schema       string           // the current database
	Parameters   []values.Value   // of a prepared statement
	Lock         disk.LockMode    // row lock for SELECTs without a locking clause
	Serializable bool             // the storage engine may add shared locks to other reads
	LastInsertID uint64           // the value that "column IS NULL" finds under sql_auto_is_null
	AutoIsNull   *bool            // points to true until LastInsertID has been used once; nil disables the feature
	Privileges   PrivilegeChecker // of the current user; nil allows everything
	Explain      bool             // compute AccessPath.PossibleKeys for EXPLAIN
	Analyze      bool             // the plan runs under EXPLAIN ANALYZE, which shows all estimates
	Prepares     bool             // the plan only validates a statement that is being prepared
	QualifyNames bool             // rewrite names in the AST to their full form, for a view definition
	// KeepsFractions makes time functions keep fractional seconds, as in MySQL 5.7. The planner sets it when it meets a
	// table with a fractional-seconds column, which MySQL 5.5 cannot have.
	KeepsFractions bool
	MaxJoinSize    float64 // max_join_size; 0 means no limit
	// LocksExclusively selects tables whose rows are read as by FOR UPDATE. It may be nil.
	LocksExclusively func(t *Table) bool
	// NewSubquery wraps a plan so that expressions can execute it. The executor provides it.
	NewSubquery func(q *Query) eval.Subquery
	// Materialize executes a derived table. If it is nil, the table is executed when its rows are first needed.
	Materialize func(q *Query, t *disk.Table) (disk.OpenTable, error)
	// DefineTable builds a table from column definitions, for JSON_TABLE.
	DefineTable func(s *eval.Session, name string, columns []ast.ColumnDefinition) (*disk.Table, error)
	// Variable looks up a variable of a stored program. It is nil outside stored programs.
	Variable       func(name string) eval.Expression
	VariableValues []values.Value // the current values of those variables
	Function       func(c *ast.Call, args []eval.Expression) (eval.Expression, error)
	SystemVariable func(v *ast.SystemVariable) (eval.Expression, error)

	tables, groups, subqueries int
	ranges                     keyrange.Builder // for estimates
	likeRanges                 memlimit.Meter
	omitsLikeRanges            bool // because memory is short
	estimation                 *eval.Context
	depth                      int            // nesting depth of the queries being planned
	site                       definitionSite // the query being planned
	commonTables               map[commonTableKey]*definitionSite
	recursive                  *Query // the recursion whose steps are being planned
	nestedSearches             int
	onlyQueries                bool // the statement is a query, not a change that contains one
	hasManyTables              bool // see mergeTablesMax
	usesViews                  bool
	viewsHaveJSON              bool // a column of a merged view is JSON
	lookups, expanded          int  // see limits.go
	byNumber                   []*Table
	view                       *viewReference  // the outermost view that is being resolved, or nil
	subqueryTables             []subqueryTable // tables that subqueries read
	materialized               map[*ast.DerivedTable]*Table
	mergeable                  map[*ast.DerivedTable]bool        // see allowMerges
	derivedColumns             map[eval.Expression]derivedColumn // the columns of merged derived tables
	viewDepth                  int                               // nesting depth of the view being planned
	outermostView              *Source                           // the view at depth 1
	viewDefiner                string                            // CURRENT_USER() inside that view; "" means the session's user
	targetViews                []*Source                         // from the view that a write names down to the one that is being merged
	checks                     []ViewCheck
	itemReferences             []itemReference
	denied                     error
	assigned                   assignments
	inSubquery                 *ast.Query  // the subquery of the IN predicate being planned
	comparedSubquery           *ast.Query  // the subquery of the IN, ANY or ALL predicate being planned
	operand                    *ast.Query  // the nested operand of the set operation being planned
	existsSubquery             *ast.Query  // the subquery of the EXISTS being planned
	ignoresStar                *ast.Select // the subquery of the EXISTS being planned, if the values of its * are unused
	forUpdate                  []*Source   // the tables of SELECTs with FOR UPDATE
	openedForUpdate            []*Source   // forUpdate, the views among them, and the tables of those views
	viewForUpdate              *ast.Query  // the query of the view being resolved, if FOR UPDATE applies to the view
}

// Sizes returns how many table rows, aggregate results and subquery results an eval.Context needs room for.
func (p *Planner) Sizes() (rows, groups, results int) { return p.tables, p.groups, p.subqueries }

// TablesForUpdate returns the tables that the planned statement reads with FOR UPDATE.
func (p *Planner) TablesForUpdate() []*Source { return p.forUpdate }

// UsesViews reports whether the planned statement reads a view.
func (p *Planner) UsesViews() bool { return p.usesViews }

// PlanQuery plans a top-level query.
func (p *Planner) PlanQuery(q *ast.Query) (*Query, error) {
	if p.assigned.statement == nil {
		p.assigned.statement = q
	}
	p.onlyQueries = p.assigned.statement == q
	if p.Materialize != nil && p.materialized == nil {
		p.allowMerges(q)
		if err := p.materializeAll(q); err != nil {
			return nil, p.DeniedOr(err)
		}
	}
	plan, err := p.planQuery(q, nil)
	return plan, p.DeniedOr(err)
}

// procedureError rejects SELECT … PROCEDURE. MySQL 5.5 has only ANALYSE.
func procedureError(c *ast.Call) error {
	if c.Name == "analyse" {
		return errno.New(errno.NotSupportedYet, "PROCEDURE ANALYSE")
	}
	return errno.New(errno.UnknownProcedure, c.Text)
}

func (p *Planner) planQuery(q *ast.Query, outer *scope) (*Query, error) {
	plan, err := p.resolveQuery(q, outer)
	if err != nil {
		return nil, err
	}
	return plan, p.optimizeQuery(plan)
}

// optimizeQuery builds the operators of a resolved query, unless it has them.
func (p *Planner) optimizeQuery(q *Query) error {
	if q.isOptimized() {
		return nil
	}
	for _, s := range q.Selects {
		if err := p.optimizeSelect(s, q); err != nil {
			return err
		}
		s.planOutput()
	}
	return nil
}

func (q *Query) isOptimized() bool { return q.Selects[0].Root != nil }

// resolveQuery resolves the names of a query, and derives its columns.
func (p *Planner) resolveQuery(q *ast.Query, outer *scope) (plan *Query, err error) {
	plan = &Query{All: q.All, Operator: q.Operator}
	defer p.leaveQuery(p.enterQuery(q, plan, outer))
	p.depth++
	defer func() { p.depth-- }()
	var last *scope
	isOperand := p.operand == q
	defer func(before *ast.Query) { p.operand = before }(p.operand)
	for _, s := range q.Selects {
		p.operand = s.Operand()
		if s.Procedure != nil {
			return nil, procedureError(s.Procedure)
		}
		sel, sc, err := p.planSelect(s, outer)
		if err != nil {
			return nil, err
		}
		if len(plan.Selects) > 0 && len(sel.Items) != len(plan.Selects[0].Items) {
			return nil, errno.New(errno.WrongNumberOfColumnsInSelect)
		}
		if err = p.assignLocks(s, sel.Tables); err != nil {
			return nil, err
		}
		plan.Selects = append(plan.Selects, sel)
		plan.addOuterReferences(sc)
		last = sc
	}
	plan.Columns = resultColumns(plan.Selects[0])
	if len(plan.Selects) > 1 || len(q.Order) > 0 && plan.Selects[0].Limit != nil || q.Selects[0].Operand() != nil { // the second case is (SELECT … LIMIT n) ORDER BY …
		for _, s := range plan.Selects {
			if s.Limit == nil { // without LIMIT, only the outer ORDER BY matters
				s.Order = nil
			}
		}
		if err = p.planUnion(plan, q, outer); err == nil && !isOperand && !q.IsValues() { // an enclosing operation may have a COLLATE
			err = p.checkCollationsDecided(plan)
		}
		return plan, err
	}
	if len(q.Order) > 0 || q.Limit != nil { // (SELECT …) ORDER BY …: the outer clauses apply to the SELECT
		sel := plan.Selects[0]
		if len(q.Order) > 0 {
			if sel.Order, err = last.resolveSortKeys(q.Order, clauseOrder); err != nil {
				return nil, err
			}
			if err = last.planWindows(q.Selects[0].Windows); err != nil {
				return nil, err
			}
		}
		if q.Limit != nil {
			if sel.Limit, err = last.compileLimit(q.Limit); err != nil {
				return nil, err
			}
		}
	}
	return plan, nil
}

// addOuterReferences records what a part of the query reads from enclosing queries.
func (q *Query) addOuterReferences(s *scope) {
	q.OuterTables = q.OuterTables.Union(s.reads.Without(s.ownTables()))
	q.readsVolatileItem = q.readsVolatileItem || s.readsVolatileItem
	q.Volatile, q.HasOuterAggregates = q.Volatile || s.readsVolatileItem, q.HasOuterAggregates || s.hasOuterAggregates
}

// optimizeSelect optimizes a SELECT of a query, and checks the result against max_join_size.
func (p *Planner) optimizeSelect(s *Select, q *Query) error {
	if err := p.completeDerived(s); err != nil {
		return err
	}
	if s.Grouped && len(s.Order) > 0 && len(s.Having) == 0 && s.groupsAreSingleRows() && s.anyExpression(volatileOrAssigns) {
		s.Grouped, s.Group = false, nil // as in MySQL, @n := @n + 1 then numbers the sorted rows
	}
	if s.Distinct && !s.Grouped && s.coversUniqueKey(s.itemColumns()) {
		s.Distinct = false
	}
	if s.Windows != nil {
		if err := s.sortBeforeWindows(p.Session); err != nil {
			return err
		}
		defer s.hideOutputClauses()()
	}
	if p.optimize(s, !q.OuterTables.Empty()); p.Explain {
		return nil
	}
	return s.checkMaxJoinSize(p.MaxJoinSize)
}

// planOutput decides when an optimized SELECT evaluates its select list, and builds its operators.
func (s *Select) planOutput() {
	if s.AlwaysSingleRow() && !s.Rollup {
		s.Order, s.Distinct = nil, false
	}
	s.SortsDrivingTable = s.canSortDrivingTable()
	s.finalize()
	s.scheduleVolatile()
	if s.UsesTempTable {
		(&Query{Selects: []*Select{s}, Columns: resultColumns(s)}).planTempColumns()
	}
	s.buildOperators()
}

// ownTables returns the tables of the scope's SELECT.
func (s *scope) ownTables() (own TableSet) {
	for _, t := range s.baseTables {
		own.Add(t.Number)
	}
	return own
}

// newTable assigns a table its number.
func (p *Planner) newTable(t *Table) (*Table, error) {
	if p.tables == tablesMax {
		return nil, errno.New(errno.TooManyTables, tablesMax)
	}
	t.Number, t.planner = p.tables, p
	p.byNumber = append(p.byNumber, t)
	p.tables++
	t.Used = make([]bool, len(t.Table.Columns))
	t.initPrivileges(p)
	for i := range t.Table.Columns {
		p.KeepsFractions = p.KeepsFractions || t.Table.Columns[i].Type.IsFractional()
	}
	return t, nil
}

func (t *Table) form() disk.Form {
	if t.Source != nil && t.Source.Rows != nil {
		return t.Source.Rows.Form()
	}
	return disk.FormIndex
}

// planSelect resolves the names of one SELECT.
func (p *Planner) planSelect(q *ast.Select, outer *scope) (*Select, *scope, error) {
	sel := &Select{Number: q.Number, Distinct: q.Distinct, CalcFoundRows: q.CalcFoundRows, nest: &joinNest{}, straight: q.StraightJoin}
	sel.Rollup, sel.nested = q.Rollup, p.depth > 1
	if p.ignoresStar == q {
		sel.rowGoal = 1
	}
	s := &scope{planner: p, outer: outer, sel: sel, privilege: Read, rollup: q.Rollup, rollupColumns: rollupColumnsOf(q)}
	if err := checkListLengths(q, len(q.Items)); err != nil {
		return nil, nil, err
	}
	all := sel.nest
	s.inViewForUpdate = p.viewForUpdate != nil && slices.Contains(p.viewForUpdate.Selects, q)
	s.mergesColumns = !q.ForUpdate && !q.ShareMode && !q.Rollup
	if q.From != nil {
		side, err := s.resolveFrom(q.From, all)
		if err != nil {
			return nil, nil, err
		}
		if side.coalesced {
			s.visible, sel.coalescedColumns = side.visible, side.visible
		}
	}
	if p.QualifyNames && p.viewDepth == 0 && q.Operand() == nil {
		q.Items = s.expandStarsInAST(q.Items)
	}
	compile := expressions.Compile
	if p.inSubquery != nil && len(p.inSubquery.Selects) == 1 && p.inSubquery.Selects[0] == q {
		compile = expressions.CompileCached
	}
	items := q.Items
	if p.ignoresStar == q && len(items) == 1 && s.isValidStar(items[0].Expr) {
		items = []ast.SelectItem{{Expr: &ast.Literal{Kind: ast.LiteralNull}, Text: "NULL"}}
	}
	s.mergesRows = q.Distinct || len(q.Group) > 0
	s.nullWithoutRows = p.Session.Personality.HasRevisedAggregates() && isSingleGroup(q)
	if err := s.resolveRollupKeys(q); err != nil {
		return nil, nil, err
	}
	if err := s.compileSelectList(items, compile); err != nil {
		return nil, nil, err
	}
	if err := checkListLengths(q, len(sel.Items)); err != nil { // after the expansion of stars
		return nil, nil, err
	}
	sel.hasWhere = q.Where != nil
	if err := s.compileCondition(q.Where, clauseWhere, all); err != nil {
		return nil, nil, err
	}
	if err := s.compileOnClauses(); err != nil {
		return nil, nil, err
	}
	if err := s.resolveTrailingClauses(q); err != nil {
		return nil, nil, err
	}
	sel.Tables, sel.namedTables = s.baseTables, s.tables
	if err := s.finishGrouping(q); err != nil {
		return nil, nil, err
	}
	if sel.GroupsInArrivalOrder = len(q.Order) > 0 && !q.Rollup; len(q.Order) == 1 && isNullLiteral(q.Order[0].Expr) {
		sel.Order = nil
	}
	s.inheritViewOrder(q.Limit != nil)
	if len(q.Order) == 0 && (outer == nil || q.Limit != nil) {
		sel.orderByRelevance(p, all.conditions)
	}
	if err := s.checkFullGroupBy(sel); err != nil {
		return nil, nil, err
	}
	for _, condition := range sel.Having {
		p.runLocksOnce(condition)
	}
	if p.Session.Personality.RoundsGroupedQuotients() {
		sel.roundStoredValues()
	} else if len(sel.Aggregates) > 0 && len(sel.Group) == 0 && len(sel.Tables) > 0 {
		sel.keepDoubleAverages()
	}
	if len(s.baseTables) > joinTablesMax {
		return nil, nil, errno.New(errno.TooManyTables, joinTablesMax)
	}
	return sel, s, nil
}

const joinTablesMax = 61 // tables in one join

func isNullLiteral(e ast.Expr) bool {
	l, ok := e.(*ast.Literal)
	return ok && l.Kind == ast.LiteralNull
}

// resolveTrailingClauses compiles ORDER BY, GROUP BY, HAVING, the windows and LIMIT, in the order of MySQL 5.5.
func (s *scope) resolveTrailingClauses(q *ast.Select) (err error) {
	if s.sel.Order, err = s.resolveSortKeys(q.Order, clauseOrder); err != nil {
		return err
	}
	if s.rollupKeys == nil {
		if s.sel.Group, err = s.resolveSortKeys(q.Group, clauseGroup); err != nil {
			return err
		}
	}
	if q.Having != nil {
		if err := s.compileHaving(q.Having); err != nil {
			return err
		}
	}
	if err := s.planWindows(q.Windows); err != nil {
		return err
	}
	if !s.sel.Rollup { // constants do not affect the order
		s.sel.Order = slices.DeleteFunc(s.sel.Order, func(o SortKey) bool { return eval.IsConstant(o.Expr) })
	}
	if q.Limit != nil {
		s.sel.Limit, err = s.compileLimit(q.Limit)
	}
	return err
}

// compileSelectList compiles the items of the select list.
func (s *scope) compileSelectList(items []ast.SelectItem, compile func(ast.Expr, eval.Scope) (eval.Expression, error)) error {
	s.clause, s.list = clauseFields, items
	for _, item := range items {
		if len(s.sel.Items) > columnsMax {
			return errno.New(errno.TooManyFields)
		}
		if star, ok := item.Expr.(*ast.Star); ok {
			if err := s.expandStar(star); err != nil {
				return err
			}
			continue
		}
		if _, plain := item.Expr.(*ast.Column); plain && s.outer == nil && s.planner.QualifyNames && s.planner.viewDepth == 0 {
			s.privilege = Any
		}
		e, err := compile(item.Expr, s)
		s.privilege = Read
		if err != nil {
			return err
		}
		if eval.ColumnCount(e) != 1 {
			return errno.New(errno.OperandColumns, 1)
		}
		name := item.Alias
		if !item.HasAlias {
			name = s.itemName(&item, e)
		}
		if c, ok := e.(eval.Nameable); ok {
			c.SetName(name)
		}
		s.sel.Items = append(s.sel.Items, Item{e, name})
	}
	s.items = s.sel.Items
	return nil
}

// defaultItemName names an item without an alias: by its column name, its string value, or the expression as
// written.
func defaultItemName(item *ast.SelectItem) string {
	switch x := item.Expr.(type) {
	case *ast.Column:
		return x.Name
	case *ast.Literal:
		if x.Kind == ast.LiteralString && x.Charset == "" && x.Temporal == 0 {
			if slices.ContainsFunc(x.Text, func(c byte) bool { return c >= utf8.RuneSelf }) {
				return item.Text // the parser has converted it from the client's character set
			}
			return strings.TrimLeftFunc(string(x.Text), func(c rune) bool { return c <= ' ' || c == 0x7f })
		}
	}
	return item.Text[:min(len(item.Text), nameMax)]
}

const nameMax = 256 // bytes of a name that is taken from an expression's source

// isValidStar reports whether e is a * that matches a table.
func (s *scope) isValidStar(e ast.Expr) bool {
	star, ok := e.(*ast.Star)
	return ok && slices.ContainsFunc(s.tables, func(t *Table) bool { return star.Table == "" || t.matchesName(star.Schema, star.Table) })
}

// expandStar adds all columns, or those of one table, to the select list.
func (s *scope) expandStar(star *ast.Star) error {
	if len(s.tables) == 0 {
		return errno.New(errno.NoTablesUsed)
	}
	use := s.privilege
	s.privilege |= Star
	defer func() { s.privilege = use }()
	if star.Table == "" && s.visible != nil {
		for _, v := range s.visible {
			if v.joined || !v.table.Table.Columns[v.column].Hidden {
				s.sel.Items = append(s.sel.Items, Item{s.rolledUp(s.columnRef(v.table, v.column)), v.name})
			}
		}
		return nil
	}
	found := false
	for _, t := range s.tables {
		if star.Table != "" && !t.matchesName(star.Schema, star.Table) {
			continue
		}
		found = true
		for i := range t.Table.Columns {
			if !t.Table.Columns[i].Hidden {
				s.sel.Items = append(s.sel.Items, Item{s.rolledUp(s.columnRef(t, i)), t.Table.Columns[i].Name})
			}
		}
	}
	if !found {
		return errno.New(errno.BadTableError, star.Table)
	}
	return nil
}

// expandStarsInAST returns the items with each * replaced by its columns.
func (s *scope) expandStarsInAST(items []ast.SelectItem) (all []ast.SelectItem) {
	for _, item := range items {
		star, ok := item.Expr.(*ast.Star)
		if !ok || !s.isValidStar(star) {
			all = append(all, item) // expandStar rejects a * that matches no table
			continue
		}
		add := func(t *Table, column int, joined bool) {
			if t.Table.Columns[column].Hidden && !joined {
				return
			}
			s.planner.deny(t.CheckColumnPrivilege(column, Any|Star))
			c := &ast.Column{}
			t.qualifyColumn(c, column)
			all = append(all, ast.SelectItem{Expr: c, Alias: c.Name, HasAlias: true, Text: c.Name})
		}
		if star.Table == "" && s.visible != nil {
			for _, v := range s.visible {
				add(v.table, v.column, v.joined)
			}
			continue
		}
		for _, t := range s.tables {
			for i := range t.Table.Columns {
				if star.Table == "" || t.matchesName(star.Schema, star.Table) {
					add(t, i, false)
				}
			}
		}
	}
	return all
}

// resolveSortKeys compiles the keys of GROUP BY or ORDER BY. A position or a name may refer to a select item.
func (s *scope) resolveSortKeys(keys []ast.OrderItem, c clause) (orders []SortKey, err error) {
	if len(keys) > keysMax {
		return nil, errno.TooComplex("ORDER BY and GROUP BY may have %d expressions", keysMax)
	}
	s.clause = c
	for _, k := range keys {
		o := SortKey{Item: -1, Descending: k.Descending}
		switch x := k.Expr.(type) {
		case *ast.Literal:
			if x.Kind == ast.LiteralInteger {
				n, err := strconv.Atoi(string(x.Text))
				if err != nil || n < 1 || n > len(s.items) {
					return nil, errno.New(errno.BadFieldError, string(x.Text), string(c))
				}
				o.Item = n - 1
			}
		case *ast.Parameter: // in MySQL 5.5, an integer parameter is a column position, as a literal would be
			if _, v := s.Parameter(x.Index); v != nil && (v.Kind == values.Int || v.Kind == values.Uint) && (!s.Session().Personality.DerivesParameterTypes() || s.Session().LiteralsAreParameters) {
				if v.Int() < 1 || v.Int() > int64(len(s.items)) {
					return nil, errno.New(errno.BadFieldError, "?", string(c))
				}
				s.Session().PlanTimeValues++
				o.Item = int(v.Int()) - 1
			}
		case *ast.Column:
			if o.Item, err = s.findSortItem(x, c); err != nil {
				return nil, err
			}
		}
		if o.Item >= 0 {
			if o.Expr = s.items[o.Item].Expr; c == clauseGroup && (hasAggregate(o.Expr) || s.hasWindowFunction(o.Expr)) {
				return nil, errno.New(errno.WrongGroupField, s.items[o.Item].Name)
			}
		} else if o.Expr, err = expressions.Compile(k.Expr, s); err != nil {
			return nil, err
		} else if eval.ColumnCount(o.Expr) != 1 {
			return nil, errno.New(errno.OperandColumns, 1)
		} else if eval.IsVolatile(o.Expr) { // the key and a select item with the same text share one value
			if o.Item = slices.IndexFunc(s.items, func(i Item) bool { return eval.MatchesGroupKey(i.Expr, o.Expr) }); o.Item >= 0 {
				o.Expr = s.items[o.Item].Expr
			}
		}
		s.keepItemIdentity(&keys[len(orders)], o)
		orders = append(orders, o)
	}
	return orders, nil
}

// findSortItem returns the select item that a name in ORDER BY or GROUP BY refers to, or -1. GROUP BY prefers a
// table column, unless several tables have the name. A stored program's variable hides both the item and the column.
func (s *scope) findSortItem(c *ast.Column, in clause) (int, error) {
	if c.Table != "" || s.planner.Variable != nil && s.planner.Variable(c.Name) != nil {
		return -1, nil
	}
	item := s.findAlias(c.Name)
	switch {
	case item < 0:
		return -1, nil
	case s.isAmbiguousItem(item):
		return -1, errno.New(errno.NonUniqError, c.Name, string(in))
	}
	if t, at, _ := s.findColumn(c); t != nil && in == clauseGroup {
		if !t.isColumn(s.items[item].Expr, at) {
			s.Session().Warn("Warning", errno.New(errno.NonUniqError, c.Name, string(in)))
		}
		return -1, nil
	}
	s.noteItemReference(c, item)
	return item, nil
}

func (s *scope) compileLimit(l *ast.Limit) (*Limit, error) {
	limit := &Limit{}
	var err error
	if l.Offset != nil {
		if limit.Offset, err = s.compileRowCount(l.Offset); err != nil {
			return nil, err
		}
	}
	if l.Count != nil {
		limit.Count, err = s.compileRowCount(l.Count)
	}
	return limit, err
}

// compileRowCount compiles an operand of LIMIT. The reply to a prepare command announces it as an integer.
func (s *scope) compileRowCount(tree ast.Expr) (eval.Expression, error) {
	e, err := expressions.Compile(tree, s)
	if err == nil && s.Session().ParameterTypes != nil {
		eval.ExpectAnything(s.Session(), e)
		eval.DeriveParameter(s.Session(), &e, disk.TypeLongLong)
	}
	return e, err
}

// splitConjuncts splits a condition at its top-level ANDs.
func splitConjuncts(parts []ast.Expr, e ast.Expr) []ast.Expr {
	if e != nil {
		e = ast.PushDownNot(e, true)
	}
	if b, ok := e.(*ast.Binary); ok && b.Op == ast.OpAnd {
		return splitConjuncts(splitConjuncts(parts, b.X), b.Y)
	}
	if e == nil {
		return parts
	}
	return append(parts, e)
}

// sameName compares names of databases and tables.
func sameName(a, b string) bool { return strings.EqualFold(a, b) }

// EmptyScope returns a scope without tables, for a standalone expression.
func (p *Planner) EmptyScope() eval.Scope {
	return &scope{planner: p, clause: clauseFields, privilege: Read}
}
