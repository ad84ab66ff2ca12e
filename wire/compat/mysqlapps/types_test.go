package mysqlapps

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// A class is a set of SQL types whose values an application would combine.
type class uint8

const (
	none class = iota
	boolean
	integer
	largeID // integers that a double cannot tell apart
	decimal
	double
	word   // strings of which no two are equal in any collation
	phrase // strings that may differ only in case, accents or trailing spaces
	date
	datetime
	clock
	year
	blob
	instant  // DATETIME(n), from MySQL 5.7
	document // JSON, from MySQL 5.7
)

// classes describes each class. A column's name starts with its prefix, so equal names have the same class.
var classes = [...]struct {
	prefix   string
	variable string   // the type of a stored program's variable, wide enough for any value
	common   []string // literals
	rare     []string
}{
	boolean: {common: []string{"TRUE", "FALSE"}},
	integer: {"i", "BIGINT", strings.Fields("0 1 1 2 2 3 3 4 5 6 7 8 9 10 12"), strings.Fields("-1 -3 17 20 100 127 128 255 256 1000 -129 32767 65536 2147483647")},
	largeID: {"b", "BIGINT", strings.Fields("1541815603606036480 1541815603606036481 1541815603606036482 1541815603606036483 9007199254740992 9007199254740993 7"),
		strings.Fields("0 9223372036854775807 9223372036854775806 4294967296 999999999999999999")},
	decimal: {"d", "DECIMAL(40,4)", strings.Fields("0.00 0.50 1.00 1.50 2.00 2.25 3.00 9.99 10.00 19.95 -1.50"), strings.Fields("0.005 -0.01 99.995 100.10 12345.678 999999.99 2.5")},
	double:  {"r", "DOUBLE", strings.Fields("0e0 0.5e0 1e0 1.5e0 2e0 2.25e0 3e0 -1.5e0 10e0"), strings.Fields("0.125e0 1024e0 -0.25e0 65536.5e0")},
	word: {"s", "TEXT", strings.Fields("'a' 'ab' 'abc' 'b' 'ba' 'new' 'open' 'paid' 'x-1' ''"),
		strings.Fields("'þorn' 'a_b' 'a%' '7' '10' 'o''k' 'a,b' 'abab-abab-ab' 'zzzzzzzzzzzzzzzzzzzzzzzz' 'new,paid'")},
	phrase: {"n", "TEXT", []string{"'ann'", "'Ann'", "'ANN'", "'ann '", "'bob'", "'Bob'", "'José'", "'jose'", "'a'", "'A'", "''"},
		[]string{"' '", "' ann'", "'Ann Lee'", "'Müller'", "'Muller'", "'AB'", "'Open'", "'a.b@c.de'"}},
	date: {"da", "DATE", strings.Fields("'2019-12-31' '2020-01-01' '2020-01-02' '2020-01-31' '2020-02-29' '2020-03-01' '2021-06-15'"),
		strings.Fields("'1999-12-31' '2000-01-01' '1971-01-01' '2037-12-31' '2021-01-03' '0001-01-01' '9999-12-31'")},
	datetime: {"dt", "DATETIME", []string{"'2019-12-31 23:59:59'", "'2020-01-01 00:00:00'", "'2020-01-01 12:30:00'", "'2020-01-02 00:00:00'", "'2020-02-29 08:15:45'", "'2021-06-15 18:00:00'"},
		[]string{"'1999-12-31 23:59:59'", "'2020-01-31 00:00:01'", "'2037-01-01 00:00:00'", "'1971-01-01 00:00:00'"}},
	clock: {"tm", "TIME", strings.Fields("'00:00:00' '00:30:00' '08:15:45' '12:00:00' '12:30:00' '23:59:59'"), strings.Fields("'00:00:01' '18:00:00'")},
	year:  {"y", "", strings.Fields("1999 2000 2019 2020 2021"), strings.Fields("1901 2155")},
	blob:  {"x", "BLOB", []string{"'a'", "'A'", "'a '", "'ab'", "'abcd'", "''"}, []string{"'0'", "'abcdefghij'"}},
	instant: {"fs", "DATETIME(6)", []string{"'2020-01-01 00:00:00.000'", "'2020-01-01 00:00:00.001'", "'2020-01-01 12:30:00.500'", "'2019-12-31 23:59:59.999'", "'2020-02-29 08:15:45.250'"},
		[]string{"'2020-01-01 00:00:00.123456'", "'2019-12-31 23:59:59.999999'"}},
	document: {"js", "JSON", []string{`'{"a": 1, "b": "ab"}'`, `'{"a": 2, "c": [1, 2, 3]}'`, `'{"a": null, "b": true}'`, `'[1, "a", {"a": 3}]'`, `'{}'`, `'[]'`},
		[]string{`'{"a": {"b": {"c": 1.5}}}'`, `'"ab"'`, `'7'`, `'null'`}},
}

