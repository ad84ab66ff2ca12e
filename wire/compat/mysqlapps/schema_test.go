package mysqlapps

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

const (
	tablesMax = 8  // a tableSet has room for them
	smallRows = 10 // the estimate for a small table
)

// A table is a base table. The side effects that a write to it may have are fixed before any statement is generated.
type table struct {
	relation
	bit                 tableSet
	engine              string
	definitions         []*node     // of its columns and indexes
	indexes             []string    // the names of indexes that are never dropped
	indexed             [][]*column // their columns
	options             *node
	partitions          []string
	loadedRows          int
	parents             []*table // of its foreign keys
	children            []*table
	triggers            tableSet // the tables that its triggers may write; includes itself if it has triggers
	primary             bool     // its key is a PRIMARY KEY
	computed            []*node  // the expressions of its functional keys and generated columns
	virtualKey          bool     // it may have a key on an expression or a VIRTUAL column
	computesFromNotNull bool     // its expressions read a NOT NULL column
	extraIndex          bool     // ALTER TABLE has added the index kx
}

// reach returns the tables that a write to t may change.
func (g *generator) reach(t *table) tableSet {
	all := t.bit
	for before := tableSet(0); all != before; {
		before = all
		for _, other := range g.tables {
			if all&other.bit == 0 {
				continue
			}
			all |= other.triggers
			for _, child := range other.children {
				all |= child.bit
			}
		}
	}
	return all
}

// triggered returns the tables that have triggers.
func (g *generator) triggered() (all tableSet) {
	for _, t := range g.tables {
		all |= t.triggers & t.bit
	}
	return all
}

// triggersLeaveInnoDB reports whether the trigger of an InnoDB table may write to a table of another engine.
func (g *generator) triggersLeaveInnoDB() bool {
	return slices.ContainsFunc(g.tables, func(t *table) bool {
		return t.engine == "InnoDB" && slices.ContainsFunc(g.tables, func(other *table) bool { return other.engine != "InnoDB" && t.triggers&other.bit != 0 })
	})
}

func (g *generator) allTables() tableSet { return 1<<len(g.tables) - 1 }

func (g *generator) newColumn(t *table) *column {
	c := &column{columnType: pick(g, pick(g, g.types, g.types, columnTypes)...), notNull: g.chance(35)}
	if g.later && g.chance(35) {
		c.columnType = pick(g, laterTypes...)
		c.notNull = false
	}
	for c.long && t.engine == "MEMORY" || t.key == nil && !c.class.exact() {
		c.columnType = pick(g, columnTypes...)
	}
	c.name, c.origin = g.columnName(c.class, t.has), c
	c.stamped = c.sql == "TIMESTAMP" && g.chance(50) && !slices.ContainsFunc(t.columns, func(c *column) bool { return c.stamped })
	return c
}

func (g *generator) columnDefinition(c *column) *node {
	var collation, initial *node
	if c.class == word || c.class == phrase {
		other := " CHARACTER SET latin1"
		if g.collation == "utf8_unicode_ci" && !g.mysql8 { // a view of MySQL converts latin1 to utf8_general_ci, and then refuses to compare it
			other = " CHARACTER SET utf8mb4"
		}
		binary := " COLLATE utf8_bin"
		if g.mysql8 { // likewise for utf8mb3 in MySQL 8
			binary = " COLLATE utf8mb4_0900_bin"
		}
		collation = g.maybe(12, pick(g, other, binary, " COLLATE "+g.collation))
	}
	null := " NULL"
	if c.notNull && c.sql != "BINARY(4)" { // for a NULL, MySQL would store spaces in it
		null = " NOT NULL"
	}
	switch {
	case c.auto:
		initial = seq(" AUTO_INCREMENT")
	case c.generated != nil:
		return seq(c.name, " ", c.sql, " AS (", c.generated.String(), pick(g, ") STORED", ") VIRTUAL"))
	case g.mysql8 && g.otherEngine != "MEMORY" && c.idsMax == 0 && !c.stamped && g.chance(12):
		initial = seq(" DEFAULT (", c.harmless(), ")")
	case strings.HasPrefix(c.sql, "TIMESTAMP") || !c.long && c.idsMax == 0 && g.chance(55):
		initial = seq(" DEFAULT ", c.harmless())
		if c.stamped {
			initial = seq(pick(g, initial, seq(" DEFAULT CURRENT_TIMESTAMP")), " ON UPDATE CURRENT_TIMESTAMP")
		}
	}
	return seq(c.name, " ", c.sql, collation, null, initial)
}

