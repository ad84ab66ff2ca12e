package mysqlcluster

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
)

// startBackup starts a backup of the tables. The returned function waits for it, and returns its folder.
func startBackup(t *testing.T, n *Node) (wait func() string) {
	dir, log := filepath.Join(t.TempDir(), "backup"), filepath.Join(t.TempDir(), "log")
	out, err := os.Create(log)
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close()
	cmd := n.cluster.Command(n.Number, n.Binary, "backup", dir, "--only", "tables", "--pid", fmt.Sprint(n.Pid()))
	if cmd.Stdout, cmd.Stderr = out, out; cmd.Start() != nil {
		t.Fatal("the backup does not start")
	}
	return func() string {
		t.Helper()
		if err := cmd.Wait(); err != nil {
			text, _ := os.ReadFile(log)
			t.Fatalf("the backup: %v: %s", err, text)
		}
		return dir
	}
}

// startRestored starts a node, which is in no cluster, on the tables of a backup or an archive.
func startRestored(t *testing.T, source string, flags ...string) *Node {
	folder := filepath.Join(t.TempDir(), "restored")
	n := New(t, Options{Loopback: true, Args: func(int) []string { return []string{"--mysql-datadir", filepath.Join(folder, "mysql")} }}).Add()
	runPanda(t, n, append([]string{"restore", source, "--data", folder, "--only", "tables"}, flags...)...)
	n.Start()
	return n
}

func TestBackupIgnoresGlobalVariables(t *testing.T) {
	testenv.LongOnly(t)
	c := Start(t, Options{Loopback: true})
	leader := c.Leader(0)
	follower := c.Others(leader)[0]
	leader.Must("CREATE DATABASE d; CREATE TABLE d.t (id INT PRIMARY KEY)")
	writer, holder := leader.Connect(), connectReader(t, follower)
	mustRun(t, writer, "SET GLOBAL panda_stale_reads = 1, GLOBAL sql_select_limit = 0, GLOBAL max_join_size = 1, GLOBAL autocommit = 0, GLOBAL character_set_results = utf16")
	testenv.Await(t, "the variables", func() bool { return mustRun(t, holder, "SELECT @@global.max_join_size FROM mysql.user LIMIT 1") == "1" })
	mustRun(t, holder, "FLUSH TABLES WITH READ LOCK") // the follower applies nothing
	mustRun(t, writer, "INSERT d.t VALUES (1)")
	wait := startBackup(t, follower)
	testenv.Await(t, "the backup to begin", func() bool { return strings.Contains(follower.Log(), "starting an operation") })
	Rest(time.Second) // for a backup that does not wait for the follower
	mustRun(t, holder, "UNLOCK TABLES")
	backup := wait()
	if manifest, _ := os.ReadFile(filepath.Join(backup, "BACKUP")); !strings.Contains(string(manifest), `"binlog_mark"`) {
		t.Errorf("the backup has no position in the binary log: %s", manifest)
	}
	expect(t, startRestored(t, backup), "SELECT COUNT(*) FROM d.t", "1")
}

