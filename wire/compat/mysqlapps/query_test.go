package mysqlapps

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// A relation is a table, a view or the result of a query.
type relation struct {
	name        string
	columns     []*column
	key         []*column // the columns that identify a row, or nil
	rows        int       // an estimate on the high side
	work        int       // the rows that reading it once may visit
	reads       tableSet
	table       *table // the table that a write changes, or nil
	checked     bool   // a view with a condition that a write may violate
	hasSubquery bool   // in the condition of a view; MySQL 5.5.9 cannot check it
	noInsert    bool   // 5.5.9 refuses an INSERT, because the view's subquery is correlated, reads a view or has groups
	overCheck   bool   // this view or an underlying view has CHECK OPTION
	checkedJoin bool   // a join view with CHECK OPTION; MySQL would join a new row to whichever rows it has read last
	joinView    bool   // a write to it is a multi-table statement
}

func (r *relation) references(qualifier string) []reference {
	all := make([]reference, len(r.columns))
	for i, c := range r.columns {
		all[i] = reference{qualifier, c}
	}
	return all
}

func (r *relation) has(name string) bool {
	return slices.ContainsFunc(r.columns, func(c *column) bool { return c.name == name })
}

// A shape describes the requirements that a query must meet.
type shape struct {
	classes   []class // classes of the columns; nil allows any
	tags      []any   // of the columns, if the shrinker may remove them
	depth     int
	single    bool // at most one row
	unlimited bool // no LIMIT
	ordered   bool // a total order
	exact     bool // only exact classes
	plain     bool // neither ORDER BY nor LIMIT nor UNION
	noRollup  bool
	noUnion   bool
	copied    bool  // a new table receives the rows
	top       bool  // the client receives the rows
	rowsMax   int   // if not 0, the query needs a LIMIT of at most this
	into      *node // the INTO clause
}

// A query is a generated SELECT or UNION.
type query struct {
	*node
	relation
	ordered bool
}

// A source is a relation in a FROM clause.
type source struct {
	alias string
	*relation
}

// The type `from` is a FROM clause or a part of one.
type from struct {
	*node
	sources    []*source
	references []reference
	rows       int
}

func (f *from) isView(alias string) bool {
	return slices.ContainsFunc(f.sources, func(s *source) bool { return s.alias == alias && strings.HasPrefix(s.name, "v") })
}

// affords reports whether a subquery in a scope is likely to stay within the limit of work.
func (g *generator) affords(s *scope) bool {
	return s.loops*smallRows <= g.workMax && g.work < 2*g.workMax && g.readable(g.workMax/s.loops) != nil
}

// readable returns a table or view that the statement may read and that has at most rowsMax rows, or nil.
func (g *generator) readable(rowsMax int) *relation {
	fits := func(r *relation) bool {
		return r.reads&(g.changing|g.unreadable|g.reads&g.hidden) == 0 && max(r.rows, r.work/4) <= rowsMax
	}
	if r, ok := pickIf(g, g.common, fits); ok && g.chance(60) {
		return r
	}
	if r, ok := pickIf(g, g.relations, func(r *relation) bool { return fits(r) && r.rows > 100 }); ok && g.chance(50) {
		return r
	}
	if r, ok := pickIf(g, g.relations, func(r *relation) bool { return fits(r) && r.name[0] == 'v' }); ok && g.often("read view", 0) {
		return r
	}
	r, _ := pickIf(g, g.relations, fits)
	return r
}

func (g *generator) alias() string {
	g.aliases++
	return fmt.Sprint("a", g.aliases)
}

// tableFactor returns a table, a view or a derived table. The parameter loops is the number of times that it is read.
func (g *generator) tableFactor(loops, depth int) from {
	s := &source{g.alias(), g.readable(g.workMax / loops)}
	var n *node
	nested := g.nested
	g.nested = false
	switch {
	case s.relation == nil:
		s.relation = &relation{columns: []*column{{name: "i1", columnType: columnType{class: integer}}}, rows: 2}
		n = seq("(SELECT 1 AS i1 UNION SELECT 2) AS ", s.alias)
		if g.inView || nested {
			s.relation, n = g.digits, seq("digits AS ", s.alias)
		}
	case depth > 0 && (!g.inView || g.mysql8) && g.often("derived table", 12):
		saved := g.context
		g.workMax /= loops
		g.variables = g.localVariables()
		q := g.query(g.outermost(), shape{depth: depth - 1, noUnion: nested})
		g.context = saved
		s.relation, n = &q.relation, seq("(", q.node, ") AS ", s.alias).seal()
	default:
		g.reads |= s.reads
		g.work += s.work
		n = seq(s.name, pick(g, " ", " AS "), s.alias, g.indexHint(s.relation))
	}
	return from{n, []*source{s}, s.references(s.alias), max(s.rows, 1)}
}

