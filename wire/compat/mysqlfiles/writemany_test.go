package mysqlfiles

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

const (
	manyRows        = 5000 // more than fit into a segment's fragment pages
	rowsTransaction = 50
)

// TestInsertMany fills tables until their trees have several levels. It uses both per-table files and the shared
// tablespace, and both ordered and unordered inserts. MySQL must find no damage, and must be able to add further pages.
func TestInsertMany(t *testing.T) {
	testenv.LongOnly(t)
	for _, clean := range []bool{true, false} {
		dir := mysqld.NewDir(t)
		s := mysqld.Start(t, dir, "--innodb-fast-shutdown=0", "--innodb-log-file-size=32M")
		s.Must("create database w; use w")
		const columns = "(id int primary key, k int not null, v varchar(200) not null, key k (k), key v (v(20))) engine=innodb"
		s.Must("create table shared_ %s; set global innodb_file_per_table=1; create table own %s", columns, columns)
		s.Stop()
		fillMany(t, dir, clean)
		s = mysqld.Start(t, dir, "--innodb-log-file-size=32M")
		for _, name := range []string{"own", "shared_"} {
			checkMany(t, s, name, manyRows)
			s.Must("insert into w.%s select id + 1000000, k + 1, v from w.%s", name, name)
			s.Must("delete from w.%s where id %% 3 = 0", name)
			s.Must("insert into w.%s select id + 3000000, k + 1, v from w.%s", name, name)
			left := s.Query("select count(*) from w." + name)[0][0]
			n := 0
			fmt.Sscan(string(left), &n)
			checkMany(t, s, name, n)
		}
		s.Stop()
	}
}

func fillMany(t *testing.T, dir string, clean bool) {
	t.Helper()
	d, err := datadir.Open(dir, datadir.Options{Write: true, PoolBytes: 64 << 20})
	if err != nil {
		t.Fatal(err)
	}
	r := rand.New(rand.NewPCG(1, 2))
	var tables []disk.OpenTable
	for _, name := range []string{"own", "shared_"} {
		n, err := d.Find("w", name)
		if err != nil {
			t.Fatal(err)
		}
		table, err := d.Definition(n)
		if err != nil {
			t.Fatal(err)
		}
		rows, err := d.Open(table)
		if err != nil {
			t.Fatal(err)
		}
		tables = append(tables, rows)
	}
	order, step := r.Perm(manyRows), rowsTransaction
	if clean {
		step = manyRows // one transaction, too large for a single group of the log
	}
	for i := 0; i < manyRows; i += step {
		tx, err := d.Begin(disk.TransactionOptions{})
		if err != nil {
			t.Fatal(err)
		}
		for j := i; j < i+step; j++ {
			for which, rows := range tables {
				id := j
				if which == 0 {
					id = order[j]
				}
				value := fmt.Appendf(nil, "%d %0*d", r.IntN(1000), r.IntN(190), id)
				if err := tx.Insert(rows, [][]byte{disk.FormIndex.AppendInt(nil, int64(id), 4, true), disk.FormIndex.AppendInt(nil, int64(r.IntN(3000)), 4, true), value}); err != nil {
					t.Fatalf("row %d: %v", j, err)
				}
			}
		}
		if err := tx.Commit(); err != nil {
			t.Fatal(err)
		}
	}
	for _, rows := range tables {
		for index := -1; index < 3; index++ {
			readIndex(t, rows, index, manyRows)
		}
	}
	if !clean {
		defer keepFiles(t, dir)()
	}
	for _, rows := range tables {
		rows.Close()
	}
	if err := d.Close(); err != nil {
		t.Fatal(err)
	}
}

// keepFiles copies the current files, including the end of the log. It returns a function that restores the copies.
func keepFiles(t *testing.T, dir string) func() {
	t.Helper()
	killed := dir + ".killed"
	if err := os.CopyFS(killed, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	return func() {
		if err := errors.Join(os.RemoveAll(dir), os.Rename(killed, dir)); err != nil {
			t.Fatal(err)
		}
	}
}

func readIndex(t *testing.T, rows disk.OpenTable, index, want int) {
	t.Helper()
	c, err := rows.Scan(&disk.Scan{Index: index})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	n := 0
	for ; ; n++ {
		row, err := c.Next()
		if err != nil {
			t.Fatalf("%s, key %d: row %d: %v", rows.Table(), index, n, err)
		}
		if row == nil {
			break
		}
	}
	if n != want {
		t.Errorf("%s, key %d: %d rows, want %d", rows.Table(), index, n, want)
	}
}

func checkMany(t *testing.T, s *mysqld.Server, name string, rows int) {
	t.Helper()
	check := s.Query("check table w." + name + " extended")
	if last := check[len(check)-1]; string(last[3]) != "OK" {
		t.Fatalf("%s: %q\n%s", name, check, s.Log())
	}
	if log := s.Log(); strings.Contains(log, "InnoDB: Error") || strings.Contains(log, "orrupt") {
		t.Errorf("the server's log has\n%s", log)
	}
	for _, index := range []string{"primary", "k", "v"} {
		have := s.Query(fmt.Sprintf("select count(*), sum(crc32(v)) from w.%s force index (%s) where id >= 0 and k >= 0 and v >= ''", name, index))
		if string(have[0][0]) != fmt.Sprint(rows) {
			t.Errorf("%s by %s: %s rows, want %d", name, index, have[0][0], rows)
		}
	}
}
