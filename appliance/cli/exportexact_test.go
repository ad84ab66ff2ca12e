package cli

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// expectSameAfterLoad exports the database d, loads it into a new server, and compares the results of the queries.
func expectSameAfterLoad(t *testing.T, dir string, s *mysqld.Server, queries []string) {
	t.Helper()
	results := func(s *mysqld.Server) (all []string) {
		s.Must("set names utf8, sql_mode = ''; use d")
		for _, query := range queries {
			all = append(all, fmt.Sprintf("%q", s.Query(query)))
		}
		return all
	}
	want := results(s)
	s.Stop()
	script := expectOutput(t, 0, "", "export", dir, "d")
	s = mysqld.Start(t, mysqld.NewDir(t))
	runScript(s, script)
	for i, have := range results(s) {
		if have != want[i] {
			t.Errorf("%s\nhave %s\nwant %s", queries[i], have, want[i])
		}
	}
}

func TestExportKeepsValues(t *testing.T) {
	testenv.Slow(t)
	dir := mysqld.NewDir(t)
	s := mysqld.Start(t, dir)
	s.Must("set names utf8, sql_mode = ''; create database d; use d")
	s.Must("create table f (f float default 1234567, d double(255,0)); insert into f values (7.038530691851209e-26, 1e200)")
	s.Must("create table y (y year(2)); insert into y values (1950), (2000), (2100), (3000)")
	s.Must("create table e (a enum('e','x','é') charset utf8, b set('a','A'), c enum('a',0x81) charset cp1250, d set('a',0xff) charset binary)")
	s.Must("insert into e values (3, 2, 2, 3), (0, 0, 0, 0)")
	s.Must("create table p (a char(1) charset sjis default 0x5c, b enum(0x81) charset cp1250 default 0x81, y year(2) default 1950) partition by list columns (a) (partition p values in (_sjis 0x5c))")
	s.Must("create table n (n int); insert into n values (0)")
	for n := 1; n < 256; n *= 2 {
		s.Must("insert into n select n + %d from n", n)
	}
	queries := []string{
		"select f + 0e0, d = 1e200, default(f) + 0e0 from f",
		"create temporary table z select * from y; alter table z modify y year(4); select * from z",
		"select a + 0, b + 0, c + 0, d + 0, hex(c), hex(d) from e",
		"insert into p values (); create temporary table q select * from p; delete from p; alter table q modify y year(4); select hex(a), hex(b), y from q",
	}
	for _, row := range s.Query("show character set") {
		s.Must("create table c_%s (c varchar(1) charset %[1]s) engine=myisam select char(n) c from n", row[0])
		queries = append(queries, fmt.Sprintf("select group_concat(hex(c)) from c_%s", row[0]))
	}
	expectSameAfterLoad(t, dir, s, queries)
}

func TestExportKeepsPrograms(t *testing.T) {
	dir := mysqld.NewDir(t)
	s := mysqld.Start(t, dir)
	s.Must("create database d; use d; create table t (a varchar(20)); set names latin1")
	s.Must("create function introduced() returns char(20) deterministic return concat(hex(_binary'\xe9'), hex('\xe9'))")
	s.Must("create trigger g before insert on t for each row set new.a = hex(_binary '\xe9')")
	s.Must("set collation_connection = binary")
	s.Must("create function bytes() returns char(20) deterministic return hex('\xe9')")
	s.Must("set names cp1250")
	s.Must("create function unmapped() returns char(20) deterministic return hex('\x81')")
	s.Must("set names utf8")
	s.Must("create function wide() returns char(20) deterministic return hex('😀')")
	s.Must("create event n on schedule every 1 day disable do do 1; set sql_mode = 'high_not_precedence,no_backslash_escapes'")
	s.Must(`create event e on schedule every 1 day disable comment 'a\b''%s' do do 1`, "\n")
	s.Must(`create procedure p() comment 'a\b''' do 1`)
	expectSameAfterLoad(t, dir, s, []string{
		"select introduced(), bytes(), unmapped(), wide()", "delete from t; insert into t values (''); select * from t",
		"select event_name, event_comment, on_completion, sql_mode from information_schema.events order by 1", "select name, comment from mysql.proc order by 1",
	})
}

func TestExportOfArchiveLoads(t *testing.T) {
	dir := mysqld.NewDir(t)
	s := mysqld.StartPanda(t, dir)
	s.Must("create database d; use d; create table a (i int auto_increment primary key) engine=archive; insert into a values (1), (2)")
	s.Must("create table b (i int auto_increment primary key) engine=archive auto_increment=9")
	s.Stop()
	if out := expectOutput(t, 0, "AUTO_INCREMENT=9", "export", dir, "d"); strings.Contains(out, "AUTO_INCREMENT=3") {
		t.Errorf("MySQL refuses the rows below the counter of an ARCHIVE table:\n%s", out)
	}
}

func TestExportOfBinaryCollationLoads(t *testing.T) {
	dir := t.TempDir()
	s := mysqld.StartPanda(t, dir, "--panda-mysql-version=8.4")
	s.Must("create database d; create table d.t (e enum('a') charset binary)")
	s.Stop()
	script := expectOutput(t, 0, "COLLATE binary", "export", dir, "d")
	s = mysqld.StartPanda(t, dir, "--panda-mysql-version=8.4")
	s.Must("drop database d")
	runScript(s, script)
}

func TestExportAsText(t *testing.T) {
	dir := mysqld.NewDir(t)
	s := mysqld.Start(t, dir)
	s.Must(`create database d; use d; create table e (a set('a','b') charset binary, b enum('','"') charset binary); insert into e values (3, 1), (null, 2)`)
	s.Must("create table c (a char(1) charset cp1250); insert into c values (0x81), ('?')")
	s.Stop()
	expectOutput(t, 0, "a,b\n"+`"a,b",""`+"\n"+`,""""`+"\n", "export", dir, "d.e", "--format", "csv")
	for _, format := range []string{"csv", "json"} {
		expectOutput(t, 1, "1 values in column a have bytes", "export", dir, "d.c", "--format", format)
	}
}

func TestExportWithPreparedBranch(t *testing.T) {
	dir := t.TempDir()
	s := mysqld.StartPanda(t, dir, "--panda-mysql-version=8.4")
	s.Must("create database d; create table d.t (a int) engine=innodb; xa start 'x'; insert into d.t values (1); xa end 'x'; xa prepare 'x'")
	s.Stop()
	for _, command := range []string{"check", "export"} {
		var out bytes.Buffer
		if Main([]string{"panda", command, dir}, &out, &out) == 0 || !strings.Contains(out.String(), "XA COMMIT") || strings.Contains(out.String(), "server once") {
			t.Errorf("%s: %s", command, &out)
		}
	}
	expectOutput(t, 0, "not committed", "export", dir, "--force")
}

func TestSalvagedFileGetsItsFinalName(t *testing.T) {
	dir := mysqld.NewDir(t)
	s := mysqld.Start(t, dir)
	s.Must("create database d; create table d.a (i int) engine=myisam; insert into d.a values (1), (2)")
	s.Stop()
	editFile(t, filepath.Join(dir, "d/a.MYD"), func(b []byte) []byte { return b[:len(b)/2] })
	folder := t.TempDir()
	expectOutput(t, 1, "skipped", "export", dir, "d", "--force", "--output", folder)
	if _, err := os.Stat(filepath.Join(folder, "d.a.sql")); err != nil {
		t.Error(err)
	}
}
