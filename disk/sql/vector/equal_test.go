package vector_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/sqltest"
	"github.com/pandabeardb/panda/disk/sql/vector"
	"github.com/pandabeardb/panda/internal/testenv"
)

// A column has common values, and rare ones at the limits of its type. The rare values make kernels decline the batch.
type column struct{ name, definition, common, rare string }

var (
	numberColumns = []column{
		{"tiny", "TINYINT NOT NULL", "0 1 2 3 -1 -7", "127 -128"},
		{"medium", "MEDIUMINT UNSIGNED", "0 1 5 70000 NULL", "16777215"},
		{"whole", "INT", "0 1 -1 12 100 -5000 NULL", "2147483647 -2147483648"},
		{"big", "BIGINT NOT NULL", "0 3 -3 4000000000 -90000000000", "9223372036854775807 -9223372036854775808"},
		{"huge", "BIGINT UNSIGNED", "0 2 77 NULL", "18446744073709551615 9223372036854775808"},
		{"price", "DECIMAL(15,2) NOT NULL", "0 1 -1 1.5 -1.5 0.07 1234567890.12", "9999999999999.99 -9999999999999.99"},
		{"rate", "DECIMAL(7,6)", "0 1 0.333333 -0.000001 NULL", "9.999999"},
		{"wide", "DECIMAL(40,11)", "0 1 -2.50000000001 1000.1 NULL", "92233720.36854775808 -12345678901234567890123.5"},
		{"real8", "DOUBLE", "0 0.1 -2.5 1e15 3 NULL", "1e308 -1e-300"},
		{"real4", "FLOAT(8,2) NOT NULL", "0 0.1 1.5 -7.25", "99999.99"},
	}
	dateColumns = []column{
		{"day", "DATE", "'1995-03-15' '1995-03-16' '2000-02-29' '1969-12-31' NULL", "'0000-00-00' '2001-00-00' '9999-12-31'"},
		{"moment", "DATETIME NOT NULL", "'1995-03-15' '1995-03-15T00:00:01' '2000-02-29T23:59:59'", "'0000-00-00'"},
		{"stamp", "TIMESTAMP NULL", "'1995-03-15' '2030-01-01T12:00:00' NULL", "'0000-00-00'"},
	}
	textColumns = []column{
		{"code", "CHAR(4) NOT NULL", "'a' 'A' 'b' '' 'ä' 'ab'", "'a\\t'"},
		{"name", "VARCHAR(300) CHARSET utf8", "'a' 'A' CONCAT('a',SPACE(1)) 'é' 'e' 'abc' '' NULL", "REPEAT('é',300)"},
		{"bytes", "VARBINARY(8)", "'a' 'A' '' NULL", "x'6100'"},
		{"note", "TEXT", "'a' 'banana' REPEAT('ab',100) NULL", "REPEAT('long',3000)"},
		{"kind", "ENUM('b','a','c')", "'a' 'b' 'c' NULL", "''"},
	}
	allColumns = append(append(append([]column{}, numberColumns...), dateColumns...), textColumns...)
)

const (
	tableRows       = 700
	smallSortBuffer = "32768" // makes GROUP BY spill
	groupLimit      = " LIMIT 3"
)

type generator struct{ *rand.Rand }

func (g generator) pick(choices ...string) string { return choices[g.IntN(len(choices))] }

func (g generator) value(c column, rareOneIn int) string {
	if g.IntN(rareOneIn) == 0 {
		return g.pick(strings.Fields(c.rare)...)
	}
	return g.pick(strings.Fields(c.common)...)
}

func (g generator) row(id int) string {
	row := fmt.Sprint("(", id)
	for _, c := range allColumns {
		row += "," + g.value(c, 400)
	}
	return row + ")"
}

func (g generator) column(of []column) column { return of[g.IntN(len(of))] }

// operand returns a column or a constant from the given family of columns.
func (g generator) operand(of []column) string {
	if g.IntN(3) == 0 {
		return g.column(of).name
	}
	return g.value(g.column(of), 10)
}

func (g generator) number(depth int) string {
	switch choice := g.IntN(12); {
	case depth == 0 || choice < 5:
		return g.column(numberColumns).name
	case choice < 8:
		return fmt.Sprintf("(%s %s %s)", g.number(depth-1), g.pick("+", "-", "*", "+", "-", "*", "%", "DIV", "/"), g.pick(g.number(depth-1), g.operand(numberColumns)))
	case choice == 8:
		return fmt.Sprintf(g.pick("IF(%s, %s, %s)", "CASE WHEN %s THEN %s ELSE %s END", "CASE WHEN %s THEN %s WHEN tiny THEN %s END"), g.condition(depth-1), g.number(depth-1), g.operand(numberColumns))
	case choice == 9:
		return g.pick("YEAR(", "MONTH(", "DAY(") + g.column(dateColumns).name + ")"
	case choice == 10:
		return "(" + g.condition(depth-1) + ")"
	}
	return "(-" + g.number(depth-1) + ")"
}

