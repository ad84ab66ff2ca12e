package fingerprint

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"
)

var normalized = [][2]string{
	{"SELECT c FROM t1 WHERE id=17", "SELECT c FROM t1 WHERE id=?"},
	{"  SELECT\n\ta ,b FROM `t 2` ; ", "SELECT a, b FROM `t 2`"},
	{"SELECT 1 FROM t WHERE id IN (1, -2,3 ,'x', NULL) AND k = -1.5e-3", "SELECT ? FROM t WHERE id IN (?, ...) AND k = ?"},
	{"INSERT INTO t (a,b) VALUES (1,'x'),(2,NULL) , (3,0xff) ON DUPLICATE KEY UPDATE b=.5", "INSERT INTO t (a, b) VALUES (?, ...), ... ON DUPLICATE KEY UPDATE b=?"},
	{"INSERT INTO t VALUES (1,NOW()),(2,NOW()),(3,NOW())", "INSERT INTO t VALUES (?, NOW()), ..."},
	{"INSERT INTO t VALUES (1),(2),(3)", "INSERT INTO t VALUES (?), ..."},
	{`SET PASSWORD = PASSWORD('se\'cr''et\\')`, "SET PASSWORD = PASSWORD(?)"},
	{`CREATE USER u IDENTIFIED BY "secret" -- secret`, "CREATE USER u IDENTIFIED BY ?"},
	{"SELECT /* secret */ x'5ec', N'secret', _utf8'secret' # secret", "SELECT ?, ..., _utf8?"},
	{"SELECT /*!40001 SQL_NO_CACHE */ * FROM t WHERE a=? AND b='secret", "SELECT SQL_NO_CACHE * FROM t WHERE a=? AND b=?"},
	{"SELECT a-1, t.b FROM t WHERE c IS NULL", "SELECT a-?, t.b FROM t WHERE c IS NULL"},
}

func TestNormalized(t *testing.T) {
	for _, c := range normalized {
		if got := (&Statement{Text: []byte(c[0])}).Normalized(); got != c[1] {
			t.Errorf("%s\n got %s\nwant %s", c[0], got, c[1])
		}
	}
	plain := Statement{Text: []byte(`SELECT 'a\' FROM t WHERE b='secret'`), PlainBackslash: true}
	if got := plain.Normalized(); got != "SELECT ? FROM t WHERE b=?" {
		t.Errorf("with NO_BACKSLASH_ESCAPES: %s", got)
	}
}

func TestSkeletonSkipsOnlyLiteralsAndComments(t *testing.T) {
	skeleton := func(text string) uint64 { return (&Statement{Text: []byte(text)}).skeleton() }
	const text = "SELECT `1'` FROM t12 WHERE a-1 = 'x' /* 1 */"
	if skeleton(text) != skeleton("SELECT `1'` FROM t12 WHERE a-2.5 = 'y\\'' /* it's */") {
		t.Error("literals change the skeleton")
	}
	for _, change := range [][2]string{{"t12", "t13"}, {"`1'`", "`2'`"}, {"a-1", "a/1"}, {"/* 1 */", "'z'"}, {"/* 1 */", "/*! OR b */"}} {
		if skeleton(text) == skeleton(strings.Replace(text, change[0], change[1], 1)) {
			t.Errorf("%v does not change the skeleton", change)
		}
	}
}

func TestExplainable(t *testing.T) {
	for text, want := range map[string]string{
		"SELECT 1;": "SELECT 1",
		"update IGNORE t SET a=(SELECT 1 FROM u WHERE x=1) WHERE id=3": "SELECT * FROM t  WHERE id=3",
		"DELETE FROM t WHERE a=';' LIMIT 1":                            "SELECT * FROM t WHERE a=';' LIMIT 1",
		"DELETE t FROM t JOIN u USING (a)":                             "SELECT * FROM t JOIN u USING (a)",
		"SELECT 1; DROP TABLE t":                                       "",
		"SET PASSWORD='x'":                                             "",
	} {
		if got := (&Statement{Text: []byte(text)}).explainable(); got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

func record(table *Table, schema string, text []byte, e Execution) {
	table.RecordText(Statement{Schema: schema, Text: text}, e)
}

func TestTableSumsAndIsBounded(t *testing.T) {
	table := NewTable()
	var all sync.WaitGroup
	for i := range 4 {
		all.Go(func() {
			for j := range 100 {
				record(table, "a", fmt.Appendf(nil, "SELECT %d", j), Execution{time.Duration(i+1) * time.Millisecond, 2, j == 0})
			}
		})
	}
	all.Wait()
	record(table, "b", []byte("SELECT 1"), Execution{})
	entries, _ := table.Entries()
	if want := (Counts{400, 4, time.Second, 4 * time.Millisecond, 800}); len(entries) != 2 || entries[0].Counts != want || entries[0].Schema != "a" {
		t.Fatalf("%+v", entries)
	}
	for i := range entriesMax + 10 {
		record(table, "", fmt.Appendf(nil, "SELECT c%d", i), Execution{Took: time.Nanosecond})
	}
	entries, _ = table.Entries()
	if len(entries) > entriesMax || entries[1].ID != Others || entries[1].Count != 14 {
		t.Errorf("%d entries, the second %+v", len(entries), entries[1])
	}
	table.Reset()
	if entries, _ = table.Entries(); len(entries) != 0 || table.Totals().Count != 401+entriesMax+10 {
		t.Errorf("after Reset: %v, %+v", entries, table.Totals())
	}
}

func TestRecordAllocatesNothing(t *testing.T) {
	table, text := NewTable(), []byte(normalized[3][0])
	if n := testing.AllocsPerRun(1000, func() { record(table, "a", text, Execution{}) }); n != 0 {
		t.Errorf("%v allocations", n)
	}
}

func BenchmarkRecord(b *testing.B) {
	table, text := NewTable(), []byte("SELECT c FROM sbtest1 WHERE id=50123")
	for b.Loop() {
		record(table, "sbtest", text, Execution{})
	}
}

// FuzzNormalized checks that any text can be normalized, and that a string literal after a complete statement never
// appears in the result.
func FuzzNormalized(f *testing.F) {
	for _, c := range normalized {
		f.Add(c[0])
	}
	f.Add(strings.Repeat("(a,", 400) + strings.Repeat("1),(", 400))
	f.Fuzz(func(t *testing.T, text string) {
		s := Statement{Text: []byte(text)}
		s.explainable()
		s.skeleton()
		s.Normalized()
		s.Text = []byte("SELECT '" + strings.NewReplacer(`\`, `\\`, "'", "''").Replace(text) + "' FROM t")
		if got := s.Normalized(); got != "SELECT ? FROM t" {
			t.Errorf("%s", got)
		}
	})
}
