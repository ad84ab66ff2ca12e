package recorder_test

import (
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/sqltest"
	"github.com/pandabeardb/panda/internal/testenv"
)

const (
	twoRanges = " (PARTITION p0 VALUES LESS THAN (5), PARTITION p1 VALUES LESS THAN (9))"
	ranged    = " PARTITION BY RANGE (a)" + twoRanges
	subranged = " PARTITION BY RANGE (a) SUBPARTITION BY HASH (a) SUBPARTITIONS 2" + twoRanges
	hashed    = " PARTITION BY HASH (a) PARTITIONS 2"
	toParent  = "FOREIGN KEY (a) REFERENCES other.parent (a)"
)

// ddlTables has the end of a CREATE TABLE statement for each kind of table.
var ddlTables = [][2]string{
	{"InnoDB", ", KEY k (a)) ENGINE=InnoDB"},
	{"InnoDB_child", ", KEY k (a), " + toParent + ") ENGINE=InnoDB"},
	{"MyISAM", ", KEY k (a)) ENGINE=MyISAM"},
	{"CSV", ") ENGINE=CSV"},
	{"ARCHIVE", ") ENGINE=ARCHIVE"},
	{"MEMORY", ") ENGINE=MEMORY"},
	{"MERGE", ") ENGINE=MERGE UNION=(other.member) INSERT_METHOD=LAST"},
	{"InnoDB_range", ") ENGINE=InnoDB" + ranged},
	{"MyISAM_range", ") ENGINE=MyISAM" + ranged},
	{"ARCHIVE_range", ") ENGINE=ARCHIVE" + ranged},
	{"InnoDB_subrange", ") ENGINE=InnoDB" + subranged},
	{"MyISAM_subrange", ") ENGINE=MyISAM" + subranged},
	{"InnoDB_hash", ") ENGINE=InnoDB" + hashed},
	{"MyISAM_hash", ") ENGINE=MyISAM" + hashed},
}

// ddlStatements run on each kind of table. A statement that an engine refuses must change nothing.
var ddlStatements = [][2]string{
	{"create", "CREATE TABLE u LIKE t"},
	{"drop", "DROP TABLE t"},
	{"drop_database", "DROP DATABASE test"},
	{"truncate", "TRUNCATE t"},
	{"optimize", "OPTIMIZE TABLE t"},
	{"repair", "REPAIR TABLE t"},
	{"repair_use_frm", "REPAIR TABLE t USE_FRM"},
	{"analyze", "ANALYZE TABLE t"},
	{"rename", "RENAME TABLE t TO u"},
	{"move", "RENAME TABLE t TO other.u"},
	{"rename_twice", "RENAME TABLE t TO v, v TO u"},
	{"rename_undone", "RENAME TABLE t TO u, missing TO v"},
	{"alter_name", "ALTER TABLE t RENAME u"},
	{"alter_and_rename", "ALTER TABLE t ADD c INT NOT NULL, RENAME u"},
	{"add_column", "ALTER TABLE t ADD c INT NOT NULL"},
	{"comment", "ALTER TABLE t COMMENT 'new'"},
	{"add_key", "ALTER TABLE t ADD KEY (b)"},
	{"drop_key", "ALTER TABLE t DROP KEY k"},
	{"disable_keys", "ALTER TABLE t DISABLE KEYS"},
	{"add_foreign_key", "ALTER TABLE t ENGINE=InnoDB, ADD " + toParent},
	{"drop_foreign_key", "ALTER TABLE t DROP FOREIGN KEY t_ibfk_1"},
	{"create_trigger", "CREATE TRIGGER h AFTER DELETE ON t FOR EACH ROW SET @n = 2"},
	{"drop_trigger", "DROP TRIGGER g"},
	{"to_InnoDB", "ALTER TABLE t ENGINE=InnoDB"},
	{"to_MyISAM", "ALTER TABLE t ENGINE=MyISAM"},
	{"to_CSV", "ALTER TABLE t ENGINE=CSV"},
	{"to_ARCHIVE", "ALTER TABLE t ENGINE=ARCHIVE"},
	{"to_MEMORY", "ALTER TABLE t ENGINE=MEMORY"},
	{"to_MERGE", "ALTER TABLE t ENGINE=MERGE UNION=(other.member)"},
	{"partition", "ALTER TABLE t PARTITION BY KEY (b) PARTITIONS 2"},
	{"remove_partitioning", "ALTER TABLE t REMOVE PARTITIONING"},
	{"add_partition", "ALTER TABLE t ADD PARTITION (PARTITION p2 VALUES LESS THAN (20))"},
	{"add_hash_partition", "ALTER TABLE t ADD PARTITION PARTITIONS 1"},
	{"coalesce_partition", "ALTER TABLE t COALESCE PARTITION 1"},
	{"drop_partition", "ALTER TABLE t DROP PARTITION p0"},
	{"truncate_partition", "ALTER TABLE t TRUNCATE PARTITION p0"},
	{"truncate_partitions", "ALTER TABLE t TRUNCATE PARTITION ALL"},
	{"rebuild_partition", "ALTER TABLE t REBUILD PARTITION p0"},
	{"repair_partition", "ALTER TABLE t REPAIR PARTITION p0"},
	{"reorganize_partition", "ALTER TABLE t REORGANIZE PARTITION p1 INTO (PARTITION q VALUES LESS THAN (7), PARTITION p1 VALUES LESS THAN (9))"},
}

