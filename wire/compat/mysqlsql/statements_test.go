package mysqlsql

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
)

// A relation is a table that statements read and change. The first letter of a column's name shows its class: n for
// numbers, s for strings, and d for dates. The column id is a number.
type relation struct {
	name, engine string
	columns      []string // names and types
	keys         string
}

var relations = []relation{
	{"t1", "innodb", lines("id int not null auto_increment|n1 int|n2 bigint unsigned|n3 decimal(10,2)|n4 tinyint not null|s1 varchar(20)|s2 char(10) character set latin1|s3 enum('a','b','ccc')|d1 datetime|d2 date"), "primary key (id), key (n1), key (s1), key (d1)"},
	{"t2", "myisam", lines("id int not null|n1 smallint|n2 mediumint unsigned|n3 double|n5 bit(10)|s1 char(10) not null|s2 varchar(10) collate utf8_bin|s4 set('x','y','z')|d2 date not null|d3 time"), "primary key (id), key (n1,s1), key (s2)"},
	{"t3", "myisam", lines("id bigint not null|n1 int(8) zerofill|n4 float|n6 decimal(30,10)|n7 year|s1 text|s5 blob|s6 varbinary(10)|d1 timestamp|d3 time"), "unique key (id), key (d1), key (s1(5))"},
	{"t4", "innodb", lines("id int unsigned not null|n1 int not null|n3 double(10,3)|n8 decimal(5,0) unsigned|s1 varchar(300)|s7 binary(4)|s8 mediumtext|d1 datetime not null|d2 date"), "primary key (id,n1), key (n8)"},
}

func (r *relation) fields(alias string) (all []field) {
	for _, c := range r.columns {
		name, _, _ := strings.Cut(c, " ")
		all = append(all, field{alias + name, map[byte]byte{'i': numeric, 'n': numeric, 's': characters, 'd': moment}[name[0]]})
	}
	return all
}

// contents holds values for columns, keyed by the first letters of the column names. Other columns get values by their
// class.
var contents = map[string][]string{
	"id": {"1"}, "n2": {"0", "1", "7", "65535", "12345678"}, "n5": {"b'1000001'", "0", "7", "1023"}, "n7": {"2010", "1999", "0", "2011"}, "n8": {"0", "5", "99999", "12"},
	"n4": {"-3", "0", "5", "127", "12"}, "n": {"-5", "0", "1", "2", "3", "7", "12.25", "100", "-0.5", "1234.567"}, "s3": {"'a'", "'b'", "'ccc'"}, "s4": {"'x'", "'x,z'", "''", "'y'"},
	"s2": {"'abc'", "'ABC'", "'a'", "'12'", "''", "'é'"}, "s7": {"'ab'", "'1234'", "''", "x'00ff'"}, "s6": {"'abc'", "'Abc'", "x'00ff41'", "'12'"},
	"s":  {"'abc'", "'ABC'", "'a'", "'b'", "'żółw'", "'12'", "'12.5abc'", "''", "'some text'", "'2010-11-12'", "'x,y'", "'Abc '"},
	"d2": {"'2010-11-12'", "'2010-02-28'", "'0000-00-00'", "'1999-12-31'", "'2011-01-01'"}, "d3": {"'13:14:15'", "'-12:34:56'", "'838:59:59'", "'00:00:00'", "'10:11:12'"},
	"d": {"'2010-11-12 13:14:15'", "'2010-02-28 00:00:00'", "'1999-12-31 23:59:59'", "'2011-01-02 03:04:05'", "'2010-11-12 00:00:00'"},
}

func (g *generator) content(column string) string {
	name, kind, _ := strings.Cut(column, " ")
	if !strings.Contains(kind, "not null") && !strings.Contains(kind, "timestamp") && g.IntN(6) == 0 {
		return "null"
	}
	from := contents[name]
	if from == nil {
		from = contents[name[:1]]
	}
	return g.oneOf(from)
}

const rowsOfTable = 20

// preparation returns the statements that create the tables. Each table also gets a copy, from which it is restored.
func preparation(seed uint64) []string {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 3))}
	all := []string{settings, "create database w character set utf8", "use w"}
	all = append(all, volatileSetup...)
	for i := range relations {
		r := &relations[i]
		all = append(all, fmt.Sprintf("create table %s (%s, %s) engine=%s", r.name, strings.Join(r.columns, ", "), r.keys, r.engine))
		for id := range rowsOfTable {
			row := []string{strconv.Itoa(id + 1)}
			for _, c := range r.columns[1:] {
				row = append(row, g.content(c))
			}
			all = append(all, fmt.Sprintf("insert into %s values (%s)", r.name, strings.Join(row, ",")))
		}
		all = append(all, fmt.Sprintf("create table k%s engine=myisam select * from %s", r.name, r.name))
	}
	return all
}

