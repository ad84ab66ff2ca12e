package mysqlapps

import (
	"slices"
	"strings"
)

// A reference is a name that an expression can use: a column, an alias or a variable.
type reference struct {
	qualifier string
	*column
}

// hiddenIn reports whether a subquery cannot use the name.
func (r reference) hiddenIn(s *scope) bool {
	return r.aggregated || r.qualifier == "" && s.count(r.name) > 0
}

// A scope holds what an expression can refer to.
type scope struct {
	references []reference
	outer      *scope
	grouped    *scope // not nil: aggregates over this scope are allowed
	qualify    bool   // a bare name could mean something else
	loops      int    // how often nested loops would evaluate an expression here
}

func (s *scope) count(name string) (n int) {
	for _, r := range s.references {
		if r.name == name {
			n++
		}
	}
	return n
}

// withoutAliases returns a copy of the scope, in which the select items of enclosing queries have no names.
func (s *scope) withoutAliases() *scope {
	if s == nil {
		return nil
	}
	c := *s
	c.references, c.outer = slices.DeleteFunc(slices.Clone(s.references), func(r reference) bool { return r.alias }), s.outer.withoutAliases()
	return &c
}

// name returns a reference as an expression, qualified unless that is certainly unnecessary.
func (g *generator) name(s *scope, r reference, local bool) *node {
	text := r.name
	if r.qualifier != "" && (!local || s.qualify || s.count(r.name) != 1 || g.chance(60)) {
		text = r.qualifier + "." + text
	}
	if r.bits {
		return &node{text: "(" + text + " + 0)", class: r.class, unsigned: true}
	}
	return &node{text: text, class: r.class, column: r.column, unsigned: r.unsigned}
}

// reference returns a name of class c, or of any class if c is `none`. It returns nil if the scope has no such name.
func (g *generator) reference(s *scope, c class) *node {
	for at := s; at != nil; at = at.outer {
		if at.outer != nil && len(at.outer.references) > 0 && g.chance(12) {
			continue
		}
		r, ok := pickIf(g, at.references, func(r reference) bool {
			return (at == s || !r.hiddenIn(s)) && (c == none || r.class == c)
		})
		if ok {
			return g.name(at, r, at == s)
		}
	}
	return nil
}

// someClass returns a class of which the scope is likely to have a column.
func (g *generator) someClass(s *scope, exact bool) class {
	if s.grouped != nil {
		s = s.grouped
	}
	if g.later && !exact && g.chance(25) {
		return pick(g, instant, document)
	}
	if r, ok := pickIf(g, s.references, func(r reference) bool { return !exact || r.class.exact() }); ok && g.chance(95) {
		return r.class
	}
	return pick(g, integer, integer, decimal, word, date)
}

// constant returns a literal that has its class's type in any context.
func (g *generator) constant(c class) *node {
	v := g.value(c)
	if cast := castTypes[c]; cast != "" {
		v = "CAST(" + pick(g, classes[c].common...) + " AS " + cast + ")"
	}
	return &node{text: v, class: c}
}

var castTypes = map[class]string{date: "DATE", datetime: "DATETIME", clock: "TIME", blob: "BINARY", instant: "DATETIME(3)", document: "JSON"}

// parameter returns a literal that prepared statements bind, and that changes when the statement is repeated.
func (g *generator) parameter(draw func() string) *node {
	if g.stored {
		return &node{text: draw()}
	}
	return &node{text: draw(), redraw: draw}
}

func (g *generator) leaf(s *scope, c class) *node {
	if s.grouped != nil && g.chance(65) {
		if n := g.aggregate(s.grouped, c); n != nil {
			return n
		}
	}
	if n := g.reference(s, c); n != nil && g.chance(90) {
		return n
	}
	// A trigger may assign the variable while the statement reads it.
	if name := sessionVariables[c]; name != "" && !g.inView && g.changing == 0 && g.uncallable&g.triggered() == 0 && g.chance(15) {
		return &node{text: name, class: c, unsigned: c == integer}
	}
	return g.constant(c)
}

var sessionVariables = map[class]string{integer: "@i", word: "@s"}

