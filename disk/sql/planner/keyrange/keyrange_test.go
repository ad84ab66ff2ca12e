package keyrange

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/internal/testenv"
)

const latin1 = 8

// A domain describes a column: the values that it stores, and additional values to compare it with.
type domain struct {
	column         disk.Column
	prefix         int
	stored, others []values.Value
}

func list[T any](of func(T) values.Value, all ...T) (list []values.Value) {
	for _, v := range all {
		list = append(list, of(v))
	}
	return list
}

func text(s string) values.Value { return values.OfString([]byte(s)) }

func date(s string) values.Value {
	v := text(s)
	m, _, _ := v.ToFractionalDateTime(0)
	if len(s) > len("2020-01-01") {
		return values.OfDateTime(&m)
	}
	return values.OfDate(&m)
}

var (
	fractions = list(values.OfDouble, -0.5, 1.5, 2.4, 1e9)
	texts     = list(text, "", "a", "A", "ab", "abc", "b")

	domains = []domain{
		{column: disk.Column{Type: disk.TypeTiny, Flags: disk.FlagSigned}, stored: list(values.OfInt, -128, -1, 0, 1, 2, 127)},
		{column: disk.Column{Type: disk.TypeTiny, Flags: disk.FlagSigned}, stored: list(values.OfInt, -128, 0, 1, 2, 127), others: append(list(values.OfInt, -129, 300), fractions...)},
		{column: disk.Column{Type: disk.TypeShort}, stored: list(values.OfInt, 0, 1, 2, 256, 65535), others: append(list(values.OfInt, -1, 65536), fractions...)},
		{column: disk.Column{Type: disk.TypeDouble, Flags: disk.FlagSigned | 31<<8}, stored: fractions, others: list(values.OfInt, 0, 2)},
		{column: disk.Column{Type: disk.TypeFloat, Flags: disk.FlagSigned | 31<<8}, stored: list(values.OfDouble, -0.5, 0, 1.5), others: fractions},
		{column: disk.Column{Type: disk.TypeVarChar, Length: 3, Collation: latin1, CharMin: 1}, stored: texts, others: list(text, "a ", "abcd", "B")},
		{column: disk.Column{Type: disk.TypeVarChar, Length: 3, Collation: latin1, CharMin: 1}, prefix: 1, stored: texts, others: list(text, "aa", "B")},
		{column: disk.Column{Type: disk.TypeDate}, stored: list(date, "2019-12-31", "2020-01-01", "2020-01-02"), others: list(date, "2020-01-01 12:00:00", "2020-01-01 00:00:00")},
	}
)

// valueList is a subquery with fixed rows.
type valueList struct {
	eval.Subquery
	rows []values.Value
	of   values.Type
}

func (l *valueList) Types() []*values.Type { return []*values.Type{&l.of} }

func (l *valueList) Run(_ *eval.Context, each func([]values.Value) bool) {
	for i := 0; i < len(l.rows) && each(l.rows[i:i+1]); i++ {
	}
}

// An index is a random key of three columns.
type index struct {
	random  *rand.Rand
	table   disk.Table
	domains []*domain
	key     Key
}

func newIndex(r *rand.Rand, from []domain) *index {
	x := &index{random: r}
	for range 3 {
		d := &from[r.IntN(len(from))]
		c := d.column
		if r.IntN(2) == 0 {
			c.Flags |= disk.FlagNullable
		}
		x.domains, x.table.Columns = append(x.domains, d), append(x.table.Columns, c)
	}
	form := []disk.Form{disk.FormRow, disk.FormIndex}[r.IntN(2)]
	for i, d := range x.domains {
		x.key.Parts = append(x.key.Parts, NewPart(&x.table, disk.KeyPart{Column: i, Prefix: d.prefix > 0, Length: d.prefix}, form))
	}
	for i := range r.IntN(5) / 3 {
		x.key.Equal = append(x.key.Equal, x.comparison(i, Equal+Op(r.IntN(2))))
	}
	c := x.condition(3)
	x.key.Range = &c
	return x
}

func (x *index) operand(column int) values.Value {
	all := slices.Concat(x.domains[column].stored, x.domains[column].others, []values.Value{{}})
	return all[x.random.IntN(len(all))]
}

func (x *index) comparison(column int, op Op) Condition {
	of := values.TypeOf(&x.table.Columns[column])
	if op == InSubquery {
		return Condition{Op: op, Column: column, Subquery: &valueList{rows: []values.Value{x.operand(column), x.operand(column)}, of: of}}
	}
	return Condition{Op: op, Column: column, Value: eval.NewLiteral(x.operand(column), of)}
}

func (x *index) condition(depth int) Condition {
	if r := x.random; depth == 0 || r.IntN(4) == 0 {
		return x.comparison(r.IntN(r.IntN(3)+1), Equal+Op(r.IntN(int(InSubquery-Equal)+1)))
	}
	c := Condition{Op: Op(x.random.IntN(2))}
	for range 2 + x.random.IntN(2) {
		c.Items = append(c.Items, x.condition(depth-1))
	}
	return c
}

