package mysqlfiles

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqlcluster"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// clearSkipNulls clears the option of a .MYI file that MariaDB's myisamchk may set, and that MySQL refuses.
func clearSkipNulls(t *testing.T, index string) {
	t.Helper()
	const optionAt, skipNulls = 4, 4
	data, err := os.ReadFile(index)
	if err == nil && data[optionAt]&skipNulls != 0 {
		data[optionAt] &^= skipNulls
		err = os.WriteFile(index, data, 0)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// MariaDB and its myisamchk leave NULL columns out of the sums of CHECKSUM=1, and mark the .MYI file accordingly.
func TestChecksumsWithoutNulls(t *testing.T) {
	tables := map[string]string{"dynamic": "v varchar(300), w text", "fixed": "v char(9), w char(1)", "padded": "v varchar(300), w varchar(3)"}
	source, dir := t.TempDir(), mysqld.NewDir(t)
	maria := mysqld.StartMariaDB(t, source)
	maria.Must("create database d")
	for name, columns := range tables {
		maria.Must("create table d.%s (id int primary key, n int, %s) engine=myisam checksum=1 row_format=%s", name, columns, strings.Replace(name, "padded", "fixed", 1))
		maria.Must("insert d.%s values (1, 1, 'a', 'b'), (2, null, null, null), (3, null, 'c', 'd'), (4, 4, null, 'e')", name)
	}
	maria.Stop()
	if err := os.CopyFS(filepath.Join(dir, "d"), os.DirFS(filepath.Join(source, "d"))); err != nil {
		t.Fatal(err)
	}
	var s *mysqld.Server
	expect := func(t *testing.T, statement, name, want string) {
		t.Helper()
		rows := s.Query(fmt.Sprintf(statement, name))
		if len(rows) != 1 || string(rows[0][len(rows[0])-1]) != want {
			t.Errorf(statement+": %q, want %s", name, rows, want)
		}
	}
	tool := func(t *testing.T, name string, words ...string) {
		t.Helper()
		program := filepath.Join(mysqld.Home(t, "mariadb"), "usr", "bin", words[0])
		if out, err := exec.Command(program, append(words[1:], "-s", filepath.Join(dir, "d", name))...).CombinedOutput(); err != nil || len(out) > 0 {
			t.Errorf("%s %s: %v: %s", words, name, err, out)
		}
	}
	const ids = "select group_concat(id order by id) from d.%s where n is null"
	for _, change := range []string{"insert d.%s values (5, null, null, 'f'); update d.%[1]s set n = null where id = 1; delete from d.%[1]s where id = 3", "repair table d.%s"} {
		s = mysqld.StartPanda(t, dir)
		for name := range tables {
			expect(t, "check table d.%s", name, "OK")
			s.Must(change, name)
			expect(t, ids, name, "1,2,5")
		}
		s.Stop()
		for name := range tables {
			tool(t, name, "myisamchk", "--extend-check")
		}
	}

	// Each of these steps leaves rows whose checksums are not of the kind that the header announces.
	original := filepath.Join(t.TempDir(), "d")
	if err := os.Rename(filepath.Join(dir, "d"), original); err != nil {
		t.Fatal(err)
	}
	for name, step := range map[string]func(*testing.T){
		"USE_FRM": func(t *testing.T) {
			s = mysqld.StartPanda(t, dir)
			s.Must("repair table d.dynamic use_frm")
			s.Stop()
		},
		"unpacked": func(t *testing.T) {
			tool(t, "dynamic", "myisampack", "--force")
			tool(t, "dynamic", "myisamchk", "--recover", "--quick")
			tool(t, "dynamic", "myisamchk", "--unpack")
		},
		"1.0.0-rc1": func(t *testing.T) {
			testenv.LongOnly(t)
			s = mysqld.StartPandaBinary(t, mysqlcluster.BuildRelease(t, "1.0.0-rc1"), dir)
			s.Must("insert d.dynamic values (6, null, null, null)")
			s.Stop()
		},
	} {
		for _, repair := range []string{"REPAIR TABLE", "panda check"} {
			t.Run(name+"/"+repair, func(t *testing.T) {
				if err := errors.Join(os.RemoveAll(filepath.Join(dir, "d")), os.CopyFS(filepath.Join(dir, "d"), os.DirFS(original))); err != nil {
					t.Fatal(err)
				}
				want := "1,2,5"
				if step(t); name == "1.0.0-rc1" {
					want += ",6"
				}
				if repair == "REPAIR TABLE" {
					s = mysqld.StartPanda(t, dir)
					expect(t, ids, "dynamic", want)
					if rows := s.Query("repair table d.dynamic"); string(rows[len(rows)-1][3]) != "OK" { // warnings precede the status
						t.Errorf("REPAIR TABLE: %q", rows)
					}
					s.Stop()
				} else if out, err := exec.Command(testenv.Binary(t), "check", "--repair", dir).CombinedOutput(); err != nil {
					t.Errorf("panda check --repair: %v: %s", err, out)
				}
				wantIntact(t, dir)
				s = mysqld.StartPanda(t, dir)
				expect(t, ids, "dynamic", want)
				expect(t, "check table d.%s", "dynamic", "OK")
			})
		}
	}
}
