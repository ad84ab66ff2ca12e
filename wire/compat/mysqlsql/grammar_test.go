package mysqlsql

import (
	"math/rand/v2"
	"strconv"
	"strings"
)

// A node is a part of a statement, and consists of texts and other nodes. The generator keeps the tree and not only its
// text, so that a statement can be reduced if the servers' results for it differ.
type node struct {
	class  byte // the class of the placeholders that the node may fill
	pieces []any
	gone   bool // the node is optional and has been removed

	aggregates bool // the node must stay: a bare column in its place would have no defined value
}

func (n *node) write(b *strings.Builder) {
	if n.gone {
		return
	}
	for _, p := range n.pieces {
		switch p := p.(type) {
		case string:
			b.WriteString(p)
		case *node:
			p.write(b)
		}
	}
}

func (n *node) String() string {
	var b strings.Builder
	n.write(&b)
	return b.String()
}

// The method `each` calls `visit` for a node and all its descendants, parents first.
func (n *node) each(visit func(*node)) {
	visit(n)
	for _, p := range n.pieces {
		if child, ok := p.(*node); ok && !n.gone {
			child.each(visit)
		}
	}
}

// Classes of nodes, which are also the letters of the holes (placeholders) in productions.
const (
	anyValue   = 'X'
	numeric    = 'N'
	characters = 'S'
	moment     = 'D'
	condition  = 'B'
	optional   = 'O' // may be left out
	list       = 'L' // a part of a list, may be left out with its comma
	whole      = 'W'
)

// productions lists expressions by the class of their value. They contain holes: a class's letter, # for a small
// number, $ for the unit of an interval, F for a date format, and P for a pattern.
var productions = map[byte][]string{
	numeric: lines(`
N+N|N-N|N*N|N/N|N div N|N%N|-N|N\|N|N&N|N^N|N<<#|N>>#|N+#|N*#|N-#
abs(N)|sign(N)|ceiling(N)|floor(N)|round(N)|round(N,#)|truncate(N,#)|mod(N,N)|sqrt(N)|pow(N,#)|bit_count(N)|crc32(S)|ln(N)|log2(N)|log10(N)|degrees(N)|atan(N)
length(S)|char_length(S)|bit_length(S)|ascii(S)|ord(S)|instr(S,S)|locate(S,S)|locate(S,S,#)|find_in_set(S,S)|strcmp(S,S)|field(S,S,S)|field(N,N,N)|interval(N,N,N)
if(B,N,N)|ifnull(N,N)|nullif(N,N)|coalesce(N,N,#)|case when B then N else N end|case N when N then N when N then N end|greatest(N,N)|least(N,N,N)
cast(X as signed)|cast(X as unsigned)|cast(N as decimal(10,2))|cast(S as signed)|convert(N,decimal(8,3))
year(D)|month(D)|dayofmonth(D)|hour(D)|minute(D)|second(D)|dayofweek(D)|dayofyear(D)|weekday(D)|week(D)|week(D,#)|weekofyear(D)|yearweek(D)|quarter(D)|to_days(D)|to_seconds(D)
datediff(D,D)|unix_timestamp(D)|time_to_sec(D)|timestampdiff($,D,D)|extract($ from D)|microsecond(D)|period_add(201011,#)|period_diff(201011,201002)|inet_aton(S)|B|S+#|X+X`),
	characters: lines(`
concat(S,S)|concat(S,N)|concat(X,'-',X)|concat_ws(',',S,S)|lower(S)|upper(S)|left(S,#)|right(S,#)|substring(S,#)|substring(S,#,#)|substring_index(S,S,#)|trim(S)|ltrim(S)|rtrim(S)
lpad(S,#,S)|rpad(S,#,S)|repeat(S,#)|replace(S,S,S)|insert(S,#,#,S)|reverse(S)|hex(S)|hex(N)|unhex(S)|bin(N)|oct(N)|conv(N,10,16)|format(N,#)|quote(S)|make_set(#,S,S)|export_set(#,S,S)
space(#)|elt(#,S,S)|md5(S)|sha1(S)|soundex(S)|char(N)|trim(leading S from S)|trim(both 'a' from S)
if(B,S,S)|ifnull(S,S)|nullif(S,S)|coalesce(S,S)|case when B then S else S end|case S when S then S else S end|greatest(S,S)|least(S,S)|if(B,S,N)|ifnull(N,S)|coalesce(D,S)
cast(X as char)|cast(S as char(5))|cast(S as binary)|cast(N as char)|convert(S using latin1)|binary S|S collate utf8_bin|inet_ntoa(N)
date_format(D,F)|time_format(D,'%H:%i:%s')|dayname(D)|monthname(D)`),
	moment: lines(`
date(D)|time(D)|timestamp(D)|D+interval # $|D-interval # $|date_add(D,interval N $)|date_sub(D,interval # $)|cast(S as date)|cast(D as datetime)|cast(D as date)|cast(D as time)
last_day(D)|from_days(N)|from_unixtime(N)|makedate(2010,N)|maketime(#,#,#)|sec_to_time(N)|timediff(D,D)|addtime(D,'1:2:3')|subtime(D,'0:0:1')|timestampadd($,#,D)|str_to_date('2010-11-12','%Y-%m-%d')
if(B,D,D)|ifnull(D,D)|nullif(D,D)|coalesce(D,D)|greatest(D,D)|least(D,D)|case when B then D else D end|now()|curdate()|convert_tz(D,'+00:00','+01:00')`),
	condition: lines(`
N=N|N<>N|N<N|N<=N|N>N|N>=N|N<=>N|N=#|N>#|N<#|S=S|S<>S|S<S|S>=S|S<=>S|D=D|D<D|D>=D|D<>D|X=X|X<X|X>X
N between # and N|N between N and N|S between S and S|D between D and D|N in (#,#,N)|N not in (#,N)|S in (S,S)|S not in (S,S,S)|D in (D,D)|X in (X,X)
X is null|X is not null|B is true|B is not false|isnull(X)|S like P|S not like P|S regexp 'a\|b'|S like S|B and B|B and B|B or B|B or B|B xor B|not B|not(B)|(N,S)=(N,S)|(N,N) in ((#,#),(N,#))`),
}

