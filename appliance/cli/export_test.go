package cli

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// The statements in `exported` create a database with every kind of object and value that a dump must represent.
var exported = []string{
	"create database shop default charset utf8 collate utf8_polish_ci", "use shop",
	"create table parent (id int auto_increment primary key, name varchar(20) not null) engine=innodb",
	"insert into parent (name) values ('żółw'), ('it''s\\n\\\\'), (''), (concat(char(0),char(26),'\"'))",
	"create table child (p int, constraint up foreign key (p) references parent (id) on delete cascade) engine=innodb",
	"insert into child values (1), (null), (3)",
	"create table types (i bigint unsigned, f float, d double, n decimal(20,5), t time, dt datetime, ts timestamp null, y year, b bit(9), bl blob, g point, e enum('a','ü'), s set('x','y'), l varchar(10) character set latin1, u char(5) character set ucs2) engine=myisam",
	"insert into types values (18446744073709551615, 1234567.8, 1e-300, '-1.5', '-800:00:01', '0000-00-00', '2001-02-03 04:05:06', 2000, b'100000001', 0x00ff, point(1,2), 'ü', 'x,y', 'é', '日本')",
	"insert into types (bl, l) values ('', 0x81), (null, null)",
	"create table parts (id int primary key) engine=innodb partition by hash (id) partitions 3",
	"insert into parts values (1), (2), (3), (4)",
	"create table one (a int) engine=myisam; create table both_ (a int) engine=merge union=(one) insert_method=last; insert into one values (7)",
	"create view b_first as select name from parent where id > 1",
	"create view a_second as select name n from b_first",
	"create table log (what varchar(30)) engine=myisam",
	"create trigger t after insert on parent for each row begin insert into log values (concat('ü;', new.name)); end",
	"create function twice(a varchar(20)) returns varchar(40) charset utf8 deterministic return concat(a, 'ü', a)",
	"set sql_mode='traditional', collation_connection=latin1_german1_ci; create procedure p(in a int) begin select ';', a; end; set names utf8, sql_mode=''",
	"create event e on schedule every 1 day starts '2030-01-01 00:00:00' disable do delete from log",
	"create view c_third as select twice('a') t",
	"create procedure noted() select 1 -- the end",
	"set names latin1; create view latin as select '\xe9' `\xe9`; create event latin on schedule every 1 day disable do select '\xe9'", "set names utf8",
	"create table `v/1.0` (a int)", "create table `v_1.0` (a int)", "create table `V_1.0` (a int); insert into `V_1.0` values (1)",
	"create database `empty.db` charset latin2", "create database sys", // not a system database before 5.7
	"create database large", "create table large.a (b longblob)", "create table large.b like large.a", "insert into large.a values (repeat('x', 2000000))",
	"create table large.c like large.a", "insert into large.c values (repeat('x', 250000)), (repeat('y', 300000))",
	"create table codes (c varchar(3) charset cp932, u char(2) charset ucs2, e enum('','x'), s set('','x'), m enum(0xED40) charset cp932)",
	"insert into codes values (0xED40, 0xD83DDE00, 'bad', 1, 1), (0xFA5C, 'a', '', 0, 1)", // two codes of one character
	"set names utf8 collate utf8_bin; create view exact as select 'a' = 'A' q; set names utf8",
	"alter database shop charset latin2; create function older(a char(1)) returns char(20) charset utf8 deterministic return collation(a)",
	"alter database shop charset utf8 collate utf8_polish_ci",
	"create table `odd ``n/ame-ß` (`a b` int) engine=myisam comment 'x''y'; insert into `odd ``n/ame-ß` values (1)",
}

// runScript runs a script as the mysql client would, including DELIMITER.
func runScript(s *mysqld.Server, script string) {
	end, statement := ";\n", ""
	for line := range strings.Lines(script) {
		if delimiter, ok := strings.CutPrefix(line, "DELIMITER "); ok {
			end = strings.TrimSpace(delimiter) + "\n"
			continue
		}
		if statement += line; strings.HasSuffix(statement, end) {
			s.Must("%s", strings.TrimSuffix(statement, end))
			statement = ""
		}
	}
}

