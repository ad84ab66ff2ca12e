package mysqlapps

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// A routine is a stored function or procedure.
type routine struct {
	name       string
	parameters []*column
	modes      []string // of a procedure's parameters
	returns    class    // none for a procedure
	pure       bool     // a function that neither changes anything nor fails, so a query may call it
	standalone bool     // a procedure that returns rows or ends transactions, so no function or trigger may call it
	lookup     bool     // a function that never warns
	isolated   bool     // a standalone procedure that neither calls a procedure nor is called by one; see handlers
	reads      tableSet
	writes     tableSet
	work       int
}

// A program is a routine or trigger while its body is generated.
type program struct {
	*routine
	assignable []reference // variables, and NEW's columns in a BEFORE trigger
	labels     []string    // of the enclosing blocks
	inHandler  bool
	repeats    int // how often the enclosing loops may run
}

func (g *generator) variable(c class) *column {
	g.aliases++
	return &column{name: fmt.Sprint("v", classes[c].prefix, g.aliases), columnType: columnType{class: c}}
}

func (g *generator) variableClass() class {
	if g.later && g.chance(20) {
		return instant
	}
	return pick(g, integer, integer, integer, integer, word, word, decimal, date, largeID, datetime)
}

func (g *generator) variableType(c class) string {
	if c == word {
		return "VARCHAR(2000) CHARSET " + g.mainCharset() + " COLLATE " + g.collation
	}
	return classes[c].variable
}

func (g *generator) beginProgram(r *routine) *program {
	g.begin()
	g.stored, g.quiet, g.workMax = true, true, 300
	g.hidden, g.singleRow = g.hideable, g.atomicPrograms && !r.standalone
	return &program{routine: r, repeats: 1}
}

var changesWithSession = regexp.MustCompile(`@|NOW|CUR|RAND|UUID|\bf\d`)

// createLookup adds a function that aggregates the rows in which some column equals its argument.
func (g *generator) createLookup() {
	t, ok := pickIf(g, g.tables, func(t *table) bool { return t.rows < 100 && t.bit != g.hideable })
	if !ok {
		return
	}
	c, _ := pickIf(g, t.columns, func(c *column) bool {
		return slices.Contains([]class{integer, decimal, word, date}, c.class) && !c.bits
	})
	r := &routine{name: fmt.Sprint("f", len(g.routines)), returns: integer, pure: true, lookup: true, parameters: []*column{g.variable(c.class)}, modes: []string{""}, reads: t.bit, work: t.rows}
	g.routines = append(g.routines, r)
	g.define("FUNCTION "+r.name, seq("CREATE FUNCTION ", r.name, "(wanted ", g.variableType(c.class), ") RETURNS BIGINT READS SQL DATA RETURN (SELECT ",
		pick(g, "COUNT(*)", "COUNT(*)", "MAX(id)"), " FROM ", t.name, " WHERE ", c.name, pick(g, " = ", " = ", " <= "), "wanted)"))
}

func (g *generator) createRoutine() {
	r := &routine{name: fmt.Sprint("p", len(g.routines)), standalone: g.chance(50)}
	r.isolated = r.standalone && !g.nestedHandlers && g.chance(50)
	if g.chance(45) {
		r = &routine{name: fmt.Sprint("f", len(g.routines)), returns: g.variableClass(), pure: g.chance(70)}
	}
	p := g.beginProgram(r)
	if r.returns != none {
		g.unreadable = g.hideable // a function cannot open a temporary table that its caller has open
	}
	var parameters []*node
	for range pick(g, 0, 1, 1, 1, 2, 2, 3) {
		v, mode := g.variable(g.variableClass()), ""
		if r.returns == none {
			mode = pick(g, "", "IN ", "OUT ", "INOUT ")
		}
		r.parameters, r.modes = append(r.parameters, v), append(r.modes, mode)
		parameters = append(parameters, seq(mode, v.name, " ", g.variableType(v.class)))
		g.variables = append(g.variables, reference{"", v})
	}
	p.assignable = slices.Clone(g.variables)
	head := seq("CREATE PROCEDURE ", r.name, "(", commas(parameters), ") ")
	if r.returns != none {
		head = seq("CREATE FUNCTION ", r.name, "(", commas(parameters), ") RETURNS ", g.variableType(r.returns), " ")
	}
	head = seq(head, g.maybe(20, pick(g, "READS SQL DATA ", "MODIFIES SQL DATA ", "SQL SECURITY INVOKER ", "COMMENT 'generated' ", "NOT DETERMINISTIC ")))
	body := g.block(p, 3, true)
	if r.pure && g.reads == 0 && !changesWithSession.MatchString(body.String()) && !strings.Contains(head.String(), "DETERMINISTIC") && g.chance(50) {
		head = seq(head, opt("DETERMINISTIC "))
	}
	r.reads, r.writes, r.work = g.reads, g.writes, g.work+5
	g.routines = append(g.routines, r)
	g.define(head.String()[len("CREATE "):strings.Index(head.String(), "(")], seq(head, body))
}