func (g *generator) indexHint(r *relation) *node {
	if r.table == nil || r != &r.table.relation || len(r.table.indexes) == 0 || g.stored || !g.chance(6) {
		return nil
	}
	return opt(pick(g, " USE", " FORCE", " IGNORE"), " INDEX", pick(g, "", "", " FOR JOIN", " FOR ORDER BY", " FOR GROUP BY"), " (", pick(g, r.table.indexes...), ")")
}

// joined returns a tree of joins over the given number of tables.
func (g *generator) joined(outer *scope, loops, tables, depth int) from {
	left := g.tableFactor(loops, depth)
	for tables--; tables > 0 && loops*left.rows*smallRows <= g.workMax; tables-- {
		var right from
		if tables > 1 && g.chance(25) {
			saved := g.context
			g.nested = true
			right = g.joined(outer, loops*left.rows, 2, depth)
			if g.context = saved; len(right.sources) > 1 {
				right.node = seq("(", right.node, ")")
			}
			tables--
		} else {
			right = g.tableFactor(loops*left.rows, depth)
		}
		left = g.joinPair(outer, loops, left, right, depth)
	}
	return left
}

func (g *generator) joinPair(outer *scope, loops int, left, right from, depth int) from {
	both := from{nil, slices.Concat(left.sources, right.sources), slices.Concat(left.references, right.references), left.rows * right.rows}
	s := &scope{references: both.references, outer: outer, loops: loops * both.rows, qualify: true}
	kind := pick(g, " JOIN ", " JOIN ", " INNER JOIN ", " LEFT JOIN ", " LEFT JOIN ", " LEFT JOIN ", " LEFT JOIN ", " LEFT OUTER JOIN ", " RIGHT JOIN ", " CROSS JOIN ")
	if len(both.sources) == 2 && !g.stored && g.chance(8) {
		kind = " STRAIGHT_JOIN "
	}
	shared, ok := pickIf(g, right.references, func(r reference) bool {
		return r.class != document && !r.bits && s.count(r.name) == 2 && (&scope{references: right.references}).count(r.name) == 1
	})
	if g.mysql8 && strings.Contains(left.String()+right.String(), " RIGHT JOIN ") { // under USING, MySQL 8 would swap that join's columns in *
		ok = false
	}
	var tail *node
	switch {
	case ok && kind != " STRAIGHT_JOIN " && g.chance(12):
		tail = seq(kind, right.node, " USING (", shared.name, ")")
	case len(both.sources) == 2 && !g.later && g.chance(2):
		tail = seq(pick(g, " NATURAL JOIN ", " NATURAL LEFT JOIN ", " NATURAL RIGHT JOIN "), right.node)
	default:
		on := g.equality(left.references, right.references)
		if on == nil || g.chance(8) {
			on = g.predicate(s, min(depth, 1))
		} else if g.chance(30) {
			on = typed(boolean, on, pick(g, " AND ", " AND ", " AND ", " AND ", " OR "), g.predicate(s, min(depth, 1)))
		}
		tail = seq(kind, right.node, " ON ", on)
	}
	both.node = seq(left.node, tagged(right.sources[0], tail))
	return both
}

// fromWhere returns the FROM and WHERE clauses of a SELECT, and the scope of its rows.
func (g *generator) fromWhere(outer *scope, depth int) (from, *scope) {
	tables := pick(g, 1, 1, 1, 1, 2, 2, 2, 3, 3, 4)
	if outer.loops > 1 {
		tables = pick(g, 1, 1, 1, 2)
	}
	f := g.joined(outer, outer.loops, tables, depth)
	if g.mysql8 && depth > 0 && g.often("lateral", 5) {
		f = g.joinLateral(f, outer, depth)
	}
	var conditions []*node
	if outer.loops*f.rows*smallRows <= g.workMax && g.chance(8) {
		more := g.tableFactor(outer.loops*f.rows, depth)
		if on := g.equality(f.references, more.references); on != nil {
			conditions = append(conditions, opt(on))
		}
		f = from{seq(f.node, tagged(more.sources[0], ", ", more.node)), append(f.sources, more.sources...), slices.Concat(f.references, more.references), f.rows * more.rows}
	}
	s := &scope{references: f.references, outer: outer, loops: outer.loops * f.rows}
	g.work += s.loops
	if visible := slices.DeleteFunc(slices.Clone(outer.references), func(r reference) bool { return r.hiddenIn(s) }); g.chance(60) {
		if on := g.equality(f.references, visible); on != nil {
			conditions = append(conditions, opt(on))
		}
	}
	if g.chance(62 - 35*len(conditions)) {
		conditions = append(conditions, opt(g.predicate(s, depth)))
		if g.chance(15) {
			conditions = append(conditions, opt(g.predicate(s, 0)))
		}
	}
	f.node = seq(" FROM ", f.node)
	if conditions != nil {
		f.node = seq(f.node, opt(" WHERE ", join(" AND ", conditions)))
	}
	return f, s
}

