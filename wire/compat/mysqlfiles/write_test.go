package mysqlfiles

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// The variable `written` lists the tables into which the tests insert rows.
var written = []string{
	"a (id int primary key, k int, v varchar(30) character set utf8, c char(5), d datetime, key k (k), unique v (v)) engine=innodb",
	"b (k smallint, v text, key k (k)) engine=innodb row_format=dynamic",
	"c (x bigint unsigned not null, y binary(4) not null, z char(3) character set utf8, unique u (x,y), key z (z(2))) engine=innodb",
}

// TestInsert inserts rows with panda. After a clean stop and after a crash, MySQL must find the rows by each key, find
// no damage, and be able to continue writing.
func TestInsert(t *testing.T) {
	dir := mysqld.NewDir(t)
	s := mysqld.Start(t, dir, "--innodb-file-per-table", "--innodb-file-format=Barracuda", "--innodb-fast-shutdown=0")
	s.Must("create database w; use w; set sql_mode=''")
	for _, table := range written {
		s.Must("create table %s", table)
	}
	s.Must("insert into a values (5, 50, 'five', 'c', '2001-02-03 04:05:06'), (7, 70, 'gone', 'c', null); delete from a where id = 7")
	s.Stop()
	insertRows(t, dir, 0, true)
	s = mysqld.Start(t, dir, "--innodb-file-per-table")
	checkWritten(t, s, 30)
	s.Must("insert into w.a values (1000, 1000, 'more', 'c', null); delete from w.a where id = 1000; update w.a set k = k + 1 where id = 10; update w.a set k = k - 1 where id = 10")
	s.Must("set global innodb_fast_shutdown=0")
	s.Stop()

	insertRows(t, dir, 30, false) // as after a kill: the rows are only in the log
	s = mysqld.Start(t, dir, "--innodb-file-per-table")
	if !strings.Contains(s.Log(), "crash recovery") {
		t.Errorf("the server had nothing to recover:\n%s", s.Log())
	}
	checkWritten(t, s, 60)
	s.Stop()
}