// state returns the database's complete definitions and rows on a server.
func state(s *mysqld.Server) string {
	var b strings.Builder
	for _, row := range s.Query("select table_name, table_type from information_schema.tables where table_schema='shop' order by binary table_name") {
		name := "shop.`" + strings.ReplaceAll(string(row[0]), "`", "``") + "`"
		fmt.Fprintf(&b, "%s\n%q\n", s.Query("show create table " + name)[0][1], s.Query("select * from "+name))
	}
	fmt.Fprintf(&b, "%q\n", s.Query("select hex(c), hex(u), e+0, s+0, m+0, shop.older('') from shop.codes"))
	fmt.Fprintf(&b, "%q\n", s.Query("select trigger_name, action_statement, sql_mode, definer, collation_connection from information_schema.triggers"))
	for _, program := range []string{"function twice", "procedure p", "procedure noted", "event e", "event latin"} {
		row := s.Query("use shop; show create " + program)[0]
		fmt.Fprintf(&b, "%q\n", slices.Delete(row, len(row)-3, len(row)-2)) // ignore the client's character set, because a dump is in UTF-8
	}
	for _, row := range s.Query("select schema_name, default_collation_name from information_schema.schemata") {
		fmt.Fprintf(&b, "%q\n", row)
	}
	return b.String()
}

// TestExport exports a data directory as SQL, and loads the output into another server.
func TestExport(t *testing.T) {
	dir := mysqld.NewDir(t)
	s := mysqld.Start(t, dir, "--innodb-file-per-table")
	s.Must("set names utf8, time_zone='+00:00', sql_mode=''")
	for _, statement := range exported {
		s.Must("%s", statement)
	}
	want := state(s)
	run := func(wantCode int, args ...string) string {
		t.Helper()
		var stdout, stderr bytes.Buffer
		if code := Main(append([]string{"panda", "export", dir}, args...), &stdout, &stderr); code != wantCode {
			t.Fatalf("%v: exit code %d: %s", args, code, stderr.String())
		}
		return stdout.String() + stderr.String()
	}
	if !strings.Contains(run(1), "a MySQL server is running") {
		t.Error("a running server's directory is not refused")
	}
	s.Stop()
	load := func(scripts ...string) {
		t.Helper()
		s := mysqld.Start(t, mysqld.NewDir(t), "--innodb-file-per-table")
		for _, script := range scripts {
			runScript(s, script)
		}
		s.Must("set names utf8, time_zone='+00:00'")
		if have := state(s); have != want {
			t.Errorf("have\n%s\nwant\n%s", have, want)
		}
		s.Stop()
	}
	load(run(0))

	folder := filepath.Join(t.TempDir(), "out")
	run(0, "--output", folder)
	files, err := filepath.Glob(filepath.Join(folder, "*.sql"))
	if err != nil || len(files) != 29 {
		t.Fatalf("%q (%v)", files, err)
	}
	var stderr bytes.Buffer
	if Main([]string{"panda", "export", dir, "large"}, fullDisk{}, &stderr); stderr.String() != "panda: export: no space\n" {
		t.Errorf("to a full disk: %s", stderr.String())
	}
	for statement := range strings.SplitSeq(run(0, "large.c"), ";\n") {
		if len(statement) >= 1<<20 {
			t.Errorf("a statement of two rows has %d bytes", len(statement))
		}
	}
	if have := run(64, "a_second", "--format", "csv"); !strings.Contains(have, "shop.a_second is a view") {
		t.Error(have)
	}
	if !strings.Contains(run(64, "--format", "csv"), "name one") {
		t.Error("several tables as CSV on standard output are not refused")
	}
	const csv = "id,name\n1,żółw\n2,\"it's\n\\\"\n3,\"\"\n4,\"\x00\x1a\"\"\"\n"
	if have := run(0, "shop.parent", "--format", "csv"); have != csv {
		t.Errorf("have %q, want %q", have, csv)
	}
	exportPaths(t, dir)
}

func TestExportLoadsWithoutAutocommit(t *testing.T) {
	dir := mysqld.NewDir(t)
	s := mysqld.Start(t, dir)
	s.Must("create database d; create table d.t (a int) engine=innodb; insert into d.t values (7)")
	s.Stop()
	script := expectOutput(t, 0, "INSERT", "export", dir, "d")
	s = mysqld.Start(t, dir)
	s.Must("drop database d; set autocommit = 0")
	runScript(s, script)
	s.Must("rollback") // as the end of the connection does
	if rows := s.Query("select a from d.t"); len(rows) != 1 {
		t.Errorf("the table has the rows %q", rows)
	}
}

