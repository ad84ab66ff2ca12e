package sql_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
	"github.com/pandabeardb/panda/wire/compat/sqlscript"
)

var (
	numbers   = strings.Fields("NULL -9223372036854775808 -129 -11 -10 -1 0 1 2 3 9 9.5 10 11 19 20 21 '10' '9x' 127 128 300 9223372036854775807 18446744073709551615")
	moments   = strings.Split("NULL|'0000-00-00'|'2019-12-31'|'2019-12-31 23:59:59'|'2019-12-31 23:59:59.5'|'2020-01-01'|'2020-01-01 00:00:01'|'2020-01-15 12:00:00'|'2020-01-31'|'2020-01-31 23:59:59'|'2020-02-00'|'2020-02-01'|'2020-02-29'|'2020-03-01'|'2020-12-31'|'2021-01-01'|20200201|'soon'", "|")
	words     = strings.Split("NULL|''|'a'|'A '|'ä'|'ab'|'b'|'B'|'g'|'ga'|'m'|'ß'|'s'|'zz'|'a long word'|0", "|")
	dayBounds = "(PARTITION p0 VALUES LESS THAN (%[1]s('2020-01-01 00:00:00')), PARTITION p1 VALUES LESS THAN (%[1]s('2020-02-01 00:00:00')), " +
		"PARTITION p2 VALUES LESS THAN (%[1]s('2020-03-01 00:00:00')), PARTITION p3 VALUES LESS THAN MAXVALUE)"
)

const intBounds = "(PARTITION p0 VALUES LESS THAN (1), PARTITION p1 VALUES LESS THAN (10), PARTITION p2 VALUES LESS THAN (20), PARTITION p3 VALUES LESS THAN (200))"

// A layout is a partitioning over the columns a and b.
type layout struct {
	a, b, by string
}

var layouts = []layout{
	{"INT", "INT", "RANGE (a) " + intBounds},
	{"BIGINT UNSIGNED", "TINYINT", "RANGE (a) SUBPARTITION BY HASH (b) SUBPARTITIONS 3 " + intBounds},
	{"BIGINT", "INT", "RANGE (a DIV 2 + b) " + intBounds},
	{"TINYINT", "VARCHAR(5)", "LIST (a) SUBPARTITION BY KEY (b) SUBPARTITIONS 2 (PARTITION p0 VALUES IN (0, 10, 20), PARTITION p1 VALUES IN (NULL, 1, 127), PARTITION p2 VALUES IN (-10, 9, 11))"},
	{"INT", "INT", "HASH (a) PARTITIONS 7"},
	{"YEAR", "INT", "HASH (a) PARTITIONS 5"},
	{"SMALLINT", "INT", "LINEAR HASH (a - b) PARTITIONS 5"},
	{"INT", "CHAR(5)", "KEY (a, b) PARTITIONS 5"},
	{"DECIMAL(6,1)", "DATE", "LINEAR KEY (a) PARTITIONS 6"},
	{"DATE", "INT", "RANGE (TO_DAYS(a)) " + fmt.Sprintf(dayBounds, "TO_DAYS")},
	{"DATETIME", "INT", "RANGE (TO_DAYS(a)) SUBPARTITION BY HASH (MONTH(a)) SUBPARTITIONS 2 " + fmt.Sprintf(dayBounds, "TO_DAYS")},
	{"DATETIME(3)", "INT", "RANGE (TO_SECONDS(a)) " + fmt.Sprintf(dayBounds, "TO_SECONDS")},
	{"TIMESTAMP NULL", "INT", "RANGE (UNIX_TIMESTAMP(a)) " + fmt.Sprintf(dayBounds, "UNIX_TIMESTAMP")},
	{"DATETIME", "INT", "RANGE (YEAR(a)) (PARTITION p0 VALUES LESS THAN (2020), PARTITION p1 VALUES LESS THAN (2021), PARTITION p2 VALUES LESS THAN MAXVALUE)"},
	{"DATE", "INT", "LIST (YEAR(a)) (PARTITION p0 VALUES IN (2019, 2021), PARTITION p1 VALUES IN (2020), PARTITION p2 VALUES IN (0, NULL))"},
	{"DATE", "INT", "RANGE COLUMNS (a) " + fmt.Sprintf(strings.ReplaceAll(strings.ReplaceAll(dayBounds, " 00:00:00", ""), "THAN MAXVALUE", "THAN (MAXVALUE)"), "")},
	{"INT", "VARCHAR(5)", "RANGE COLUMNS (a, b) (PARTITION p0 VALUES LESS THAN (1, 'b'), PARTITION p1 VALUES LESS THAN (10, 'a'), PARTITION p2 VALUES LESS THAN (10, 'm'), " +
		"PARTITION p3 VALUES LESS THAN (20, MAXVALUE), PARTITION p4 VALUES LESS THAN (MAXVALUE, MAXVALUE))"},
	{"VARCHAR(5)", "INT", "RANGE COLUMNS (a) (PARTITION p0 VALUES LESS THAN ('ab'), PARTITION p1 VALUES LESS THAN ('g'), PARTITION p2 VALUES LESS THAN (MAXVALUE))"},
	{"CHAR(5)", "INT", "LIST COLUMNS (a, b) (PARTITION p0 VALUES IN (('a', 1), ('b', 10), (NULL, 0)), PARTITION p1 VALUES IN (('a', 10), ('s', NULL), ('', 0)), PARTITION p2 VALUES IN (('g', 1), ('b', 1)))"},
}

