package sql_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk/sql/sqltest"
	"github.com/pandabeardb/panda/internal/testenv"
)

// newJobs returns a session with 2,048 rows in an InnoDB table t and in a MyISAM table m.
func newJobs(t *testing.T) (*house, *guest) {
	h := newHouse(t)
	g := h.guest("test")
	g.run("CREATE TABLE t (id INT PRIMARY KEY, state INT, at INT, n INT, name VARCHAR(20), KEY (state, at), KEY (name)) ENGINE=InnoDB", "")
	g.run("CREATE TABLE m (id INT PRIMARY KEY, state INT, at INT, n INT, name VARCHAR(20), KEY (state, at), FULLTEXT (name)) ENGINE=MyISAM", "")
	var rows []string
	for id := 1; id <= 2048; id++ {
		rows = append(rows, fmt.Sprintf("(%d, %d, %d, %d, 'row%d')", id, id%4, 10*id, id, id))
	}
	g.run("INSERT INTO t VALUES "+strings.Join(rows, ","), "")
	g.run("INSERT INTO m SELECT * FROM t", "")
	return h, g
}

// rowsOf runs a statement and returns its rows on one line.
func rowsOf(g *guest, statement string) string {
	_, rows, _ := strings.Cut(sqltest.Run(g.Session, statement), "\n")
	return strings.Join(strings.Fields(rows), " ")
}

// TestRowsRead checks that each optimization returns the right rows and reads few others.
func TestRowsRead(t *testing.T) {
	_, g := newJobs(t)
	for _, c := range []struct {
		statement, want string
		most            uint32
	}{
		{"SELECT id FROM t WHERE state = 1 ORDER BY at DESC LIMIT 3", "2045 2041 2037", 3},
		{"SELECT id FROM m WHERE state IN (1, 2) ORDER BY state DESC, at DESC LIMIT 2", "2046 2042", 2},
		{"SELECT id FROM t WHERE state > 2 OR state = 2 AND at > 20440 ORDER BY state, at LIMIT 2", "2046 3", 4},
		{"SELECT id FROM t WHERE (state, at) > (2, 20440) ORDER BY state, at LIMIT 2", "2046 3", 4},
		{"SELECT SUM(n) FROM t WHERE state IN (1, 2) AND at BETWEEN 10 AND 60", "14", 6},
		{"SELECT COUNT(n) FROM t WHERE id NOT BETWEEN 3 AND 2046", "4", 6},
		{"SELECT id FROM t WHERE (state, at) IN ((1, 50), (2, 60), (2, 70))", "5 6", 5},
		{"SELECT id FROM t WHERE name = BINARY 'row77' OR id = 5", "5 77", 4},
		{"SELECT SUM(n) FROM t WHERE name LIKE CONCAT('row', 204, '%')", "18600", 11},
		{"SELECT SUM(n) FROM t WHERE name LIKE 'r|ow204_' ESCAPE '|'", "18396", 11},
		{"SELECT c, COUNT(*) FROM (SELECT 5 c, id FROM t) d WHERE id = 0", "NULL|0", 2 * 2049},
		{"SELECT state, MIN(at), MAX(at) FROM t GROUP BY state", "0|40|20480 1|10|20450 2|20|20460 3|30|20470", 9},
		{"SELECT DISTINCT state FROM m", "0 1 2 3", 5},
		{"SELECT MAX(at), MIN(at) FROM t WHERE state = 2", "20460|20", 2},
		{"SELECT COUNT(*) FROM m", "2048", 0},
		{"SELECT COUNT(i.n) FROM t o JOIN t i ON i.id BETWEEN o.n AND o.n + 1 WHERE o.id < 4", "6", 13},
		{"SELECT a.id FROM t a JOIN t b ON b.id = a.n WHERE a.id = 3 AND b.state = 3 OR a.id = 4 AND b.state = 1", "3", 6},
		{"SELECT COUNT(*) FROM t a JOIN m b ON b.n = a.n", "2048", 2 * 2049},
		{"SELECT COUNT(*) FROM t a WHERE EXISTS (SELECT * FROM m b WHERE b.n = a.n + 2000)", "48", 4 * 2049},
		{"SELECT COUNT(*) FROM t WHERE n NOT IN (SELECT n + 8 FROM m)", "8", 2 * 2049},
		{"SELECT id FROM t WHERE id < 3 AND n IN (SELECT id FROM m)", "1 2", 5},
		{"SELECT n FROM t WHERE id IN (SELECT n FROM m WHERE state = 1 AND at < 60)", "1 5", 7},
		{"SELECT n FROM t WHERE EXISTS (SELECT * FROM m WHERE m.id = t.id AND state = 1 AND at < 60)", "1 5", 10},
		{"SELECT half FROM (SELECT id, n / 2 half FROM t) d WHERE id = 7", "3.5000", 1},
		{"SELECT id FROM m WHERE MATCH (name) AGAINST ('row77')", "77", 2},
		{"SELECT id FROM m WHERE MATCH (name) AGAINST ('+row204* -row2041' IN BOOLEAN MODE) AND id < 2043", "204 2040 2042", 11},
		{"UPDATE t SET n = 0 WHERE state = 1 ORDER BY at LIMIT 1", "", 1},
		{"DELETE FROM t WHERE name > 'row5' ORDER BY name DESC LIMIT 2", "", 2},
	} {
		have := rowsOf(g, c.statement)
		g.run("DO 0", "")
		if _, read := g.Session.LastStatement(); have != c.want || read > c.most {
			t.Errorf("%s: %q from %d rows, want %q from at most %d", c.statement, have, read, c.want, c.most)
		}
	}
}

