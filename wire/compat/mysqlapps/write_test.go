package mysqlapps

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// write returns a statement that changes rows, or nil if there is no table that it may change.
func (g *generator) write() *statement {
	target, ok := pickIf(g, g.relations, func(r *relation) bool {
		return r.table != nil && g.reach(r.table)&g.unwritable == 0 && r.reads&g.unreadable == 0 && (!g.singleRow || r.key != nil && r.table.triggers == 0 && !r.joinView) && !(r.noInsert && (g.singleRow || r.joinView)) &&
			(g.mayRunPrograms() || g.reach(r.table)&g.triggered() == 0) && (r.rows < 100 || !g.stored && g.chance(30)) && (r == &r.table.relation || g.chance(50) && r.reads&g.hidden == 0)
	})
	if !ok {
		return nil
	}
	saved := g.context
	defer func() { g.context = saved }()
	g.changing, g.quiet = g.reach(target.table), g.quiet || g.strict
	g.reads |= target.reads
	s := &statement{counted: true, writes: g.changing}
	switch p := g.IntN(100); {
	case g.mysql8 && p < 5 && target == &target.table.relation && !g.singleRow:
		g.writeWithCTE(s, target)
	case target.noInsert && !g.singleRow && !target.joinView:
		pick(g, g.update, g.delete)(s, target)
	case target.checkedJoin:
		g.multiUpdate(s, target)
	case p < 32, g.singleRow && p < 50:
		g.insertValues(s, target)
	case g.singleRow && p < 85:
		rows := &scope{references: target.references(target.name), outer: g.outermost(), loops: 1}
		set, _ := g.assignments(rows, target, "", func(c *column) bool { return !c.keyed || g.chance(50) })
		s.node = seq("UPDATE ", target.name, " SET ", set, " WHERE ", g.oneRow(target, ""))
	case g.singleRow:
		s.node = seq("DELETE FROM ", target.name, " WHERE ", g.oneRow(target, ""))
	case p < 44 || g.often("insert select", 0) && g.chance(30):
		g.insertSelect(s, target)
	case p < 72 && !target.joinView:
		g.update(s, target)
	case p < 84 || target.joinView:
		g.multiUpdate(s, target)
	case p < 95:
		g.delete(s, target)
	default:
		g.multiDelete(s, target)
	}
	if !g.stored && g.chance(2) {
		s.node, s.anyError = g.unknownName(s.node), true
	} else if m := valueList.FindStringIndex(s.node.String()); m != nil && !g.stored && g.chance(1) { // one value too many
		s.node, s.anyError = seq(s.node.String()[:m[1]], "1, ", s.node.String()[m[1]:]), true
	}
	g.writes |= s.writes
	g.work += target.rows
	return s
}

// byColumn returns the commonest kind of statement, which reads or deletes the rows that have some values in one column.
func (g *generator) byColumn() *statement {
	t := pick(g, g.tables...)
	c, _ := pickIf(g, t.columns, func(c *column) bool { return c.class != document && !c.bits })
	g.quiet = g.strict
	column := &node{text: c.name, class: c.class, column: c}
	value := g.comparand(column)
	where := pick(g, seq(" WHERE ", column, " = ", value()), seq(" WHERE ", column, " IN (", value(), ", ", value(), ")"))
	if g.chance(25) && t.rows < 100 && g.deletesInAnyOrder(t) {
		return &statement{node: seq("DELETE FROM ", t.name, where), counted: true, writes: g.reach(t)}
	}
	return &statement{node: seq("SELECT ", pick(g, "*", "id", "COUNT(*)"), " FROM ", t.name, where), readOnly: true}
}

var valueList = regexp.MustCompile(`^\w+ INTO \w+ (\([\w, ]+\) )?(VALUES \(|SELECT )`)

func (g *generator) outermost() *scope {
	return &scope{references: g.variables, loops: 1, qualify: true}
}