func valuesOf(columnType string) []string {
	switch {
	case strings.Contains(columnType, "CHAR"):
		return words
	case strings.Contains(columnType, "DATE"), strings.Contains(columnType, "TIME"):
		return moments
	}
	return numbers
}

type generator struct {
	*rand.Rand
	layout
}

func (g generator) pick(choices ...string) string { return choices[g.IntN(len(choices))] }

func (g generator) condition(depth int) string {
	if depth > 0 && g.IntN(3) > 0 {
		return "(" + g.condition(depth-1) + g.pick(" AND ", " AND ", " OR ") + g.condition(depth-1) + ")"
	}
	column, all := "t.a", valuesOf(g.a)
	if g.IntN(3) == 0 {
		column, all = "t.b", valuesOf(g.b)
	}
	switch g.IntN(8) {
	case 0:
		return column + g.pick(" IS NULL", " IS NOT NULL", " LIKE 'a%'", " LIKE 'g_'")
	case 1:
		return column + g.pick(" IN (", " NOT IN (") + g.pick(all...) + ", " + g.pick(all...) + ")"
	case 2:
		return column + g.pick(" BETWEEN ", " BETWEEN ", " NOT BETWEEN ") + g.pick(all...) + " AND " + g.pick(all...)
	case 3:
		return "(" + column + g.pick(" > ", " >= ") + g.pick(all...) + " AND " + column + g.pick(" < ", " <= ") + g.pick(all...) + ")"
	}
	return column + g.pick(" = ", " = ", " <=> ", " <> ", " < ", " <= ", " > ", " >= ") + g.pick(all...)
}

