package mysqlhistory

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// The statements pin their access paths with index hints and STRAIGHT_JOIN, so that both servers read the same rows in
// the same order. They read a column that has no index, because MySQL would otherwise scan and lock a whole covering
// index. Their values come from a small range, so that sessions conflict.

// byAllColumns sorts the rows of one table so that only identical rows tie.
const byAllColumns = " order by " + columnList

// copiedRowsMax limits an INSERT … SELECT whose rows no key rejects. A trigger that copies a table into itself would
// otherwise double the table at each firing, and square it with a join.
const copiedRowsMax = initialRows

// A scope holds the names that a part of a statement may use.
type scope struct {
	readable, writable []*table
	values             []string // variables, and the columns of enclosing queries
	functions          int      // number of the schema's functions that may be called
	depth              int      // of subqueries
	inProgram          bool
	inProcedure        bool
}

func (in scope) with(values ...string) scope {
	in.values = append(slices.Clip(in.values), values...)
	return in
}

// The method `without` returns the scope for the subqueries of a statement that changes a table.
func (in scope) without(t *table) scope {
	in.readable = slices.DeleteFunc(slices.Clone(in.readable), func(other *table) bool { return other == t })
	return in
}

// nested returns the scope of a subquery, and a new alias for its table.
func (in scope) nested() (scope, string) {
	in.depth++
	return in, fmt.Sprint("s", in.depth)
}

// key returns either the id of an initial row, or a number between two such ids.
func (g *generator) key() string {
	if g.oneIn(4) {
		return fmt.Sprint(5 + 10*g.IntN(initialRows+1))
	}
	return fmt.Sprint(10 + 10*g.IntN(initialRows))
}

// integer returns an expression with a small value.
func (g *generator) integer(in scope) string {
	switch n := g.IntN(10); {
	case n < 3 && in.depth < 2:
		return g.subquery(in)
	case n < 4 && in.depth < 2 && in.functions > 0:
		return fmt.Sprintf("f%d(%s)", g.IntN(in.functions), g.keyOrValue(in))
	case n < 7 && len(in.values) > 0:
		return fmt.Sprintf("(%s + %d) %% 50", pick(g, in.values...), 1+g.IntN(3))
	}
	return fmt.Sprint(g.IntN(10))
}

func (g *generator) keyOrValue(in scope) string {
	if len(in.values) > 0 && g.oneIn(3) {
		return pick(g, in.values...)
	}
	return g.key()
}

func (g *generator) aggregate(alias string) string {
	return strings.ReplaceAll(pick(g, "count(@.v)", "coalesce(sum(@.v), 0) % 50", "coalesce(max(@.v), 0)", "coalesce(sum(@.k + @.v), 0) % 50"), "@", alias)
}

// subquery returns a scalar subquery.
func (g *generator) subquery(in scope) string {
	in, alias := in.nested()
	return "(select " + g.aggregate(alias) + " from " + g.rowsOf(pick(g, in.readable...), alias, in) + ")"
}

// condition returns a condition that reads other tables.
func (g *generator) condition(in scope) string {
	inner, alias := in.nested()
	switch g.IntN(3) {
	case 0:
		return pick(g, "", "not ") + "exists (select " + alias + ".v from " + g.rowsOf(pick(g, in.readable...), alias, inner) + ")"
	case 1:
		value, operator := g.keyOrValue(in), pick(g, "in", "not in")
		test := fmt.Sprintf("%s %s (select %s.id from %s %[3]s)", value, operator, alias, pick(g, in.readable...).name)
		if g.compared && !g.mysql8 && operator == "not in" && in.inProgram && slices.Contains(in.values, value) { // true in MySQL 5.5.9 for a program's NULL
			return "(" + value + " is not null and " + test + ")"
		}
		return test
	}
	return g.integer(in) + pick(g, " < ", " > ") + g.subquery(in)
}