func (g generator) condition(depth int) string {
	family := [][]column{numberColumns, numberColumns, dateColumns, textColumns}[g.IntN(4)]
	left, not := g.column(family).name, g.pick("", "", "NOT ")
	if family[0] == numberColumns[0] {
		left = g.number(depth)
	}
	if family[0] == textColumns[0] && g.IntN(3) == 0 {
		left = fmt.Sprintf(g.pick("LEFT(%s, 1)", "SUBSTRING(%s, 2)", "SUBSTRING(%s, 1, 2)", "MID(%s, 2, 1)", "SUBSTRING(%s, -1)"), left)
	}
	if g.IntN(15) == 0 {
		family = allColumns
	}
	switch choice := g.IntN(12); {
	case choice < 3 && depth > 0:
		return fmt.Sprintf("%s(%s %s %s)", not, g.condition(depth-1), g.pick("AND", "OR"), g.condition(depth-1))
	case choice == 3:
		return fmt.Sprintf("%s %sBETWEEN %s AND %s", left, not, g.operand(family), g.operand(family))
	case choice == 4:
		c := g.column(family)
		return fmt.Sprintf("%s %sIN (%s, %s, %s)", left, not, g.value(c, 5), g.value(c, 5), g.value(c, 5))
	case choice == 5:
		return fmt.Sprintf("%s IS %sNULL", left, not)
	case choice == 6:
		return fmt.Sprintf("%s %sLIKE %s", g.column(textColumns).name, not, g.pick("'a%'", "'%a'", "'_'", "'%b%a%'", "''", "'é%'"))
	}
	return fmt.Sprintf("%s %s %s", left, g.pick("=", "<>", "<", "<=", ">", ">="), g.operand(family))
}

func (g generator) aggregate() string {
	switch g.IntN(8) {
	case 0:
		return "COUNT(" + g.pick("*", "1", g.column(allColumns).name, g.number(1)) + ")"
	case 1, 2:
		return g.pick("MIN(", "MAX(") + g.column(allColumns).name + ")"
	case 3:
		return fmt.Sprintf(g.pick("SUM(%s) / 7", "AVG(%s) * 1000000", "CAST(SUM(%s) AS DECIMAL(40,20))"), g.number(2))
	}
	return g.pick("SUM(", "SUM(", "AVG(") + g.number(2) + ")"
}

func (g generator) query() string {
	table, where := g.pick("compact", "compact", "compact", "compact FORCE INDEX (covering)", "redundant", "isam", "(SELECT * FROM isam LIMIT 500)"), ""
	if strings.HasPrefix(table, "(") {
		table += " AS derived"
	}
	for n := g.IntN(3); n > 0; n-- {
		where += " AND " + g.condition(2)
	}
	where = " WHERE " + g.pick("id > 0", "id BETWEEN 40 AND 650", "1") + where
	switch key := g.pick(g.column(allColumns).name, "tiny, code", "id", "whole % 3", "YEAR(day)", g.number(1)); g.IntN(7) {
	case 0:
		return "SELECT id, code FROM " + table + where + g.pick("", " LIMIT 30", " ORDER BY id DESC")
	case 1:
		return "SELECT id, other FROM " + table + " JOIN few ON other = " + g.pick("whole", "big", "huge", "medium") + where
	case 2, 3:
		return fmt.Sprintf("SELECT %s, %s FROM %s%s", g.aggregate(), g.aggregate(), table, where)
	default:
		return fmt.Sprintf("SELECT %s, id, %s, %s FROM %s%s GROUP BY %s%s", key, g.aggregate(), g.aggregate(), table, where, key, g.pick("", "", " ORDER BY NULL", groupLimit))
	}
}

// A client is a session whose statements must succeed, unless they are run through the method `answer`.
type client struct {
	*sql.Session
	t testing.TB
}

func connect(t testing.TB, clients int) (all []client) {
	dir, err := datadir.Open(t.TempDir(), datadir.Options{Write: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { dir.Close() })
	server, err := sql.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { server.Close() })
	for range clients {
		s, err := server.Connect(&sql.Client{ID: server.NextID(), User: "root", Host: "localhost", AllPrivileges: true, Collation: 33, MultiStatements: true}, func() {})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(s.Close)
		all = append(all, client{s, t})
		all[len(all)-1].must("CREATE DATABASE IF NOT EXISTS d; USE d; SET time_zone = '+02:30'")
	}
	return all
}

func (c client) must(statements string) {
	c.t.Helper()
	if answer := sqltest.Run(c.Session, statements); strings.Contains(answer, "ERROR") {
		c.t.Fatalf("%.300s: %s", statements, answer)
	}
}

