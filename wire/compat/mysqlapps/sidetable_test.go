package mysqlapps

import (
	"fmt"
	"slices"
	"strings"
)

// The steps in this file work on a table or view that lives for a few statements.

// onSide emits a statement after which the table "side" is compared.
func (g *generator) onSide(parts ...any) {
	g.emit(&statement{node: seq(parts...), anyError: true, changesSide: true})
}

func (g *generator) read(parts ...any) { g.emit(&statement{node: seq(parts...), readOnly: true}) }

// exhaustIDs inserts into a table until its AUTO_INCREMENT column is full.
func (g *generator) exhaustIDs() {
	engine := pick(g, "InnoDB", "MyISAM")
	if g.mysql8 { // its InnoDB skips the last id but one
		engine = "MyISAM"
	}
	g.run(0, "CREATE TABLE side (id TINYINT AUTO_INCREMENT PRIMARY KEY, n INT) ENGINE=", engine, " AUTO_INCREMENT=", 120+g.IntN(6))
	if g.chance(30) {
		g.run(0, "SET insert_id = ", 100+g.IntN(10))
	}
	for i := range 2 + g.IntN(5) {
		values := pick(g, seq(), seq(pick(g, "NULL", "NULL", "126", "-1"), ", ", i), seq("NULL, ", i))
		g.emit(&statement{node: seq("INSERT INTO side VALUES (", values, ")"), counted: true, anyError: true, changesSide: true})
	}
	g.run(g.tables[0].bit, "DROP TABLE side")
}

// convertColumn copies a column, and gives the copy a type of any other class.
func (g *generator) convertColumn() {
	t, _ := pickIf(g, g.tables, func(t *table) bool { return t.rows < 100 })
	from, _ := pickIf(g, t.columns, func(c *column) bool { return !c.class.later() })
	g.run(0, "CREATE TABLE side (n INT, c ", from.sql, " NULL) ENGINE=", pick(g, "InnoDB", "MyISAM"))
	g.onSide("INSERT INTO side SELECT id, ", from.name, " FROM ", t.name)
	if sloppy := sloppyValues[from.class]; sloppy != nil && from.values == nil {
		g.onSide("INSERT IGNORE INTO side VALUES (0, ", pick(g, sloppy...), ")")
	}
	if from.class == integer || from.class == word && from.values == nil {
		g.onSide("INSERT IGNORE INTO side VALUES (0, ", pick(g, "20200131", "200131", "20200131100000", "81545", "2020"), ")")
	}
	for range pick(g, 1, 1, 2) {
		g.onSide("ALTER TABLE side MODIFY c ", pick(g, columnTypes...).sql, " NULL", g.maybe(10, ", ADD UNIQUE (n)"), g.maybe(10, ", ADD ", g.columnName(date, t.has), " DATE NOT NULL"))
	}
	g.run(0, "DROP TABLE side")
}

// storeLongValues writes rows around the sizes at which InnoDB moves values out of a row, or refuses it.
func (g *generator) storeLongValues() {
	var definitions, values, digests []*node
	long := func() string {
		return fmt.Sprint("REPEAT('", pick(g, "x", "ab"), "', ", pick(g, 0, 40, 384, 700, 768, 769, 1000, 2000, 9000, 30000), ")")
	}
	for i := range pick(g, 1, 3, 8, 12, 20) {
		definitions = append(definitions, tagged(i, "c", i, " ", pick(g, "TEXT", "TEXT", "BLOB", "MEDIUMTEXT")))
		values, digests = append(values, tagged(i, long())), append(digests, tagged(i, "CRC32(c", i, ")"))
	}
	options := pick(g, "ENGINE=InnoDB ROW_FORMAT=COMPACT", "ENGINE=InnoDB ROW_FORMAT=REDUNDANT", "ENGINE=MyISAM")
	if g.mysql8 && len(definitions) > 8 { // MySQL 8 refuses the table if a row could be too long, and panda only such a row
		options = "ROW_FORMAT=DYNAMIC"
	}
	g.run(0, "CREATE TABLE side (id INT PRIMARY KEY, ", commas(definitions), ") ", options)
	g.run(0, "INSERT INTO side VALUES (1, ", commas(values), ")")
	for range 1 + g.IntN(3) {
		c := fmt.Sprint("c", g.IntN(len(values)))
		g.run(0, pick(g, seq("UPDATE side SET ", c, " = ", long()), seq("REPLACE INTO side (id, ", c, ") VALUES (", 1+g.IntN(2), ", ", long(), ")"), seq("UPDATE side SET id = id + 2")))
	}
	g.read("SELECT id, ", commas(digests), " FROM side")
	g.run(0, "DROP TABLE side")
}

