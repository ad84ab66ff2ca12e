package mysqlhistory

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

const (
	tableCount    = 4
	routineCount  = 3 // of functions, and of procedures
	initialRows   = 5
	innoDB        = "InnoDB"
	columnList    = "id, k, u, p, v"
	refusedSignal = "signal sqlstate '45000'"
)

// A table has the integer columns id, k, u, p and v. id and k have indexes, u may be unique, p may refer to the id of a
// parent, and v has no index. Each table has a view that shows all its rows, named like the table with the prefix v.
type table struct {
	name                string
	number              int
	engine              string
	partitioned         bool
	primaryKey          bool // otherwise ids may repeat
	autoIncrement       bool
	unique              bool
	generated, fulltext bool // see addExpressions
	parent              *table
	triggers            []string // their events
}

// A schema is a random database with its stored programs.
type schema struct {
	tables           []*table
	definitions      []string
	readingFunctions int // the number of leading functions that write nothing
}

// A generator makes schemas and statements from general parts.
type generator struct {
	*rand.Rand
	*schema
	mysql8       bool // use the features of mysql8_test.go
	compared     bool // the results must equal MySQL's, so the statements avoid its faults
	mixesEngines bool // some tables are not transactional
	// selectsCall lets plain SELECTs, SET and the expressions of procedures call functions. With statement-based logging,
	// MySQL 5.5 takes locks for a function's reads even if the function writes nothing. Later versions have corrected that.
	selectsCall bool
}

func newGenerator(seed, stream uint64) *generator {
	return &generator{Rand: rand.New(rand.NewPCG(seed, stream))}
}

func (g *generator) oneIn(n int) bool { return g.IntN(n) == 0 }

func pick[T any](g *generator, choices ...T) T { return choices[g.IntN(len(choices))] }

// newSchema makes the schema that later statements use. A program uses only functions that were made before it, and a
// trigger writes only to later tables, so most statements are valid.
func (g *generator) newSchema() {
	g.schema = &schema{}
	for i := range tableCount {
		g.addTable(i)
	}
	for i := range routineCount {
		in := scope{readable: g.tables, writable: g.tables[tableCount-1:], values: []string{"a"}, functions: i, inProgram: true}
		if !g.oneIn(3) {
			in.writable = nil
		}
		if in.writable == nil && g.readingFunctions == i {
			g.readingFunctions++
		}
		g.define("create function f%d(a int) returns int begin declare x int default 0; %s return %s; end", i, g.programBody(in, g.IntN(3)), g.integer(in.with("x")))
	}
	for i := range routineCount {
		in := scope{readable: g.tables, writable: g.tables, values: []string{"a"}, functions: routineCount, inProgram: true, inProcedure: true}
		g.define("create procedure p%d(a int) begin declare x int default 0; %s select x; end", i, g.programBody(in, 1+g.IntN(3)))
	}
	for _, t := range g.tables {
		for _, event := range t.triggers {
			g.addTrigger(t, event)
		}
	}
}

func (g *generator) define(format string, args ...any) {
	g.definitions = append(g.definitions, fmt.Sprintf(format, args...))
}

func (g *generator) addTable(number int) {
	t := &table{name: fmt.Sprint("t", number), number: number, engine: innoDB, primaryKey: !g.oneIn(8), autoIncrement: g.oneIn(2)}
	if g.mixesEngines && g.oneIn(2) {
		t.engine = pick(g, "MyISAM", "MyISAM", "MEMORY")
	}
	if t.engine == "MEMORY" && g.compared { // in panda a rejected row uses up its value, as in InnoDB
		t.autoIncrement = false
	}
	t.triggers = slices.DeleteFunc([]string{"insert", "update", "delete"}, func(string) bool { return !g.oneIn(5) })
	t.partitioned = t.engine != "MEMORY" && g.oneIn(7) && (t.engine == innoDB || !g.mysql8)
	if t.partitioned && g.compared { // a trigger would show that MySQL reads one partition after the other
		t.triggers = slices.DeleteFunc(t.triggers, func(event string) bool { return event != "insert" })
	}
	if t.partitioned && g.compared && !g.selectsCall { // while it logs statements, MySQL guards this counter with a mutex whose waiters it does not report
		t.autoIncrement = false
	}
	t.unique = !t.partitioned && g.oneIn(2)
	text := "id int not null"
	if t.autoIncrement {
		text += " auto_increment"
	}
	text += ", k int, u int, p int, v int"
	if t.primaryKey {
		text += ", primary key using btree (id)"
	} else {
		text += ", key id using btree (id)"
	}
	if text += ", key k using btree (k)"; t.unique {
		text += ", unique u using btree (u)"
	}
	g.tables = append(g.tables, t)
	if parent := g.tables[g.IntN(number+1)]; t.takesForeignKeys() && parent.takesForeignKeys() && parent.primaryKey && (parent != t || g.oneIn(4)) {
		actions := []string{"cascade", "cascade", "restrict", "set null"}
		if parent == t && g.compared { // the rows that a DELETE still finds after the cascade depend on its plan
			actions = actions[:3]
		}
		text += fmt.Sprintf(", foreign key (p) references %s (id) on delete %s", parent.name, pick(g, actions...))
		if t.parent = parent; parent != t { // MySQL refuses to cascade an update to its own table
			text += " on update " + pick(g, actions...)
		}
	}
	if g.mysql8 {
		text += g.addExpressions(t)
	}
	options := "engine=" + t.engine
	if t.partitioned {
		options += " partition by hash (id div 10) partitions 2"
	}
	g.define("create table %s (%s) %s", t.name, text, options)
	g.define("create view v%s as select %s from %[1]s", t.name, columnList)
}