// insertedColumns returns the columns that an INSERT names.
func (g *generator) insertedColumns(target *relation) (columns []*column, list *node) {
	var items []*node
	for _, c := range target.columns {
		if c.origin != nil && (c.auto && g.chance(45) || !c.auto && (g.chance(80) || c.notNull && g.chance(90))) {
			columns, items = append(columns, c), append(items, tagged(c.origin, c.name))
		}
	}
	if columns == nil {
		return target.columns[:1], seq(" (", target.columns[0].name, ")")
	}
	return columns, seq(" (", commas(items), ")")
}

// newValue returns a value for a column: mostly a literal, or an expression over a scope.
func (g *generator) newValue(s *scope, c *column, computed int) *node {
	switch {
	case g.chance(3) && !(c.auto && g.zeroIDs) && !c.bits: // MySQL would store the id 0, and MyISAM overwrites the column after a BIT
		return seq("DEFAULT")
	case c.origin == c && c.idsMax == 0 && !c.notNull && s.count(c.name) == 1 && !s.qualify && g.chance(3):
		return seq("DEFAULT(", c.name, ")")
	case c.auto && g.chance(15):
		return seq(pick(g, "NULL", "NULL", "0"))
	case c.class == instant && g.chance(25):
		return pick(g, seq("FROM_UNIXTIME(", 1577836800000+g.Int64N(1e6), " / 1000)"), seq("CONVERT_TZ(", g.value(instant), ", '+00:00', '+09:00')"))
	case c.class == decimal && !g.stored && g.chance(2):
		return seq(g.value(decimal), " / ", pick(g, 0, 3, 7))
	case c.idsMax > 0 && g.chance(70), !g.chance(computed):
		return g.parameter(func() string { return g.storedValue(c) })
	case c.idsMax > 0: // a large id would exhaust AUTO_INCREMENT
		return seq("1 + ABS(", g.expression(s, integer, 1), " % ", c.idsMax, ")")
	case c.bits: // depending on its type, a negative number sets either no bits or all bits
		return seq("ABS(", g.expression(s, integer, pick(g, 1, 1, 2)), ")")
	case c.long && c.class != document:
		return seq("LEFT(", g.expression(s, c.class, 2), ", 40)")
	}
	return convertedFor(c, g.expression(s, c.class, pick(g, 1, 1, 2)))
}

// convertedFor returns an expression to store in a column. MySQL copies the bytes of a plain column of the same size,
// without checking the sign or rounding to FLOAT(m,d). An addition forces the conversion.
func convertedFor(c *column, e *node) *node {
	if e.column != nil && (c.class == integer && e.unsigned != c.unsigned || hasPrefix(c.sql, "FLOAT(", "DOUBLE(") && e.column.sql != c.sql) {
		return typed(c.class, "(", e, " + 0)").seal()
	}
	return e
}

// insertVerb returns the start of an INSERT or REPLACE, and whether ON DUPLICATE KEY UPDATE follows.
func (g *generator) insertVerb(target *relation) (verb string, upsert bool) {
	verb = pick(g, "INSERT INTO ", "INSERT INTO ", "INSERT INTO ", "INSERT IGNORE INTO ", "REPLACE INTO ")
	if (g.singleRow || target.joinView) && verb[0] == 'R' || verb == "INSERT IGNORE INTO " && (!g.mayIgnore(target.table) || target.table.children != nil) {
		verb = "INSERT INTO "
	}
	return verb + target.name, verb[0] == 'I' && g.often("upsert", 35)
}

