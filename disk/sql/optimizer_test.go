package sql_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/sql/sqltest"
	"github.com/pandabeardb/panda/internal/testenv"
)

// An oracleColumn is a column of the oracle's tables, with values for its rows and further constants for queries.
type oracleColumn struct {
	name, definition, family string
	stored, sought           string // separated by |
}

var oracleColumns = []oracleColumn{
	{"a", "INT", "number", "NULL|-2|0|1|2|3|4|5|6|7", "1.5|'2'|'3x'|2e0|99999999999|-0.5"},
	{"b", "TINYINT UNSIGNED NOT NULL", "number", "0|1|2|3|4|5|200|255", "-1|256|2.5|'4'|NULL"},
	{"n", "DECIMAL(5,2)", "number", "NULL|-1.5|0|1|2|2.25|3|4.5", "2.251|2.249|1e0|'3'|1000|2.250"},
	{"f", "DOUBLE", "number", "NULL|-1e0|0|0.5|1|2|3", "'2'|0.25|1e300"},
	{"s", "VARCHAR(6) CHARACTER SET utf8", "text", "NULL|''|'a'|'A'|'a '|'ab'|'abc'|'abd'|'b'|'é'|'E'", "'abcdefghi'|'a          '|'AB'|BINARY 'a'|'a' COLLATE utf8_bin"},
	{"u", "CHAR(4) CHARACTER SET utf8 COLLATE utf8_unicode_ci", "unicode", "NULL|'a'|'A'|'ss'|'ß'|'abc'|'abd'|'z'", "'SS'|'ab'|''"},
	{"d", "DATE", "date", "NULL|'0000-00-00'|'2020-01-01'|'2020-01-02'|'2020-02-29'|'2021-06-01'", "'2020-01-01 12:00:00'|'2020-1-2'|DATE('2020-01-02')|'2020-02-00'"},
	{"w", "DATETIME", "date", "NULL|'2020-01-01 00:00:00'|'2020-01-01 12:00:00'|'2020-01-02 00:00:00'|'2021-06-01 01:02:03'", "'2020-01-01'|'2020-01-02'"},
	{"e", "ENUM('y','x','z')", "enum", "NULL|'x'|'y'|'z'", "'X'|'w'"},
}

const oracleKeys = "KEY ab (a, b), KEY bsa (b, s, a), KEY n (n), KEY f (f), KEY s (s(2), b), KEY u (u), KEY dw (d, w), KEY w (w), KEY e (e, a)"

// The tables of the oracle. Table p has no secondary index, so that joins with it use a hash join.
var oracleTables = []struct {
	name, keys, engine string
	rows               int
}{
	{"i", ", " + oracleKeys, "InnoDB", 150}, {"m", ", " + oracleKeys, "MyISAM", 90},
	{"h", ", KEY ab (a, b), KEY bsa USING BTREE (b, s, a), KEY u (u)", "MEMORY", 40}, {"p", "", "InnoDB", 60},
	{"r", ", " + oracleKeys, "InnoDB PARTITION BY HASH (id) PARTITIONS 3", 71},
}

// A queryGenerator makes queries whose result does not depend on the plan, apart from the order of unsorted rows.
type queryGenerator struct{ *rand.Rand }

func (g queryGenerator) pick(choices ...string) string { return choices[g.IntN(len(choices))] }
func (g queryGenerator) column() *oracleColumn {
	return &oracleColumns[min(g.IntN(len(oracleColumns)), g.IntN(len(oracleColumns)+3))]
}

func (g queryGenerator) constant(c *oracleColumn) string {
	return g.pick(strings.Split(g.pick(c.stored, c.stored, c.sought), "|")...)
}

// The method `comparable` returns a column whose comparison with c gives the same result under every plan.
func (g queryGenerator) comparable(c *oracleColumn) *oracleColumn {
	for {
		if other := g.column(); other.family == c.family {
			return other
		}
	}
}

func (g queryGenerator) table(alias string) string {
	t := oracleTables[g.IntN(len(oracleTables))]
	if t.keys == "" || g.IntN(2) == 0 {
		return t.name + " " + alias
	}
	if t.engine == "MEMORY" {
		return t.name + " " + alias + " FORCE INDEX (" + g.pick("ab", "bsa", "u") + ")"
	}
	return t.name + " " + alias + " FORCE INDEX (" + g.pick("ab", "ab", "bsa", "bsa", "n, f, s", "u, dw, w, e", "PRIMARY") + ")"
}