// TestOptionalFilters checks that a condition uses its index even if the condition is selective only for certain
// parameter values, and that no execution reuses the ranges of an earlier one.
func TestOptionalFilters(t *testing.T) {
	_, g := newJobs(t)
	g.run("PREPARE optional FROM 'SELECT SUM(n) FROM t WHERE ? IS NULL OR id = ?'", "")
	g.run("PREPARE prefix FROM 'SELECT SUM(n) FROM t WHERE name LIKE CONCAT(?, ?)'", "")
	g.run("CREATE PROCEDURE find(i INT, s CHAR(9)) SELECT SUM(n) FROM t WHERE (i IS NULL OR id = i) AND (s IS NULL OR name LIKE CONCAT(s, '%'))", "")
	const all = "2098176"
	for _, c := range []struct {
		set, statement, want string
		most                 uint32
	}{
		{"@a = 1, @b = 7", "EXECUTE optional USING @a, @b", "7", 2},
		{"@a = 1, @b = 8", "EXECUTE optional USING @a, @b", "8", 2},
		{"@a = NULL", "EXECUTE optional USING @a, @b", all, 2049},
		{"@a = 'row204', @b = '%'", "EXECUTE prefix USING @a, @b", "18600", 11},
		{"@a = '%'", "EXECUTE prefix USING @a, @b", all, 2049},
		{"@a = 7, @b = NULL", "CALL find(@a, @b)", "7", 2},
		{"@a = NULL, @b = 'row204'", "CALL find(@a, @b)", "18600", 11},
		{"@b = 'row2048'", "CALL find(@a, @b)", "2048", 2},
		{"@b = NULL", "CALL find(@a, @b)", all, 2049},
	} {
		g.run("SET "+c.set, "")
		have, _, _ := strings.Cut(rowsOf(g, c.statement), " ")
		g.run("DO 0", "")
		if _, read := g.Session.LastStatement(); have != c.want || read > c.most {
			t.Errorf("%s with %s: %q from %d rows, want %q from at most %d", c.statement, c.set, have, read, c.want, c.most)
		}
	}
}

// TestLimitStopsLocking checks that taking a job from either end of a queue table locks only that job.
func TestLimitStopsLocking(t *testing.T) {
	h, worker := newJobs(t)
	other := h.guest("test")
	other.run("SET innodb_lock_wait_timeout = 1", "")
	for _, c := range []struct{ take, free string }{
		{"SELECT id FROM t WHERE state = 1 ORDER BY at LIMIT 1 FOR UPDATE", "INSERT INTO t VALUES (5000, 1, 15, 0, 'new')"},
		{"SELECT id FROM t WHERE state = 1 ORDER BY at DESC LIMIT 1 FOR UPDATE", "UPDATE t SET n = 0 WHERE id IN (2, 2041)"},
		{"DELETE FROM t WHERE state = 2 ORDER BY at DESC LIMIT 2", "UPDATE t SET n = 0 WHERE id IN (3, 2038)"},
		{"UPDATE t SET n = 1 WHERE state IN (1, 2) AND at = 50", "UPDATE t SET n = 0 WHERE id IN (1, 6, 9)"},
	} {
		worker.run("BEGIN", "")
		worker.run(c.take, "")
		other.run(c.free, "")
		worker.run("ROLLBACK", "")
	}
}