func (g *generator) createTriggers(t *table) {
	kinds := g.Perm(6)[:1+g.IntN(3)]
	if g.mysql8 && kinds[0] < 4 { // a second trigger for the same event
		kinds = append(kinds, kinds[0]+6)
	}
	for _, i := range kinds {
		timing, event := []string{"BEFORE", "AFTER"}[i%2], []string{"INSERT", "UPDATE", "DELETE"}[i%6/2]
		if g.nestedHandlers && timing == "BEFORE" && event != "DELETE" {
			continue
		}
		if timing == "BEFORE" && event != "DELETE" && t.computesFromNotNull { // MySQL would compute with a NULL that it then replaces
			continue
		}
		p := g.beginProgram(&routine{})
		g.unreadable, g.unwritable, g.workMax = g.hideable, t.bit|^g.reach(t), 100
		if event != "INSERT" {
			g.variables = t.references("OLD")
		}
		if event != "DELETE" {
			g.variables = append(g.variables, t.references("NEW")...)
			if timing == "BEFORE" {
				p.assignable = slices.DeleteFunc(t.references("NEW"), func(r reference) bool { return r.keyed })
			}
		}
		object := fmt.Sprint("TRIGGER ", t.name, "_", i)
		g.define(object, seq("CREATE ", object, " ", timing, " ", event, " ON ", t.name, " FOR EACH ROW ", g.block(p, 1, false)))
	}
}

// localVariables returns the variables except NEW and OLD. MySQL 5.5.9 crashes if those are used in a cursor or a
// derived table.
func (g *generator) localVariables() []reference {
	return slices.DeleteFunc(slices.Clone(g.variables), func(r reference) bool { return r.qualifier != "" })
}

// programScope holds the variables. NEW and OLD must be qualified.
func (g *generator) programScope(p *program) *scope {
	return &scope{references: g.variables, loops: p.repeats, qualify: true}
}

// block returns BEGIN … END with variables and handlers. The outermost block of a function ends with RETURN.
func (g *generator) block(outer *program, depth int, outermost bool) *node {
	p, variables, watchful := *outer, g.variables, g.watchful
	defer func() { g.variables, g.watchful = variables, watchful }()
	g.aliases++
	label := fmt.Sprint("b", g.aliases)
	var parts []*node
	for range pick(g, 0, 1, 1, 2) {
		v := g.variable(g.variableClass())
		parts = append(parts, opt("DECLARE ", v.name, " ", g.variableType(v.class), g.maybe(75, " DEFAULT ", g.expression(g.programScope(&p), v.class, 0)), "; "))
		g.variables, p.assignable = append(slices.Clip(g.variables), reference{"", v}), append(slices.Clip(p.assignable), reference{"", v})
	}
	returns := outermost && p.returns != none
	if p.pure && outermost {
		parts = append(parts, seq("DECLARE CONTINUE HANDLER FOR NOT FOUND BEGIN END; "))
	} else if !p.pure && g.chance(55) {
		parts = append(parts, g.handlers(&p, returns)...)
	}
	g.watchful = watchful || handlesWarnings.MatchString(join("", parts).String())
	if !returns {
		p.labels = append(slices.Clip(p.labels), label)
	}
	parts = append(parts, g.programStatements(&p, depth))
	if returns {
		result := g.scalarSubquery(g.programScope(&p), p.returns, 1)
		if result == nil || g.chance(50) {
			result = g.expression(g.programScope(&p), p.returns, 2)
		}
		parts = append(parts, seq("RETURN ", result, "; "))
	}
	return seq(label, ": BEGIN ", join("", parts), "END")
}

var handlesWarnings = regexp.MustCompile(`HANDLER FOR (NOT FOUND|SQLWARNING)`)

