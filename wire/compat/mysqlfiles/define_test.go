package mysqlfiles

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// autoIncrement matches the part of SHOW CREATE TABLE that 5.5 does not keep across a restart.
var autoIncrement = regexp.MustCompile(` AUTO_INCREMENT=\d+`)

// TestDefine makes panda create the same tables that MySQL has created. MySQL must show the same definitions for them,
// write to them, and find no damage. The same holds for tables that were renamed or truncated. Dropped tables must
// be gone.
func TestDefine(t *testing.T) {
	testenv.Slow(t)
	dir := mysqld.NewDir(t)
	s := mysqld.Start(t, dir, "--innodb-file-per-table", "--innodb-file-format=Barracuda", "--innodb-fast-shutdown=0")
	s.Must("set names utf8, sql_mode=''; create database d; use d; create table parent (id int primary key, x int, y varchar(5), key (x,y)) engine=innodb")
	shown := map[string]string{}
	for i, d := range definitions {
		name := fmt.Sprintf("d%d", i)
		if s.Each("create table "+name+" "+d, nil) != nil {
			continue
		}
		create := string(s.Query("show create table " + name)[0][1])
		if strings.Contains(create, "ENGINE=InnoDB") && !strings.Contains(create, "PARTITION") && !strings.Contains(create, "COMPRESSED") && !strings.Contains(create, "KEY_BLOCK") {
			create = autoIncrement.ReplaceAllString(create, "")
			shown[name] = strings.ReplaceAll(create, "REFERENCES `", "REFERENCES `d`.`") // the copy is in another database, so its references are qualified
		}
	}
	const many = "select t.a + 10 * u.a + 100 * v.a + 1000 * w.a, t.a, repeat('x', 90) from digits t, digits u, digits v, digits w"
	s.Must("create table digits (a int); insert into digits values (0),(1),(2),(3),(4),(5),(6),(7),(8),(9)")
	for _, name := range []string{"own", "emptied"} {
		s.Must("set global innodb_file_per_table=1; create table %s (a int primary key, b int, c char(90), key (b)) engine=innodb; insert into %s %s", name, name, many)
		s.Must("set global innodb_file_per_table=0; create table s%s (a int primary key, b int, c char(90), key (b)) engine=innodb; insert into s%s %s", name, name, many)
	}
	s.Stop()
	makeAgain(t, dir, shown)
	s = mysqld.Start(t, dir, "--innodb-file-per-table")
	s.Must("set names utf8, sql_mode=''; use e")
	for name, want := range shown {
		if have := string(s.Query("show create table " + name)[0][1]); !sameLines(have, want) {
			t.Errorf("have\n%s\nwant\n%s", have, want)
		}
		s.Must("insert into e.%s select * from d.%s; insert into e.%s () values ()", name, name, name)
		s.Must("alter table %s add column added_ int", name)
	}
	for _, name := range []string{"own", "sown"} {
		if have := s.Query("select count(*) from e.moved" + name); string(have[0][0]) != "10000" {
			t.Errorf("%s has %s rows", name, have[0][0])
		}
		s.Must("insert into d.%s select * from e.moved%s", strings.ReplaceAll(name, "own", "emptied"), name)
	}
	for _, table := range s.Query("select concat(table_schema, '.', table_name) from information_schema.tables where table_schema in ('d', 'e') and engine = 'innodb'") {
		if check := s.Query("check table " + string(table[0]) + " extended"); string(check[len(check)-1][3]) != "OK" {
			t.Errorf("%s: %q", table[0], check)
		}
	}
	if log := s.Log(); strings.Contains(log, "InnoDB: Error") || strings.Contains(log, "orrupt") {
		t.Errorf("the server's log has\n%s", log)
	}
}

// sameLines compares two definitions, but ignores the order of foreign keys, which MySQL does not keep across a
// restart.
func sameLines(a, b string) bool {
	lines := func(text string) []string {
		all := strings.Split(strings.ReplaceAll(text, ",\n", "\n"), "\n")
		slices.Sort(all)
		return all
	}
	return slices.Equal(lines(a), lines(b))
}

func makeAgain(t *testing.T, dir string, shown map[string]string) {
	t.Helper()
	d, err := datadir.Open(dir, datadir.Options{Write: true})
	if err != nil {
		t.Fatal(err)
	}
	if err := d.CreateSchema("e", 8); err != nil {
		t.Fatal(err)
	}
	for name := range shown {
		n, err := d.Find("d", name)
		if err != nil {
			t.Fatal(err)
		}
		table, err := d.Definition(n)
		if err != nil {
			t.Fatal(err)
		}
		made := *table
		made.Schema = "e"
		rows, err := d.Open(table)
		if err != nil {
			t.Fatal(err)
		}
		details, err := rows.(disk.Describer).Details()
		if err = errors.Join(err, rows.Close()); err != nil {
			t.Fatal(err)
		}
		if err = d.Create(&made, details); err != nil {
			t.Errorf("%s: %v", frm.AppendCreate(nil, table, nil), err)
		}
	}
	moveAndEmpty(t, d)
	if err := d.Close(); err != nil {
		t.Fatal(err)
	}
}

