package sqlbench

import (
	"fmt"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// ddlSteps are the life of a table in a migration or a test suite. $ is the table's name.
var ddlSteps = []struct{ name, text string }{
	{"CREATE", "CREATE TABLE $ (id INT AUTO_INCREMENT PRIMARY KEY, k INT, name VARCHAR(20), KEY (k))"},
	{"INSERT", "INSERT $ (k, name) VALUES (1, 'one'), (2, 'two'), (3, 'three')"},
	{"ADD COLUMN", "ALTER TABLE $ ADD n INT"},
	{"MODIFY", "ALTER TABLE $ MODIFY n BIGINT"},
	{"ADD KEY", "ALTER TABLE $ ADD KEY (name)"},
	{"TRUNCATE", "TRUNCATE $"},
	{"TRUNCATE again", "TRUNCATE $"},
	{"DROP", "DROP TABLE $"},
}

// TestDDL compares each step on many small tables, and then all steps on one table after the other. No DDL may
// take longer than on the fastest original.
func TestDDL(t *testing.T) {
	testenv.BenchOnly(t)
	const tables = 20
	withAndWithoutLog(t, func(t *testing.T, all contestants) {
		for _, engine := range []string{"InnoDB", "MyISAM"} {
			for _, s := range all {
				s.Must("CREATE DATABASE %s; USE %[1]s; SET default_storage_engine = %[1]s", engine)
			}
			compare := func(name string, statements ...string) standing {
				return all.compare(t, engine+" "+name, *rounds, tables, func(s *mysqld.Server, round int) {
					for i := range tables {
						for _, text := range statements {
							s.Must("%s", strings.ReplaceAll(text, "$", fmt.Sprint("t", round*tables+i)))
						}
					}
				})
			}
			var life []string
			for _, step := range ddlSteps {
				if result := compare(step.name, step.text); step.name != "INSERT" {
					result.wantTime(1)
				}
				life = append(life, step.text)
			}
			compare("all", life...).wantTime(1)
		}
	})
}
