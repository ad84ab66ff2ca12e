package mysql8

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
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

// processNumber returns a number from a server's file in /proc.
func processNumber(t *testing.T, s *mysqld.Server, file, name string) (n int) {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/%s", s.Pid(), file))
	_, rest, _ := strings.Cut(string(text), name+":")
	if _, err := fmt.Sscan(rest, &n); err != nil {
		t.Fatal(err)
	}
	return n
}

// Four times the rows need no more memory, and after a crash a search reads only a small part of the table's file.
func TestFulltextScales(t *testing.T) {
	testenv.LongOnly(t)
	options := []string{"--panda-mysql-version=8.4", "--innodb-buffer-pool-size=8M", "--innodb-log-file-size=4M", "--skip-log-bin"}
	var peaksMB []int
	for _, thousands := range []int{100, 400} {
		dir := t.TempDir()
		s := mysqld.StartPanda(t, dir, options...)
		s.Must(`CREATE DATABASE app; USE app; CREATE TABLE t (id INT PRIMARY KEY, body TEXT, FULLTEXT (body));
			INSERT INTO t WITH RECURSIVE n (i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < 999)
			SELECT 1000 * a.i + b.i, CONCAT('every row has left', a.i, ' right', b.i, ' own', a.i, '_', b.i) FROM n a, n b WHERE a.i < %d`, thousands)
		expect := func(word string, want int) {
			if have := s.Query("SELECT COUNT(*) FROM app.t WHERE MATCH (body) AGAINST ('" + word + "')")[0][0]; string(have) != fmt.Sprint(want) {
				t.Errorf("%s is in %s rows, want %d", word, have, want)
			}
		}
		expect("every", 1000*thousands)
		peak := processNumber(t, s, "status", "VmHWM") >> 10
		s.Kill()
		s = mysqld.StartPanda(t, dir, options...)
		expect("own7_7", 1)
		read := processNumber(t, s, "io", "rchar") >> 20
		file, err := os.Stat(dir + "/app/t.ibd")
		if s.Stop(); err != nil {
			t.Fatal(err)
		}
		t.Logf("%d,000 rows: file %d MB, peak memory %d MB, %d MB read up to the first search", thousands, file.Size()>>20, peak, read)
		if peaksMB = append(peaksMB, peak); peak > peaksMB[0]*3/2 || len(peaksMB) > 1 && int64(read<<20) > file.Size()/3 {
			t.Error("the cost grows with the table")
		}
	}
}