func (t *table) takesForeignKeys() bool { return t.engine == innoDB && !t.partitioned }

// hasUndefinedOrder reports whether an index hint leaves the order of a table's rows open. MySQL reads one partition
// after the other, and sorts the equal keys of a MEMORY table by the bytes of their rows' addresses.
func (t *table) hasUndefinedOrder() bool { return t.partitioned || t.engine == "MEMORY" }

func (t *table) descendsFrom(other *table) bool {
	return t.parent != nil && t.parent != t && (t.parent == other || t.parent.descendsFrom(other))
}

func (g *generator) addTrigger(t *table, event string) {
	row, timing := "new", pick(g, "before", "after")
	if event == "delete" {
		row = "old"
	}
	in := scope{readable: g.tables, writable: g.tables[t.number+1:], values: []string{row + ".k", row + ".v", row + ".p"}, functions: routineCount, inProgram: true}
	if t.number == tableCount-1 && !g.compared { // the other functions write this table, and could call themselves (error 1424)
		in.functions = g.readingFunctions
	}
	body := g.programBody(in, 1+g.IntN(2))
	// MySQL 8.4 reports an upsert whose change a trigger undoes as an insert.
	if timing == "before" && row == "new" && g.oneIn(2) && !(g.mysql8 && g.compared && event == "update") {
		body += " set new.v = " + g.integer(in.with("x")) + ";"
	}
	g.define("create trigger %s_%s %s %[2]s on %[1]s for each row begin declare x int default 0; if @loading is null then %[4]s end if; end", t.name, event, timing, body)
	if g.mysql8 && g.oneIn(3) {
		g.define("create trigger %s_first_%s %s %[2]s on %[1]s for each row precedes %[1]s_%[2]s begin declare x int default 0; if @loading is null then %[4]s end if; end", t.name, event, timing, g.programBody(in, 1))
	}
}

// programBody returns statements of a stored program that has a variable x.
func (g *generator) programBody(in scope, statements int) string {
	var body strings.Builder
	for range statements {
		body.WriteString(g.programStatement(in.with("x")) + "; ")
	}
	return body.String()
}

func (g *generator) programStatement(in scope) string {
	n := g.IntN(10)
	if n < 7 && in.inProcedure && g.compared && !g.selectsCall {
		in.functions = 0
	}
	switch {
	case n < 2:
		return "set x = " + g.subquery(in)
	case n < 4:
		return "select " + g.aggregate("r") + " into x from " + g.rowsOf(pick(g, in.readable...), "r", in) + g.lockingClause(4)
	case n < 5:
		return fmt.Sprintf("begin declare c cursor for select %s from %s; open c; fetch c into x; close c; end", g.aggregate("r"), g.rowsOf(pick(g, in.readable...), "r", in))
	case n < 6:
		return fmt.Sprintf("if %s and %s %% 3 = 0 then %s; end if", g.condition(in), in.values[0], refusedSignal)
	case n < 7 || len(in.writable) == 0:
		return fmt.Sprintf("if %s then set x = x + 1; end if", g.condition(in))
	}
	return g.write(in)
}

// hasTableLocks reports whether some tables have no transactions.
func (s *schema) hasTableLocks() bool {
	return slices.ContainsFunc(s.tables, func(t *table) bool { return t.engine != innoDB })
}

// create returns the statements that make the schema in an empty database.
func (s *schema) create() string {
	return "drop database if exists d; create database d; use d; " + strings.Join(s.definitions, "; ")
}

// load returns the statements that give each table its first rows, without running triggers.
func (s *schema) load() string { return s.loadOf(s.definitions) }

// loadOf is like load, but covers only the tables in the given definitions.
func (s *schema) loadOf(definitions []string) string {
	text := "set foreign_key_checks = 0, @loading = 1"
	for _, t := range s.tables {
		if !slices.ContainsFunc(definitions, func(d string) bool { return strings.HasPrefix(d, "create table "+t.name) }) {
			continue
		}
		text += fmt.Sprintf("; truncate %s; insert into %[1]s values ", t.name)
		for i := 1; i <= initialRows; i++ {
			text += fmt.Sprintf("(%d, %d, %d, %d, %d),", 10*i, (i+t.number)%3*10+10, 10*i, 10*(1+i/2), i+t.number)
		}
		text = strings.TrimSuffix(text, ",")
	}
	return text + "; set foreign_key_checks = 1, @loading = null"
}
