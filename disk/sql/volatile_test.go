package sql_test

import (
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/sqltest"
)

func connectWithDigits(t *testing.T) *sql.Session {
	s, err := sqltest.Connect()
	if err != nil {
		t.Fatal(err)
	}
	sqltest.Run(s, "CREATE TABLE d (i INT PRIMARY KEY) ENGINE=InnoDB; INSERT INTO d VALUES (0),(1),(2),(3),(4),(5),(6),(7),(8),(9)")
	return s
}

// TestVolatileOncePerRow covers the cases that cannot be recorded from MySQL 5.5.9, because MySQL evaluates the
// expression twice for a row, or not at all. Each case runs often enough to use a cached plan.
func TestVolatileOncePerRow(t *testing.T) {
	s := connectWithDigits(t)
	for statement, want := range map[string]string{
		"SELECT COUNT(*) c FROM d a, d b WHERE (@n := @n + 1) % 2 = 0":                                         "c 50",
		"SELECT COUNT(b.i) c FROM d a LEFT JOIN d b ON b.i = a.i AND (@n := @n + 1) <= 3":                      "c 3",
		"SELECT i FROM d WHERE i = 3 AND (@n := @n + 1) = 1":                                                   "i 3",
		"SELECT @n := @n + 1 AS n FROM d HAVING n <= 3":                                                        "n 1 2 3",
		"SELECT @n := @n + 1 AS n, (SELECT n) AS m FROM d LIMIT 2":                                             "n|m 1|1 2|2",
		"SELECT COUNT(DISTINCT UUID()) c FROM d":                                                               "c 10",
		"SELECT (@n := @n + 1) > ALL (SELECT 0 UNION SELECT 1) AS b FROM d LIMIT 2":                            "b 0 1",
		"SELECT SUM(k), SUM(c) FROM (SELECT (@n := @n + 1) % 2 k, COUNT(*) c FROM d GROUP BY k WITH ROLLUP) x": "SUM(k)|SUM(c) 1|20",
	} {
		for range 4 {
			sqltest.Run(s, "SET @n = 0")
			if have := strings.Join(strings.Fields(sqltest.Run(s, statement)), " "); have != want {
				t.Errorf("%s gives %q, want %q", statement, have, want)
				break
			}
		}
	}
}

func TestConnectionsDrawDifferentNumbers(t *testing.T) {
	const draw = "SELECT RAND(), RAND(), RAND()"
	if first := sqltest.Run(connectWithDigits(t), draw); first == sqltest.Run(connectWithDigits(t), draw) {
		t.Errorf("two connections got the same first value %s", first)
	}
}

// TestStableValuesAreIndexKeys checks that values which cannot change during a query do not cause a scan.
func TestStableValuesAreIndexKeys(t *testing.T) {
	s := connectWithDigits(t)
	sqltest.Run(s, "SET @n = 3; CREATE PROCEDURE p(v INT) SELECT i FROM d WHERE i = v")
	lookups := func() string { return sqltest.Run(s, "SHOW SESSION STATUS LIKE 'Handler_read_key'") }
	for statement, scans := range map[string]bool{
		"SELECT i FROM d WHERE i = @n":               false,
		"CALL p(3)":                                  false,
		"SELECT i FROM d WHERE i = LAST_INSERT_ID()": false,
		"SELECT @n := i FROM d WHERE i = @n":         true,
	} {
		before := lookups()
		sqltest.Run(s, statement)
		if have := lookups() == before; have != scans {
			t.Errorf("%s: scans the table: %v, want %v", statement, have, scans)
		}
	}
}
