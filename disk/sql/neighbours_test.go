package sql_test

import (
	"fmt"
	"strings"
	"testing"
)

// neighbours holds three adjacent values of a type, at the limit of its precision.
var neighbours = []struct{ column, values string }{
	{"BIGINT", "-9223372036854775807|-9223372036854775806|-9223372036854775805"},
	{"BIGINT", "76561198000000001|76561198000000002|76561198000000003"},
	{"BIGINT UNSIGNED", "18446744073709551613|18446744073709551614|18446744073709551615"},
	{"INT UNSIGNED", "4294967293|4294967294|4294967295"},
	{"DECIMAL(15,2)", "9999999999999.97|9999999999999.98|9999999999999.99"},
	{"DECIMAL(20,0)", "40817810099910004311|40817810099910004312|40817810099910004313"},
	{"DECIMAL(36,18)", "0.123456789012345677|0.123456789012345678|0.123456789012345679"},
	{"DOUBLE", "0.3|0.30000000000000004|0.3000000000000001"},
	{"DATE", "9999-12-29|9999-12-30|9999-12-31"},
	{"DATETIME", "2038-01-19 03:14:07|2038-01-19 03:14:08|2038-01-19 03:14:09"},
	{"DATETIME(6)", "2020-12-31 23:59:59.999998|2020-12-31 23:59:59.999999|2021-01-01 00:00:00.000000"},
	{"TIMESTAMP(3) NULL", "2020-06-30 10:00:00.499|2020-06-30 10:00:00.500|2020-06-30 10:00:00.501"},
	{"TIME(6)", "10:59:59.999998|10:59:59.999999|11:00:00.000000"},
	{"YEAR", "2153|2154|2155"},
}

// neighbourConditions say which of the three rows match when X is the second value.
var neighbourConditions = map[string]string{
	"c = X": "2", "X = c": "2", "c <=> X": "2", "c <> X": "1,3", "c < X": "1", "c <= X": "1,2", "c > X": "3", "X <= c": "2,3",
	"c IN (X, NULL)": "2", "c NOT IN (X, X)": "1,3", "c IN (X, X, X, X, X, X, X, X, X)": "2", "c = X OR id = 0": "2",
	"c BETWEEN X AND X": "2", "c NOT BETWEEN X AND X": "1,3", "(c, id) = (X, 2) OR (c, id) = (X, 3)": "2",
	"(c, 1) IN ((X, 1), (X, 2))": "2", "CASE c WHEN X THEN 1 END": "2", "NULLIF(c, X) IS NULL": "2",
	"c IN (SELECT X FROM texts)": "2", "X IN (SELECT u.c FROM t u WHERE u.id = t.id)": "2",
}

// TestQuotedValueFindsItsRow compares columns with a string that spells one of their values. Many applications quote
// all values. The string must never match an adjacent value, regardless of how it reaches the condition and of which
// plan runs.
func TestQuotedValueFindsItsRow(t *testing.T) {
	g := newHouse(t).guest("test")
	run := func(statements string) (rows string) {
		for s := range strings.SplitSeq(statements, "; ") {
			rows = rowsOf(g, s)
		}
		return rows
	}
	for _, n := range neighbours {
		v := strings.Split(n.values, "|")
		run(fmt.Sprintf("CREATE TABLE texts (s VARCHAR(40)); INSERT INTO texts VALUES ('%s'); SET @s = '%[1]s'", v[1]))
		for _, key := range []string{"", ", KEY (c)"} {
			run(fmt.Sprintf("CREATE TABLE t (id INT PRIMARY KEY, c %s%s); INSERT INTO t VALUES (1, '%s'), (2, '%s'), (3, '%s')", n.column, key, v[0], v[1], v[2]))
			for condition, want := range neighbourConditions {
				for _, statements := range neighbourQueries(condition, v[1]) {
					if have := run(statements); have != want {
						t.Errorf("%s%s: %s: have %s, want %s", n.column, key, statements, have, want)
					}
				}
			}
			g.run("DROP TABLE t", "")
		}
		g.run("DROP TABLE texts", "")
	}
}

// neighbourQueries returns a query for each way in which a string can reach a condition.
func neighbourQueries(condition, value string) []string {
	query := func(x string) string {
		return "SELECT GROUP_CONCAT(id ORDER BY id) FROM t, texts o WHERE " + strings.ReplaceAll(condition, "X", x)
	}
	parameters := strings.Repeat(", @s", strings.Count(condition, "X"))[1:]
	return []string{
		query("'" + value + "'"), query("@s"), query("o.s"), query("(SELECT s FROM texts)"), query("TRIM(o.s)"),
		"PREPARE p FROM '" + query("?") + "'; EXECUTE p USING" + parameters,
		"DROP PROCEDURE IF EXISTS p; CREATE PROCEDURE p(v VARCHAR(40)) " + query("v") + "; CALL p(@s)",
	}
}
