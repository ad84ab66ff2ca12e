package mysql8

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
)

// TestRollup avoids lookups by primary key, after which MySQL treats some keys as constants in summary rows.
func TestRollup(t *testing.T) {
	p := newPair(t)
	for range 15 {
		p.createSample(1 + p.IntN(20))
		for range 40 {
			a, b := p.pickOf("i|n|d|s|day|n + 1|YEAR(day)|i IS NULL"), p.pickOf("n|u|f|l|e|at|ti|LEFT(s, 1)")
			if a == b {
				continue
			}
			computed := p.pick("GROUPING("+a+")", "GROUPING("+b+", "+a+")", "COUNT("+a+")", "COUNT(DISTINCT i)", "AVG(d)", a)
			if !strings.ContainsAny(a, " (") {
				computed = p.pick(computed, a+" IS NULL", "IF(GROUPING("+a+"), 'all', "+a+")", "CONCAT("+a+", COUNT(*))", "COALESCE("+a+", 'none')")
			}
			order := p.pickOf("| ORDER BY a DESC, b, c| ORDER BY c, 2 DESC, 1 LIMIT 4")
			p.query(fmt.Sprintf("SELECT %s %s a, %s b, %s c FROM sample %s GROUP BY %s WITH ROLLUP %s%s", p.pickOf("||DISTINCT"), a, b, computed,
				p.pickOf("||WHERE n = 1|WHERE id < 2|WHERE id < 0"), p.pick(a+", "+b, "a, b", "2, 1"),
				p.pickOf("||HAVING a IS NULL|HAVING b IS NOT NULL|HAVING COUNT(*) > 1"), order), order != "")
		}
	}
}

// TestFunctionalDependence checks that panda accepts every query that MySQL accepts, but for constantInNestedJoin.
// Panda may find more dependences, but then the data must confirm them.
func TestFunctionalDependence(t *testing.T) {
	p := newPair(t)
	p.must(`CREATE TABLE keyed (a INT PRIMARY KEY, b INT, c INT NOT NULL); INSERT INTO keyed VALUES (0, NULL, 1), (1, 1, 1), (2, 1, 0), (3, NULL, 2), (4, 2, 2);
		CREATE TABLE paired (a INT NOT NULL, b INT NOT NULL, c INT UNIQUE, UNIQUE (a, b)); INSERT INTO paired VALUES (1, 1, NULL), (1, 2, NULL), (2, 1, 1), (0, 5, 2);
		CREATE TABLE heap (a INT, b INT, c INT); INSERT INTO heap VALUES (NULL, NULL, 1), (NULL, 1, 2), (1, 1, NULL), (1, 1, 3), (1, 2, 1), (7, 0, 1);
		CREATE VIEW merged AS SELECT a, b + 1 b, IFNULL(b, 1) c FROM keyed;
		CREATE VIEW grouped AS SELECT a, COUNT(*) b, MAX(c) c FROM heap GROUP BY a`)
	const tables = "keyed|keyed|paired|heap|merged|grouped|(SELECT * FROM keyed LIMIT 9)|(SELECT * FROM heap WHERE a = 1)|" +
		"(SELECT a + 1 a, b, SUM(c) c FROM heap GROUP BY a + 1, b)|(SELECT MAX(a) a, 1 b, COUNT(*) c FROM heap)|(SELECT DISTINCT a, a b, 1 c FROM heap)"
	column := func(of string) string { return p.pickOf(of) + p.pickOf(".a|.a|.b|.c") }
	join := func() string { return p.pickOf(" JOIN | LEFT JOIN | LEFT JOIN | RIGHT JOIN ") + p.pickOf(tables) }
	on := func(left, right string) string {
		return " " + right + " ON " + column(left) + " = " + column(right) + p.pick("", "", " AND "+column(left+"|"+right)+p.pickOf(" = 1| > 0"))
	}
	for range 5000 {
		from, names := " FROM "+p.pickOf(tables)+" x"+join()+on("x", "y"), "x|y"
		if p.IntN(2) == 0 {
			from, names = from+join()+on(names, "z"), "x|y|z"
		}
		from += p.pick("", "", " WHERE "+column(names)+p.pick(" = 1", " > 0", " = "+column(names))) + " GROUP BY " + column(names) + p.pick("", ", "+column(names))
		value := column(names)
		query := "SELECT " + value + ", COUNT(*)" + from
		if answer := p.answer(p.panda, query, false); !isError(answer) {
			ambiguous := "SELECT 1" + from + " HAVING COUNT(DISTINCT IFNULL(" + value + ", -1)) > 1"
			if isError(p.answer(p.mysql, query, false)) {
				p.check("accepted although it is ambiguous", query, "", p.answer(p.mysql, ambiguous, false))
				continue
			}
		} else if answer == "error 1055" && constantInNestedJoin.MatchString(query) {
			continue
		}
		p.exec(query)
	}
}

// constantInNestedJoin matches the known case in which panda misses a dependence: a derived table fixes a column, and is
// part of a join on the inner side of an outer join.
var constantInNestedJoin = regexp.MustCompile(`WHERE a = 1\) [xy] .* RIGHT JOIN .* z ON `)