// sumQuotients adds up quotients that a view does not round. Only ROLLUP makes MySQL keep their hidden digits in every plan.
func (g *generator) sumQuotients() {
	t := pick(g, g.tables...)
	amount, _ := pickIf(g, t.columns, func(c *column) bool { return (c.class == integer || c.class == decimal) && !c.bits })
	key, _ := pickIf(g, t.columns, func(c *column) bool { return c.class.exact() && !c.bits })
	if t.bit == g.hideable {
		return
	}
	g.run(0, "CREATE VIEW shares AS SELECT ", key.name, " AS k, ", amount.name, " / ", pick(g, 3, 7, 12), " AS share FROM ", t.name)
	g.read("SELECT k, ", pick(g, "SUM(share)", "ROUND(SUM(share * 3), 2)", "AVG(share)", "MAX(share)"), " FROM shares GROUP BY k WITH ROLLUP")
	g.run(0, "DROP VIEW shares")
}

// lookUpLongKeys finds rows by numbers that a double cannot tell apart, which drivers send as strings.
func (g *generator) lookUpLongKeys() {
	ids := classes[largeID].common[:6]
	g.run(0, "CREATE TABLE side (id ", pick(g, "DECIMAL(20,0)", "DECIMAL(24,2)", "BIGINT", "BIGINT UNSIGNED"), " PRIMARY KEY, n INT) ENGINE=", pick(g, "InnoDB", "MyISAM"))
	g.onSide("INSERT INTO side VALUES (", strings.Join(ids, ", 0), ("), ", 0)")
	for range 3 {
		where := seq(" WHERE id = ", g.parameter(func() string { return "'" + pick(g, ids...) + "'" }))
		g.read("SELECT * FROM side", where)
		g.onSide(pick(g, "UPDATE side SET n = n + 1", "DELETE FROM side"), where)
	}
	g.run(0, "DROP TABLE side")
}

// copyQuery stores the result of a query in a new table, and reads that.
func (g *generator) copyQuery() {
	g.quiet, g.stored = g.strict, true
	temporary := pick(g, "", "TEMPORARY ")
	if t := pick(g, g.tables...); g.chance(30) && t.partitions == nil && (!g.mysql8 || temporary == "") { // MySQL 8 would copy the tablespace too
		g.run(0, "CREATE ", temporary, "TABLE side LIKE ", t.name)
		g.onSide("INSERT INTO side SELECT * FROM ", t.name, " WHERE id % 3 > 0")
	} else {
		g.onSide("CREATE ", temporary, "TABLE side ", pick(g, "", "ENGINE=MyISAM "), "AS ", g.query(g.outermost(), shape{depth: 1, plain: true, copied: true}).node)
	}
	g.run(0, "DROP ", temporary, "TABLE IF EXISTS side")
}

// addAndDropColumn adds a column to a table, and drops it again.
func (g *generator) addAndDropColumn(t *table) {
	c := g.newColumn(t)
	c.name, c.stamped = "added", false
	g.run(t.bit, "ALTER TABLE ", t.name, " ADD ", g.columnDefinition(c), pick(g, "", " FIRST", " AFTER id"))
	if source, ok := pickIf(g, t.columns, func(other *column) bool { return other.class == c.class }); ok && g.updatesInAnyOrder(&t.relation) {
		value := convertedFor(c, &node{text: source.name, column: source, unsigned: source.unsigned})
		g.emit(&statement{node: seq("UPDATE ", t.name, " SET added = ", value), writes: t.bit, counted: true, anyError: true})
		if c.class <= decimal {
			g.run(t.bit, "ALTER TABLE ", t.name, " MODIFY added ", pick(g, "VARCHAR(30)", "DECIMAL(30,1)", "DOUBLE", "BIGINT", "TEXT"))
		}
	}
	g.run(t.bit, "ALTER TABLE ", t.name, " DROP added")
}

// tryVariables calls a procedure that passes values through variables of a column's type, which may be too narrow.
func (g *generator) tryVariables() {
	c := &column{columnType: pick(g, columnTypes...)}
	value := func() string {
		return pick(g, slices.Concat(sloppyValues[c.class], classes[c.class].rare, []string{g.valueOf(c), "NULL"})...)
	}
	declared := c.sql
	if c.class == word || c.class == phrase {
		declared += " CHARSET utf8"
	}
	assignment := pick(g, "SET v = p", "SELECT p INTO v", "SET v = "+value(), "SELECT "+value()+", v INTO v, p", "SELECT p, v INTO v, p FROM digits WHERE i1 = 1",
		"SELECT i1 / 3 INTO v FROM digits WHERE i1 = 7", "BEGIN DECLARE c CURSOR FOR SELECT "+pick(g, "p", "i1 / 3", "AVG(i1) / 7")+" FROM digits WHERE i1 = 7; OPEN c; FETCH c INTO v; END")
	if g.mysql8 && g.chance(50) { // shows the value after a failed assignment
		assignment = "DECLARE CONTINUE HANDLER FOR SQLEXCEPTION BEGIN END; " + assignment
	}
	g.run(0, "CREATE PROCEDURE narrow(p ", declared, ") BEGIN DECLARE v ", declared, g.maybe(50, " DEFAULT ", value()), "; ", assignment, "; SELECT v", strings.Repeat(" + 0", map[bool]int{true: 1}[c.bits]), " AS v; END")
	for range 2 {
		g.run(0, "CALL narrow(", value(), ")")
	}
	g.run(0, "DROP PROCEDURE narrow")
}

