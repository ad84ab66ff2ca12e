package mysqlapps

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// A generator makes one application from a seed, without asking any server.
type generator struct {
	*rand.Rand
	profile
	context
	script []*statement

	tables    []*table
	relations []*relation // tables and views
	digits    *relation   // a constant table of the numbers 0 to 9
	routines  []*routine
	hideable  tableSet // the table that a temporary table may hide
	hidden    tableSet // the table that a temporary table currently hides
	charset   string   // of the connection
	abroad    bool     // the current database is `away`
	skipsIDs  bool     // auto_increment_increment is 2
	repeated  []*statement
	common    []*relation // the common table expressions that are in scope
	objects   []object

	// These accumulate over a statement or a stored program.
	aliases       int
	work          int // the rows that nested loops would visit
	reads, writes tableSet
}

// A profile holds the choices that last for a whole application.
type profile struct {
	strict      bool // sql_mode may be strict
	zeroDates   bool
	zeroIDs     bool // sql_mode may have NO_AUTO_VALUE_ON_ZERO
	fullGroupBy bool // sql_mode may have ONLY_FULL_GROUP_BY
	// MySQL does not undo a statement that fails inside a function or a trigger if a handler there catches the error.
	// So these programs either catch no errors, or write one row at a time.
	atomicPrograms bool
	// Panda hides a handled warning from callers as 5.7 does, but treats NULL in BEFORE triggers, IGNORE in programs
	// and nested CHECK OPTIONs as 5.5.9 does. A single original must be able to judge each statement. So an application
	// either uses the features that follow 5.5.9, or sets nestedHandlers, which allows programs that handle warnings
	// and also run other programs.
	nestedHandlers bool
	large          bool // a table has thousands of rows
	later          bool // it uses features of MySQL 5.7
	mysql8         bool // it is written for the 8.4 personality
	twoDatabases   bool
	collation      string
	otherEngine    string
	variety        int             // how many of a class's common values the application uses; with fewer, more conditions are true
	favourites     map[string]bool // see generator.often
	types          []columnType    // the types that most columns have
}

// A context restricts what is generated at some place in a statement.
type context struct {
	variables     []reference // of a stored program
	stored        bool        // no parameters
	inView        bool        // no variables and no derived tables
	nested        bool        // first in a parenthesized join, where 5.5.9 cannot parse a derived UNION
	singleRow     bool        // a write changes at most one row
	permissive    bool        // conditions hold for most rows
	quiet         bool        // generate nothing that may cause a warning
	watchful      bool        // a handler for warnings is in scope
	assignsNoNull bool        // a SET list stores no NULL
	workMax       int
	changing      tableSet // the tables that the statement changes, which its subqueries must not read
	uncallable    tableSet // the statement must not call a function that reads these tables
	unreadable    tableSet
	unwritable    tableSet
}

// mayRunPrograms reports whether the statement may run a routine or trigger that can warn.
func (g *generator) mayRunPrograms() bool { return g.nestedHandlers || !g.watchful }

func (g *generator) chance(percent int) bool { return g.IntN(100) < percent }

// often is like chance, for a feature that some applications use much more than others. Without this bias, faults in
// the interaction of rare features would take very long to find.
func (g *generator) often(feature string, percent int) bool {
	favoured, decided := g.favourites[feature]
	if !decided {
		favoured = g.chance(25)
		g.favourites[feature] = favoured
	}
	return g.chance(percent) || favoured && g.chance(45)
}

func pick[T any](g *generator, choices ...T) T { return choices[g.IntN(len(choices))] }

// pickIf picks one of the choices for which the callback returns true.
func pickIf[T any](g *generator, choices []T, suits func(T) bool) (picked T, ok bool) {
	n := 0
	for _, c := range choices {
		if suits(c) {
			if n++; g.IntN(n) == 0 {
				picked = c
			}
		}
	}
	return picked, n > 0
}

// maybe returns an optional part with a probability in percent, and otherwise nil.
func (g *generator) maybe(percent int, parts ...any) *node {
	if g.chance(percent) {
		return opt(parts...)
	}
	return nil
}

