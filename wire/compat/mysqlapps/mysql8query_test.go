package mysqlapps

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// withCommonTables returns a query with a WITH clause.
func (g *generator) withCommonTables(outer *scope, want shape) query {
	before := g.common
	defer func() { g.common = before }()
	with := g.withClause(outer, want.depth-1)
	q := g.queryBody(outer, want)
	if last := g.common[len(g.common)-1]; g.inView && !strings.Contains(q.String(), last.name+" ") { // MySQL could not parse the text that it stores
		definitions := with.children[1]
		definitions.children = definitions.children[:1]
	}
	q.node = seq(with, q.node)
	return q
}

func (g *generator) writeWithCTE(s *statement, target *relation) {
	with := g.withClause(g.outermost(), 0)
	pick(g, g.update, g.delete, g.multiUpdate, g.multiDelete)(s, target)
	s.node, g.common = seq(with, s.node), nil
}

// withClause brings common tables into scope.
func (g *generator) withClause(outer *scope, depth int) *node {
	keyword := "WITH "
	var definitions []*node
	for range pick(g, 1, 1, 2) {
		name, saved, work := "common_"+g.alias(), g.context, g.work
		g.workMax, g.variables = g.workMax/outer.loops, g.localVariables()
		if g.stored { // MySQL would open a temporary table for each reference, and a handler would disguise its refusal
			g.unreadable |= g.hideable
		}
		var q query
		if g.chance(25) {
			keyword, q = "WITH RECURSIVE ", g.recursion(name)
		} else {
			q = g.query(g.outermost(), shape{depth: depth})
		}
		g.context, q.name, q.work = saved, name, g.work-work
		definitions, g.common = append(definitions, opt(name, " AS (", q.node, ")").seal()), append(slices.Clip(g.common), &q.relation)
	}
	return opt(keyword, commas(definitions), " ")
}

// recursion returns a query that follows a table's integer columns from row to row, for at most three steps.
func (g *generator) recursion(name string) query {
	r := g.readable(smallRows)
	isLink := func(c *column) bool { return c.class == integer && !c.unsigned }
	if r == nil || r.reads&g.hideable != 0 || !slices.ContainsFunc(r.columns, isLink) {
		r = g.digits
	}
	g.reads |= r.reads
	alias := g.alias()
	rows := &scope{references: r.references(alias), loops: smallRows, qualify: true}
	link := func() string {
		c, _ := pickIf(g, r.columns, isLink)
		return alias + "." + c.name
	}
	q := query{relation: relation{rows: 4 * smallRows, columns: []*column{{name: "i1", columnType: columnType{class: integer}}, {name: "i2", columnType: columnType{class: integer}}}}}
	q.node = seq("SELECT CAST(", link(), " % 1000 AS SIGNED) AS i1, 0 AS i2 FROM ", r.name, " ", alias, g.maybe(60, " WHERE ", g.predicate(rows, 0)),
		" UNION SELECT ", link(), " % 1000, up.i2 + 1 FROM ", name, " up", pick(g, " JOIN ", " LEFT JOIN "), r.name, " ", alias, " ON ", link(), " = up.i1 WHERE up.i2 < 3")
	return q
}

var setOperator = regexp.MustCompile(` (UNION|INTERSECT|EXCEPT) `)

// joinLateral joins a derived table or a JSON_TABLE that reads the tables before it.
func (g *generator) joinLateral(f from, outer *scope, depth int) from {
	left := &scope{references: f.references, outer: g.outermost(), loops: outer.loops * f.rows, qualify: true}
	if !g.affords(left) {
		return f
	}
	s := &source{alias: g.alias()}
	var n *node
	if doc := g.reference(left, document); doc != nil && doc.column.origin == doc.column && g.chance(70) { // MySQL refuses the column of a view in some joins
		s.relation = &relation{rows: 3, columns: []*column{{name: "i1", columnType: columnType{class: integer, unsigned: true}}, {name: "i2", columnType: columnType{class: integer}}}}
		n = seq("JSON_TABLE(", doc.text, ", ", pick(g, "'$.c[*]'", "'$[*]'", "'$'"), " COLUMNS (i1 FOR ORDINALITY, i2 INT PATH ", pick(g, "'$'", "'$.a'"), g.maybe(30, " DEFAULT '7' ON EMPTY"), "))")
	} else {
		q := g.query(left, shape{depth: depth - 1})
		if text := q.String(); (q.ordered || setOperator.MatchString(text)) && strings.Contains(text, " GROUP BY ") { // MySQL can merge the groups
			return f
		}
		s.relation, n = &q.relation, seq("LATERAL (", q.node, ")").seal()
	}
	return from{seq(f.node, tagged(s, pick(g, " JOIN ", " LEFT JOIN "), n, " AS ", s.alias, " ON TRUE")), append(f.sources, s), slices.Concat(f.references, s.references(s.alias)), f.rows * max(s.rows, 1)}
}