func TestLoadWarnsOfIncompleteExport(t *testing.T) {
	dir := mysqld.NewDir(t)
	expectOutput(t, 0, "", "sql", dir, "-e", "create database d; create table d.a (n int); create table d.b (n int)")
	whole := expectOutput(t, 0, "CREATE TABLE", "export", dir, "d")
	for script, isCut := range map[string]bool{whole: false, whole[:strings.LastIndex(whole, "CREATE TABLE")]: true} {
		if out := expectOutput(t, 0, "", "sql", mysqld.NewDir(t), "-e", script); strings.Contains(out, "cut off") != isCut {
			t.Errorf("%s\nprints %q", script, out)
		}
	}
}

type fullDisk struct{}

func (fullDisk) Write([]byte) (int, error) { return 0, errors.New("no space") }

// exportPaths selects one table by each kind of path that a user might give.
func exportPaths(t *testing.T, dir string) {
	lone := filepath.Join(t.TempDir(), "child.ibd") // without its definition
	if err := os.Link(filepath.Join(dir, "shop", "child.ibd"), lone); err != nil {
		t.Fatal(err)
	}
	damaged := filepath.Join(t.TempDir(), "child.ibd")
	for _, end := range []string{".ibd", ".frm"} {
		data, err := os.ReadFile(filepath.Join(dir, "shop", "child"+end))
		if err != nil {
			t.Fatal(err)
		}
		data[len(data)/2+100] ^= 1 // in an .ibd file this is in the fourth page, which holds the rows
		if end == ".frm" {
			data[len(data)/2+100] ^= 1
		}
		if err = os.WriteFile(strings.TrimSuffix(damaged, ".ibd")+end, data, 0o640); err != nil {
			t.Fatal(err)
		}
	}
	open := filepath.Join(t.TempDir(), "one.frm") // as a crash leaves it
	for _, end := range []string{".frm", ".MYD", ".MYI"} {
		data, err := os.ReadFile(filepath.Join(dir, "shop", "one"+end))
		if err != nil {
			t.Fatal(err)
		}
		if end == ".MYI" {
			data[25] = 1 // mark the table as open
		}
		if err = os.WriteFile(strings.TrimSuffix(open, ".frm")+end, data, 0o640); err != nil {
			t.Fatal(err)
		}
	}
	rowless := t.TempDir()
	if err := os.Link(filepath.Join(dir, "shop", "child.frm"), filepath.Join(rowless, "child.frm")); err != nil {
		t.Fatal(err)
	}
	var stdout, stderr bytes.Buffer
	if code := Main([]string{"panda", "export", "--force", rowless}, &stdout, &stderr); code != 1 || !strings.Contains(stdout.String(), "CREATE TABLE `child`") {
		t.Errorf("a .frm file without its data: exit code %d, %s%s", code, stdout.String(), stderr.String())
	}
	const json = `{"p":1}` + "\n" + `{"p":null}` + "\n" + `{"p":3}` + "\n"
	for _, c := range []struct{ path, table, want string }{
		{dir, "shop.child", json},
		{dir, "child", json},
		{dir, "Shop.Child", json},
		{dir, "shop.V_1.0", `{"a":1}` + "\n"},
		{dir, "V_1.0", `{"a":1}` + "\n"},
		{dir, "nothing", "no such table or database"},
		{dir + "/shop", "child", json},
		{dir + "/shop/child.ibd", "", json},
		{dir + "/shop/parts#P#p1.ibd", "", `{"id":3}` + "\n" + `{"id":1}` + "\n" + `{"id":4}` + "\n" + `{"id":2}` + "\n"},
		{lone, "", "child.frm, is not in the same folder"},
		{damaged, "", "--force skips"},
		{open, "", "run mysqlcheck"},
	} {
		args := []string{"panda", "export", "--format", "json", c.path}
		if c.table != "" {
			args = append(args, c.table)
		}
		var stdout, stderr bytes.Buffer
		Main(args, &stdout, &stderr)
		if have := stdout.String() + stderr.String(); have != c.want && (c.want[0] == '{' || !strings.Contains(have, c.want)) {
			t.Errorf("%q: have %q, want %q", args, have, c.want)
		}
	}
}

func TestExportOfAnotherTablesFiles(t *testing.T) {
	dir := mysqld.NewDir(t)
	if err := os.Rename(dir+"/mysql/host.frm", dir+"/mysql/db.frm"); err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	if Main([]string{"panda", "export", dir, "mysql.db"}, &out, &out) != 1 || strings.Contains(out.String(), "--force") || !strings.Contains(out.String(), "put back the .frm") {
		t.Error(out.String())
	}
}
