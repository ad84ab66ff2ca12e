package sqlscript

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

var (
	isQuery = regexp.MustCompile(`(?i)^\(*(SELECT|WITH|VALUES|TABLE)\b`)
	varies  = regexp.MustCompile(`(?i)\b(RAND\w*|UUID\w*|NOW|SYSDATE|CURDATE|CURTIME|SLEEP|ROW_COUNT|FOUND_ROWS|\w+_LOCKS?|ENCRYPT)\(|\b(CURRENT|UTC)_(DATE|TIME)|LOCALTIME|UNIX_TIMESTAMP\(\)`)
)

// differentInViews lists the scripts and parts of statements whose results a view changes.
var differentInViews = map[string]string{
	"volatile.txt":               "its stored functions count their calls",
	"routine-calls.txt":          "its stored functions count their calls",
	"subquery-runs.txt":          "its stored functions count their calls",
	"corrected-empty-escape.txt": "a view of 5.5 ignores NO_BACKSLASH_ESCAPES",
	"(y, 1) IN ((99, 1))":        "as in MySQL, a view stores IN with one row as =, which converts the year",
}

// TestScriptsThroughViews expects a view over a query of the scripts to have the query's rows and column types.
func TestScriptsThroughViews(t *testing.T) {
	testenv.Slow(t)
	if *Rewrite {
		return
	}
	sockets, compared := map[bool]string{false: StartServer(t), true: startServer84(t)}, 0
	for _, owner := range []string{"eval", "functions", "planner", "values", "window"} {
		files, _ := filepath.Glob(filepath.Join(sqlPackage, owner, "testdata/scripts/*.txt"))
		for _, file := range slices.DeleteFunc(files, differsInViews) {
			t.Run(owner+"/"+strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
				runAdapted(t, sockets[isFor84(file)], file, func(c *mysqld.Conn, s *step, answer string) bool {
					if !strings.HasPrefix(answer, "error") && compareWithView(t, c, s) {
						compared++
					}
					return false // CREATE VIEW commits and clears the warnings, which changes later answers
				})
			})
		}
	}
	if compared == 0 {
		t.Error("no query was compared")
	}
}

func differsInViews(text string) bool { return isListed(differentInViews, text) }

// isListed reports whether a text contains a key of the map.
func isListed(parts map[string]string, text string) bool {
	for part := range parts {
		if strings.Contains(text, part) {
			return true
		}
	}
	return false
}

// compareWithView checks a step against a view. It returns false if the statement does not suit a view.
func compareWithView(t *testing.T, c *mysqld.Conn, s *step) bool {
	if !isQuery.MatchString(s.statement) || varies.MatchString(s.statement) || differsInViews(s.statement) ||
		c.Each("CREATE OR REPLACE VIEW test.through AS "+s.statement, nil) != nil {
		return false
	}
	have, want := rowsAndTypes(c.Ask("SELECT * FROM test.through")), rowsAndTypes(c.Ask(s.statement))
	// A temporary table changes some types and values. It does so for a derived table too, which is never converted to text.
	if have != want && have != rowsAndTypes(c.Ask("SELECT * FROM ("+s.statement+"\n) d")) {
		t.Errorf("line %d: %s\nview:\n%s\nquery:\n%s", s.line, s.statement, have, want)
	}
	if err := c.Each("DROP VIEW test.through", nil); err != nil {
		t.Fatal(err)
	}
	return true
}

// rowsAndTypes renders the column types and the sorted rows of an answer.
func rowsAndTypes(answer *mysqld.Answer, err error) string {
	if err != nil {
		return err.Error()
	}
	var types, rows []string
	for _, c := range answer.Columns {
		types = append(types, fmt.Sprint("type ", c.Type))
	}
	for _, row := range answer.Rows {
		var values []string
		for _, value := range row {
			values = append(values, formatValue(value))
		}
		rows = append(rows, strings.Join(values, "|"))
	}
	slices.Sort(rows)
	return strings.Join(types, "|") + "\n" + strings.Join(rows, "\n")
}