// access returns an index hint and a condition for that index.
func (g *generator) access(t *table, alias string, in scope) (hint, condition string) {
	index := "id"
	if t.primaryKey {
		index = "primary"
	}
	if t.fulltext && !g.compared && g.oneIn(3) {
		return "", g.search(alias)
	}
	switch n := g.IntN(12); {
	case n < 4:
		condition = "@.id = " + g.keyOrValue(in)
	case n < 5:
		condition = fmt.Sprintf("@.id in (%s, %s)", g.key(), g.key())
	case n < 7:
		from := 5 * (1 + g.IntN(2*initialRows))
		condition = pick(g, fmt.Sprintf("@.id between %d and %d", from, from+15), fmt.Sprint("@.id > ", from))
	case n < 9:
		index, condition = "k", "@.k = "+g.keyOrValue(in)
	case n < 10 && t.unique:
		index, condition = "u", "@.u = "+g.key()
	default:
		return "use index ()", strings.ReplaceAll("@.v"+pick(g, " < ", " = ", " > "), "@", alias) + fmt.Sprint(1+g.IntN(7))
	}
	return "force index (" + index + ")", strings.Replace(condition, "@", alias, 1)
}

// filter is like access, but sometimes adds another condition on the row.
func (g *generator) filter(t *table, alias string, in scope) (hint, condition string) {
	if hint, condition = g.access(t, alias, in); in.depth == 0 && g.oneIn(4) {
		if g.compared { // how often a condition is evaluated depends on the plan
			in.functions = min(in.functions, g.readingFunctions)
		}
		condition += " and " + g.condition(in.with(alias+".k", alias+".p"))
	}
	return hint, condition
}

// source returns a table, a view or a derived table, and a condition for it.
func (g *generator) source(t *table, alias string, in scope) (from, condition string) {
	switch g.IntN(8) {
	case 0:
		return "v" + t.name + " " + alias, alias + ".id = " + g.key()
	case 1:
		rest := scope{readable: in.readable, depth: 2} // a derived table sees no outer column
		return fmt.Sprintf("(select %s from %s%s) %s", columnList, g.rowsOf(t, "d", rest), pick(g, "", byAllColumns+" limit 1"), alias), "true"
	}
	hint, condition := g.filter(t, alias, in)
	return t.name + " " + alias + " " + hint, condition
}

// rowsOf returns the FROM and WHERE clauses for some rows of a table.
func (g *generator) rowsOf(t *table, alias string, in scope) string {
	from, condition := g.source(t, alias, in)
	return from + " where " + condition
}

// joinTo returns the join of a table, under the alias b, to the rows of the alias a.
func (g *generator) joinTo(t *table) string {
	column := pick(g, "id", "id", "k")
	index := column
	if column == "id" && t.primaryKey {
		index = "primary"
	}
	if t.parent != nil && g.oneIn(2) {
		return fmt.Sprintf(" straight_join %s b force index (p) on b.p = a.id", t.name)
	}
	return fmt.Sprintf(" straight_join %s b force index (%s) on b.%s = a.%s", t.name, index, column, pick(g, "id", "k", "p"))
}

// lockingClause returns a locking clause in about one of n calls.
func (g *generator) lockingClause(n int) string {
	if !g.oneIn(n) {
		return ""
	}
	if g.mysql8 {
		return pick(g, " for update", " for share")
	}
	return pick(g, " for update", " lock in share mode")
}

func (g *generator) query(in scope) string {
	if !g.selectsCall {
		in.functions = 0
	}
	from, condition := g.source(pick(g, in.readable...), "a", in)
	items := "a.id, a.k, a.u, a.p, a.v"
	switch g.IntN(5) {
	case 0:
		from, items = from+g.joinTo(pick(g, in.readable...)), "a.id, a.v, b.id, b.v, b.p"
	case 1:
		return fmt.Sprintf("select %s, %s from %s where %s%s", g.aggregate("a"), g.integer(scope{readable: in.readable}), from, condition, g.lockingClause(2))
	case 2:
		return "select " + g.integer(in) + ", " + g.subquery(in)
	}
	return fmt.Sprintf("select %s from %s where %s order by 1, 2, 3, 4, 5%s", items, from, condition, g.lockingClause(2))
}

