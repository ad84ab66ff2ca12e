package recorder_test

import (
	"fmt"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/sql/sqltest"
	"github.com/pandabeardb/panda/internal/testenv"
)

var engines = []string{"InnoDB", "MyISAM", "MEMORY", "MERGE UNION=(member) INSERT_METHOD=LAST", "BLACKHOLE", "CSV", "ARCHIVE", "InnoDB PARTITION BY HASH (id) PARTITIONS 2"}

// diskWithTable returns the disk of a stopped server whose table t has rows and a trigger.
func diskWithTable(t *testing.T, engine string) *diotest.FS {
	folder := diotest.New()
	s := start(t, folder)
	c := connect(t, s.Server, "test")
	must(t, c, "CREATE TABLE member (id INT NOT NULL) ENGINE=MyISAM; CREATE TABLE t (id INT NOT NULL) ENGINE="+engine+
		"; INSERT t VALUES (1), (2); CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW SET @n = 1")
	c.Close()
	if err := s.close(); err != nil {
		t.Fatal(err)
	}
	return folder
}

// recovered starts a server, and describes its tables t and u, its files, and how often its log has a statement.
func recovered(t *testing.T, folder *diotest.FS, statement string) (tables string, logged int) {
	s, err := open(folder)
	if err != nil {
		return err.Error(), 0
	}
	defer s.close()
	s.dir.Audit(func(string) {}) // as a server does; it writes missing .TRN files
	c := connect(t, s.Server, "test")
	defer c.Close()
	for _, text := range []string{"SHOW CREATE TABLE t", "SELECT DISTINCT id FROM t ORDER BY 1", "SELECT id FROM u ORDER BY 1", "SHOW CREATE TRIGGER g"} {
		tables += sqltest.Run(c, text)
	}
	files, _ := folder.List("test")
	for _, f := range files {
		if !strings.HasSuffix(f.Name(), ".crc.opt") {
			tables += " " + f.Name()
		}
	}
	s.eachEvent(func(_ binlog.Header, event []byte) error {
		logged += strings.Count(string(event), statement)
		return nil
	})
	return tables, logged
}

// A power failure leaves a table, its triggers and the binary log as they are before the statement or after it.
func TestPowerFailureWithEachEngine(t *testing.T) {
	testenv.LongOnly(t)
	tears, failures := diotest.Tears(testenv.Seed(t)), 0
	for _, from := range engines {
		base, statements := diskWithTable(t, from), []string{"RENAME TABLE t TO u", "DROP TABLE `t`"}
		for _, to := range engines {
			if strings.Contains(from, "PARTITION") && to != from {
				to += " REMOVE PARTITIONING"
			}
			statements = append(statements, "ALTER TABLE t ALGORITHM=COPY, COMMENT 'new' ENGINE="+to)
		}
		for _, statement := range statements {
			var mu sync.Mutex
			var isChanged bool
			folder, states := base.Crash(tears[0]), map[string]string{}
			stateAfter := func(tear diotest.Tear) string { return fmt.Sprintln(recovered(t, folder.Crash(tear), statement)) }
			s := start(t, folder)
			c, before := connect(t, s.Server, "test"), stateAfter(tears[0])
			folder.Before(func(e diotest.Event) error {
				mu.Lock()
				defer mu.Unlock()
				if isChanged {
					tear := tears[1] // it keeps each step in the directory
					if failures++; e.Call == "syncfolder" && failures%3 == 0 {
						tear = tears[failures%len(tears)]
					}
					states[stateAfter(tear)] = fmt.Sprint(e, tear.Name)
				}
				isChanged = e.Call == "rename" || e.Call == "remove"
				return nil
			})
			must(t, c, statement)
			folder.Before(nil)
			after := stateAfter(tears[2])
			states[stateAfter(tears[0])] = "afterwards"
			for state, when := range states {
				if state != after && (state != before || when == "afterwards") {
					t.Errorf("%s, %s, %s:\n%s", from, statement, when, state)
				}
			}
			c.Close()
			s.close()
		}
	}
	t.Logf("%d power failures", failures)
}

// One call fails during DDL, and the server exits or is shut down. Another fails during the next start. The start after that
// finds the table, its triggers and the binary log as they are before the statement or after it.
func TestFailingDiskInDDL(t *testing.T) {
	testenv.LongOnly(t)
	const alter, rename = "ALTER TABLE t ALGORITHM=COPY, COMMENT 'new' ENGINE=", "RENAME TABLE t TO u"
	kept := diotest.Tears(1)[2]
	failAt := func(folder *diotest.FS, call int) *int {
		folder.Before(func(e diotest.Event) error {
			if (e.Call == "rename" || e.Call == "remove") && (strings.HasPrefix(e.Name, "test/") || strings.HasPrefix(e.Name, "panda-exchange")) {
				if call--; call == 0 {
					return syscall.EIO
				}
			}
			return nil
		})
		return &call
	}
	for _, c := range [][2]string{{"MyISAM", alter + "InnoDB"}, {"InnoDB", alter + "InnoDB"}, {"MyISAM", alter + "MyISAM"}, {"InnoDB", alter + "MEMORY"},
		{"MEMORY", alter + "MEMORY"}, {"CSV", alter + "MyISAM"}, {"InnoDB", rename}, {"MyISAM", rename}, {"CSV", rename}} {
		base := diskWithTable(t, c[0])
		states := []string{fmt.Sprintln(recovered(t, base.Crash(kept), c[1]))}
		for left := new(int); *left <= 0; {
			folder := base.Crash(kept)
			s, err := openWith(folder, func(error) { folder.StopAt(1) })
			if err != nil {
				t.Fatal(err)
			}
			session := connect(t, s.Server, "test")
			left = failAt(folder, len(states))
			if err := run(session, c[1]); err != nil && *left > 0 {
				t.Fatalf("%v fails on a good disk: %v", c, err)
			}
			session.Close()
			s.close()
			folder = folder.Crash(kept)
			failAt(folder, 1)
			open(folder)
			states = append(states, fmt.Sprintln(recovered(t, folder.Crash(kept), c[1])))
		}
		for call, state := range states {
			if state != states[0] && state != states[len(states)-1] {
				t.Errorf("%v, call %d:\n%s", c, call, state)
			}
		}
	}
}

func TestRenameToAnotherFileSystemIsRefused(t *testing.T) {
	testenv.LongOnly(t)
	for _, engine := range []string{"InnoDB", "MyISAM", engines[len(engines)-1]} {
		folder := diskWithTable(t, engine)
		c := connect(t, start(t, folder).Server, "test")
		must(t, c, "CREATE DATABASE far; DROP TRIGGER g")
		folder.Before(func(e diotest.Event) error {
			if e.Call == "rename" && strings.HasPrefix(e.Name, "test/") {
				return syscall.EXDEV
			}
			return nil
		})
		for _, statement := range []string{"RENAME TABLE t TO far.t", "ALTER TABLE t ADD extra INT, RENAME TO far.t"} {
			if run(c, statement) == nil {
				t.Errorf("%s: %s succeeds", engine, statement)
			}
		}
		must(t, c, "INSERT t VALUES (3); DROP DATABASE far")
	}
}
