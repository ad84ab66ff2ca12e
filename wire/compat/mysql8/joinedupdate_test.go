package mysql8

import (
	"fmt"
	"strings"
	"testing"
)

// TestJoinedUpdates compares multi-table UPDATEs whose assignments read each other's columns. Their results depend on
// the join order, so every statement fixes it.
func TestJoinedUpdates(t *testing.T) {
	p := newPair(t)
	for range 20 {
		for _, table := range []string{"t", "u"} {
			p.must(fmt.Sprintf("DROP TABLE IF EXISTS %s; CREATE TABLE %[1]s (id INT PRIMARY KEY, ref INT, a INT, b INT, c INT%s)", table, p.pick("", ", KEY (ref)")))
			for id := range 20 {
				p.must(fmt.Sprintf("INSERT INTO %s VALUES (%d, %d, %d, %d, %d)", table, id, p.IntN(25), p.IntN(9), p.IntN(9), p.IntN(9)))
			}
		}
		for range 50 {
			update := p.joinedUpdate()
			p.must("BEGIN")
			p.exec(update)
			for _, query := range []string{"TABLE t", "TABLE u"} {
				p.check("afterwards", update, p.answer(p.panda, query, false), p.answer(p.mysql, query, false))
			}
			p.must("ROLLBACK")
		}
	}
}

// joinedUpdate returns an UPDATE that reads t first. A row of t may match several rows of u, so t gets no value from u
// in that case.
func (p *pair) joinedUpdate() string {
	other, on, targets, sources := "u", "u.ref = t.id", []string{"t", "u"}, []string{"t"}
	switch p.IntN(3) {
	case 0:
		other, targets, sources = "(SELECT ref, SUM(a) a, MIN(b) b, MAX(c) c FROM u GROUP BY ref) u", targets[:1], targets
	case 1:
		on, sources = "u.id = t.id + 2", targets
	}
	on += p.pick("", "", " AND u.a <= t.a", " AND u.b > 2")
	column := func(tables []string) string { return p.pick(tables...) + p.pick(".a", ".b", ".c") }
	var sets []string
	for _, name := range []string{".a", ".b", ".c"} {
		for _, table := range targets {
			if p.IntN(3) > 0 || sets == nil {
				value := p.pick(column(sources)+" + 1", column(sources)+" * "+column([]string{table}), "(SELECT "+column(sources)+" + 10 FROM DUAL WHERE TRUE)", "7")
				sets = append(sets, table+name+" = "+value)
			}
		}
	}
	p.Shuffle(len(sets), func(i, j int) { sets[i], sets[j] = sets[j], sets[i] })
	tables := p.pick("t LEFT JOIN "+other, other+" RIGHT JOIN t", "t STRAIGHT_JOIN "+other)
	where := p.pick("", "", " WHERE t.id = 3", " WHERE t.id IN (2, 5, 7)", " WHERE t.id < 9", " WHERE t.a > 3", " WHERE t.ref = 4")
	return "UPDATE " + tables + " ON " + on + " SET " + strings.Join(sets, ", ") + where
}