// refusingTables matches, for each statement, the kinds of tables that refuse it.
var refusingTables = map[string]string{
	"truncate":             "ARCHIVE",
	"rename_undone":        ".",
	"add_key":              "CSV|ARCHIVE$",
	"drop_key":             "CSV|ARCHIVE|MEMORY|MERGE|_",
	"add_foreign_key":      "range|hash",
	"drop_foreign_key":     "InnoDB$",
	"to_MyISAM":            "child",
	"to_CSV":               "_",
	"to_ARCHIVE":           "child",
	"to_MEMORY":            "_",
	"to_MERGE":             "InnoDB|MyISAM|CSV|ARCHIVE|MEMORY",
	"partition":            "child|CSV|MEMORY|MERGE",
	"remove_partitioning":  unpartitioned,
	"add_partition":        unpartitioned + "|hash",
	"add_hash_partition":   unpartitioned + "|range",
	"coalesce_partition":   unpartitioned + "|range",
	"drop_partition":       unpartitioned + "|hash",
	"truncate_partition":   unpartitioned + "|ARCHIVE",
	"truncate_partitions":  unpartitioned + "|ARCHIVE",
	"rebuild_partition":    unpartitioned,
	"repair_partition":     unpartitioned,
	"reorganize_partition": unpartitioned + "|hash",
}

const unpartitioned = "^[^_]+$|child"

// gateCrashes are the cases that the gate runs.
var gateCrashes = []string{"MyISAM_range/rename", "MyISAM/optimize", "InnoDB_hash/create"}

// A crash at any moment of DDL leaves the tables, their triggers and their files as they are before the statement or
// after it, and so does a second crash during or after the recovery. The server has no binary log, from which recovery could
// repeat the statement.
func TestCrashInEachDDL(t *testing.T) {
	for _, kind := range ddlTables {
		for _, statement := range ddlStatements {
			if name := kind[0] + "/" + statement[0]; testenv.Long() || slices.Contains(gateCrashes, name) {
				kinds, mayRefuse := refusingTables[statement[0]]
				isRefused := mayRefuse && regexp.MustCompile(kinds).MatchString(kind[0])
				t.Run(name, func(t *testing.T) { crashInDDL(t, kind[1], statement[1], isRefused) })
			}
		}
	}
}

// documentedSteps returns statements with the effects at which, according to docs/differences.md, a crash may stop DDL.
func documentedSteps(kind, statement string) []string {
	switch change, _, renames := strings.Cut(statement, ", RENAME "); {
	case renames:
		return []string{change}
	case statement == "DROP DATABASE test":
		return []string{"DROP TABLE t"}
	case statement == "TRUNCATE t" && strings.Contains(kind, "PARTITION"): // the rows are in the order of their partitions
		return []string{"DELETE FROM t WHERE a <= 2", "DELETE FROM t WHERE a <= 6"}
	}
	return nil
}

func stateAfterStatement(t *testing.T, folder *diotest.FS, statement string) string {
	s, err := openWithoutLog(folder)
	if err != nil {
		t.Fatal(err)
	}
	c := connect(t, s.Server, "test")
	_ = run(c, statement) // if the engine refuses it, the state is that from before
	c.Close()
	if err := s.close(); err != nil {
		t.Fatal(err)
	}
	return stateAfterStart(t, folder)
}

// secondCrashShare is n if one recovery in n is crashed, at one in n of its moments.
const secondCrashShare = 12