// query returns a SELECT or a UNION.
func (g *generator) query(outer *scope, want shape) query {
	if g.mysql8 && want.depth > 0 && g.often("with", 8) {
		return g.withCommonTables(outer, want)
	}
	return g.queryBody(outer, want)
}

func (g *generator) queryBody(outer *scope, want shape) query {
	if !want.single && !want.plain && !want.noUnion && want.into == nil && (g.chance(8) || want.top && g.often("union", 0)) {
		return g.union(outer, want)
	}
	return g.selection(outer, want)
}

func (g *generator) union(outer *scope, want shape) query {
	parenthesized := (want.top || want.classes == nil) && !g.inView && g.chance(30)
	part := shape{classes: want.classes, tags: want.tags, depth: want.depth - 1, exact: true, unlimited: want.unlimited, plain: !parenthesized, noRollup: true}
	all := pick(g, " UNION ", " UNION ALL ")
	var q query
	var parts []*node
	for i := range pick(g, 2, 2, 2, 3) {
		next := g.selection(outer, part)
		for g.mysql8 && next.ordered && strings.Contains(next.String(), " GROUP BY ") { // MySQL can return NULL for a function of an aggregate there
			next = g.selection(outer, part)
		}
		if parenthesized {
			next.node = seq("(", next.node, ")")
		}
		if i > 0 {
			if g.mysql8 && g.chance(35) {
				all = pick(g, " INTERSECT ", " EXCEPT ", " EXCEPT ALL ", " INTERSECT ALL ")
			}
			parts = append(parts, opt(all, next.node))
			all = pick(g, all, all, " UNION ", " UNION ALL ")
			q.rows += next.rows
			for i, c := range next.columns {
				q.columns[i].unsigned = q.columns[i].unsigned || c.unsigned
			}
			continue
		}
		parts, q.rows, part.classes, part.tags = append(parts, next.node), next.rows, nil, nil
		for _, c := range next.columns {
			q.columns = append(q.columns, &column{name: c.name, columnType: columnType{class: c.class, unsigned: c.unsigned}})
			part.classes, part.tags = append(part.classes, c.class), append(part.tags, c)
			if c.class == datetime && g.chance(25) {
				part.classes[len(part.classes)-1] = date
			}
		}
		if want.classes != nil {
			part.tags = want.tags
		}
	}
	q.node = join("", parts)
	exact := !slices.ContainsFunc(q.columns, func(c *column) bool { return !c.class.exact() })
	if exact && (want.ordered || !want.unlimited && g.chance(40)) {
		var keys []*node
		for _, i := range g.Perm(len(q.columns)) {
			key := seq(q.columns[i].name, g.direction())
			if part.tags != nil {
				key.tag = part.tags[i]
			}
			keys = append(keys, key)
		}
		q.node, q.ordered = seq(q.node, " ORDER BY ", commas(keys), g.limit(want, &q)), true
	}
	return q
}

func (g *generator) direction() string { return pick(g, "", "", "", " DESC", " ASC") }

// limit returns the LIMIT clause of a query that has a total order, or nil.
func (g *generator) limit(want shape, q *query) *node {
	count := func(choices ...string) *node { return g.parameter(func() string { return pick(g, choices...) }) }
	switch {
	case want.single:
		q.rows = 1
		return seq(" LIMIT 1", g.maybe(15, " OFFSET 1"))
	case want.rowsMax > 0:
		q.rows = min(q.rows, want.rowsMax)
		return seq(" LIMIT ", 1+g.IntN(want.rowsMax))
	case want.unlimited || g.chance(45):
		return nil
	}
	q.rows = min(q.rows, 10)
	if v, ok := pickIf(g, g.variables, func(r reference) bool { return r.counter }); ok && g.chance(30) {
		return opt(" LIMIT ", v.name)
	}
	return opt(" LIMIT ", count("0", "1", "1", "2", "2", "3", "3", "5", "10", "10"), g.maybe(30, " OFFSET ", count("0", "1", "2", "4")))
}

