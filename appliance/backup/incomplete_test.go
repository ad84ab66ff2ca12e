package backup_test

import (
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
)

func TestBackupRefusesMissingFiles(t *testing.T) {
	testenv.LongOnly(t)
	t.Parallel()
	s := startLogging(t)
	s.Must("CREATE DATABASE d; USE d; CREATE TABLE i (a INT); CREATE TABLE p (a INT) PARTITION BY HASH (a) PARTITIONS 2; CREATE VIEW v AS SELECT 1; " +
		"CREATE TABLE m (a INT) ENGINE=MyISAM; CREATE TABLE z (a INT) ENGINE=ARCHIVE; CREATE TABLE c (a INT NOT NULL) ENGINE=CSV; " +
		"SET GLOBAL innodb_file_format = Barracuda; CREATE TABLE k (a INT) KEY_BLOCK_SIZE = 1; CREATE TEMPORARY TABLE brief (a INT); " +
		"CREATE TABLE q (a INT) ENGINE=MyISAM PARTITION BY HASH (a) PARTITIONS 2; CREATE TABLE r (a INT) ENGINE=ARCHIVE PARTITION BY HASH (a) PARTITIONS 2; " +
		"CREATE TABLE u (a INT) ENGINE=MERGE UNION=(m); CREATE TRIGGER g BEFORE INSERT ON i FOR EACH ROW SET NEW.a = 1; " +
		"INSERT INTO m VALUES (1); INSERT INTO z VALUES (1); INSERT INTO c VALUES (1); FLUSH TABLES; INSERT INTO r VALUES (1); INSERT INTO c VALUES (2); " +
		"CREATE TABLE big (v MEDIUMTEXT NOT NULL) ENGINE=CSV SELECT REPEAT('x', 600000) v FROM c")
	refuse := func(name string) {
		wantRefusal(t, name+": a file is missing or truncated", "backup", s.at("second"), "--pid", strconv.Itoa(s.Pid()))
	}
	for _, name := range []string{"ibdata1", "d/i.ibd", "d/p#P#p1.ibd", "d/m.MYD", "d/z.ARZ", "d/c.CSV", "d/q#P#p1.MYD", "d/q#P#p0.MYI", "d/r#P#p0.ARZ", "d/u.MRG"} {
		must(t, os.Rename(s.at("data/"+name), s.at("away")))
		refuse(name)
		must(t, os.Rename(s.at("away"), s.at("data/"+name)))
	}
	for name, cut := range map[string]int{"d/z.ARZ": 1, "d/c.CSV": 2, "d/u.MRG": 2, "d/i.TRG": -1, "d/i.frm": 1, "d/v.frm": 2, "d/q.par": 4, "d/db.opt": -1,
		"d/p.frm": -1, "d/m.frm": -1, "d/c.frm": -1, "d/z.frm": -1, "d/r.frm": -1, "d/u.frm": -1, "d/p.par": -1} {
		whole, err := os.ReadFile(s.at("data/" + name))
		must(t, err)
		if cut < 0 {
			must(t, os.Remove(s.at("data/"+name)))
		} else {
			must(t, os.Truncate(s.at("data/"+name), int64(len(whole)-cut)))
		}
		wantRefusal(t, name, "backup", s.at("second"), "--pid", strconv.Itoa(s.Pid()))
		must(t, os.WriteFile(s.at("data/"+name), whole, 0o660))
	}
	s.backUp()
	s.Stop()
	must(t, os.Truncate(s.at("data/d/i.ibd"), 48<<10))
	s.start()
	refuse("d/i.ibd")
}

// Earlier releases backed up such copies. The original's name and rows are in the backup's redo log.
func TestRestoreOfBackupWithCopiedTablespace(t *testing.T) {
	t.Parallel()
	s := startLogging(t)
	s.Must("CREATE DATABASE d; CREATE TABLE d.a (n INT PRIMARY KEY); INSERT INTO d.a VALUES (1)")
	s.Stop()
	must(t, os.CopyFS(s.at("old"), os.DirFS(s.at("data/d"))))
	s.start()
	s.Must("RENAME TABLE d.a TO d.b; INSERT INTO d.b VALUES (2)")
	s.backUp()
	s.Must("INSERT INTO d.b VALUES (3)")
	var copies string
	for _, table := range []string{"a", "c"} {
		for _, end := range []string{".frm", ".ibd"} {
			data, err := os.ReadFile(s.at("old/a" + end))
			must(t, err, os.WriteFile(s.at("backup/mysql/d/"+table+end), data, 0o600))
			copies += fmt.Sprintf(`"name": "mysql/d/%s", "size": %d, "sha256": "%x"}, {`, table+end, len(data), sha256.Sum256(data))
		}
	}
	editManifest(t, s.at("backup"), `"name": "mysql/d/b.frm"`, copies+`"name": "mysql/d/b.frm"`)
	panda(t, 0, "backup", "--verify", s.at("backup"))
	for want, args := range map[string][]string{"1,2": nil, "1,2,3": {"--until", "end"}} {
		if out := panda(t, 0, s.restoring(args...)...); !strings.Contains(out, "d/c.ibd is a copy") || strings.Contains(out, "d/b.ibd is a copy") {
			t.Errorf("the restore does not name the copies: %s", out)
		}
		const rowsOf = "SELECT GROUP_CONCAT(n ORDER BY n) FROM d."
		if got := s.restored(rowsOf+"a", rowsOf+"b", rowsOf+"c"); !slices.Equal(got, []string{"1", want, "1"}) {
			t.Errorf("%v: the tables have %q", args, got)
		}
	}
}

func TestArchiveRefusesACopyOfItsData(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	root := t.TempDir()
	n := startNode(t, "--data", root+"/data", "--mysql", "--archive", root+"/archive")
	n.awaitArchived(time.Now())
	n.stop()
	must(t, exec.Command("cp", "-a", root+"/data", root+"/copy").Run())
	if out, err := exec.Command(testenv.Binary(t), "restore", root+"/archive", "--data", root+"/restored", "--until", "end").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	must(t, os.Rename(root+"/data", root+"/away"))
	for i, copied := range []string{"/copy", "/restored"} {
		if i > 0 {
			n.stop()
		}
		n = startNode(t, "--data", root+copied, "--mysql", "--archive", root+"/archive")
		testenv.Await(t, "a refusal of the copy", func() bool { return strings.Contains(n.get("/status"), "is a copy of") })
	}
	must(t, os.Remove(root+"/archive/WRITER"))
	n.awaitArchived(time.Now())
	n.stop()
	n = startNode(t, "--data", root+"/away", "--mysql", "--archive", root+"/archive")
	testenv.Await(t, "a refusal of the original", func() bool { return strings.Contains(n.get("/status"), "is a copy of") })
}