var handledConditions = []string{"SQLEXCEPTION", "SQLEXCEPTION", "NOT FOUND", "SQLWARNING", "1062", "SQLSTATE '23000'", "SQLSTATE '45000'", "1048, 1452"}

// handlers returns the handlers of a block. Panda chooses among them as 5.5.9 does, but hides a handled warning from
// callers as 5.7 does. One original must be able to judge a statement, so the choice may differ from 5.7's only in an
// isolated procedure. There, SQLWARNING may compete with NOT FOUND, and a handler may raise a condition that another handler
// of its block catches.
func (g *generator) handlers(outer *program, mustContinue bool) (all []*node) {
	p := *outer
	p.labels, p.inHandler = nil, true
	used := map[string]bool{}
	count := pick(g, 1, 1, 2, 3)
	for range count {
		condition, kind := pick(g, handledConditions...), pick(g, "CONTINUE", "EXIT")
		if !g.atomicPrograms && !p.standalone {
			condition = pick(g, "NOT FOUND", "SQLWARNING")
		}
		if mustContinue {
			kind = "CONTINUE"
		}
		competes := condition == "SQLWARNING" && used["NOT FOUND"] || condition == "NOT FOUND" && used["SQLWARNING"]
		if !used[condition] && (p.isolated || !competes) {
			if used[condition] = true; g.chance(30) && (condition == "1062" || strings.HasPrefix(condition, "SQLSTATE")) {
				name := fmt.Sprint("named", len(all))
				all, condition = slices.Insert(all, 0, seq("DECLARE ", name, " CONDITION FOR ", condition, "; ")), name
			}
			action := g.programStatement(&p, 0)
			if count > 1 && !p.isolated || p.repeats > 1 { // 5.5.9 never again activates a handler that an EXIT handler has ended
				action = cmp.Or(g.assignment(&p), seq("BEGIN END"))
			}
			all = append(all, opt("DECLARE ", kind, " HANDLER FOR ", condition, " BEGIN ", g.trace(), g.maybe(60, action, "; "), "END; "))
		}
	}
	return all
}

// trace returns a statement that records in @trace that it ran.
func (g *generator) trace() *node {
	return opt("SET @trace = (@trace * 31 + ", 1+g.IntN(99), ") % 1000003; ")
}

func (g *generator) programStatements(p *program, depth int) *node {
	var all []*node
	for range pick(g, 1, 2, 2, 3, 4) {
		all = append(all, opt(g.programStatement(p, depth), "; "))
		if !p.pure && g.chance(25) {
			all = append(all, g.trace())
		}
	}
	return join("", all)
}

func (g *generator) programStatement(p *program, depth int) *node {
	for {
		var n *node
		switch k := g.IntN(100); {
		case !p.pure && g.often("call", 20) && g.chance(50):
			n = g.call(g.programScope(p), p)
		case k < 16:
			n = g.assignment(p)
		case k < 28:
			n = g.selectInto(p)
		case k < 55 && depth > 0:
			n = g.compound(p, depth-1)
		case k < 55 && p.labels != nil && g.chance(20):
			n = seq("IF ", g.predicate(g.programScope(p), 1), " THEN LEAVE ", pick(g, p.labels...), "; END IF")
		case k < 55 && p.returns != none && g.chance(20):
			n = seq("IF ", g.predicate(g.programScope(p), 1), " THEN RETURN ", g.expression(g.programScope(p), p.returns, 1), "; END IF")
		case k < 57:
			n = seq("BEGIN END")
		case !p.pure:
			n = g.effect(p)
		}
		if n != nil {
			return n
		}
	}
}

func assignee(r reference) string {
	if r.qualifier != "" {
		return r.qualifier + "." + r.name
	}
	return r.name
}

func (g *generator) assignment(p *program) *node {
	if len(p.assignable) == 0 {
		return nil
	}
	v := pick(g, p.assignable...)
	e := g.expression(g.programScope(p), v.class, 2)
	if v.class == word {
		e = seq("LEFT(", e, ", 30)")
	} else if v.qualifier != "" {
		e = convertedFor(v.column, e)
	}
	switch {
	case v.qualifier != "" && g.strict: // 5.5.9 lets a trigger truncate a value despite strict mode
		e = seq("COALESCE(", assignee(v), ", ", v.harmless(), ")")
	case v.qualifier != "" && v.notNull && g.watchful: // panda would defer a NULL as 5.7 does, and choose handlers as 5.5.9 does
		e = g.replaceNull(e, v.column)
	case v.qualifier != "" && v.notNull && g.mysql8: // under IGNORE, MySQL would silently end the statement at that row
		e = g.replaceNull(e, v.column)
	case v.class == integer && v.qualifier == "" && g.chance(40):
		e = seq("COALESCE(", v.name, ", 0) + ", e, " % 10 * 1.0")
	}
	return seq("SET ", assignee(v), " = ", e, g.maybe(10, ", ", assignee(v), " = COALESCE(", assignee(v), ", ", g.constant(v.class), ")"))
}

