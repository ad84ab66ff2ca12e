package mysqlfiles

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// partitions lists ways to partition a table that has an id, a number and a text.
var partitions = []string{
	"engine=innodb partition by range (id) (partition p0 values less than (100), partition `p-1` values less than (300), partition p2 values less than maxvalue)",
	"engine=innodb partition by hash (id) partitions 5",
	"engine=myisam partition by hash (id) partitions 3",
	"engine=myisam partition by range (id) subpartition by hash (id) subpartitions 2 (partition p0 values less than (200), partition p1 values less than maxvalue)",
	"engine=innodb partition by list (id % 4) (partition a values in (0,1), partition b values in (2,3))",
	"engine=innodb partition by key (id) partitions 2",
}

// TestPartitionedAndMergeTables reads tables whose rows are spread over several tables: partitioned tables and MERGE tables.
func TestPartitionedAndMergeTables(t *testing.T) {
	dir := mysqld.NewDir(t)
	s := mysqld.Start(t, dir, "--innodb-file-per-table")
	s.Must("set names utf8; create database corpus; use corpus")
	var tables []expected
	expect := func(name, create string) {
		e := expected{text: tableText{name: name, create: create}}
		for _, index := range []string{"primary", "k", "v"} {
			order := map[string]string{"primary": "id", "k": "k, id", "v": "left(v,3), id"}[index]
			e.answers = append(e.answers, answer{index: index, rows: s.Query(fmt.Sprintf("select * from %s order by %s", name, order))})
		}
		tables = append(tables, e)
	}
	const columns = "(id int primary key, k int, v varchar(20) character set utf8, key k (k,id), key v (v(3),id)) "
	for i, how := range partitions {
		name := fmt.Sprintf("p%d", i)
		s.Must("create table %s %s %s", name, columns, how)
		s.Must("insert into %s values (1, 1, 'abc')", name)
		for j := range 9 {
			s.Must("insert into %s select id + %d, floor(rand(id+%d)*100) - 50, elt(1+floor(rand(id+%d)*4), null, 'äÖx', 'Aoxy', 'b') from %s", name, 1<<j, j, j, name)
		}
		s.Must("delete from %s where id %% 7 = 0", name)
		expect(name, how)
	}
	s.Must("create table m1 " + columns + "engine=myisam; create table m2 " + columns + "engine=myisam")
	s.Must("%s", "insert into m1 select * from p0 where id % 2 = 0; insert into m2 select * from p0 where id % 2 = 1")
	s.Must("create database other; create table other.m3 " + columns + "engine=myisam; insert into other.m3 values (1000, -1000, 'zz')")
	s.Must("create table m " + columns + "engine=merge union=(m1,m2,other.m3) insert_method=first")
	expect("m", "merge")
	s.Must("create table memory (a int) engine=memory; insert into memory values (1)")
	s.Must("create table d1 (d datetime) engine=myisam default charset utf8; create table d2 like d1; insert into d2 values ('2012-01-02')")
	s.Must("create table d (d datetime) engine=merge union=(d1,d2) default charset utf8") // the dates of d2 are latin1 in its file
	tables = append(tables, expected{text: tableText{name: "d"}, answers: []answer{{rows: s.Query("select * from d")}}})
	s.Must("create table c (a int not null) engine=csv; insert into c values (1)")
	s.Stop()
	d, err := datadir.Open(dir, datadir.Options{Write: true})
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	for _, e := range append(tables, expected{text: tableText{name: "memory"}, answers: []answer{{}}}) {
		t.Run(e.text.name, func(t *testing.T) { compareTable(t, d, &e) })
	}
	os.Remove(filepath.Join(dir, "corpus", "p1.par")) // an export must read the table without its .par file
	reader, err := datadir.Open(dir, datadir.Options{Force: true})
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	compareTable(t, reader, &tables[1])
}

