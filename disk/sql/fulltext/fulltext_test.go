package fulltext

import (
	"testing"

	"github.com/pandabeardb/panda/disk/collation"
)

func texts(all ...string) (result [][]byte) {
	for _, text := range all {
		result = append(result, []byte(text))
	}
	return result
}

// TestMatch in wire/compat/mysqlsql compares many more searches with a real server.
func TestBoolean(t *testing.T) {
	s := NewTokenizer(collation.DefaultOf("utf8"), nil)
	for _, test := range []struct {
		question string
		want     float32
	}{
		{"apple", 1}, {"+apple +cherry", 1}, {"+apple cherry", 1.3333334}, {"apple -cherry", 0}, {"+grape apple", 0}, {"app*", 1},
		{"the", 0}, {">apple", 1.5}, {"~apple", 0}, {`"apple pie"`, 1}, {`"pie apple"`, 0}, {"ÄPPLE", 1}, {"", 0},
	} {
		q := ParseBooleanQuery(s, []byte(test.question), DefaultBooleanSyntax)
		for range 2 {
			if have := q.Relevance(texts("the cherry", "Apple-pie")); have != test.want {
				t.Errorf("%s: %v, not %v", test.question, have, test.want)
			}
		}
	}
}

func TestNatural(t *testing.T) {
	q := NewNaturalQuery(NewTokenizer(collation.DefaultOf("utf8"), nil), []byte("apple, the cherry"))
	rows := [][][]byte{texts("apple"), texts("cherry cherry"), texts("grape"), texts("cherry"), texts("")}
	for _, row := range rows {
		q.CountRow(row)
	}
	if common, rare := q.Relevance(rows[3]), q.Relevance(rows[0]); common <= 0 || rare <= common || q.Relevance(rows[2]) != 0 {
		t.Errorf("a common word scores %v, and a rare one %v", common, rare)
	}
}
