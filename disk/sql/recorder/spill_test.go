package recorder_test

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/disktest"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/sqltest"
	"github.com/pandabeardb/panda/internal/testenv"
)

// A tableKind is an InnoDB table with the columns id, k, s and v.
type tableKind struct {
	name, keys, options string
	before, after       string // ALTER TABLE clauses, for before the transaction and for between its commit and its purge
	newer               bool   // only the 8.4 personality has it
}

const (
	usualKeys = "PRIMARY KEY (id), KEY (k)"
	byHash    = "PARTITION BY HASH (id) PARTITIONS 2"
	byRange   = "PARTITION BY RANGE (id) (PARTITION p0 VALUES LESS THAN (3), PARTITION `Pé-1` VALUES LESS THAN (99))"
)

var tableKinds = []tableKind{
	{name: "plain", keys: usualKeys},
	{name: "cascaded", keys: usualKeys + ", FOREIGN KEY (id) REFERENCES plain (id) ON DELETE CASCADE ON UPDATE CASCADE"},
	{name: "no_key", keys: "KEY (k)"},
	{name: "prefixes", keys: "PRIMARY KEY (s(3), id), KEY (v(20)), UNIQUE (k)"},
	{name: "redundant", keys: usualKeys + ", KEY (v(20))", options: "ROW_FORMAT=REDUNDANT"},
	{name: "dynamic", keys: usualKeys + ", KEY (v(20))", options: "ROW_FORMAT=DYNAMIC"},
	{name: "compressed", keys: usualKeys + ", KEY (v(20))", options: "ROW_FORMAT=COMPRESSED"},
	{name: "Né #P#x", keys: usualKeys},
	{name: "new_index", keys: usualKeys, after: "ADD KEY (s), DROP KEY k"},
	{name: "renamed", keys: usualKeys, after: "RENAME renamed2"},
	{name: "hashed", keys: usualKeys, options: byHash},
	{name: "con", keys: "KEY (k)", options: byRange},
	{name: "Pé #P#x", keys: usualKeys, options: "PARTITION BY RANGE (id) SUBPARTITION BY HASH (id) SUBPARTITIONS 2 (PARTITION p0 VALUES LESS THAN (99))"},
	{name: "reorganized", keys: usualKeys, options: byRange, before: "REORGANIZE PARTITION p0 INTO (PARTITION a VALUES LESS THAN (2), PARTITION b VALUES LESS THAN (3))"},
	{name: "extended", keys: usualKeys, options: byRange, after: "ADD PARTITION (PARTITION p2 VALUES LESS THAN (200))"},
	{name: "moved", keys: usualKeys, options: byHash, after: "RENAME moved2"},
	{name: "descending", keys: "PRIMARY KEY (id DESC), KEY (k DESC, s)", newer: true},
	{name: "computed", keys: usualKeys + ", g INT AS (k * 2) VIRTUAL, h INT AS (k * 3) STORED, KEY (g), KEY (h), KEY ((k + id))", newer: true},
	{name: "words", keys: usualKeys + ", FULLTEXT (s)", newer: true},
}

const (
	// spill makes the open transaction write all its changes to the pages.
	spill = "INSERT filler VALUES (1, REPEAT('x', 900000)); UPDATE filler SET v = REPEAT('y', 900000); UPDATE filler SET v = REPEAT('z', 900000);" +
		"UPDATE filler SET v = REPEAT('x', 900000); UPDATE filler SET v = REPEAT('y', 900000); DELETE FROM filler;"
	createFiller = "CREATE TABLE filler (id INT PRIMARY KEY, v LONGTEXT) ENGINE=InnoDB;"
	syncRedo     = "CREATE TABLE synced (id INT) ENGINE=InnoDB; DROP TABLE synced"
)

// rowsOf returns a digest of the rows in each table but `filler`.
func rowsOf(c *sql.Session) (all string) {
	for _, name := range strings.Split(sqltest.Run(c, "SHOW TABLES"), "\n")[1:] {
		if name != "" && name != "filler" {
			all += name + ": " + sqltest.Run(c, "SELECT GROUP_CONCAT(id, ' ', k, ' ', s, ' ', CRC32(v) ORDER BY id) r FROM `"+name+"`")
		}
	}
	return all
}

