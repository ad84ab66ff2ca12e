package backup_test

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

// nextSecond waits until the archive covers a whole-second timestamp that is later than all changes so far, and returns
// that timestamp.
func (n *node) nextSecond() string {
	n.awaitArchived(time.Now())
	at := time.Now().Add(time.Second)
	n.awaitArchived(at.Truncate(time.Second))
	return at.Format(time.DateTime)
}

func TestArchiveRestoresWholeKeyspace(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	at := func(name string) string { return filepath.Join(root, name) }
	n := startNode(t, "--data", at("data"), "--fsync", "always", "--archive", at("archive"))
	r, memcache := n.dialRedis(), n.dialMemcache()
	library := func(name string) []string {
		return []string{"FUNCTION", "LOAD", "#!lua name=" + name + "\nredis.register_function('" + name + "', function() return 7 end)"}
	}
	n.awaitArchived(time.Now())
	memcache("set flushed 0 0 1\r\nx\r\nflush_all\r\nset cached 5 0 1\r\ny", 3)
	r.Pipeline([]string{"SELECT", "1"}, []string{"SET", "gone", "1"}, []string{"FLUSHDB"}, []string{"SET", "swapped", "1"}, []string{"SWAPDB", "1", "2"},
		library("early"), []string{"ACL", "SETUSER", "early", "on", ">x"})
	before := n.nextSecond()
	r.Pipeline([]string{"FLUSHALL"}, []string{"SET", "last", "1"}, library("late"), []string{"ACL", "SETUSER", "late"})
	memcache("flush_all", 1)
	if !testenv.Long() { // a clean stop archives the remaining changes, but allows only two seconds for that
		n.awaitArchived(time.Now())
	}
	n.stop()

	panda(t, 0, "restore", at("archive"), "--data", at("before"), "--until", before)
	restored := startNode(t, "--data", at("before"))
	got := restored.dialRedis().Pipeline([]string{"FCALL", "early", "0"}, []string{"FCALL", "late", "0"}, []string{"SELECT", "1"}, []string{"DBSIZE"}, []string{"SELECT", "2"}, []string{"KEYS", "*"})
	if got := strings.Join(strings.Fields(fmt.Sprintf("%s", got)), " "); got != "[:7 -ERR Function not found +OK :0 +OK *1 $7 swapped ]" {
		t.Errorf("Redis has %s", got)
	}
	if got := restored.dialMemcache()("get flushed cached", 3); got != "VALUE cached 5 1 y END" {
		t.Errorf("memcache has %s", got)
	}
	if users, _ := os.ReadFile(at("before/users.acl")); !strings.Contains(string(users), "user early on") || strings.Contains(string(users), "late") {
		t.Errorf("the users are %s", users)
	}
	if out := panda(t, 0, "restore", at("archive"), "--live", "--overwrite", "--until", "end", "--pid", restored.id); !strings.Contains(out, "restored 1 keys") {
		t.Errorf("after a clean stop, a restore to the end of the archive gives: %s", out)
	}
	wantRefusal(t, "the nearest times that it has", "restore", at("archive"), "--data", at("refused"), "--until", time.Now().Add(time.Hour).Format(time.DateTime))
	panda(t, 64, "restore", at("archive"), "--data", at("refused"))
}

// The store deletes its mapping of the databases when a swap restores the default one. The archive must record that too.
func TestArchiveRestoresASwapThatWasUndone(t *testing.T) {
	testenv.LongOnly(t)
	t.Parallel()
	root := t.TempDir()
	at := func(name string) string { return filepath.Join(root, name) }
	n := startNode(t, "--data", at("data"), "--archive", at("archive"))
	r := n.dialRedis()
	n.awaitArchived(time.Now())
	r.Pipeline([]string{"SET", "key", "zero"}, []string{"SWAPDB", "0", "1"}, []string{"SET", "key", "one"})
	swapped := n.nextSecond()
	r.Call("SWAPDB", "0", "1")
	n.awaitArchived(time.Now())
	n.stop()

	for until, want := range map[string]string{swapped: "[$3 one +OK $4 zero ]", "end": "[$4 zero +OK $3 one ]"} {
		data := filepath.Join(t.TempDir(), "data")
		panda(t, 0, "restore", at("archive"), "--data", data, "--until", until)
		replies := startNode(t, "--data", data).dialRedis().Pipeline([]string{"GET", "key"}, []string{"SELECT", "1"}, []string{"GET", "key"})
		if got := strings.Join(strings.Fields(fmt.Sprintf("%s", replies)), " "); got != want {
			t.Errorf("until %s: got %s, want %s", until, got, want)
		}
	}
}

