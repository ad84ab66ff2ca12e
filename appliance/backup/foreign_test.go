package backup_test

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// shell runs an operator's commands in the server's data directory.
func (s *loggingServer) shell(commands string) {
	s.t.Helper()
	cmd := exec.Command("sh", "-ec", commands)
	cmd.Dir = s.at("data")
	if out, err := cmd.CombinedOutput(); err != nil {
		s.t.Fatalf("%s: %v\n%s", commands, err, out)
	}
}

func (s *loggingServer) backUpAgain() {
	must(s.t, os.RemoveAll(s.at("backup")))
	s.backUp()
}

// notes returns the server's notes for a restore, from all files of its log.
func (s *loggingServer) notes() (notes []string) {
	for _, file := range s.Query("SHOW BINARY LOGS") {
		for _, event := range s.Query(fmt.Sprintf("SHOW BINLOG EVENTS IN '%s'", file[0])) {
			if bytes.Contains(event[5], []byte("panda restore:")) {
				notes = append(notes, string(event[5]))
			}
		}
	}
	return notes
}

const tablesOfAllEngines = `CREATE DATABASE d; USE d; CREATE TABLE i (n INT NOT NULL); CREATE TABLE m (n INT NOT NULL, KEY (n)) ENGINE=MyISAM;
	CREATE TABLE c (n INT NOT NULL) ENGINE=CSV; CREATE TABLE a (n INT NOT NULL) ENGINE=ARCHIVE;
	CREATE TABLE p (n INT NOT NULL) ENGINE=MyISAM PARTITION BY HASH (n) PARTITIONS 2;
	INSERT INTO i VALUES (1); INSERT INTO m VALUES (1); INSERT INTO c VALUES (1); INSERT INTO a VALUES (1); INSERT INTO p VALUES (1)`

func TestUntilRefusesChangesOfOtherPrograms(t *testing.T) {
	testenv.LongOnly(t)
	t.Parallel()
	s := startLogging(t, "--binlog-format=ROW")
	s.Must(tablesOfAllEngines + "; CREATE DATABASE e; CREATE TABLE e.t (n INT) ENGINE=MyISAM; FLUSH TABLES")
	s.shell("cp -a d ../old")
	restart := func(end func(), commands string) {
		end()
		s.shell(commands)
		s.start()
	}
	for i, c := range []struct {
		before, commands, after, want string
		end                           func()
	}{
		{"", "for e in frm MYD MYI; do cp d/m.$e d/new.$e; done", "SELECT * FROM d.new", "added d/new.", nil},
		{"", "rm d/new.*", "SHOW TABLES FROM d", "removed d/new.", nil},
		{"INSERT INTO d.c VALUES (2)", "echo 7 >> d/c.CSV", "FLUSH TABLES; SELECT * FROM d.c", "changed d/c.CSV", nil},
		{"INSERT INTO d.c VALUES (2)", "echo 7 >> d/c.CSV", "INSERT INTO d.c VALUES (3)", "changed d/c.CSV", nil},
		{"INSERT INTO d.m VALUES (2)", "cp -p ../old/m.MY? d", "FLUSH TABLES; SELECT * FROM d.m", "changed d/m.MY", nil},
		{"", "rm -r e", "SHOW DATABASES", "removed e", nil},
		{"INSERT INTO d.a VALUES (2)", "cp ../old/a.ARZ d", "", "changed d/a.ARZ", func() { s.Stop() }},
		{"INSERT INTO d.p VALUES (3)", "cp -p ../old/p#P#* d", "", "changed d/p#P#p", func() { s.Kill() }},
		{"", "touch d/i.ibd", "", "changed d/i.ibd", func() { s.Stop() }},
		{"", "touch -d '2 seconds' ibdata1", "", "changed ibdata1", func() { s.Kill() }},
		{"INSERT INTO d.m VALUES (8), (9)", `cp -p d/m.MYD ../time; head -c -7 ../time > d/m.MYD; head -c 7 /dev/zero >> d/m.MYD; touch -r ../time d/m.MYD; rm d/m.crc.opt`, // without checksums, this is a torn write
			"SELECT * FROM d.m", "has dropped rows of d/m", func() { s.Kill() }},
		{"", "", "REPAIR NO_WRITE_TO_BINLOG TABLE d.m USE_FRM", "REPAIR TABLE has rebuilt d.m", nil},
		{"INSERT INTO d.i VALUES (1), (2)", "", "ALTER IGNORE TABLE d.i ADD UNIQUE (n)", "dropped rows of d.i in an order", nil},
		{"CREATE TABLE d.keyless (n INT) SELECT 1 n UNION SELECT 2", "", "ALTER TABLE d.keyless ADD id SERIAL", "rows of d.keyless in an order", nil},
		{"CREATE TABLE d.prefix (s CHAR(9) NOT NULL, UNIQUE (s(3))) SELECT 1 s UNION SELECT 2", "", "ALTER TABLE d.prefix ADD id SERIAL", "rows of d.prefix in an order", nil},
		{"CHECK TABLE d.p", `f='d/p#P#p1.MYD'; cp -p $f ../time; printf x | dd of=$f bs=1 seek=2 conv=notrunc; touch -r ../time $f`, // as a failing disk would
			"ALTER TABLE d.p REPAIR PARTITION p1", "REPAIR TABLE has rebuilt d.p", func() { s.Stop() }},
	} {
		if s.backUpAgain(); c.before != "" {
			s.Must("%s", c.before)
		}
		if c.end != nil {
			restart(c.end, c.commands)
		} else {
			s.shell(c.commands)
		}
		if c.after != "" {
			s.Must("%s", c.after)
		}
		if notes := s.notes(); len(notes) != i+1 || !strings.Contains(notes[i], c.want) {
			t.Fatalf("after %q and %q, want %q as note %d of %q", c.commands, c.after, c.want, i+1, notes)
		}
		if i == 0 {
			wantRefusal(t, c.want, s.restoring("--until", "end")...)
		}
	}
	s.shell("echo 8 >> d/c.CSV") // the next backup includes this change
	s.backUpAgain()
	restart(s.Stop, "")
	panda(t, 0, s.restoring("--until", "end")...)
}

