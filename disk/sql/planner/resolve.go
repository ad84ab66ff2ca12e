package planner

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A clause identifies the part of a statement that contains an expression. Its value is the name used in error
// messages.
type clause string

const (
	clauseFields clause = "field list"
	clauseWhere  clause = "where clause"
	clauseFrom   clause = "from clause"
	clauseOn     clause = "on clause"
	clauseGroup  clause = "group statement"
	clauseHaving clause = "having clause"
	clauseOrder  clause = "order clause"

	clausePartition   clause = "window partition by"
	clauseWindowOrder clause = "window order by"
)

// A scope performs name resolution for one SELECT.
type scope struct {
	planner              *Planner
	outer                *scope
	clause               clause
	tables               []*Table        // the tables that can be named here
	baseTables           []*Table        // the tables that are read, with merged views expanded
	visible              []visibleColumn // set if USING or NATURAL merges columns; nil means all columns of `tables`
	pendingOn            []func() error  // run by compileOnClauses
	items                []Item
	viewOrder            []SortKey // ORDER BY of the views that were merged into this SELECT
	sel                  *Select
	valuesTable          *Table           // read by VALUES(column)
	reads                TableSet         // tables referred to since the set was last cleared
	privilege            Privilege        // required of the columns that are referred to
	writes               bool             // the statement modifies the tables
	inAggregate          bool             // an aggregate's arguments are being compiled
	list                 []ast.SelectItem // the select list as written
	readsVolatileItem    bool             // it refers to a volatile item of an outer query
	hiddenFromSubqueries bool             // subqueries do not see its tables
	rollup               bool             // the SELECT has WITH ROLLUP, or is a view merged into such a SELECT
	mergesColumns        bool             // the SELECT can merge a derived table that computes no column
	nullWithoutRows      bool             // the SELECT returns a row even for empty input; see isSingleGroup
	mergesRows           bool             // the SELECT has DISTINCT or GROUP BY
	rollupColumns        []string         // see rollupColumnsOf
	rollupKeys           []*rollupKey     // see resolveRollupKeys
	windows              *windowState     // nil without windows
	mergedIntoSubquery   bool             // it belongs to a view that is merged into a subquery
	aggregatesOuterAlias bool             // the aggregate being compiled names an outer select item, and so stays in this SELECT
	hasOuterAggregates   bool             // it contains an aggregate of an outer query
	inViewForUpdate      bool             // FOR UPDATE applies to the view that has this FROM clause
}

// A visibleColumn is a column that an unqualified name can refer to and that * includes.
type visibleColumn struct {
	table  *Table
	column int
	name   string
	joined bool // USING names it, so * shows it even if it is invisible
}

func (s *scope) Session() *eval.Session { return s.planner.Session }

// Default returns the value of DEFAULT(column). As in MySQL, the default of a NOT NULL column is NULL where an outer
// join finds no row. This applies only in SET and in a select list without DISTINCT or GROUP BY.
func (s *scope) Default(c *eval.Column) (eval.Expression, error) {
	from := s.planner.byNumber[c.Row]
	t, column, plain := from.originColumn(c.Column)
	if t == nil || t.Columns[column].Flags&disk.FlagNoDefault != 0 {
		return nil, errno.New(errno.NoDefaultForField, c.Definition.Name)
	}
	origin := &t.Columns[column]
	if origin.Generation == disk.GeneratedDefault {
		return nil, errno.New(errno.DefaultOfExpression)
	}
	typ := values.TypeOf(origin)
	typ.Nullable = typ.Nullable || !plain
	v := typ.Zero()
	if t.Defaults != nil && plain {
		value, _ := origin.Default(t, nil)
		v = values.FromColumn(origin, disk.FormRow, value, s.Session().Zone)
	}
	if from.OuterJoined && !from.Table.Columns[c.Column].Nullable() && s.clause == clauseFields && !s.mergesRows {
		return nullExtend(eval.NewLiteral(v, typ), c.Row), nil
	}
	return eval.NewLiteral(v, typ), nil
}