func TestArchiveReportsFailuresAndDamage(t *testing.T) {
	testenv.LongOnly(t)
	t.Parallel()
	root := t.TempDir()
	at := func(name string) string { return filepath.Join(root, name) }
	n := startNode(t, "--data", at("data"), "--mysql", "--archive", at("archive"))
	sql := n.dialSQL()
	run := func(statements string) { must(t, sql.Each(statements, func([][]byte) error { return nil })) }
	awaitMetric := func(line string) {
		testenv.Await(t, line, func() bool { return strings.Contains(n.get("/metrics"), "\npanda_archive_"+line+"\n") })
	}
	n.awaitArchived(time.Now())
	run("CREATE DATABASE d; CREATE TABLE d.t (n INT); RESET MASTER; INSERT INTO d.t VALUES (1)")
	awaitMetric(`gaps_total{part="tables"} 1`)
	n.awaitArchived(time.Now())

	logs, _ := filepath.Glob(at("archive/tables/*/binlog/shard-0/mysql-bin.000001"))
	obstacle := filepath.Join(filepath.Dir(logs[len(logs)-1]), "mysql-bin.000002")
	must(t, os.Mkdir(obstacle, 0o700))
	run("FLUSH LOGS; INSERT INTO d.t VALUES (2); FLUSH LOGS")
	awaitMetric(`failing{part="tables"} 1`)
	run("PURGE BINARY LOGS TO 'mysql-bin.000003'; INSERT INTO d.t VALUES (3)")
	if log, _ := os.ReadFile(n.log); !strings.Contains(string(log), "archiving failed") || !strings.Contains(n.get("/status"), "is a directory") {
		t.Errorf("the log or the status does not report the failure: %s", n.get("/status"))
	}
	must(t, os.Remove(obstacle))
	n.awaitArchived(time.Now())
	awaitMetric(`failing{part="tables"} 0`)
	awaitMetric(`gaps_total{part="tables"} 1`)
	n.dialRedis().Call("SET", "key", "value")
	n.awaitArchived(time.Now())
	n.stop()
	restore := []string{"restore", at("archive"), "--data", at("restored"), "--until", "end"}
	panda(t, 0, restore...)
	restored := startNode(t, "--data", at("restored"), "--mysql")
	if got := query(t, restored.dialSQL(), "SELECT GROUP_CONCAT(n) FROM d.t"); got != "1,2,3" {
		t.Errorf("got the rows %s", got)
	}

	restore[3] = at("refused")
	changes, _ := filepath.Glob(at("archive/keys/*/changes"))
	series := filepath.Join(obstacle, "../../..")
	for _, name := range []string{changes[0], filepath.Join(changes[0], "../JOURNAL"), obstacle, filepath.Join(series, "JOURNAL"), at("archive/ARCHIVE")} {
		intact, err := os.ReadFile(name)
		must(t, err)
		damaged := []byte(string(intact))
		damaged[len(damaged)-2] ^= 1
		must(t, os.WriteFile(name, damaged, 0o600))
		wantRefusal(t, name+" is damaged", restore...)
		wantRefusal(t, name+" is damaged", "backup", "--verify", at("archive"))
		must(t, os.Remove(name))
		panda(t, 1, restore...)
		panda(t, 1, "backup", "--verify", at("archive"))
		must(t, os.WriteFile(name, intact, 0o600))
	}

	awaitFailure := func(n *node, text string) {
		testenv.Await(t, text, func() bool { return strings.Contains(n.get("/status"), text) })
	}
	other := startNode(t, "--data", at("other"), "--archive", at("archive"))
	awaitFailure(other, "does not belong to the data in")
	other.kill()
	restored.kill()
	must(t, os.Rename(at("archive"), at("unmounted")))
	restored = startNode(t, "--data", at("restored"), "--archive", at("archive"))
	awaitFailure(restored, "mount the archive's disk")
	must(t, os.Remove(at("unmounted/WRITER")), os.Rename(at("unmounted"), at("archive")))
	restored.awaitArchived(time.Now())
}