// expression returns an expression of a class. It cannot fail, since whether it is evaluated depends on the plan.
func (g *generator) expression(s *scope, c class, depth int) *node {
	if c == boolean {
		return g.predicate(s, depth)
	}
	if depth <= 0 || g.chance(30) {
		return g.leaf(s, c)
	}
	var n *node
	switch p := g.IntN(100); {
	case p < 55:
		n = g.builtin(s, c, depth)
	case p < 78:
		n = g.conditional(s, c, depth)
	case p < 90:
		n = g.scalarSubquery(s, c, depth)
	default:
		n = g.functionCall(s, c, depth)
	}
	if n == nil {
		return g.leaf(s, c)
	}
	return n
}

func (g *generator) conditional(s *scope, c class, depth int) *node {
	e := func() *node { return g.expression(s, c, depth-1) }
	if c == year { // its functions return plain numbers, which compare differently
		return nil
	}
	switch g.IntN(8) {
	case 0, 1:
		return typed(c, "IF(", g.predicate(s, depth-1), ", ", e(), ", ", e(), ")")
	case 2:
		if c == datetime && g.chance(30) {
			return typed(c, "CAST(COALESCE(", e(), ", ", g.expression(s, date, depth-1), ") AS DATETIME)")
		}
		return typed(c, "COALESCE(", e(), opt(", ", e()), ")")
	case 3:
		return typed(c, "IFNULL(", e(), ", ", e(), ")")
	case 4:
		return typed(c, "CASE WHEN ", g.predicate(s, depth-1), " THEN ", e(), g.maybe(40, " WHEN ", g.predicate(s, 0), " THEN ", e()), g.maybe(70, " ELSE ", e()), " END")
	case 5:
		k := pick(g, integer, word)
		return typed(c, "CASE ", g.expression(s, k, depth-1), " WHEN ", g.value(k), " THEN ", e(), opt(" WHEN ", g.value(k), " THEN ", e()), g.maybe(70, " ELSE ", e()), " END")
	}
	if c == document || c == phrase || c == instant { // 5.7 rounds the fraction in NULLIF, and makes a string of LEAST
		return nil
	}
	if c == word || c == blob { // MySQL's GREATEST and LEAST mix up the buffers of computed strings
		depth = 0
	}
	if c == clock { // both originals garble NULLIF of a TIME and NULL
		return typed(c, pick(g, "GREATEST(", "LEAST("), e(), ", ", e(), ")")
	}
	return typed(c, pick(g, "NULLIF(", "GREATEST(", "LEAST("), e(), ", ", e(), ")")
}

func (g *generator) builtin(s *scope, c class, depth int) *node {
	for range 4 {
		f, ok := pickIf(g, builtins[c], func(f *builtin) bool {
			return (!f.warns || !g.quiet) && (!f.later || g.later) && (!f.mysql8 || g.mysql8) && (!g.inView || !f.unprintable())
		})
		if !ok {
			return nil
		}
		// Prefer a function whose first operand can be a column.
		if len(f.operands) == 0 || g.reference(s, f.operands[0].class) != nil || s.grouped != nil || g.chance(20) {
			return g.apply(s, f, depth)
		}
	}
	return nil
}

func (g *generator) apply(s *scope, f *builtin, depth int) *node {
	var parts []any
	for i, o := range f.operands {
		var n *node
		switch {
		case o.choices != nil && f.takesExpression(i) && g.chance(10):
			n = g.computedArgument(s, o.choices)
		case o.choices != nil:
			n = &node{text: pick(g, o.choices...)}
		case o.signed:
			if n = g.expression(s, o.class, depth-1); n.unsigned {
				n = typed(integer, "CAST(", n, " AS SIGNED)").seal()
				n.unsigned = false
			}
		default:
			n = g.expression(s, o.class, depth-1)
		}
		if f.texts[i] == "REPEAT(LEFT(" && hasSealed(n) { // MySQL's REPEAT would overwrite the cached result of a subquery
			n = g.leaf(s, o.class)
		}
		// MySQL takes STRCMP for a boolean, and its plan decides whether a view's condition is still one.
		if f.class == document && n.class == integer && (n.column != nil && n.column.sql == "" || hasPrefix(n.String(), "STRCMP(")) {
			n = typed(integer, "(", n, " + 0)").seal()
		}
		parts = append(parts, f.texts[i], n)
	}
	n := typed(f.class, append(parts, f.texts[len(f.operands)])...)
	n.unsigned = n.unsigned || f.unsigned
	return n
}

