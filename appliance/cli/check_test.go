package cli

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

func TestCheck(t *testing.T) {
	dir := mysqld.NewDir(t)
	s := mysqld.Start(t, dir, "--innodb-file-per-table")
	s.Must("create database d; use d; create table i (id int primary key, k char(20), b mediumblob, key (k)) engine=innodb")
	s.Must("insert into i values (1, 'first', repeat('x', 40000))")
	for n := 1; n < 2048; n *= 2 {
		s.Must("insert into i select id + %d, concat('key', id + %[1]d), null from i", n)
	}
	s.Must("create table m (id int primary key, k char(20), key (k)) engine=myisam pack_keys=0 select id, k from i; delete from m where id in (5, 9)")
	s.Must("create view v as select 1; create trigger g before insert on i for each row set new.k = ''")
	s.Must("set global innodb_file_per_table = 0; create table shared (id int) engine=innodb; create table p (id int) engine=myisam partition by hash (id)")
	check := func(t *testing.T, wantCode int, want string, args ...string) {
		t.Helper()
		var out bytes.Buffer
		if code := Main(append([]string{"panda", "check", dir}, args...), &out, &out); code != wantCode || !strings.Contains(out.String(), want) {
			t.Errorf("%v: exit code %d, want %d and %q:\n%s", args, code, wantCode, want, &out)
		}
	}
	check(t, 1, "a server is running")
	s.Stop()
	check(t, 0, "d.i: ok, 2048 rows\nd.m: ok, 2046 rows\n")
	check(t, 1, "no such table", "d.none")
	for file, want := range map[string]string{"i.frm": "d/i.ibd still has", "m.frm": "d/m.MYD still has", "shared.frm": "ibdata1 still has", "p.par": "d/p.par", "g.TRN": "d/g.TRN is missing"} {
		if err := os.Rename(dir+"/d/"+file, dir+"/away"); err != nil {
			t.Fatal(err)
		}
		code := 1
		if file == "g.TRN" {
			code = 0
		}
		check(t, code, want, "d")
		if file == "m.frm" {
			check(t, 1, want)
			check(t, 0, "no damage", "d.i")
		}
		if err := os.Rename(dir+"/away", dir+"/d/"+file); err != nil {
			t.Fatal(err)
		}
	}

	// inPage changes a page, and gives it a valid checksum.
	inPage := func(find func(file []byte) int, change func(p []byte, at int)) func([]byte) []byte {
		return func(file []byte) []byte {
			at := find(file)
			p := file[at/page.Size*page.Size:][:page.Size]
			change(p, at%page.Size)
			page.Stamp(p, page.LSN(p))
			return file
		}
	}
	text := func(s string) func([]byte) int { return func(file []byte) int { return bytes.Index(file, []byte(s)) } }
	offset := func(n int) func([]byte) int { return func([]byte) int { return n } }
	entry := text("key999              \x80\x00\x03\xe7")
	for _, c := range []struct {
		name, file, want string
		damage           func([]byte) []byte
	}{
		{"checksum", "d/i.ibd", "page 3", func(b []byte) []byte { b[3*page.Size+200]++; return b }},
		{"long value", "d/i.ibd", "DAMAGED", func(b []byte) []byte { b[text("xxxx")(b)+20000]++; return b }},
		{"order", "d/i.ibd", "out of order", inPage(text("key1000             \x80\x00\x03\xe8"), func(p []byte, at int) { p[at] = 'z' })},
		{"index entry", "d/i.ibd", "do not match", inPage(entry, func(p []byte, at int) { p[at+23]-- })},
		{"sibling", "d/i.ibd", "its level has a successor", inPage(entry, func(p []byte, _ int) { page.PutUint32(p[12:], 3) })},
		{"free page in a tree", "d/i.ibd", "free", inPage(offset(150+24+1), func(p []byte, at int) { p[at] |= 1 << 4 })},
		{"free list", "ibdata1", "the list of", inPage(offset(page.SpaceFreeFrag+3), func(p []byte, at int) { p[at]++ })},
		{"short file", "d/i.ibd", "DAMAGED", func(b []byte) []byte { return b[:5*page.Size] }},
		{"row", "d/m.MYD", "do not match", func(b []byte) []byte { b[text("key999")(b)]++; return b }},
		{"deleted rows", "d/m.MYD", "deleted", func(b []byte) []byte { b[text("\x00\xff\xff\xff\xff\xff\xff")(b)+1]++; return b }},
		{"triggers", "d/i.TRG", "i.TRG", func([]byte) []byte { return nil }},
		{"lost keys", "d/m.MYI", "DAMAGED", func(b []byte) []byte { return b[:3000] }},
		{"lost header", "d/m.MYI", "DAMAGED", func([]byte) []byte { return nil }},
	} {
		t.Run(c.name, func(t *testing.T) {
			name := filepath.Join(dir, c.file)
			for _, keep := range []string{name, filepath.Join(dir, "d/m.MYD"), filepath.Join(dir, "d/m.MYI")} {
				intact, err := os.ReadFile(keep)
				if err != nil {
					t.Fatal(err)
				}
				defer os.WriteFile(keep, intact, 0o660)
			}
			intact, _ := os.ReadFile(name)
			if err := os.WriteFile(name, c.damage(intact), 0o660); err != nil {
				t.Fatal(err)
			}
			check(t, 1, c.want)
			if !strings.Contains(c.file, ".MY") {
				check(t, 1, c.want, "--repair")
				return
			}
			check(t, 0, "d.m: repaired, 2046 rows\n1 of 1 tables repaired", "d.m", "--repair")
			check(t, 0, "no damage")
			if backups, _ := filepath.Glob(filepath.Join(dir, "d/m-*.BAK")); len(backups) != 1 || os.Remove(backups[0]) != nil {
				t.Errorf("the old data file is kept as %v", backups)
			}
		})
	}
}