// write returns an INSERT, REPLACE, UPDATE or DELETE.
func (g *generator) write(in scope) string {
	t := pick(g, in.writable...)
	if !g.mayChangeInJoin(t, in) {
		return pick(g, g.insertValues, g.insertSelect, g.update, g.delete)(t, in)
	}
	return pick(g, g.insertValues, g.insertValues, g.insertSelect, g.update, g.update, g.joinedUpdate, g.delete, g.joinedDelete)(t, in)
}

// mayChangeInJoin excludes a case that MySQL 5.5.9 gets wrong: it loses the position of a partition's row.
func (g *generator) mayChangeInJoin(t *table, in scope) bool {
	return slices.Contains(in.writable, t) && !(t.partitioned && g.compared)
}

// insert returns the text around the new rows of a table. `values` are the values that ON DUPLICATE KEY UPDATE can
// read.
func (g *generator) insert(t *table, rows string, values ...string) string {
	switch into := " into " + t.name + " (" + columnList + ") " + rows; g.IntN(6) {
	case 0:
		return "replace" + into
	case 1:
		return "insert ignore" + into
	case 2, 3:
		if g.mysql8 && strings.HasPrefix(rows, "values") {
			return fmt.Sprintf("insert%s as n on duplicate key update %s.v = (%[2]s.v + n.%s) %% 50", into, t.name, pick(g, "v", "k"))
		}
		return fmt.Sprintf("insert%s on duplicate key update %s.v = (%[2]s.v + %s) %% 50", into, t.name, pick(g, append(values, "1", "values(v)")...))
	default:
		return "insert" + into
	}
}

func (g *generator) newID(t *table, otherwise string) string {
	if t.autoIncrement && g.oneIn(2) {
		return "null"
	}
	return otherwise
}

func (g *generator) insertValues(t *table, in scope) string {
	rows := make([]string, pick(g, 1, 1, 2, 3))
	generated := ""
	if len(rows) == 1 || !g.compared { // how many values MySQL reserves depends on whether the table has triggers
		generated = g.newID(t, "")
	}
	for i := range rows {
		id := pick(g, g.key(), fmt.Sprint(1+g.IntN(60)))
		rows[i] = fmt.Sprintf("(%s, %s, %s, %s, %s)", cmp.Or(generated, id), g.key(), pick(g, "null", g.key(), id), pick(g, "null", g.key()), g.integer(in.without(t)))
	}
	return g.insert(t, "values "+strings.Join(rows, ", "))
}

func (g *generator) insertSelect(t *table, in scope) string {
	first := pick(g, in.readable...)
	from, condition := g.source(first, "a", in.without(t))
	joins, readsChild := g.oneIn(4), first.descendsFrom(t)
	if joins {
		second := pick(g, in.readable...)
		from, readsChild = from+g.joinTo(second), readsChild || second.descendsFrom(t)
	}
	limit := ""
	if !joins && !first.partitioned && g.oneIn(3) {
		condition, limit = condition+" order by a.v + a.id desc, a.id, a.k, a.p, a.u", " limit 2"
	} else if joins || first.hasUndefinedOrder() { // MySQL's join buffer also reorders rows
		condition += " order by a.id, a.k, a.u, a.p, a.v"
	}
	id := g.newID(t, pick(g, "a.id", "a.id % 60 + 5", "a.id % 60 + 1"))
	if limit == "" && (id == "null" || !t.primaryKey) { // not always, because the mixed format logs a LIMIT as rows
		limit = fmt.Sprint(" limit ", copiedRowsMax)
		if g.compared && first.engine != innoDB && !joins && !first.hasUndefinedOrder() { // earlier plans have decided which gaps MyISAM's rows fill
			condition += " order by a.id, a.k, a.u, a.p, a.v"
		}
	}
	condition += limit
	text := g.insert(t, fmt.Sprintf("select %s, a.k, %s, a.p, %s from %s where %s", id, pick(g, "null", "a.u"), g.integer(in.without(t).with("a.v")), from, condition), "a.v", "a.k")
	if rest, replaces := strings.CutPrefix(text, "replace"); replaces && readsChild && g.compared { // MySQL's plan decides whether the scan sees the cascades
		return "insert" + rest
	}
	return text
}