// onDuplicate returns an ON DUPLICATE KEY UPDATE clause, whose expressions may also read the columns in `selected`.
func (g *generator) onDuplicate(target *relation, inserted []*column, selected []reference) *node {
	s := &scope{references: append(target.references(target.name), selected...), outer: g.outermost(), loops: smallRows, qualify: true}
	if target.joinView { // reading the other table is an error, which would often be the statement's second one
		s.references = slices.DeleteFunc(s.references, func(r reference) bool { return r.qualifier == target.name && r.origin == nil })
	}
	for _, c := range inserted {
		if c.class == document { // in 5.7, an assignment to the column overwrites its VALUES()
			continue
		}
		if g.mysql8 && g.stored && (g.watchful || g.nestedHandlers) { // MySQL warns at the first call that VALUES() is deprecated
			continue
		}
		value := *c
		value.name = "VALUES(" + c.name + ")"
		s.references = append(s.references, reference{"", &value})
	}
	if selected != nil && g.chance(40) {
		s.references = selected
	}
	saved := g.context
	defer func() { g.context = saved }()
	g.workMax = 0 // VALUES() means nothing in a subquery
	// MySQL may treat a row as changed if NULL replaces NULL. A rule explains the count, but not its consequences.
	g.assignsNoNull = g.stored || target.table.triggers != 0 || slices.ContainsFunc(target.table.columns, func(c *column) bool { return c.stamped })
	assignments, _ := g.assignments(s, target, target.name+".", func(c *column) bool { return !c.keyed || !c.auto && g.chance(20) })
	if id := target.columns[0]; id.auto && selected == nil && g.chance(20) {
		assignments = seq(assignments, opt(", ", target.name, ".", id.name, " = LAST_INSERT_ID(", target.name, ".", id.name, ")"))
	}
	return opt(" ON DUPLICATE KEY UPDATE ", assignments)
}

var storedFunction = regexp.MustCompile(`\bf\d+\(`)

func (g *generator) insertValues(s *statement, target *relation) {
	verb, upsert := g.insertVerb(target)
	columns, list := g.insertedColumns(target)
	computed := pick(g, 0, 0, 0, 30)
	if g.stored {
		computed = 50
	}
	var rows []*node
	for range pick(g, 1, 1, 1, 2, 3) {
		var values []*node
		for _, c := range columns {
			values = append(values, tagged(c.origin, g.newValue(g.outermost(), c, computed)))
		}
		// If stored programs are involved, 5.5.9 reserves more ids for a multi-row INSERT than 5.7 does.
		row := opt("(", commas(values), ")")
		if g.singleRow || target.table.columns[0].auto && (g.stored || target.table.triggers != 0 || storedFunction.MatchString(row.String())) {
			rows = []*node{row}
			break
		}
		rows = append(rows, row)
	}
	if len(columns) == len(target.columns) && !target.joinView && !g.stored && g.chance(50) && (!g.mysql8 || target == &target.table.relation) { // MySQL 8 would skip the default expressions of the columns that a view lacks
		list = nil
	}
	values := commas(rows)
	s.node = seq(verb, list, " VALUES ", values)
	if g.chance(8) {
		var assignments []*node
		for _, c := range columns {
			assignments = append(assignments, tagged(c.origin, c.name, " = ", g.newValue(g.outermost(), c, computed)))
		}
		s.node = seq(verb, " SET ", commas(assignments))
	}
	if upsert {
		s.node = seq(s.node, g.withRowAlias(target, g.onDuplicate(target, columns, nil)))
		// MySQL 8 refuses to assign an id that the statement has generated, and uses up the id of an ignored orphan.
		if g.mysql8 && (strings.Contains(s.node.String(), "= LAST_INSERT_ID(") || strings.Contains(verb, "IGNORE") && target.table.parents != nil) {
			values.children = rows[:1]
		}
	}
}

func (g *generator) insertSelect(s *statement, target *relation) {
	verb, upsert := g.insertVerb(target)
	columns, list := g.insertedColumns(target)
	want := shape{depth: 1, ordered: true, rowsMax: max(3, target.rows/4)}
	for _, c := range columns {
		want.classes, want.tags = append(want.classes, c.class), append(want.tags, c.origin)
	}
	// The statement may read its own table, since MySQL then buffers the rows; a function may not.
	g.unreadable |= g.changing &^ target.table.bit
	if target == &target.table.relation && g.chance(50) {
		g.changing, g.uncallable = 0, g.changing
	}
	q := &selection{want: want}
	q.from, q.rowScope = g.fromWhere(g.outermost(), 1)
	q.scope, q.rows = q.rowScope, q.from.rows
	var groupBy *node
	if !slices.ContainsFunc(want.classes, func(c class) bool { return !c.exact() }) && g.chance(25) {
		if groupBy = g.groupBy(q); groupBy == nil {
			q.scope = q.rowScope
		}
	}
	for _, c := range columns {
		e := convertedFor(c, g.expression(q.scope, c.class, pick(g, 0, 0, 1)))
		if c.idsMax > 0 {
			e = typed(integer, "1 + ABS(", e, " % ", c.idsMax, ")").seal()
		}
		g.addItem(q, e, true)
	}
	q.node = seq("SELECT ", commas(q.items), q.from.node, groupBy)
	var selected []reference
	if q.scope == q.rowScope && !slices.ContainsFunc(q.from.sources, func(f *source) bool { return f.key == nil }) {
		selected, q.byKeys = q.from.references, true
	}
	g.orderBy(q)
	s.node = seq(verb, list, " ", q.node)
	if upsert {
		// Through a view, 5.5.9 crashes or gives error 1393 at random.
		if clause := g.onDuplicate(target, columns, selected); target.name == target.table.name {
			s.node = seq(s.node, clause)
		}
	}
}