func (g queryGenerator) list(n int, item func() string) string {
	items := make([]string, 2+g.IntN(n))
	for i := range items {
		items[i] = item()
	}
	return strings.Join(items, ", ")
}

func (g queryGenerator) condition(t string, depth int) string {
	c := g.column()
	x, not := t+"."+c.name, g.pick("", "", "NOT ")
	stored := func(c *oracleColumn) string { return g.pick(strings.Split(c.stored, "|")[1:]...) }
	switch n := g.IntN(14); {
	case n < 5 && depth > 0:
		return "(" + g.condition(t, depth-1) + g.pick(" AND ", " OR ") + g.condition(t, depth-1) + ")"
	case n == 5:
		return x + " IS " + not + "NULL"
	case n == 6:
		return x + " " + not + "IN (" + g.list(12, func() string { return stored(c) }) + g.pick("", "", ", NULL") + ")"
	case n == 7:
		return x + " " + not + "BETWEEN " + stored(c) + " AND " + stored(c)
	case n == 8:
		pair := func() string { return fmt.Sprintf("(%s, %d)", g.pick("1", "2", "3", "4", "NULL"), g.IntN(6)) }
		return fmt.Sprintf("(%s.a, %[1]s.b) ", t) + g.pick(not+"IN ("+g.list(12, pair)+")", g.pick("<", ">", ">=", "<=", "=")+" "+pair())
	case n == 9:
		return g.pick(t+".s LIKE "+g.pick("'a%'", "'ab%'", "'abc'", "'e%'"), fmt.Sprintf("%s.id %s %d", t, g.pick("<", ">", "="), g.IntN(60)))
	case n == 10:
		return not + "(" + strings.ReplaceAll(g.list(14, func() string {
			return x + " = " + stored(c) + g.pick("", "", " AND "+t+".b > 2")
		}), ", ", " OR ") + ")"
	}
	return x + " " + g.pick("=", "=", "=", "<", "<=", ">", ">=", "<>", "<=>") + " " + g.constant(c)
}

func (g queryGenerator) joinCondition(x, y string) string {
	c := g.column()
	text := x + "." + c.name + g.pick(" = ", " = ", " = ", " = ", " <=> ", " < ") + y + "." + g.comparable(c).name
	switch g.IntN(8) {
	case 0:
		return text + " AND " + g.joinCondition(x, y)
	case 1:
		return fmt.Sprintf("(%s AND %s AND %s OR %[1]s AND %[4]s AND %s)", text, g.condition(x, 0), g.condition(y, 0), g.condition(x, 0), g.condition(y, 0))
	case 2:
		return fmt.Sprintf("%s.id %s %s.a%s", x, g.pick("=", "BETWEEN 2 AND"), y, g.pick("", " + 1"))
	}
	return text
}

func (g queryGenerator) subquery(outer string) string {
	c, not := g.column(), g.pick("", "NOT ")
	where := " FROM " + g.table("q") + " WHERE " + g.condition("q", 1)
	correlated := where + " AND " + g.joinCondition("q", outer)
	return g.pick(
		fmt.Sprintf("%s.%s %sIN (SELECT q.%s%s)", outer, c.name, not, g.comparable(c).name, g.pick(where, where, correlated)),
		fmt.Sprintf("%s.id %sIN (SELECT q.a%s)", outer, not, where),
		fmt.Sprintf("(%s.a, %[1]s.b) %sIN (SELECT q.%s, q.b%s)", outer, not, g.pick("a", "id"), where),
		not+"EXISTS (SELECT *"+correlated+")",
		"EXISTS (SELECT *"+where+" AND q.id < 4 AND q.b = "+outer+g.pick(".id", ".a")+")",
		fmt.Sprintf("%s.b < (SELECT %s%s)", outer, g.pick("COUNT(*)", "MAX(q.b)", "MIN(q.a)"), correlated))
}

func (g queryGenerator) order(t string) string {
	keys := strings.Split(g.pick("id", "a b id", "b s a id", "b id", "n id", "d w id", "e a id", "u id"), " ")
	direction := g.pick("", " DESC")
	return " ORDER BY " + t + "." + strings.Join(keys, direction+", "+t+".") + direction
}