// source returns a FROM item for a table or a subquery, and adds the item's columns to the fields that can be named.
func (g *generator) source(alias string) *node {
	if g.depth < 2 && g.IntN(10) == 0 {
		outer := g.fields
		g.fields = nil // a derived table sees nothing outside
		g.depth++
		var classes []byte
		for range 1 + g.IntN(3) {
			classes = append(classes, []byte{numeric, characters, moment}[g.IntN(3)])
		}
		q := g.query(classes, true)
		g.depth--
		g.fields = outer
		last := len(g.fields) - 1
		for i, c := range classes {
			g.fields[last] = append(g.fields[last], field{alias + ".c" + strconv.Itoa(i+1), c})
		}
		return &node{class: 'T', pieces: []any{"(", q, ") ", alias}}
	}
	r := &relations[g.IntN(len(relations))]
	last := len(g.fields) - 1
	g.fields[last] = append(g.fields[last], r.fields(alias+".")...)
	return &node{class: 'T', pieces: []any{r.name, " ", alias}}
}

// The method `from` returns one table or a join of several.
func (g *generator) from() *node {
	letter := func(i int) string { return string(rune('a'+i)) + strconv.Itoa(g.depth) }
	n := &node{class: 'F', pieces: []any{g.source(letter(0))}}
	for i := 1; g.IntN(3) == 0 && i < 4; i++ {
		join := g.oneOf([]string{" join ", " join ", " left join ", " left join ", " right join ", ", ", " straight_join "})
		part := &node{class: optional, pieces: []any{join, g.source(letter(i))}}
		equal := fmt.Sprintf("%s.%s=%s.%s", letter(i-1), g.keyOf(letter(i-1)), letter(i), g.keyOf(letter(i)))
		switch {
		case join == ", ":
		case g.IntN(4) == 0:
			part.pieces = append(part.pieces, " on ", equal, &node{class: optional, pieces: []any{" and ", g.value(condition, 1)}})
		default:
			part.pieces = append(part.pieces, " on ", equal)
		}
		n.pieces = append(n.pieces, part)
	}
	return n
}

// keyOf returns a column by which other tables are joined to a table.
func (g *generator) keyOf(alias string) string {
	var names []string
	for _, f := range g.fields[len(g.fields)-1] {
		if of, name, _ := strings.Cut(f.name, "."); of == alias && (name == "id" || name == "n1" || name == "c1") {
			names = append(names, name)
		}
	}
	return g.oneOf(names)
}

func (g *generator) aggregate(class byte) *node {
	from := map[byte][]string{
		numeric:    lines("count(*)|count(X)|count(distinct X)|sum(N)|avg(N)|min(N)|max(N)|bit_or(N)|bit_and(N)|bit_xor(N)|std(N)|variance(N)|sum(distinct N)|max(N)+#|count(*)*#|round(avg(N),#)"),
		characters: lines("min(S)|max(S)|group_concat(distinct N order by 1)|concat(max(S),'a')|upper(min(S))"),
		moment:     lines("min(D)|max(D)|date(max(D))"),
	}
	n := g.made(class, from[class], 2)
	n.aggregates = true
	return n
}