// computedArgument stands for an argument that is usually a literal, such as a scale, a format or a pattern. Functions
// have shortcuts and caches for such literals.
func (g *generator) computedArgument(s *scope, choices []string) *node {
	literal := pick(g, choices...)
	if by := g.reference(s, integer); by != nil && literal[0] == '\'' && g.chance(60) {
		return seq("IF(", by.text, " % 2 = 0, ", literal, ", ", pick(g, choices...), ")")
	}
	return seq("(SELECT ", literal, ")")
}

// rowConstant returns one of two constants, chosen by a column.
func (g *generator) rowConstant(s *scope, c class) *node {
	condition := g.comparedWithValue(s)
	return typed(c, "CASE ", condition, " WHEN 1 THEN ", g.constant(c), " WHEN 0 THEN ", g.constant(c), " END").seal()
}

func (g *generator) comparedWithValue(s *scope) string {
	r := pick(g, s.references...)
	if r.class == document {
		return g.name(s, r, true).text + " IS NULL"
	}
	return g.name(s, r, true).text + " > " + classes[r.class].common[1]
}

// aggregate returns an aggregate of a class over the rows of a scope, or nil.
func (g *generator) aggregate(rows *scope, c class) *node {
	s := &scope{references: rows.references, loops: rows.loops, qualify: rows.qualify} // columns of the outer query would move the aggregate to that query
	operand := func(c class) *node {
		if n := g.reference(s, c); n != nil && g.chance(75) {
			return n
		}
		if n := g.expression(s, c, 1); mentionsColumn(n) {
			return n.seal()
		}
		return g.rowConstant(s, c) // MySQL treats the aggregate of a constant as a constant
	}
	distinct := pick(g, "", "", "", "DISTINCT ")
	var n *node
	switch p := g.IntN(10); {
	case c == integer && p < 3:
		n = typed(c, "COUNT(*)")
	case c == integer && p < 6:
		if k := g.someClass(s, false); k != document {
			e := operand(k)
			if (g.quiet || g.inView) && e.column == nil && (k == word || k == phrase || k == blob) { // see generator.item
				e = typed(k, "CONCAT(", e, ")").seal()
			}
			n = typed(c, "COUNT(", distinct, e, ")")
		}
	case c == integer && p < 7:
		n = typed(c, pick(g, "BIT_OR(", "BIT_XOR("), operand(integer), " & 255)")
		n.unsigned = true
	case (c == integer || c == decimal) && p < 9 && p%2 == 0, c == decimal && p < 5:
		n = typed(c, "SUM(", distinct, operand(c), ")")
	case c == decimal && p < 7:
		n = typed(c, "ROUND(AVG(", distinct, operand(pick(g, integer, decimal)), "), 2)")
	case c == word && p < 4 && rows.loops < 40:
		e := operand(pick(g, word, integer))
		if e.column == nil { // by position, since two copies of an expression are two keys
			n = typed(c, "GROUP_CONCAT(", distinct, e, " ORDER BY 1", pick(g, "", " DESC"), ")")
		} else {
			n = typed(c, "GROUP_CONCAT(", distinct, e.text, " ORDER BY ", e.text, pick(g, "", " DESC"), pick(g, "", " SEPARATOR '-'"), ")")
		}
	case c.exact():
		e := operand(c)
		if c == word && (e.column == nil || e.column.values != nil) { // an index orders an ENUM by its numbers
			e = typed(c, "CONCAT(", e, ")").seal()
		}
		n = typed(c, pick(g, "MIN(", "MAX("), e, ")")
	}
	if n == nil {
		return nil
	}
	return n.seal()
}

