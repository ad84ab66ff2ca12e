package parser

import (
	"testing"

	"github.com/pandabeardb/panda/disk/sql/ast"
)

// TestGrammarChoice checks that the 5.5 personality uses the standard grammar only for statements that need it.
func TestGrammarChoice(t *testing.T) {
	for text, standard := range map[string]bool{
		"SELECT 1 intersect, 2 except FROM lateral, json_table recursive": false,
		"(SELECT a FROM t LIMIT 1) LIMIT 2":                               false,
		"SELECT 1 IN ((SELECT a FROM t))":                                 false,
		"SELECT 1 intersect INTERSECT SELECT 1":                           true,
		"WITH recursive AS (SELECT 1) TABLE recursive":                    true,
		"SELECT ((SELECT 1) UNION (SELECT 2))":                            true,
		"SELECT 1 WHERE 1":                                                true,
		"DELETE FROM t AS x WHERE (SELECT 1)":                             true,
		"CREATE VIEW v AS SELECT * FROM (SELECT 1) x":                     true,
	} {
		s, _, err := Parse([]byte(text), &Options{})
		if got := ast.Find(s, func(q *ast.Query) bool { return q.Standard }); err != nil || got != standard {
			t.Errorf("%s: standard grammar %v, error %v", text, got, err)
		}
	}
}
