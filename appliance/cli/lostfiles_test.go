package cli

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

func expectOutput(t *testing.T, wantCode int, want string, args ...string) string {
	t.Helper()
	var out bytes.Buffer
	if code := Main(append([]string{"panda"}, args...), &out, &out); code != wantCode || !strings.Contains(out.String(), want) {
		t.Errorf("%v: exit code %d, want %d and %q:\n%s", args, code, wantCode, want, &out)
	}
	return out.String()
}

func TestCheckAndExportReportLostFiles(t *testing.T) {
	testenv.Slow(t)
	intact := mysqld.NewDir(t)
	s := mysqld.Start(t, intact, "--innodb-file-per-table")
	s.Must("create database d; use d; create table i (a int) engine=innodb; create table m (a int) engine=myisam; insert into m values (1)")
	s.Must("create table p (a int) engine=myisam partition by hash (a) partitions 2; create trigger g before insert on m for each row set new.a = 1")
	s.Must("create procedure lower_() select 1; create database D; create procedure D.upper_() select 1")
	s.Stop()
	if out := expectOutput(t, 0, "lower_", "export", intact, "d"); strings.Contains(out, "upper_") {
		t.Errorf("the export of d has a procedure of D:\n%s", out)
	}
	for _, c := range []struct {
		damage, check, export string
		exportCode            int
	}{
		{"rm d/m.frm", "m.frm is missing", "m.frm is missing", 1},
		{": > d/m.TRG", "m.TRG", "m.TRG", 1},
		{"rm d/*", "mount its disk", "mount its disk", 1},
		{"rm -r d; ln -s nowhere d", "mount its disk", "mount its disk", 1},
		{"echo x > d/db.opt", "db.opt is damaged", "db.opt is damaged", 1},
		{"rm d/p.par d/p#P#p1.*", "p.par", "only 1 of its 2 partitions", 1},
		{"rm d/p.par", "p.par", "CREATE TABLE `p`", 0},
		{": > mysql/proc.frm", "proc.frm", "mysql.proc are not exported", 1},
		{"rm mysql/proc.frm", "proc.frm", "mysql.proc are not exported", 1},
		{"rm ibdata1", "ibdata1 is missing", "without their foreign keys", 0},
	} {
		t.Run(c.damage, func(t *testing.T) {
			dir := t.TempDir()
			if out, err := exec.Command("sh", "-ec", `cp -R "$0"/. "$1"; cd "$1"; `+c.damage, intact, dir).CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			expectOutput(t, 1, c.check, "check", dir)
			expectOutput(t, c.exportCode, c.export, "export", dir)
		})
	}
}

func TestRepairRefusesTheLinkedDatabaseOfARunningServer(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux tells whether a file is open")
	}
	dir, elsewhere := mysqld.NewDir(t), t.TempDir()
	if err := os.Symlink(elsewhere, filepath.Join(dir, "d")); err != nil {
		t.Fatal(err)
	}
	s := mysqld.Start(t, dir)
	s.Must("create table d.m (a int) engine=myisam; insert into d.m values (1); create table d.other (a bigint) engine=myisam")
	expectOutput(t, 1, "a server is running", "check", elsewhere, "--repair")
	s.Must("insert into d.m values (2)")
	s.Stop()
	expectOutput(t, 0, ".m: ok, 2 rows", "check", elsewhere)

	if err := os.Rename(elsewhere+"/other.frm", elsewhere+"/m.frm"); err != nil {
		t.Fatal(err)
	}
	expectOutput(t, 1, "not repaired", "check", elsewhere, "m", "--repair")
	if backups, _ := filepath.Glob(elsewhere + "/*.BAK"); len(backups) > 0 {
		t.Errorf("a failed repair has left a link to the table's own data file: %v", backups)
	}
}
