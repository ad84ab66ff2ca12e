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
		base := diotest.New()
		s := startWithPrograms(t, base, setup)
		c := connect(t, s.Server, "")
		whole, none := s.countObjects(t), sqltest.Run(c, "SELECT 0 d, 0 routines, 0 events")
		c.Close()
		if err := s.close(); err != nil {
			t.Fatal(err)
		}
		drop := func(call int) (_ *diotest.FS, calls int, gone string) {
			folder := base.Crash(tears[0])
			s, err := open(folder)
			if err != nil {
				t.Fatal(err)
			}
			c, before := connect(t, s.Server, ""), folder.Calls()
			if call > 0 {
				folder.StopAt(before + call)
			}
			if err := run(c, "DROP DATABASE d"); call == 0 && err != nil {
				t.Fatal(err)
			} else if calls = folder.Calls() - before; call == 0 {
				gone = s.countObjects(t)
			}
			return folder, calls, gone
		}
		_, calls, gone := drop(0)
		if gone != none || whole == none {
			t.Fatalf("before DROP DATABASE:\n%s\nafter it:\n%s", whole, gone)
		}
		for call := 1; call <= calls; call += max(1, testenv.Scale(calls/6, 1)) {
			folder, _, _ := drop(call)
			s, err := open(folder.Crash(tears[call%len(tears)]))
			if err != nil {
				t.Fatalf("call %d: %v", call, err)
			}
			if have := s.countObjects(t); have != whole && have != gone {
				t.Errorf("call %d of %d:\n%s", call, calls, have)
			}
			if replayed, err := s.replay(t); err != nil || hasSchemaD(replayed) != hasSchemaD(content(t, s.Server)) {
				t.Errorf("call %d: %v; the log gives:\n%s", call, err, replayed)
			}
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