// assignments returns a SET list and its columns. It uses only columns for which the callback `allowed` returns true.
func (g *generator) assignments(s *scope, target *relation, qualifier string, allowed func(*column) bool) (*node, []*column) {
	var items []*node
	var columns []*column
	for range pick(g, 1, 1, 2, 3) {
		c, ok := pickIf(g, target.columns, func(c *column) bool { return c.origin != nil && allowed(c.origin) && !slices.Contains(columns, c) })
		if !ok {
			break
		}
		value := g.assignedValue(s, c, qualifier)
		if g.assignsNoNull && !c.notNull {
			value = g.replaceNull(value, c)
		}
		columns, items = append(columns, c), append(items, opt(qualifier, c.name, " = ", value))
	}
	if items == nil { // an assignment that changes nothing
		c, _ := pickIf(g, target.columns, func(c *column) bool { return c.origin != nil && (c.notNull || !g.assignsNoNull) })
		return seq(qualifier, c.name, " = ", qualifier, c.name), nil
	}
	return commas(items), columns
}

func (g *generator) assignedValue(s *scope, c *column, qualifier string) *node {
	if (c.class == integer || c.class == decimal) && !c.auto && g.chance(30) {
		if c.unsigned || c.idsMax > 0 {
			return seq(qualifier, c.name, " + ", pick(g, 1, 1, 2, 10))
		}
		if step := g.expression(s, c.class, 0); !step.unsigned {
			return seq(qualifier, c.name, pick(g, " + ", " - "), step)
		}
	}
	return g.newValue(s, c, 60)
}

// ignore returns IGNORE for an UPDATE or DELETE, or nil.
func (g *generator) ignore(target *relation) *node {
	if !g.mayIgnore(target.table) || target.table.children != nil {
		return nil
	}
	return g.maybe(35, "IGNORE ")
}

// rowOrder returns an ORDER BY in which only identical rows tie.
func (g *generator) rowOrder(target *relation) *node {
	var keys []*node
	if c := pick(g, target.columns...); c.class != document && g.chance(30) {
		keys = append(keys, opt(c.name, g.direction()))
	}
	columns, direction := target.key, g.direction()
	if columns == nil {
		columns = target.columns
	}
	for _, c := range columns {
		keys = append(keys, seq(c.name, direction))
	}
	return seq(" ORDER BY ", commas(keys))
}

// oneRow returns a condition that matches at most one row. The relation must have a key.
func (g *generator) oneRow(target *relation, qualifier string) *node {
	var terms []*node
	for _, c := range target.key {
		value := g.parameter(func() string { return g.valueOf(c) })
		if variable := g.reference(g.outermost(), c.class); variable != nil && g.chance(50) {
			value = seq(variable.text)
		}
		terms = append(terms, seq(qualifier, c.name, " = ", value))
	}
	return join(" AND ", terms)
}

// updatesInAnyOrder reports whether the order of the rows cannot matter to an UPDATE of columns outside the keys.
func (g *generator) updatesInAnyOrder(target *relation) bool {
	return target.table.triggers == 0 && (target.table.engine == "InnoDB" || !g.strict && !target.checked)
}

// deletesInAnyOrder is updatesInAnyOrder for a DELETE. A cascade may remove a row that restricts another.
func (g *generator) deletesInAnyOrder(t *table) bool {
	return t.triggers == 0 && (t.children == nil || len(t.children) == 1 && t.children[0].children == nil)
}