// Tables on a disk that is not mounted start empty, and must not replace the real ones in the archive.
func TestArchiveKnowsItsSeparateTables(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	root := t.TempDir()
	args := []string{"--data", root + "/keys", "--mysql-datadir", root + "/mysql/", "--archive", root + "/archive"}
	n := startNode(t, args...)
	n.awaitArchived(time.Now())
	n.stop()
	n = startNode(t, args...)
	n.awaitArchived(time.Now())
	n.stop()
	must(t, os.Rename(root+"/mysql", root+"/unmounted"))
	n = startNode(t, args...)
	testenv.Await(t, "a refusal", func() bool { return strings.Contains(n.get("/status"), "does not belong to the data in") })
}

func TestArchiveDeletesOnlyWhatHasExpired(t *testing.T) {
	t.Parallel()
	archive := filepath.Join(t.TempDir(), "archive")
	n := startNode(t, "--data", t.TempDir(), "--archive", archive, "--set", "archive.backup_every=1s", "--set", "archive.keep=1s")
	n.dialRedis().Call("SET", "key", "value")
	n.awaitArchived(time.Now())
	first, _ := filepath.Glob(filepath.Join(archive, "keys/*/JOURNAL"))
	testenv.Await(t, "the first copy to expire", func() bool {
		_, err := os.Stat(first[0])
		return err != nil
	})
	n.stop()
	if out := panda(t, 0, "backup", "--verify", archive); strings.Count(out, "  keys ") != 1 {
		t.Errorf("the scheduled copies leave gaps:\n%s", out)
	}
}

func TestArchiveHasTheKeysOfADowntime(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	root := t.TempDir()
	n := startNode(t, "--data", root+"/data", "--fsync", "always", "--archive", root+"/archive")
	n.awaitArchived(time.Now())
	n.dialRedis().Pipeline([]string{"RPUSH", "list", "1"}, []string{"SET", "gone", "1"})
	panda(t, 0, "snapshot", n.admin)
	n.dialRedis().Pipeline([]string{"RPUSH", "list", "2"}, []string{"DEL", "gone"})
	n.kill()
	down := time.Now().Truncate(time.Second).Add(time.Second)
	testenv.Await(t, "the next second", func() bool { return time.Now().After(down) })
	n.start()
	n.dialRedis().Call("RPUSH", "list", "3")
	n.awaitArchived(time.Now())
	n.stop()
	for until, want := range map[string]string{down.Format(time.DateTime): "[1 2] [0]", "end": "[1 2 3] [0]"} {
		dir := filepath.Join(root, until)
		panda(t, 0, "restore", root+"/archive", "--data", dir, "--until", until)
		r := startNode(t, "--data", dir).dialRedis()
		if got := fmt.Sprint(numbers(r.Call("LRANGE", "list", "0", "-1")), numbers(r.Call("EXISTS", "gone"))); got != want {
			t.Errorf("%s: got %s, want %s", until, got, want)
		}
	}

	journals, _ := filepath.Glob(root + "/archive/keys/*/JOURNAL")
	text, err := os.ReadFile(journals[len(journals)-1])
	must(t, err, os.WriteFile(journals[len(journals)-1], text[:strings.Index(string(text), "\n")+1], 0o600))
	for range 2 {
		wantRefusal(t, "was cut short", "restore", root+"/archive", "--data", root+"/refused", "--until", "end")
		wantRefusal(t, "was cut short", "backup", "--verify", root+"/archive")
		must(t, os.RemoveAll(filepath.Dir(journals[len(journals)-1])))
	}
}

func TestArchiveRecoversFromUnloggedChanges(t *testing.T) {
	testenv.LongOnly(t)
	root := t.TempDir()
	n := startNode(t, "--data", root+"/data", "--mysql", "--archive", root+"/archive")
	n.awaitArchived(time.Now())
	must(t, n.dialSQL().Each("CREATE DATABASE d; CREATE TABLE d.t (n INT); SET sql_log_bin = 0; INSERT INTO d.t VALUES (1)", nil))
	testenv.Await(t, "a new copy", func() bool {
		copies, _ := filepath.Glob(root + "/archive/tables/*/binlog")
		return len(copies) == 2
	})
	panda(t, 0, "restore", root+"/archive", "--data", root+"/restored", "--until", n.nextSecond())
	if got := query(t, startNode(t, "--data", root+"/restored", "--mysql").dialSQL(), "SELECT n FROM d.t"); got != "1" {
		t.Errorf("got the rows %s", got)
	}
	if out := panda(t, 2, "backup", "--verify", root+"/archive"); !strings.Contains(out, "sql_log_bin = 0") {
		t.Error(out)
	}
	wantGapsAreRefusals(t, root+"/archive")
}

