package mysqlapps

import (
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

// A rule for a refusal of MySQL must accept panda's outcome, and no other.
func TestRulesRejectWrongOutcomes(t *testing.T) {
	testenv.LongOnly(t)
	b := newBench(t, false)
	for _, text := range []string{
		`CREATE TABLE t0 (id INT PRIMARY KEY, ref1 INT, FOREIGN KEY (ref1) REFERENCES t0 (id)); INSERT INTO t0 VALUES (1, 1), (2, 2); UPDATE t0 SET id = 3, ref1 = 1 WHERE id = 2`,
		`CREATE TABLE t0 (da1 DATE); CREATE TABLE t1 (id INT, da1 DATE); INSERT INTO t1 VALUES (1, '2020-01-01'); SET sql_mode = STRICT_ALL_TABLES; ` +
			`INSERT INTO t0 SELECT da1 FROM t1 WHERE da1 IN (SELECT da1 FROM t1 UNION SELECT da1 FROM t1 HAVING TRUE)`,
		`CREATE TABLE t0 (id INT PRIMARY KEY, s1 VARCHAR(9)); INSERT INTO t0 VALUES (1, 'a'), (2, 'b'), (3, NULL); CREATE TABLE t1 SELECT 2 AS id; CREATE VIEW v2 AS SELECT * FROM t0 WHERE s1 <= s1; ` +
			`CREATE VIEW v3 AS SELECT s1 FROM v2 a1 JOIN t1 a2 ON a2.id = a1.id WITH CHECK OPTION; UPDATE v3 SET s1 = 'c' WHERE s1 = 'b'`,
	} {
		f := &finding{suspect: b.plain, reference: b.original}
		for s := range strings.SplitSeq(text, "; ") {
			f.script = append(f.script, &statement{node: seq(s), writes: 1})
		}
		f.got = f.lastOutcome(f.suspect, f.script, true)
		if f = f.against(f.lastOutcome(f.reference, f.script, true)); firstReason(shrunkRules, f) == "" {
			t.Errorf("no rule explains %s", f)
		}
		otherRows, otherError := *f.got, *f.got
		otherRows.state, otherError.code = slices.Clone(f.got.state), 1062
		otherRows.state[0].digest++
		for _, f.got = range []*outcome{&otherRows, &otherError} {
			if reason := firstReason(shrunkRules, f); reason != "" {
				t.Errorf("%q accepts a wrong outcome", reason)
			}
		}
	}
}
