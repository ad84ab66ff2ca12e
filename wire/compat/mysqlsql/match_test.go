package mysqlsql

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

var (
	sought  = strings.Fields("apple Banana cherry żółwie grape the a1b2 apples under_score it's dates with Über")
	columns = "match(c0,c1) against ('%s'%s)"
)

// text returns a text made of the words that the test searches for.
func text(r *rand.Rand, most int) string {
	words := make([]string, r.IntN(most))
	for i := range words {
		words[i] = sought[r.IntN(len(sought))]
	}
	return strings.ReplaceAll(strings.Join(words, []string{" ", ", ", "-", " ("}[r.IntN(4)]), "'", "''")
}

// A placedWord is a word of a boolean search, with its depth. A phrase and the operator - each add a level, as
// parentheses do.
type placedWord struct {
	word  string
	depth int
}

// placedWords are the words of a boolean search so far.
type placedWords map[placedWord]bool

// add records the words of an operand, unless one of them is already at that depth. MySQL orders a search's words by
// their text and depth, and leaves ties to a heap and an unstable sort. That order changes the relevance.
func (p placedWords) add(operand string, depth int) (added bool) {
	words := strings.FieldsFunc(operand, func(c rune) bool { return strings.ContainsRune(" ,-(", c) })
	if slices.ContainsFunc(words, func(word string) bool { return p[placedWord{word, depth}] }) {
		return false
	}
	for _, word := range words {
		p[placedWord{word, depth}] = true
	}
	return true
}

// booleanQuestion returns a boolean-mode search that uses prefix operators, parentheses and phrases.
func booleanQuestion(r *rand.Rand, depth int, placed placedWords) string {
	var b strings.Builder
	for range 1 + r.IntN(4) {
		operator := []string{"", "", "", "+", "+", "-", ">", "<", "~", "+<", "+>>"}[r.IntN(11)]
		operand, wordDepth := "", depth+strings.Count(operator, "-")
		switch n := r.IntN(8); {
		case n == 0 && depth < 3:
			b.WriteString(operator + "(" + booleanQuestion(r, depth+1, placed) + ") ")
			continue
		case n == 1:
			if phrase := text(r, 4); placed.add(phrase, depth+1) {
				b.WriteString(operator + `"` + phrase + `" `)
			}
			continue
		case n == 2:
			operand = []string{"app*", "ban*", "t*", "żół*"}[r.IntN(4)]
		default:
			operand = strings.ReplaceAll(sought[r.IntN(len(sought))], "'", "''")
		}
		if placed.add(operand, wordDepth) {
			b.WriteString(operator + operand + " ")
		}
	}
	return b.String()
}

// repeatedWords are boolean searches that repeat a word. They are short and have a single depth, so MySQL keeps the
// order of their words.
var repeatedWords = []string{"+apple apple", "apple +<apple >cherry", "~grape grape +>>grape", "+app* apple <app* ~apple"}

// TestMatch compares MATCH over random texts.
func TestMatch(t *testing.T) {
	s := mysqld.Start(t, mysqld.NewDir(t))
	s.Must(settings)
	s.Must("create database t character set utf8")
	s.Must("create table t.row (c0 varchar(200), c1 text, fulltext (c0,c1)) engine=myisam")
	r := rand.New(rand.NewPCG(testenv.Seed(t), 0))
	for range 20 {
		s.Must("%s", fmt.Sprintf("insert into t.row values ('%s','%s')", text(r, 5), text(r, 12)))
	}
	s.Must("insert into t.row values (null,'apple apple'),('cherry',null),(null,null)")
	s.Must("flush tables")
	file, err := os.ReadFile(s.Dir + "/t/row.frm")
	if err != nil {
		t.Fatal(err)
	}
	from, local := read(t, file, s.Query("select * from t.row")), session()
	compare := func(question, mode string) {
		expression := fmt.Sprintf(columns, question, mode)
		if want, have := asked(t, s, expression), computed(local, expression, from); differs(want, have) {
			t.Errorf("%s\n\twant %s\n\thave %s", expression, want, have)
		}
	}
	for _, question := range repeatedWords {
		compare(question, " in boolean mode")
	}
	for range 500 {
		compare(booleanQuestion(r, 0, placedWords{}), " in boolean mode")
		compare(text(r, 5), "")
	}
}
