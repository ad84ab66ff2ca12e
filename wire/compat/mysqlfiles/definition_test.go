package mysqlfiles

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// definitions are options, keys and partitions that random tables do not have.
var definitions = []string{
	"(a int) engine=innodb comment='it''s'",
	"(a int comment 'eine Spalte, żółw') engine=myisam comment='" + strings.Repeat("long ", 60) + "'",
	"(a int, b int, key k (a) comment 'a key', key l (b) using btree, unique u (a,b) using hash) engine=memory",
	"(a int primary key, b varchar(20), c text, fulltext (b,c), fulltext f (c)) engine=myisam",
	"(g geometry not null, p point, spatial key (g)) engine=myisam",
	"(a int) engine=myisam max_rows=1 min_rows=1",
	"(a int) engine=myisam max_rows=1000000 min_rows=7 avg_row_length=99 pack_keys=1 checksum=1 delay_key_write=1 row_format=fixed",
	"(a varchar(10)) engine=myisam pack_keys=0 row_format=dynamic",
	"(a int, key k (a) key_block_size=8) engine=myisam key_block_size=4",
	"(a int not null default 7, b varchar(9) default 'x''\\\\y\\n', c decimal(9,3) not null default '-1.5', d bit(9) default b'101', e enum('a','b','ü') not null default 'ü', f set('x','y') default 'x,y', g timestamp default current_timestamp, h timestamp default '2001-01-01 00:00:00', i date default '2000-01-01', j float default 1.5, k int(5) zerofill default 3, l char(3) not null default '') engine=innodb default charset=utf8",
	"(a timestamp, b timestamp, c timestamp null default null) engine=innodb",
	"(a timestamp not null default 0 on update current_timestamp) engine=innodb",
	"(a int, b enum('x','y'), c enum('x','y'), d set('x','y'), e enum('x','z') character set ucs2, f enum('a,b','\\'','')) engine=innodb",
	"(a int auto_increment primary key) engine=innodb auto_increment=100 collate utf8_polish_ci",
	"(`odd ``name` int, `Ünï` int, `a b` int, key `k ``1` (`odd ``name`)) engine=innodb default charset=cp1251 collate cp1251_bin",
	"(id int, d date) engine=innodb partition by range (id) (partition p0 values less than (10), partition p1 values less than maxvalue)",
	"(id int) engine=myisam partition by hash (id) partitions 4",
	"(id int, v varchar(10)) engine=innodb partition by range columns (v) (partition a values less than ('m') comment 'first', partition z values less than (maxvalue))",
	"(id int, y int) engine=innodb partition by range (y) subpartition by hash (id) subpartitions 2 (partition p0 values less than (10), partition p1 values less than maxvalue)",
	"(id int primary key) engine=innodb partition by key () partitions 3",
	"(id int) engine=innodb partition by list (id) (partition p0 values in (1,2,null), partition p1 values in (3))",
	"(a int) engine=csv", "(a int not null) engine=csv", "(a int) engine=archive", "(a int) engine=blackhole",
	"(id int) engine=mrg_myisam union=(d5) insert_method=last",
	"(a tinyblob, b blob, c mediumblob, d longblob, e tinytext, f text, g mediumtext, h longtext, i point, j polygon) engine=innodb",
	"(a varchar(100), key (a(10)), key b (a(5))) engine=innodb default charset=utf8",
	"(a int, b int, key (a), key (b), constraint first foreign key (a) references d.parent (id) on delete cascade on update set null, foreign key (b) references d.parent (id) on update no action) engine=innodb",
	"(a int, b varchar(5), key (a,b), foreign key `a-b` (a,b) references d.parent (x,y)) engine=innodb",
	"(a smallint unsigned auto_increment, b int, primary key (b,a), key (a)) engine=innodb",
	"(a int auto_increment, key (a)) engine=myisam auto_increment=1000",
}

// TestDefinitions checks that panda rewrites .frm files byte for byte, and that it gives the same text for SHOW CREATE
// TABLE.
func TestDefinitions(t *testing.T) {
	dir := mysqld.NewDir(t)
	const setup = "set names utf8, time_zone='+00:00', sql_mode=''; create database if not exists d; use d"
	s := mysqld.Start(t, dir, "--innodb-file-per-table")
	s.Must(setup)
	s.Must("create table parent (id int primary key, x int, y varchar(5), key (x,y)) engine=innodb")
	made := []string{"parent"}
	show := func(name string) { made = append(made, name) }
	for i, d := range definitions {
		name := fmt.Sprintf("d%d", i)
		if err := s.Each("create table "+name+" "+d, nil); err != nil {
			t.Logf("refused: %v: %s", err, d)
			continue
		}
		show(name)
	}
	columns := make([]string, 900)
	for i := range columns {
		columns[i] = fmt.Sprintf("column_with_a_rather_long_name_that_takes_room_%d int", i)
	}
	s.Must("create table many (%s) engine=myisam", strings.Join(columns, ","))
	show("many")
	g := newGenerator(testenv.Seed(t))
	for i := range testenv.Scale(40, 1000) {
		name := fmt.Sprintf("r%d", i)
		table := g.table(name, pick(g, "InnoDB", "MyISAM"))
		if s.Each(table.create, nil) == nil {
			show(name)
			s.Each(g.insert(&table, 5), nil)
		}
	}
	s.Stop()
	s = mysqld.Start(t, dir, "--innodb-file-per-table") // at startup, MySQL recomputes the next AUTO_INCREMENT values
	s.Must(setup)
	shown := map[string]string{}
	for _, name := range made {
		shown[name] = string(s.Query("show create table " + name)[0][1])
	}
	s.Stop()
	d, err := datadir.Open(dir, datadir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	for name, want := range shown {
		compareDefinition(t, d, name, want)
	}
	compareFiles(t, dir)
}

func compareDefinition(t *testing.T, d *datadir.Dir, name, want string) {
	t.Helper()
	n, err := d.Find("d", name)
	if err != nil {
		t.Errorf("%v", err)
		return
	}
	table, err := d.Definition(n)
	if err != nil {
		t.Errorf("%s: %v", name, err)
		return
	}
	var details *disk.Details
	if rows, err := d.Open(table); err == nil {
		if describer, ok := rows.(disk.Describer); ok {
			if details, err = describer.Details(); err != nil {
				t.Errorf("%s: %v", name, err)
			}
		}
		rows.Close()
	}
	have := string(frm.AppendCreate(nil, table, details))
	if have != want {
		t.Errorf("have\n%.3000s\nthe server\n%.3000s", have, want)
	}
}

// compareFiles re-encodes every .frm file of a directory, and compares the result with the file.
func compareFiles(t *testing.T, dir string) {
	files, err := filepath.Glob(filepath.Join(dir, "*", "*.frm"))
	if err != nil || len(files) < 30 {
		t.Fatalf("%d files (%v)", len(files), err)
	}
	for _, file := range files {
		want, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		table, err := frm.Parse(want)
		if errors.Is(err, frm.ErrView) {
			continue
		}
		if err != nil {
			t.Errorf("%s: %v", file, err)
			continue
		}
		compareLayout(t, file, table, want)
		have, err := frm.Append(nil, table)
		if err != nil || !bytes.Equal(have, want) {
			at := 0
			for at < min(len(have), len(want)) && have[at] == want[at] {
				at++
			}
			t.Errorf("%s: the re-encoded file differs from byte %d on; the sizes are %d and %d (%v)", file, at, len(have), len(want), err)
		}
	}
}