// query returns a SELECT with one column for each of the classes. The order of its rows is defined only if the
// statement has an ORDER BY.
func (g *generator) query(classes []byte, named bool) *node {
	g.fields = append(g.fields, nil)
	from := g.from()
	n := &node{class: 'Q', pieces: []any{"select "}}
	if g.IntN(8) == 0 {
		n.pieces = append(n.pieces, &node{class: optional, pieces: []any{"distinct "}})
	}
	var groups []*node
	grouped := g.IntN(4) == 0
	for i, class := range classes {
		item := &node{class: list}
		if i > 0 {
			item.pieces = append(item.pieces, ", ")
		}
		switch {
		case !grouped:
			item.pieces = append(item.pieces, g.value(class, 2))
		case i == 0 && len(classes) > 1 || g.IntN(5) == 0:
			by := g.value(class, g.IntN(2))
			groups = append(groups, by)
			item.pieces = append(item.pieces, by)
		default:
			item.pieces = append(item.pieces, g.aggregate(class))
		}
		if named || g.IntN(6) == 0 {
			item.pieces = append(item.pieces, " as c"+strconv.Itoa(i+1))
		}
		n.pieces = append(n.pieces, item)
	}
	n.pieces = append(n.pieces, " from ", from)
	if g.IntN(3) > 0 {
		n.pieces = append(n.pieces, &node{class: optional, pieces: []any{" where ", g.value(condition, 2)}})
	}
	if len(groups) > 0 {
		by := &node{class: optional, pieces: []any{" group by "}}
		for i, group := range groups {
			if i > 0 {
				by.pieces = append(by.pieces, ", ")
			}
			by.pieces = append(by.pieces, group)
		}
		if g.IntN(6) == 0 {
			by.pieces = append(by.pieces, &node{class: optional, pieces: []any{" with rollup"}})
		}
		if g.IntN(4) == 0 {
			by.pieces = append(by.pieces, &node{class: optional, pieces: []any{" having ", g.made(condition, lines("count(*)>#|max(N)>N|min(S)<S|count(*)=1 or sum(N)>#"), 1)}})
		}
		n.pieces = append(n.pieces, by)
	}
	g.fields = g.fields[:len(g.fields)-1]
	return n
}

// The method `within` returns a subquery for use in an expression.
func (g *generator) within(class byte) (n *node) {
	g.depth++
	defer func() { g.depth-- }()
	if g.IntN(3) == 0 {
		return g.correlated(class)
	}
	switch {
	case class == condition && g.IntN(3) == 0:
		return &node{class: condition, pieces: []any{g.oneOf([]string{"exists", "not exists"}), "(", g.query([]byte{numeric}, false), ")"}}
	case class == condition:
		class = []byte{numeric, characters, moment}[g.IntN(3)]
		left := g.leaf(class)
		return &node{class: condition, pieces: []any{"(", left, g.oneOf([]string{" in ", " not in ", " = any ", " > all ", " <= any "}), "(", g.query([]byte{class}, false), "))"}}
	}
	g.fields = append(g.fields, nil)
	defer func() { g.fields = g.fields[:len(g.fields)-1] }()
	alias := "q" + strconv.Itoa(g.depth)
	from := g.source(alias)
	return &node{class: class, pieces: []any{"(select ", g.aggregate(class), " from ", from, &node{class: optional, pieces: []any{" where ", g.value(condition, 1)}}, ")"}}
}

// order returns an ORDER BY clause that sorts a result by the given number of columns. It may add a LIMIT.
func (g *generator) order(columns int) *node {
	n := &node{class: optional, pieces: []any{" order by "}}
	for i := range columns {
		if i > 0 {
			n.pieces = append(n.pieces, ",")
		}
		n.pieces = append(n.pieces, strconv.Itoa(i+1)+g.oneOf([]string{"", "", " desc"}))
	}
	if g.IntN(3) == 0 {
		n.pieces = append(n.pieces, &node{class: optional, pieces: []any{" limit ", g.oneOf([]string{"1", "5", "2,3", "0", "4 offset 1"})}})
	}
	return n
}

// A statement holds the text that is sent to both servers, and the table that it changes.
type statement struct {
	*node
	changes string
	order   *node // the ORDER BY that sorts the result completely; nil if there is none
	assigns bool  // it uses the variables @r and @p
}

func (s *statement) ordered() bool { return s.order != nil && !s.order.gone }

func (g *generator) statement() *statement {
	if g.IntN(16) == 0 {
		return g.idiom()
	}
	if g.IntN(4) == 0 {
		return g.change()
	}
	var classes []byte
	for range 1 + g.IntN(3) {
		classes = append(classes, []byte{numeric, characters, moment}[g.IntN(3)])
	}
	n := &node{class: whole, pieces: []any{g.query(classes, false)}}
	if g.IntN(10) == 0 {
		for range 1 + g.IntN(2) {
			n.pieces = append(n.pieces, &node{class: optional, pieces: []any{g.oneOf([]string{" union ", " union all ", " union distinct "}), g.query(classes, false)}})
		}
	}
	s := &statement{node: n}
	if g.IntN(2) == 0 {
		s.order = g.order(len(classes))
		n.pieces = append(n.pieces, s.order)
	}
	return s
}