// scanCondition returns a condition that no index can serve, so that InnoDB's rows are visited in the order of the
// primary key. It calls a function that may read the rows which the statement has already changed. It may return nil.
func (g *generator) scanCondition(s *scope, target *relation) *node {
	t := target.table
	if target != &t.relation || t.engine != "InnoDB" || t.key == nil || t.partitions != nil || !g.often("scan", 30) {
		return nil
	}
	f, ok := pickIf(g, g.routines, func(r *routine) bool {
		return r.pure && (r.lookup || g.mayRunPrograms()) && r.reads&t.bit != 0 && r.work*s.loops <= g.workMax && len(r.parameters) > 0
	})
	if !ok {
		return nil
	}
	var arguments []*node
	for _, p := range f.parameters {
		a := g.reference(&scope{references: s.references}, p.class)
		if a == nil {
			return nil
		}
		arguments = append(arguments, seq(a.text))
	}
	g.reads |= f.reads
	return seq(" WHERE ", f.name, "(", commas(arguments), ")", pick(g, comparisons...), g.value(f.returns))
}

func (g *generator) update(s *statement, target *relation) {
	rows := &scope{references: target.references(target.name), outer: g.outermost(), loops: target.rows}
	unkeyed := func(c *column) bool { return !c.keyed }
	someKeyed := func(c *column) bool { return !c.keyed || g.chance(50) }
	if where := g.scanCondition(rows, target); where != nil {
		set, _ := g.assignments(rows, target, "", unkeyed)
		s.node = seq("UPDATE ", target.name, " SET ", set, where)
		return
	}
	switch p := g.IntN(100); {
	case p < 30 && target.key != nil:
		set, _ := g.assignments(rows, target, "", someKeyed)
		s.node = seq("UPDATE ", g.ignore(target), target.name, " SET ", set, " WHERE ", g.oneRow(target, ""), g.maybe(20, " AND ", g.predicate(rows, 1)))
	case p < 75 && g.updatesInAnyOrder(target):
		set, _ := g.assignments(rows, target, "", unkeyed)
		s.node, s.anyError = seq("UPDATE ", target.name, " SET ", set, g.maybe(90, " WHERE ", g.predicate(rows, 2))), true
	default:
		set, _ := g.assignments(rows, target, "", someKeyed)
		s.node = seq("UPDATE ", g.ignore(target), target.name, " SET ", set, g.maybe(85, " WHERE ", g.predicate(rows, 2)), g.rowOrder(target), g.maybe(50, " LIMIT ", 1+g.IntN(4)))
	}
}

func (g *generator) delete(s *statement, target *relation) {
	rows := &scope{references: target.references(target.name), outer: g.outermost(), loops: target.rows}
	s.node = seq("DELETE FROM ", target.name)
	if where := g.scanCondition(rows, target); where != nil {
		s.node = seq(s.node, where)
		return
	}
	switch p := g.IntN(100); {
	case p < 25 && target.key != nil:
		s.node = seq(s.node, " WHERE ", g.oneRow(target, ""))
	case p < 60 && g.deletesInAnyOrder(target.table):
		s.node = seq(s.node, " WHERE ", g.predicate(rows, 2), g.maybe(50, " AND ", g.predicate(rows, 0)))
	default:
		s.node = seq("DELETE ", g.ignore(target), "FROM ", target.name, g.maybe(85, " WHERE ", g.predicate(rows, 2)), g.rowOrder(target), opt(" LIMIT ", 1+g.IntN(3)))
	}
}