func (g *generator) keyPart(c *column) string {
	if c.long || strings.HasPrefix(c.sql, "VAR") && g.chance(15) {
		return c.name + pick(g, "(2)", "(4)")
	}
	if g.mysql8 && g.otherEngine == "InnoDB" && g.chance(20) {
		return c.name + " DESC"
	}
	return c.name
}

// indexColumns returns some columns that an index can have.
func (g *generator) indexColumns(t *table) (columns []*column, list string) {
	var parts []string
	for range pick(g, 1, 1, 1, 2, 2, 3) {
		if c := pick(g, t.columns...); c.class != document && !slices.Contains(columns, c) {
			columns, parts = append(columns, c), append(parts, g.keyPart(c))
		}
	}
	if columns == nil {
		return t.columns[:1], t.columns[0].name
	}
	return columns, strings.Join(parts, ", ")
}

func (g *generator) createTable(rows int) {
	t := &table{bit: 1 << len(g.tables), loadedRows: rows, engine: pick(g, "InnoDB", "InnoDB", "InnoDB", "InnoDB", "InnoDB", g.otherEngine)}
	t.relation = relation{name: fmt.Sprint("t", len(g.tables)), rows: max(rows, smallRows), reads: t.bit, table: t}
	id := &column{name: "id", columnType: columnType{class: integer, sql: "INT"}, notNull: true, idsMax: rows + 5, keyed: true}
	id.origin, t.columns = id, []*column{id}
	keyKind := pick(g, "auto", "auto", "auto", "primary", "primary", "pair", "unique", "none")
	if keyKind != "none" {
		t.key, id.auto = []*column{id}, keyKind == "auto"
	}
	var constraints []*node
	partitioned := t.engine != "MEMORY" && (t.engine == "InnoDB" || !g.mysql8) && !id.auto && g.often("partition", 15)
	if keyKind == "pair" {
		second := &column{columnType: pick(g, columnTypes[0], columnType{class: word, sql: "VARCHAR(20)"}, columnType{class: date, sql: "DATE"}, columnType{class: datetime, sql: "TIMESTAMP"}), notNull: true, keyed: true}
		second.name, second.origin = g.columnName(second.class, t.has), second
		t.columns, t.key = append(t.columns, second), append(t.key, second)
		g.Shuffle(2, func(i, j int) { t.key[i], t.key[j] = t.key[j], t.key[i] })
	}
	if t.key != nil {
		t.primary = keyKind != "unique"
		constraints = append(constraints, seq(map[bool]string{true: "PRIMARY KEY (", false: "UNIQUE KEY ku ("}[t.primary], names(t.key), ")"))
	}
	for n := 1; n <= 2 && len(g.tables) > 0 && g.chance(75-20*n); n++ {
		constraints = append(constraints, g.referringColumn(t, n, !partitioned)...)
	}
	for range 2 + g.IntN(5) {
		t.columns = append(t.columns, g.newColumn(t))
	}
	if t.engine == "MyISAM" && !partitioned && t.key != nil && g.chance(50) {
		c := &column{name: "n9", columnType: proseType, searchable: true}
		c.origin, t.columns, constraints = c, append(t.columns, c), append(constraints, seq("FULLTEXT KEY (n9)"))
	}
	if g.mysql8 {
		constraints = append(constraints, g.mysql8Definitions(t)...)
	}
	for _, c := range t.columns {
		t.definitions = append(t.definitions, tagged(c, g.columnDefinition(c)))
	}
	for i := range g.IntN(4) {
		columns, list := g.indexColumns(t)
		name, kind := fmt.Sprint("k", i), "KEY "
		if !partitioned && rows < 100 && t.key != nil && (!id.auto || t.engine == "InnoDB") && g.chance(18) {
			kind = "UNIQUE KEY "
			for _, c := range columns {
				if c.keyed = true; c.generated != nil {
					c.base.keyed = true
				}
			}
		}
		t.indexed = append(t.indexed, columns)
		t.indexes, constraints = append(t.indexes, name), append(constraints, opt(kind, name, " (", list, ")"))
	}
	for _, c := range constraints {
		if !strings.HasPrefix(c.String(), "FOREIGN") {
			t.definitions = append(t.definitions, c)
		}
	}
	t.options = seq(" ENGINE=", t.engine, " CHARSET=", g.mainCharset(), opt(" COLLATE=", g.collation), t.firstFreeID())
	var partitioning *node
	if partitioned {
		partitioning = g.partitioning(t)
	}
	g.tables, g.relations = append(g.tables, t), append(g.relations, &t.relation)
	g.emit(&statement{node: seq("CREATE TABLE ", t.name, " (", commas(slices.Concat(t.definitions[:len(t.columns)], constraints)), ")", t.options, partitioning)})
}