// exact reports whether equal values of the class look the same, so that it does not matter which of them a
// query picks.
func (c class) exact() bool { return c != phrase && c != document }

func (c class) later() bool { return c >= instant }

// A columnType is a type that a table's column can have.
type columnType struct {
	class    class
	sql      string
	unsigned bool
	long     bool     // a TEXT, BLOB or JSON: no default, and only a prefix in a key
	bits     bool     // reads as a number only after + 0
	values   []string // if set, they replace the values of the class
}

var memberValues = strings.Fields("'new' 'open' 'paid' 'a'")

var columnTypes = []columnType{
	{class: integer, sql: "INT"}, {class: integer, sql: "INT"}, {class: integer, sql: "INT"}, {class: integer, sql: "TINYINT"},
	{class: integer, sql: "SMALLINT"}, {class: integer, sql: "MEDIUMINT"}, {class: integer, sql: "BIGINT"},
	{class: integer, sql: "INT UNSIGNED", unsigned: true}, {class: integer, sql: "TINYINT UNSIGNED", unsigned: true},
	{class: integer, sql: "BIGINT UNSIGNED", unsigned: true}, {class: integer, sql: "BIT(4)", unsigned: true, bits: true, values: strings.Fields("0 1 2 3 7 15")},
	{class: largeID, sql: "BIGINT"}, {class: largeID, sql: "BIGINT UNSIGNED"},
	{class: decimal, sql: "DECIMAL(10,2)"}, {class: decimal, sql: "DECIMAL(10,2)"}, {class: decimal, sql: "DECIMAL(5,1)"}, {class: decimal, sql: "DECIMAL(24,4)"},
	{class: double, sql: "FLOAT(7,2)", values: strings.Fields("0.5 0.1 9.99 19.95 2 2.7 -1.5 10")}, {class: double, sql: "DOUBLE(12,3)", values: strings.Fields("0.5 0.1 9.99 0.125 2 2.7")},
	{class: double, sql: "DOUBLE"}, {class: double, sql: "FLOAT", values: strings.Fields("0.5 0.1 0.6158 1.5 2 2.7 -1.5 10")},
	{class: word, sql: "VARCHAR(20)"}, {class: word, sql: "VARCHAR(20)"}, {class: word, sql: "VARCHAR(200)"}, {class: word, sql: "CHAR(8)"}, {class: word, sql: "TEXT", long: true},
	{class: word, sql: "ENUM('paid','new','open','a')", values: memberValues},
	{class: word, sql: "SET('new','open','paid','a')", values: append([]string{"''", "'new,paid'", "'open,a'"}, memberValues...)},
	{class: phrase, sql: "VARCHAR(30)"}, {class: phrase, sql: "VARCHAR(30)"}, {class: phrase, sql: "CHAR(10)"}, {class: phrase, sql: "MEDIUMTEXT", long: true},
	{class: date, sql: "DATE"}, {class: date, sql: "DATE"}, {class: datetime, sql: "DATETIME"}, {class: datetime, sql: "TIMESTAMP"},
	{class: clock, sql: "TIME"}, {class: year, sql: "YEAR"},
	{class: blob, sql: "VARBINARY(8)"}, {class: blob, sql: "BINARY(4)"}, {class: blob, sql: "BLOB", long: true},
}

var proseType = columnType{class: phrase, sql: "VARCHAR(200)", values: []string{"'Green apples and pears'", "'apples, apples'", "'the order was cancelled'", "'Order of green tea'",
	"'pears'", "'nothing special today'", "'application for leave'", "''"}}

var laterTypes = []columnType{
	{class: instant, sql: "DATETIME(3)"}, {class: instant, sql: "DATETIME(6)"}, {class: instant, sql: "TIMESTAMP(3)"},
	{class: document, sql: "JSON", long: true}, {class: document, sql: "JSON", long: true},
}

// A column belongs to a table, a view or a derived table.
type column struct {
	name string
	columnType
	notNull    bool
	idsMax     int     // not 0: the column holds row numbers up to about this
	keyed      bool    // part of a unique key, a foreign key or the partitioning
	auto       bool    // AUTO_INCREMENT
	searchable bool    // it has a FULLTEXT index
	constant   bool    // of a query: the same in every row
	stamped    bool    // ON UPDATE CURRENT_TIMESTAMP
	counter    bool    // the variable of a loop, which is small and not NULL
	aggregated bool    // an alias in HAVING that MySQL hides from subqueries
	alias      bool    // the name of a select item, as HAVING sees it
	parent     *table  // of its foreign key
	origin     *column // the table's column that a write changes; nil if it is computed
	generated  *node   // the expression of a generated column
	base       *column // the column that this expression reads
	windowed   bool    // a select item with a window function
	copies     *column // the column that a query selects under this name, or nil
}

// selected returns the column from which the values come.
func (c *column) selected() *column { return cmp.Or(c.copies, c) }