// Column resolves a name to a stored program variable, a column or an alias, searching from this scope outwards.
func (s *scope) Column(c *ast.Column) (eval.Expression, error) {
	if c.Table == "" && s.planner.Variable != nil {
		if e := s.planner.Variable(c.Name); e != nil {
			return e, nil
		}
	}
	inAggregate := false
	for at := s; at != nil; at = at.outer {
		inAggregate = inAggregate || at.inAggregate
		if at.hiddenFromSubqueries && at != s {
			continue
		}
		if err := at.countLookup(); err != nil {
			return nil, err
		}
		e, err := at.resolveLocal(c, s, inAggregate)
		if err != nil {
			return nil, err
		}
		if e != nil {
			if !inAggregate {
				e = at.rolledUp(e)
			}
			s.noteOuterReference(at, e)
			return e, nil
		}
		if at.clause == clauseOn && at == s && !s.planner.site.standard && !s.inStoredView() { // in MySQL 5.5 an ON clause cannot refer to enclosing queries
			break
		}
	}
	if c.Table != "" && len(s.tables) == 0 && !(s.planner.site.standard && s.outer != nil) {
		return nil, errno.New(errno.UnknownTable, c.Table, string(s.clause))
	}
	return nil, errno.New(errno.BadFieldError, qualifiedName(c), string(s.clause))
}

// noteOuterReference marks the subqueries from s up to the scope `owner` as correlated, since they read a value of that
// scope.
func (s *scope) noteOuterReference(owner *scope, e eval.Expression) {
	if s == owner {
		return
	}
	reads, _ := tablesRead(e)
	_, saved := e.(*savedValue)
	for at := s; at != owner; at = at.outer {
		at.reads = at.reads.Union(reads)
		at.readsVolatileItem = at.readsVolatileItem || saved
		at.hasOuterAggregates = at.hasOuterAggregates || hasAggregate(e) || owner.rollupKeys != nil && contains[*rollupKey](e)
	}
}

func qualifiedName(c *ast.Column) string {
	name := c.Name
	if c.Table != "" {
		name = c.Table + "." + name
	}
	if c.Schema != "" {
		name = c.Schema + "." + name
	}
	return name
}

// resolveLocal resolves a name in this SELECT only. The parameter `from` is the scope in which the name is written:
// this scope, or that of a subquery. A table's column takes precedence over an alias, except directly in HAVING.
func (s *scope) resolveLocal(c *ast.Column, from *scope, inAggregate bool) (eval.Expression, error) {
	groupRow := s.clause == clauseHaving && !inAggregate
	if groupRow && from == s {
		return s.resolveInHaving(c)
	}
	t, column, err := s.findColumn(c)
	switch {
	case t != nil && groupRow && !s.inStoredView() && len(s.sel.Group)+len(s.sel.Aggregates) > 0 && !s.isGroupKey(t, column) && !s.isSelected(t, column):
		return nil, errno.New(errno.BadFieldError, qualifiedName(&ast.Column{Schema: t.schema(), Table: t.Alias, Name: c.Name}), string(from.clause))
	case t != nil || err != nil:
		return s.resolvedColumn(c, t, column, err)
	case c.Table != "":
	case s.clause == clauseHaving || s.clause == clauseOrder || s.clause == clauseGroup || s.inWindowKeys():
		return s.resolveItemName(c, from, inAggregate)
	case from != s && s.clause == clauseFields && s.list != nil:
		from.aggregatesOuterAlias = from.inAggregate
		return s.resolveOuterAlias(c)
	}
	return nil, nil
}

// resolvedColumn returns the expression for the column that c resolved to, or nil if t is nil.
func (s *scope) resolvedColumn(c *ast.Column, t *Table, column int, err error) (eval.Expression, error) {
	if t == nil || err != nil {
		return nil, err
	}
	if s.planner.QualifyNames && s.planner.viewDepth == 0 {
		t.qualifyColumn(c, column)
	}
	if t.mergedView != nil {
		err = s.planner.countExpansion(t.mergedView.columns[column])
	}
	return s.columnRef(t, column), err
}

