package mysql8

import (
	"fmt"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// A query on more data than the server has memory for spills to disk, or fails by itself.
func TestQueriesStayWithinMemory(t *testing.T) {
	testenv.LongOnly(t)
	const heapMB, programMB, noMemory = 64, 70, "error 1041"
	t.Setenv("GOMEMLIMIT", fmt.Sprint(heapMB, "MiB"))
	s, p := mysqld.StartPanda(t, t.TempDir(), "--panda-mysql-version=8.4", "--innodb-buffer-pool-size=8M", "--skip-log-bin"), pair{t: t}
	s.Must(`CREATE DATABASE app; USE app; SET NAMES utf8mb4 COLLATE utf8mb4_bin;
		CREATE TABLE n WITH RECURSIVE n (i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < 199) TABLE n;
		CREATE VIEW big AS SELECT a.i * 200 + b.i AS id, CONCAT(a.i * 200 + b.i, REPEAT('x', 3000)) AS s FROM n a, n b`) // 120 MB
	const grown = "WITH RECURSIVE r (i, s) AS (SELECT i, REPEAT('x', 3000) FROM n UNION %s SELECT i + 200, s FROM r WHERE i < 39800) SELECT s FROM r"
	for _, c := range []struct{ query, want string }{
		{"SELECT DISTINCT RANK() OVER (ORDER BY s) FROM big", "40000"},
		{"SELECT LAG(s, 30000) OVER () FROM big", "10000"},
		{"SELECT MIN(s) OVER (ORDER BY s ROWS 35000 PRECEDING) FROM big", "40000"},
		{fmt.Sprintf(grown, "ALL"), "40000"},
		{fmt.Sprintf(grown, "DISTINCT"), "40000"},
		{"SELECT s FROM big INTERSECT SELECT s FROM big WHERE id > 0", "39999"},
		{"SELECT s FROM big EXCEPT ALL SELECT s FROM big WHERE id % 4", "10000"},
		{"SELECT s FROM n, LATERAL (SELECT DISTINCT s FROM big WHERE id > i) l WHERE i = 0", "39999"},
		{`SELECT s FROM JSON_TABLE(CONCAT('["', REPEAT('x', 3000), '"', REPEAT(',1', 39999), ']'), '$' COLUMNS (s TEXT PATH '$[0]',
			NESTED PATH '$[*]' COLUMNS (n FOR ORDINALITY))) j`, "40000"},
		{"SELECT n FROM JSON_TABLE(CONCAT('[1', REPEAT(',1', 4000000), ']'), '$[*]' COLUMNS (n INT PATH '$')) j", noMemory},
		{"SELECT JSON_ARRAYAGG(s) FROM big", noMemory},
		{"SELECT JSON_OBJECTAGG(id, s) FROM big WHERE id < 9000", noMemory},
		{"SELECT JSON_ARRAYAGG(s) OVER () FROM big", noMemory},
		{"SELECT REGEXP_REPLACE(REPEAT('a', 20000), 'a', REPEAT('b', 20000))", noMemory},
		{"SELECT REGEXP_REPLACE(REPEAT('a', 20000), '.+', REPEAT('$0', 20000))", noMemory},
		{"SELECT REGEXP_LIKE(REPEAT('ab', 8000000), 'c')", noMemory},
		{"SELECT REGEXP_LIKE('a', REPEAT('(a|b)', 1000000))", noMemory},
	} {
		got := strings.Trim(p.answer(s, "SELECT COUNT(v) FROM ("+c.query+") q (v)", false), `" `)
		if peak := processNumber(t, s, "status", "VmHWM") >> 10; got != c.want || peak > heapMB+programMB {
			t.Errorf("%s: got %s, want %s; the server has used %d MB", c.query, got, c.want, peak)
		}
	}
	t.Logf("peak memory %d MB", processNumber(t, s, "status", "VmHWM")>>10)
}
