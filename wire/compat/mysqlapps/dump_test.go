package mysqlapps

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/wire/mysql/client"
)

var (
	createdTable = regexp.MustCompile(`^CREATE (TEMPORARY )?TABLE (\w+)`)
	// lasting matches the statements whose effects a dump of the tables does not hold.
	lasting = regexp.MustCompile(`^(SET [^@]|SET @bound|PREPARE bound|USE |(CREATE|ALTER|DROP) (OR REPLACE |ALGORITHM|SQL SECURITY|DEFINER|VIEW|PROCEDURE|FUNCTION|TRIGGER|EVENT))`)
)

// restate turns a long script into a short one. The short script recreates the state before the last statement from a
// dump, instead of repeating the writes, and then runs that statement. It takes the tables and variables from a run of
// the long script on p. Open transactions are lost. The result is nil if the server fails.
func restate(p *path, script []*statement) []*statement {
	last, earlier := script[len(script)-1], script[:len(script)-1]
	if strings.Contains(last.String(), "tenant") { // the dump would not record the databases of these objects
		return script
	}
	if p.run(earlier, len(earlier), false); p.running == nil {
		return nil
	}
	p.on = nil // the dump changes the session
	d := dumper{conn: p.conn, locator: p.locator}
	const neutral = "SET NAMES utf8, time_zone = '+00:00', foreign_key_checks = 0, sql_mode = 'NO_AUTO_VALUE_ON_ZERO'"
	d.query(neutral + ", sql_select_limit = DEFAULT")
	var tables, definitions, temporary []*statement
	if p.split {
		tables = []*statement{{node: seq(createAway)}, {node: seq(map[bool]string{false: "USE home", true: "USE away"}[p.abroad])}}
		definitions = []*statement{{node: seq("USE home")}}
	}
	var dumped []string
	for _, s := range earlier {
		if strings.Contains(s.String(), "tenant") {
			continue
		}
		if hasPrefix(s.String(), "DROP TABLE side", "DROP TABLE IF EXISTS side") { // a later table of this name must not get its triggers
			definitions = slices.DeleteFunc(definitions, func(d *statement) bool { return hasPrefix(d.String(), "CREATE TRIGGER side_") })
		}
		if m := createdTable.FindStringSubmatch(s.String()); m != nil && !slices.Contains(dumped, m[2]) {
			dumped = append(dumped, m[2])
		} else if lasting.MatchString(s.String()) && !strings.HasPrefix(s.String(), "SET insert_id") {
			definitions = append(definitions, s)
		}
	}
	for _, name := range dumped {
		created := d.table(name, name)
		if created != nil && strings.HasPrefix(created[0].String(), "CREATE TEMPORARY") { // views cannot be created over it
			tables = append(tables, d.table(name, "hiding_"+name)...)
			temporary = append(temporary, &statement{node: seq("ALTER TABLE hiding_", name, " RENAME ", name)})
			d.query("DROP TEMPORARY TABLE " + name)
			created = d.table(name, name)
		}
		tables = append(tables, created...)
	}
	var rest []*statement
	if len(earlier) > 0 && strings.HasPrefix(last.String(), "LOAD") { // keep the statement that writes the file to be loaded
		rest = append(rest, earlier[len(earlier)-1])
	}
	return slices.Concat([]*statement{{node: seq(neutral)}}, tables, []*statement{d.variables(), {node: seq("SET foreign_key_checks = 1, sql_mode = ''")}}, definitions, temporary, rest, []*statement{last})
}

// A dumper reads results as SQL literals.
type dumper struct {
	locator
	conn    *connection
	columns []client.Column
	rows    [][]string
}

func (d *dumper) Columns(columns []client.Column) error {
	d.columns = slices.Clone(columns)
	return nil
}

func (d *dumper) End(client.Status) error { return nil }