// joinedTarget joins a target to other tables. It returns the join, the scope of its rows, and the references that
// have one value for each row of the target.
func (g *generator) joinedTarget(target *source) (f from, rows *scope, determined []reference) {
	f = from{seq(target.name, " ", target.alias), []*source{target}, target.references(target.alias), target.rows}
	determined = f.references
	if other, on := g.toOneJoin(&scope{references: f.references, loops: f.rows}); other != nil && g.chance(65) {
		determined = slices.Concat(determined, other.references(other.alias))
		f = from{seq(f.node, pick(g, " JOIN ", " JOIN ", " LEFT JOIN "), other.name, " ", other.alias, " ON ", on), append(f.sources, other), determined, f.rows * other.rows}
	}
	if len(f.sources) == 1 || g.chance(25) {
		saved := g.context
		if target.relation == &target.table.relation && g.changing == target.table.bit && g.hidden&g.changing == 0 && g.chance(30) {
			g.changing, g.uncallable = 0, g.changing // a self-join, or a derived table over the target
		}
		right := g.tableFactor(f.rows, 2)
		g.context = saved
		on := g.equality(f.references, right.references)
		if on == nil {
			on = typed(boolean, "TRUE")
		}
		f = from{seq(f.node, pick(g, " JOIN ", " JOIN ", " LEFT JOIN "), right.node, " ON ", on), append(f.sources, right.sources...), slices.Concat(f.references, right.references), f.rows * right.rows}
	}
	g.work += f.rows
	return f, &scope{references: f.references, outer: g.outermost(), loops: f.rows, qualify: true}, determined
}

// multiCondition returns the WHERE of a multi-table statement, which selects one row unless the order of rows does not
// matter.
func (g *generator) multiCondition(rows *scope, target *source, anyOrder bool) *node {
	if anyOrder {
		return g.maybe(85, " WHERE ", g.predicate(rows, 1))
	}
	return seq(" WHERE ", g.oneRow(target.relation, target.alias+"."), g.maybe(30, " AND ", g.predicate(rows, 1)))
}

// independentAssignments is like assignments, for a multi-table UPDATE. Such an UPDATE may evaluate them in any order,
// so no assignment reads another assignment's column.
func (g *generator) independentAssignments(target *source, visible []reference, loops int, allowed func(*column) bool) *node {
	chosen := map[*column]bool{}
	for range 2 {
		if c, ok := pickIf(g, target.columns, func(c *column) bool { return c.origin != nil && allowed(c.origin) }); ok {
			chosen[c.origin] = true
		}
	}
	others := slices.DeleteFunc(slices.Clone(visible), func(r reference) bool { return r.qualifier == target.alias && (r.origin == nil || chosen[r.origin]) })
	set, _ := g.assignments(&scope{references: others, outer: g.outermost(), loops: loops, qualify: true}, target.relation, target.alias+".", func(c *column) bool { return chosen[c] })
	if g.mysql8 && strings.Contains(set.String(), "= DEFAULT") { // MySQL would not evaluate a default expression
		return g.independentAssignments(target, visible, loops, allowed)
	}
	return set
}

func (g *generator) multiUpdate(s *statement, relation *relation) {
	anyOrder := g.updatesInAnyOrder(relation) && g.chance(80) && (relation.table.children == nil || g.chance(40))
	if !anyOrder && relation.key == nil {
		g.update(s, relation)
		return
	}
	target := &source{g.alias(), relation}
	s.anyError = true
	allowed := func(c *column) bool { return !c.keyed || !anyOrder }
	if relation == &relation.table.relation && (g.often("two targets", 30) || relation.table.children != nil && g.chance(50)) && g.updateTwoTables(s, target, anyOrder) {
		return
	}
	f, rows, determined := g.joinedTarget(target)
	if relation.joinView && g.chance(60) {
		f.node, determined = seq(target.name, " ", target.alias), target.references(target.alias)
		rows.references = determined
	}
	s.node = seq("UPDATE ", f.node, " SET ", g.independentAssignments(target, determined, f.rows, allowed), g.multiCondition(rows, target, anyOrder))
}