// change returns an INSERT, REPLACE, UPDATE, DELETE or CREATE TABLE ... SELECT.
func (g *generator) change() *statement {
	r := &relations[g.IntN(len(relations))]
	fields := r.fields("")
	ignore := g.oneOf([]string{"", "", "", "ignore "})
	g.fields = [][]field{fields}
	defer func() { g.fields = nil }()
	n := &node{class: whole}
	add := func(pieces ...any) { n.pieces = append(n.pieces, pieces...) }
	set := func(prefix string) {
		for i := range 1 + g.IntN(3) {
			f := fields[1+g.IntN(len(fields)-1)]
			item := &node{class: list, pieces: []any{prefix + f.name, "=", g.value(f.class, 1)}}
			if i > 0 {
				item.pieces = append([]any{","}, item.pieces...)
			}
			add(item)
		}
	}
	switch g.IntN(8) {
	case 0, 1:
		g.insertValues(r, n, ignore, set)
	case 2:
		g.insertQuery(r, n)
	case 3, 4:
		add("update ", ignore, r.name, " set ")
		set("")
		add(&node{class: optional, pieces: []any{" where ", g.value(condition, 2)}})
		if g.IntN(4) == 0 {
			add(&node{class: optional, pieces: []any{" order by id", &node{class: optional, pieces: []any{" limit ", strconv.Itoa(g.IntN(8))}}}})
		}
	case 5:
		add("delete ", ignore, "from ", r.name, &node{class: optional, pieces: []any{" where ", g.value(condition, 2)}})
		if g.IntN(4) == 0 {
			add(&node{class: optional, pieces: []any{" order by id", &node{class: optional, pieces: []any{" limit ", strconv.Itoa(g.IntN(8))}}}})
		}
	case 6:
		other := &relations[g.IntN(len(relations))]
		g.fields = [][]field{append(r.fields("a."), other.fields("b.")...)}
		on := " on a.id=b." + g.oneOf([]string{"id", "n1"})
		if g.IntN(2) == 0 {
			add("delete a from ", r.name, " a join k", other.name, " b", on, &node{class: optional, pieces: []any{" where ", g.value(condition, 1)}})
			break
		}
		add("update ", r.name, " a join k", other.name, " b", on, " set ")
		set("a.")
		add(&node{class: optional, pieces: []any{" where ", g.value(condition, 1)}})
	case 7:
		g.fields = nil
		add("create table made ", g.query([]byte{numeric, characters, moment}[:1+g.IntN(3)], true))
		return &statement{node: n, changes: "made"}
	}
	return &statement{node: n, changes: r.name}
}

func (g *generator) insertValues(r *relation, n *node, ignore string, set func(prefix string)) {
	fields := r.fields("")
	add := func(pieces ...any) { n.pieces = append(n.pieces, pieces...) }
	add(g.oneOf([]string{"insert ", "insert " + ignore, "replace "}), "into ", r.name, " (id")
	chosen := fields[1+g.IntN(3) : 5+g.IntN(len(fields)-5)]
	for _, f := range chosen {
		add(",", f.name)
	}
	add(") values ")
	g.fields = nil
	for i := range 1 + g.IntN(2) {
		row := &node{class: list, pieces: []any{[]string{"", ","}[min(i, 1)], "(", strconv.Itoa(15 + g.IntN(20))}}
		for _, f := range chosen {
			row.pieces = append(row.pieces, ",", g.value(f.class, g.IntN(2)))
		}
		row.pieces = append(row.pieces, ")")
		add(row)
	}
	if strings.HasPrefix(n.pieces[0].(string), "insert") && g.IntN(4) == 0 {
		g.fields = [][]field{fields}
		add(" on duplicate key update ")
		set("")
	}
}

func (g *generator) insertQuery(r *relation, n *node) {
	fields := r.fields("")
	add := func(pieces ...any) { n.pieces = append(n.pieces, pieces...) }
	other := &relations[g.IntN(len(relations))]
	g.fields = [][]field{other.fields("")}
	a, b := fields[1+g.IntN(len(fields)-1)], fields[1]
	add(g.oneOf([]string{"insert ", "replace ", "insert ignore "}), "into ", r.name, " (id,", a.name)
	if a != b {
		add(",", b.name)
	}
	add(") select id+", g.oneOf([]string{"10", "100"}), ",", g.value(a.class, 1))
	if a != b {
		add(",", g.value(b.class, 1))
	}
	add(" from ", other.name, &node{class: optional, pieces: []any{" where ", g.value(condition, 1)}}, " order by id")
}