func crashInDDL(t *testing.T, kind, statement string, isRefused bool) {
	if strings.HasSuffix(statement, "=CSV") || strings.HasSuffix(statement, "=ARCHIVE") {
		kind = strings.Replace(kind, ", KEY k (a)", "", 1)
	}
	folder := diotest.New()
	s, err := openWithoutLog(folder)
	if err != nil {
		t.Fatal(err)
	}
	defer s.close()
	c := connect(t, s.Server, "")
	defer c.Close()
	must(t, c, "CREATE DATABASE IF NOT EXISTS test; CREATE DATABASE other; USE test")
	if strings.Contains(kind+statement, "other.parent") {
		must(t, c, "CREATE TABLE other.parent (a INT PRIMARY KEY) ENGINE=InnoDB; INSERT other.parent VALUES (1), (2), (6), (7)")
	}
	if strings.Contains(kind+statement, "other.member") {
		must(t, c, "CREATE TABLE other.member (a INT NOT NULL, b INT NOT NULL) ENGINE=MyISAM")
	}
	must(t, c, "CREATE TABLE t (a INT NOT NULL, b INT NOT NULL"+kind+"; INSERT t VALUES (1, 1), (2, 2), (6, 3), (7, 4)")
	if !strings.Contains(kind, "ARCHIVE") {
		must(t, c, "DELETE FROM t WHERE a = 1") // so that OPTIMIZE and REPAIR move rows
	}
	if !strings.Contains(statement, "other.u") { // a table with triggers cannot leave its database
		must(t, c, "CREATE TRIGGER g BEFORE INSERT ON `t` FOR EACH ROW SET @n = 1") // quoted, as a rename writes it
	}
	must(t, c, "FLUSH TABLES")
	lost := diotest.Tears(0)[0]
	before := stateAfterStart(t, folder.Crash(lost))
	allowed := []string{before}
	for _, step := range documentedSteps(kind, statement) {
		allowed = append(allowed, stateAfterStatement(t, folder.Crash(lost), step))
	}
	var states, moments []string
	note := func(moment string, disk *diotest.FS) {
		started := disk.Kill()
		state := stateAfterStart(t, started)
		if strings.HasPrefix(moment, "kill") && strings.Contains(moment, "syncfolder") {
			if changes := changedLines(state, stateAfterStart(t, started.Crash(lost))); changes != nil {
				t.Errorf("%s: a power failure after the recovery changes %q", moment, changes)
			}
		}
		if strings.HasSuffix(statement, "USE_FRM") && strings.Contains(state, "should be repaired") { // see docs/differences.md
			state = stateAfterStatement(t, disk, statement)
		}
		if !slices.Contains(states, state) {
			states, moments = append(states, state), append(moments, moment)
		}
	}
	tears, random := diotest.Tears(testenv.Seed(t)), rand.New(rand.NewPCG(testenv.Seed(t), uint64(len(kind+statement))))
	crashAtEachCall(folder, tears, func() { err = run(c, statement) }, func(moment string, disk *diotest.FS) {
		if note(moment, disk); random.IntN(secondCrashShare) > 0 {
			return
		}
		crashAtEachCall(disk, tears, func() { stateAfterStart(t, disk) }, func(second string, again *diotest.FS) {
			if random.IntN(secondCrashShare) == 0 {
				note("after a "+moment+", a "+second, again)
			}
		})
	})
	if (err != nil) != isRefused {
		t.Errorf("%s: error %v; want a refusal: %t", statement, err, isRefused)
	}
	after := stateAfterStart(t, folder.Crash(lost))
	if strings.HasPrefix(before, cannotStart) || strings.HasPrefix(after, cannotStart) || err != nil && after != before {
		t.Fatalf("%s: %v\nbefore:\n%s\nafter:\n%s", statement, err, before, after)
	}
	for i, state := range states {
		if !slices.Contains(allowed, state) && state != after {
			nearest, changes := "before", changedLines(before, state)
			if others := changedLines(after, state); len(others) < len(changes) {
				nearest, changes = "after", others
			}
			t.Errorf("%s: unlike %s the statement: %q", moments[i], nearest, changes)
		}
	}
}

// Another table may take the name of a foreign key while a conversion to InnoDB ends. That must not block the start.
func TestCrashInConversionWithTakenKeyName(t *testing.T) {
	folder := diotest.New()
	s, err := openWithoutLog(folder)
	if err != nil {
		t.Fatal(err)
	}
	defer s.close()
	a, b := connect(t, s.Server, ""), connect(t, s.Server, "")
	defer a.Close()
	defer b.Close()
	must(t, a, `CREATE DATABASE IF NOT EXISTS test; CREATE TABLE test.p (a INT PRIMARY KEY) ENGINE=InnoDB SELECT 7 a;
		CREATE TABLE test.t ENGINE=MyISAM SELECT * FROM test.p`)
	var crashed *diotest.FS
	folder.Before(func(e diotest.Event) error {
		switch {
		case e.Call == "sync" && e.Name == "panda-exchange.new":
			must(t, b, "CREATE TABLE test.u (a INT PRIMARY KEY, b INT, CONSTRAINT k FOREIGN KEY (b) REFERENCES test.u (a)) ENGINE=InnoDB")
		case e.Call == "rename" && e.Name == "test/t.frm":
			crashed = folder.Crash(keepAll)
		}
		return nil
	})
	_ = run(a, "ALTER TABLE test.t ENGINE=InnoDB, ADD CONSTRAINT k FOREIGN KEY (a) REFERENCES test.p (a)")
	if state := stateAfterStart(t, crashed); !strings.Contains(state, "\na\n7\n") || !strings.Contains(state, "test/t.ibd") || !strings.Contains(state, "without its new foreign keys") {
		t.Error(state)
	}
}