// begin starts a statement.
func (g *generator) begin() {
	g.context, g.aliases, g.work, g.reads, g.writes = context{workMax: 2000}, 0, 0, 0, 0
	g.permissive = g.chance(65)
	if g.large {
		g.workMax = 40_000
	}
	if g.mysql8 { // common and lateral tables do more work than the estimates say
		g.workMax /= 2
	}
}

func (g *generator) emit(s *statement) { s.step, g.script = len(g.script), append(g.script, s) }

// run emits a statement for which only success or failure is compared, together with some tables afterwards.
func (g *generator) run(compared tableSet, parts ...any) {
	g.emit(&statement{node: seq(parts...), writes: compared})
}

// An application is a script that starts in an empty database.
type application struct {
	later     bool
	triggered tableSet // the tables with triggers
	rowsMax   int      // the application ends when a table exceeds this, because its joins would take too long
	script    []*statement
}

// generate returns the application of a seed. Only if mayBeLater is set can it use features of MySQL 5.7.
func generate(seed uint64, mayBeLater bool) application {
	return newGenerator(seed, mayBeLater).application()
}

func newGenerator(seed uint64, mayBeLater bool) *generator {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 0)), charset: "utf8"}
	g.profile = profile{strict: g.chance(45), zeroDates: g.chance(25), zeroIDs: g.chance(25), atomicPrograms: g.chance(60), large: g.chance(8), later: g.chance(10) && mayBeLater,
		collation: pick(g, "utf8_general_ci", "utf8_general_ci", "utf8_unicode_ci", "utf8_bin"), otherEngine: pick(g, "InnoDB", "MyISAM", "MyISAM", "MEMORY")}
	g.twoDatabases, g.nestedHandlers = g.chance(35), g.chance(35)
	g.fullGroupBy = g.chance(12) && !g.later
	g.zeroDates = g.zeroDates && !g.strict && !g.later
	g.favourites, g.variety = map[string]bool{}, pick(g, 3, 5, 8, 20)
	if g.large && g.chance(60) { // only large derived tables are merged
		g.favourites["derived table"] = true
	}
	for range pick(g, 3, 6, 20) {
		g.types = append(g.types, pick(g, columnTypes...))
	}
	return g
}

// mainCharset returns the character set of the application's collation.
func (p *profile) mainCharset() string {
	charset, _, _ := strings.Cut(p.collation, "_")
	return charset
}

func (g *generator) application() application {
	g.createSchema()
	steps := 400
	if g.large {
		steps = 100
		if g.chance(60) {
			g.run(0, "SET sort_buffer_size = 32768")
		}
	}
	if g.mysql8 { // its DDL makes a new schema expensive
		steps += steps / 2
	}
	for len(g.script) < steps {
		g.step()
	}
	g.run(g.allTables(), "ROLLBACK")
	if g.hidden != 0 {
		g.toggleTemporaryTable()
	}
	if g.mysql8 {
		g.returnToPool()
	}
	return application{g.later, g.triggered(), 8 * slices.MaxFunc(g.tables, func(a, b *table) int { return a.rows - b.rows }).rows, g.script}
}

