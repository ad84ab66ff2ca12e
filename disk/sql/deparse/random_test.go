package deparse

import (
	"fmt"
	"math/rand"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// A generator writes random expressions with only occasional parentheses, so that the test compares operator
// precedence.
type generator struct{ *rand.Rand }

var operands = []string{"t.a", "t.d", "1", "'x'", "2.5", "NULL", "t.b", "TRUE", "@@version"}

var infixes = []string{
	"OR", "||", "XOR", "AND", "&&", "=", "<=>", "<>", "<", "<=", ">", ">=", "LIKE", "REGEXP", "NOT LIKE", "NOT REGEXP",
	"|", "&", "<<", ">>", "+", "-", "*", "/", "DIV", "%", "MOD", "^",
}

var prefixes = []string{"NOT ", "! ", "-", "~", "BINARY ", "+", "NOT NOT ", "INTERVAL 1 DAY + "}

func (g *generator) pick(list []string) string { return list[g.Intn(len(list))] }

func (g *generator) expr(depth int) string {
	if depth == 0 {
		return g.pick(operands[:len(operands)-1])
	}
	x, y := g.expr(g.Intn(depth)), g.expr(g.Intn(depth))
	switch g.Intn(16) {
	case 0:
		return "(" + x + ")"
	case 1:
		return g.pick(prefixes) + x
	case 2:
		return x + g.pick([]string{" IS NULL", " IS NOT NULL", " IS TRUE", " IS NOT FALSE"})
	case 3:
		return x + g.pick([]string{" BETWEEN ", " NOT BETWEEN "}) + y + " AND " + g.expr(0)
	case 4:
		return x + g.pick([]string{" IN (", " NOT IN ("}) + y + ", 3)"
	case 5:
		return "CASE " + x + " WHEN " + y + " THEN 1 END"
	case 6:
		return x + g.pick([]string{" + ", " - "}) + "INTERVAL " + y + " DAY"
	}
	return x + " " + g.pick(infixes) + " " + y
}

// TestRandom compares the parsing and deparsing of random expressions with a real server.
func TestRandom(t *testing.T) {
	s := mysqld.Start(t, mysqld.NewDir(t))
	s.Must(tables)
	seed, count := testenv.Seed(t), testenv.Scale(500, 20_000)
	g := &generator{rand.New(rand.NewSource(int64(seed)))}
	compared := 0
	for range count {
		query := fmt.Sprintf("SELECT %s AS x FROM t WHERE %s", g.expr(4), g.expr(3))
		want, err := ask(s, query)
		if err != nil {
			continue // rejected statements are covered by the parser's tests
		}
		compared++
		if got := write(t, query); got != want {
			t.Errorf("%s\n got %s\nwant %s", query, got, want)
		}
	}
	if compared < count/3 {
		t.Errorf("only %d of %d expressions were compared", compared, count)
	}
}
