package mysqlapps

import (
	"fmt"
	"slices"
	"strings"
)

// The steps in this file use features of MySQL 8 on objects that live for a few statements.

// searchArticles changes and searches a FULLTEXT index of InnoDB. Each change is committed, since MySQL's index has only
// committed rows.
func (g *generator) searchArticles() {
	text := func() string { return pick(g, proseType.values...) }
	collation := pick(g, g.collation, "utf8mb4_bin")
	g.run(0, "CREATE TABLE side (id INT PRIMARY KEY, title VARCHAR(200), body TEXT, FULLTEXT (title, body)) COLLATE ", collation)
	for id := range 6 {
		g.onSide("INSERT INTO side VALUES (", id, ", ", text(), ", ", pick(g, "NULL", text(), text()), ")")
		g.onSide(pick(g, "DELETE FROM side", "UPDATE side SET title = "+text(), "UPDATE side SET id = id + 10"), " WHERE id = ", g.IntN(8))
		g.run(0, "COMMIT")
		for range 3 {
			term := func() string { return pick(g, "apples", "green", "Green", "order", "Order", "pears", "tea") }
			against := pick(g, seq("'", term(), " ", term(), "'"), seq("'+", term(), pick(g, " +", " -", " "), pick(g, "appl*", "cancelled", "today"), "' IN BOOLEAN MODE"))
			if strings.HasSuffix(collation, "_ci") && g.chance(40) { // otherwise MySQL finds no phrase with a capital
				against = seq(`'"`, term(), " ", term(), `"' IN BOOLEAN MODE`)
			}
			g.read("SELECT ", pick(g, "id", "*"), " FROM side WHERE MATCH (title, body) AGAINST (", against, ")", g.maybe(30, " AND id > 1"))
		}
	}
	g.read("SELECT title FROM side UNION ALL SELECT CONVERT(body USING utf8mb4) FROM side") // the collations may conflict
	g.read("SELECT id FROM side WHERE MATCH (title, body) AGAINST ('+green.the* +apples.com' IN BOOLEAN MODE)")
	g.run(0, "DROP TABLE side")
}

// reportWindows uses named windows with frames of every form, including empty ones.
func (g *generator) reportWindows() {
	t, _ := pickIf(g, g.tables, func(t *table) bool { return t.rows < 100 })
	for range 8 {
		by, _ := pickIf(g, t.columns, func(c *column) bool {
			return slices.Contains([]class{integer, decimal, date, datetime, instant}, c.class) && !c.unsigned &&
				(c.class < date || !c.notNull) // a zero date empties the later frames in MySQL
		})
		unit, order, distance := " RANGE", by.name+g.direction(), "%d"
		calls := []string{"COUNT(*)", "SUM(id)", "MIN(id)", "MAX(id)", "AVG(id)", "BIT_OR(id)", "PERCENT_RANK()", "CUME_DIST()", "JSON_LENGTH(JSON_ARRAYAGG(id)", "ROUND(1e3 * VAR_POP(id * 4)"}
		if t.key != nil && g.chance(40) {
			unit, order, calls = " ROWS", order+", "+names(t.key), append(calls, "JSON_ARRAYAGG(id)", "FIRST_VALUE(id)", "LAST_VALUE(id)", "NTH_VALUE(id, 2)")
		} else if by.class >= date {
			distance = "INTERVAL %d " + pick(g, "DAY", "MONTH", "HOUR")
		}
		bounds := []string{"UNBOUNDED PRECEDING", fmt.Sprintf(distance, 3) + " PRECEDING", fmt.Sprintf(distance, 1) + " PRECEDING", "CURRENT ROW",
			fmt.Sprintf(distance, 1) + " FOLLOWING", fmt.Sprintf(distance, 2) + " FOLLOWING", "UNBOUNDED FOLLOWING"}
		first, call := g.IntN(len(bounds)-1), pick(g, calls...)
		g.read("SELECT id, ", call, " OVER w", strings.Repeat(")", strings.Count(call, "(")-1), " AS x FROM ", t.name, " WINDOW base AS (", g.maybe(40, "PARTITION BY id % 2"),
			"), w AS (base ORDER BY ", order, unit, " BETWEEN ", bounds[first], " AND ", pick(g, bounds[max(first, 1):]...), ")")
	}
}