func (g *generator) createSchema() {
	g.run(0, "SET NAMES ", g.mainCharset(), " COLLATE ", g.collation)
	g.run(0, "SET @s = 'ab'") // in that collation
	g.run(0, "SET time_zone = '", pick(g, timeZones...), "'")
	if g.twoDatabases {
		g.run(0, createAway)
	}
	g.digits = &relation{name: "digits", columns: []*column{{name: "i1", columnType: columnType{class: integer}}}, rows: 10}
	g.run(0, "CREATE TABLE digits (i1 INT PRIMARY KEY) SELECT 0 AS i1 UNION SELECT 1 UNION SELECT 2 UNION SELECT 3 UNION SELECT 4 UNION SELECT 5 UNION SELECT 6 UNION SELECT 7 UNION SELECT 8 UNION SELECT 9")
	count := 3 + g.IntN(3)
	largeOne := g.IntN(count)
	for i := range count {
		rows := pick(g, 3, 3, 5, 6, 8, 10)
		if g.large && i == largeOne {
			rows = pick(g, 300, 1200, 3500)
		}
		g.createTable(rows)
	}
	for i, t := range g.tables {
		g.load(t)
		if t.rows < 100 && g.often("trigger", 18) {
			t.triggers = t.bit
			if other, ok := pickIf(g, g.tables[i+1:], func(t *table) bool { return t.rows < 100 }); ok {
				t.triggers |= other.bit
			}
		}
	}
	if t, ok := pickIf(g, g.tables, func(t *table) bool { return t.rows < 100 && t.triggers == 0 }); ok && g.chance(40) {
		g.hideable = t.bit
	}
	g.setSQLMode()
	for range 6 + g.IntN(8) {
		if g.chance(25) {
			g.useDatabase()
		}
		if g.often("view", 35) {
			g.createView()
		} else if g.often("lookup", 8) {
			g.createLookup()
		} else {
			g.createRoutine()
		}
	}
	g.catalog("PARTITIONS", "PARTITION_NAME IS NOT NULL AND TABLE_SCHEMA", "TABLE_NAME, PARTITION_NAME, PARTITION_METHOD, PARTITION_DESCRIPTION")
	for _, t := range g.tables {
		if t.triggers != 0 {
			g.createTriggers(t)
		}
	}
	g.hidden = 0
}

func (g *generator) step() {
	g.begin()
	if g.chance(4) {
		g.useDatabase()
	}
	switch p := g.IntN(1000); {
	case p < 15 && g.mysql8:
		g.emitRepeatable(g.byIndexedExpression())
	case p < 23 && g.mysql8:
		pick(g, g.searchArticles, g.reportWindows, g.bindArguments, g.importDocuments, g.copyComputedColumns, g.fillDefaults, g.passThroughQueries, g.rotatePartitions, g.grantThroughRoles, g.countNamedLocks)()
	case p < 33 && g.mysql8:
		g.emitRepeatable(pick(g, g.groupByKey, g.unnamedItems, g.carryThroughCTE, g.compareRollupKey)())
	case p < 38 && g.mysql8:
		pick(g, g.reportConditions, g.reportConditions, g.runEvent, g.callPrepared, g.dropDependency)()
	case p < 70:
		g.emitRepeatable(g.indexedQuery())
	case p < 90:
		g.emitRepeatable(g.byColumn())
		g.repeatOneOf(1)
		g.repeatOneOf(1)
	case p < 93:
		pick(g, g.cascadeNaturalKey, g.cascadeNaturalKey, g.joinOnSeveralColumns, g.filterByFlag, g.limitResults)()
	case p < 400:
		g.emitRepeatable(g.selectStatement())
	case p < 620:
		g.emitRepeatable(g.write())
	case p < 810:
		g.repeatOneOf(pick(g, 1, 3, 20))
	case p < 878:
		if n := g.call(g.outermost(), nil); n != nil {
			g.emitRepeatable(&statement{node: n, writes: g.allTables()})
		}
	case p < 915:
		g.transactionStatement()
	case p < 935:
		g.changeSetting()
	case p < 943:
		g.setVariable()
	case p < 954:
		g.refill()
	case p < 961:
		g.loadData()
	case p < 968:
		g.toggleTemporaryTable()
	case p < 972:
		g.useHandler()
	case p < 977:
		g.copyQuery()
	case p < 982 && g.later && (!g.mysql8 || g.chance(20)):
		g.storeComputedTimes()
	case p < 982:
		pick(g, g.exhaustIDs, g.convertColumn, g.convertColumn, g.storeLongValues, g.sumQuotients, g.tryVariables, g.lookUpLongKeys, g.failingFunction, g.carryColumn, g.carryColumn,
			g.cutConcatenation, g.checksumTable)()
	case p < 983:
		g.serveTenants()
	case p < 991:
		g.migrate()
	default:
		g.maintain()
	}
}