func TestArchiveRefusesAPartThatWasNotRestored(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	root := t.TempDir()
	n := startNode(t, "--data", root+"/data", "--mysql", "--archive", root+"/archive")
	n.awaitArchived(time.Now())
	n.stop()
	for only, want := range map[string]string{"tables": "restored without its keys", "keys": "does not belong to the data in"} {
		dir := filepath.Join(root, only)
		panda(t, 0, "restore", root+"/archive", "--data", dir, "--until", "end", "--only", only)
		must(t, os.Remove(root+"/archive/WRITER"))
		n = startNode(t, "--data", dir, "--mysql", "--archive", root+"/archive")
		testenv.Await(t, want, func() bool { return strings.Contains(n.get("/status"), want) })
		id, err := os.ReadFile(root + "/archive/ARCHIVE")
		must(t, err, os.WriteFile(dir+"/archive-id", id, 0o600), os.WriteFile(dir+"/mysql/archive-id", id, 0o600))
		n.awaitArchived(time.Now())
		n.stop()
	}
	logs, _ := filepath.Glob(root + "/data/*.log")
	for _, name := range append(logs, root+"/data/KEYSPACE", root+"/archive/WRITER") {
		must(t, os.Remove(name))
	}
	n = startNode(t, "--data", root+"/data", "--mysql", "--archive", root+"/archive")
	testenv.Await(t, "a refusal of the empty keys", func() bool { return strings.Contains(n.get("/status"), "or has lost them") })
}

func TestArchiveReplacesASeriesThatLosesAFile(t *testing.T) {
	testenv.LongOnly(t)
	halve := func(name string) error {
		info, err := os.Stat(name)
		must(t, err)
		return os.Truncate(name, info.Size()/2)
	}
	root := t.TempDir()
	n := startNode(t, "--data", root+"/data", "--mysql", "--archive", root+"/archive")
	n.awaitArchived(time.Now())
	for _, pattern := range []string{"keys/*/changes", "tables/*/mysql/ibdata1", "tables/*/JOURNAL"} {
		newest := func() string {
			files, _ := filepath.Glob(root + "/archive/" + pattern)
			return slices.Max(append(files, ""))
		}
		for _, damage := range []func(string) error{halve, os.Remove} {
			lost := newest()
			must(t, damage(lost))
			testenv.Await(t, "a successor of "+lost, func() bool { return newest() > lost })
			n.awaitArchived(time.Now())
			panda(t, 0, "restore", root+"/archive", "--data", t.TempDir(), "--until", n.nextSecond())
		}
	}
}

// TestFailedEarlyCopyIsReported removes a table's file. That makes a copy due ahead of the schedule, and makes it fail.
func TestFailedEarlyCopyIsReported(t *testing.T) {
	testenv.LongOnly(t)
	t.Parallel()
	root := t.TempDir()
	n := startNode(t, "--data", filepath.Join(root, "data"), "--mysql", "--archive", filepath.Join(root, "archive"))
	sql := n.dialSQL()
	run := func(statements string) { must(t, sql.Each(statements, func([][]byte) error { return nil })) }
	awaitFailing := func(value string) {
		testenv.Await(t, "the value "+value, func() bool { return strings.Contains(n.get("/metrics"), `panda_archive_failing{part="tables"} `+value) })
	}
	n.awaitArchived(time.Now())
	run("CREATE DATABASE d; CREATE TABLE d.t (n INT) ENGINE = MyISAM; INSERT INTO d.t VALUES (1); FLUSH TABLES")
	must(t, os.Remove(filepath.Join(root, "data/mysql/d/t.MYD")))
	awaitFailing("1")
	run("DROP DATABASE d")
	awaitFailing("0")
}