var quoter = strings.NewReplacer(`'`, `''`, `\`, `\\`)

func (d *dumper) Row(values [][]byte) error {
	row := make([]string, len(values))
	for i, v := range values {
		switch {
		case v == nil:
			row[i] = "NULL"
		case d.columns[i].Numeric(), d.columns[i].Name == "Create Table":
			row[i] = string(v)
		case d.columns[i].Bytes():
			row[i] = fmt.Sprintf("x'%x'", v)
		default:
			row[i] = "'" + quoter.Replace(string(v)) + "'"
		}
	}
	d.rows = append(d.rows, row)
	return nil
}

// query returns no rows if the statement fails.
func (d *dumper) query(text string) [][]string {
	if d.rows = nil; d.conn.Run([]byte(d.translate(text)), d) != nil {
		return nil
	}
	return d.rows
}

var needlessInDefinition = regexp.MustCompile("`\\w+`\\.|`| DEFAULT NULL|CONSTRAINT `\\w+` ")

var needlessOption = regexp.MustCompile(`\n|/\*!50100 TABLESPACE \S+ \*/|TABLESPACE = \S+`)

// table returns the statements that create and fill a copy of a table, or nil if there is no such table.
func (d *dumper) table(name, copyName string) []*statement {
	shown := d.query("SHOW CREATE TABLE " + name)
	if shown == nil {
		return nil
	}
	head, body, _ := strings.Cut(strings.Replace(shown[0][1], "`"+name+"`", copyName, 1), "(\n")
	body, options, _ := strings.Cut(body, "\n)")
	var definitions, rows []*node
	lines := strings.Split(body, ",\n")
	for i, line := range lines {
		text := needlessInDefinition.ReplaceAllString(strings.TrimSpace(line), "")
		if strings.HasPrefix(line, "  `") {
			definitions = append(definitions, tagged(fmt.Sprint(copyName, ".", i), text))
		} else {
			definitions = append(definitions, opt(text))
		}
	}
	for _, row := range d.query("SELECT * FROM " + name) {
		var values []*node
		for i, v := range row {
			if strings.Contains(lines[i], " GENERATED ALWAYS ") {
				v = "DEFAULT"
			}
			values = append(values, tagged(fmt.Sprint(copyName, ".", i), v))
		}
		rows = append(rows, opt("(", commas(values), ")"))
	}
	script := []*statement{{node: seq(head, "(", commas(definitions), ")", needlessOption.ReplaceAllString(options, " "))}}
	if rows != nil {
		script = append(script, &statement{node: seq("INSERT INTO ", copyName, " VALUES ", commas(rows))})
	}
	return script
}

// variables returns a statement that sets the compared variables.
func (d *dumper) variables() *statement {
	names := strings.Split(strings.TrimPrefix(variablesQuery, "SELECT "), ", ")
	assignments := []*node{seq("@id = 0")}
	for _, row := range d.query(variablesQuery) {
		for i, v := range row {
			if names[i] == "LAST_INSERT_ID()" {
				assignments[0] = seq("@id = LAST_INSERT_ID(", v, ")")
			} else if v != "NULL" || strings.Contains(sessionStart, names[i]) {
				assignments = append(assignments, opt(names[i], " = ", v))
			}
		}
	}
	return &statement{node: seq("SET ", commas(assignments))}
}

var (
	optimizable = regexp.MustCompile(`ALGORITHM=MERGE |, KEY \w+ \((\w+(\(\d+\)| DESC)?,?)+\)| (USE|FORCE|IGNORE) INDEX[A-Z ]* \(\w+\)`)
	// constraint matches the parts of a table's definition that only writes need.
	constraint = regexp.MustCompile(`, (PRIMARY KEY|UNIQUE KEY \w+) \((\w+(\(\d+\))?,?)+\)|, FOREIGN KEY \(\w+\) REFERENCES \w+ \(\w+\)[A-Z ]*| AUTO_INCREMENT(=\d+)?|/\*!5.*`)
)

// withoutOptimizations returns an equivalent of a restated script. When MySQL 5.7 runs it, it merges no view or derived
// table, rewrites no subquery, and has only the indexes that a write needs.
func withoutOptimizations(script []*statement) []*statement {
	plain := []*statement{{node: seq("SET optimizer_switch = 'derived_merge=off,semijoin=off,materialization=off,block_nested_loop=off,index_condition_pushdown=off'")},
		{node: seq("/*!80022 SET optimizer_switch = 'derived_condition_pushdown=off,skip_scan=off,hash_set_operations=off' */")}}
	for _, s := range script {
		changed := *s
		text := optimizable.ReplaceAllString(s.String(), "")
		if script[len(script)-1].readOnly && createdTable.MatchString(text) {
			text = constraint.ReplaceAllString(text, "")
		}
		changed.node, changed.rendered = seq(text), ""
		plain = append(plain, &changed)
	}
	return plain
}

// groupDirection matches a GROUP BY clause up to a key's DESC, unless an earlier key has three levels of parentheses.
var groupDirection = regexp.MustCompile(`(GROUP BY (?:(?:[\w.]+|\w*\((?:[^()]|\([^()]*\))*\)), )*(?:[\w.]+|\w*\((?:[^()]|\([^()]*\))*\))) DESC`)

// inNewestSyntax returns a script without the directions of GROUP BY, which MySQL 8.0 refuses. No generated statement
// depends on them.
func inNewestSyntax(script []*statement) []*statement {
	return rewriteTexts(script, func(text string) string {
		for groupDirection.MatchString(text) {
			text = groupDirection.ReplaceAllString(text, "$1")
		}
		return text
	})
}

func rewriteTexts(script []*statement, rewrite func(text string) string) (rewritten []*statement) {
	for _, s := range script {
		changed := *s
		changed.node, changed.rendered = seq(rewrite(s.String())), ""
		rewritten = append(rewritten, &changed)
	}
	return rewritten
}

// These patterns find the expressions that MySQL wrongly assumes to reject NULL.
var (
	tolerantCall = regexp.MustCompile(`(FUNCTION )?\b(FIELD|ELT|QUOTE|INTERVAL|f\d+)$`)
	tolerantTest = regexp.MustCompile(`^ IS (NOT )?(TRUE|FALSE)`)
	rowList      = regexp.MustCompile(`\) (NOT )?IN $`)
)

// wrapNullTolerant returns an equivalent statement in which MySQL cannot lose the unmatched rows of an outer join. It
// wraps each expression that accepts NULL in COALESCE.
func wrapNullTolerant(text string) string {
	inserted, opener := map[int]string{}, map[int]int{}
	wrap := func(start, end int) { inserted[start], inserted[end] = inserted[start]+"COALESCE(", ")"+inserted[end] }
	var open []int
	for i, c := range text {
		if c == '(' {
			open = append(open, i)
		} else if c == ')' && len(open) > 0 {
			start := open[len(open)-1]
			open, opener[i] = open[:len(open)-1], start
			before := text[max(0, start-16):start]
			if m := tolerantCall.FindStringSubmatch(before); m != nil && m[1] == "" {
				wrap(start-len(m[2]), i+1)
			} else if test := tolerantTest.FindString(text[i+1:]); test != "" && strings.HasSuffix(before, "(") {
				wrap(start, i+1+len(test))
			} else if in := rowList.FindString(before); in != "" && text[start+1] == '(' {
				wrap(opener[start-len(in)], i+1)
			}
		}
	}
	var b strings.Builder
	for i := range len(text) {
		b.WriteString(inserted[i])
		b.WriteByte(text[i])
	}
	return b.String() + inserted[len(text)]
}