func (g queryGenerator) query() string {
	from, where, limit := " FROM "+g.table("x"), " WHERE "+g.condition("x", 3), g.pick("", " LIMIT 1", " LIMIT 5", " LIMIT 3, 7")
	joined := from + g.pick(" JOIN ", " JOIN ", " LEFT JOIN ") + g.table("y") + " ON " + g.joinCondition("y", "x") + g.pick("", " AND "+g.condition("y", 1))
	switch g.IntN(12) {
	case 0, 1:
		return "SELECT x.id" + from + where
	case 2, 3:
		return "SELECT x.id, x.n" + from + where + g.order("x") + limit + g.pick("", " FOR UPDATE")
	case 4:
		key := g.pick("x.a", "x.b", "x.d", "x.e")
		from += g.pick("", " WHERE "+g.pick("x.a > 1", "x.b < 4", "x.a IN (1, 3) AND x.b > 1", "x.a = 2", "x.w > '2020-01-01'"), where)
		return g.pick("SELECT DISTINCT "+key+from, "SELECT "+key+", "+g.pick("MIN(x.b)", "MAX(x.b)", "MIN(x.w), MAX(x.w)", "MIN(x.a)", "MAX(x.a), MIN(x.a)", "COUNT(*)", "COUNT(DISTINCT x.b)")+from+" GROUP BY "+key) +
			" ORDER BY " + key + g.pick("", " DESC") + limit
	case 5:
		return "SELECT " + g.pick("MIN(x.a), MAX(x.b)", "MAX(x.n)", "MIN(x.w), MAX(x.id)", "COUNT(*)", "COUNT(DISTINCT x.a)") + from + g.pick("", where)
	case 6:
		return "SELECT x.id, y.id" + joined + where + g.pick("", g.order("x")+", y.id"+limit)
	case 7:
		return "SELECT x.id, COUNT(y.id), SUM(z.id)" + joined + g.pick(" JOIN ", " LEFT JOIN ") + g.table("z") + " ON " + g.joinCondition("z", g.pick("x", "y")) +
			" AND z.id < 25" + where + " AND x.id < 20 GROUP BY x.id ORDER BY x.id" + g.pick("", " DESC") + limit
	case 8:
		return "SELECT x.id, " + g.subquery("x") + from + where
	case 9:
		return "SELECT x.id, x.third, x.t FROM (SELECT x.*, y.id / 3 third, CONCAT(y.s, 'x') t" + joined + " WHERE x.id < 40) x" + where + g.pick("", " AND x.third > 5.3333")
	}
	return "SELECT x.id" + from + " WHERE " + g.pick("", g.condition("x", 1)+g.pick(" AND ", " OR ")) + g.subquery("x")
}

// TestOptimizerOracle checks that random queries and changes have the same result with and without the optimizer.
func TestOptimizerOracle(t *testing.T) {
	s, g := newHouse(t).guest("test"), queryGenerator{rand.New(rand.NewPCG(testenv.Seed(t), 32))}
	s.run("SET NAMES utf8", "")
	for _, table := range oracleTables {
		definition, rows := "", make([]string, table.rows)
		for _, c := range oracleColumns {
			definition += ", " + c.name + " " + c.definition
			for i := range rows {
				rows[i] += ", " + g.pick(strings.Split(c.stored, "|")...)
			}
		}
		for i := range rows {
			rows[i] = fmt.Sprintf("(%d%s)", i*7%table.rows, rows[i])
		}
		s.run("CREATE TABLE "+table.name+" (id INT PRIMARY KEY"+definition+table.keys+") ENGINE="+table.engine, "")
		s.run("INSERT INTO "+table.name+" VALUES "+strings.Join(rows, ", "), "")
	}
	run := func(optimizer string, statements []string) (lines []string) {
		s.run("SET panda_optimizer = "+optimizer, "")
		for _, statement := range statements {
			result := strings.Split(sqltest.Run(s.Session, statement), "\n")
			if !strings.Contains(statement, "ORDER BY") {
				slices.Sort(result)
			}
			lines = append(lines, result...)
		}
		return lines
	}
	for n, failures := 0, 0; n < testenv.Scale(600, 40000) && failures < 10; n++ {
		statements := []string{g.query()}
		if n%10 == 0 { // the query then reads uncommitted rows
			change := g.pick("DELETE FROM i", "UPDATE i SET a = b, n = n + 1") + " WHERE " + g.condition("i", 2) + g.order("i") + g.pick("", " LIMIT 9")
			statements = []string{"BEGIN", change, "SELECT id, a, n FROM i", statements[0], "ROLLBACK"}
		}
		if have, want := run("ON", statements), run("OFF", statements); !slices.Equal(have, want) {
			t.Errorf("%s\nhave %.400s\nwant %.400s", strings.Join(statements, "; "), fmt.Sprint(len(have), have), fmt.Sprint(len(want), want))
			failures++
		} else if strings.Contains(strings.Join(want, "\n"), "ERROR 1064") {
			t.Fatalf("%s: %s", statements, want)
		}
	}
}

