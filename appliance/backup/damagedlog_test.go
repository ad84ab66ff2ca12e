package backup_test

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// flipAfter flips a bit of the byte that follows some text in a file.
func flipAfter(t *testing.T, name, text string) {
	content, err := os.ReadFile(name)
	f, failed := os.OpenFile(name, os.O_WRONLY, 0)
	must(t, err, failed)
	at := bytes.Index(content, []byte(text)) + len(text)
	_, err = f.WriteAt([]byte{content[at] ^ 1}, int64(at))
	must(t, err, f.Close())
}

func TestUntilRefusesADamagedLog(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	s := startLogging(t, "--binlog-format=ROW")
	s.Must("CREATE DATABASE d; CREATE TABLE d.t (v TEXT); INSERT INTO d.t VALUES ('early')")
	s.backUp()
	s.Must("INSERT INTO d.t VALUES ('needle')")
	s.Kill()
	flipAfter(t, s.at("log/bin.000001"), "need")
	wantRefusal(t, "the checksum is wrong", s.restoring("--until", "end")...)
	flipAfter(t, s.at("log/bin.000001"), "need")
	s.shell("truncate -s -10 ../log/bin.000001")
	wantRefusal(t, "although the server had written", s.restoring("--until", "end")...)
	s.shell("cp -a ../log ../copy; truncate -s 24 ../log/bin.crc-000001")
	if out := panda(t, 0, s.restoring("--until", "end", "--binlog-dir", s.at("copy"))...); !strings.Contains(out, "although the server had written") {
		t.Error(out)
	}
	if out := panda(t, 0, s.restoring("--until", "end")...); !strings.Contains(out, "bin.crc-000001 is missing") {
		t.Error(out)
	}
}

// A power failure can lose the latest checksums together with a sector in the middle of an event.
func TestUntilRefusesAHoleWithoutAChecksum(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	s := startLogging(t, "--binlog-format=ROW")
	s.Must("CREATE DATABASE d; CREATE TABLE d.t (v TEXT)")
	s.backUp()
	s.Must("INSERT INTO d.t VALUES (REPEAT('x', 20000))")
	s.Kill()
	s.shell("truncate -s 24 ../log/bin.crc-000001; dd if=/dev/zero of=../log/bin.000001 bs=512 seek=20 count=1 conv=notrunc")
	wantRefusal(t, "with zeros", s.restoring("--until", "end")...)
	s.start()
	wantRefusal(t, "with zeros", s.restoring("--until", "end")...)
	panda(t, 0, s.restoring("--until", "end", "--allow-inexact")...)
}

func TestUntilAcceptsSyncedZerosWithoutAChecksum(t *testing.T) {
	t.Parallel()
	s := startLogging(t, "--binlog-format=ROW", "--sync-binlog=1")
	s.Must("CREATE DATABASE d; CREATE TABLE d.t (v BLOB)")
	s.backUp()
	s.Must("INSERT INTO d.t VALUES (REPEAT(0x00, 2000))")
	s.Kill()
	s.shell("truncate -s -24 ../log/bin.crc-000001")
	s.start()
	panda(t, 0, s.restoring("--until", "end")...)
}

func TestArchiveRecoversFromADamagedLog(t *testing.T) {
	testenv.LongOnly(t)
	root := t.TempDir()
	n := startNode(t, "--data", root+"/data", "--mysql", "--archive", root+"/archive")
	n.awaitArchived(time.Now())
	wantRows := func(want string) {
		dir := t.TempDir()
		panda(t, 0, "restore", root+"/archive", "--data", dir, "--until", n.nextSecond())
		if got := query(t, startNode(t, "--data", dir, "--mysql").dialSQL(), "SELECT GROUP_CONCAT(v) FROM d.t"); got != want {
			t.Errorf("got the rows %s", got)
		}
	}
	logs, _ := filepath.Glob(root + "/archive/tables/*/binlog/shard-0")
	obstacle, active := logs[0]+"/mysql-bin.000002", root+"/data/mysql/mysql-bin.000002"
	must(t, os.Mkdir(obstacle, 0o700))
	must(t, n.dialSQL().Each("FLUSH LOGS; CREATE DATABASE d; CREATE TABLE d.t (v TEXT); INSERT INTO d.t VALUES ('needle')", nil))
	flipAfter(t, active, "need")
	must(t, os.Remove(obstacle))
	n.awaitArchived(time.Now())
	wantRows("needle")

	must(t, os.Truncate(active, 0), n.dialSQL().Each("INSERT INTO d.t VALUES ('more')", nil))
	testenv.Await(t, "the remedy", func() bool { return strings.Contains(n.get("/status"), "run FLUSH BINARY LOGS") })
	must(t, n.dialSQL().Each("FLUSH BINARY LOGS", nil))
	n.awaitArchived(time.Now())
	wantRows("needle,more")

	n.stop()
	flipAfter(t, root+"/archive/ARCHIVE", "id ")
	wantRefusal(t, "the id in", "backup", "--verify", root+"/archive")
}

func TestUntilRefusesAFileThatReplacedALostOne(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	s := startLogging(t)
	s.backUp()
	s.Must("FLUSH LOGS; CREATE DATABASE lost")
	s.Stop()
	s.shell("rm ../log/bin.000002 ../log/bin.index")
	s.start()
	wantRefusal(t, "log files were lost", s.restoring("--until", "end")...)
}

func TestUntilRefusesAFileThatMySQLWrote(t *testing.T) {
	testenv.LongOnly(t)
	s := &loggingServer{t: t, root: t.TempDir(), options: []string{"--log-bin=bin", "--server-id=1"}}
	must(t, os.CopyFS(s.at("data"), os.DirFS(mysqld.NewDir(t))))
	s.start()
	s.backUp()
	s.Stop()
	original := mysqld.Start(t, s.at("data"), s.options...)
	original.Must("CREATE DATABASE d")
	original.Stop()
	wantRefusal(t, "MySQL has written this file", s.restoring("--until", "end")...)
	panda(t, 0, s.restoring("--until", "end", "--allow-inexact")...)
	s.restored("SHOW CREATE DATABASE d")
}

func TestGapAcrossARestartIsCounted(t *testing.T) {
	testenv.LongOnly(t)
	root := t.TempDir()
	for _, gaps := range []string{"0", "0", "1"} {
		if gaps == "1" {
			unarchived := startNode(t, "--data", root+"/data")
			unarchived.dialRedis().Pipeline([]string{"SET", "a", "1"}, []string{"FLUSHDB"})
			unarchived.stop()
		}
		n := startNode(t, "--data", root+"/data", "--archive", root+"/archive")
		if n.awaitArchived(time.Now()); !strings.Contains(n.get("/metrics"), `gaps_total{part="keys"} `+gaps) {
			t.Errorf("want %s gaps: %s", gaps, n.get("/status"))
		}
		n.stop()
	}
}