func moveAndEmpty(t *testing.T, d *datadir.Dir) {
	t.Helper()
	for _, name := range []string{"own", "sown", "emptied", "semptied"} {
		n, err := d.Find("d", name)
		if err != nil {
			t.Fatal(err)
		}
		table, err := d.Definition(n)
		if err != nil {
			t.Fatal(err)
		}
		if strings.HasSuffix(name, "own") {
			err = d.Rename(table, &disk.Table{Schema: "e", Name: "moved" + name})
		} else {
			err = d.Truncate(table)
		}
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
		for _, name := range []string{"gone", "back"} { // a dropped table's pages are reused
			made := *table
			made.Schema, made.Name = "e", name
			if err := d.Create(&made, nil); err != nil {
				t.Fatal(err)
			}
			if err := d.Drop(&made); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// TestNewDirectory creates a data directory from scratch. MySQL starts on it, creates tables and stops. Both programs
// then continue to use it.
func TestNewDirectory(t *testing.T) {
	dir := t.TempDir()
	table := &disk.Table{Schema: "n", Name: "t", Engine: "InnoDB", Version: 50509, Collation: 8,
		Columns: []disk.Column{{Name: "id", Type: disk.TypeLong, Length: 11, Flags: disk.FlagSigned | disk.FlagNoDefault, Collation: 8},
			{Name: "v", Type: disk.TypeVarChar, Length: 100, Flags: disk.FlagNullable, Collation: 8}},
		Indexes: []disk.Index{{Name: "PRIMARY", Unique: true, Parts: []disk.KeyPart{{Column: 0}}}, {Name: "v", Parts: []disk.KeyPart{{Column: 1, Length: 20}}}}}
	if err := frm.Layout(table, nil); err != nil {
		t.Fatal(err)
	}
	d, err := datadir.Open(dir, datadir.Options{Write: true})
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(d.CreateSchema("n", 8), d.Create(table, nil)); err != nil {
		t.Fatal(err)
	}
	if schemas, err := d.Schemas(); err != nil || len(schemas) != 1 || schemas[0] != (datadir.Schema{Name: "n"}) {
		t.Errorf("databases: %v (%v)", schemas, err)
	}
	if collation, err := d.SchemaCollation(datadir.Name{Schema: "n", Path: "n/t"}); collation != 8 {
		t.Errorf("collation: %d (%v)", collation, err)
	}
	if err := d.Close(); err != nil {
		t.Fatal(err)
	}
	s := mysqld.Start(t, dir)
	s.Must("insert into n.t values (1, 'one'); create table n.u select * from n.t; alter table n.u engine=innodb, add foreign key (id) references n.t (id)")
	s.Must("set global innodb_fast_shutdown=0")
	if check := s.Query("check table n.t, n.u extended"); string(check[0][3]) != "OK" || string(check[1][3]) != "OK" {
		t.Errorf("%q", check)
	}
	if log := s.Log(); strings.Contains(log, "InnoDB: Error") || strings.Contains(log, "orrupt") {
		t.Errorf("the server's log has\n%s", log)
	}
	s.Stop()
	if d, err = datadir.Open(dir, datadir.Options{Write: true}); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(d.Truncate(table), d.Drop(table), d.Close()); err != nil {
		t.Error(err)
	}
}

// Panda gives each table that it rebuilds a file of its own, so it must not rebuild a table of the system tablespace
// over a restored .ibd file.
func TestRebuildKeepsAForeignFile(t *testing.T) {
	path := mysqld.NewDir(t)
	s := mysqld.Start(t, path, "--innodb-fast-shutdown=0")
	s.Must("set global innodb_file_per_table=0; create database d; create table d.t (a int) engine=innodb")
	s.Stop()
	dir, err := datadir.Open(path, datadir.Options{Write: true})
	if err != nil {
		t.Fatal(err)
	}
	defer dir.Close()
	table, err := dir.Definition(datadir.Name{Schema: "d", Table: "t", Path: "d/t"})
	if err == nil {
		err = errors.Join(dir.CheckNewStorage(table, table, nil), os.WriteFile(path+"/d/t.ibd", []byte("mine"), 0o600))
	}
	if err != nil {
		t.Fatal(err)
	}
	if err := dir.CheckNewStorage(table, table, nil); err == nil || !strings.Contains(err.Error(), "would overwrite") {
		t.Errorf("got %v", err)
	}
}