// statement returns a statement on the table {t}. The statement's result has a defined order.
func (g generator) statement() string {
	where, direction := " WHERE "+g.condition(2), g.pick("", " DESC")
	return g.pick(
		"SELECT id FROM {t} t"+where+" ORDER BY id",
		"SELECT id FROM {t} t"+where+" ORDER BY id"+direction+" LIMIT 3",
		"SELECT id FROM {t} t"+where+" ORDER BY n"+direction+", id"+direction+" LIMIT 5",
		"SELECT COUNT(*), SUM(id) FROM {t} t"+where,
		"SELECT MIN(id), MAX(id), MAX(n) FROM {t} t"+where,
		"SELECT n, MAX(id) FROM {t} t"+where+" GROUP BY n",
		"SELECT COUNT(*), SUM(o.id * t.id) FROM plain o STRAIGHT_JOIN {t} t ON t.a "+g.pick("=", "=", "<", ">=")+" o.a"+g.pick("", " AND t.n = o.n")+where+" AND o.id % 7 = 0",
		"SELECT COUNT(*), COUNT(t.id) FROM plain o LEFT JOIN {t} t ON t.n = o.n AND t.a = o.a AND "+g.condition(1),
		"SELECT SUM(o.id) FROM plain o WHERE o.a "+g.pick("IN", "NOT IN")+" (SELECT t.a FROM {t} t"+where+")",
		"UPDATE {t} t SET n = (n + 1) % 9"+where)
}

// TestPruningChangesNoResult compares partitioned tables with plain copies.
func TestPruningChangesNoResult(t *testing.T) {
	c, err := mysqld.Dial(sqlscript.StartServer(t), "root")
	if err == nil {
		defer c.Close()
		err = c.Each("CREATE DATABASE pruning CHARSET utf8; USE pruning; SET NAMES utf8, sql_mode = ''", nil)
	}
	if err != nil {
		t.Fatal(err)
	}
	seed := testenv.Seed(t)
	for i, l := range layouts {
		g := generator{rand.New(rand.NewPCG(seed, uint64(i))), l}
		var rows []string
		for id := range 150 {
			rows = append(rows, fmt.Sprintf("(%d, %d, %s, %s)", id, id%9, g.pick(valuesOf(l.a)...), g.pick(valuesOf(l.b)...)))
		}
		keys := g.pick("", ", KEY (id), KEY (n, id)", ", KEY (id), KEY (a), KEY (n, a)", ", KEY (n), PRIMARY KEY (id, a, b)")
		definition := fmt.Sprintf("(id INT, n INT, a %s, b %s%s) ENGINE=%s", l.a, l.b, keys, g.pick("InnoDB", "InnoDB", "MyISAM"))
		setup := "DROP TABLE IF EXISTS parted, plain; CREATE TABLE parted " + definition + " PARTITION BY " + l.by + "; CREATE TABLE plain " + definition +
			"; INSERT IGNORE INTO parted VALUES " + strings.Join(rows, ", ") + "; INSERT INTO plain SELECT * FROM parted"
		if err := c.Each(setup, nil); err != nil {
			t.Fatalf("%s: %v", l.by, err)
		}
		pruned := false
		for range testenv.Scale(30, 3000) {
			c.Within(time.Minute)
			text := g.statement()
			got, want := prunedAnswer(c, strings.ReplaceAll(text, "{t}", "parted")), prunedAnswer(c, strings.ReplaceAll(text, "{t}", "plain"))
			if got != want {
				t.Fatalf("%s PARTITION BY %s\n%s\npartitioned: %s\nplain: %s", definition, l.by, text, got, want)
			}
			if !pruned {
				read := readPartitions(c, " WHERE t.a = "+g.pick(valuesOf(l.a)...)+" AND t.b = "+g.pick(valuesOf(l.b)...))
				pruned = read != "" && len(read) < len(readPartitions(c, ""))
			}
		}
		if !pruned {
			t.Errorf("%s: no partition was ever pruned", l.by)
		}
	}
}

