package recorder_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/binlog/logfiles"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/sqltest"
	"github.com/pandabeardb/panda/internal/testenv"
)

// A renameCase is a RENAME TABLE of several tables on one kind of server.
type renameCase struct {
	personality      personality.Personality
	isLogged, fails  bool
	setup, statement string
}

// The definitions of the twins are equal, so only their rows show whether they were swapped.
const (
	twins = "CREATE TABLE a (id INT PRIMARY KEY) ENGINE=InnoDB; CREATE TABLE b LIKE a; INSERT a VALUES (1); INSERT b VALUES (2)"
	swap  = "RENAME TABLE a TO tmp, b TO a, tmp TO b"
)

func (r renameCase) open(t *testing.T, folder *diotest.FS) *server {
	dir, err := datadir.OpenFolder(folder, datadir.Options{Write: true, PoolBytes: 8 << 20, LogFileBytes: 1 << 20, Personality: r.personality})
	if err != nil {
		t.Fatal(err)
	}
	s, err := sql.Open(dir)
	if err == nil {
		err = errors.Join(s.Variables().Configure("sync_binlog", "1"), s.Variables().Configure("expire_logs_days", "0"))
	}
	if err == nil && r.isLogged {
		files := logfiles.Options{Base: "./log", Index: "./log.index", Folder: func(string) (dio.FS, error) { return folder, nil }}
		err = s.OpenBinaryLog(sql.BinaryLogOptions{Files: files, RowEventBytes: 1024, Warn: func(string) {}})
	}
	if err != nil {
		t.Fatal(err)
	}
	return &server{s, dir}
}

// recover starts a server, and describes its tables, its triggers, its journals and the statement's traces in its log.
func (r renameCase) recover(t *testing.T, folder *diotest.FS) (state string) {
	s := r.open(t, folder)
	defer s.close()
	c := connect(t, s.Server, "test")
	defer c.Close()
	for _, name := range []string{"a", "b", "tmp", "v", "w", "other.a"} {
		state += name + ": " + sqltest.Run(c, "SELECT * FROM "+name)
	}
	state += sqltest.Run(c, "SELECT trigger_name, event_object_table FROM information_schema.triggers")
	state += sqltest.Run(c, "SELECT constraint_name, table_name, referenced_table_name FROM information_schema.referential_constraints")
	files, _ := folder.List(".")
	for _, f := range files {
		if strings.HasPrefix(f.Name(), "panda-rename") {
			state += f.Name()
		}
	}
	if !r.isLogged {
		return state
	}
	err := s.eachEvent(func(h binlog.Header, event []byte) error {
		if h.Type == binlog.IncidentEvent || strings.Contains(string(event), r.statement) {
			state += fmt.Sprintln("logged:", h.Type)
		}
		return nil
	})
	return fmt.Sprintln(state, err)
}

// crashDuring passes on the disk that a power failure leaves before every stride-th disk call of an action. It skips the
// calls that change nothing, and "open", whose effect the next call shows.
func crashDuring(folder *diotest.FS, tears []diotest.Tear, stride int, action func(), each func(*diotest.FS)) {
	var mu sync.Mutex
	calls := 0
	folder.Before(func(e diotest.Event) error {
		mu.Lock()
		defer mu.Unlock()
		if slices.Contains([]string{"open", "read", "size", "list", "close"}, e.Call) {
			return nil
		}
		if calls++; calls%stride == 0 {
			each(folder.Crash(tears[calls/stride%len(tears)]))
		}
		return nil
	})
	defer folder.Before(nil)
	action()
}

// check fails the power during the statement. If `twice` is set, it also fails it during one of the recoveries.
func (r renameCase) check(t *testing.T, stride int, twice bool) {
	tears, folder := diotest.Tears(testenv.Seed(t)), diotest.New()
	s := r.open(t, folder)
	defer s.close()
	c := connect(t, s.Server, "")
	defer c.Close()
	must(t, c, "CREATE DATABASE IF NOT EXISTS test; CREATE DATABASE other; USE test; "+r.setup+"; FLUSH TABLES")
	before, states := r.recover(t, folder.Crash(tears[2])), map[string]int{}
	note := func(disk *diotest.FS) { states[r.recover(t, disk)]++ }
	var undone *diotest.FS // the last disk that has a table tmp
	crashDuring(folder, tears, stride, func() {
		if err := run(c, r.statement); (err != nil) != r.fails {
			t.Fatalf("%+v: %v", r, err)
		}
	}, func(disk *diotest.FS) {
		if f, err := disk.Open("test/tmp.frm", dio.ReadOnly); err == nil && f.Close() == nil && twice {
			undone = disk.Crash(tears[2])
		}
		note(disk)
	})
	if twice {
		crashDuring(undone, tears, stride, func() { note(undone) }, note)
	}
	after := r.recover(t, folder.Crash(tears[0]))
	if (before == after) != r.fails || strings.Contains(after, "logged:") != (r.isLogged && !r.fails) {
		t.Fatalf("%+v\nbefore:\n%s\nafter:\n%s", r, before, after)
	}
	for state, n := range states {
		if state != before && state != after {
			t.Errorf("%+v, after %d power failures:\n%s", r, n, state)
		}
	}
	t.Logf("%d power failures left the old names, and %d the new", states[before], states[after])
}

// A power failure leaves the tables and the binary log as they are before RENAME TABLE or after it.
func TestPowerFailureInSwap(t *testing.T) {
	for _, p := range []personality.Personality{personality.MySQL55, personality.MySQL84} {
		for _, isLogged := range []bool{false, true} {
			t.Run("", func(t *testing.T) {
				renameCase{personality: p, isLogged: isLogged, setup: twins, statement: swap}.check(t, testenv.Scale(19, 1), testenv.Long() && isLogged)
			})
		}
	}
}

func TestPowerFailureInRenames(t *testing.T) {
	testenv.LongOnly(t)
	const trigger = "; CREATE TRIGGER g BEFORE INSERT ON `a` FOR EACH ROW SET @n = 1" // quoted, as a rename writes it
	cases := []renameCase{
		{setup: twins + trigger, statement: swap + ", missing TO a", fails: true},
		{setup: twins + "; ALTER TABLE a ADD p INT, ADD FOREIGN KEY (p) REFERENCES b (id); CREATE VIEW v AS SELECT 3", statement: "RENAME TABLE v TO w, a TO other.a, b TO a, w TO b"},
	}
	for _, engine := range engines {
		cases = append(cases, renameCase{statement: swap, setup: "CREATE TABLE member (id INT NOT NULL) ENGINE=MyISAM; CREATE TABLE a (id INT NOT NULL) ENGINE=" + engine +
			"; INSERT a VALUES (1); CREATE TABLE b (other INT) ENGINE=InnoDB" + trigger})
	}
	for _, r := range cases {
		r.personality, r.isLogged = personality.MySQL55, true
		t.Run("", func(t *testing.T) { r.check(t, 1, false) })
	}
}