func TestOrdinaryWorkLeavesNoNote(t *testing.T) {
	testenv.LongOnly(t)
	t.Parallel()
	s := startLogging(t, "--binlog-format=MIXED", "--log-output=TABLE", "--general-log")
	s.Must(tablesOfAllEngines)
	s.shell("test ! -e panda-backed-up")
	s.backUp()
	const rows = `USE d; INSERT INTO i VALUES (2); INSERT INTO m VALUES (2), (3); DELETE FROM m WHERE n = 2; INSERT INTO a VALUES (2); INSERT INTO p VALUES (2);
		UPDATE c SET n = n + 1; INSERT INTO c VALUES (5)`
	for i, end := range []func(){func() { s.Kill() }, func() { s.Stop() }} {
		s.Must(rows+`; OPTIMIZE TABLE m, p; REPAIR TABLE m, c, a; CHECK TABLE m, c, a, i; ANALYZE TABLE m; ALTER TABLE p REBUILD PARTITION p0;
			CREATE DATABASE e; USE e; CREATE TABLE t ENGINE=MyISAM SELECT * FROM d.m; CREATE TABLE u (n INT NOT NULL) ENGINE=MERGE UNION=(t); INSERT INTO t VALUES (1);
			DROP TABLE u; CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW SET @a = 1; CREATE VIEW v AS SELECT 1; RENAME TABLE t TO r; TRUNCATE r;
			ALTER TABLE r ENGINE=CSV; ALTER TABLE r ENGINE=InnoDB; ALTER TABLE r ADD KEY (n);
			INSERT INTO r VALUES (1), (2); ALTER IGNORE TABLE r ADD PRIMARY KEY (n); ALTER TABLE r ADD id SERIAL;
			CREATE TABLE k (n INT PRIMARY KEY) ENGINE=MyISAM SELECT n FROM r; ALTER TABLE k MODIFY n INT AUTO_INCREMENT; ALTER DATABASE e CHARACTER SET utf8; DROP DATABASE e; USE d;
			GRANT SELECT ON d.* TO u%d; SELECT 1 INTO OUTFILE 'export%[1]d.CSV'; FLUSH TABLES; FLUSH LOGS; BEGIN; `+rows+"; COMMIT", i)
		end()
		s.shell("chmod -R g+w .; mv ../data ../moved; cp -a ../moved ../data; rm -r ../moved")
		s.start()
		s.Must(rows)
	}
	s.Kill()
	s.start()
	if notes := s.notes(); notes != nil {
		t.Errorf("the log has %q", notes)
	}
	panda(t, 0, s.restoring("--until", "end")...)
	const check = "CHECKSUM TABLE d.i, d.m, d.c, d.a, d.p"
	if got, want := s.restored(check)[0], query(t, s.Conn, check); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestOnlyEditsAndInterruptedStatementsLeaveNotes(t *testing.T) {
	t.Parallel()
	s := startLogging(t, "--binlog-format=ROW")
	s.Must("CREATE DATABASE d; CREATE TABLE d.m (n INT) ENGINE=MyISAM")
	s.backUp()
	s.Must("CREATE TABLE d.i (n INT); INSERT INTO d.i VALUES (1); INSERT INTO d.m VALUES (1)")
	s.Kill()
	s.start()
	s.Must("INSERT INTO d.m VALUES (2); FLUSH TABLES")
	s.shell("cp d/m.frm d/new.frm")
	s.Must("SHOW TABLES FROM d")
	other, err := s.As("root")
	must(t, err)
	defer other.Close()
	go other.Each("INSERT INTO d.m VALUES (1), (SLEEP(60))", nil)
	testenv.Await(t, "the first row", func() bool { return strings.Contains(query(t, s.Conn, "SHOW PROCESSLIST"), "User sleep") })
	s.Kill()
	s.start()
	if notes := s.notes(); len(notes) != 2 || !strings.Contains(notes[1], "a crash has interrupted a statement") {
		t.Errorf("the log has %q", notes)
	}
	wantRefusal(t, "added d/new.frm", s.restoring("--until", "end")...)
}

func TestUntilRefusesInterruptedRowEvents(t *testing.T) {
	testenv.LongOnly(t)
	t.Parallel()
	s := startLogging(t, "--binlog-format=ROW")
	s.Must(`CREATE DATABASE d; USE d; CREATE TABLE a (n INT) ENGINE=MyISAM; CREATE TABLE b (n INT PRIMARY KEY) ENGINE=InnoDB;
		CREATE TRIGGER g AFTER INSERT ON a FOR EACH ROW INSERT INTO b VALUES (1); INSERT INTO a VALUES (1)`)
	log, err := os.ReadFile(s.at("log/bin.000001"))
	must(t, err)
	byKind := map[string][]byte{}
	for _, e := range s.Query("SHOW BINLOG EVENTS") {
		from, _ := strconv.Atoi(string(e[1]))
		to, _ := strconv.Atoi(string(e[4]))
		byKind[string(e[2])] = append(byKind[string(e[2])], log[from:to]...)
	}
	// The log has a statement for each engine. Without the end-of-statement flag of a's event, they are one.
	const rowFlagsOffset = 25
	byKind["Write_rows"][rowFlagsOffset] &^= 1
	events := slices.Concat(byKind["Format_desc"], byKind["Table_map"], byKind["Write_rows"])
	s.backUp()
	locker, err := s.As("root") // not the server's own connection, which Kill closes first
	must(t, err)
	defer locker.Close()
	must(t, locker.Each("BEGIN; DELETE FROM d.b", nil)) // the events write to a, and then wait for this row lock
	other, err := s.As("root")
	must(t, err)
	defer other.Close()
	go other.Each("BINLOG '"+base64.StdEncoding.EncodeToString(events)+"'", nil)
	testenv.Await(t, "the row lock wait", func() bool { return len(s.Query("SELECT 1 FROM information_schema.innodb_lock_waits")) > 0 })
	s.Kill()
	s.start()
	if rows := s.Query("SELECT n FROM d.a"); len(rows) != 2 {
		t.Fatalf("the MyISAM table has %d rows, want 2", len(rows))
	}
	wantRefusal(t, "a crash has interrupted a statement", s.restoring("--until", "end")...)
}

func TestUntilRefusesAnOlderDataDirectory(t *testing.T) {
	t.Parallel()
	s := startLogging(t, "--binlog-format=ROW")
	s.Must("CREATE DATABASE d; CREATE TABLE d.t (n INT)")
	s.Stop()
	s.shell("cp -a . ../old")
	s.start()
	s.backUp()
	s.Must("INSERT INTO d.t VALUES (1)")
	s.Stop()
	must(t, os.RemoveAll(s.at("data")), os.Rename(s.at("old"), s.at("data")))
	s.start()
	wantRefusal(t, "replaced by an older copy", s.restoring("--until", "end")...)
}

func TestUntilRefusesARunOfMySQL(t *testing.T) {
	testenv.LongOnly(t)
	s := &loggingServer{t: t, root: t.TempDir()}
	s.options = []string{"--log-bin=bin", "--server-id=1"}
	must(t, os.CopyFS(s.at("data"), os.DirFS(mysqld.NewDir(t))))
	s.start()
	s.Must("CREATE DATABASE d; CREATE TABLE d.t (n INT)")
	for i, end := range []func(){func() { s.Stop() }, func() { s.Kill() }} {
		s.backUpAgain()
		end()
		s.start()
		panda(t, 0, s.restoring("--until", "end")...)
		end()
		original := mysqld.Start(t, s.at("data"))
		original.Must("INSERT INTO d.t VALUES (1)")
		original.Stop()
		s.start()
		panda(t, 1, s.restoring("--until", "end")...)
		if notes := s.notes(); len(notes) != i+1 || !strings.Contains(notes[i], "another program has changed") {
			t.Errorf("the log has %q", notes)
		}
	}
}

func TestArchiveRecoversFromAnEditThatNobodyReads(t *testing.T) {
	testenv.LongOnly(t)
	root := t.TempDir()
	n := startNode(t, "--data", root+"/data", "--mysql", "--archive", root+"/archive")
	n.awaitArchived(time.Now())
	must(t, n.dialSQL().Each("CREATE DATABASE d; CREATE TABLE d.t (n INT NOT NULL) ENGINE=CSV; FLUSH TABLES", nil))
	must(t, os.WriteFile(root+"/data/mysql/d/t.CSV", []byte("7\n"), 0o600))
	testenv.Await(t, "a new copy", func() bool {
		copies, _ := filepath.Glob(root + "/archive/tables/*/binlog")
		return len(copies) == 2
	})
	panda(t, 0, "restore", root+"/archive", "--data", root+"/restored", "--until", n.nextSecond())
	if got := query(t, startNode(t, "--data", root+"/restored", "--mysql").dialSQL(), "SELECT n FROM d.t"); got != "7" {
		t.Errorf("got the rows %s", got)
	}
	if out := panda(t, 2, "backup", "--verify", root+"/archive"); !strings.Contains(out, "changed d/t.CSV") {
		t.Error(out)
	}
	wantGapsAreRefusals(t, root+"/archive")
}

func TestUntilRefusesALogThatLostItsEndAfterACrash(t *testing.T) {
	testenv.LongOnly(t)
	t.Parallel()
	s := startLogging(t, "--binlog-format=ROW")
	s.Must("CREATE DATABASE d; CREATE TABLE d.t (n INT) ENGINE=MyISAM")
	s.backUp()
	s.Must("INSERT INTO d.t VALUES (1); DO SLEEP(12)") // the server syncs the log after about six seconds
	s.Kill()
	s.shell("truncate -s -10 ../log/bin.000001")
	s.start()
	wantRefusal(t, "missing from the binary log", s.restoring("--until", "end")...)
}