// Counting records whether an aggregate's arguments are being compiled; they may name any column. Counting returns the
// previous state.
func (s *scope) Counting(on bool) (before bool) {
	before, s.inAggregate = s.inAggregate, on
	return before
}

// columnRef returns the expression for a column, checks its privilege and marks it as used.
func (s *scope) columnRef(t *Table, column int) eval.Expression {
	t.Used[column] = true
	s.planner.deny(t.CheckColumnPrivilege(column, s.privilege))
	mayLackRow := s.nullWithoutRows && !s.inAggregate && (s.clause == clauseFields || s.clause == clauseHaving)
	if t.mergedView != nil {
		s.planner.deny(t.mergedView.denied[column])
		s.reads = s.reads.Union(t.mergedView.reads[column])
		if mayLackRow {
			return t.asNullable(t.mergedView.columns[column], column)
		}
		return t.mergedView.columns[column]
	}
	c := eval.NewColumn(t.Number, column, &t.Table.Columns[column], t.form())
	c.Schema, c.Table = t.schema(), t.Alias
	c.IsRangeKey = (s.clause == clauseWhere || s.clause == clauseOn) && slices.ContainsFunc(t.Table.Indexes, func(x disk.Index) bool {
		return len(x.Parts) > 0 && x.Parts[0].Column == column || s.writes && len(s.baseTables) == 1 && slices.ContainsFunc(x.Parts, func(p disk.KeyPart) bool { return p.Column == column })
	})
	if t.OuterJoined || mayLackRow {
		c.Type().Nullable = true
	}
	if s.Session().Personality.IgnoresDisplayWidths() {
		c.Type().Widen()
	}
	if t.Derived != nil && t.Derived.Columns[column].Type.Column == disk.TypeNull { // a NULL column merges with any type
		*c.Type() = *t.Derived.Columns[column].Type
	}
	if t.Derived != nil && t.Derived.Union == nil && !c.Type().Column.IsBlob() {
		c.Type().InheritLength(t.Derived.Columns[column].Type)
	}
	if t.Derived != nil && !c.Type().IsTemporal() && t.Derived.aggregate(column) == nil { // computed strings keep their coercibility, but aggregates do not
		switch of := t.Derived.Columns[column].Type; {
		case of.Class() != values.ClassString || of.Coercibility == values.CoercibilityImplicit:
		case of.Coercibility < values.CoercibilityNumeric:
			c.Type().Coercibility = of.Coercibility
			c.Type().ASCII = c.Type().ASCII || of.ASCII && t.Derived.Standard // it then suits a column of any character set
		case of.Coercibility != values.CoercibilityNumeric || c.Type().Collation == collation.Binary:
		case t.Derived.Union == nil && c.Type().Collation == latin1: // a date that is stored as text
			c.Type().Coercibility = of.Coercibility
		case eval.CollationInfo(c.Type().Collation).CharMin == 1: // dates and numbers in the connection's collation, like CONCAT of them
			c.Type().Coercibility, c.Type().ASCII = values.CoercibilityCoercible, true
		}
	}
	if t.Source != nil {
		if of, ok := t.Source.Coercibility[column]; ok {
			c.Type().Coercibility = of
		}
	}
	if t.mergedColumns != nil {
		e := t.mergedColumn(c)
		reads, _ := tablesRead(e)
		if s.reads = s.reads.Union(reads); mayLackRow {
			return t.asNullable(t.withDeclaredType(e, column), column)
		}
		return t.withDeclaredType(e, column)
	}
	s.reads.Add(t.Number)
	return t.withDeclaredType(c, column)
}