// functionCall calls a stored function that has no effects, or returns nil.
func (g *generator) functionCall(s *scope, c class, depth int) *node {
	f, ok := pickIf(g, g.routines, func(r *routine) bool {
		return r.returns == c && r.pure && (r.lookup || g.mayRunPrograms()) && r.reads&(g.changing|g.uncallable|g.unreadable) == 0 && r.work*s.loops <= g.workMax
	})
	if !ok {
		return nil
	}
	g.reads |= f.reads
	g.work += f.work * s.loops
	return typed(c, f.name, "(", g.arguments(s, f, depth-1), ")")
}

func (g *generator) scalarSubquery(s *scope, c class, depth int) *node {
	if !c.exact() || !g.affords(s) {
		return nil
	}
	q := g.query(s, shape{classes: []class{c}, single: true, depth: depth - 1})
	n := typed(c, "(", q.node, ")").seal()
	n.unsigned = q.columns[0].unsigned
	return n
}

var comparisons = []string{" = ", " = ", " = ", " <> ", " < ", " <= ", " > ", " >= ", " <=> "}

// predicate returns a condition.
func (g *generator) predicate(s *scope, depth int) *node {
	if depth <= 0 {
		return g.simplePredicate(s, 0)
	}
	p := func() *node { return g.predicate(s, depth-1) }
	switch n := g.IntN(100); {
	case n < 18:
		return typed(boolean, "(", p(), " AND ", p(), g.maybe(20, " AND ", g.predicate(s, 0)), ")")
	case n < 32:
		return typed(boolean, "(", p(), " OR ", p(), g.maybe(20, " OR ", g.predicate(s, 0)), ")")
	case n < 37:
		return typed(boolean, "(NOT (", p(), "))")
	case n < 38:
		return typed(boolean, "(", p(), " XOR ", p(), ")")
	case n < 40:
		return typed(boolean, "((", p(), ") IS ", pick(g, "", "NOT "), pick(g, "TRUE", "FALSE"), ")")
	case n < 58 && g.affords(s):
		return g.subqueryPredicate(s, depth)
	case n < 62:
		if n := g.builtin(s, boolean, depth); n != nil {
			return n
		}
	}
	return g.simplePredicate(s, depth)
}

// comparable returns a class whose values can be compared.
func (g *generator) comparable(s *scope) class {
	if c := g.someClass(s, false); c != document {
		return c
	}
	return integer
}

// comparand returns a source of literals to compare with an expression.
func (g *generator) comparand(left *node) func() *node {
	quoted, quiet := g.often("quoted number", 10) || left.class == largeID && g.chance(40), g.quiet
	if left.class == largeID && hasPrefix(left.text, "NEW.", "OLD.", "VALUES(") { // MySQL would compare doubles
		quoted = false
	}
	return func() *node {
		if g.mysql8 && left.class == instant && left.column != nil && left.column.origin == nil { // MySQL rounds a longer fraction to look it up in a derived table
			return g.parameter(func() string { return pick(g, classes[instant].common...) })
		}
		if left.column == nil || left.column.sql == "" {
			return g.parameter(func() string { return g.value(left.class) })
		}
		return g.parameter(func() string { return g.comparedValue(left.column, quoted, quiet) })
	}
}

// withoutNull wraps a source of literals so that it never returns NULL.
func withoutNull(source func() *node) func() *node {
	return func() *node {
		n := source()
		for n.text == "NULL" {
			n = source()
		}
		if draw := n.redraw; draw != nil {
			first := n.text
			n.redraw = func() string { return strings.Replace(draw(), "NULL", first, 1) }
		}
		return n
	}
}

// replaceNull returns a value for a column that is like v, but never NULL. It leaves the keyword DEFAULT as it is.
func (g *generator) replaceNull(v *node, c *column) *node {
	switch text := v.String(); {
	case text == "DEFAULT":
		return v
	case text == "NULL":
		return seq(c.harmless())
	case v.class == none && v.children == nil: // a literal
		return withoutNull(func() *node { return v })()
	case c.values != nil:
		return seq("COALESCE(", v, ", ", c.harmless(), ")")
	}
	return seq("COALESCE(", v, ", ", g.constant(c.class), ")")
}