// checkFiles stops a server, and verifies its tables as `panda check` does.
func checkFiles(t *testing.T, s *server, folder *diotest.FS) {
	t.Helper()
	mustSucceed(t, s.close())
	damaged := func(err error) { t.Error(err) }
	dir, err := datadir.OpenFolder(folder, datadir.Options{PoolBytes: 8 << 20, Force: true, Damaged: damaged})
	mustSucceed(t, err)
	defer dir.Close()
	checker, err := dir.NewChecker(func(int64) {})
	mustSucceed(t, err)
	names, err := dir.Tables("test")
	mustSucceed(t, err)
	for _, name := range names {
		table, err := dir.Definition(name)
		mustSucceed(t, err)
		checker.CheckTable(table, damaged)
	}
}

// Snapshots, rollbacks, recovery and the purge apply undo records without the SQL layer. Each must find every kind of table.
func TestUndoOfEveryKindOfTable(t *testing.T) {
	t.Run("5.5", func(t *testing.T) { testUndo(t, diotest.New(), false) })
	t.Run("8.4", func(t *testing.T) { testUndo(t, newerFolder(t), true) })
}

func testUndo(t *testing.T, folder *diotest.FS, newer bool) {
	s := start(t, folder)
	defer s.close()
	writer, reader, idle, other := connect(t, s.Server, "test"), connect(t, s.Server, "test"), connect(t, s.Server, "test"), connect(t, s.Server, "test")
	each := func(c *sql.Session, statements func(tableKind) string) {
		t.Helper()
		for _, kind := range tableKinds {
			if text := statements(kind); (newer || !kind.newer) && !strings.HasSuffix(text, "@t ") {
				must(t, c, strings.ReplaceAll(text, "@t", "`"+kind.name+"`"))
			}
		}
	}
	change := func(text string) { each(writer, func(tableKind) string { return text }) }
	expect := func(when string, c *sql.Session, want string) {
		t.Helper()
		if have := rowsOf(c); have != want || strings.Contains(have, "ERROR") {
			t.Errorf("%s:\n%s\nwant:\n%s", when, have, want)
		}
	}
	must(t, writer, "SET sql_log_bin = 0;"+createFiller)
	each(writer, func(k tableKind) string {
		return fmt.Sprintf("CREATE TABLE @t (id INT NOT NULL, k INT, s VARCHAR(20) NOT NULL, v MEDIUMTEXT, %s) ENGINE=InnoDB CHARSET=latin1 %s", k.keys, k.options)
	})
	each(writer, func(k tableKind) string { return "ALTER TABLE @t " + k.before })
	change("INSERT @t (id, k, s, v) VALUES (1, 1, 'one', REPEAT('a', 40000)), (2, 2, 'two', REPEAT('b', 40000)), (3, 3, 'three', ''), (4, 4, 'four', '')")
	old := rowsOf(writer)

	must(t, reader, "START TRANSACTION WITH CONSISTENT SNAPSHOT")
	must(t, idle, "START TRANSACTION WITH CONSISTENT SNAPSHOT") // delays the purge
	must(t, writer, "BEGIN")
	change("DELETE FROM @t WHERE id = 1; UPDATE @t SET k = 12, s = 'TWO more', v = 'c' WHERE id = 2; UPDATE @t SET id = 6 WHERE id = 3;" +
		"INSERT @t (id, k, s, v) VALUES (5, 1, 'five', '')")
	changed := rowsOf(writer)
	must(t, writer, spill+"SAVEPOINT a")
	change("UPDATE @t SET k = k + 20, s = 'other', v = REPEAT('d', 20000) WHERE id = 2; DELETE FROM @t WHERE id > 3; INSERT @t (id, k, s, v) VALUES (1, 7, 'one', '')")
	must(t, writer, spill)
	must(t, other, syncRedo)
	uncommitted := folder.Crash(keepAll)
	must(t, writer, "ROLLBACK TO a")
	expect("after a rollback to a savepoint", writer, changed)
	must(t, writer, "COMMIT")
	expect("in a snapshot", reader, old)

	must(t, reader, "COMMIT") // releases its metadata locks
	each(writer, func(k tableKind) string { return "ALTER TABLE @t " + k.after })
	renamed := strings.NewReplacer("renamed:", "renamed2:", "moved:", "moved2:")
	expect("in a snapshot after DDL", idle, renamed.Replace(old))
	unpurged := folder.Crash(keepAll)

	recovered := start(t, uncommitted)
	expect("after a crash", connect(t, recovered.Server, "test"), old)
	checkFiles(t, recovered, uncommitted)

	restarted := start(t, unpurged)
	c := connect(t, restarted.Server, "test")
	must(t, c, syncRedo) // the end of a transaction starts the purge
	testenv.Await(t, "the purge", func() bool { return restarted.dir.EngineStats().HistoryLength == 0 })
	expect("after a restart", c, renamed.Replace(changed))
	const large = "SELECT GROUP_CONCAT(table_name) n FROM information_schema.partitions WHERE table_schema = 'test' AND table_name <> 'filler' AND data_length > 16384"
	if have := sqltest.Run(c, large); have != sqltest.Run(c, "SELECT NULL n") {
		t.Errorf("the purge has left off-page values in %s", have)
	}
	checkFiles(t, restarted, unpurged)
}

