package mysqlsuite

import (
	"slices"
	"testing"
)

func TestEarlierDifferenceExcusesOnlyErrors(t *testing.T) {
	rows := func(values ...string) (a answer) {
		for _, v := range values {
			a.Rows = append(a.Rows, []string{v})
		}
		return a
	}
	var r recording
	var answers []answer
	var want, have []string
	add := func(st step, original, panda answer, finding ...string) {
		r.Steps, r.Old, answers, want = append(r.Steps, st), append(r.Old, original), append(answers, panda), append(want, finding...)
	}
	query := func(text string) step { return step{Action: "query", Text: text} }
	table, ok, refused := step{Action: "table", Name: "`test`.`t`"}, answer{}, answer{Code: 1235}

	add(query("INSERT INTO t VALUES (1)"), ok, refused, "new fails")
	add(table, rows("1"), rows(), "new table")
	add(query("SELECT * FROM t"), rows("1"), rows(), "new rows")
	add(query("SELECT f(a) FROM t"), ok, refused, "consequence fails")
	add(query("INSERT INTO t VALUES (2)"), ok, ok)
	add(table, rows("1", "2"), rows("2")) // the same row is missing
	add(query("INSERT INTO t VALUES (3)"), ok, ok)
	add(table, rows("1", "2", "3"), rows("2"), "new table")
	add(query("CREATE TABLE u (a INT)"), refused, ok, "new succeeds")
	answers = append(answers, ok) // the answer to the DROP TABLE that reverts the CREATE
	add(query("CREATE TABLE u (b INT)"), ok, refused, "new fails")

	findings, _ := r.replay(func(step) (a *answer) {
		a, answers = &answers[0], answers[1:]
		return a
	})
	for _, f := range findings {
		have = append(have, f.class+" "+f.respect)
	}
	if !slices.Equal(have, want) {
		t.Errorf("have %q, want %q", have, want)
	}
}