// firstFreeID returns the table option that starts AUTO_INCREMENT above the ids that statements use explicitly. The
// number of values that a failed row uses up is undefined.
func (t *table) firstFreeID() string {
	if !t.columns[0].auto {
		return ""
	}
	return fmt.Sprint(" AUTO_INCREMENT=", t.columns[0].idsMax+1)
}

func names(columns []*column) string {
	var all []string
	for _, c := range columns {
		all = append(all, c.name)
	}
	return strings.Join(all, ", ")
}

// referringColumn adds a column that holds ids of another table, and returns its index or foreign key.
func (g *generator) referringColumn(t *table, n int, mayConstrain bool) []*node {
	parent := pick(g, g.tables...)
	if g.chance(10) {
		parent = t
	}
	c := &column{name: fmt.Sprint("ref", n), columnType: columnType{class: integer, sql: "INT"}, notNull: parent != t && g.chance(30), idsMax: max(parent.loadedRows, 1)}
	c.origin, t.columns = c, append(t.columns, c)
	if !mayConstrain || t.engine != "InnoDB" || parent.engine != "InnoDB" || parent.partitions != nil || len(parent.key) != 1 || g.chance(20) {
		if g.chance(30) {
			return nil
		}
		return []*node{opt("KEY (", c.name, ")")}
	}
	actions := []string{"CASCADE", "CASCADE", "CASCADE", "RESTRICT", "NO ACTION", "SET NULL", "SET NULL"}
	if c.notNull {
		actions = actions[:5]
	}
	onDelete := g.maybe(85, " ON DELETE ", pick(g, actions...))
	if parent == t || parent.virtualKey { // MySQL refuses to cascade an update within a table, or one that changes a virtual key
		actions = actions[3:5]
	}
	c.keyed, c.parent, t.parents, parent.children = true, parent, append(t.parents, parent), append(parent.children, t)
	return []*node{opt("FOREIGN KEY (", c.name, ") REFERENCES ", parent.name, " (id)", onDelete, g.maybe(75, " ON UPDATE ", pick(g, actions...)))}
}

func (g *generator) partitioning(t *table) *node {
	candidates := t.key
	if candidates == nil {
		candidates = t.columns
	}
	c, _ := pickIf(g, candidates, func(c *column) bool {
		return c.class == integer && !c.unsigned || c.class == date || c.sql == "VARCHAR(20)" || c.sql == "TIMESTAMP"
	})
	c.keyed, t.partitions = true, []string{"p0", "p1", "p2"}
	ranges := func(by, first, second string) *node {
		return opt(" PARTITION BY RANGE ", by, " (PARTITION p0 VALUES LESS THAN (", first, "), PARTITION p1 VALUES LESS THAN (", second, "), PARTITION p2 VALUES LESS THAN (MAXVALUE))")
	}
	switch p := g.IntN(10); {
	case c.class == datetime:
		return ranges("(UNIX_TIMESTAMP("+c.name+"))", "UNIX_TIMESTAMP('2020-01-01 00:00:00')", "UNIX_TIMESTAMP('2020-01-02 00:00:00')")
	case p < 2:
		return opt(" PARTITION BY ", pick(g, "", "LINEAR "), "KEY (", c.name, ") PARTITIONS 3")
	case c.class == word:
		return ranges("COLUMNS ("+c.name+")", "'ab'", "'new'")
	case c.class == date && p < 5:
		return ranges("COLUMNS ("+c.name+")", "'2020-01-01'", "'2020-03-01'")
	case c.class == date && p < 8:
		return ranges("(TO_DAYS("+c.name+"))", "TO_DAYS('2020-01-01')", "TO_DAYS('2020-03-01')")
	case c.class == date:
		return ranges("(YEAR("+c.name+"))", "2020", "2021")
	case p < 4:
		return opt(" PARTITION BY ", pick(g, "", "LINEAR "), "HASH (", c.name, ") PARTITIONS 3")
	case p < 6:
		return opt(" PARTITION BY LIST (", c.name, " MOD 4) (PARTITION p0 VALUES IN (0, NULL), PARTITION p1 VALUES IN (1, 3), PARTITION p2 VALUES IN (2, -1, -2, -3))")
	}
	return ranges(pick(g, "", "COLUMNS ")+"("+c.name+")", "3", fmt.Sprint(4+t.loadedRows/2))
}