// relatedTable returns a second table for a multi-table statement to change, and the join of both. It may return nil.
func (g *generator) relatedTable(s *statement, first *source, suits func(*table) bool) (*source, *node, *scope) {
	t, ok := pickIf(g, g.tables, func(t *table) bool {
		return t != first.table && t.engine == "InnoDB" && t.triggers == 0 && g.reach(t)&(g.unwritable|g.unreadable) == 0 && t.rows*first.rows <= g.workMax && suits(t)
	})
	if !ok || first.table.triggers != 0 || first.table.engine != "InnoDB" {
		return nil, nil, nil
	}
	second := &source{g.alias(), &t.relation}
	by, _ := pickIf(g, t.columns, func(c *column) bool { return c.idsMax > 0 && (c.name != "id" || !t.has("ref1")) })
	if referring, ok := pickIf(g, t.columns, func(c *column) bool { return c.parent == first.table }); ok {
		by = referring
	}
	g.changing |= g.reach(t)
	s.writes = g.changing
	rows := &scope{references: slices.Concat(first.references(first.alias), second.references(second.alias)), outer: g.outermost(), loops: t.rows * first.rows, qualify: true}
	return second, seq(first.name, " ", first.alias, pick(g, " JOIN ", " JOIN ", " LEFT JOIN "), t.name, " ", second.alias, " ON ", second.alias, ".", by.name, " = ", first.alias, ".id"), rows
}

func (g *generator) updateTwoTables(s *statement, first *source, anyOrder bool) bool {
	second, tables, rows := g.relatedTable(s, first, func(t *table) bool { return slices.Contains(first.table.children, t) || first.table.children == nil })
	if second == nil {
		return false
	}
	set := func(target *source, keys bool) *node {
		onlyKeys := keys && g.chance(60)
		return g.independentAssignments(target, target.references(target.alias), rows.loops, func(c *column) bool { return c.keyed == onlyKeys })
	}
	where := g.multiCondition(rows, first, anyOrder)
	if !anyOrder && len(first.key) == 1 { // MySQL would change a row that it has looked up by its key before it joins the children
		where = seq(" WHERE ", first.alias, ".id + 0 = ", g.valueOf(first.key[0]))
	}
	s.node = seq("UPDATE ", tables, " SET ", set(first, !anyOrder), opt(", ", set(second, false)), where)
	return true
}

func (g *generator) multiDelete(s *statement, relation *relation) {
	if relation == &relation.table.relation && g.chance(30) && g.deleteRelatives(s, relation.table) {
		return
	}
	anyOrder := g.deletesInAnyOrder(relation.table)
	if !anyOrder && relation.key == nil {
		g.delete(s, relation)
		return
	}
	target := &source{g.alias(), relation}
	var tables *node
	var rows *scope
	deleted := target.alias
	if relation == &relation.table.relation && relation.table.children == nil && g.chance(40) {
		var second *source
		if second, tables, rows = g.relatedTable(s, target, func(t *table) bool { return t.children == nil }); second != nil {
			deleted += ", " + second.alias
		}
	}
	if tables == nil {
		var f from
		f, rows, _ = g.joinedTarget(target)
		tables = f.node
	}
	where := g.multiCondition(rows, target, anyOrder)
	if s.node = seq("DELETE ", deleted, " FROM ", tables, where); g.chance(30) {
		s.node = seq("DELETE FROM ", deleted, " USING ", tables, where)
	}
}

// deleteRelatives deletes a row together with its parent, or with the rows of its own table that it refers to. MySQL
// deletes from the tables in join order, so the child comes first. deleteRelatives reports whether the table has a
// column that refers to other rows.
func (g *generator) deleteRelatives(s *statement, t *table) bool {
	by, ok := pickIf(g, t.columns, func(c *column) bool { return c.idsMax > 0 && c.name != "id" })
	if !ok || t.key == nil || t.bit == g.hideable {
		return false
	}
	other, where := t, seq(" WHERE child.id % 3 = ", g.IntN(3))
	if by.parent != nil {
		other, where = by.parent, seq(" WHERE child.id + 0 = ", g.valueOf(t.columns[0])) // "+ 0" prevents a lookup by key, for which MySQL would read that row first
	}
	changed := g.reach(t) | g.reach(other)
	if changed&(g.triggered()|g.unwritable|g.unreadable|g.hideable) != 0 || by.parent == nil && t.children != nil || by.parent != nil && len(t.key) > 1 {
		return false
	}
	s.writes, s.anyError = changed, true
	s.node = seq("DELETE child, parent FROM ", t.name, " child STRAIGHT_JOIN ", other.name, " parent ON parent.id = child.", by.name, where)
	return true
}