// rareTypes are used only by carryColumn, because their values do not combine with those of a class.
var rareTypes = []columnType{
	{class: integer, sql: "INT(5) ZEROFILL"}, {class: integer, sql: "BIT(1)", values: []string{"0", "1"}}, {class: integer, sql: "BIT(40)", values: []string{"53", "4294967396"}},
	{class: word, sql: "VARCHAR(8) CHARACTER SET ucs2", values: []string{"'12.5'", "'7'"}}, {class: word, sql: "CHAR(8) CHARACTER SET latin1", values: []string{"'12.5'", "'7é'"}},
	{class: word, sql: "ENUM('x','7','b')", values: []string{"'7'", "'b'"}},
}

// carriers are expressions that return their operand, or stand for it.
var carriers = []string{"%s", "IF(n, %s, NULL)", "IFNULL(%s, %[1]s)", "COALESCE(%s)", "COALESCE(NULL, %s)", "CASE WHEN n THEN %s END", "(SELECT %s)", "carried(%s)"}

// carryColumn passes a value of any type through an expression and a derived table or a variable, and then uses it as a number or a string.
func (g *generator) carryColumn() {
	c := &column{columnType: pick(g, pick(g, columnTypes, columnTypes, rareTypes)...)}
	declared := c.sql
	if (c.class == word || c.class == phrase) && !strings.Contains(declared, "CHARACTER SET") {
		declared += " CHARACTER SET utf8"
	}
	g.run(0, "CREATE TABLE side (n INT, c ", declared, " NULL)")
	g.onSide("INSERT INTO side VALUES (1, ", g.valueOf(c), ")")
	g.run(0, "CREATE FUNCTION carried(p ", declared, ") RETURNS ", declared, " BEGIN DECLARE v ", declared, "; SELECT c INTO v FROM side; RETURN ", pick(g, "p", "v"), "; END")
	for range 3 + g.IntN(4) {
		e, use := fmt.Sprintf(pick(g, carriers...), "c"), pick(g, "%s", "CAST(%s + 0 AS DECIMAL(30,4))", "CONCAT(%s)", "FIND_IN_SET('new', %s)")
		if use == "%s" && strings.HasPrefix(c.sql, "BIT") { // the two protocols would return different bytes
			use = "%s + 0"
		}
		if g.mysql8 && e == "(SELECT c)" && hasPrefix(c.sql, "ENUM", "SET") { // MySQL 8 keeps the members' numbers only in this form of subquery
			e = "(SELECT c FROM side)"
		}
		switch g.IntN(4) {
		case 0:
			g.read("SELECT ", fmt.Sprintf(use, e), " AS x FROM side")
		case 1:
			g.run(0, fmt.Sprintf(pick(g, "SELECT %s INTO @carried FROM side", "SET @carried = (SELECT %s FROM side)", "DO (SELECT @carried := %s FROM side)"), e))
			g.read("SELECT ", fmt.Sprintf(use, "@carried"), " AS x")
		default:
			null := g.maybe(15, "SELECT NULL AS x UNION ")
			if e == "carried(c)" && hasPrefix(c.sql, "ENUM", "SET") { // beside NULL, MySQL keeps the members' numbers of a column, but not of a function
				null = nil
			}
			end := ") d"
			if g.mysql8 && hasPrefix(e, "IF(", "CASE") && hasPrefix(c.sql, "ENUM", "SET") { // MySQL 8 keeps the members' numbers only in a merged table, or beside NULL
				null, end = nil, " LIMIT 9) d"
			}
			g.read("SELECT ", fmt.Sprintf(use, "x"), " AS x FROM (", null, "SELECT ", e, " AS x FROM side", g.maybe(25, " UNION SELECT c FROM side"), end)
		}
	}
	g.run(0, "DROP FUNCTION carried")
	g.run(0, "DROP TABLE side")
}