// TestPacked reads tables that myisampack has compressed.
func TestPacked(t *testing.T) {
	testenv.LongOnly(t)
	tools := filepath.Join(mysqld.Home(t, "mariadb"), "usr", "bin")
	dir := mysqld.NewDir(t)
	s := mysqld.Start(t, dir)
	s.Must("set names utf8mb4, time_zone='+00:00', sql_mode=''; create database corpus; use corpus")
	var tables []expected
	seed := testenv.Seed(t)
	for i := range testenv.Scale(30, 500) {
		g := newGenerator(seed + uint64(i) + 1e6)
		text, ok := fillTable(s, g, fmt.Sprintf("t%d", i), "MyISAM")
		if !ok {
			continue
		}
		s.Must("repair table %s", text.name) // 5.5.9 orders some keys differently when it inserts them one by one than when a tool sorts them
		if len(s.Query("select 1 from "+text.name+" limit 3")) == 3 {
			tables = append(tables, expected{text: text})
		}
	}
	s.Must("create table few (a int, b char(9), c varchar(300), d text, e int not null) engine=myisam")
	s.Must("insert into few values (1, 'x', 'y', 'z', 0), (2, 'x', 'yy', '', 0), (70000, '', null, null, 0), (1, ' x', 'y', 'z', 0), (1, 'x', 'y', 'z', 0)")
	tables = append(tables, expected{text: tableText{name: "few"}})
	s.Stop()
	packed := 0
	for _, e := range tables {
		index := filepath.Join(dir, "corpus", e.text.name+".MYI")
		if out, err := exec.Command(filepath.Join(tools, "myisampack"), "-f", "-s", index).CombinedOutput(); err != nil {
			t.Logf("not packed: %s: %s", e.text.name, out)
			continue
		}
		if out, err := exec.Command(filepath.Join(tools, "myisamchk"), "-rq", "-s", index).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v: %s", e.text.name, err, out)
		}
		clearSkipNulls(t, index)
		packed++
	}
	if packed < len(tables)/2 {
		t.Fatalf("only %d of %d tables could be packed", packed, len(tables))
	}
	// The answers come from the packed tables, because myisampack can change values: it turns blank ucs2 into zeros.
	s = mysqld.Start(t, dir)
	s.Must("set names utf8mb4, time_zone='+00:00', sql_mode=''; use corpus")
	for i := range tables {
		tables[i].ask(s, newGenerator(seed+uint64(i)))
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

// TestTexts re-encodes the files of views and triggers and all other text files, and prints views.
func TestTexts(t *testing.T) {
	dir := mysqld.NewDir(t)
	s := mysqld.Start(t, dir)
	s.Must("set names utf8, sql_mode='ansi_quotes'; create database v collate utf8_polish_ci; create database `odd-näme`; use v")
	s.Must(`create table t (a int, b varchar(10)) engine=myisam`)
	s.Must(`create table p (a int) engine=innodb partition by range (a) subpartition by hash (a) subpartitions 2 (partition x values less than (5), partition "y-z" values less than maxvalue)`)
	s.Must(`create table u like t; create table m (a int, b varchar(10)) engine=merge union=(t,u) insert_method=last`)
	views := []string{
		`create view v1 as select a, b from t where b <> 'it''s\n' and a > 1`,
		`create algorithm=merge sql security invoker view v2 as select * from v1 where a < 10 with cascaded check option`,
		`create algorithm=temptable definer='me'@'%' view v3 as select count(*) n, 'żółw' as "ü" from t group by b`,
		`create view v4 as select * from t where a = 1 with local check option`,
		"set names latin1; create view v5 as select '\xe9''\xff\\\\' `\xe9`, `\xfc`.a from t `\xfc`; set names utf8", // created by a client that does not use UTF-8
	}
	for _, v := range views {
		s.Must("%s", v)
	}
	s.Must(`create trigger one before insert on t for each row set new.a = new.a + 1, new.b = 'ü\n'`)
	s.Must(`set sql_mode=''; create definer='me'@'localhost' trigger two after delete on t for each row begin set @a = "x"; set @b = 'y'; end`)
	shown := map[string]string{}
	s.Must("use mysql")
	for i := range views {
		name := fmt.Sprintf("v%d", i+1)
		shown[name] = string(s.Query("show create view v." + name)[0][1])
	}
	s.Stop()
	d, err := datadir.Open(dir, datadir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	for name, want := range shown {
		v, err := d.View(datadir.Name{Schema: "v", Table: name, Path: "v/" + name})
		if err != nil {
			t.Fatal(err)
		}
		if have := string(frm.AppendCreateView(nil, v, "v", name)); have != want {
			t.Errorf("have\n%s\nthe server\n%s", have, want)
		}
	}
	compareTexts(t, dir)
}

// compareTexts re-encodes the text files of a directory, and compares the results with the files.
func compareTexts(t *testing.T, dir string) {
	kinds := map[string]func([]byte) ([]byte, error){
		".TRG": func(b []byte) ([]byte, error) { l, err := frm.ParseTriggers(b); return frm.AppendTriggers(nil, l), err },
		".TRN": func(b []byte) ([]byte, error) {
			name, err := frm.ParseTriggerTable(b)
			return frm.AppendTriggerTable(nil, name), err
		},
		".par": func(b []byte) ([]byte, error) {
			l, err := frm.ParsePartitions(b)
			return frm.AppendPartitions(nil, l), err
		},
		".MRG": func(b []byte) ([]byte, error) { u := frm.ParseUnion(b); return frm.AppendUnion(nil, &u), nil },
		".opt": func(b []byte) ([]byte, error) { return frm.AppendSchema(nil, frm.ParseSchema(b)), nil },
		".frm": func(b []byte) ([]byte, error) {
			v, err := frm.ParseView(b)
			if err != nil {
				return b, errors.Unwrap(err) // the file defines a table, not a view
			}
			return frm.AppendView(nil, v), nil
		},
	}
	seen := map[string]int{}
	files, err := filepath.Glob(filepath.Join(dir, "*", "*"))
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		again := kinds[filepath.Ext(file)]
		want, err := os.ReadFile(file)
		if again == nil || err != nil || strings.HasPrefix(string(want), "\xfe\x01") {
			continue
		}
		seen[filepath.Ext(file)]++
		if have, err := again(want); err != nil || !bytes.Equal(have, want) {
			t.Errorf("%s: %v\nhave\n%s\nthe server\n%s", file, err, have, want)
		}
	}
	if len(seen) != len(kinds) {
		t.Errorf("only %v were found", seen)
	}
}
