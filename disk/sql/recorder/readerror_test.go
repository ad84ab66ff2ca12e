package recorder_test

import (
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/sqltest"
)

// A readFault makes consecutive calls on one file fail, while a server that has just started runs a statement.
type readFault struct {
	setup      string
	call, file string   // "open" fails for lack of descriptors, and "read" with an I/O error
	lasts      int      // the number of failures after the first
	settings   []string // withAccounts, or nil
}

// each passes one server to the callback for every call at which the failures can begin. The callback runs its statement
// through `faulty`, which returns the output.
func (f readFault) each(t *testing.T, check func(s *server, c *sql.Session, faulty func(*sql.Session, string) string)) {
	t.Helper()
	base := diotest.New()
	s := start(t, base)
	if f.settings != nil {
		mustSucceed(t, errors.Join(s.OpenAccounts(true), s.dir.AccountsCreated()))
	}
	must(t, connect(t, s.Server, "test"), f.setup)
	mustSucceed(t, s.close())
	cause := map[string]error{"open": syscall.EMFILE, "read": syscall.EIO}[f.call]
	for first := int64(1); ; first++ {
		folder := base.Crash(keepAll)
		s := start(t, folder, f.settings...)
		var calls atomic.Int64
		check(s, connect(t, s.Server, "test"), func(c *sql.Session, statement string) string {
			defer folder.Before(nil)
			folder.Before(func(e diotest.Event) error {
				if e.Call == f.call && e.Name == f.file {
					if n := calls.Add(1); n >= first && n <= first+int64(f.lasts) {
						return cause
					}
				}
				return nil
			})
			return sqltest.Run(c, statement)
		})
		mustSucceed(t, s.close())
		if calls.Load() == 0 {
			t.Fatalf("the statement does not %s %s", f.call, f.file)
		} else if calls.Load() < first {
			return
		}
	}
}

func isError(output string) bool { return strings.Contains(output, "ERROR") }

const parentTable = "CREATE TABLE p (id INT PRIMARY KEY AUTO_INCREMENT) ENGINE=InnoDB; INSERT p VALUES (1), (2)"

func TestTableOutlastsReadError(t *testing.T) {
	for _, f := range []readFault{
		{setup: parentTable, call: "read", file: "test/p.ibd"},
		{setup: "CREATE TABLE p (id INT) ENGINE=ARCHIVE; INSERT p VALUES (1), (2)", call: "open", file: "test/p.ARZ"},
	} {
		f.each(t, func(s *server, c *sql.Session, faulty func(*sql.Session, string) string) {
			faulty(c, "SELECT * FROM p")
			must(t, c, "INSERT p VALUES (3)")
		})
	}
}

func TestReadErrorKeepsSnapshot(t *testing.T) {
	readFault{setup: parentTable, call: "read", file: "test/p.ibd"}.each(t, func(s *server, c *sql.Session, faulty func(*sql.Session, string) string) {
		must(t, c, "START TRANSACTION")
		first := faulty(c, "SELECT * FROM p")
		must(t, connect(t, s.Server, "test"), "INSERT p VALUES (3)")
		if second := sqltest.Run(c, "SELECT * FROM p"); !isError(first) && second != first {
			t.Errorf("first:\n%s\nsecond:\n%s", first, second)
		}
		must(t, c, "COMMIT")
	})
}

// The trigger's UUID() makes the statement unsafe, so MIXED must log its rows.
func TestReadErrorHidesNoTrigger(t *testing.T) {
	const setup = `CREATE TABLE a (id INT); CREATE TABLE b (id INT); CREATE TABLE c (u CHAR(36));
		CREATE TRIGGER f AFTER INSERT ON a FOR EACH ROW INSERT b VALUES (1);
		CREATE TRIGGER g AFTER INSERT ON b FOR EACH ROW INSERT c VALUES (UUID())`
	for _, file := range []string{"test/a.TRG", "test/b.frm"} {
		readFault{setup: setup, call: "read", file: file}.each(t, func(s *server, c *sql.Session, faulty func(*sql.Session, string) string) {
			const statement = "INSERT a VALUES (1)"
			if faulty(c, "SET binlog_format = MIXED; "+statement); slices.Contains(s.statements(t), statement) {
				t.Errorf("%s: the statement is logged as text", file)
			}
		})
	}
}

// A slave would drop the table before it notices that the master had an error.
func TestStatementOnUnreadTableIsNotLogged(t *testing.T) {
	readFault{setup: parentTable, call: "read", file: "test/p.frm", lasts: 1}.each(t, func(s *server, c *sql.Session, faulty func(*sql.Session, string) string) {
		if isError(faulty(c, "TRUNCATE p")) && slices.Contains(s.statements(t), "TRUNCATE p") {
			t.Errorf("the statement is logged, and the table has:\n%s", sqltest.Run(c, "SELECT * FROM p"))
		}
	})
}

func TestReadErrorGrantsNoPrivilege(t *testing.T) {
	f := readFault{setup: parentTable + "; CREATE DATABASE d; CREATE VIEW d.v AS SELECT id FROM test.p; GRANT SELECT ON d.v TO u@localhost",
		call: "read", file: "d/v.frm", settings: withAccounts}
	for _, statement := range []string{"SHOW CREATE TABLE v", "EXPLAIN SELECT * FROM v"} {
		f.each(t, func(s *server, _ *sql.Session, faulty func(*sql.Session, string) string) {
			c, err := s.Connect(&sql.Client{ID: s.NextID(), User: "u", Host: "localhost", AccountUser: "u", AccountHost: "localhost", Schema: "d", Collation: 33}, func() {})
			mustSucceed(t, err)
			if output := faulty(c, statement); !isError(output) {
				t.Errorf("%s:\n%s", statement, output)
			}
		})
	}
}

func TestReadErrorIsNotMisreported(t *testing.T) {
	for _, c := range []struct{ file, statement, wrong string }{
		{"ibdata1", "TRUNCATE p", "Internal error"},
		{"test/db.opt", "SHOW CREATE DATABASE test", "damaged"},
		{"ibdata1", "SELECT auto_increment FROM information_schema.tables WHERE table_schema = 'test' AND table_name = 'p'", "\n1\n"},
	} {
		f := readFault{setup: parentTable + "; CREATE TABLE c (id INT, FOREIGN KEY (id) REFERENCES p (id)) ENGINE=InnoDB", call: "read", file: c.file}
		f.each(t, func(_ *server, session *sql.Session, faulty func(*sql.Session, string) string) {
			if output := faulty(session, c.statement); strings.Contains(output, c.wrong) {
				t.Errorf("%s:\n%s", c.statement, output)
			}
		})
	}
}

// The other shards of a cluster list these databases, and panda cluster spread moves them.
func TestUnreadableDatabaseIsListed(t *testing.T) {
	folder := diotest.New()
	s := start(t, folder)
	failCalls(folder, "open", "test/db.opt", syscall.EMFILE)
	if all, err := s.Databases(); err != nil || len(all) != 1 || all[0].Name != "test" || all[0].Collation == 0 {
		t.Error(all, err)
	}
}
