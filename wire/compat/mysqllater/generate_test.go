package mysqllater

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
)

// A generator writes random values and expressions over the table that tableDefinition creates.
type generator struct{ *rand.Rand }

const tableDefinition = `(id INT PRIMARY KEY, d0 DATETIME, d1 DATETIME(1), d3 DATETIME(3), d6 DATETIME(6), s2 TIMESTAMP(2) NULL, s6 TIMESTAMP(6) NULL,
t1 TIME(1), t4 TIME(4), t6 TIME(6), KEY (d0), KEY (d1), KEY (d6), KEY (s2), KEY (t1), KEY (t4), KEY (d3, t6)`

func (g generator) pick(choices ...string) string { return choices[g.IntN(len(choices))] }

// grammar maps each placeholder to its templates. The first group is used at the maximum nesting depth. The grammar
// avoids several faults of MySQL 5.7.20. That version rounds a computed time to second 60, keeps a TIME in JSON modulo
// 32 hours, removes a whole non-array value when asked to remove its element [0], and rounds the sum of a JSON number
// and an integer.
var grammar = map[string][2][]string{
	"datetime": {{"d1", "d3", "d6", "s2", "s6", "CAST(<stamp> AS DATETIME(<digits>))", "NOW(<digits>)"}, {
		"CAST(<datetime> AS DATETIME(<digits>))", "(<datetime> + INTERVAL <amount>)", "DATE_SUB(<datetime>, INTERVAL <amount>)",
		"ADDTIME(<datetime>, <time>)", "SUBTIME(<datetime>, <span>)", "TIMESTAMP(<datetime>)", "COALESCE(<datetime>, <datetime>)",
		"IF(<condition>, <datetime>, d0)", "GREATEST(<datetime>, <datetime>)", "LEAST(d0, <datetime>)", "IFNULL(<datetime>, d0)",
		"CASE WHEN <condition> THEN <datetime> ELSE <datetime> END", "CONVERT_TZ(<datetime>, '+00:00', '+05:30')"}},
	"time": {{"t1", "t4", "t6", "CAST(<span> AS TIME(<digits>))", "CURTIME(<digits>)"}, {
		"TIME(<datetime>)", "CAST(<datetime> AS TIME(<digits>))", "CAST(<time> AS TIME(<digits>))", "TIMEDIFF(<datetime>, <datetime>)",
		"TIMEDIFF(<time>, <time>)", "ADDTIME(<time>, <span>)", "SUBTIME(<time>, <time>)", "COALESCE(<time>, <time>)"}},
	"condition": {{"<indexed> <operator> <stamp>", "<indexed> BETWEEN <stamp> AND <stamp>", "<indexed> IN (<stamp>, <stamp>, <stamp>)",
		"t1 <operator> <span>", "t4 BETWEEN <span> AND <span>", "t4 IN (<span>, <span>)", "d0 < CAST(<stamp> AS DATETIME(<digits>))"}, {
		"<datetime> <operator> <datetime>", "<datetime> <operator> <stamp>", "<time> <operator> <time>", "d0 <operator> <datetime>",
		"<datetime> BETWEEN <indexed> AND <datetime>", "<datetime> IN (<datetime>, <datetime>)"}},
	"ofTimes": {{"<datetime>", "<time>", "<condition>", "UNIX_TIMESTAMP(<datetime>)", "MICROSECOND(<datetime>)", "SECOND(<time>)", "<datetime> + 0",
		"<time> * 2", "<datetime> - <datetime>", "CAST(<datetime> AS DATETIME)", "CAST(TIME(<datetime>) AS TIME)", "CAST(<datetime> AS DATE)", "CAST(<indexed> AS SIGNED)",
		"CAST(<time> AS DECIMAL(20, 3))", "CONCAT(<datetime>, '|', <time>)", "DATE_FORMAT(<datetime>, '%Y-%m-%d %T.%f')", "TIME_FORMAT(<time>, '%H:%i:%s %f')",
		"TIMESTAMPDIFF(MICROSECOND, <datetime>, <datetime>)", "DATEDIFF(<datetime>, <datetime>)", "EXTRACT(SECOND_MICROSECOND FROM <datetime>)",
		"TIME_TO_SEC(<time>)", "FROM_UNIXTIME(UNIX_TIMESTAMP(s6))", "NULLIF(<datetime>, <datetime>)", "JSON_ARRAY(<datetime>, TIME(<datetime>))", "DAYOFWEEK(<datetime>)"}},
	"query": {{"SELECT id FROM @ WHERE <condition> ORDER BY id", "SELECT COUNT(*), MIN(<datetime>), MAX(<time>) FROM @ WHERE <condition>",
		"SELECT <datetime> x, COUNT(*) FROM @ GROUP BY x ORDER BY x", "SELECT DISTINCT <time> x FROM @ ORDER BY x DESC",
		"SELECT id FROM @ ORDER BY <datetime>, id LIMIT 9", "SELECT COUNT(DISTINCT <indexed>), SUM(t4), MAX(<indexed>) FROM @",
		"SELECT COUNT(*) FROM @ a JOIN @ b ON a.<indexed> = b.<indexed>", "SELECT COUNT(*) FROM @ a JOIN @ b ON a.d0 = b.<indexed>",
		"SELECT COUNT(*) FROM @ WHERE <indexed> IN (SELECT <indexed> FROM @ WHERE id < 9)", "SELECT COUNT(*) FROM @ WHERE <indexed> = (SELECT MAX(<indexed>) FROM @)",
		"SELECT <indexed> x FROM @ WHERE id < 5 UNION SELECT <indexed> FROM @ WHERE id < 7 ORDER BY x", "SELECT * FROM (SELECT id, <datetime> FROM @ LIMIT 999) x ORDER BY id"}},
	"indexed":  {{"d1", "d3", "d6", "s2"}},
	"operator": {{"=", "<", "<=", ">", ">=", "<>", "<=>"}},
	"digits":   {{"1", "2", "3", "4", "5", "6"}},
	"amount":   {{"1 DAY", "13 MONTH", "90 MINUTE", "1.25 SECOND", "-7 SECOND", "999999 MICROSECOND", "'1.000002' SECOND_MICROSECOND", "'1:2' HOUR_MINUTE"}},
	"stamp":    {{"'2020-02-29 23:59:59<fraction>'", "'2020-03-01 00:00:00<fraction>'", "'1999-12-31 23:59:59<fraction>'", "'2021-06-15 12:30:00<fraction>'"}},
	"span":     {{"'00:00:00<fraction>'", "'-00:00:01<fraction>'", "'23:59:59<fraction>'", "'-100:59:59<fraction>'", "'12:00:01<fraction>'"}},
	"fraction": {{"", ".5", ".05", ".123", ".1234", ".999", ".999999", ".000001", ".456789"}},

	"json": {{"j", "j", "CAST('<text>' AS JSON)"}, {
		"JSON_EXTRACT(<document>, <wildcard>)", "JSON_EXTRACT(<document>, <path>, <path>)", "j-><path>", "JSON_ARRAY(<value>, <value>)",
		"JSON_OBJECT('a', <value>, 'b c', <value>, 'a', 1)", "JSON_SET(<document>, <path>, <value>)", "JSON_INSERT(<document>, <path>, <value>, <path>, <value>)",
		"JSON_REPLACE(<document>, <path>, <value>)", "JSON_REMOVE(<document>, <removed>)", "JSON_ARRAY_APPEND(<document>, <path>, <value>)",
		"JSON_ARRAY_INSERT(<document>, <path>, <value>)", "JSON_MERGE(<document>, <document>)", "JSON_KEYS(<document>)", "JSON_KEYS(<document>, <path>)",
		"JSON_SEARCH(<document>, <quantifier>, <pattern>)", "JSON_SEARCH(<document>, 'all', <pattern>, NULL, <wildcard>)", "COALESCE(<json>, <json>)", "IF(id % 2, <json>, NULL)"}},
	"document": {{"<json>", "<json>", "'<text>'"}},
	"value":    {{"1", "-70000", "2.50", "1e2", "'x'", "'a\"b'", "NULL", "TRUE", "id > 3", "d3", "18446744073709551615", "DATE(d0)", "<json>"}},
	"ofJSON": {{"<json>", "<json>", "<json>", "j->><path>", "JSON_UNQUOTE(<json>)", "JSON_TYPE(<json>)", "JSON_LENGTH(<document>)", "JSON_LENGTH(<document>, <path>)",
		"JSON_DEPTH(<document>)", "JSON_CONTAINS(<document>, <document>)", "JSON_CONTAINS(j, '<text>', <path>)", "JSON_VALID(LEFT(<json>, 9))",
		"JSON_CONTAINS_PATH(<document>, <quantifier>, <wildcard>, <path>)", "<json> = <json>", "j-><path> <operator> <scalarValue>", "j-><path> + 1e0",
		"CAST(j-><path> AS SIGNED)", "JSON_QUOTE(CONCAT(<json>))", "CHAR_LENGTH(<json>)", "<json> IS NULL", "j->><path> = 'x'"}},
	"scalarValue": {{"1", "2.5", "'x'", "TRUE", "1e0"}},
	"text": {{"<scalar>", "[]", "{}", "[<scalar>, <scalar>]", `{"a": <scalar>}`}, {
		"[<text>, <text>, <text>]", `{"a": <text>, "b": <text>}`, `{"b c": <text>, "a": <text>, "é": <text>}`, `{"b": <text>}`}},
	"scalar":     {{"1", "0", "-40000", "4294967296", "2.5", "1e30", "true", "false", "null", `"x"`, `"xyz"`, `"1"`, `""`, `"é\\n\\"\\u20ac"`}},
	"path":       {{"'$'", "'$<leg>'", "'$<leg>'", "'$<leg><leg>'"}},
	"removed":    {{"'$.a'", "'$[1]'", "'$<leg>.b'", "'$<leg>[1]'"}},
	"leg":        {{".a", ".a", ".b", `."b c"`, "[0]", "[1]", "[5]"}},
	"wildcard":   {{"<path>", "<path>", "'$[*]'", "'$.*'", "'$**.a'", "'$<leg>[*]'", "'$**[1]'", "'$.*<leg>'"}},
	"quantifier": {{"'one'", "'all'"}},
	"pattern":    {{"'x'", "'x%'", "'%'", "'_'", "'%y_'"}},
}