// A selection is a SELECT while it is generated.
type selection struct {
	query
	want     shape
	from     from
	rowScope *scope // the rows of FROM
	scope    *scope // the select list: rowScope, or the groups
	items    []*node
	tags     []any // of the items
	byKeys   bool  // ORDER BY must identify the rows of FROM
	distinct bool
	explicit bool // it has GROUP BY
	rollup   bool
	keys     []reference // the plain columns of GROUP BY
}

func (g *generator) selection(outer *scope, want shape) query {
	if want.depth < 2 && !want.ordered && want.into == nil && !g.inView && g.chance(3) && !(g.mysql8 && want.unlimited) { // MySQL 8 can lose such a NOT IN in an outer join
		return g.selectionWithoutTable(outer, want)
	}
	s := &selection{want: want}
	s.from, s.rowScope = g.fromWhere(outer, want.depth)
	s.scope, s.rows = s.rowScope, s.from.rows
	inexact := slices.ContainsFunc(want.classes, func(c class) bool { return !c.exact() })
	var groupBy *node
	switch p := g.IntN(100); {
	case inexact:
	case want.single && p < 60 || p < 10:
		s.scope, s.rows = &scope{outer: outer, grouped: s.rowScope, loops: outer.loops}, 1
	case g.often("group", 22):
		groupBy = g.groupBy(s)
	}
	s.distinct = !inexact && !s.rollup && g.chance(10)
	sorted := !s.rollup && (want.ordered || want.single && s.rows > 1 || !want.plain && !want.unlimited && g.chance(45))
	if want.single && s.scope == s.rowScope {
		sorted = true
	}
	g.selectList(s, want.exact || s.distinct || sorted && g.chance(70) || s.scope != s.rowScope)
	if s.explicit && slices.ContainsFunc(s.items, func(item *node) bool { return !strings.HasPrefix(item.String(), "COUNT(") }) {
		s.distinct = false // MySQL would treat NULL as a duplicate of 0 or of the empty string
	}
	head := seq("SELECT ")
	if want.top && (s.scope == s.rowScope || s.explicit) && g.chance(6) {
		head = seq(head, opt("SQL_CALC_FOUND_ROWS "))
	}
	if s.distinct {
		head = seq(head, opt("DISTINCT "))
	}
	if want.top && g.chance(5) {
		head = seq(head, opt(pick(g, "SQL_BUFFER_RESULT ", "SQL_BIG_RESULT ", "SQL_SMALL_RESULT ", "STRAIGHT_JOIN ", "SQL_NO_CACHE ")))
	}
	s.node = seq(head, commas(s.items), want.into, s.from.node, groupBy, g.having(s))
	if sorted || want.single && groupBy != nil {
		g.orderBy(s)
	}
	return s.query
}

func (g *generator) selectionWithoutTable(outer *scope, want shape) query {
	s := &selection{want: want, scope: &scope{outer: outer, loops: outer.loops}}
	s.rowScope, s.rows = s.scope, 1
	g.selectList(s, true)
	if s.node = seq("SELECT ", commas(s.items)); !want.plain { // 5.5 does not accept a UNION's ORDER BY after this clause
		s.node = seq(s.node, g.maybe(30, " FROM DUAL WHERE ", g.predicate(s.scope, 1)))
	}
	return s.query
}

// groupBy returns a GROUP BY clause. Only its plain columns are visible afterwards; other keys become select items.
func (g *generator) groupBy(s *selection) *node {
	rows := &scope{references: s.rowScope.references, loops: s.rowScope.loops, qualify: true}
	s.scope = &scope{outer: s.rowScope.outer, grouped: s.rowScope, loops: s.rowScope.loops, qualify: true}
	s.rollup = !s.want.single && !s.want.ordered && !s.want.unlimited && !s.want.plain && !s.want.noRollup && g.often("rollup", 12)
	s.rollup = s.rollup && (!g.mysql8 || s.from.rows > 1) // MySQL 8 loses the total of a const table
	var keys []*node
	for range pick(g, 1, 1, 1, 2, 2, 3) {
		r := pick(g, rows.references...)
		if r.class == document || slices.Contains(s.scope.references, r) {
			continue
		}
		computedInView := r.sql == "" && s.from.isView(r.qualifier)
		s.rollup = s.rollup && !r.constant && !computedInView // MySQL forgets to set such a key to NULL
		if slices.ContainsFunc(s.scope.references, func(k reference) bool { return k.qualifier == r.qualifier && k.selected() == r.selected() }) {
			s.rollup = false // MySQL confuses two names of one column
		}
		if s.want.classes == nil && (r.bits || g.often("computed key", 20)) {
			saved := g.context
			g.stored = true // its copies must have the same text
			key := g.builtin(rows, g.someClass(rows, true), 1)
			g.context = saved
			if key != nil && g.mayGroupBy(s, key) {
				alias := g.addItem(s, key, false)
				s.tags[len(s.tags)-1], s.items[len(s.items)-1] = nil, seq(s.items[len(s.items)-1].String()) // the shrinker must leave it alone
				if !s.rollup && g.chance(35) {                                                              // under ROLLUP, MySQL does not always recognize the copy
					alias = key.String()
				}
				keys = append(keys, seq(alias))
				continue
			}
		}
		key := g.name(rows, r, true)
		s.keys = append(s.keys, r)
		direction := pick(g, "", "", "", "", "", " DESC")
		if g.mysql8 {
			direction = ""
		}
		keys = append(keys, seq(key.text, direction))
		if r.class.exact() && !r.bits {
			s.scope.references = append(s.scope.references, r)
			if s.want.classes == nil && g.chance(80) {
				g.addItem(s, key, true)
			}
		}
	}
	if keys == nil {
		s.rollup, s.rows = false, 1
		return nil
	}
	if s.explicit = true; s.rollup {
		return seq(" GROUP BY ", commas(keys), opt(" WITH ROLLUP"))
	}
	return seq(" GROUP BY ", commas(keys))
}