// TestWordIndexFollowsChanges checks that a FULLTEXT search finds the same rows as a scan after rows have been changed,
// moved and deleted.
func TestWordIndexFollowsChanges(t *testing.T) {
	_, g := newJobs(t)
	const search = "SELECT id, MATCH (name) AGAINST ('row5 row6 panda') FROM m WHERE MATCH (name) AGAINST ('row5 row6 panda') ORDER BY id"
	for _, change := range []string{
		"DO 0", "UPDATE m SET name = 'a longer PANDA panda' WHERE id IN (5, 900)", "DELETE FROM m WHERE id = 6",
		"INSERT INTO m VALUES (3000, 0, 0, 0, 'row6'), (3001, 0, 0, 0, NULL)", "REPLACE INTO m VALUES (900, 0, 0, 0, 'row5')",
		"DELETE FROM m WHERE MATCH (name) AGAINST ('panda' IN BOOLEAN MODE)", "OPTIMIZE TABLE m", "REPAIR TABLE m",
		"TRUNCATE m", "INSERT INTO m SELECT * FROM t", "DELETE FROM m", "INSERT INTO m SELECT * FROM t WHERE id > 5",
	} {
		g.run(change, "")
		have := rowsOf(g, search)
		g.run("SET panda_optimizer = OFF", "")
		if want := rowsOf(g, search); have != want {
			t.Errorf("after %s: %s, want %s", change, have, want)
		}
		g.run("SET panda_optimizer = ON", "")
	}
}

func TestExplainAnalyze(t *testing.T) {
	_, g := newJobs(t)
	have := sqltest.Run(g.Session, "EXPLAIN ANALYZE SELECT a.state, COUNT(*) FROM t a JOIN m b ON b.n = a.n WHERE a.n <= 512 GROUP BY a.state LIMIT 3")
	have = regexp.MustCompile(` time=[0-9.]+ ms|  \(estimated rows=\d+\)|`+"`test`\\.|`").ReplaceAllString(have, "")
	const want = `EXPLAIN
-> Limit (actual rows=3 loops=1)
    -> Project (actual rows=3 loops=1)
        -> Hash aggregate by a.state (actual rows=3 loops=1)
            -> Hash join (actual rows=512 loops=1)
                -> Table scan on b (actual rows=512 loops=1)
                -> Hash table lookup, filter (b.n = a.n) (actual rows=512 loops=512)
                    -> Table scan on a, filter (a.n <= 512) (actual rows=512 loops=1)
`
	if strings.TrimSpace(have) != strings.TrimSpace(want) {
		t.Error(have)
	}
}

// TestLongListsScale checks that a list with ten times as many terms takes at most fifteen times as long.
func TestLongListsScale(t *testing.T) {
	testenv.BenchOnly(t)
	_, g := newJobs(t)
	for _, form := range []struct{ head, term, separator, tail string }{
		{"id IN (", "%d", ",", ")"}, {"n NOT IN (", "%d", ",", ")"}, {"name IN (", "'row%d'", ",", ")"}, {"(state, at) IN (", "(1,%d)", ",", ")"},
		{"", "id = %d", " OR ", ""}, {"", "n = %d", " OR ", ""}, {"", "state = 1 AND at = %d", " OR ", ""},
	} {
		var took [2]time.Duration
		for i, count := range []int{2000, 20000} {
			terms := make([]string, count)
			for n := range terms {
				terms[n] = fmt.Sprintf(form.term, n*7919%count)
			}
			query, runs := "SELECT SUM(n) FROM t WHERE "+form.head+strings.Join(terms, form.separator)+form.tail, 40000/count
			took[i] = time.Hour
			for range 3 {
				start := time.Now()
				for range runs { // repeat, so that the times for both sizes include garbage collection
					g.run(query, "")
				}
				took[i] = min(took[i], time.Since(start)/time.Duration(runs))
			}
		}
		if t.Logf("%s%s: %v, %v", form.head, form.term, took[0], took[1]); took[1] > 15*took[0] {
			t.Errorf("%s%s does not scale", form.head, form.term)
		}
	}
}