// Pruning and indexes distinguish -1 from the largest unsigned integer, so a scan must do so too.
func TestScanComparesIntegersWithTheirSign(t *testing.T) {
	c, err := mysqld.Dial(sqlscript.StartServer(t), "root")
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	const query = "SELECT a IN (u, 9.5), u IN (-1, 9.5), CASE a WHEN u THEN 1 ELSE 0 END FROM (SELECT -1 a, 18446744073709551615 u) t"
	if got, want := prunedAnswer(c, query), prunedAnswer(c, "SELECT 0, 0, 0"); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// prunedAnswer returns a statement's result rows, its affected-row count or its error.
func prunedAnswer(c *mysqld.Conn, statement string) string {
	a, err := c.Ask(statement)
	return fmt.Sprintf("%q %d %v", a.Rows, a.Affected, err)
}

// readPartitions returns the partitions that EXPLAIN names for a condition.
func readPartitions(c *mysqld.Conn, where string) string {
	rows, _ := c.Rows("EXPLAIN PARTITIONS SELECT * FROM parted t" + where)
	if len(rows) == 0 {
		return ""
	}
	return string(rows[0][3])
}

// TestRowsThatMySQLPlacedAreFound uses tables for which MySQL or an earlier release chooses different partitions than
// panda does. It looks up, reinserts and updates each of their rows.
func TestRowsThatMySQLPlacedAreFound(t *testing.T) {
	testenv.Slow(t)
	tables := []struct{ definition, values string }{
		{"(a VARCHAR(9), b INT DEFAULT 1, n INT, PRIMARY KEY (a(3), b)) PARTITION BY KEY () PARTITIONS 5", "'1abc' '2abc' '3abc' '4abc'"},
		{"(a INT, b INT DEFAULT 1, n INT, PRIMARY KEY (b, a)) PARTITION BY KEY (b, a) PARTITIONS 7", "2 3 4 5 6"},
		{"(a BIT(12), b INT DEFAULT 1, n INT, UNIQUE (a)) ENGINE=MyISAM PARTITION BY KEY (a) PARTITIONS 5", "0 1 2 3 5 300"},
		{"(a CHAR(2) COLLATE latin2_czech_cs, b INT DEFAULT 1, n INT) PARTITION BY RANGE COLUMNS (a) (PARTITION p0 VALUES LESS THAN ('b'), PARTITION p1 VALUES LESS THAN (MAXVALUE))", "'a' 'A' 'B' 'C' 'c'"},
		{"(a DATETIME PRIMARY KEY, b INT DEFAULT 1, n INT) PARTITION BY HASH (HOUR(a)) PARTITIONS 5", "'2020-00-00T11:00:00' '2020-01-00T12:00:00' '2020-01-01T13:00:00'"},
	}
	dir := mysqld.NewDir(t)
	original := mysqld.Start(t, dir)
	setup := "CREATE DATABASE placed; USE placed"
	for i, table := range tables {
		setup += fmt.Sprintf("; CREATE TABLE t%d %s; INSERT INTO t%[1]d (a) VALUES (%[3]s)", i, table.definition, strings.ReplaceAll(table.values, " ", "), ("))
	}
	original.Must("%s", setup)
	original.Stop()
	c, err := mysqld.StartPanda(t, dir).As("root")
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	for i, table := range tables {
		for value := range strings.FieldsSeq(table.values) {
			if strings.Contains(table.definition, "PRIMARY") || strings.Contains(table.definition, "UNIQUE") {
				prunedAnswer(c, fmt.Sprintf("INSERT IGNORE INTO placed.t%d (a) VALUES (%s)", i, value))
				prunedAnswer(c, fmt.Sprintf("INSERT INTO placed.t%d (a) VALUES (%s) ON DUPLICATE KEY UPDATE n = 9", i, value))
			} else {
				prunedAnswer(c, fmt.Sprintf("UPDATE placed.t%d SET n = 9 WHERE a = %s", i, value))
			}
			query := fmt.Sprintf("SELECT IF(MIN(n) = 9, COUNT(*), 0) FROM placed.t%d WHERE a = %s AND b = 1", i, value)
			if got, want := prunedAnswer(c, query)+prunedAnswer(c, query+" FOR UPDATE"), strings.Repeat(prunedAnswer(c, "SELECT 1"), 2); got != want {
				t.Errorf("%s: %s, want %s", query, got, want)
			}
		}
	}
}
