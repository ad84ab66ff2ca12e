package sql_test

import (
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/sql/sqltest"
)

// TestExplain compares the output of EXPLAIN with that of MySQL 5.5.9.
func TestExplain(t *testing.T) {
	s, err := sqltest.Connect()
	if err != nil {
		t.Fatal(err)
	}
	sqltest.Run(s, "CREATE TABLE a (id INT PRIMARY KEY, n INT, KEY n (n))")
	sqltest.Run(s, "CREATE TABLE b (id INT PRIMARY KEY, a INT)")
	sqltest.Run(s, "INSERT INTO a VALUES (1, 1), (2, 2)")
	sqltest.Run(s, "INSERT INTO b VALUES (1, 1), (2, 2)")
	for query, want := range map[string]string{
		"SELECT * FROM a WHERE id = 1":          "1|SIMPLE|a|const|PRIMARY|PRIMARY|4|const|1|100.00|",
		"SELECT * FROM a WHERE id = 9":          "1|SIMPLE|NULL|NULL|NULL|NULL|NULL|NULL|NULL|NULL|Impossible WHERE noticed after reading const tables",
		"SELECT * FROM a WHERE id IS NULL":      "1|SIMPLE|NULL|NULL|NULL|NULL|NULL|NULL|NULL|NULL|Impossible WHERE",
		"SELECT * FROM a WHERE id = 1 OR 1 = 0": "1|SIMPLE|a|const|PRIMARY|PRIMARY|4|const|1|100.00|",
		"SELECT n FROM a WHERE n = 1":           "1|SIMPLE|a|ref|n|n|5|const|1|100.00|Using where; Using index",
		"SELECT 1 UNION SELECT id FROM a": `1|PRIMARY|NULL|NULL|NULL|NULL|NULL|NULL|NULL|NULL|No tables used
2|UNION|a|index|NULL|n|5|NULL|2|100.00|Using index
NULL|UNION RESULT|<union1,2>|ALL|NULL|NULL|NULL|NULL|NULL|NULL|`,
		"SELECT (SELECT n FROM a WHERE a.id = b.a) FROM b": `1|PRIMARY|b|ALL|NULL|NULL|NULL|NULL|2|100.00|
2|DEPENDENT SUBQUERY|a|eq_ref|PRIMARY|PRIMARY|4|test.b.a|1|100.00|`,
	} {
		_, have, _ := strings.Cut(strings.TrimRight(sqltest.Run(s, "EXPLAIN EXTENDED "+query), "\n"), "\n")
		if have != want {
			t.Errorf("%s\nhave\n%s\nwanted\n%s", query, have, want)
		}
	}
}