// mayGroupBy reports whether MySQL can group by an expression.
func (g *generator) mayGroupBy(s *selection, key *node) bool {
	text := key.String()
	readsView := slices.ContainsFunc(s.from.sources, func(f *source) bool { return s.from.isView(f.alias) && strings.Contains(text, f.alias+".") })
	if g.fullGroupBy && (readsView || strings.Contains(text, "INTERVAL(") || strings.Contains(text, "(SELECT ")) {
		return false // MySQL would not recognize the key in the select list
	}
	if s.want.copied && key.class == decimal && hasOpenScale(key) {
		return false
	}
	return mentionsColumn(key) && !strings.Contains(text, "JSON") // 5.7 groups its NULL with another value
}

func isAggregate(n *node) bool { return hasPrefix(n.String(), "SUM(", "COUNT(", "MIN(", "MAX(") }

func hasSealed(n *node) (found bool) {
	n.walk(func(n *node) bool {
		found = found || n.sealed
		return true
	})
	return found
}

func mentionsColumn(n *node) (found bool) {
	n.walk(func(n *node) bool {
		found = found || n.column != nil
		return !n.sealed
	})
	return found
}

// addItem appends an expression to the select list, and returns its name. If mayHide is set, that may be the name of
// a column in FROM.
func (g *generator) addItem(s *selection, e *node, mayHide bool) string {
	c := &column{columnType: columnType{class: e.class, unsigned: e.unsigned}}
	if e.column != nil {
		c.copies = e.column.selected()
		c.columnType, c.idsMax, c.constant = e.column.columnType, e.column.idsMax, e.column.constant
	} else {
		c.constant = !mentionsColumn(e) && !hasSealed(e)
	}
	item := seq(e)
	var operand *column // an application often names a result after its operand
	e.walk(func(n *node) bool {
		if operand == nil && n.column != nil && n.class == e.class && s.rowScope.count(n.column.name) > 0 {
			operand = n.column
		}
		return true
	})
	switch {
	case mayHide && operand != nil && !s.has(operand.name) && g.chance(65):
		c.name = operand.name
	case mayHide && g.chance(20):
		c.name = g.columnName(e.class, s.has)
	default:
		for c.name == "" || s.has(c.name) || s.rowScope.count(c.name) > 0 {
			g.aliases++
			c.name = fmt.Sprint(classes[e.class].prefix, "_", g.aliases)
		}
	}
	if e.column == nil || e.column.name != c.name || !slices.ContainsFunc(s.rowScope.references, func(r reference) bool { return r.column == e.column }) || g.chance(20) {
		item = seq(e, " AS ", c.name)
	}
	var tag any = c
	if s.want.classes != nil {
		if tag = nil; s.want.tags != nil {
			tag = s.want.tags[len(s.items)]
		}
	}
	item.tag = tag
	s.columns, s.items, s.tags = append(s.columns, c), append(s.items, item), append(s.tags, tag)
	return c.name
}

