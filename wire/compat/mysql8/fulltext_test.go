package mysql8

import (
	"fmt"
	"strings"
	"testing"
)

var searchWords = strings.Fields("apple apply applet banana band cherry date elder fig grape the of ab Café cafe kiwi lemon mango Éclair eclair")

func (p *pair) words(n int) string {
	all := make([]string, n)
	for i := range all {
		all[i] = p.pick(searchWords...)
	}
	return strings.Join(all, p.pick(" ", " ", ", "))
}

// searchString avoids three cases in which MySQL contradicts its manual:
//
//   - After a group in parentheses, it may forget the + or - of other terms, or ignore the following terms.
//   - After a phrase, it may look up a prefix as a whole word.
//   - Query expansion counts the words of a phrase that no row has.
func (p *pair) searchString(phrases bool) (text string) {
	for range 1 + p.IntN(3) {
		special := string([]rune(p.words(1))[:2]) + "*"
		if phrases {
			special = `"` + p.words(1+p.IntN(3)) + p.pick(`"`, `"`, `" @3`)
		}
		text += " " + p.pick("", "", "", "+", "+", "-", "~", ">", "<") + p.pick(p.words(1), p.words(1), special)
	}
	return text
}

func TestRandomSearches(t *testing.T) {
	p := newPair(t)
	p.must("CREATE TABLE t (id INT PRIMARY KEY, a TEXT, b TEXT, FULLTEXT (a, b))")
	for id := range 40 {
		p.must(fmt.Sprintf("INSERT INTO t VALUES (%d, '%s', '%s')", id, p.words(p.IntN(6)), p.words(p.IntN(6))))
	}
	p.must("ANALYZE TABLE t") // MySQL ranks by its estimate of the row count
	for range 2000 {
		mode := p.pick("IN BOOLEAN MODE", "IN BOOLEAN MODE", "IN BOOLEAN MODE", "", "WITH QUERY EXPANSION")
		match := fmt.Sprintf("MATCH (a, b) AGAINST ('%s' %s)", p.searchString(mode != "WITH QUERY EXPANSION" && p.IntN(2) == 0), mode)
		p.exec("SELECT id FROM t WHERE " + match)
		if !strings.Contains(match, "*") { // for a prefix, MySQL counts the words of other rows
			p.exec("SELECT id, ROUND(" + match + ", 3) FROM t")
		}
	}
}