// fractionalTypes are the targets of storeComputedTimes.
var fractionalTypes = []columnType{
	{class: clock, sql: "TIME(3)"}, {class: clock, sql: "TIME(6)"}, {class: datetime, sql: "DATETIME(1)"}, {class: datetime, sql: "DATETIME(6)"},
}

// storeComputedTimes stores typed and computed times in a column with fractional seconds, in a DECIMAL and in JSON.
func (g *generator) storeComputedTimes() {
	c := &column{columnType: pick(g, fractionalTypes...)}
	g.run(0, "CREATE TABLE side (fs1 ", c.sql, ", d1 DECIMAL(30,6), js1 JSON)")
	for range 3 {
		g.onSide("INSERT IGNORE INTO side (fs1) VALUES (", pick(g, g.valueOf(c), g.valueOf(c), pick(g, sloppyValues[c.class]...)), ")")
	}
	for range 3 {
		computed := pick(g, "fs1", "ADDTIME(fs1, '00:10:00.25')", "SUBTIME(fs1, '1:00')", "fs1 + INTERVAL 1500 MICROSECOND", "TIME(fs1)")
		g.onSide("UPDATE IGNORE side SET ", pick(g, "d1 = "+computed, "d1 = ROUND("+computed+", 2)", "js1 = JSON_ARRAY("+computed+")"), " WHERE HOUR(fs1) < 24")
	}
	g.run(0, "DROP TABLE side")
}

// cutConcatenation lets group_concat_max_len end a list at any byte of its values and separators.
func (g *generator) cutConcatenation() {
	g.run(0, "CREATE TABLE side (n INT, c VARCHAR(30) CHARACTER SET utf8)")
	for n := range 5 {
		g.run(0, "INSERT INTO side VALUES (", n, ", ", g.value(phrase), ")")
	}
	for range 3 {
		g.run(0, "SET group_concat_max_len = ", 4+g.IntN(16))
		g.read("SELECT HEX(GROUP_CONCAT(c ORDER BY n SEPARATOR ", pick(g, "', '", "' · '", "'»'"), ")) AS list FROM side")
	}
	g.run(0, "SET group_concat_max_len = DEFAULT")
	g.run(0, "DROP TABLE side")
}

// checksumTable compares CHECKSUM TABLE, with which users verify a migration, on a table of any width.
func (g *generator) checksumTable() {
	var definitions, values []*node
	for i := range 1 + g.IntN(18) {
		c := &column{notNull: g.chance(20)}
		c.columnType, _ = pickIf(g, columnTypes, func(t columnType) bool { return !t.bits }) // MySQL leaves some bits out of the sum
		definitions = append(definitions, tagged(i, "c", i, " ", c.sql, map[bool]string{false: " NULL", true: " NOT NULL"}[c.notNull]))
		values = append(values, tagged(i, g.storedValue(c)))
	}
	g.run(0, "CREATE TABLE side (", commas(definitions), ") ENGINE=", pick(g, "InnoDB", "MyISAM"))
	g.onSide("INSERT IGNORE INTO side VALUES (", commas(values), ")")
	g.read("CHECKSUM TABLE side")
	g.run(0, "DROP TABLE side")
}

// filterByFlag uses a view's condition both as a filter, where NULL counts as false, and as a value.
func (g *generator) filterByFlag() {
	g.run(0, "CREATE VIEW flags AS SELECT a.i1 * 3 + b.i1 AS n, NULLIF(a.i1, 2) ", pick(g, "AND NULLIF(b.i1, 2)", "OR NULLIF(b.i1, 2)", "BETWEEN NULLIF(b.i1, 2) AND 0", "IN (NULLIF(b.i1, 2), 1)"),
		" AS f FROM digits a, digits b WHERE a.i1 < 3 AND b.i1 < 3")
	g.read("SELECT n, f FROM flags WHERE ", pick(g, "f OR NOT f", "f OR n > 3", "NOT f OR f IS NULL", "IF(f, 0, 1)"))
	g.run(0, "DROP VIEW flags")
}

// limitResults runs queries under sql_select_limit, which drivers set to limit the rows of a result.
func (g *generator) limitResults() {
	t := pick(g, g.tables...)
	g.run(0, "SET sql_select_limit = ", 1+g.IntN(3))
	for range 2 {
		g.emit(&statement{node: seq("SELECT ", pick(g, "", "SQL_CALC_FOUND_ROWS "), pick(g, "", "DISTINCT "), "id FROM ", t.name, g.maybe(30, " UNION ALL SELECT i1 FROM digits"),
			" ORDER BY id", g.maybe(30, " LIMIT 1, 4")), readOnly: true, ordered: true})
	}
	g.run(0, "SET sql_select_limit = DEFAULT")
}