func (g *generator) selectList(s *selection, exact bool) {
	wanted := s.want.classes
	if wanted == nil {
		for range pick(g, 1, 1, 2, 2, 3, 4) {
			wanted = append(wanted, g.someClass(s.scope, exact))
		}
	}
	for i, c := range wanted {
		depth := pick(g, 0, 0, 1, s.want.depth)
		if g.often("computed item", 0) || c == document {
			depth = max(depth, 1)
		}
		if s.rollup {
			g.addItem(s, g.rollupItem(s, c), true)
		} else if s.scope.grouped != nil && !s.explicit && i == 0 { // without an aggregate, the query would not be grouped
			g.addItem(s, g.someAggregate(s, c), true)
		} else if e := g.windowFunction(s, c); e != nil {
			g.addItem(s, e, false)
			s.columns[len(s.columns)-1].windowed = true
		} else {
			g.addItem(s, g.item(s, c, depth), true)
		}
	}
}

// item returns an expression for the select list. In an IN subquery, the expression depends on the subquery's own rows.
// Otherwise MySQL would compare with it even if the subquery has no rows.
func (g *generator) item(s *selection, c class, depth int) *node {
	e := g.ownItem(s, c, depth)
	if c == decimal && (s.want.copied || s.want.into != nil && !g.stored) && hasOpenScale(e) {
		return typed(c, "CAST(", e, " AS DECIMAL(40,6))").seal()
	}
	if s.want.unlimited && e.column == nil && c == word { // to test it for NULL, MySQL converts the string of a CASE to a number, and warns
		return typed(c, "CONCAT(", e, ")").seal()
	}
	return e
}

var choosesScale = regexp.MustCompile(`GREATEST|LEAST|CASE|IF\(|COALESCE|(ROUND|TRUNCATE)\(.*, \(SELECT \d\)`)

// hasOpenScale reports whether MySQL's plan may decide how many trailing zeros a DECIMAL has.
func hasOpenScale(e *node) (open bool) {
	e.walk(func(n *node) bool {
		open = open || n.class == decimal && n.column != nil && n.column.sql == ""
		return true
	})
	return open || choosesScale.MatchString(e.String()) || strings.Contains(e.String(), "UNIX_TIMESTAMP(")
}

func (g *generator) ownItem(s *selection, c class, depth int) *node {
	mergeable := g.inView && s.scope == s.rowScope        // on the inner side of a join, MySQL does not set its constants to NULL
	if g.mysql8 && !s.want.top && s.want.classes == nil { // MySQL 8 also confuses the names of a derived table's constants
		mergeable = s.scope == s.rowScope
	}
	if !s.want.unlimited && !mergeable || s.from.node == nil {
		return g.expression(s.scope.withoutAliases(), c, depth) // MySQL does not always resolve them in a select list
	}
	own := *s.scope
	own.outer = nil
	if e := g.expression(&own, c, depth); mentionsColumn(e) {
		return e.seal()
	}
	if own.grouped != nil {
		return g.someAggregate(s, c)
	}
	return g.rowConstant(&own, c)
}

func (g *generator) someAggregate(s *selection, c class) (e *node) {
	for e == nil {
		e = g.aggregate(s.rowScope, c)
	}
	return e
}

// rollupItem returns an aggregate, or a key with a label for its totals. MySQL computes other expressions of keys
// before or after it adds the totals, depending on its plan.
func (g *generator) rollupItem(s *selection, c class) *node {
	if key := g.reference(&scope{references: s.scope.references, qualify: true}, c); key != nil && !g.inView && g.chance(50) { // 5.5.9 cannot read such a view
		return typed(c, pick(g, "IFNULL(", "COALESCE("), key, ", ", g.constant(c), ")")
	}
	overTables := !slices.ContainsFunc(s.from.sources, func(f *source) bool { return f.table == nil || f.relation != &f.table.relation })
	if n := g.aggregate(s.rowScope, c); n != nil && (overTables || !strings.Contains(n.String(), "DISTINCT")) { // MySQL's totals of a view's distinct values are 0
		return n
	}
	return g.constant(c)
}

// isHiddenFromHaving reports whether MySQL may fail to resolve a key of GROUP BY in HAVING. That happens to a view's
// computed column that is not selected, and to two keys of the same name in a nested query or over a view.
func (s *selection) isHiddenFromHaving(key reference) bool {
	selected := slices.ContainsFunc(s.items, func(item *node) bool { return item.String() == key.qualifier+"."+key.name })
	inView := s.from.isView(key.qualifier)
	return inView && key.sql == "" && !selected ||
		slices.ContainsFunc(s.keys, func(r reference) bool {
			return r != key && r.name == key.name && (!s.want.top || inView || s.from.isView(r.qualifier))
		})
}

// isOuterColumn reports whether a select item is a plain column of an enclosing query. MySQL may fail to resolve the
// alias of such an item.
func (s *selection) isOuterColumn(item *node) bool {
	e := item.children[0]
	qualifier, _, qualified := strings.Cut(e.text, ".")
	return e.column != nil && qualified && !slices.ContainsFunc(s.from.sources, func(f *source) bool { return f.alias == qualifier })
}