// windowFunction sometimes returns a window function for a select list, and otherwise nil.
func (g *generator) windowFunction(s *selection, c class) *node {
	if !g.mysql8 || !c.exact() || len(s.scope.references) == 0 || s.rows > 200 || s.want.unlimited || !g.often("window", 6) { // MySQL refuses windows in most IN subqueries
		return nil
	}
	if g.quiet && s.scope.outer != nil && s.scope.outer.loops > 1 { // in a strict write, MySQL finds zero dates in the window's own table
		return nil
	}
	own := *s.scope
	own.outer, own.qualify = nil, true
	key := func(clause, direction string) *node {
		if r, ok := pickIf(g, own.references, func(r reference) bool { return r.class != document }); ok {
			return opt(clause, g.name(&own, r, true).text, direction)
		}
		return nil
	}
	partition := g.maybe(60, key("PARTITION BY ", ""))
	operand := g.leaf(&own, c).String()
	if c == word { // MIN and MAX would order an ENUM by its numbers
		operand = "CONCAT(" + operand + ")"
	}
	calls := []string{"MIN(" + operand + ")", "MAX(" + operand + ")"}
	if c == integer || c == decimal {
		calls = append(calls, "SUM("+operand+")")
	}
	if c == integer {
		calls = append(calls, "COUNT("+operand+")", "RANK()", "DENSE_RANK()")
	}
	order := g.maybe(70, key(" ORDER BY ", g.direction()))
	if total := g.totalOrder(s); total != "" && g.chance(70) {
		order = seq(" ORDER BY ", key("", g.direction()+", "), total,
			g.maybe(50, " ROWS BETWEEN ", pick(g, "UNBOUNDED PRECEDING", "2 PRECEDING", "CURRENT ROW"), " AND ", pick(g, "CURRENT ROW", "1 FOLLOWING", "UNBOUNDED FOLLOWING")))
		calls = append(calls, "LAG("+operand+")", "LEAD("+operand+", 2, "+operand+")", "FIRST_VALUE("+operand+")", "LAST_VALUE("+operand+")", "NTH_VALUE("+operand+", 2)")
		if c == integer {
			calls = append(calls, "ROW_NUMBER()", "ROW_NUMBER()", "NTILE(3)")
		}
	}
	n := typed(c, pick(g, calls...), " OVER (", partition, order, ")").seal()
	n.unsigned = c == integer
	return n
}

// totalOrder returns the columns that identify a row of an ungrouped query, or "".
func (g *generator) totalOrder(s *selection) string {
	var keys []string
	for _, f := range s.from.sources {
		if f.key == nil || s.scope != s.rowScope {
			return ""
		}
		for _, c := range f.key {
			keys = append(keys, f.alias+"."+c.name)
		}
	}
	return strings.Join(keys, ", ")
}

// groupByKey selects columns that depend on the keys of GROUP BY, or asks for the levels of a ROLLUP. It may return nil.
func (g *generator) groupByKey() *statement {
	t := pick(g, g.tables...)
	if t.key == nil {
		return nil
	}
	tail := seq(", COUNT(d.n) AS n FROM ", t.name, pick(g, " JOIN", " LEFT JOIN"), " (VALUES ROW(1), ROW(2), ROW(5)) d (n) ON d.n < id GROUP BY ", names(t.key))
	if g.chance(40) {
		return &statement{node: seq("SELECT id, GROUPING(", names(t.key), ") AS level", tail, " WITH ROLLUP", g.maybe(30, " HAVING GROUPING(id) = ", g.IntN(2))), readOnly: true}
	}
	return &statement{node: seq("SELECT ", pick(g, t.columns...).name, tail), readOnly: true}
}

// compareRollupKey compares a TIME key of ROLLUP with a literal whose text has another order than its value. It may return nil.
func (g *generator) compareRollupKey() *statement {
	t := pick(g, g.tables...)
	c, ok := pickIf(g, t.columns, func(c *column) bool { return c.class == clock })
	if !ok {
		return nil
	}
	test := func() *node { return seq(c.name, pick(g, comparisons...), pick(g, shortTimes...)) }
	return &statement{readOnly: true,
		node: seq("SELECT ", c.name, ", ", test(), " AS x, COUNT(*) AS n FROM ", t.name, " GROUP BY ", c.name, " WITH ROLLUP", g.maybe(50, " HAVING ", test()))}
}

// unnamedItems selects expressions whose text becomes their column's name.
func (g *generator) unnamedItems() *statement {
	t := pick(g, g.tables...)
	var items []*node
	for _, c := range t.columns {
		forms := append(map[class][]string{largeID: {"%s DIV 3"}, decimal: {"%s*3", "- %s+1"}, document: {"%s->'$.a'", "%s->>'$.b'"}}[c.class], "(%s IS NULL)", "(%s)", "(%s<=>%[1]s)")
		items = append(items, opt(fmt.Sprintf(pick(g, forms...), pick(g, "", "a1.")+c.name)))
	}
	n := seq("SELECT ", commas(items), " FROM ", t.name, " a1")
	return &statement{node: pick(g, n, seq("SELECT * FROM (", n, ") a2"), seq("WITH a2 AS (", n, ") TABLE a2")), readOnly: true}
}

// carryThroughCTE checks that a common table keeps a column's type, a condition's truth and a quotient's hidden digits.
func (g *generator) carryThroughCTE() *statement {
	t, _ := pickIf(g, g.tables, func(t *table) bool { return t.rows < 100 })
	c, _ := pickIf(g, t.columns, func(c *column) bool { return c.class.exact() && !c.bits })
	switch p := g.IntN(3); {
	case p == 0 && (c.class == integer || c.class == decimal):
		return &statement{node: seq("WITH c AS (SELECT ", c.name, " / ", pick(g, 3, 7, 30), " AS v FROM ", t.name, ") SELECT ROUND(v * 1500, 2) AS v FROM c"), readOnly: true}
	case p == 1:
		return &statement{node: seq("WITH c AS (SELECT ", c.name, " AS v, id > 2 AS flag FROM ", t.name, ") SELECT JSON_ARRAY(v, flag, v IS NULL) AS v FROM c"), readOnly: true}
	}
	return &statement{readOnly: true, ordered: true,
		node: seq("WITH RECURSIVE c AS (SELECT ", c.name, " AS v, 0 AS n FROM ", t.name, pick(g, " UNION", " UNION ALL"), " SELECT v, n + 1 FROM c WHERE n < 2) SELECT * FROM c ORDER BY v, n")}
}