// emitRepeatable emits a statement that the application may run again with other parameters.
func (g *generator) emitRepeatable(s *statement) {
	if s != nil {
		g.emit(s)
		g.repeated = append(g.repeated, s)
	}
}

// repeatOneOf runs one of the latest repeatable statements again.
func (g *generator) repeatOneOf(latest int) {
	if len(g.repeated) > 0 {
		first := pick(g, g.repeated[max(0, len(g.repeated)-latest):]...)
		again := *first
		again.node, again.repeats, again.rendered = first.copy(map[*node]*node{}, true), first, ""
		g.emit(&again)
	}
}

// refill puts rows back into a small table, which deletions would otherwise leave empty.
func (g *generator) refill() {
	if t := pick(g, g.tables...); t.rows < 100 && t.key != nil {
		g.load(t)
	} else if t.rows < 100 && t.triggers == 0 {
		g.run(0, "DELETE FROM ", t.name)
		g.load(t)
	}
}

func (g *generator) transactionStatement() {
	text := pick(g, "BEGIN", "BEGIN", "START TRANSACTION", "START TRANSACTION WITH CONSISTENT SNAPSHOT", "COMMIT", "COMMIT AND CHAIN", "ROLLBACK", "ROLLBACK", "ROLLBACK", "ROLLBACK AND CHAIN",
		"SAVEPOINT s1", "SAVEPOINT s1", "SAVEPOINT s2", "ROLLBACK TO s1", "ROLLBACK TO s1", "ROLLBACK TO SAVEPOINT s2", "RELEASE SAVEPOINT s1", "SET autocommit = 0", "SET autocommit = 1")
	if strings.HasPrefix(text, "ROLLBACK") {
		g.run(g.allTables(), text)
	} else {
		g.run(0, text)
	}
}

var timeZones = []string{"+00:00", "+00:00", "+09:00", "-03:30"}

func (g *generator) setSQLMode() {
	var modes []string
	if g.strict {
		modes = append(modes, pick(g, "STRICT_TRANS_TABLES", "STRICT_TRANS_TABLES", "STRICT_ALL_TABLES", "STRICT_TRANS_TABLES,ERROR_FOR_DIVISION_BY_ZERO,NO_ENGINE_SUBSTITUTION"))
		if g.triggersLeaveInnoDB() { // after such a write, MySQL's STRICT_TRANS_TABLES accepts invalid values even for InnoDB
			modes[0] = strings.Replace(modes[0], "TRANS", "ALL", 1)
		}
	}
	if g.strict && g.mysql8 {
		modes = append(modes, "NO_ZERO_IN_DATE,NO_ZERO_DATE")
	}
	if g.chance(40) {
		modes = append(modes, pick(g, "ANSI_QUOTES", "PIPES_AS_CONCAT", "NO_UNSIGNED_SUBTRACTION", "IGNORE_SPACE", "REAL_AS_FLOAT"))
	}
	if g.fullGroupBy && g.chance(60) {
		modes = append(modes, "ONLY_FULL_GROUP_BY")
	}
	if g.zeroIDs && g.chance(30) {
		modes = append(modes, "NO_AUTO_VALUE_ON_ZERO")
	}
	g.run(0, "SET sql_mode = '", strings.Join(modes, ","), "'")
}

func (g *generator) changeSetting() {
	switch g.IntN(8) {
	case 4:
		g.guardedWrite()
	case 0:
		g.setSQLMode()
	case 1:
		g.run(0, "SET time_zone = '", pick(g, timeZones...), "'")
	case 2:
		g.charset = pick(g, "utf8", "utf8", "latin1", "utf8mb4")
		g.run(0, "SET NAMES ", g.charset, map[string]string{g.mainCharset(): " COLLATE " + g.collation}[g.charset])
	case 3:
		g.run(0, "SET timestamp = ", 1577836800+g.IntN(100)*40_000)
	case 5:
		if g.chance(30) {
			g.toggleIDStep()
		}
	default:
		g.run(0, "SET SESSION ", pick(g, "div_precision_increment = 6", "sort_buffer_size = 32768", "foreign_key_checks = 0", "foreign_key_checks = 1",
			"foreign_key_checks = 1", "lc_time_names = 'de_DE'", "default_week_format = 3", "TRANSACTION ISOLATION LEVEL READ COMMITTED", "TRANSACTION ISOLATION LEVEL SERIALIZABLE", "TRANSACTION ISOLATION LEVEL REPEATABLE READ"))
	}
}