// search returns a full-text search, or nil.
func (g *generator) search(s *scope) *node {
	r, ok := pickIf(g, s.references, func(r reference) bool {
		return r.searchable && r.qualifier != "" && r.qualifier != "NEW" && r.qualifier != "OLD"
	})
	if !ok || s.grouped != nil || g.changing != 0 {
		return nil
	}
	against := pick(g, "'apples'", "'green order'", "'pears tea'", "'+apples -pears' IN BOOLEAN MODE", "'appl*' IN BOOLEAN MODE", "'+green +(order pears)' IN BOOLEAN MODE", `'"green apples"' IN BOOLEAN MODE`)
	return typed(boolean, "MATCH (", r.qualifier, ".", r.name, ") AGAINST (", against, ")", " > 0")
}

func (g *generator) simplePredicate(s *scope, depth int) *node {
	if n := g.search(s); n != nil && g.chance(12) {
		return n
	}
	c := g.comparable(s)
	left := g.leaf(s, c)
	if g.chance(35) {
		left = g.expression(s, c, depth)
	}
	value, not, comparisons := g.comparand(left), pick(g, "", "", "", " NOT"), comparisons
	if g.permissive && g.chance(75) {
		not, comparisons = " NOT", []string{" <> ", " <> ", " <= ", " >= "}
	}
	switch n := g.IntN(100); {
	case n < 12:
		return typed(boolean, left, " IS", not, " NULL")
	case n < 22:
		if c >= date && c != blob { // if one bound is NULL, MySQL confuses the two bounds unless it uses an index
			value = withoutNull(value)
		}
		return typed(boolean, left, not, " BETWEEN ", value(), " AND ", value())
	case n < 36 || g.often("list", 0):
		withLeaf := g.chance(10) && c != largeID
		if withLeaf && c == clock { // beside a column, MySQL compares '12:30' as a string
			value = g.comparand(&node{class: c})
		}
		items := []*node{value()}
		if left.class == integer && left.column != nil { // both originals round a lone fraction to look it up in a unique key
			items = append(items, value())
		}
		for range g.IntN(4) {
			items = append(items, opt(value()))
		}
		if withLeaf {
			items = append(items, opt(g.leaf(s, c)))
		}
		return typed(boolean, left, not, " IN (", commas(items), ")")
	case n < 52 && (c == word || c == phrase):
		return typed(boolean, left, not, " LIKE ", g.parameter(func() string { return pick(g, likePatterns...) }))
	case n < 40:
		second := g.leaf(s, g.comparable(s))
		element := func(e *node) *node {
			// In a row, MySQL compares a quoted id as a double, a time as a string, and a DATETIME with 20200131 as a number.
			if e.class == largeID || e.class == clock || e.class == datetime {
				return g.parameter(func() string { return g.value(e.class) })
			}
			return g.comparand(e)()
		}
		row := func() *node { return seq("(", element(left), ", ", element(second), ")") }
		if g.chance(50) {
			return typed(boolean, "(", left, ", ", second, ")", not, " IN (", row(), opt(", ", row()), ")")
		}
		operator := pick(g, comparisons...)
		if len(s.references) == 0 || s.references[0].qualifier != s.references[len(s.references)-1].qualifier {
			operator = " = " // MySQL assumes that any row comparison rejects the NULLs of an outer join
		}
		return typed(boolean, "(", left, ", ", second, ")", operator, row())
	case n < 62:
		return g.comparison(left, pick(g, comparisons...), g.expression(s, g.neighbour(c), depth))
	case n < 65:
		return typed(boolean, value(), pick(g, comparisons...), left)
	}
	return typed(boolean, left, pick(g, comparisons...), value())
}

// comparison compares two expressions. It avoids <=> between a nullable key and a program's variable, for which MySQL
// finds only one of the NULLs in a unique index.
func (g *generator) comparison(left *node, operator string, right *node) *node {
	looksUp := func(key, value *node) bool {
		return key.column != nil && key.column.selected().keyed && !key.column.selected().notNull &&
			slices.ContainsFunc(g.variables, func(v reference) bool { return strings.Contains(value.String(), assignee(v)) })
	}
	if g.mysql8 && left.class == double && left.column != nil && right.column != nil && left.column.sql != right.column.sql && (operator == " = " || operator == " <=> ") {
		operator = " <= " // a hash join of MySQL does not round to the columns' decimals
	}
	if operator == " <=> " && (looksUp(left, right) || looksUp(right, left)) {
		operator = " = "
	}
	return typed(boolean, left, operator, right)
}