// assignment changes a column of the table that has the given alias.
func (g *generator) assignment(alias string, in scope) string {
	switch g.IntN(10) {
	case 0:
		return fmt.Sprintf("%s.id = %[1]s.id %% 60 + %d", alias, pick(g, 1, 5, 10))
	case 1:
		return alias + ".k = " + g.key()
	case 2:
		return alias + ".u = " + g.key()
	case 3:
		return alias + ".p = " + g.key()
	}
	return fmt.Sprintf("%s.v = (%[1]s.v + %s) %% 50", alias, g.integer(in))
}

// orderOfChanges returns the ORDER BY that an UPDATE or DELETE needs to be comparable. A MEMORY table keeps the changes
// that precede an error, and its triggers see the order of the rows.
func (g *generator) orderOfChanges(t *table) string {
	if g.compared && (t.engine == "MEMORY" || t.engine != innoDB && len(t.triggers) > 0) { // a trigger's error leaves the earlier rows changed
		return byAllColumns
	}
	return ""
}

func (g *generator) update(t *table, in scope) string {
	if in = in.without(t); g.oneIn(10) {
		target := "v" + t.name
		if g.compared && !g.mysql8 && in.inProgram && !in.inProcedure && slices.Contains(t.triggers, "update") { // MySQL 5.5.9 would not open the trigger's tables (error 1146)
			target = t.name
		}
		return fmt.Sprintf("update %s a set %s where a.id = %s%s", target, g.assignment("a", in), g.key(), g.orderOfChanges(t))
	}
	hint, condition := g.filter(t, "a", in)
	order := cmp.Or(pick(g, "", "", "", byAllColumns+" limit 1"), g.orderOfChanges(t))
	if strings.Contains(hint, "primary") && !t.partitioned { // there MySQL 5.5.9 ignores this order
		order = pick(g, "", "", "", " order by id limit 1", " order by id desc limit 1")
	}
	set := g.assignment("a", in.with("a.k"))
	if g.compared && t.partitioned && (strings.HasPrefix(set, "a.id") || functionCall.MatchString(set)) { // the order of the rows decides whether new ids collide, and what a function reads
		condition = "a.id = " + g.key()
	}
	return fmt.Sprintf("update %s a %s set %s where %s%s", t.name, hint, set, condition, order)
}

func (g *generator) joinedUpdate(t *table, in scope) string {
	if g.compared && t.engine != innoDB && (g.mysql8 || t.engine == "MEMORY" || slices.Contains(t.triggers, "update")) { // a trigger or an error would reveal the order of the rows, which is undefined
		return g.update(t, in)
	}
	first := pick(g, in.readable...)
	if first == t || g.oneIn(3) { // only a derived table may read the table that changes
		rest := scope{readable: in.readable, depth: 2}
		return fmt.Sprintf("update (select %s from %s order by 1, 2, 3, 4, 5 limit 1) a%s set %s", columnList, g.rowsOf(first, "d", rest), g.joinTo(t), g.assignment("b", in.without(t).with("a.v")))
	}
	in = in.without(t).without(first)
	hint, condition := g.filter(first, "a", in)
	sets, own := g.assignment("b", in), ""
	if g.mayChangeInJoin(first, in) && g.oneIn(2) && !(g.compared && g.mixesEngines) { // the changes that remain after an error depend on the order of the tables
		own = pick(g, g.assignment("a", in), "a.id = a.id % 60 + 1")
	}
	join := g.joinTo(t)
	column, _, _ := strings.Cut(own, " ")
	deferred := column == "a.id" && hint == "use index ()"
	if own != "" && (!g.compared || deferred || column != "a.id" && !strings.HasSuffix(join, " = "+column)) { // MySQL 5.5 would go on joining by the new value
		sets = own + ", " + sets
	}
	if g.compared && first.hasUndefinedOrder() && revealsOrder(t, sets) { // without the LIMIT, MySQL 8.4 would drop the order
		return fmt.Sprintf("update (select %s from %s a %s where %s%s limit %d) a%s set %s", columnList, first.name, hint, condition, byAllColumns, initialRows, join, sets)
	}
	return fmt.Sprintf("update %s a %s%s set %s where %s", first.name, hint, join, sets, condition)
}

