package backup_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/appliance/backup"
	"github.com/pandabeardb/panda/internal/testenv"
)

func verify(t *testing.T, archive string) backup.Findings {
	t.Helper()
	a, err := backup.OpenArchive(archive)
	must(t, err)
	found, err := a.Verify(t.Context(), new(backup.Progress))
	must(t, err)
	return found
}

func inGap(gaps []backup.Gap, part string, at time.Time) bool {
	return slices.ContainsFunc(gaps, func(g backup.Gap) bool { return g.Part == part && !at.Before(g.From) && !at.After(g.Through) })
}

// wantGapsAreRefusals restores the tables to each second of an archive, and checks that restores are refused exactly
// within the reported gaps.
func wantGapsAreRefusals(t *testing.T, archive string) {
	t.Helper()
	found := verify(t, archive)
	tables := slices.DeleteFunc(found.Periods, func(p backup.Period) bool { return p.Part != "tables" })
	for at := tables[0].From.Truncate(time.Second).Add(time.Second); !at.After(tables[len(tables)-1].Through); at = at.Add(time.Second) {
		dir := filepath.Join(t.TempDir(), "restored")
		out, err := exec.Command(testenv.Binary(t), "restore", archive, "--mysql-datadir", dir, "--until", at.Format(time.RFC3339)).CombinedOutput()
		if (err != nil) != inGap(found.Gaps, "tables", at) {
			t.Errorf("the gaps are %v, but a restore to %s says: %s", found.Gaps, at, out)
		}
		must(t, os.RemoveAll(dir))
	}
}

func TestVerifyTellsALostCopyFromAGap(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	root := t.TempDir()
	archive := root + "/archive"
	n := startNode(t, "--data", root+"/data", "--set", "persist.mode=snapshot", "--archive", archive)
	for i := range 3 {
		n.awaitArchived(time.Now())
		if n.stop(); i < 2 {
			down := time.Now().Truncate(time.Second).Add(time.Second)
			testenv.Await(t, "the next second", func() bool { return time.Now().After(down) })
			n.start()
		}
	}
	if out := panda(t, 2, "backup", "--verify", archive); !strings.Contains(out, "their log has a gap") || strings.Contains(out, "intact") {
		t.Errorf("two restarts give: %s", out)
	}
	journals, _ := filepath.Glob(archive + "/keys/*/JOURNAL")
	change := func(name, want string, edit func([]byte) []byte) {
		t.Helper()
		intact, err := os.ReadFile(name)
		must(t, err, os.WriteFile(name, edit(slices.Clone(intact)), 0o600))
		wantRefusal(t, want, "backup", "--verify", archive)
		must(t, os.WriteFile(name, intact, 0o600))
	}
	change(journals[1], "was cut short", func(b []byte) []byte { return b[:slices.Index(b, '\n')+1] })
	change(archive+"/keys/REACH", "REACH is damaged", func(b []byte) []byte { return b[:len(b)-1] })
	change(archive+"/keys/REACH", "REACH is damaged", func(b []byte) []byte { return append(b[:len(b)-1], 1) })
	must(t, os.Rename(archive+"/tables/OFF", root+"/OFF"))
	wantRefusal(t, "no complete copy of the tables", "backup", "--verify", archive)
	must(t, os.Rename(root+"/OFF", archive+"/tables/OFF"), os.RemoveAll(filepath.Dir(journals[1])))
	wantRefusal(t, "a directory older than "+filepath.Dir(journals[2])+" was removed", "backup", "--verify", archive)
	must(t, os.RemoveAll(filepath.Dir(journals[0])))
	panda(t, 0, "backup", "--verify", archive)
}

func TestVerifyFindsInexactStatements(t *testing.T) {
	testenv.LongOnly(t)
	root := t.TempDir()
	n := startNode(t, "--data", root+"/data", "--mysql", "--archive", root+"/archive")
	sql := n.dialSQL()
	n.awaitArchived(time.Now())
	must(t, sql.Each("CREATE DATABASE d; CREATE TABLE d.t (v TEXT); SET binlog_format = STATEMENT; INSERT INTO d.t VALUES (NOW())", nil))
	n.nextSecond()
	panda(t, 0, "backup", "--verify", root+"/archive")
	must(t, sql.Each("INSERT INTO d.t VALUES (UUID())", nil))
	n.nextSecond()
	n.stop()
	if out := panda(t, 2, "backup", "--verify", root+"/archive"); !strings.Contains(out, "VALUES (UUID())") {
		t.Error(out)
	}
	wantGapsAreRefusals(t, root+"/archive")
}

func TestVerifyTellsAStatementOnACopiedTableFromDamage(t *testing.T) {
	testenv.LongOnly(t)
	root := t.TempDir()
	n := startNode(t, "--data", root+"/data", "--mysql", "--archive", root+"/archive")
	sql := n.dialSQL()
	n.awaitArchived(time.Now())
	must(t, sql.Each("CREATE DATABASE d; CREATE TABLE d.t (n INT) ENGINE=MyISAM; FLUSH TABLES", nil))
	must(t, exec.Command("sh", "-ec", "cd $0/data/mysql/d; for e in frm MYD MYI; do cp t.$e x.$e; done", root).Run())
	must(t, sql.Each("ALTER TABLE d.x ENGINE=InnoDB", nil))
	n.nextSecond()
	n.stop()
	if out := panda(t, 2, "backup", "--verify", root+"/archive"); !strings.Contains(out, "added d/x.") || !strings.Contains(out, "even an inexact restore fails") {
		t.Error(out)
	}
}

func TestVerifyFindsTimesWithoutCommitTimes(t *testing.T) {
	testenv.LongOnly(t)
	root := t.TempDir()
	n := startNode(t, "--data", root+"/data", "--mysql", "--archive", root+"/archive")
	sql := n.dialSQL()
	n.awaitArchived(time.Now())
	logs, _ := filepath.Glob(root + "/archive/tables/*/binlog/shard-0")
	obstacle := logs[0] + "/mysql-bin.000002"
	must(t, os.Mkdir(obstacle, 0o700), sql.Each("FLUSH LOGS", nil))
	for _, statement := range []string{"CREATE DATABASE d", "FLUSH LOGS", "CREATE DATABASE e", "DO 0"} {
		must(t, sql.Each("DO SLEEP(2); "+statement, nil))
	}
	must(t, os.Remove(obstacle))
	n.nextSecond()
	n.stop()
	if out := panda(t, 2, "backup", "--verify", root+"/archive"); !strings.Contains(out, "no commit times") {
		t.Error(out)
	}
	wantGapsAreRefusals(t, root+"/archive")
}