// intoVariables picks variables for the columns of a query.
func (g *generator) intoVariables(p *program) (list []*column, want shape) {
	for range pick(g, 1, 1, 2, 3) {
		if v, ok := pickIf(g, p.assignable, func(r reference) bool { return r.qualifier == "" && !slices.Contains(list, r.column) }); ok {
			list, want.classes = append(list, v.column), append(want.classes, v.class)
		}
	}
	want.depth = 1
	return list, want
}

func (g *generator) selectInto(p *program) *node {
	list, want := g.intoVariables(p)
	s := g.programScope(p)
	if list == nil || !g.affords(s) {
		return nil
	}
	want.into, want.single = seq(" INTO ", names(list)), true
	if !p.pure && g.chance(15) { // the query may return too many rows, and then fails after storing the first
		want.single, want.ordered, want.unlimited = false, true, true
	}
	if g.chance(8) { // without a table, each item sees the earlier assignments
		return seq(g.selectionWithoutTable(s, shape{classes: want.classes, depth: 1, plain: true}).node, want.into)
	}
	n := g.query(s, want).node
	if m := sortedInto.FindStringSubmatch(n.String()); m != nil && slices.ContainsFunc(list[:len(list)-1], func(v *column) bool { return strings.Contains(m[1], v.name) }) {
		return nil // the plan decides whether an item sees the new value of an earlier variable
	}
	return n
}

// sortedInto matches a SELECT … INTO that groups or sorts, and captures its items after the first.
var sortedInto = regexp.MustCompile(`, (.*) INTO .* (GROUP|ORDER) BY `)

func (g *generator) compound(p *program, depth int) *node {
	s := g.programScope(p)
	switch k := g.IntN(100); {
	case k < 25:
		return seq("IF ", g.predicate(s, 2), " THEN ", g.programStatements(p, depth), g.maybe(20, "ELSEIF ", g.predicate(s, 1), " THEN ", g.programStatements(p, 0)),
			g.maybe(40, "ELSE ", g.programStatements(p, 0)), "END IF")
	case k < 33:
		otherwise := seq("ELSE ", g.programStatements(p, 0))
		if !p.pure && g.chance(25) {
			otherwise = nil
		}
		if c := pick(g, integer, word); g.chance(60) {
			return seq("CASE ", g.expression(s, c, 1), " WHEN ", g.value(c), " THEN ", g.programStatements(p, depth), opt("WHEN ", g.value(c), " THEN ", g.programStatements(p, 0)), otherwise, "END CASE")
		}
		return seq("CASE WHEN ", g.predicate(s, 1), " THEN ", g.programStatements(p, depth), otherwise, "END CASE")
	case k < 50 && !g.often("cursor", 0):
		return g.block(p, depth, false)
	case p.repeats > 4:
		return nil
	case k < 68:
		return g.countedLoop(p, depth)
	}
	return g.cursorLoop(p, depth)
}

// loopBody returns the statements of a loop. They see its variables, but cannot change its counter.
func (g *generator) loopBody(outer *program, depth int, label string, visible ...*column) *node {
	p, variables := *outer, g.variables
	defer func() { g.variables = variables }()
	p.repeats, p.labels = p.repeats*4, append(slices.Clip(p.labels), label)
	for _, v := range visible {
		g.variables = append(slices.Clip(g.variables), reference{"", v})
	}
	before := g.work
	body := seq(g.maybe(20, "IF ", g.predicate(g.programScope(&p), 0), " THEN ITERATE ", label, "; END IF; "), g.programStatements(&p, depth))
	g.work += 3 * (g.work - before)
	return body
}

