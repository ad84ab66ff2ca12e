package mysqlfiles

import (
	"bytes"
	"errors"
	"fmt"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/innodb"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// longest is the size of the longest value that is compared. 5.5.9 sends at most 64 MB here.
const longest = 20 << 20

// TestLimits reads very long values, an empty table, and a table with many rows.
func TestLimits(t *testing.T) {
	testenv.Slow(t)
	many := 1 << 14
	if testenv.Long() {
		many = 1 << 20
	}
	dir := mysqld.NewDir(t)
	s := mysqld.Start(t, dir, "--innodb-file-format=Barracuda", "--innodb-file-per-table", "--innodb-log-file-size=64M", "--innodb-flush-log-at-trx-commit=0")
	s.Must("create database corpus; use corpus; set sql_mode=''")
	formats := []string{"engine=innodb", "engine=innodb row_format=dynamic", "engine=innodb row_format=compressed key_block_size=8", "engine=myisam"}
	for i, format := range formats {
		s.Must("create table long%d (id int primary key, a longblob, b longtext character set utf8) %s", i, format)
		s.Must("create table empty%d like long%d", i, i)
		s.Must("insert into long%d values (1, repeat('0123456789abcdef', %d), repeat('ü', 70000)), (2, '', null), (3, null, 'x')", i, longest/16)
		s.Must("create table many%d (id int primary key, k int, key k (k)) %s", i, format)
		s.Must("insert into many%d values (0, 0)", i)
		for n := 1; n < many; n *= 2 {
			s.Must("insert into many%d select id + %d, (id + %d) * 7919 %% %d from many%d", i, n, n, many, i)
		}
	}
	s.Stop()
	d, err := datadir.Open(dir, datadir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	value := bytes.Repeat([]byte("0123456789abcdef"), longest/16)
	for i, format := range formats {
		long := readAll(t, d, fmt.Sprintf("long%d", i), -1, func(n int, row *disk.Row) {
			if n == 0 && (!bytes.Equal(row.Values[1], value) || !bytes.Equal(row.Values[2], bytes.Repeat([]byte("ü"), 70000))) {
				t.Errorf("%s: the long values are of %d and %d bytes, or differ", format, len(row.Values[1]), len(row.Values[2]))
			}
		})
		if long != 3 {
			t.Errorf("%s: %d rows", format, long)
		}
		for index := -1; index < 1; index++ {
			if n := readAll(t, d, fmt.Sprintf("empty%d", i), index, nil); n != 0 {
				t.Errorf("%s: an empty table has %d rows", format, n)
			}
		}
		for index := -1; index < 2; index++ {
			n := readAll(t, d, fmt.Sprintf("many%d", i), index, func(n int, row *disk.Row) {
				if column := max(index, 0); row.Form.Int(row.Values[column]) != int64(n) { // both columns have each number once
					t.Fatalf("%s, key %d: row %d has %d", format, index, n, row.Form.Int(row.Values[column]))
				}
			})
			if n != many {
				t.Errorf("%s, key %d: %d rows, want %d", format, index, n, many)
			}
		}
	}
}

// readAll counts a table's rows.
func readAll(t *testing.T, d *datadir.Dir, name string, index int, each func(n int, row *disk.Row)) (n int) {
	t.Helper()
	rows := openTable(t, d, "corpus", name)
	defer rows.Close()
	cursor, err := rows.Scan(&disk.Scan{Index: index})
	if err != nil {
		t.Fatal(err)
	}
	defer cursor.Close()
	for ; ; n++ {
		row, err := cursor.Next()
		if err != nil {
			t.Fatalf("%s: row %d: %v", name, n, err)
		}
		if row == nil {
			return n
		}
		if each != nil {
			each(n, row)
		}
	}
}

// TestUnclean checks that a directory whose server was killed is refused, or read without recovery.
func TestUnclean(t *testing.T) {
	dir := mysqld.NewDir(t)
	s := mysqld.Start(t, dir)
	s.Must("create database corpus; use corpus; create table t (id int primary key) engine=innodb; insert into t values (1), (2)")
	s.Must("create table m (id int primary key) engine=myisam; insert into m values (1)")
	s.Must("begin; insert into t values (3)")
	s.Kill()
	d, err := datadir.Open(dir, datadir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	name := datadir.Name{Schema: "corpus", Table: "t", Path: "corpus/t"}
	table, err := d.Definition(name)
	if err != nil {
		t.Fatal(err)
	}
	if _, err = d.Open(table); !errors.Is(err, innodb.ErrUnclean) {
		t.Errorf("a killed server's table: %v", err)
	}
	d.Close()
	if d, err = datadir.Open(dir, datadir.Options{Force: true}); err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	if d.Unclean() == nil {
		t.Error("there is no warning that rows may be missing")
	}
	if rows, err := d.Open(table); err != nil {
		t.Logf("the table was only in the log: %v", err)
	} else {
		rows.Close()
	}
}