func TestTablesWithoutAMajority(t *testing.T) {
	testenv.LongOnly(t) // a replica waits ten seconds for its majority
	root := t.TempDir()
	at := func(name string, number int) string { return filepath.Join(root, fmt.Sprint(name, number)) }
	c := Start(t, Options{Loopback: true, Args: func(i int) []string { return []string{"--data", at("data", i), "--archive", at("archive", i)} }})
	n := c.Leader(0)
	n.Must("CREATE DATABASE d; CREATE TABLE d.t SELECT 7 id; SET GLOBAL panda_stale_reads = 1")
	run := func(args ...string) (string, bool) {
		out, err := c.Command(n.Number, n.Binary, args...).CombinedOutput()
		return string(out), err == nil
	}
	isArchived := func(until time.Time) bool {
		_, ok := run("restore", at("archive", n.Number), "--only", "tables", "--data", filepath.Join(t.TempDir(), "d"), "--until", until.Format(time.RFC3339))
		return ok
	}
	testenv.Await(t, "the archive", func() bool { return isArchived(time.Now().Add(-time.Second)) })
	Kill(c.Others(n)...)
	Rest(5 * time.Second) // the leader's lease ends
	outage, backup := time.Now(), at("backup", 0)
	if out, ok := run("backup", backup, "--pid", fmt.Sprint(n.Pid())); ok || !strings.Contains(out, "--only tables") {
		t.Fatalf("the backup of a dead owner's keys says: %s", out)
	}
	if out, ok := run("backup", backup, "--only", "tables", "--pid", fmt.Sprint(n.Pid())); !ok || !strings.Contains(out, "its tables needs --allow-inexact") {
		t.Fatalf("the backup says: %s", out)
	}
	if out, ok := run("restore", backup, "--only", "tables", "--data", at("refused", 0)); ok || !strings.Contains(out, "may lack commits") {
		t.Errorf("the restore says: %s", out)
	}
	expect(t, startRestored(t, backup, "--allow-inexact"), "SELECT id FROM d.t", "7")
	if isArchived(outage) {
		t.Error("the archive has advanced with stale reads")
	}
}

func TestBackupHoldsAShardThatIsCreatedMeanwhile(t *testing.T) {
	testenv.LongOnly(t) // the backup pauses for four seconds
	n := Start(t, Options{Nodes: 1, Loopback: true}).Nodes[0]
	n.Order("spread", "tenant", "--shards", "1")
	holder := n.Connect()
	mustRun(t, holder, "CREATE DATABASE shop; CREATE TABLE shop.t (id INT); LOCK TABLES shop.t WRITE")
	wait := startBackup(t, n)
	testenv.Await(t, "the backup to begin", func() bool { return strings.Contains(n.Log(), "starting an operation") })
	n.Must("CREATE DATABASE tenant; CREATE TABLE tenant.t SELECT 7 id")
	mustRun(t, holder, "UNLOCK TABLES")
	restored := startRestored(t, wait())
	restored.Order("init", "--mysql")
	expect(t, restored, "SELECT id FROM tenant.t", "7")
}

// The archive has only the log of a shard that is newer than the full copy. That log also lacks the models of CREATE TABLE … LIKE.
func TestArchiveRestoresANewShard(t *testing.T) {
	testenv.Slow(t)
	archive, data := filepath.Join(t.TempDir(), "archive"), t.TempDir()
	n := Start(t, Options{Nodes: 1, Loopback: true, Args: func(int) []string {
		return []string{"--data", data, "--archive", archive, "--mysql-version", "8.4"}
	}}).Nodes[0]
	n.Order("spread", "tenant", "--shards", "1")
	testenv.Await(t, "a full copy with the pattern", func() bool {
		manifests, _ := filepath.Glob(filepath.Join(archive, "tables/*/BACKUP"))
		return slices.ContainsFunc(manifests, func(path string) bool {
			content, _ := os.ReadFile(path)
			return strings.Contains(string(content), `"tenant"`)
		})
	})
	n.Must("CREATE DATABASE shop; CREATE TABLE shop.model (n INT CHECK (n < 9), CONSTRAINT positive CHECK (n > 0))")
	n.Must("CREATE DATABASE tenant; CREATE TABLE tenant.a LIKE shop.model; CREATE TABLE tenant.b LIKE shop.model")
	n.Must("ALTER TABLE tenant.b DROP CHECK b_chk_1; CREATE TABLE tenant.last (s TEXT, FULLTEXT (s))")
	until := time.Now().Truncate(time.Second).Add(time.Second).Format(time.RFC3339)
	testenv.Await(t, "a restore", func() bool {
		out, err := n.cluster.Command(n.Number, n.Binary, "restore", archive, "--only", "tables", "--data", filepath.Join(t.TempDir(), "d"), "--until", until).CombinedOutput()
		if strings.Contains(string(out), "on query") {
			t.Fatalf("%s", out)
		}
		return err == nil
	})
	restored := startRestored(t, archive, "--until", until)
	restored.Order("init", "--mysql")
	const read = "SHOW CREATE TABLE tenant.a; SHOW CREATE TABLE tenant.b; SHOW CREATE TABLE tenant.last"
	expect(t, restored, read, n.Query(read))
}