func (r *relation) computes() bool {
	return slices.ContainsFunc(r.columns, func(c *column) bool { return c.origin == nil })
}

// loadData writes a file in the database's directory, and loads it into a table.
func (g *generator) loadData() {
	target, _ := pickIf(g, g.relations, func(r *relation) bool {
		if g.mysql8 && r.overCheck && r.hasSubquery { // it has no CHECK OPTION, so MySQL's LOAD DATA skips that of the underlying view
			return false
		}
		return r.table != nil && !r.joinView && !r.noInsert && !r.computes() && (r == &r.table.relation || g.chance(20))
	})
	g.changing, g.quiet, g.stored, g.workMax = g.reach(target.table), true, true, 0
	columns, _ := g.insertedColumns(target)
	separator, quote, end := pick(g, `\t`, ",", ";"), pick(g, "", `"`), pick(g, `\n`, `\n`, `\r\n`)
	var fields, assignments []*node
	for _, c := range columns {
		if c.bits || c.class == word && g.chance(20) {
			variable := "@field_" + c.name
			fields = append(fields, tagged(c.origin, variable))
			assignments = append(assignments, seq(c.name, " = ", map[bool]string{true: "CAST(" + variable + " AS SIGNED)", false: "NULLIF(" + variable + ", '')"}[c.bits]))
		} else {
			fields = append(fields, tagged(c.origin, c.name))
		}
	}
	padded := slices.ContainsFunc(columns, func(c *column) bool { return c.sql == "BINARY(4)" }) // MySQL fills a missing field with spaces
	var lines, elements []*node
	complete := true
	for range 1 + g.IntN(4) {
		var values, attributes []*node
		for _, c := range columns {
			v := g.storedValue(c)
			if v == "NULL" && c.notNull && g.later { // after refusing it, 5.7 reports this NULL again in a later statement
				v = g.valueOf(c)
			}
			if v == "NULL" || v == "''" || c.class == document { // MySQL reads an empty attribute as NULL, and fills a missing one from the row before
				complete = false
			} else {
				attributes = append(attributes, tagged(c.origin, " ", c.name, `="`, strings.TrimSuffix(strings.TrimPrefix(v, "'"), "'"), `"`))
			}
			if v == "NULL" {
				v = `\\N`
			} else if v[0] == '\'' {
				v = quote + strings.ReplaceAll(v[1:len(v)-1], `"`, `\\"`) + quote
			}
			values = append(values, tagged(c.origin, strings.ReplaceAll(v, ",", `\\,`)))
		}
		if assignments == nil && !padded && g.chance(8) { // a line that is too short or too long
			values = pick(g, values[:1], append(values, seq("1")))
		}
		lines, elements = append(lines, opt(join(separator, values), end)), append(elements, opt("<row", join("", attributes), "/>"))
	}
	duplicates := pick(g, "", " IGNORE", " REPLACE")
	if duplicates == " IGNORE" && !g.mayIgnore(target.table) {
		duplicates = ""
	}
	file := fmt.Sprint("'rows", len(g.script), ".txt'")
	if assignments == nil && (complete || len(elements) == 1) && g.chance(35) {
		g.run(0, "SELECT _binary'<rows>", join("", elements), "</rows>' INTO DUMPFILE ", file)
		g.emit(&statement{node: seq("LOAD XML INFILE ", file, duplicates, " INTO TABLE ", target.name, " CHARACTER SET ", g.charset, " (", commas(fields), ")"), counted: true, writes: g.changing})
		return
	}
	g.emit(&statement{node: seq("SELECT _binary'", join("", lines), "' INTO DUMPFILE ", file)})
	n := seq("LOAD DATA INFILE ", file, duplicates, " INTO TABLE ", target.name, " CHARACTER SET ", g.charset, " FIELDS TERMINATED BY '", separator, "' OPTIONALLY ENCLOSED BY '", quote,
		"' LINES TERMINATED BY '", end, "'", g.maybe(15, " IGNORE 1 LINES"), " (", commas(fields), ")")
	if assignments != nil {
		n = seq(n, opt(" SET ", commas(assignments)))
	}
	g.emit(&statement{node: n, counted: true, writes: g.changing})
}
