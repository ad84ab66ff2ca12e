package mysqlsql

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

var (
	digit = regexp.MustCompile(`'\d'|\b\d\b`)
	// The pattern `conditional` matches a query that has a digit in its condition.
	conditional = regexp.MustCompile(`^(select .* where [^<>=]*[<>=])(\d)(\).*)$`)
	// The pattern `unrepeatable` matches the calls that give different results, or that wait, once their digits are
	// replaced.
	unrepeatable = regexp.MustCompile(`sleep\(|rand\(|uuid`)
	joins        = regexp.MustCompile(`join `)
	literal      = strings.NewReplacer("'", "''", `\`, `\\`)
)

// TestPlanReuse checks that a cached or prepared plan, reused with other literals, gives the same answer as a
// new plan. A statement that begins with a comment bypasses the plan cache.
func TestPlanReuse(t *testing.T) {
	count, seed := testenv.Scale(150, 5000), testenv.Seed(t)
	ours := &side{seed: seed, isPanda: true, start: func() *mysqld.Server {
		return mysqld.StartPanda(t, t.TempDir(), "--innodb-flush-log-at-trx-commit=0", "--character-set-server=utf8")
	}}
	ours.begin(t)
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 5))}
	wrong := 0
	var earlier []string // the generated statement, with the literals that it has had so far
	hasOtherPlan := func(text string) bool {
		explain := func(text string) []string { return ours.ask(t, "explain "+text, "").rows }
		return slices.ContainsFunc(earlier, func(other string) bool { return !slices.Equal(explain(other), explain(text)) })
	}
	same := func(text, again string) bool {
		defer func() { earlier = append(earlier, text) }()
		a, b := ours.ask(t, "/**/"+text, ""), ours.ask(t, again, "")
		a.warnings, b.warnings = sorted(a.warnings), sorted(b.warnings) // other values may make the planner choose another index
		kind, want, have := a.apart(&b, strings.Contains(text, " order by 1"))
		if kind == "" || kind == "order" { // without ORDER BY, another index may return the rows in another order
			return true
		}
		if kind == "origins" && slices.EqualFunc(a.origins, b.origins, equalExceptGroupFlag) {
			return true
		}
		// Another join order evaluates the conditions for other rows, and so warns about other values.
		if (kind == "warnings" || kind == "repeats") && joins.MatchString(text) && hasOtherPlan(text) {
			return true
		}
		t.Errorf("%s of %s\n\twant %s\n\thave %s", kind, text, want, have)
		if wrong++; wrong > 20 {
			t.FailNow()
		}
		return false
	}
	for _, column := range []string{"id", "n1", "n2", "n3", "n4", "n5", "n6", "n7", "n8", "s1", "s2", "s3", "d1", "d2", "d3"} {
		for _, condition := range []string{"=%s", "<%s", ">=%s", "<>%s", " in (%s,%[1]s)", " between 1 and %s"} {
			for _, value := range []string{"3", "'3'", "4", "'4'", "'5'", "'007'", "'300'", "300", "'5x'", "''", "'2010-11-12'", "'abc'", "'7'"} {
				text := fmt.Sprintf("select id, "+column+" from t1 where "+column+condition, value)
				same(text, text)
			}
		}
	}
	for range count {
		s := g.statement()
		if s.changes != "" || s.assigns || unrepeatable.MatchString(s.String()) {
			continue
		}
		text := s.String()
		earlier = nil
		if _, err := ours.Ask("prepare again from '" + literal.Replace(text) + "'"); err == nil {
			for again := 0; again < 3 && same(text, "execute again"); again++ {
			}
		}
		if m := conditional.FindStringSubmatch(text); m != nil && strings.Count(text, "select") == 1 {
			_, err := ours.Ask("prepare again from '" + literal.Replace(m[1]+"?"+m[3]) + "'")
			for range 3 {
				if err != nil {
					break
				}
				value := string(rune('0' + g.IntN(10)))
				ours.Must("set @value=%s", value)
				if !same(m[1]+value+m[3], "execute again using @value") {
					break
				}
			}
		}
		for range 4 {
			if !same(text, text) {
				break
			}
			if at := strings.Index(text, " where "); at >= 0 {
				quote := []string{"", "'"}[g.IntN(2)] // many programs quote their numbers
				text = text[:at] + digit.ReplaceAllStringFunc(text[at:], func(string) string {
					return quote + string(rune('0'+g.IntN(10))) + quote
				})
			}
		}
	}
}

// equalExceptGroupFlag compares the origins of two result columns. As in MySQL, GROUP_FLAG is set only if the plan groups in
// a temporary table.
func equalExceptGroupFlag(a, b string) bool {
	const groupFlag = 1 << 15
	split := func(origin string) (string, int) {
		name, text, _ := strings.Cut(origin, " flags ")
		flags, _ := strconv.Atoi(text)
		return name, flags &^ groupFlag
	}
	nameA, flagsA := split(a)
	nameB, flagsB := split(b)
	return nameA == nameB && flagsA == flagsB
}