// toggleIDStep changes auto_increment_increment. The number of ids that the larger step reserves is undefined, so all
// counters are set explicitly when the step returns to 1.
func (g *generator) toggleIDStep() {
	if g.hidden != 0 {
		return
	}
	if g.skipsIDs = !g.skipsIDs; g.skipsIDs {
		g.run(0, "SET auto_increment_increment = 2")
		return
	}
	g.run(0, "SET auto_increment_increment = 1")
	for _, t := range g.tables {
		if t.columns[0].auto {
			g.run(0, "ALTER TABLE ", t.name, " ", g.higherFreeID(t))
		}
	}
}

func (g *generator) higherFreeID(t *table) *node {
	return seq("AUTO_INCREMENT = ", t.loadedRows+100+len(g.script)*10)
}

func (g *generator) setVariable() {
	g.quiet = g.strict
	c := pick(g, integer, word)
	switch {
	case g.chance(20):
		g.run(0, g.query(g.outermost(), shape{classes: []class{c, pick(g, integer, decimal, word)}, single: true, depth: 1, into: seq(" INTO @result, @other")}).node)
	case g.chance(40):
		g.run(0, g.query(g.outermost(), shape{classes: []class{c}, single: true, depth: 1, into: seq(" INTO @result")}).node)
	case c == integer:
		g.run(0, "SET @i = CAST(COALESCE(", g.expression(g.outermost(), c, 2), ", 1) AS SIGNED)")
	default:
		g.run(0, "SET @s = LEFT(", g.expression(g.outermost(), c, 2), ", 30)")
	}
}

func (g *generator) toggleTemporaryTable() {
	t, ok := pickIf(g, g.tables, func(t *table) bool { return t.bit == g.hideable })
	if !ok {
		return
	}
	g.repeated = nil // they may open the table twice
	if g.hidden ^= t.bit; g.hidden == 0 {
		g.run(g.allTables(), "DROP TEMPORARY TABLE ", t.name)
		return
	}
	g.run(t.bit, "CREATE TEMPORARY TABLE ", t.name, " (", commas(t.definitions), ")", t.options)
	g.load(t)
}

// guardedWrite emits a write under sql_safe_updates. Whether another condition counts as safe depends on the plan.
func (g *generator) guardedWrite() {
	t := pick(g, g.tables...)
	if !t.primary || g.triggered()&g.reach(t) != 0 {
		return
	}
	g.run(0, "SET sql_safe_updates = 1")
	tail := pick(g, nil, seq(" WHERE id + 0 = 1"), seq(" WHERE id + 0 = 1", g.rowOrder(&t.relation), " LIMIT 1"))
	g.emit(&statement{node: seq(pick(g, "DELETE FROM "+t.name, "UPDATE "+t.name+" SET id = id"), tail), writes: g.reach(t), counted: true, anyError: true})
	g.run(0, "SET sql_safe_updates = 0")
}