// boundUses are conditions on a column and a parameter. MySQL 8 derives the parameter's type from its place.
var boundUses = []string{"%s = ?", "? < %s", "? BETWEEN %s AND %[1]s", "%s IN (?, ?)", "(id, %s) IN ((1, ?), (2, ?))", "COALESCE(%s) >= ?", "COALESCE(%s, ?) = ?", "IF(id > 2, %s, ?) <= %[1]s",
	"CASE %s WHEN ? THEN 1 END", "GREATEST(%s, ?) = %[1]s", "LAG(%s, 20, ?) OVER (PARTITION BY id) < %[1]s"}

// bindArguments prepares statements on MySQL too, which the paths do only on panda. Like many drivers, it binds strings.
func (g *generator) bindArguments() {
	t, _ := pickIf(g, g.tables, func(t *table) bool { return t.rows < 100 })
	for range 4 {
		c, _ := pickIf(g, t.columns, func(c *column) bool { return c.class != document && c.class != double && !c.bits })
		use := fmt.Sprintf(pick(g, boundUses...), c.name)
		if c.class == clock && strings.Contains(use, " IN ") { // MySQL's IN does not find a bound TIME
			use = c.name + " = ?"
		}
		g.run(0, "PREPARE bound FROM 'SELECT id, ", use, " AS x FROM ", t.name, "'")
		for range 2 {
			v := g.valueOf(c)
			if c.class == clock && g.chance(50) {
				v = pick(g, shortTimes...)
			}
			g.run(0, "SET @bound = CONCAT(", v, ")")
			g.read("EXECUTE bound USING @bound", strings.Repeat(", @bound", strings.Count(use, "?")-1))
		}
	}
	if c, ok := pickIf(g, t.columns, func(c *column) bool { return (c.class == integer || c.class == decimal) && !c.bits && !c.unsigned }); ok {
		g.run(0, "PREPARE bound FROM 'SELECT id, CONCAT(COALESCE(", c.name, ", ?)) AS x FROM ", t.name, " WHERE COALESCE(", c.name, ", 1) > ?'")
		g.run(0, "SET @bound = CAST(", g.IntN(3), " AS UNSIGNED)") // some drivers bind every positive integer as unsigned
		g.read("EXECUTE bound USING @bound, @bound")
	}
}

// passThroughQueries checks that an ENUM keeps its order in a parenthesized query, and a condition its truth in a view.
func (g *generator) passThroughQueries() {
	g.run(0, "CREATE TABLE side (id INT PRIMARY KEY, state ENUM('paid','new','open','a'))")
	for id := range 4 {
		g.onSide("INSERT INTO side VALUES (", id, ", ", pick(g, memberValues...), ")")
	}
	g.emit(&statement{node: seq("(SELECT id, state FROM side ORDER BY id LIMIT 3) ORDER BY state", g.direction(), ", id"), readOnly: true, ordered: true})
	g.run(0, "CREATE ", g.maybe(30, "ALGORITHM=TEMPTABLE "), "VIEW flags AS SELECT id, ", pick(g, "id > 1", "state IS NULL", "state IN ('new', 'a')"), " AS flag FROM side")
	g.read("SELECT id, ", pick(g, "JSON_ARRAY(flag)", "JSON_OBJECT('v', flag)"), " AS x FROM flags")
	g.run(0, "DROP VIEW flags")
	g.run(0, "DROP TABLE side")
}