// crashesIn returns the disk as a power failure would leave it before each sync of the redo log in a statement.
func crashesIn(t *testing.T, folder *diotest.FS, c *sql.Session, statement string) []*diotest.FS {
	var crashed []*diotest.FS
	var mu sync.Mutex // a timer also syncs
	folder.Before(func(e diotest.Event) error {
		if e.Call == "sync" && strings.HasPrefix(e.Name, "ib_logfile") {
			mu.Lock()
			defer mu.Unlock()
			crashed = append(crashed, folder.Crash(diotest.Tears(1)[0]))
		}
		return nil
	})
	defer folder.Before(nil)
	must(t, c, statement)
	mu.Lock()
	defer mu.Unlock()
	return crashed
}

// DROP TABLE does not wait for a transaction that has only cascaded into the table, and recovery may undo the DROP.
func TestCrashInDropOfTableWithUndo(t *testing.T) {
	folder := diotest.New()
	s := start(t, folder)
	defer s.close()
	writer, other := connect(t, s.Server, "test"), connect(t, s.Server, "test")
	must(t, writer, createFiller+`CREATE TABLE a (id INT PRIMARY KEY, k INT) ENGINE=InnoDB; INSERT a VALUES (1, 1);
		CREATE TABLE b (id INT PRIMARY KEY, k INT, FOREIGN KEY (id) REFERENCES a (id) ON DELETE CASCADE) ENGINE=InnoDB; INSERT b VALUES (1, 1)`)
	before := content(t, s.Server)
	must(t, writer, "BEGIN; DELETE FROM a;"+spill)
	must(t, other, syncRedo)
	recovered := start(t, crashesIn(t, folder, other, "DROP TABLE b")[0])
	defer recovered.close()
	if have := content(t, recovered.Server); have != before {
		t.Errorf("%s\nwant:\n%s", have, before)
	}
}

// A table whose files come back after recovery would keep the uncommitted changes.
func TestRollbackNeedsTheFilesOfItsTables(t *testing.T) {
	folder := diotest.New()
	s := start(t, folder)
	defer s.close()
	writer := connect(t, s.Server, "test")
	must(t, writer, createFiller+"CREATE DATABASE d; CREATE TABLE d.a (id INT) ENGINE=InnoDB; BEGIN; INSERT d.a VALUES (1);"+spill+spill) // the redo log wraps around
	for _, c := range []struct{ lost, want string }{
		{"d/a.ibd", "d/a.ibd is missing"},
		{"d/a.frm", "d/a.frm is missing"},
		{"d/a.frm d/a.ibd d/db.opt d/db.required.opt", "mount its disk"},
		{"d/a.frm d/a.ibd", ""},
	} {
		crashed := folder.Crash(keepAll)
		for _, name := range strings.Fields(c.lost) {
			mustSucceed(t, crashed.Remove(name))
		}
		dir, err := openDir(crashed)
		if err == nil {
			dir.Close()
		}
		if (err == nil) != (c.want == "") || err != nil && !(strings.Contains(err.Error(), c.want) && strings.Contains(err.Error(), "rolling back")) {
			t.Errorf("without %s: %v", c.lost, err)
		}
	}
}