// Without hash keys, the join would compare every pair of rows.
func TestNullSafeJoinIsHashed(t *testing.T) {
	s := newHouse(t).guest("test")
	s.run("CREATE TABLE t (a INT, b VARCHAR(9))", "")
	s.run("INSERT INTO t VALUES (NULL, NULL), (NULL, 'x'), (0, NULL), (0, '')", "")
	for i := range 8 {
		s.run(fmt.Sprintf("INSERT INTO t SELECT IFNULL(a, 0) + %d, IF(a IS NULL, CONCAT('n', IFNULL(b, '')), b) FROM t", 1<<i), "")
	}
	const query = "SELECT COUNT(*) FROM t x JOIN t y ON x.a <=> y.a AND x.b <=> y.b"
	s.run(query, "1024\n")
	if plan := sqltest.Run(s.Session, "EXPLAIN ANALYZE "+query); !strings.Contains(plan, "Hash table lookup") {
		t.Error(plan)
	}
}

func TestJoinOfJSONValuesIsHashed(t *testing.T) {
	s := newHouse(t).guest("test")
	s.run("CREATE TABLE t (id INT PRIMARY KEY AUTO_INCREMENT, j JSON, n DECIMAL(25,2), s VARCHAR(30) CHARACTER SET latin1)", "")
	documents := []string{"NULL", "CAST(1.00 AS JSON)", "CAST(0.1 AS JSON)", "CAST(-0e0 AS JSON)", "CAST(DATE('2020-01-02') AS JSON)", "CAST(x'61' AS JSON)",
		"CAST(TIMESTAMP('2020-01-02') AS JSON)", "CAST(CAST(1 AS UNSIGNED) AS JSON)", "JSON_ARRAY(1.0, JSON_OBJECT('a', 0.1))"}
	for _, text := range strings.Fields(`null true false 0 1 1.0 0.1 -1 1e18 1000000000000000000 9007199254740993 9007199254740992.0 18446744073709551615
		"1" "a" "A" "" "2020-01-02" [] {} [1,{"a":0.1}] [1,{"b":0.1}]`) {
		documents = append(documents, "'"+text+"'")
	}
	for range 8 {
		s.run("INSERT INTO t (j) VALUES ("+strings.Join(documents, "), (")+")", "")
	}
	s.run("UPDATE t SET s = LEFT(JSON_UNQUOTE(j), 30), n = IF(JSON_TYPE(j) IN ('INTEGER', 'DOUBLE'), JSON_UNQUOTE(j) + 0, NULL)", "")
	for _, pair := range [][2]string{{"x.j", "y.j"}, {"x.j->'$[1].a'", "y.j"}, {"x.j", "y.id"}, {"x.j", "y.n"}, {"x.s", "y.j"}} {
		join := "SELECT x.id, y.id FROM t x JOIN t y ON " + pair[0] + " = " + pair[1] + " ORDER BY 1, 2"
		for _, query := range []string{join, "SELECT x.id, " + pair[0] + " IN (SELECT " + pair[1] + " FROM t y WHERE y.id % 5 > 0) FROM t x ORDER BY 1"} {
			s.run("SET panda_optimizer = OFF", "")
			want := sqltest.Run(s.Session, query)
			s.run("SET panda_optimizer = ON", "")
			if have := sqltest.Run(s.Session, query); have != want || strings.Count(want, "\n") < 8 {
				t.Errorf("%s:\nhave %.400s\nwant %.400s", query, have, want)
			}
		}
		if plan := sqltest.Run(s.Session, "EXPLAIN ANALYZE "+join); !strings.Contains(plan, "Hash table lookup") {
			t.Error(plan)
		}
	}
}
