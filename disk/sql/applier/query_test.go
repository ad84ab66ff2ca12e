package applier

import (
	"testing"

	"github.com/pandabeardb/panda/disk/sql/parser"
)

func TestDependsOnRowOrder(t *testing.T) {
	for _, test := range []struct {
		text            string
		generates, want bool
	}{
		{"DELETE FROM t LIMIT 5", false, true},
		{"UPDATE t SET a = 1 ORDER BY id LIMIT 5", false, false},
		{"INSERT INTO t SELECT a FROM u", true, true},
		{"INSERT INTO t SELECT a FROM u", false, false},
		{"INSERT INTO t SELECT a FROM u LIMIT 1", false, true},
		{"INSERT INTO t SELECT a FROM u ORDER BY a", true, false},
		{"INSERT INTO t SELECT 1", true, false},
		{"INSERT INTO t VALUES (1), (2)", true, false},
	} {
		statement, _, err := parser.Parse([]byte(test.text), &parser.Options{})
		if err != nil || dependsOnRowOrder(statement, test.generates) != test.want {
			t.Errorf("%+v: %v", test, err)
		}
	}
}