// A table in ibdata1 has no file of its own that the operator could remove to give it up.
func TestRollbackNeedsTheDefinitionOfASharedTable(t *testing.T) {
	write := func(folder *diotest.FS, name string) {
		f, err := folder.Open(name, dio.Create)
		mustSucceed(t, err)
		_, err = f.WriteAt(disktest.Files()[name], 0)
		mustSucceed(t, errors.Join(err, f.Close()))
	}
	folder := diotest.New()
	mustSucceed(t, folder.MakeFolder("f"))
	for name := range disktest.Files() {
		write(folder, name)
	}
	s := start(t, folder)
	defer s.close()
	must(t, connect(t, s.Server, "test"), createFiller+"BEGIN; DELETE FROM f.nokey;"+spill)
	must(t, connect(t, s.Server, "test"), syncRedo)
	crashed := folder.Crash(keepAll)
	mustSucceed(t, crashed.Remove("f/nokey.frm"))
	if _, err := openDir(crashed); !strings.Contains(fmt.Sprint(err), "f/nokey.lost") {
		t.Fatal(err)
	}

	givenUp := crashed.Crash(keepAll)
	write(givenUp, "f/nokey.lost")
	without := start(t, givenUp)
	defer without.close()
	must(t, connect(t, without.Server, "test"), "DROP TABLE f.nokey")
	if _, err := givenUp.Open("f/nokey.lost", dio.ReadOnly); err == nil {
		t.Error("DROP TABLE has left the file")
	}

	write(crashed, "f/nokey.frm")
	write(crashed, "f/nokey.lost")
	recovered := start(t, crashed)
	defer recovered.close()
	if _, err := crashed.Open("f/nokey.lost", dio.ReadOnly); err == nil {
		t.Error("the table stays marked as lost although its definition is back")
	}
	if have := sqltest.Run(connect(t, recovered.Server, "f"), "SELECT COUNT(*) FROM nokey"); !strings.Contains(have, fmt.Sprint(len(disktest.Rows()["nokey"]))) {
		t.Error(have)
	}
	write(crashed, "f/nokey.lost") // as if the definition had come back after the start
	must(t, connect(t, recovered.Server, "test"), "DROP DATABASE f")
}

// The purge opens partitions without a metadata lock, and InnoDB refuses DDL on a table that is open.
func TestPartitionDDLWaitsForPurge(t *testing.T) {
	folder := diotest.New()
	s := start(t, folder)
	defer s.close()
	writer := connect(t, s.Server, "test")
	must(t, writer, createFiller+"CREATE TABLE a (id INT PRIMARY KEY) ENGINE=InnoDB "+byHash+"; INSERT a VALUES (1)")
	must(t, connect(t, s.Server, "test"), "START TRANSACTION WITH CONSISTENT SNAPSHOT") // delays the purge
	must(t, writer, "BEGIN; DELETE FROM a;"+spill+"COMMIT")
	for _, ddl := range []func(*datadir.Dir, *disk.Table) error{(*datadir.Dir).Drop, (*datadir.Dir).Truncate} {
		crashed := folder.Crash(keepAll)
		dir, err := openDir(crashed)
		mustSucceed(t, err)
		table, err := dir.Definition(datadir.Name{Schema: "test", Table: "a", Path: "test/a"})
		mustSucceed(t, err)
		var reads atomic.Int32
		var done atomic.Bool
		crashed.Before(func(e diotest.Event) error {
			if e.Call == "read" && e.Name == "test/a#P#p1.ibd" && reads.Add(1) == 2 { // the root page
				go func() {
					if err := ddl(dir, table); err != nil {
						t.Error(err)
					}
					done.Store(true)
				}()
				<-time.After(50 * time.Millisecond) // only a timeout can show that the DDL is waiting
			}
			return nil
		})
		x, err := dir.Begin(disk.TransactionOptions{})
		mustSucceed(t, err)
		mustSucceed(t, x.Rollback()) // starts the purge
		testenv.Await(t, "the DDL", done.Load)
		mustSucceed(t, dir.Close())
	}
}