// insertRows inserts 30 rows into each table. If `clean` is false, it leaves the directory as a kill would.
func insertRows(t *testing.T, dir string, from int, clean bool) {
	t.Helper()
	d, err := datadir.Open(dir, datadir.Options{Write: true})
	if err != nil {
		t.Fatal(err)
	}
	tables := openWritten(t, d)
	whole := func(n int64, width int, signed bool) []byte { return disk.FormIndex.AppendInt(nil, n, width, signed) }
	for i := from; i < from+30; i++ {
		id := int64(i*7%60) + 10 // not in key order
		tx, err := d.Begin(disk.TransactionOptions{})
		if err != nil {
			t.Fatal(err)
		}
		err = errors.Join(
			tx.Insert(tables["a"], [][]byte{whole(id, 4, true), whole(1000-id, 4, true), fmt.Appendf(nil, "żółw %d", id), []byte("ab"), nil}),
			tx.Insert(tables["b"], [][]byte{whole(id%5, 2, true), []byte(strings.Repeat("long ", i))}),
			tx.Insert(tables["c"], [][]byte{whole(id, 8, false), fmt.Appendf(nil, "%d", i), []byte("ü")}))
		if err == nil {
			err = tx.Commit()
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	tx, err := d.Begin(disk.TransactionOptions{})
	if err != nil {
		t.Fatal(err)
	}
	if err := tx.Insert(tables["a"], [][]byte{whole(5, 4, true), nil, nil, nil, nil}); !errors.Is(err, disk.ErrDuplicate) {
		t.Errorf("a second row 5: %v", err)
	}
	if err := tx.Insert(tables["a"], [][]byte{whole(6, 4, true), nil, []byte("FIVE "), nil, nil}); !errors.Is(err, disk.ErrDuplicate) {
		t.Errorf("a second row with v = 'five': %v", err)
	}
	tx.Rollback()
	if !clean {
		defer keepFiles(t, dir)()
	}
	for _, r := range tables {
		if err := r.Close(); err != nil {
			t.Error(err)
		}
	}
	if err := d.Close(); err != nil {
		t.Error(err)
	}
}

func openWritten(t *testing.T, d *datadir.Dir) map[string]disk.OpenTable {
	t.Helper()
	tables := map[string]disk.OpenTable{}
	for _, name := range []string{"a", "b", "c"} {
		tables[name] = openTable(t, d, "w", name)
	}
	return tables
}

func openTable(t *testing.T, d *datadir.Dir, schema, name string) disk.OpenTable {
	t.Helper()
	found, err := d.Find(schema, name)
	if err != nil {
		t.Fatal(err)
	}
	table, err := d.Definition(found)
	if err != nil {
		t.Fatal(err)
	}
	rows, err := d.Open(table)
	if err != nil {
		t.Fatal(err)
	}
	return rows
}

func checkWritten(t *testing.T, s *mysqld.Server, rows int) {
	t.Helper()
	for _, name := range []string{"a", "b", "c"} {
		check := s.Query("check table w." + name + " extended")
		if last := check[len(check)-1]; string(last[3]) != "OK" {
			t.Errorf("%s: %q", name, check)
		}
	}
	for _, q := range []struct {
		query, want string
	}{
		{"select count(*) from w.a where id >= 10", fmt.Sprint(rows)},
		{"select id from w.a where id = 10", "10"},
		{"select v from w.a force index (k) where k = 990", "żółw 10"},
		{"select concat(id, '|', c, '|') from w.a force index (v) where v = 'żółw 10'", "10|ab|"},
		{"select count(*) from w.b force index (k) where k between 0 and 4", fmt.Sprint(rows)},
		{"select concat(hex(y), z) from w.c force index (u) where x = 10", "30000000ü"},
		{"select count(*) from w.c force index (z) where z = 'ü'", fmt.Sprint(rows)},
	} {
		s.Must("set names utf8")
		if have := s.Query(q.query); len(have) != 1 || string(have[0][0]) != q.want {
			t.Errorf("%s: have %q, want %s", q.query, have, q.want)
		}
	}
	if log := s.Log(); strings.Contains(log, "InnoDB: Error") || strings.Contains(log, "orrupt") {
		t.Errorf("the server's log has\n%s", log)
	}
}

// TestWidePrefix covers a long column with a prefix key. The column has a variable length in records, but its prefix
// has a fixed length in keys. The test checks the keys that MySQL wrote and those that panda wrote.
func TestWidePrefix(t *testing.T) {
	dir := mysqld.NewDir(t)
	s := mysqld.Start(t, dir, "--innodb-file-per-table")
	s.Must("create database corpus; use corpus; create table w (id int not null, c char(255) character set utf32 not null, key c (c(3))) engine=innodb")
	s.Must("insert into w values (2, 'bbbb'), (1, 'aaaa'), (3, 'c')")
	s.Stop()
	d, err := datadir.Open(dir, datadir.Options{Write: true})
	if err != nil {
		t.Fatal(err)
	}
	if n := readAll(t, d, "w", 0, func(n int, row *disk.Row) {
		if id := row.Form.Int(row.Values[0]); id != int64(n)+1 {
			t.Errorf("row %d of the key is %d", n, id)
		}
	}); n != 3 {
		t.Errorf("%d rows", n)
	}
	rows := openTable(t, d, "corpus", "w")
	tx, err := d.Begin(disk.TransactionOptions{})
	if err == nil {
		err = errors.Join(tx.Insert(rows, [][]byte{disk.FormIndex.AppendInt(nil, 4, 4, true), []byte("\x00\x00\x00d")}), tx.Commit(), rows.Close(), d.Close())
	}
	if err != nil {
		t.Fatal(err)
	}
	s = mysqld.Start(t, dir, "--innodb-file-per-table")
	if check := s.Query("check table corpus.w extended"); string(check[len(check)-1][3]) != "OK" {
		t.Errorf("%q\n%s", check, s.Log())
	}
	if found := s.Query("select id from corpus.w force index (c) where c = 'd'"); len(found) != 1 || string(found[0][0]) != "4" {
		t.Errorf("the new row is not found: %q", found)
	}
}