// useHandler pages through a table by its primary key, while the application may change the table.
func (g *generator) useHandler() {
	t := pick(g, g.tables...)
	if len(t.key) != 1 || !t.primary || t.engine == "MEMORY" || t.partitions != nil || t.bit == g.hideable {
		return
	}
	read := func(how ...any) {
		g.emit(&statement{node: seq("HANDLER ", t.name, " READ `PRIMARY` ", seq(how...), g.maybe(40, " LIMIT 2")), ordered: true})
	}
	g.run(0, "HANDLER ", t.name, " OPEN")
	forward := g.chance(70)
	if forward {
		read(pick(g, "FIRST", ">= (2)", "> (1)"))
	} else {
		read(pick(g, "LAST", "<= (5)"))
	}
	for range 1 + g.IntN(3) {
		if g.begin(); g.chance(50) && t.engine == "InnoDB" {
			g.run(g.reach(t), "DELETE FROM ", t.name, " WHERE ", g.oneRow(&t.relation, ""))
		}
		read(map[bool]string{true: "NEXT", false: "PREV"}[forward])
	}
	g.run(0, "HANDLER ", t.name, " CLOSE")
}

// maintain emits a statement that commits implicitly, sometimes between a write and a ROLLBACK.
func (g *generator) maintain() {
	t := pick(g, g.tables...)
	if t.bit == g.hideable {
		return
	}
	probed := g.chance(50)
	if probed {
		g.run(0, pick(g, "BEGIN", "SET autocommit = 0"))
		g.emitRepeatable(g.write())
	}
	switch p := g.IntN(100); {
	case p < 25:
		g.emit(&statement{node: seq(pick(g, "ANALYZE", "ANALYZE", "OPTIMIZE", "CHECK", "REPAIR"), " TABLE ", t.name), writes: t.bit, advisory: true})
	case p < 30:
		g.run(t.bit, pick(g, "FLUSH TABLES", "FLUSH TABLES "+t.name, "DROP TABLE IF EXISTS absent", "DROP VIEW IF EXISTS absent", "DROP PROCEDURE IF EXISTS absent"))
	case p < 35:
		g.run(0, "LOCK TABLES ", t.name, pick(g, " READ", " WRITE"))
		g.run(0, "UNLOCK TABLES")
	case p < 42 && t.rows < 100:
		g.run(t.bit, "TRUNCATE TABLE ", t.name)
		g.run(0, "ALTER TABLE ", t.name, t.firstFreeID())
		g.load(t)
	case p < 52 && t.partitions == nil:
		g.addAndDropColumn(t)
	case p < 57:
		g.run(t.bit, "RENAME TABLE ", t.name, " TO renamed, renamed TO ", t.name)
	default:
		g.emit(&statement{node: seq("ALTER TABLE ", t.name, " ", g.alteration(t)), writes: t.bit, anyError: true})
	}
	if probed {
		g.run(g.allTables(), "ROLLBACK")
	}
}

// alteration returns a change after which the statements of views and stored programs remain valid.
func (g *generator) alteration(t *table) *node {
	c, ok := pickIf(g, t.columns, func(c *column) bool { return !c.keyed && c.idsMax == 0 && !c.searchable && !c.stamped })
	switch p := g.IntN(100); {
	case p < 15 && g.mysql8 && ok:
		return g.mysql8Alteration(t, c)
	case p < 35:
		if t.extraIndex = !t.extraIndex; !t.extraIndex {
			return seq("DROP INDEX kx")
		}
		_, list := g.indexColumns(t)
		return seq("ADD INDEX kx (", list, ")")
	case p < 50 && t.partitions != nil:
		return seq("TRUNCATE PARTITION ", pick(g, t.partitions...))
	case p < 75 && ok:
		changed := *c
		changed.columnType, _ = pickIf(g, slices.Concat(columnTypes, laterTypes), func(other columnType) bool {
			return other.class == c.class && other.unsigned == c.unsigned && other.long == c.long && other.bits == c.bits && (other.sql == c.sql || other.values == nil && c.values == nil)
		})
		changed.notNull = c.notNull != g.chance(25) && !c.class.later() && (c.notNull || t.triggers == 0) // a trigger may assign NULL
		return seq("MODIFY ", g.columnDefinition(&changed))
	case p < 85 && ok && !c.long:
		return seq("ALTER ", c.name, " SET DEFAULT ", g.valueOf(c))
	case p < 92:
		return g.higherFreeID(t)
	}
	return seq(fmt.Sprint("ENGINE=", t.engine))
}
