package sql_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/sql/sqltest"
)

// TestOrderByIndex checks that reading in index order gives the same rows, in the same order, as sorting, even with
// uncommitted changes.
func TestOrderByIndex(t *testing.T) {
	h := newHouse(t)
	a, b := h.guest("test"), h.guest("test")
	random := rand.New(rand.NewPCG(1, 2))
	a.run("CREATE TABLE t (id INT PRIMARY KEY, k INT, s VARCHAR(90), u INT, KEY (k), KEY (s, k), KEY (s(2), u)) ENGINE=InnoDB", "")
	row := func(id int) string {
		k := fmt.Sprint(random.IntN(40))
		if k == "0" {
			k = "NULL"
		}
		return fmt.Sprintf("(%d, %s, '%s', %d)", id, k, strings.Repeat(string(rune('a'+random.IntN(4))), 1+random.IntN(90)), random.IntN(1000))
	}
	for first := 0; first < 4000; first += 1000 {
		var rows []string
		for i := range 1000 {
			rows = append(rows, row(7*(first+i)))
		}
		a.run("INSERT INTO t VALUES "+strings.Join(rows, ","), "")
	}
	a.run("DELETE FROM t WHERE id BETWEEN 9000 AND 12000", "")
	b.run("BEGIN", "")
	for range 200 { // visible only to session b
		b.run("REPLACE INTO t VALUES "+row(random.IntN(30000)), "")
	}
	b.run("DELETE FROM t WHERE id > 27500 OR id < 90", "")
	for range 50 {
		id, k := "id", "k"
		where := []string{"1", "k = 5", "k > 30", "k < 3", "id BETWEEN 5000 AND 13000", "s = 'aa'", "u < 50", "k = 5 AND id < 9000", "id > 26000", "k IS NULL"}[random.IntN(10)]
		orders := [][]string{{id}, {k, id}, {"s", k, id}}[random.IntN(3)]
		direction := []string{"", " DESC"}[random.IntN(2)]
		limit := fmt.Sprintf(" LIMIT %d, %d", random.IntN(3)*random.IntN(300), 1+random.IntN(50))
		by, sorted := "", ""
		for i, c := range orders {
			by, sorted = by+","[:min(i, 1)]+c+direction, sorted+","[:min(i, 1)]+"IFNULL("+c+", NULL)"+direction
		}
		for _, g := range []*guest{a, b} {
			query := "SELECT id, k, u FROM t WHERE " + where + " ORDER BY "
			have, want := sqltest.Run(g.Session, query+by+limit), sqltest.Run(g.Session, query+sorted+limit)
			if have != want {
				t.Fatalf("%s%s%s:\n%s\nwant\n%s", query, by, limit, have, want)
			}
			for _, f := range []string{"MIN", "MAX"} {
				query := "SELECT " + f + "(%s) x FROM t WHERE " + where
				have, want = sqltest.Run(g.Session, fmt.Sprintf(query, orders[0])), sqltest.Run(g.Session, fmt.Sprintf(query, "IFNULL("+orders[0]+", NULL)"))
				if have != want {
					t.Fatalf(query+": %s, want %s", orders[0], have, want)
				}
			}
		}
	}
}

// TestGroupByIndex checks that streaming aggregation gives the same groups as hash aggregation.
func TestGroupByIndex(t *testing.T) {
	h := newHouse(t)
	g := h.guest("test")
	g.run("CREATE TABLE t (id INT PRIMARY KEY, k INT, s VARCHAR(20), KEY (k, s)) ENGINE=InnoDB", "")
	var rows []string
	for id := range 3000 {
		rows = append(rows, fmt.Sprintf("(%d, NULLIF(%d, 3), '%c')", id, id*31%200, 'a'+id%3))
	}
	g.run("INSERT INTO t VALUES "+strings.Join(rows, ","), "")
	for _, query := range []string{
		"SELECT %s g, COUNT(*), MAX(s), SUM(id) FROM t GROUP BY g",
		"SELECT %s g, COUNT(*) c FROM t GROUP BY g HAVING c > 14 LIMIT 3, 9",
		"SELECT %s g, MIN(id) m FROM t GROUP BY g ORDER BY m DESC LIMIT 9",
		"SELECT %s g, COUNT(*) FROM t GROUP BY g ORDER BY g LIMIT 5",
		"SELECT %s g, (SELECT COUNT(*) FROM t u WHERE u.id < t.id AND u.id < 9) n FROM t GROUP BY g LIMIT 20",
		"SELECT id, (SELECT CONCAT(MIN(u.s), 'y') FROM t u WHERE u.id >= t.id GROUP BY %s LIMIT 1) x, CONCAT(s, 'abcdef') FROM t WHERE id < 9",
		"SELECT COUNT(*), SUM(c) FROM (SELECT %s g, COUNT(*) c FROM t GROUP BY g) d",
	} {
		for _, column := range []string{"id", "k"} {
			have, want := sqltest.Run(g.Session, fmt.Sprintf(query, column)), sqltest.Run(g.Session, fmt.Sprintf(query, "IFNULL("+column+", NULL)"))
			if have != want || strings.Contains(want, "ERROR") {
				t.Fatalf(query+":\n%s\nwant\n%s", column, have, want)
			}
		}
	}
}