func (g *generator) countedLoop(p *program, depth int) *node {
	counter := g.variable(integer)
	counter.counter = true
	n, label, count := counter.name, "l"+counter.name, 1+g.IntN(3)
	step := fmt.Sprint("SET ", n, " = ", n, " + 1; IF ", n, " > 5 THEN LEAVE ", label, "; END IF; ")
	body := g.loopBody(p, depth, label, counter)
	loop := pick(g, seq("WHILE ", n, " < ", count, " DO ", step, body, "END WHILE"), seq("REPEAT ", step, body, "UNTIL ", n, " >= ", count, " END REPEAT"), seq("LOOP ", step, body, "END LOOP"))
	return seq("BEGIN DECLARE ", n, " INT DEFAULT 0; ", label, ": ", loop, "; END")
}

func (g *generator) cursorLoop(p *program, depth int) *node {
	s := g.programScope(p)
	if !g.affords(s) {
		return nil
	}
	counter, fetched := g.variable(integer), []*column{g.variable(integer), g.variable(g.variableClass())}
	n, label, cursor, done := counter.name, "l"+counter.name, "c"+counter.name, "done"+counter.name
	defer func(watchful bool) { g.watchful = watchful }(g.watchful)
	s.references, g.watchful = g.localVariables(), true
	q := g.query(s, shape{classes: []class{integer, fetched[1].class}, ordered: true, depth: 1})
	return seq("BEGIN DECLARE ", n, ", ", done, " INT DEFAULT 0; DECLARE ", fetched[0].name, " BIGINT; DECLARE ", fetched[1].name, " ", g.variableType(fetched[1].class), "; DECLARE ", cursor, " CURSOR FOR ", q.node,
		"; DECLARE CONTINUE HANDLER FOR NOT FOUND SET ", done, " = 1; OPEN ", cursor, "; ", label, ": LOOP FETCH ", cursor, " INTO ", names(fetched), "; SET ", n, " = ", n, " + 1; IF ", done, " OR ", n, " > 5 THEN LEAVE ", label,
		"; END IF; ", g.loopBody(p, depth, label, append(fetched, counter)...), "END LOOP; ", g.maybe(80, "CLOSE ", cursor, "; "), "END")
}

// failingStatements are accepted in a stored program, and fail when they run.
var failingStatements = []string{
	"BEGIN DECLARE c CURSOR FOR SELECT 1; OPEN c; OPEN c; END", "BEGIN DECLARE c CURSOR FOR SELECT 1; CLOSE c; END",
	"BEGIN DECLARE n INT; DECLARE c CURSOR FOR SELECT 1, 2; OPEN c; FETCH c INTO n; END", "BEGIN DECLARE n INT; DECLARE c CURSOR FOR SELECT 1; FETCH c INTO n; END",
	"BEGIN DECLARE n INT; SELECT 1, 2 INTO n; END", "BEGIN DECLARE n INT DEFAULT (SELECT 1 UNION SELECT 2); END",
	"CASE (SELECT 1 UNION SELECT 2) WHEN 1 THEN BEGIN END; END CASE", "IF (SELECT 1 UNION SELECT 2) THEN BEGIN END; END IF",
	"BEGIN DECLARE refused CONDITION FOR SQLSTATE '45000'; SIGNAL refused; END",
}