func (g *generator) having(s *selection) *node {
	// Under ONLY_FULL_GROUP_BY, HAVING may name only keys and aggregates. A nested query obeys that, since the plan
	// decides when it is checked.
	mayFail := !g.fullGroupBy || s.want.top
	if s.scope == s.rowScope && (g.inView || !mayFail || !g.chance(4)) || !g.often("having", 30) && s.scope != s.rowScope || s.rollup {
		return nil
	}
	h := &scope{references: slices.DeleteFunc(slices.Clone(s.scope.references), s.isHiddenFromHaving), outer: s.scope.outer, grouped: s.scope.grouped, loops: s.scope.loops, qualify: true}
	if s.scope == s.rowScope {
		h.references = nil
	}
	for i, c := range s.columns {
		ambiguous := slices.ContainsFunc(s.keys, func(r reference) bool {
			return r.name == c.name && s.items[i].children[0].text != r.qualifier+"."+r.name
		})
		if s.isOuterColumn(s.items[i]) || ambiguous && g.inView { // 5.5.9 cannot read such a view, and 5.7 warns each time
			continue
		}
		if ambiguous && g.mysql8 && slices.ContainsFunc(s.keys, func(r reference) bool { return r.sql == "" }) { // a key wins over an alias, unless MySQL has merged its expression
			continue
		}
		if c.windowed || !mayFail && !isAggregate(s.items[i]) {
			continue
		}
		alias := *c
		alias.alias, alias.sql = true, ""     // no column of a table
		hides := s.rowScope.count(c.name) > 0 // in a subquery the name means the column, which MySQL reads from the wrong row unless it is selected
		alias.aggregated = s.scope != s.rowScope && (hides || hasSealed(s.items[i])) || hides && len(s.items[i].children) > 1
		h.references = append(h.references, reference{"", &alias})
	}
	if i := g.IntN(len(s.items)); s.scope != s.rowScope && hasSealed(s.items[i]) && s.columns[i].class <= word && g.chance(40) {
		item := s.items[i].children[0] // repeat the expression instead of using its name
		if isAggregate(item) && !s.columns[i].windowed {
			return opt(" HAVING ", item.String(), pick(g, " >= ", " <> ", " > ", " <= "), g.value(item.class))
		}
	}
	return opt(" HAVING ", g.predicate(h, pick(g, 0, 1, 1, min(s.want.depth, 2))))
}

// orderBy adds a total order, and perhaps a LIMIT. It adds nothing if the columns allow no total order.
func (g *generator) orderBy(s *selection) {
	var keys []*node
	if !s.distinct && g.chance(50) {
		for range pick(g, 1, 1, 2) {
			by := *s.scope
			by.qualify, by.outer = true, nil
			if c := g.someClass(&by, s.scope != s.rowScope); c != document {
				if e := g.expression(&by, c, pick(g, 0, 0, 0, 1)); mentionsColumn(e) || e.sealed {
					keys = append(keys, opt(e.String(), g.direction()))
				}
			}
		}
	}
	keyed := s.scope == s.rowScope && !s.distinct && !slices.ContainsFunc(s.from.sources, func(f *source) bool { return f.key == nil })
	exact := !slices.ContainsFunc(s.columns, func(c *column) bool { return !c.class.exact() })
	switch direction := g.direction(); {
	case keyed && (!exact || s.byKeys || g.chance(50)):
		for i, f := range s.from.sources {
			for _, c := range f.key {
				key := seq(f.alias, ".", c.name, direction)
				if keys = append(keys, key); i > 0 { // the shrinker cannot remove the first table
					key.tag = f
				}
			}
		}
	case exact && (g.chance(12) || slices.ContainsFunc(s.items, s.isOuterColumn)):
		for _, i := range g.Perm(len(s.columns)) {
			keys, s.items[i].tag = append(keys, seq(i+1, g.direction())), nil
		}
	default:
		for _, i := range g.Perm(len(s.columns)) {
			if c := s.columns[i]; c.class.exact() {
				keys = append(keys, tagged(s.tags[i], c.name, g.direction()))
			} else {
				keys = append(keys, tagged(s.tags[i], "HEX(", s.items[i].children[0], ")"))
			}
		}
	}
	s.node, s.ordered = seq(s.node, " ORDER BY ", commas(keys), g.limit(s.want, &s.query)), true
}