// The function `holds` evaluates a condition for a row. It is the oracle, and knows nothing of intervals.
func holds(c *Condition, row []values.Value) bool {
	v := &row[c.Column]
	switch c.Op {
	case And, Or:
		return slices.ContainsFunc(c.Items, func(item Condition) bool { return holds(&item, row) == (c.Op == Or) }) == (c.Op == Or)
	case NotNull:
		return !v.IsNull()
	case InSubquery:
		return slices.ContainsFunc(c.Subquery.(*valueList).rows, func(w values.Value) bool { return compares(Equal, v, &w) })
	}
	return compares(c.Op, v, &c.Value.(*eval.Literal).Value)
}

func compares(op Op, a, b *values.Value) bool {
	if a.IsNull() || b.IsNull() {
		return op == NullSafeEqual && a.IsNull() == b.IsNull()
	}
	order := values.Compare(a, b, collation.Comparer(latin1))
	return [...]bool{Equal: order == 0, NullSafeEqual: order == 0, NotEqual: order != 0, Less: order < 0, LessOrEqual: order <= 0, Greater: order > 0, GreaterOrEqual: order >= 0}[op]
}

// An entry is a row with its key in the index.
type entry struct {
	row []values.Value
	key [][]byte
}

// entries returns every possible row, in the order of the index.
func (x *index) entries() []entry {
	all := []entry{{}}
	for i, d := range x.domains {
		p, stored := &x.key.Parts[i], d.stored
		if p.Definition.Nullable() {
			stored = append(slices.Clip(stored), values.Value{})
		}
		var longer []entry
		for _, v := range stored {
			var key []byte
			if of := values.TypeOf(p.Definition); !v.IsNull() {
				key, _, _ = values.Store([]byte{}, &v, &of, p.Definition, p.form, values.StoreOptions{})
			}
			if d.prefix > 0 {
				key = key[:min(len(key), d.prefix)]
			}
			for _, e := range all {
				longer = append(longer, entry{append(slices.Clip(e.row), v), append(slices.Clip(e.key), key)})
			}
		}
		all = longer
	}
	slices.SortFunc(all, func(a, b entry) int { return x.compareKeys(a.key, b.key) })
	return all
}

// compareKeys compares a key with a bound, in the parts that the bound has.
func (x *index) compareKeys(key, bound [][]byte) int {
	for i := range bound {
		if order := x.key.Parts[i].compareCuts(&cut{value: key[i]}, &cut{value: bound[i]}); order != 0 {
			return order
		}
	}
	return 0
}

func (x *index) contains(r *Range, key [][]byte) bool {
	low, high := x.compareKeys(key, r.Low), x.compareKeys(key, r.High)
	return (low > 0 || low == 0 && !r.LowOpen) && (high < 0 || high == 0 && !r.HighOpen)
}

func describe(c *Condition) (s string) {
	c.Walk(func(c *Condition) {
		s += fmt.Sprintf(" column %d, operator %d, %v%v;", c.Column, c.Op, c.Value, c.Subquery)
	})
	return s
}

// check compares the ranges with the result of evaluating the condition on every row. If `exact` is set, the ranges
// must contain only matching rows.
func (x *index) check(t *testing.T, b *Builder, exact bool) {
	ranges, last := b.Build(&eval.Context{Session: &eval.Session{Zone: time.UTC}}, &x.key), 0
	whole := Condition{Op: And, Items: append(slices.Clip(x.key.Equal), *x.key.Range)}
	for _, e := range x.entries() {
		found := 0
		for i := range ranges {
			if !x.contains(&ranges[i], e.key) {
				continue
			}
			if found++; found > 1 || i < last {
				t.Fatalf("ranges %v overlap or are out of order at %v, for%s", ranges, e.key, describe(&whole))
			}
			last = i
		}
		if matches := holds(&whole, e.row); matches && found == 0 || exact && !matches && found > 0 {
			t.Fatalf("the key %v is in %d of the ranges %v, for%s", e.key, found, ranges, describe(&whole))
		}
	}
	b.Trim()
}

func TestRangesContainEveryMatchingRow(t *testing.T) {
	r := rand.New(rand.NewPCG(testenv.Seed(t), 0))
	var plain Builder
	estimating := Builder{Known: func(eval.Expression) bool { return r.IntN(8) > 0 }}
	for range testenv.Scale(1000, 50000) {
		x := newIndex(r, domains)
		x.check(t, &plain, false)
		x.key.Points = r.IntN(3)
		x.check(t, &estimating, false)
	}
}

// TestRangesOfTheFirstPartAreExact fails if the analysis widens a range unnecessarily.
func TestRangesOfTheFirstPartAreExact(t *testing.T) {
	r := rand.New(rand.NewPCG(testenv.Seed(t), 0))
	var b Builder
	for range testenv.Scale(500, 10000) {
		x := newIndex(r, domains[:1])
		x.key.Equal = nil
		x.key.Range.Walk(func(c *Condition) { c.Column = 0 })
		if !x.key.Range.Restricts(0) || x.key.Range.Restricts(1) {
			t.Fatalf("Restricts is wrong for%s", describe(x.key.Range))
		}
		x.check(t, &b, true)
	}
}
