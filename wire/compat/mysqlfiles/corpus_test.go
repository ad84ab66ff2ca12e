package mysqlfiles

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// An answer is MySQL's result for one way of reading a table.
type answer struct {
	index string // "": a table scan
	rows  [][][]byte

	from  int    // position in the index of the row whose key is searched for
	parts int    // number of key columns used in the search
	how   string // ">=", ">" or "="; "": the whole index
}

type expected struct {
	text    tableText
	answers []answer
}

// TestCorpus creates random tables, and reads each table by each of its keys. It does so both before and after MySQL
// has purged the deleted rows.
func TestCorpus(t *testing.T) {
	count, seed := testenv.Scale(24, 1000), testenv.Seed(t)
	testCorpus(t, count/2, seed, "--innodb-fast-shutdown=1")
	testCorpus(t, count-count/2, seed+uint64(count), "--innodb-fast-shutdown=0")
}

func testCorpus(t *testing.T, count int, seed uint64, shutdown string) {
	dir := mysqld.NewDir(t)
	s := mysqld.Start(t, dir, shutdown, "--innodb-file-format=Barracuda", "--innodb-file-per-table", "--character-set-server=utf8")
	s.Must("set names utf8mb4, time_zone='+00:00', sql_mode=''; create database corpus; use corpus")
	var tables []expected
	for i := range count {
		g := newGenerator(seed + uint64(i))
		if e, ok := makeTable(s, g, fmt.Sprintf("t%d", i)); ok {
			tables = append(tables, e)
		}
	}
	if len(tables) < count/3 {
		t.Fatalf("the server accepted only %d of %d tables", len(tables), count)
	}
	s.Stop()
	wantIntact(t, dir)
	d, err := datadir.Open(dir, datadir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	for _, e := range tables {
		t.Run(e.text.name, func(t *testing.T) { compareTable(t, d, &e) })
	}
}

// makeTable fills a table, changes and deletes some of its rows, and queries the remaining rows.
func makeTable(s *mysqld.Server, g *generator, name string) (expected, bool) {
	return makeTableOf(s, g, name, pick(g, "InnoDB", "InnoDB", "MyISAM"))
}

func makeTableOf(s *mysqld.Server, g *generator, name, engine string) (e expected, ok bool) {
	if e.text, ok = fillTable(s, g, name, engine); ok {
		e.ask(s, g)
	}
	return e, ok
}

func fillTable(s *mysqld.Server, g *generator, name, engine string) (text tableText, ok bool) {
	text = g.table(name, engine)
	s.Must("set global innodb_file_per_table=%d", g.IntN(2))
	if err := s.Each(text.create, nil); err != nil {
		return text, false
	}
	for range pick(g, 0, 1, 3, 10, 20) {
		if err := s.Each(g.insert(&text, 1+g.IntN(30)), nil); err != nil {
			return text, false
		}
	}
	c := pick(g, text.columns...)
	if g.chance(50) {
		update := fmt.Sprintf("update ignore %s set %s=%s where rand(%d)<0.3", name, c.name, c.value(g), g.IntN(100))
		// If an update changes a text column of the primary key to a value that compares equal, InnoDB in 5.5.9 frees
		// off-page columns that the row still uses; see TestBlobThatMySQLFrees. The generator cannot predict which values
		// compare equal, so it skips all updates of such columns.
		if engine != "InnoDB" || !c.primary || !strings.Contains(c.kind, "character set") {
			s.Each(update, nil)
		}
	}
	if g.chance(50) {
		s.Must("delete from %s where rand(%d)<0.3", name, g.IntN(100))
	}
	if g.chance(30) {
		s.Each(g.insert(&text, 30), nil)
	}
	return text, true
}

// ask makes the server read the table by each of its keys.
func (e *expected) ask(s *mysqld.Server, g *generator) {
	e.answers = append(e.answers, answer{rows: s.Query("select * from " + e.text.name + " use index ()")})
	keys := append([]string{}, e.text.keys...)
	if e.text.primary {
		keys = append(keys, "primary")
	}
	for _, key := range keys {
		e.answers = append(e.answers, readKey(s, g, &e.text, key)...)
	}
}

// readKey queries all rows in the order of a key, and also some rows that start at a given key value.
func readKey(s *mysqld.Server, g *generator, t *tableText, key string) (answers []answer) {
	read := func(what string) [][][]byte {
		return s.Query(fmt.Sprintf("handler %s open; handler %s read `%s` %s limit 1000000; handler %s close", t.name, t.name, key, what, t.name))
	}
	all := read("first")
	answers = append(answers, answer{index: key, rows: all})
	var columns []int
	for _, row := range s.Query("show index from " + t.name) {
		if strings.EqualFold(string(row[2]), key) {
			columns = append(columns, t.column(string(row[4])))
		}
	}
	for range min(4, len(all)) {
		a := answer{index: key, from: g.IntN(len(all)), parts: 1 + g.IntN(len(columns)), how: pick(g, ">=", ">", "=")}
		var literals []string
		for _, c := range columns[:a.parts] {
			literal, ok := t.literal(c, all[a.from][c])
			if !ok {
				break
			}
			literals = append(literals, literal)
		}
		if a.parts = len(literals); a.parts == 0 {
			continue
		}
		// 5.5.9 misses some of its own rows when it searches a packed prefix of multi-byte characters. Its answers therefore
		// cannot serve as the reference for those rows.
		same := read("= (" + strings.Join(literals, ",") + ")")
		if slices.ContainsFunc(same, func(row [][]byte) bool { return slices.EqualFunc(row, all[a.from], bytes.Equal) }) {
			a.rows = read(a.how + " (" + strings.Join(literals, ",") + ")")
			answers = append(answers, a)
		}
	}
	return answers
}

func compareTable(t *testing.T, d *datadir.Dir, e *expected) {
	name, err := d.Find("corpus", e.text.name)
	if err != nil {
		t.Fatal(err)
	}
	table, err := d.Definition(name)
	if err != nil {
		t.Fatal(err)
	}
	rows, err := d.Open(table)
	if err != nil {
		t.Fatalf("%v\n%s", err, e.text.create)
	}
	defer rows.Close()
	for _, a := range e.answers {
		scan := disk.Scan{Index: -1}
		if a.index != "" {
			scan.Index = table.Index(a.index)
		}
		if a.how != "" {
			bound := keyOf(t, rows, scan.Index, a.from, a.parts)
			scan.Low, scan.LowOpen = bound, a.how == ">"
			if a.how == "=" {
				scan.High = bound
			}
		}
		what := fmt.Sprintf("key %s %s %.60q", a.index, a.how, scan.Low)
		compareScan(t, rows, &scan, a.rows, e, what)
	}
}

// keyOf returns the key of an index's row, in the engine's own format.
func keyOf(t *testing.T, rows disk.OpenTable, index, at, parts int) (key [][]byte) {
	cursor, err := rows.Scan(&disk.Scan{Index: index})
	if err != nil {
		t.Fatal(err)
	}
	defer cursor.Close()
	for i := 0; ; i++ {
		row, err := cursor.Next()
		if err != nil || row == nil {
			t.Fatalf("row %d: %v", i, err)
		}
		if i < at {
			continue
		}
		for _, p := range rows.Table().Indexes[index].Parts[:parts] {
			value := row.Values[p.Column]
			if value != nil {
				value = append([]byte{}, value...)
			}
			key = append(key, value)
		}
		return key
	}
}

func compareScan(t *testing.T, rows disk.OpenTable, scan *disk.Scan, want [][][]byte, e *expected, what string) {
	t.Helper()
	table := rows.Table()
	cursor, err := rows.Scan(scan)
	if err != nil {
		t.Fatalf("%s: %v\n%s", what, err, e.text.create)
	}
	defer cursor.Close()
	for i := 0; ; i++ {
		row, err := cursor.Next()
		if err != nil {
			t.Fatalf("%s: row %d of %d: %v\n%s", what, i, len(want), err, e.text.create)
		}
		if row == nil {
			if i != len(want) {
				t.Fatalf("%s: %d rows, and the server has %d\n%s", what, i, len(want), e.text.create)
			}
			return
		}
		if i == len(want) {
			t.Fatalf("%s: more rows than the server's %d\n%s", what, len(want), e.text.create)
		}
		for j := range table.Columns {
			compareValue(t, &table.Columns[j], row.Values[j], row.Form, want[i][j], i, e, what)
		}
	}
}

func compareValue(t *testing.T, c *disk.Column, value []byte, form disk.Form, want []byte, row int, e *expected, what string) {
	t.Helper()
	if value == nil && want == nil {
		return
	}
	var text []byte
	if value != nil {
		text = asText(c, value, form)
	}
	if (value == nil) != (want == nil) || !bytes.Equal(text, want) {
		t.Fatalf("%s: row %d, %s %s: have %.100q (NULL: %v), the server %.100q (NULL: %v)\n%s", what, row, c.Name, kindOf(e, c.Name), text, value == nil, want, want == nil, e.text.create)
	}
}

func kindOf(e *expected, name string) string {
	for _, c := range e.text.columns {
		if strings.EqualFold(c.name, name) {
			return c.kind
		}
	}
	return ""
}

// TestChangeBuffer reads an index while changes to its leaves are pending in the change buffer.
func TestChangeBuffer(t *testing.T) {
	testenv.LongOnly(t)
	dir := mysqld.NewDir(t)
	s := mysqld.Start(t, dir, "--innodb-buffer-pool-size=5M", "--innodb-file-per-table", "--innodb-flush-log-at-trx-commit=0")
	s.Must("create database corpus; use corpus; create table c (id int primary key, k int, v varchar(20), w char(200), key k (k), key v (v,k)) engine=innodb")
	s.Must("insert into c values (1, 1, 'v1', 'w')")
	for range 16 {
		s.Must("insert into c select id + (select max(id) from c), floor(rand(id)*1e9), concat('v', floor(rand(id+1)*1e9)), 'w' from c")
	}
	s.Must("insert into c select id + 70000, floor(rand(id)*1e9), concat('v', floor(rand(id+1)*1e9)), 'w' from c limit 3000")
	s.Must("%s", "delete from c where id % 41 = 0 limit 1000; update c set k = k + 1, v = concat(v, 'x') where id % 53 = 0 limit 1000")
	e := expected{text: tableText{name: "c"}}
	e.answers = append(e.answers, answer{rows: s.Query("select * from c use index ()")})
	// Derive each index's expected content from the rows, because reading an index through MySQL would merge its
	// buffered changes.
	status := string(s.Query("show engine innodb status")[0][2])
	s.Stop()
	wantIntact(t, dir)
	d, err := datadir.Open(dir, datadir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	at := strings.Index(status, "Ibuf: size")
	t.Logf("%.60s", status[at:])
	if strings.HasPrefix(status[at:], "Ibuf: size 1,") {
		t.Error("the change buffer is empty, so the test proves nothing")
	}
	compareTable(t, d, &e)
	for _, key := range []string{"k", "v"} {
		compareKeyWithRows(t, d, e.answers[0].rows, key)
	}
}

// compareKeyWithRows reads a key, which must have every row once, in order.
func compareKeyWithRows(t *testing.T, d *datadir.Dir, want [][][]byte, key string) {
	name, err := d.Find("corpus", "c")
	if err != nil {
		t.Fatal(err)
	}
	table, err := d.Definition(name)
	if err != nil {
		t.Fatal(err)
	}
	rows, err := d.Open(table)
	if err != nil {
		t.Fatal(err)
	}
	defer rows.Close()
	cursor, err := rows.Scan(&disk.Scan{Index: table.Index(key)})
	if err != nil {
		t.Fatal(err)
	}
	defer cursor.Close()
	byID := map[string][][]byte{}
	for _, row := range want {
		byID[string(row[0])] = row
	}
	first := table.Indexes[table.Index(key)].Parts[0].Column
	var last []byte
	for n := 0; ; n++ {
		row, err := cursor.Next()
		if err != nil {
			t.Fatal(err)
		}
		if row == nil {
			if len(byID) > 0 {
				t.Errorf("key %s: %d rows of %d are missing", key, len(byID), len(want))
			}
			return
		}
		if n > 0 && bytes.Compare(last, row.Values[first]) > 0 {
			t.Fatalf("key %s: row %d is not in order", key, n)
		}
		last = append(last[:0], row.Values[first]...)
		id := string(asText(&table.Columns[0], row.Values[0], row.Form))
		known := byID[id]
		if known == nil {
			t.Fatalf("key %s: row %s is duplicated or unexpected", key, id)
		}
		delete(byID, id)
		for i := range table.Columns {
			if have := asText(&table.Columns[i], row.Values[i], row.Form); !bytes.Equal(have, known[i]) {
				t.Fatalf("key %s: row %s: have %q, the server %q", key, id, have, known[i])
			}
		}
	}
}
