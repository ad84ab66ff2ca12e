package mysqlsql

import (
	"strconv"
	"strings"
)

// This file adds user variables, volatile functions and correlated subqueries to the random statements.
//
// SQL does not define in which order a join or an unsorted scan visits rows. So variables that a statement
// assigns, and RAND(seed), appear only in idioms that fix the order. Everywhere else the generator uses
// variables that are only read, and volatile expressions whose value is known.

// volatileSetup defines the variables and functions that any expression may use.
var volatileSetup = []string{
	"set @n1=3, @n2=12.25, @n3=1.5e0, @n4=-5, @s1='abc', @s2='12', @s3=null, @d1='2010-11-12', @d2='2010-11-12 13:14:15'",
	"create function twice(n bigint) returns double deterministic return n*2e0",
	"create function tick() returns int not deterministic return @r:=@r+1",
}

// sessionValues are the leaves that read a user variable or call a volatile or stored function. 5.5.9 folds UUID() as
// if it were a constant. Panda must not fold it, so UUID() is always combined with RAND().
var sessionValues = map[byte][]string{
	numeric:    lines("@n1|@n1|@n2|@n3|@n4|floor(rand())|(rand()<1)|length(concat(uuid(),floor(rand())))|(uuid_short()>rand())|sleep(0)|is_free_lock('l')|twice(2)"),
	characters: lines("@s1|@s1|@s2|@s3|substring(uuid(),15+floor(rand()),1)"),
	moment:     lines("@d1|@d1|@d2|if(sysdate()>'2000-01-01','2010-11-12','1999-12-31')"),
}

// idioms are statements that assign variables or generate random numbers row by row. They use the same placeholders as
// `productions`, and also these: T, a table; K, a column of T; C, a numeric column outside T's key; O, a total order;
// W, an optional WHERE; L, an optional LIMIT.
var idioms = lines(`
select id, @r:=@r+1 from T a0, (select @r:=0) i WOL
select id, @r:=@r+1 from (select @r:=0) i join T a0 WOL
select id, tick() from T a0 WOL
select id, @r:=@r+coalesce(C,0) from T a0 WO
select id, @r:=@r+coalesce(C,0) from T a0, (select @r:=0.0) i WO
select id, @p as earlier, @p:=C from T a0, (select @p:=0e0) i WO
select id, @r:=if(@p<=>C,@r,@r+1), @p:=C from T a0, (select @r:=0, @p:=-9e0) i Worder by C, id
select * from (select id, @r:=@r+1 r from T a0, (select @r:=0) i WO) x where r%2=0 order by id
select id from (select id, @r:=if(@p=n1,@r+1,1) r, @p:=n1 from T a0, (select @r:=0, @p:=-9) i Worder by n1, K, id) x where r<=2 order by id
select avg(v) from (select C v, @r:=@r+1 r from T a0, (select @r:=0) i Worder by C) x where r in (floor((@r+1)/2), floor((@r+2)/2))
select x.*, @r:=@r+x.n from (select n1, count(*) n from T a0 Wgroup by n1) x, (select @r:=0) i order by n1
select count(*) from T a0 where (@r:=@r+1)%3=0
select id from (select * from T a0 WO) x where (@r:=@r+1)<=# order by id
select @r:=@r+1, (select count(*) from T q where q.id<=@r) from T a0 WOL
select @r as child, (select @r:=n1 from T q where q.id=child) from (select @r:=#) i, T a0 where @r>0 limit 5
select id, rand(#) from T a0 WOL
select id from (select * from T a0 WO) x where rand(#)<0.5 order by id
select id from (select * from T a0 WO) x order by rand(#)L
select count(distinct u), count(*) from (select (select uuid()) u from T a0 W) x
select id, N as c1, (select count(*) from T q where q.id>c1) from T a0 WO
update T a0 set C=(@r:=@r+1) WOL
update T a0 set C=tick() WO
update T a0 set C=(select @r:=@r+2) WO
update T a0 set C=floor(rand(#)*100) WO
update T b join (select id, @r:=@r+1 r from T a0, (select @r:=0) i WO) x using (id) set b.n1=x.r
delete from T where id in (select id from (select id, @r:=@r+1 r from T a0, (select @r:=0) i WO) x where r>#)
insert into T (id,n1) select id+100, @r:=@r+1 from kT a0, (select @r:=0) i WO
create table made select id, @r:=@r+1 r from T a0, (select @r:=0) i WO`)

// idiom picks an entry of `idioms`, and fills its placeholders.
func (g *generator) idiom() *statement {
	r := &relations[g.IntN(len(relations))]
	fields := r.fields("a0.")
	g.fields = [][]field{fields}
	defer func() { g.fields = nil }()
	number := fields[1+g.IntN(3)].name
	if r.name == "t4" { // n1 is a part of its key
		number = fields[2+g.IntN(2)].name
	}
	s := &statement{node: &node{class: whole}, assigns: true, order: &node{}}
	add := func(pieces ...any) { s.pieces = append(s.pieces, pieces...) }
	text := g.oneOf(idioms)
	for _, c := range text {
		switch c {
		case 'T':
			add(r.name)
		case 'C':
			add(number)
		case 'K':
			add(fields[g.IntN(len(fields))].name)
		case 'N':
			add(g.value(numeric, 1))
		case '#':
			add(strconv.Itoa(g.IntN(12)))
		case 'W':
			add(&node{class: optional, gone: g.IntN(2) == 0, pieces: []any{"where ", g.value(condition, 1), " "}})
		case 'O':
			add("order by ", &node{class: optional, pieces: []any{fields[g.IntN(len(fields))].name, g.oneOf([]string{", ", " desc, "})}}, "a0.id")
		case 'L':
			add(&node{class: optional, gone: g.IntN(2) == 0, pieces: []any{" limit 5"}})
		default:
			add(string(c))
		}
	}
	switch {
	case strings.HasPrefix(text, "create"):
		s.changes = "made"
	case !strings.HasPrefix(text, "select"):
		s.changes = r.name
	}
	return s
}

// correlated returns a subquery that is joined to a column of the enclosing query, or nil if there is no enclosing
// query.
func (g *generator) correlated(class byte) *node {
	if len(g.fields) == 0 {
		return nil
	}
	outer := g.leaf(numeric)
	alias := "q" + strconv.Itoa(g.depth)
	r := &relations[g.IntN(len(relations))]
	g.fields = append(g.fields, r.fields(alias+"."))
	defer func() { g.fields = g.fields[:len(g.fields)-1] }()
	from := " from k" + r.name + " " + alias + " where " + alias
	more := &node{class: optional, gone: g.IntN(2) == 0, pieces: []any{" and ", g.value(condition, 1)}}
	link := g.oneOf([]string{".id=", ".n1=", ".id<", ".n1>="})
	switch {
	case class == condition:
		return &node{class: class, pieces: []any{g.oneOf([]string{"exists", "not exists"}), "(select 1", from, link, outer, more, ")"}}
	case g.IntN(2) == 0:
		return &node{class: class, pieces: []any{"(select ", g.aggregate(class), from, link, outer, more, ")"}}
	}
	return &node{class: class, pieces: []any{"(select ", g.value(class, 1), from, link, outer, more, " order by " + alias + ".id desc limit 1)"}}
}