func TestRestoredShardsBeforeInit(t *testing.T) {
	testenv.Slow(t)
	first := startWithTarget(t, Options{Nodes: 1, Loopback: true}).Nodes[0]
	first.Must("CREATE TABLE first.t SELECT 7 id")
	n := startRestored(t, startBackup(t, first)())
	n.Must("CREATE DATABASE first; CREATE DATABASE other")
	out, err := n.cluster.Command(n.Number, n.Binary, "backup", filepath.Join(t.TempDir(), "backup"), "--pid", fmt.Sprint(n.Pid())).CombinedOutput()
	const advice = "until you run panda cluster init --mysql"
	if err == nil || !strings.Contains(string(out), advice) || !strings.Contains(n.Log(), "[mysql] the restored databases") {
		t.Errorf("a backup gives %v: %s", err, out)
	}
	refuses(t, n, `serves "first" from other shards`, "init", "--mysql")
	n.Must("DROP DATABASE first")
	n.Order("init", "--mysql")
	expect(t, n, "SELECT id FROM first.t", "7")
	startBackup(t, n)()
}

func TestArchiveContinuesAfterACancelledMove(t *testing.T) {
	testenv.LongOnly(t)
	archive, data := filepath.Join(t.TempDir(), "archive"), t.TempDir()
	n := startWithTarget(t, Options{Nodes: 1, Loopback: true, Args: func(int) []string { return []string{"--data", data, "--archive", archive} }}).Nodes[0]
	n.Must("CREATE DATABASE shop; CREATE TABLE shop.t (id INT)")
	holder, rows := n.Connect(), 0
	awaitArchived := func() {
		t.Helper()
		testenv.Await(t, "the archive", func() bool {
			now := time.Now().Add(time.Second) // each attempt uses a new time, because the previous time may be in a gap of the archive
			Rest(3 * time.Second)
			return n.cluster.Command(n.Number, n.Binary, "restore", archive, "--only", "tables", "--data", filepath.Join(t.TempDir(), "d"), "--until", now.Format(time.RFC3339)).Run() == nil
		})
		restored := startRestored(t, archive, "--until", "end")
		restored.Order("init", "--mysql")
		expect(t, restored, "SELECT COUNT(*) FROM shop.t", fmt.Sprint(rows))
		restored.Order("spread", "shop")
		expect(t, restored, "SELECT COUNT(*) FROM shop.t", fmt.Sprint(rows))
	}
	for range 2 { // the second attempt does not change the layout, so its partial copy is in the archived log
		mustRun(t, holder, "BEGIN; INSERT shop.t VALUES (1)")
		ended := make(chan error, 1)
		go func() {
			_, err := n.TryOrder("spread", "shop")
			ended <- err
		}()
		testenv.Await(t, "the copy", func() bool { return hasFile(n, 1, "shop/t.frm") })
		during := startBackup(t, n)()
		if n.Order("spread", "--cancel", "shop"); <-ended == nil {
			t.Fatal("the cancelled move succeeded")
		}
		restored := startRestored(t, during)
		restored.Order("init", "--mysql")
		expect(t, restored, "SELECT COUNT(*) FROM shop.t", fmt.Sprint(rows))
		mustRun(t, holder, "COMMIT")
		rows++
		awaitArchived()
	}
	n.Order("spread", "shop")
	n.Must("INSERT shop.t VALUES (1)")
	rows++
	awaitArchived()
}
