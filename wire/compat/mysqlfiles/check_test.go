package mysqlfiles

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// wantIntact verifies a directory as `panda check` does, and expects no problems.
func wantIntact(t *testing.T, dir string) {
	t.Helper()
	checkDirectory(t, dir, func(err error) { t.Errorf("check: %v", err) })
}

// checkDirectory verifies a directory as `panda check` does, and calls damaged for each problem.
func checkDirectory(t *testing.T, dir string, damaged func(error)) {
	t.Helper()
	d, err := datadir.Open(dir, datadir.Options{Force: true, Damaged: damaged})
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	checker, err := d.NewChecker(func(int64) {})
	if err != nil {
		t.Fatal(err)
	}
	names, err := d.Tables("")
	if err != nil {
		t.Fatal(err)
	}
	for _, n := range names {
		if table, err := d.Definition(n); err == nil {
			checker.CheckTable(table, damaged)
		}
	}
	checker.CheckSystem(damaged)
}

// TestBlobThatMySQLFrees shows why fillTable leaves out some updates. After an update that changes a primary key column
// to a value that compares equal, MySQL 5.5.9 frees the row's BLOB pages, and `panda check` must report that. Panda must
// keep the BLOB.
func TestBlobThatMySQLFrees(t *testing.T) {
	testenv.LongOnly(t)
	const fill = `create database d; use d; create table padding (b longblob) engine=innodb;
		create table t (c varchar(9), b longblob, primary key (c(1))) engine=innodb charset=utf8;
		insert into t values ('za', repeat('x', 30000))`
	for name, key := range map[string]string{"prefix": "zb", "collation": "Za"} {
		t.Run(name+"/mysql", func(t *testing.T) {
			dir := mysqld.NewDir(t)
			s := mysqld.Start(t, dir, "--innodb-fast-shutdown=0") // a slow shutdown completes the purge, which frees the pages
			s.Must("%s; update t set c = '%s'", fill, key)
			s.Stop()
			var found error
			checkDirectory(t, dir, func(err error) { found = errors.Join(found, err) })
			if !strings.Contains(fmt.Sprint(found), "the page is free") {
				t.Errorf("panda's check: %v", found)
			}
		})
		// Panda applies a small transaction at its commit. One of more than 4 MiB spills, and changes its rows with undo
		// records. Only the purge of undo records frees BLOB pages.
		for size, padding := range map[string]int{"small": 0, "large": 8 << 20} {
			t.Run(name+"/"+size, func(t *testing.T) {
				dir := mysqld.NewDir(t)
				s := mysqld.StartPanda(t, dir)
				s.Must("%s", fill)
				commitAndPurge(t, s, fmt.Sprintf("insert into padding values (repeat('p', %d)); update t set c = '%s'", padding, key))
				s.Must("insert into t values ('a', repeat('y', 30000))") // would reuse freed pages
				if rows := s.Query("select c from t where b = repeat('x', 30000)"); len(rows) != 1 || string(rows[0][0]) != key {
					t.Errorf("the updated row: %q", rows)
				}
				s.Stop()
				wantIntact(t, dir)
			})
		}
	}
}

// commitAndPurge runs statements in one transaction while another session holds a snapshot of d.t, so that the
// server must keep the old row versions. It returns when the server has purged them.
func commitAndPurge(t *testing.T, s *mysqld.Server, statements string) {
	t.Helper()
	purged := func() bool {
		return strings.Contains(string(s.Query("show engine innodb status")[0][2]), "History list length 0\n")
	}
	reader, err := s.As("root")
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	if err := reader.Each("begin; select count(*) from d.t", nil); err != nil {
		t.Fatal(err)
	}
	s.Must("begin; %s; commit", statements)
	if purged() {
		t.Fatal("the transaction has left nothing to purge")
	}
	if err := reader.Each("commit", nil); err != nil {
		t.Fatal(err)
	}
	testenv.Await(t, "the purge", purged)
}