// selectStatement returns a query for the client.
func (g *generator) selectStatement() *statement {
	s := &scope{loops: 1, references: g.variables}
	if g.chance(6) {
		f, _ := g.fromWhere(s, 2)
		return &statement{node: seq("SELECT ", pick(g, "*", "*", f.sources[0].alias+".*"), f.node, g.lockClause()), readOnly: true}
	}
	q := g.query(s, shape{depth: pick(g, 1, 1, 2, 2, 3), top: true})
	switch p := g.IntN(100); {
	case p < 3 && g.mysql8:
		return &statement{node: seq("EXPLAIN ", q.node), readOnly: true, advisory: true}
	case p < 3:
		return &statement{node: seq("EXPLAIN ", pick(g, "", "", "EXTENDED ", "PARTITIONS "), q.node), readOnly: true, advisory: true}
	case p < 4:
		return &statement{node: seq("EXPLAIN ANALYZE ", q.node), readOnly: true, advisory: true}
	case p < 7:
		return &statement{node: g.mistake(q.node), readOnly: true, advisory: true, anyError: true}
	case p < 9 && !g.mysql8: // MySQL 8 drops the order of a derived table in a join
		return g.numberedRows()
	}
	return &statement{node: q.node, readOnly: true, ordered: q.ordered}
}

// indexedQuery returns a plain query over the columns of one index, for which the optimizer has the most plans to
// choose from.
func (g *generator) indexedQuery() *statement {
	t, ok := pickIf(g, g.tables, func(t *table) bool { return t.indexed != nil && (t.rows > 100 || !g.large) })
	if !ok {
		return nil
	}
	columns := pick(g, t.indexed...)
	if g.chance(30) {
		columns = slices.Concat(columns, pick(g, append(t.indexed, t.key)...))
	}
	s := &scope{loops: t.rows}
	for _, c := range columns {
		if r := (reference{t.name, c}); !slices.Contains(s.references, r) {
			s.references = append(s.references, r)
		}
	}
	g.workMax = 0
	where := g.maybe(75, " WHERE ", g.predicate(s, pick(g, 0, 0, 1, 2)))
	prefix := s.references[:1+g.IntN(len(s.references))]
	var keys []string
	exact := true
	for _, r := range prefix {
		keys, exact = append(keys, r.name), exact && r.class.exact() && !r.bits
	}
	list, last := strings.Join(keys, ", "), s.references[min(len(prefix), len(s.references)-1)]
	extremes := seq("COUNT(*)")
	if last.class.exact() && !last.bits && (last.class != word || last.values == nil) {
		extremes = pick(g, seq("MIN(", last.name, ")"), seq("MAX(", last.name, ")"), seq("MIN(", last.name, "), MAX(", last.name, ")"), seq("COUNT(DISTINCT ", last.name, ")"))
	}
	switch p := g.IntN(100); {
	case p < 15:
		return &statement{node: seq("SELECT ", extremes, " FROM ", t.name, where), readOnly: true}
	case p < 40 && exact:
		return &statement{node: seq("SELECT ", list, opt(", ", extremes), " FROM ", t.name, where, " GROUP BY ", list), readOnly: true, ordered: !g.mysql8}
	case p < 50 && exact:
		return &statement{node: seq("SELECT DISTINCT ", list, " FROM ", t.name, where), readOnly: true}
	case p < 80 && t.key != nil:
		order := strings.ReplaceAll(list+", "+names(t.key)+",", ",", pick(g, ",", " DESC,"))
		return &statement{node: seq("SELECT ", pick(g, "*", list), " FROM ", t.name, where, " ORDER BY ", strings.TrimSuffix(order, ","), g.limit(shape{}, new(query))), readOnly: true, ordered: true}
	}
	return &statement{node: seq("SELECT ", pick(g, "*", list), " FROM ", t.name, where), readOnly: true}
}

// numberedRows numbers the rows of a sorted derived table, and adds up a column, in user variables.
func (g *generator) numberedRows() *statement {
	q := g.selection(g.outermost(), shape{classes: []class{integer}, ordered: true, depth: 1})
	name := q.columns[0].name
	return &statement{readOnly: true, node: seq("SELECT @row := @row + 1 AS n, ", name, opt(", @sum := @sum + COALESCE(", name, " % 100, 0) AS total"),
		" FROM (", q.node, ") sorted, (SELECT @row := 0, @sum := 0) start")}
}

func (g *generator) lockClause() *node {
	if g.mysql8 {
		return g.maybe(25, pick(g, " FOR UPDATE", " FOR SHARE"), pick(g, "", " NOWAIT", " SKIP LOCKED"))
	}
	return g.maybe(15, pick(g, " FOR UPDATE", " LOCK IN SHARE MODE"))
}