// load fills a table with rows whose ids count from 1.
func (g *generator) load(t *table) {
	if t.loadedRows > 100 {
		g.loadLarge(t)
		return
	}
	var rows []*node
	for id := 1; id <= t.loadedRows; id++ {
		values := []*node{seq(id)}
		for _, c := range t.columns[1:] {
			v := g.storedValue(c)
			if c.idsMax > 0 && slices.Contains(t.parents, t) {
				v = fmt.Sprint(1 + g.IntN(min(id, c.idsMax)))
			}
			if c.generated != nil {
				v = "DEFAULT"
			}
			values = append(values, tagged(c, v))
		}
		rows = append(rows, opt("(", commas(values), ")"))
	}
	if g.mayIgnore(t) {
		g.run(g.reach(t), "INSERT IGNORE INTO ", t.name, " VALUES ", commas(rows))
		return
	}
	for _, row := range rows {
		g.run(g.reach(t), "INSERT INTO ", t.name, " VALUES ", row)
	}
}

// mayIgnore reports whether both originals give IGNORE the same meaning for an INSERT. They differ for foreign keys,
// and for the statements of triggers.
func (g *generator) mayIgnore(t *table) bool {
	if g.mysql8 { // the strict mode of the calling statement overrides an IGNORE in MySQL's triggers and functions
		return !g.stored || !g.strict
	}
	return t.parents == nil && t.triggers == 0 && !(g.nestedHandlers && g.stored)
}

func (g *generator) loadLarge(t *table) {
	values := []*node{seq("n")}
	for _, c := range t.columns[1:] {
		spread := fmt.Sprint("n * ", pick(g, 1, 7, 31, 997), " DIV ", pick(g, 1, 1, 3, 100))
		v := seq("CASE ", spread, " % 11")
		switch {
		case c.idsMax > 0:
			v = seq("1 + ", spread, " % LEAST(n, ", c.idsMax, ")")
		case c.class == integer && !strings.HasPrefix(c.sql, "TINY") && !c.bits && g.chance(60):
			v = seq(spread, " % ", pick(g, 50, 1000, 30000))
		case c.class == word && c.values == nil && g.chance(50):
			v = seq("CONCAT('a', ", spread, " % ", pick(g, 50, 5000), ")")
		default:
			for i := range 10 {
				v = seq(v, opt(" WHEN ", i, " THEN ", g.valueOf(c)))
			}
			v = seq(v, " ELSE ", g.storedValue(c), " END")
		}
		values = append(values, tagged(c, v))
	}
	g.run(0, "SET foreign_key_checks = 0")
	defer g.run(0, "SET foreign_key_checks = 1")
	g.emit(&statement{writes: t.bit, node: seq("INSERT IGNORE INTO ", t.name, " SELECT ", commas(values),
		" FROM (SELECT 1 + a.i1 + 10 * b.i1 + 100 * c.i1 + 1000 * d.i1 AS n FROM digits a, digits b, digits c, digits d WHERE d.i1 <= ", t.loadedRows/1000,
		") numbers WHERE n <= ", t.loadedRows, opt(" + 0"), " ORDER BY n")})
}

// createView adds a view over any query, or one that can be written.
func (g *generator) createView() {
	g.begin()
	g.stored, g.inView, g.quiet = true, true, g.strict
	g.workMax, g.hidden = g.workMax/4, 0
	var q query
	var check *node
	algorithm := pick(g, "", "", "", "ALGORITHM=MERGE ")
	if g.chance(45) {
		q = g.updatableQuery()
		check = g.maybe(map[bool]int{false: 45}[q.hasSubquery], " WITH ", pick(g, "", "LOCAL ", "CASCADED "), "CHECK OPTION")
		if q.overCheck && (g.nestedHandlers || g.later) {
			check = g.maybe(map[bool]int{false: 100}[q.hasSubquery], " WITH CHECK OPTION")
		}
		q.overCheck = q.overCheck || check != nil
	} else {
		want := shape{depth: pick(g, 1, 1, 2)}
		if g.later && g.chance(50) {
			want.classes, want.noUnion = []class{integer, document, pick(g, document, instant)}, true
		}
		q = g.query(&scope{loops: 1}, want)
		algorithm = pick(g, algorithm, algorithm, "ALGORITHM=TEMPTABLE ")
	}
	v := q.relation
	v.checkedJoin = v.checkedJoin || v.joinView && check != nil
	v.name, v.reads, v.work = fmt.Sprint("v", len(g.relations)), g.reads, g.work
	var list *node
	if text := q.String(); g.chance(45) && !strings.Contains(text, "HAVING") && !setOperation.MatchString(text) && !(g.mysql8 && strings.Contains(text, "ROLLUP")) &&
		!(q.ordered && slices.ContainsFunc(v.columns, func(c *column) bool { return c.constant })) { // there MySQL confuses the old and the new names
		var renamed relation
		var items []*node
		for _, c := range v.columns {
			c.name = g.columnName(c.class, renamed.has)
			renamed.columns, items = append(renamed.columns, c), append(items, tagged(c, c.name))
		}
		list = seq(" (", commas(items), ")")
	}
	g.relations = append(g.relations, &v)
	g.define("VIEW "+v.name, seq("CREATE ", opt(algorithm), g.maybe(10, "SQL SECURITY INVOKER "), "VIEW ", v.name, list, " AS ", q.node, check))
}