// crashAtEachCall passes on the disks that a kill or a power failure can leave during an action. A kill leaves a new disk
// after each change. A power failure leaves the least after a sync, and has the most to tear before one.
func crashAtEachCall(folder *diotest.FS, tears []diotest.Tear, action func(), each func(moment string, disk *diotest.FS)) {
	var mu sync.Mutex
	calls, wasSync, isChanged, hasReplied := 0, false, true, false
	crash := func(e diotest.Event) error {
		mu.Lock()
		defer mu.Unlock()
		if hasReplied { // a background goroutine had already fetched the hook
			return nil
		}
		hasReplied = e.Call == "reply"
		if slices.Contains([]string{"open", "read", "size", "list", "close"}, e.Call) { // the next call shows a new file
			isChanged = isChanged || e.Call == "open"
			return nil
		}
		calls++
		isSync, moment := strings.HasPrefix(e.Call, "sync"), fmt.Sprintf(" before call %d, %s %s", calls, e.Call, e.Name)
		if isChanged {
			each("kill"+moment, folder.Kill())
		}
		if wasSync {
			each("power failure"+moment, folder.Crash(tears[0]))
		}
		if tear := tears[1+calls%(len(tears)-1)]; isSync {
			each("power failure ("+tear.Name+")"+moment, folder.Crash(tear))
		}
		wasSync, isChanged = isSync, !isSync
		return nil
	}
	folder.Before(crash)
	action()
	folder.Before(nil)
	crash(diotest.Event{Call: "reply"})
}

func openWithoutLog(folder *diotest.FS) (*server, error) {
	dir, err := datadir.OpenFolder(folder, datadir.Options{Write: true, PoolBytes: 8 << 20, LogFileBytes: 1 << 20})
	if err != nil {
		return nil, err
	}
	s, err := sql.Open(dir)
	if err != nil {
		return nil, errors.Join(err, dir.Close())
	}
	return &server{s, dir}, nil
}

const cannotStart = "the start fails: "

// optionalFiles are those that say nothing about a table's state.
var optionalFiles = regexp.MustCompile(`^panda-(witness|partition-reserve)|^db\.(required\.)?opt$`)

// repairWarnings are those with which a start reports what it has put right.
var repairWarnings = regexp.MustCompile(`\.TRN was missing, and has been written again|the tables have their old names again`)

// stateAfterStart starts a server, and describes its files, tables and triggers.
func stateAfterStart(t *testing.T, folder *diotest.FS) (state string) {
	s, err := openWithoutLog(folder)
	if err != nil {
		return cannotStart + err.Error()
	}
	defer s.close()
	defer folder.StopAt(1) // saves the time of a clean stop
	s.dir.Audit(func(warning string) {
		if !repairWarnings.MatchString(warning) {
			state += warning + "\n"
		}
	})
	c := connect(t, s.Server, "")
	defer c.Close()
	for _, name := range []string{"test.t", "test.u", "test.v", "other.u"} {
		if definition := sqltest.Run(c, "SHOW CREATE TABLE "+name); !strings.Contains(definition, "doesn't exist") {
			state += definition + sqltest.Run(c, "SELECT * FROM "+name+" ORDER BY a") + sqltest.Run(c, "CHECK TABLE "+name)
		}
	}
	state += sqltest.Run(c, "SELECT trigger_name, event_object_table FROM information_schema.triggers")
	for _, name := range []string{".", "test", "other"} {
		files, _ := folder.List(name) // a dropped database has none
		for _, f := range files {
			table, isSums := strings.CutSuffix(f.Name(), ".crc.opt") // a power failure may lose a table's checksums
			isInUse := isSums && slices.ContainsFunc(files, func(f fs.FileInfo) bool { return f.Name() == table+".MYI" })
			if !isInUse && !optionalFiles.MatchString(f.Name()) {
				state += name + "/" + f.Name() + "\n"
			}
		}
	}
	return state
}

// changedLines returns the lines that only one of two texts has.
func changedLines(from, to string) (changes []string) {
	only := func(mark, text, other string) {
		for line := range strings.SplitSeq(text, "\n") {
			if !slices.Contains(strings.Split(other, "\n"), line) {
				changes = append(changes, mark+line)
			}
		}
	}
	only("-", from, to)
	only("+", to, from)
	return changes
}