// effect returns a statement that changes something, returns rows or fails. It may return nil.
func (g *generator) effect(p *program) *node {
	s := g.programScope(p)
	switch k := g.IntN(100); {
	case k < 45:
		if w := g.write(); w != nil {
			return seq(w.node, g.maybe(15, "; SET @i = ", pick(g, "ROW_COUNT()", g.lastInsertID())))
		}
	case k < 70:
		return g.call(s, p)
	case k < 77:
		return seq("IF ", g.predicate(s, 1), " AND ", g.predicate(s, 0), " THEN SIGNAL SQLSTATE ", pick(g, "'45000'", "'45000'", "'23000'", "'01000'", map[bool]string{true: "'02000'", false: "'45000'"}[g.atomicPrograms]),
			g.maybe(60, " SET MESSAGE_TEXT = 'refused'", g.maybe(30, ", MYSQL_ERRNO = ", pick(g, 1062, 5001)), g.maybe(15, ", ", pick(g, "TABLE_NAME", "COLUMN_NAME", "CLASS_ORIGIN"), " = ", g.leaf(s, word))), "; END IF")
	case k < 82 && p.inHandler:
		return seq("RESIGNAL", g.maybe(30, " SQLSTATE '45001'"), g.maybe(30, " SET MYSQL_ERRNO = 5002"))
	case k < 84:
		return seq("SET @s = LEFT(", g.expression(s, word, 1), ", 30)", g.maybe(30, ", ", pick(g, "@@default_week_format = 0", "SESSION div_precision_increment = DEFAULT", "@result = @@div_precision_increment")))
	case k < 85 && (g.atomicPrograms || p.standalone):
		return seq(pick(g, failingStatements...))
	case !p.standalone:
	case k < 87:
		q := g.query(&scope{loops: p.repeats}, shape{depth: 0})
		return seq("PREPARE dynamic FROM '", strings.ReplaceAll(q.String(), "'", "''"), "'; EXECUTE dynamic", opt("; DEALLOCATE PREPARE dynamic"))
	case k < 92:
		return g.query(s, shape{depth: 1}).node
	default:
		text := pick(g, "START TRANSACTION", "START TRANSACTION", "COMMIT", "ROLLBACK", "ROLLBACK", "SAVEPOINT s1", "ROLLBACK TO s1")
		if g.mysql8 && strings.HasPrefix(text, "ROLLBACK") && (g.watchful || g.nestedHandlers) { // only MySQL warns that it keeps a new temporary table
			text = "COMMIT"
		}
		// Even outside a transaction, MySQL's ROLLBACK warns about the procedure's earlier writes to other engines.
		if text != "ROLLBACK" || !g.watchful && !g.nestedHandlers || !slices.ContainsFunc(g.tables, func(t *table) bool { return t.engine != "InnoDB" }) {
			return seq(text)
		}
	}
	return nil
}

// call calls a procedure, or a function with effects, from a program or (if p is nil) from the client. It may return nil.
func (g *generator) call(s *scope, p *program) *node {
	r, ok := pickIf(g, g.routines, func(r *routine) bool {
		if p != nil && (r.isolated || p.isolated || !g.mayRunPrograms()) {
			return false
		}
		if p != nil && !p.standalone && g.atomicPrograms && r.returns != none && r.writes != 0 { // the calling statement may fail after some writes
			return false
		}
		return !r.pure && (p == nil || (p.standalone || !r.standalone) && r.writes&g.unwritable == 0 && (r.reads|r.writes)&g.unreadable == 0 && r.work*p.repeats < 5000)
	})
	if !ok {
		return nil
	}
	g.reads, g.writes, g.work = g.reads|r.reads, g.writes|r.writes, g.work+r.work
	saved := g.context
	defer func() { g.context = saved }()
	g.changing, g.quiet = r.writes, true
	if r.returns != none {
		return seq("SET @result = ", r.name, "(", g.arguments(s, r, 1), ")")
	}
	var arguments []*node
	for i, parameter := range r.parameters {
		a := g.argument(s, parameter, 1)
		if r.modes[i] == "OUT " || r.modes[i] == "INOUT " {
			a = seq("@out_", classes[parameter.class].prefix)
			if p != nil {
				// For a NULL result, MySQL would store zero in a NOT NULL column of NEW, even in strict mode.
				if v, ok := pickIf(g, p.assignable, func(r reference) bool { return r.class == parameter.class && !r.bits && !r.notNull }); ok {
					a = seq(assignee(v))
				}
			}
		}
		arguments = append(arguments, a)
	}
	if p == nil && g.chance(2) { // sometimes pass an extra argument, or a value for an OUT parameter
		arguments = slices.Repeat([]*node{seq("NULL")}, len(arguments)+g.IntN(2))
	}
	return seq("CALL ", r.name, "(", commas(arguments), ")")
}

func (g *generator) argument(s *scope, parameter *column, depth int) *node {
	if len(s.references) == 0 && g.chance(70) {
		return g.parameter(func() string { return pick(g, classes[parameter.class].common...) })
	}
	saved := g.quiet
	defer func() { g.quiet = saved }()
	g.quiet = g.quiet || g.strict
	return g.expression(s, parameter.class, depth)
}

func (g *generator) arguments(s *scope, r *routine, depth int) *node {
	var all []*node
	for _, parameter := range r.parameters {
		all = append(all, g.argument(s, parameter, depth))
	}
	return commas(all)
}

// lastInsertID returns a value for @i. A program of MySQL 8 would remember that the variable was unsigned.
func (g *generator) lastInsertID() string {
	if g.mysql8 {
		return "CAST(LAST_INSERT_ID() AS SIGNED)"
	}
	return "LAST_INSERT_ID()"
}
