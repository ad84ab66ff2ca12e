package cli

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// TestRepairsKeepOrReportRows damages MyISAM tables in ways that make a repair drop rows.
func TestRepairsKeepOrReportRows(t *testing.T) {
	dir := t.TempDir()
	run := func(code int, want, statements string) {
		t.Helper()
		expectOutput(t, code, want, "sql", dir, "-e", statements)
	}
	file := func(name string) string { return filepath.Join(dir, "d", name) }
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	s := mysqld.StartPanda(t, dir)
	s.Must("create database d; use d; create table s (id int primary key, v varchar(50)) engine=myisam; insert into s values (1, repeat('v', 40))")
	for n := 1; n < 64; n *= 2 {
		s.Must("insert into s select id + %d, v from s", n)
	}
	s.Must("create table parts (primary key (id)) engine=myisam partition by hash (id) partitions 2 select * from s")
	s.Must("create table packed engine=myisam select * from s; create table lone engine=myisam select * from s")
	s.Must("create table other (a bigint, b text, c text, d date) engine=myisam")
	s.Must("create table twice (k char(4) primary key) engine=myisam; insert into twice values ('key1'), ('key2')")
	s.Stop()

	editFile(t, file("twice.MYD"), func(b []byte) []byte { return bytes.Replace(b, []byte("key2"), []byte("key1"), 1) })
	expectOutput(t, 0, "1 rows with the unique key of an earlier row", "check", dir, "d.twice", "--repair")

	must(os.Remove(file("parts#P#p0.crc.opt")))
	editFile(t, file("parts#P#p0.MYI"), func(b []byte) []byte { b[25] = 1; return b }) // as a crash leaves it
	editFile(t, file("parts#P#p0.MYD"), func(b []byte) []byte { clear(b[:200]); return b })
	run(1, "USE_FRM", "select count(*) from d.parts")
	run(0, "had unreadable parts", "repair table d.parts use_frm")
	expectOutput(t, 0, "d.parts: ok, 60 rows", "check", dir, "d.parts")

	must(os.Remove(file("packed.MYI")))
	editFile(t, file("packed.MYD"), func(b []byte) []byte { return append([]byte("\xfe\xfe\x08\x02"), b...) })
	must(os.Remove(file("lone.MYI")))
	must(os.Rename(file("other.frm"), file("lone.frm")))
	for table, want := range map[string]string{"packed": "myisampack", "lone": "no row is readable"} {
		before, err := os.ReadFile(file(table + ".MYD"))
		must(err)
		run(1, want, "repair table d."+table+" use_frm")
		expectOutput(t, 1, want, "check", dir, "d."+table, "--repair")
		if after, _ := os.ReadFile(file(table + ".MYD")); !bytes.Equal(before, after) {
			t.Errorf("%s: the data file had %d bytes, and has %d", table, len(before), len(after))
		}
	}

	for _, name := range []string{"s#repaired.MYD", "s#repaired.MYI", "renamed#repaired.MYD"} { // as killed repairs leave them
		must(os.WriteFile(file(name), nil, 0o660))
	}
	run(0, "", "drop table d.s")
	if left, _ := filepath.Glob(file("s#*")); len(left) > 0 {
		t.Errorf("DROP TABLE has left %v", left)
	}
	run(0, "", "drop database d")
}

// The server must be able to open the files of a repair that root has not completed.
func TestInterruptedRepairKeepsTheOwner(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can give files away")
	}
	const owner = 12345
	dir := t.TempDir()
	s := mysqld.StartPanda(t, dir)
	s.Must("create database d; create table d.t engine=myisam select 1 a")
	s.Stop()
	index, data := filepath.Join(dir, "d/t.MYI"), filepath.Join(dir, "d/t.MYD")
	err := errors.Join(os.Chown(dir, owner, owner), os.Chown(data, owner, owner), os.Remove(index), os.Mkdir(index, 0o700)) // the last rename fails
	if err != nil {
		t.Fatal(err)
	}
	expectOutput(t, 1, "the old data file is kept", "check", dir, "d.t", "--repair")
	for _, name := range []string{data, filepath.Join(dir, "d/t#repaired.MYI")} {
		if info, err := os.Stat(name); err != nil || info.Sys().(*syscall.Stat_t).Uid != owner {
			t.Errorf("%s has another owner (%v)", name, err)
		}
	}
}