// findColumn finds a column among the scope's tables.
func (s *scope) findColumn(c *ast.Column) (found *Table, at int, err error) {
	if c.Table != "" || s.visible == nil {
		return s.findColumnAmong(c, nil)
	}
	for _, v := range s.visible {
		if strings.EqualFold(v.name, c.Name) {
			if found != nil {
				return nil, 0, errno.New(errno.NonUniqError, qualifiedName(c), string(s.clause))
			}
			found, at = v.table, v.column
		}
	}
	return found, at, nil
}

// findColumnAmong finds a column among the scope's tables, considering only those that the callback accepts. A nil
// callback accepts all columns.
func (s *scope) findColumnAmong(c *ast.Column, accept func(t *Table, column int) bool) (found *Table, at int, err error) {
	for _, t := range s.tables {
		if c.Table != "" && !t.matchesName(c.Schema, c.Table) {
			continue
		}
		i := t.Table.Column(c.Name)
		if i < 0 && strings.EqualFold(c.Name, "_rowid") {
			i = rowIDColumn(t.Table)
		}
		if i < 0 && t.Source != nil && t.Source.View != nil { // in a dump from 1.0.0-rc1, a reference to an alias may include the alias's leading spaces
			i = t.Table.Column(strings.TrimLeft(c.Name, " "))
		}
		if i < 0 || t.Table.Columns[i].Functional || accept != nil && !accept(t, i) {
			continue
		}
		if found != nil {
			return nil, 0, errno.New(errno.NonUniqError, qualifiedName(c), string(s.clause))
		}
		found, at = t, i
	}
	return found, at, nil
}

// matchesName reports whether a possibly qualified name refers to the table.
func (t *Table) matchesName(schema, name string) bool {
	if t.Alias != name {
		return false
	}
	return schema == "" || t.Source == nil && t.Derived != nil && t.Derived.Standard || t.Source != nil && strings.EqualFold(t.Source.Schema, schema)
}

// The method Sought is like Subquery, for the subquery of an IN predicate. MySQL 5.5 turns the subquery's select list
// into conditions, whose constants are evaluated once.
func (s *scope) Sought(q *ast.Query) (eval.Subquery, error) {
	defer func(before *ast.Query) { s.planner.inSubquery = before }(s.planner.inSubquery)
	s.planner.inSubquery = q
	return s.ComparedSubquery(q)
}

// ComparedSubquery is like Subquery, for the subquery of ANY or ALL.
func (s *scope) ComparedSubquery(q *ast.Query) (eval.Subquery, error) {
	defer func(before *ast.Query) { s.planner.comparedSubquery = before }(s.planner.comparedSubquery)
	s.planner.comparedSubquery = q
	return s.Subquery(q)
}

// ExistsSubquery is like Subquery, for the subquery of EXISTS. A * in that subquery reads no column, and so needs no
// column privilege, unless another clause can refer to the select list.
func (s *scope) ExistsSubquery(q *ast.Query) (eval.Subquery, error) {
	defer func(before *ast.Select) { s.planner.ignoresStar = before }(s.planner.ignoresStar)
	defer func(before *ast.Query) { s.planner.existsSubquery = before }(s.planner.existsSubquery)
	s.planner.existsSubquery = q
	if sel := q.Selects[0]; len(q.Selects) == 1 && !sel.Distinct && sel.Having == nil && len(sel.Group)+len(sel.Order)+len(q.Order) == 0 {
		s.planner.ignoresStar = sel
	}
	return s.Subquery(q)
}

// Subquery plans a query within an expression.
func (s *scope) Subquery(q *ast.Query) (eval.Subquery, error) {
	plan, err := s.planner.planQuery(q, s)
	if err != nil {
		return nil, err
	}
	plan.IsSubquery, plan.SubqueryIndex = true, s.planner.subqueries
	plan.Volatile = plan.Volatile || plan.isVolatile()
	plan.WrapsCall = s.clause == clauseFields && plan.isBare() && plan.Selects[0].itemsCallRoutine()
	s.planner.subqueries++
	s.reads = s.reads.Union(plan.OuterTables)
	return s.planner.NewSubquery(plan), nil
}