func lines(text string) (all []string) {
	for _, p := range strings.FieldsFunc(strings.ReplaceAll(text, `\|`, "\x00"), func(c rune) bool { return c == '|' || c == '\n' }) {
		all = append(all, strings.ReplaceAll(p, "\x00", "|"))
	}
	return all
}

var (
	constants = map[byte][]string{
		numeric:    {"1", "0", "-1", "2.5", "-0.75", "1e3", "1.5e-1", "100", "7", "3", "12345", "NULL", "9223372036854775807", "18446744073709551615", "0.0001", "99999999999999999999.5"},
		characters: {"''", "'a'", "'abc'", "'ABC'", "'12'", "'b'", "'Abc '", "' b '", "'żółw'", "NULL", "x'4142'", "'x,y'", "'12.5x'"},
		moment:     {"'2010-11-12'", "'2010-11-12 13:14:15'", "'13:14:15'", "date'2010-02-28'", "timestamp'2011-01-02 03:04:05'", "time'10:11:12'", "NULL", "20101112", "'2000-02-29'"},
	}
	formats  = []string{"'%Y-%m-%d'", "'%d.%m.%y %H:%i'", "'%W %M %e %j'", "'%U %u %V %v %X %x'", "'%a %b %c %D %h %I %k %l %p %r %s %T %w'"}
	wildcard = []string{"'a%'", "'%b%'", "'_b%'", "'%'", "'abc'", "'%\\\\_%'", "'ż%'"}
)

// A field is a column that a statement may name.
type field struct {
	name  string
	class byte
}

// A generator makes statements. In its list `fields`, the columns of inner queries come last.
type generator struct {
	*rand.Rand
	fields [][]field
	depth  int // nesting depth of subqueries
}

func (g *generator) oneOf(all []string) string { return all[g.IntN(len(all))] }

func (g *generator) small() string { return strconv.Itoa(g.IntN(12) - 1) }

// leaf returns a column, or sometimes a constant.
func (g *generator) leaf(class byte) *node {
	if class == condition {
		return g.made(condition, []string{"N=#", "N>#", "S=S", "X is null", "D<D", "S like P", "N<=N"}, 0)
	}
	if class == anyValue {
		class = []byte{numeric, characters, moment}[g.IntN(3)]
	}
	if g.IntN(16) == 0 {
		return &node{class: class, pieces: []any{g.oneOf(sessionValues[class])}}
	}
	if len(g.fields) > 0 && g.IntN(5) > 0 {
		from := g.fields[len(g.fields)-1]
		if len(g.fields) > 1 && g.IntN(6) == 0 {
			from = g.fields[len(g.fields)-2]
		}
		for range 20 {
			if f := from[g.IntN(len(from))]; f.class == class || g.IntN(60) == 0 {
				return &node{class: class, pieces: []any{f.name}}
			}
		}
	}
	return &node{class: class, pieces: []any{g.oneOf(constants[class])}}
}

// value returns an expression with at most the given levels of nested functions.
func (g *generator) value(class byte, levels int) *node {
	if levels <= 0 || g.IntN(4) == 0 {
		return g.leaf(class)
	}
	if class == anyValue || g.IntN(25) == 0 && class != condition {
		class = []byte{numeric, characters, moment}[g.IntN(3)]
	}
	if g.depth < 2 && g.IntN(14) == 0 {
		if n := g.within(class); n != nil {
			return n
		}
	}
	return g.made(class, productions[class], levels)
}

// The method `made` fills the holes of a production.
func (g *generator) made(class byte, from []string, levels int) *node {
	n := &node{class: class, pieces: []any{"("}}
	quoted := false
	production := g.oneOf(from)
	for i, c := range []byte(production) {
		if c == '\'' {
			quoted = !quoted
		}
		switch {
		case quoted:
			n.pieces = append(n.pieces, production[i:i+1])
		case c == '#':
			n.pieces = append(n.pieces, g.small())
		case c == '$':
			n.pieces = append(n.pieces, g.oneOf(units))
		case c == 'F':
			n.pieces = append(n.pieces, g.oneOf(formats))
		case c == 'P':
			n.pieces = append(n.pieces, g.oneOf(wildcard))
		case c >= 'A' && c <= 'Z':
			n.pieces = append(n.pieces, g.value(c, levels-1))
		default:
			n.pieces = append(n.pieces, production[i:i+1])
		}
	}
	n.pieces = append(n.pieces, ")")
	if strings.IndexByte(production, '(') > 0 && strings.HasSuffix(production, ")") && production[0] >= 'a' && production[0] <= 'z' && !strings.HasPrefix(production, "not") {
		n.pieces = n.pieces[1 : len(n.pieces)-1]
	}
	return n
}