var likePatterns = strings.Fields("'a%' 'ab%' '%b' '%a%' '_b%' 'A%' 'ann' 'ann%' '%' 'o%n' 'jos_' 'x-_' 'new%' ''")

// neighbour usually returns c, and sometimes another class that compares with it.
func (g *generator) neighbour(c class) class {
	for _, family := range [][]class{{integer, decimal, double}, {word, phrase}, {date, datetime}} {
		if slices.Contains(family, c) && g.chance(15) {
			return pick(g, family...)
		}
	}
	return c
}

func (g *generator) exactNeighbour(c class) class {
	if other := g.neighbour(c); other.exact() {
		return other
	}
	return c
}

func (g *generator) subqueryPredicate(s *scope, depth int) *node {
	not := pick(g, "", "", "NOT ")
	sub := func(classes ...class) *node {
		return seq("(", g.query(s, shape{classes: classes, unlimited: true, depth: depth - 1}).node, ")").seal()
	}
	c := g.someClass(s, true)
	switch n := g.IntN(100); {
	case n < 10:
		if n := g.searchedColumn(s, not); n != nil {
			return n
		}
		fallthrough
	case n < 35:
		return typed(boolean, not, "EXISTS ", sub(integer))
	case n < 75:
		left, list := g.expression(s, c, depth-1), sub(g.exactNeighbour(c))
		if not != "" && strings.Contains(list.String(), " HAVING ") && g.changing != 0 { // MySQL sees the NULL of a removed group; a rule explains that only in a query
			return typed(boolean, "((", left, " IN ", list, ") IS NOT TRUE)")
		}
		return typed(boolean, left, " ", not, "IN ", list)
	case n < 85:
		return typed(boolean, "(", g.leaf(s, c), ", ", g.leaf(s, integer), ") ", not, "IN ", sub(c, integer))
	}
	left, operator, quantifier, list := g.leaf(s, c), pick(g, comparisons[:8]...), pick(g, "ANY ", "ALL "), sub(c)
	if text := list.String(); strings.Contains(text, " EXCEPT ") || strings.Contains(text, " INTERSECT ") { // MySQL would replace each operand's rows by the result of the comparison
		operator, quantifier = " = ", "ANY "
	}
	return typed(boolean, left, operator, quantifier, list)
}

// searchedColumn returns a condition that searches a column of any table for a value, written as an application would
// write it. It may return nil.
func (g *generator) searchedColumn(s *scope, not string) *node {
	r := g.readable(g.workMax / s.loops)
	c, ok := pickIf(g, r.columns, func(c *column) bool { return c.sql != "" && c.class != document && !c.bits && c.idsMax == 0 })
	if !ok {
		return nil
	}
	g.reads, g.work = g.reads|r.reads, g.work+r.work+r.rows
	value := g.parameter(func() string { return g.comparedValue(c, false, true) })
	alias := g.alias()
	column := seq("(SELECT ", alias, ".", c.name, " FROM ", r.name, " ", alias, ")").seal()
	if g.chance(30) {
		return typed(boolean, value, pick(g, comparisons[:8]...), pick(g, "ANY ", "ALL "), column)
	}
	return typed(boolean, value, " ", not, "IN ", column)
}

// equality returns a condition that joins a column of one list to one of another, or nil.
func (g *generator) equality(left, right []reference) *node {
	for range 6 {
		a, ok := pickIf(g, left, func(r reference) bool { return r.class != document && (r.idsMax > 0 || g.chance(40)) })
		if !ok {
			continue
		}
		if b, ok := pickIf(g, right, func(r reference) bool { return r.class == a.class && (a.idsMax == 0 || r.idsMax > 0 || g.chance(30)) }); ok {
			return g.comparison(g.name(nil, a, false), pick(g, " = ", " = ", " = ", " = ", " = ", " = ", " = ", " <=> ", " < "), g.name(nil, b, false))
		}
	}
	return nil
}