// spills reports whether GROUP BY may spill. The batch and row paths begin to spill at different groups.
func (c client) spills() bool {
	return strings.Contains(sqltest.Run(c.Session, "SELECT @@sort_buffer_size"), smallSortBuffer)
}

// withoutUnstableLimit removes the LIMIT of a GROUP BY that may spill and has a warning or an error. A spilled group beyond
// the limit may not be aggregated, so the warnings and errors depend on which groups spill.
func (c client) withoutUnstableLimit(query string) string {
	whole, isLimited := strings.CutSuffix(query, groupLimit)
	if isLimited && c.spills() && !strings.HasSuffix(c.answer(whole), "@@warning_count\n0\n") {
		return whole
	}
	return query
}

// answer returns a query's rows or error, and its warnings.
func (c client) answer(query string) string {
	rows := sqltest.Run(c.Session, query)
	warnings := sqltest.Run(c.Session, "SHOW WARNINGS") + sqltest.Run(c.Session, "SELECT @@warning_count")
	if strings.HasSuffix(query, "ORDER BY NULL") && c.spills() { // unsorted groups come in arrival order until they spill
		rows = strings.Join(slices.Sorted(strings.Lines(rows)), "")
	}
	return rows + warnings
}

func createTables(c client, g generator) {
	columns, rows := "id INT PRIMARY KEY", make([]string, tableRows)
	for _, column := range allColumns {
		columns += ", " + column.name + " " + column.definition
	}
	for i := range rows {
		rows[i] = g.row(i + 1)
	}
	for _, table := range []string{"compact (%s, KEY covering (tiny, code, price, day, whole)) ENGINE=InnoDB", "redundant (%s) ENGINE=InnoDB ROW_FORMAT=REDUNDANT", "isam (%s) ENGINE=MyISAM"} {
		c.must(fmt.Sprintf("CREATE TABLE "+table+"; INSERT INTO %s VALUES %s", columns, strings.Fields(table)[0], strings.Join(rows, ",")))
	}
	c.must("CREATE TABLE few (other BIGINT) ENGINE=InnoDB; INSERT INTO few VALUES (0), (3), (3), (-1), (77), (NULL), (4000000000), (-9223372036854775808)")
	c.must("INSERT INTO few SELECT id + 1000 FROM isam LIMIT 40; ANALYZE TABLE compact, redundant, isam, few")
}

// TestBatchesEqualRows runs random queries row by row, in batches, and in batches on several goroutines. Meanwhile the
// reader's snapshot ages, and both the reader and other sessions have uncommitted changes.
func TestBatchesEqualRows(t *testing.T) {
	before := vector.Tuning
	defer func() { vector.Tuning = before }()
	g, clients := generator{rand.New(rand.NewPCG(testenv.Seed(t), 1))}, connect(t, 2)
	reader, writer := clients[0], clients[1]
	createTables(reader, g)
	searches, idle, failures := 0, 0, 0
	vector.Tuning.SplitAfter, vector.Tuning.SplitSelectivity, vector.Tuning.PartPages = 0, 0, 2
	vector.Tuning.IdleCores = func() int {
		searches++
		return idle
	}
	for n := range testenv.Scale(300, 8000) {
		if n%100 == 0 {
			writer.must("COMMIT")
			reader.must("COMMIT; SET sql_mode = ''; BEGIN; SELECT COUNT(*) FROM few; REPLACE INTO compact VALUES " + g.row(1+g.IntN(300)))
			reader.must(g.pick("SET sql_mode = ''", "SET sql_mode = 'TRADITIONAL'", "SET sql_mode = 'PAD_CHAR_TO_FULL_LENGTH,NO_UNSIGNED_SUBTRACTION'") +
				g.pick("; SET sort_buffer_size = DEFAULT", "; SET sort_buffer_size = "+smallSortBuffer))
		}
		if n%25 == 10 {
			writer.must("COMMIT; BEGIN; REPLACE INTO compact VALUES " + g.row(310+g.IntN(tableRows)))
		}
		vector.Tuning.BatchAfter = math.MaxInt
		query := reader.withoutUnstableLimit(g.query())
		want := reader.answer(query)
		for _, idle = range []int{0, 2} {
			vector.Tuning.BatchAfter = 1 + n%3
			have := reader.answer(query)
			if have != want { // a repeated statement has parameters for its literals, and so may have another plan
				vector.Tuning.BatchAfter = math.MaxInt
				want = reader.answer(query)
			}
			if have != want {
				at := 0
				for at < min(len(have), len(want)) && have[at] == want[at] {
					at++
				}
				at = strings.LastIndexByte(want[:at], '\n') + 1
				t.Errorf("%s\nwith %d helpers: %.200q\nwant %.200q", query, idle, have[at:], want[at:])
				if failures++; failures == 10 {
					return
				}
				break
			}
		}
	}
	if searches < 400 {
		t.Errorf("only %d scans ran in batches", searches)
	}
}