var setOperation = regexp.MustCompile(`UNION|INTERSECT|EXCEPT`)

var viewOrGroups = regexp.MustCompile(`\bv\d|GROUP BY|HAVING`)

// updatableQuery selects plain columns of a table or an updatable view, perhaps joined to one row of another table.
func (g *generator) updatableQuery() (q query) {
	base, _ := pickIf(g, g.relations, func(r *relation) bool { return r.table != nil && !r.hasSubquery })
	alias := pick(g, base.name, base.name, g.alias())
	q.relation = relation{rows: base.rows, table: base.table, checked: base.checked, checkedJoin: base.checkedJoin, overCheck: base.overCheck}
	g.reads, g.work = base.reads, base.work+base.rows
	s := &scope{references: base.references(alias), loops: base.rows}
	var items []*node
	for _, c := range base.columns {
		if isKey := slices.Contains(base.key, c); isKey || base.key == nil || g.chance(75) {
			copied := *c
			copied.searchable = false
			q.columns, items = append(q.columns, &copied), append(items, tagged(&copied, alias, ".", c.name))
			if isKey {
				q.key = append(q.key, &copied)
			}
		}
	}
	g.changing = g.reach(base.table)
	tables := seq(base.name, " ", alias)
	if base.key != nil && g.chance(25) && (!g.mysql8 || base.table.triggers == 0) { // with triggers, MySQL would compute no generated column
		if other, on := g.toOneJoin(s); other != nil {
			tables, q.joinView, q.noInsert = seq(tables, " JOIN ", other.name, " ", other.alias, " ON ", on), true, other.hasSubquery || other.noInsert
			q.overCheck = q.overCheck || g.later && other.overCheck
			s.references = append(s.references, other.references(other.alias)...)
		}
	}
	q.joinView, q.noInsert = q.joinView || base.joinView, q.noInsert || base.noInsert
	if len(s.references) > len(base.columns) || g.chance(20) {
		c := &column{columnType: columnType{class: g.someClass(s, true), unsigned: true}}
		c.name = g.columnName(c.class, q.has)
		saved := g.context
		g.workMax = 0 // a subquery here would forbid writes
		if e := g.expression(s, c.class, 1); mentionsColumn(e) && !slices.Contains(base.columns, e.column) {
			q.columns, items = append(q.columns, c), append(items, tagged(c, e, " AS ", c.name))
		}
		g.context = saved
	}
	where := g.maybe(75, " WHERE ", g.predicate(s, 1))
	q.hasSubquery = where != nil && hasSealed(where)
	if q.hasSubquery {
		_, subquery, _ := strings.Cut(where.String(), "(SELECT ")
		q.noInsert = q.noInsert || viewOrGroups.MatchString(subquery) ||
			slices.ContainsFunc(s.references, func(r reference) bool { return strings.Contains(subquery, r.qualifier+".") })
	}
	if g.later && q.joinView && where != nil && storedFunction.MatchString(where.String()) { // 5.7 refuses a function that reads the other table
		q.noInsert = true
	}
	if len(items) == len(base.columns) && !q.computes() && g.chance(60) {
		items = []*node{seq(alias, ".*")}
	}
	q.node, q.checked = seq("SELECT ", commas(items), " FROM ", tables, where), q.checked || where != nil
	return q
}

// toOneJoin returns a table of which at most one row matches a row of the scope, and the condition. It may return nil.
func (g *generator) toOneJoin(s *scope) (*source, string) {
	other, ok := pickIf(g, g.relations, func(r *relation) bool {
		return len(r.key) == 1 && r.reads&(g.changing|g.unreadable|g.hidden) == 0 && s.loops*max(r.rows, r.work/4) <= g.workMax
	})
	by, found := pickIf(g, s.references, func(r reference) bool {
		return r.class == integer && r.qualifier != "" && (r.idsMax > 0 || g.chance(30))
	})
	if !ok || !found {
		return nil, ""
	}
	alias := g.alias()
	g.reads |= other.reads
	g.work += s.loops * other.rows
	return &source{alias, other}, fmt.Sprint(alias, ".", other.key[0].name, " = ", g.name(s, by, false))
}