// importDocuments converts the members of documents to a column's type, in each way that SQL offers.
func (g *generator) importDocuments() {
	c := new(column)
	c.columnType, _ = pickIf(g, slices.Concat(columnTypes, laterTypes), func(t columnType) bool { return !t.bits && !t.unsigned })
	g.run(0, "CREATE TABLE side (c ", c.sql, " NULL)")
	for range 8 {
		doc := seq("JSON_OBJECT('v', ", pick(g, g.valueOf(c), "CONCAT("+g.valueOf(c)+")", g.storedValue(c)), ", 'list', JSON_ARRAY(", g.maybe(70, g.valueOf(c), ", ", g.valueOf(c)), "))")
		member := seq("JSON_EXTRACT(", doc, ", '$.v')")
		g.onSide("INSERT ", g.maybe(40, "IGNORE "), "INTO side VALUES (", pick(g, member, seq("JSON_UNQUOTE(", member, ")"), seq("JSON_VALUE(", doc, ", '$.v')")), ")")
		g.read("SELECT * FROM JSON_TABLE(", doc, ", '$' COLUMNS (found INT EXISTS PATH '$.list[1]', NESTED PATH '$.list[*]' COLUMNS (n FOR ORDINALITY, c ", c.sql, " PATH '$'))) j")
	}
	g.run(0, "DROP TABLE side")
}

// copyComputedColumns checks that the columns of CREATE TABLE … SELECT are wide enough for their values.
func (g *generator) copyComputedColumns() {
	t, _ := pickIf(g, g.tables, func(t *table) bool { return t.rows < 100 })
	var items []*node
	for i, c := range t.columns {
		if c.class.exact() && !c.bits && c.class != double {
			form := pick(g, "CONCAT('no. ', MAX(%s))", "GROUP_CONCAT(LEFT(%s, 4) ORDER BY 1)", "HEX(CONCAT(MIN(%s)))", "COALESCE(MIN(%s), 'none at all')", "JSON_ARRAY(CONCAT(MAX(%s)))")
			items = append(items, opt(fmt.Sprintf(form, "COALESCE("+c.name+")"), " AS c", i))
		}
	}
	g.onSide("CREATE TEMPORARY TABLE side AS SELECT ", commas(items), " FROM ", t.name)
	g.run(0, "DROP TEMPORARY TABLE IF EXISTS side")
}

// fillDefaults combines defaults that read other columns with generated columns, a check and ordered triggers.
func (g *generator) fillDefaults() {
	event, initial := pick(g, "", "INSERT", "UPDATE"), "(a + id)"
	if event == "INSERT" { // with such a trigger, MySQL computes the defaults before it has the row's values
		initial = "(1 + 2)"
	}
	g.run(0, "CREATE TABLE side (id INT PRIMARY KEY, a INT DEFAULT 4, b INT DEFAULT ", initial, ", hidden INT DEFAULT ", initial, " INVISIBLE, note INT, total INT AS (a + b + hidden) ",
		pick(g, "STORED", "VIRTUAL"), g.maybe(40, " UNIQUE"), g.maybe(50, ", CHECK (total % 5 > 0)"), ")")
	if event != "" {
		g.run(0, "CREATE TRIGGER side_add BEFORE ", event, " ON side FOR EACH ROW SET NEW.a = NEW.a + 1")
		g.run(0, "CREATE TRIGGER side_double BEFORE ", event, " ON side FOR EACH ROW ", pick(g, "FOLLOWS", "PRECEDES"), " side_add SET NEW.a = NEW.a * 2")
	}
	for range 12 {
		name, value := pick(g, "a", "b", "hidden"), pick(g, "1", "2", "7", "NULL", "DEFAULT")
		row := seq(" INTO side (id, ", name, ") VALUES (", g.IntN(6), ", ", value, ")")
		g.onSide(pick(g, seq(pick(g, "INSERT", "INSERT IGNORE", "REPLACE"), row), seq("INSERT", row, " AS fresh ON DUPLICATE KEY UPDATE b = fresh.", name),
			seq("UPDATE ", g.maybe(30, "IGNORE "), "side SET ", name, " = ", value, " ORDER BY id LIMIT 2")))
	}
	g.onSide("ALTER TABLE side ", pick(g, "RENAME COLUMN note TO remark", "RENAME COLUMN a TO c", "ALTER hidden SET VISIBLE", "ADD c INT DEFAULT (b * 2)", "DROP note", "ADD c INT AS (total + 1) STORED"))
	g.run(0, "DROP TABLE side")
}