// value returns a literal of a class.
func (g *generator) value(c class) string {
	switch {
	case g.zeroDates && c == date && g.chance(10):
		return "'0000-00-00'"
	case g.zeroDates && c == datetime && g.chance(10):
		return "'0000-00-00 00:00:00'"
	case classes[c].rare != nil && g.chance(12):
		return pick(g, classes[c].rare...)
	}
	common := classes[c].common
	return common[g.IntN(min(g.variety, len(common)))+min(1, max(0, len(common)-g.variety))]
}

// valueOf returns a literal that a column is likely to hold.
func (g *generator) valueOf(c *column) string {
	switch {
	case c.idsMax > 0:
		return strconv.Itoa(1 + g.IntN(c.idsMax))
	case c.values != nil:
		return pick(g, c.values...)
	}
	return g.value(c.class)
}

// sloppyValues are values of the wrong type, such as web forms and imported files put into columns.
var sloppyValues = map[class][]string{
	integer:  {"' 7'", "'7 '", "'2.5'", "3.5", "'1e2'", "'12abc'", "''", "'1,234'", "'+4'", "2.5e0"},
	decimal:  {"'1,234.50'", "'.5'", "'1e2'", "'1.2.3'", "''", "'9.99 EUR'", "0.125e0", "7"},
	double:   {"'1.5'", "'.25'", "'2x'", "''", "3"},
	word:     {"7", "1.50", "-3"},
	date:     {"'2020-1-2'", "20200131", "'2020/01/31'", "'2020-01-31 10:00:00'", "'20-01-31'", "'2020-02-30'", "'31.12.2020'", "''"},
	datetime: {"'2020-01-31'", "'2020-01-31T10:00:00'", "20200131100000", "'2020-1-2 3:4:5'", "'2020-01-31 10:00'", "'2020-01-31 25:00:00'", "''"},
	clock:    {"'8:15'", "81545", "'1 02:00:00'", "'-01:00:00'", "'25:61:00'"},
	year:     {"20", "'99'", "1800", "0"},
}

var trailingText = regexp.MustCompile(`[, ]|\..*\.`)

// harmless returns a literal that fits the column.
func (c *column) harmless() string {
	if c.values != nil {
		return c.values[0]
	}
	return classes[c.class].common[1]
}

// storedValue returns a literal to store in a column, as a driver might write it.
func (g *generator) storedValue(c *column) string {
	if !c.notNull && g.chance(15) || g.chance(1) {
		return "NULL"
	}
	if sloppy := sloppyValues[c.class]; sloppy != nil && c.idsMax == 0 && c.values == nil && !g.later && g.chance(2) {
		// Where strict mode only warns, MySQL keeps the previous row's DECIMAL in place of a number with trailing text.
		if v := pick(g, sloppy...); c.class != decimal || !g.strict || g.otherEngine == "InnoDB" || !trailingText.MatchString(v) {
			return v
		}
	}
	v := g.valueOf(c)
	if c.class <= decimal && !c.bits && g.chance(8) {
		return "'" + v + "'"
	}
	return v
}

// These lists hold values of each class in the forms that people type.
var (
	shortTimes = strings.Fields("'12:00' '00:30' '8:15:45' '12:30'")
	shortYears = strings.Fields("20 19 99 '2020' '21'")
)

// comparedValue returns a literal to compare with a column. The literal may have a related type. Unless `quiet` is set,
// it may be an invalid date.
func (g *generator) comparedValue(c *column, quoted, quiet bool) string {
	v := g.valueOf(c)
	switch {
	case g.chance(2) && c.class != largeID && c.class != clock: // beside a NULL, MySQL compares quoted ids as doubles, and finds no TIME
		return "NULL"
	case c.class <= decimal && quoted:
		return "'" + v + "'"
	case !g.chance(12):
		return v
	case c.class == integer && !g.later, c.class == double: // 5.7 rounds a fraction to look it up in a derived table
		return g.value(decimal)
	case c.class == decimal:
		return g.value(integer)
	case c.class == word:
		return g.value(phrase)
	case (c.class == date || c.sql == "DATETIME") && !quiet && g.chance(30):
		if g.mysql8 { // it refuses an invalid date as a literal, but not as a parameter
			return pick(g, "20200131", "'2020-1-2'")
		}
		return pick(g, "'2020-02-31'", "'2020-01-00'", "'2020-02-00'", "'2019-11-31'", "20200131", "'2020-1-2'")
	case c.class == clock && c.sql == "TIME":
		return pick(g, shortTimes...)
	case c.class == year && c.sql == "YEAR":
		return pick(g, shortYears...)
	case c.class == date:
		return g.value(datetime)
	case c.class == datetime:
		return g.value(date)
	}
	return v
}

// columnName returns an unused name for a column of a class. The callback reports which names are taken.
func (g *generator) columnName(c class, taken func(string) bool) string {
	for n := 1 + g.IntN(2); ; n++ {
		if name := fmt.Sprint(classes[c].prefix, n); !taken(name) {
			return name
		}
	}
}
