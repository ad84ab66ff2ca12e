package mysqlsql

import (
	"fmt"
	"math/rand/v2"
	"os"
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

// booleanQuestion returns a boolean-mode search that uses prefix operators, parentheses and phrases.
func booleanQuestion(r *rand.Rand, depth int) string {
	var b strings.Builder
	for range 1 + r.IntN(4) {
		b.WriteString([]string{"", "", "", "+", "+", "-", ">", "<", "~", "+<", "+>>"}[r.IntN(11)])
		switch n := r.IntN(8); {
		case n == 0 && depth < 3:
			b.WriteString("(" + booleanQuestion(r, depth+1) + ")")
		case n == 1:
			b.WriteString(`"` + text(r, 4) + `"`)
		case n == 2:
			b.WriteString([]string{"app*", "ban*", "t*", "żół*"}[r.IntN(4)])
		default:
			b.WriteString(strings.ReplaceAll(sought[r.IntN(len(sought))], "'", "''"))
		}
		b.WriteByte(' ')
	}
	return b.String()
}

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
	for i := range 1000 {
		expression := fmt.Sprintf(columns, text(r, 5), "")
		if i%2 == 0 {
			expression = fmt.Sprintf(columns, booleanQuestion(r, 0), " in boolean mode")
		}
		if want, have := asked(t, s, expression), computed(local, expression, from); differs(want, have) {
			t.Errorf("%s\n\twant %s\n\thave %s", expression, want, have)
		}
	}
}