// rotatePartitions maintains a table that is partitioned by time.
func (g *generator) rotatePartitions() {
	g.run(0, "CREATE TABLE side (id INT AUTO_INCREMENT, at DATETIME, PRIMARY KEY (id, at)) PARTITION BY RANGE COLUMNS (at) ",
		"(PARTITION early VALUES LESS THAN ('2020-01-01'), PARTITION late VALUES LESS THAN (MAXVALUE))")
	for range 2 {
		for range 3 {
			g.onSide("INSERT INTO side (at) VALUES (", g.value(datetime), ")")
			g.read("SELECT * FROM side", g.maybe(50, " PARTITION (late)"), " WHERE at", pick(g, comparisons...), g.value(pick(g, date, datetime)))
		}
		g.onSide("ALTER TABLE side ", pick(g, "TRUNCATE PARTITION early", "TRUNCATE PARTITION ALL", "DROP PARTITION early",
			"REORGANIZE PARTITION late INTO (PARTITION middle VALUES LESS THAN ('2020-02-01'), PARTITION late VALUES LESS THAN (MAXVALUE))"))
	}
	g.run(0, "DROP TABLE side")
}

// grantThroughRoles reads a view whose definer has privileges only through roles.
func (g *generator) grantThroughRoles() {
	g.run(0, "DROP USER IF EXISTS clerk_of_home, staff_of_home, reader_of_home")
	g.run(0, "CREATE ROLE staff_of_home, reader_of_home")
	g.run(0, "CREATE USER clerk_of_home DEFAULT ROLE staff_of_home")
	g.run(0, "GRANT SELECT ON digits TO reader_of_home")
	g.run(0, "CREATE DEFINER = clerk_of_home VIEW flags AS SELECT i1 FROM digits")
	for range 5 {
		to := pick(g, "staff_of_home", "clerk_of_home")
		g.run(0, pick(g, "GRANT reader_of_home TO "+to, "GRANT reader_of_home TO "+to, "REVOKE IF EXISTS reader_of_home FROM "+to, "SET DEFAULT ROLE "+pick(g, "ALL", "NONE")+" TO clerk_of_home"))
		g.emit(&statement{node: seq("SELECT i1 FROM flags"), readOnly: true, anyError: true})
	}
	g.run(0, "DROP VIEW flags")
}

// countNamedLocks holds several named locks, some of them more than once.
func (g *generator) countNamedLocks() {
	for range 6 {
		g.run(0, "SELECT ", fmt.Sprintf(pick(g, "GET_LOCK(%s, 0)", "GET_LOCK(%s, 0)", "RELEASE_LOCK(%s)", "IS_FREE_LOCK(%s)"), pick(g, "'job_of_home'", "'mail_of_home'")), " AS x")
	}
	g.run(0, "SELECT RELEASE_ALL_LOCKS() AS x")
}

// resetConnection stands for COM_RESET_CONNECTION. It is the name of that command in the mysql client.
const resetConnection = "resetconnection"

// returnToPool ends an application by resetting its connection within a transaction.
func (g *generator) returnToPool() {
	g.run(0, "BEGIN")
	g.begin()
	g.emitRepeatable(g.write())
	g.run(g.allTables(), resetConnection)
	g.read("SELECT @@sql_mode, @@time_zone, @@autocommit, @@transaction_isolation, @@foreign_key_checks, @@auto_increment_increment")
}
