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

// TestExportKeepsMeanings compares what the usual text of a value or a view does not show.
func TestExportKeepsMeanings(t *testing.T) {
	testenv.Slow(t)
	const (
		common = "create database d; use d; create table z (d double, f float); insert into z values (-0e0, -0e0), (0, 0);" +
			"set names latin1 collate latin1_bin; create view a as select '\xe9' = '\xc9' q, hex('\xe9') h; create view b as select 'a' = 'A' `\xe9`;" +
			"create view g as select hex(_utf8'é\\'') h, hex(_binary'é') b, hex(N'\xe9') n, hex('\xe9') l;" +
			"create function h(\xe9 char(1)) returns char(3) charset utf8 deterministic return concat(\xe9, '\xe9''');" +
			"create event v on schedule every 1 day do do '\xe9''';" +
			"set names sjis collate sjis_bin; create view c as select collation('\x83\x41') q, hex('\x83\x41') h;" +
			"set names binary; create view e as select 'é' = 'É' q, hex('é') h;" +
			"set names utf8, collation_connection = ucs2_bin; create view f as select 'a' = 'A' q;" +
			"set collation_connection = latin1_bin; create view `я` as select 'a' = 'A' q; set names utf8"
		documents = `create table j (j json); insert into j values (cast(1.50 as json)), ('[1.0, -0.0]'), (json_object('é\'', json_array(` +
			`cast('2020-01-02' as date), cast('-01:02:03.5' as time(1)), cast('2020-01-02 03:04:05.000006' as datetime(6)), 12345678901234567890123.50, ` +
			`cast(5 as decimal), 1e0, '2020-01-02', null, cast('{"a": [true]}' as json))))`
	)
	meanings := func(s *mysqld.Server, hasJSON bool) string {
		s.Must("set names utf8; use d")
		all := fmt.Sprintf("%s", s.Query("select atan2(z.d, -1), atan2(z.f, -1), a.*, b.*, c.*, e.*, f.*, g.*, `я`.* from z, a, b, c, e, f, g, `я`"))
		all += fmt.Sprintf("%s", s.Query("select h('a'), locate('é', event_definition) from information_schema.events"))
		for i := 0; hasJSON && i < 9; i++ {
			all += fmt.Sprintf("\n%s", s.Query(fmt.Sprintf(`select j, json_type(j->'$[%d]'), json_type(j->'$."é''"[%[1]d]') from j`, i)))
		}
		return all
	}
	for name, start := range map[string]func(testing.TB, string, ...string) *mysqld.Server{"MySQL": mysqld.Start, "panda": mysqld.StartPanda} {
		t.Run(name, func(t *testing.T) {
			dir, hasJSON := mysqld.NewDir(t), name == "panda"
			s := start(t, dir)
			for statement := range strings.SplitSeq(common, ";") {
				s.Must("%s", statement)
			}
			if hasJSON {
				s.Must("%s", documents)
			}
			want := meanings(s, hasJSON)
			s.Stop()
			script := expectOutput(t, 0, "", "export", dir, "d")
			s = start(t, mysqld.NewDir(t))
			runScript(s, script)
			if have := meanings(s, hasJSON); have != want {
				t.Errorf("have\n%s\nwant\n%s\nfrom\n%s", have, want, script)
			}
		})
	}
}

// editFile replaces the contents of a file.
func editFile(t *testing.T, name string, edit func([]byte) []byte) {
	t.Helper()
	data, err := os.ReadFile(name)
	if err == nil {
		err = os.WriteFile(name, edit(data), 0o660)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func TestForcedExportReportsWrongRows(t *testing.T) {
	dir := mysqld.NewDir(t)
	s := mysqld.StartPanda(t, dir, "--innodb-file-per-table")
	s.Must(`create database d; use d; create table j (j json) engine=myisam; insert into j values ('"text"')`)
	s.Must("create table i (id int primary key, v char(200)); insert into i values (1, 'old')")
	for n := 1; n < 1024; n *= 2 {
		s.Must("insert into i select id + %d, v from i", n)
	}
	s.Stop()
	s = mysqld.StartPanda(t, dir)
	s.Must("delete from d.i where id mod 10 <> 0")
	s.Stop() // the purge has merged the leaves by now
	s = mysqld.StartPanda(t, dir)
	s.Must("update d.i set v = 'new'")
	s.Stop()

	editFile(t, filepath.Join(dir, "d/j.MYD"), func(b []byte) []byte { return bytes.Replace(b, []byte("\x04text"), []byte("\x7ftext"), 1) })
	if out := expectOutput(t, 1, "1 documents in column j are damaged", "export", dir, "d.j", "--force"); !strings.Contains(out, "('null');") {
		t.Error(out)
	}

	editFile(t, filepath.Join(dir, "d/i.ibd"), func(b []byte) []byte { clear(b[:64<<10]); return b })
	out := expectOutput(t, 1, "deleted rows and old versions of rows may be included", "export", dir, "d.i", "--force", "--format", "csv")
	for id := 10; id < 1024; id += 10 {
		if _, first, _ := strings.Cut(out, fmt.Sprintf("\n%d,", id)); !strings.HasPrefix(first, "new") {
			t.Fatalf("the first version of row %d is %.3q", id, first)
		}
	}
}
