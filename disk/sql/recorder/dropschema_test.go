package recorder_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/sqltest"
	"github.com/pandabeardb/panda/internal/testenv"
)

const (
	createRoutines = "CREATE DATABASE d; CREATE PROCEDURE d.p() DO 1; CREATE FUNCTION d.p() RETURNS INT RETURN 1; CREATE PROCEDURE d.q() DO 1"
	createEvent    = "; CREATE EVENT d.e ON SCHEDULE EVERY 1 DAY DISABLE DO DO 1"
	countObjects   = `SELECT (SELECT COUNT(*) FROM information_schema.schemata WHERE schema_name = 'd') d,
		(SELECT COUNT(*) FROM mysql.proc) routines, (SELECT COUNT(*) FROM mysql.event) events`
)

// startWithPrograms starts a server that stores its programs, and runs statements.
func startWithPrograms(t *testing.T, folder *diotest.FS, statements string) *server {
	s := start(t, folder)
	if err := s.OpenAccounts(true); err != nil {
		t.Fatal(err)
	}
	c := connect(t, s.Server, "")
	defer c.Close()
	must(t, c, statements)
	return s
}

func (s *server) countObjects(t *testing.T) string {
	c := connect(t, s.Server, "")
	defer c.Close()
	return sqltest.Run(c, countObjects)
}

// After a power failure, a database without tables either has all its programs, or is gone here and on slaves.
func TestPowerFailureInDropOfPrograms(t *testing.T) {
	tears := diotest.Tears(testenv.Seed(t))
	for _, setup := range []string{createRoutines, createRoutines + createEvent} {
		folder := diotest.New()
		s := startWithPrograms(t, folder, setup+"; FLUSH TABLES")
		c := connect(t, s.Server, "")
		whole, none := s.countObjects(t), sqltest.Run(c, "SELECT 0 d, 0 routines, 0 events")
		var crashed []*diotest.FS
		folder.Before(func(e diotest.Event) error {
			switch {
			case e.Call == "sync" && strings.HasPrefix(e.Name, "mysql/"), e.Call == "remove": // between the steps of the statement
				crashed = append(crashed, folder.Crash(keepAll))
			case testenv.Long():
				crashed = append(crashed, folder.Crash(tears[len(crashed)%len(tears)]))
			}
			return nil
		})
		must(t, c, "DROP DATABASE d")
		folder.Before(nil)
		if gone := s.countObjects(t); gone != none || whole == none || len(crashed) == 0 {
			t.Fatalf("%d power failures; before DROP DATABASE:\n%s\nafter it:\n%s", len(crashed), whole, gone)
		}
		c.Close()
		s.close()
		for i := 0; i < len(crashed); i += testenv.Scale(5, 1) {
			s := start(t, crashed[i])
			if have := s.countObjects(t); have != whole && have != none {
				t.Errorf("power failure %d of %d:\n%s", i, len(crashed), have)
			}
			if replayed, err := s.replay(t); err != nil || hasSchemaD(replayed) != hasSchemaD(content(t, s.Server)) {
				t.Errorf("power failure %d: %v; the log gives:\n%s", i, err, replayed)
			}
			s.close()
		}
	}
}

func hasSchemaD(content string) bool { return slices.Contains(strings.Fields(content), "d") }

func TestStrayFileKeepsPrograms(t *testing.T) {
	folder := diotest.New()
	s := startWithPrograms(t, folder, createRoutines+createEvent)
	before := s.countObjects(t)
	f, err := folder.Open("d/notes.txt", dio.Create)
	if err != nil || f.Close() != nil {
		t.Fatal(err)
	}
	expectError(t, run(connect(t, s.Server, ""), "DROP DATABASE d"), errno.DbDropRmdir)
	if after := s.countObjects(t); after != before {
		t.Errorf("before:\n%s\nafter:\n%s", before, after)
	}
}