var placeholder = regexp.MustCompile(`<[a-zA-Z]+>`)

// write expands a placeholder.
func (g generator) write(name string, depth int) string {
	templates := grammar[name][0]
	if nested := grammar[name][1]; nested != nil && depth > 0 && g.IntN(4) > 0 {
		templates, depth = nested, depth-1
	}
	return placeholder.ReplaceAllStringFunc(g.pick(templates...), func(found string) string { return g.write(strings.Trim(found, "<>"), depth) })
}

// insertRows returns an INSERT of random rows. Documents are left out if the table has no column for them.
func (g generator) insertRows(table string, rows int, documents bool) string {
	var all []string
	for id := range rows {
		row := []string{fmt.Sprint(id), g.pick("'2020-03-01 00:00:00'", "'2020-02-29 23:59:59'", "NULL")}
		for _, name := range strings.Fields("stamp stamp stamp stamp stamp span span span") {
			row = append(row, g.pick(g.write(name, 0), g.write(name, 0), g.write(name, 0), g.write(name, 0), "NULL"))
		}
		if documents {
			row = append(row, "'"+g.write("text", 2)+"'")
		}
		all = append(all, "("+strings.Join(row, ", ")+")")
	}
	return "INSERT INTO " + table + " VALUES " + strings.Join(all, ", ")
}