// aboveGrouping reports whether the current clause is evaluated after rows have been grouped.
func (s *scope) aboveGrouping() bool {
	return s.clause == clauseFields || s.clause == clauseHaving || s.clause == clauseOrder || s.inWindowKeys()
}

// MayCount reports whether an aggregate is allowed here, in this SELECT or an enclosing one.
func (s *scope) MayCount() bool {
	for at := s; at != nil; at = at.outer {
		if at.aboveGrouping() {
			return true
		}
	}
	return false
}

// Aggregate registers an aggregate with the SELECT that owns it and returns a reference to its result.
func (s *scope) Aggregate(a *ast.Aggregate, args []eval.Expression) (eval.Expression, error) {
	nested := false
	owner := s
	if !s.aggregatesOuterAlias {
		owner = s.aggregateScope(args)
	}
	s.aggregatesOuterAlias = false
	if owner.sel == nil || owner.writes || !owner.aboveGrouping() {
		return nil, errno.New(errno.InvalidGroupFuncUse)
	}
	if len(owner.sel.Aggregates) == aggregatesMax || len(args) > sortedColumnsMax {
		return nil, errno.TooComplex("a SELECT may have at most %d aggregates, each with at most %d arguments", aggregatesMax, sortedColumnsMax)
	}
	nested = owner != s && owner.inAggregate
	for _, arg := range args {
		eval.Walk(arg, func(e eval.Expression) bool {
			if r, ok := e.(*eval.AggregateRef); ok && owner.ownsAggregate(r.Number) {
				nested = true
			}
			return !nested
		})
	}
	if nested {
		return nil, errno.New(errno.InvalidGroupFuncUse)
	}
	made, err := expressions.NewAggregate(s.Session(), a, args)
	if err != nil {
		return nil, err
	}
	if s.KeepsFractions() {
		expressions.KeepTimeFraction(made)
	}
	for at := s; at != owner; at = at.outer {
		at.hasOuterAggregates = true
	}
	number := s.planner.groups
	s.planner.groups++
	owner.sel.Aggregates = append(owner.sel.Aggregates, Aggregate{number, made, args})
	ref := eval.NewAggregateRef(number, made.Type(), &expressions.AggregatePrinter{Tree: a, Args: args})
	ref.IsAverage = a.Name == "avg"
	return ref, nil
}

// ownsAggregate reports whether a result number belongs to an aggregate of this SELECT.
func (s *scope) ownsAggregate(number int) bool {
	for _, a := range s.sel.Aggregates {
		if a.Number == number {
			return true
		}
	}
	return false
}

// aggregateScope returns the SELECT whose rows an aggregate is computed over. This is an enclosing SELECT if the
// arguments read only that SELECT's columns, and that SELECT allows aggregates at this point.
func (s *scope) aggregateScope(args []eval.Expression) *scope {
	reads := TableSet{}
	for _, arg := range args {
		r, _ := tablesRead(arg)
		reads = reads.Union(r)
	}
	if reads.Empty() && (s.clause == clauseWhere || s.clause == clauseOn) && s.outer != nil { // this COUNT(*) belongs to the enclosing query
		return s.outer.aggregateScope(args)
	}
	for at := s; at != nil && !reads.Empty(); at = at.outer {
		if at.ownTables().Intersects(reads) {
			if at.sel != nil && (!at.writes || at == s) && at.aboveGrouping() {
				return at
			}
			break
		}
	}
	return s
}

// NoteFraction marks a call whose result has fractional seconds, for the text of a view.
func (s *scope) NoteFraction(c *ast.Call) {
	if s.planner.QualifyNames {
		c.KeepsFraction = true
	}
}

// KeepsFractions reports whether time functions keep fractional seconds, as in MySQL 5.7.
func (s *scope) KeepsFractions() bool { return s.planner.KeepsFractions }

// HasFunction reports whether the current database has a stored function with the given name.
func (s *scope) HasFunction(name string) bool {
	c, ok := s.planner.Catalog.(FunctionCatalog)
	return ok && c.HasFunction(s.planner.Schema, name)
}