var functionCall = regexp.MustCompile(`\bf\d\(`)

// revealsOrder reports whether the outcome of an assignment to the alias b can depend on the order of the table's rows.
// New ids may collide with old ones, programs run for each row, and only InnoDB undoes the rows before an error.
func revealsOrder(t *table, set string) bool {
	return strings.HasPrefix(set, "b.id") || functionCall.MatchString(set) || slices.Contains(t.triggers, "update") || t.engine != innoDB
}

// withoutCascades applies to a DELETE that is compared with MySQL. It keeps the DELETE from reading tables that the
// DELETE's own cascades change. MySQL's subqueries see those changes row by row.
func (g *generator) withoutCascades(in scope, t *table) scope {
	rest := slices.DeleteFunc(slices.Clone(in.readable), func(other *table) bool { return g.compared && other.descendsFrom(t) })
	if len(rest) == 0 {
		in.depth++ // so the condition has no subquery
	} else {
		in.readable = rest
	}
	return in
}

func (g *generator) delete(t *table, in scope) string {
	_, condition := g.filter(t, t.name, g.withoutCascades(in.without(t), t)) // DELETE takes no hint
	return "delete from " + t.name + " where " + condition + cmp.Or(pick(g, "", "", byAllColumns+" limit 1"), g.orderOfChanges(t))
}

func (g *generator) joinedDelete(t *table, in scope) string {
	if g.compared && (t.parent == t || slices.Contains(t.triggers, "delete")) { // cascades and triggers would reveal the order of the rows, which is undefined
		return g.delete(t, in)
	}
	first := pick(g, in.without(t).readable...)
	hint, condition := g.filter(first, "a", g.withoutCascades(in.without(t).without(first), first))
	targets := "b"
	if g.mayChangeInJoin(first, in) {
		targets = pick(g, "a", "b", "a, b")
	}
	if g.compared && (t.descendsFrom(first) || first.parent == first || g.mixesEngines && targets == "a, b") { // MySQL deletes from the table `a` during the join
		targets = "b"
	}
	if g.compared && first.hasUndefinedOrder() && slices.Contains(first.triggers, "delete") { // the trigger would reveal that order
		targets = "b"
	}
	return fmt.Sprintf("delete %s from %s a %s%s where %s", targets, first.name, hint, g.joinTo(t), condition)
}

// statement returns a statement of a client. Most statements use the tables in focus, so that sessions conflict.
func (g *generator) statement(focus []*table) string {
	in := scope{readable: g.tables, writable: focus, functions: routineCount}
	if len(focus) > 2 {
		in.readable = focus
	}
	if g.mysql8 && g.oneIn(3) {
		return pick(g, g.queryWithoutWait, g.queryWithoutWait, g.partlyLockedJoin, g.writeWithCTE)(pick(g, focus...), in)
	}
	switch n := g.IntN(20); {
	case n < 5:
		return g.query(in)
	case n < 6:
		if g.compared && !g.selectsCall {
			in.functions = 0
		}
		return pick(g, "do @x := "+g.subquery(scope{readable: in.readable}), "set @x = "+g.subquery(in), "set @x = "+g.integer(in)) + "; select @x" // MySQL 5.5's DO hides a function's error
	case n < 8:
		return fmt.Sprintf("call p%d(%s)", g.IntN(routineCount), g.key())
	}
	return g.write(in)
}

// control returns a statement that begins, ends or configures a transaction.
func (g *generator) control() string {
	return pick(g, "commit", "commit", "commit", "rollback", "begin", "begin", "start transaction with consistent snapshot", "commit and chain",
		"savepoint s", "rollback to s", "savepoint s", "rollback to s", setLevel+pick(g, levels...))
}
