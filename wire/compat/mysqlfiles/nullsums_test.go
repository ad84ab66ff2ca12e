package mysqlfiles

import (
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
	expect := func(statement, name, want string) {
		t.Helper()
		rows := s.Query(fmt.Sprintf(statement, name))
		if len(rows) != 1 || string(rows[0][len(rows[0])-1]) != want {
			t.Errorf(statement+": %q, want %s", name, rows, want)
		}
	}
	const ids = "select group_concat(id order by id) from d.%s where n is null"
	for _, change := range []string{"insert d.%s values (5, null, null, 'f'); update d.%[1]s set n = null where id = 1; delete from d.%[1]s where id = 3", "repair table d.%s"} {
		s = mysqld.StartPanda(t, dir)
		for name := range tables {
			expect("check table d.%s", name, "OK")
			s.Must(change, name)
			expect(ids, name, "1,2,5")
		}
		s.Stop()
		for name := range tables {
			check := exec.Command(filepath.Join(mysqld.Home(t, "mariadb"), "usr", "bin", "myisamchk"), "-e", "-s", filepath.Join(dir, "d", name))
			if out, err := check.CombinedOutput(); err != nil || len(out) > 0 {
				t.Errorf("myisamchk after "+change+": %[2]v: %s", name, err, out)
			}
		}
	}

	t.Run("rows of 1.0.0-rc1", func(t *testing.T) {
		testenv.LongOnly(t)
		s = mysqld.StartPandaBinary(t, mysqlcluster.BuildRelease(t, "1.0.0-rc1"), dir)
		s.Must("insert d.dynamic values (6, null, null, null)")
		s.Stop()
		s = mysqld.StartPanda(t, dir)
		expect(ids, "dynamic", "1,2,5,6")
		s.Must("repair table d.dynamic")
		expect(ids, "dynamic", "1,2,5,6")
		expect("check table d.%s", "dynamic", "OK")
	})
}