// Function finds a stored function.
func (s *scope) Function(c *ast.Call, args []eval.Expression) (eval.Expression, error) {
	if s.planner.QualifyNames { // the view's text must mark it as a stored function
		c.Stored = true
	}
	if s.planner.Function == nil {
		return nil, errno.New(errno.SpDoesNotExist, "FUNCTION", c.Name)
	}
	if s.planner.viewDepth > 0 && c.Schema == "" { // in a view, an unqualified function name refers to the view's database
		named := *c
		named.Schema, c = s.planner.Schema, &named
	}
	e, err := s.planner.Function(c, args)
	if call, ok := e.(expressions.RoutineCall); ok && s.planner.viewDepth > 0 {
		view := s.planner.outermostView
		call.MapErrors(func(err error) error { return hideMissingObject(view, err) })
	}
	return e, err
}

func (s *scope) SystemVariable(v *ast.SystemVariable) (eval.Expression, error) {
	return s.planner.SystemVariable(v)
}

// rowIDColumn returns the column that _rowid refers to: a NOT NULL integer that alone forms a unique key. It returns
// -1 if there is none.
func rowIDColumn(t *disk.Table) int {
	for i := range t.Indexes {
		x := &t.Indexes[i]
		if !x.Unique || len(x.Parts) != 1 {
			continue
		}
		if c := &t.Columns[x.Parts[0].Column]; c.Type.IsInteger() && !c.Nullable() {
			return x.Parts[0].Column
		}
		if x.Primary() {
			return -1
		}
	}
	return -1
}

// Parameter returns the type of a prepared statement's parameter, and its value if one is bound.
func (s *scope) Parameter(index int) (values.Type, *values.Value) {
	if index >= len(s.planner.Parameters) {
		return values.Type{Column: disk.TypeVarString, Nullable: true, Collation: s.Session().Collation, Coercibility: values.CoercibilityCoercible}, nil
	}
	v := &s.planner.Parameters[index]
	return s.parameterType(v), v
}

func (s *scope) parameterType(v *values.Value) values.Type {
	number := values.Type{Column: disk.TypeLongLong, Length: 21, Collation: collation.Binary, Coercibility: values.CoercibilityNumeric}
	switch v.Kind {
	case values.Null:
		return *eval.Null().Type()
	case values.Int:
		return number
	case values.Uint:
		number.Unsigned = true
		return number
	case values.Double:
		number.Column, number.Decimals = disk.TypeDouble, values.NotFixedDecimals
		return number
	case values.DecimalKind:
		d := v.Decimal()
		number.Column, number.Decimals, number.Length = disk.TypeDecimal, d.Scale, uint32(d.IntDigits)+uint32(d.Scale)+2
		return number
	case values.Date, values.DateTime, values.Time:
		kinds := map[values.Kind]disk.Type{values.Date: disk.TypeDate, values.DateTime: disk.TypeDateTime, values.Time: disk.TypeTime}
		if v.Fraction() > 0 {
			return values.TemporalType(kinds[v.Kind], v.Fraction(), false)
		}
		return values.Type{Column: kinds[v.Kind], Length: 19, Collation: collation.Binary, Coercibility: values.CoercibilityNumeric}
	}
	text := values.Type{Column: disk.TypeVarString, Length: uint32(len(v.Bytes())), Decimals: values.NotFixedDecimals, Collation: s.Session().Collation, Coercibility: values.CoercibilityCoercible, ASCII: v.IsASCII()}
	if v.IsBinary() {
		text.Collation = collation.Binary
	} else if v.IsUTF8MB4() {
		text.Collation = collation.ByName("utf8mb4_0900_ai_ci")
	}
	return text
}

var _ expressions.QueryScope = (*scope)(nil)

// A FunctionCatalog is a Catalog that has stored functions.
type FunctionCatalog interface {
	HasFunction(schema, name string) bool
}
