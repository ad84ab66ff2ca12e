package backup_test

import (
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
)

func TestBackupRefusesMissingFiles(t *testing.T) {
	t.Parallel()
	s := startLogging(t)
	s.Must("CREATE DATABASE d; USE d; CREATE TABLE i (a INT); CREATE TABLE p (a INT) PARTITION BY HASH (a) PARTITIONS 2; CREATE VIEW v AS SELECT 1; " +
		"CREATE TABLE m (a INT) ENGINE=MyISAM; CREATE TABLE z (a INT) ENGINE=ARCHIVE; CREATE TABLE c (a INT NOT NULL) ENGINE=CSV; " +
		"SET GLOBAL innodb_file_format = Barracuda; CREATE TABLE k (a INT) KEY_BLOCK_SIZE = 1; CREATE TEMPORARY TABLE brief (a INT)")
	refuse := func(name string) {
		wantRefusal(t, name+": a file is missing or truncated", "backup", s.at("second"), "--pid", strconv.Itoa(s.Pid()))
	}
	for _, name := range []string{"ibdata1", "d/i.ibd", "d/p#P#p1.ibd", "d/m.MYD", "d/z.ARZ", "d/c.CSV"} {
		must(t, os.Rename(s.at("data/"+name), s.at("away")))
		refuse(name)
		must(t, os.Rename(s.at("away"), s.at("data/"+name)))
	}
	s.backUp()
	s.Stop()
	must(t, os.Truncate(s.at("data/d/i.ibd"), 48<<10))
	s.start()
	refuse("d/i.ibd")
}

func TestArchiveRefusesACopyOfItsData(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	n := startNode(t, "--data", root+"/data", "--mysql", "--archive", root+"/archive")
	n.awaitArchived(time.Now())
	n.stop()
	must(t, exec.Command("cp", "-a", root+"/data", root+"/copy").Run())
	n = startNode(t, "--data", root+"/copy", "--mysql", "--archive", root+"/archive")
	testenv.Await(t, "a refusal of the copy", func() bool { return strings.Contains(n.get("/status"), "is a copy of") })
	must(t, os.Remove(root+"/data/archive-id"))
	n.awaitArchived(time.Now())
}
