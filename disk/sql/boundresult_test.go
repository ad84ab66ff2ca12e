package sql_test

import (
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/sql/values"
)

// In MySQL, what becomes of 'none' depends on the other parameters, so no script can record this. Each statement runs
// repeatedly, so that a plan that was cached for another string would show.
func TestBoundResultKeepsItsText(t *testing.T) {
	g := newHouse84(t).guest("test")
	check := func(statement, want string, texts ...string) {
		t.Helper()
		p, err := g.Prepare([]byte(statement))
		var have []string
		for i := 0; i < len(texts) && err == nil; i++ {
			out := &answer{}
			err = p.Execute([]values.Value{values.OfString([]byte(texts[i]))}, out)
			have = append(have, out.rows...)
		}
		if err != nil || strings.Join(have, " ") != want {
			t.Errorf("%s: have %q, %v; want %s", statement, have, err, want)
		}
	}
	check("CREATE TABLE t (n INT, d DATE, s TEXT) SELECT ? s", "", "")
	check("SELECT COALESCE(n, ?) FROM t", "7 none 8 12abc 9", "7", "none", "08", "12abc", "9")
	check("SELECT IFNULL(d, ?) FROM t", "2024-03-01 open 2024-03-02", "2024-3-1", "open", "2024-3-2")
	check("SELECT GREATEST(10, ?)", "10 none 10", "9", "none", "9")
	check("UPDATE t SET s = IFNULL(n, ?)", "", "7", "none")
	check("INSERT INTO t SELECT 1, NULL, IFNULL(d, ?) FROM t", "", "open")
	check("SELECT s FROM t WHERE s <> ? ORDER BY n", "none open", "")
}
