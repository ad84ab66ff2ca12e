package recorder_test

import (
	"errors"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/disk/sql"
)

var (
	keepAll    = diotest.Tears(1)[2]
	loggedSwap = renameCase{personality: personality.MySQL55, isLogged: true, setup: twins, statement: swap}
)

const loggedIncident = "logged: Incident"

func mustSucceed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func openDir(folder *diotest.FS) (*datadir.Dir, error) {
	return datadir.OpenFolder(folder, datadir.Options{Write: true, PoolBytes: 8 << 20})
}

// runHooked runs the setup, and then the statement with a hook before each disk call.
func (r renameCase) runHooked(t *testing.T, hook func(*diotest.FS, diotest.Event) error) (before, after *diotest.FS, err error) {
	folder := diotest.New()
	s := r.open(t, folder)
	defer s.close()
	c := connect(t, s.Server, "")
	defer c.Close()
	must(t, c, "CREATE DATABASE IF NOT EXISTS test; USE test; "+r.setup+"; FLUSH TABLES")
	before = folder.Crash(keepAll)
	folder.Before(func(e diotest.Event) error { return hook(folder, e) })
	err = run(c, r.statement)
	folder.Before(nil)
	return before, folder.Crash(keepAll), err
}

// crashAt returns the disk before the statement, and at the first call of a kind on a file.
func (r renameCase) crashAt(t *testing.T, call, file string) (before, crashed *diotest.FS) {
	before, _, err := r.runHooked(t, func(folder *diotest.FS, e diotest.Event) error {
		if e.Call == call && e.Name == file && crashed == nil {
			crashed = folder.Crash(keepAll)
		}
		return nil
	})
	if err != nil || crashed == nil {
		t.Fatalf("no %s of %s: %v", call, file, err)
	}
	return before, crashed
}

func fileNames(folder *diotest.FS, in string) (names []string) {
	files, _ := folder.List(in)
	for _, f := range files {
		names = append(names, f.Name())
	}
	return names
}

func isJournal(name string) bool {
	return strings.HasPrefix(name, "panda-rename-") && !strings.Contains(name, ".")
}

func journalOf(folder *diotest.FS) string {
	names := fileNames(folder, ".")
	return names[slices.IndexFunc(names, isJournal)]
}

func overwrite(folder *diotest.FS, name string, at int64, data []byte) error {
	f, err := folder.Open(name, 0)
	if err == nil {
		_, err = f.WriteAt(data, at)
		f.Close()
	}
	return err
}

// otherServers do what the start of each server does to the witness. Package datadir tests the real MySQL.
var otherServers = map[string]func(*diotest.FS) error{
	"MySQL": func(folder *diotest.FS) error {
		return overwrite(folder, "ib_logfile0", 512+304, make([]byte, 512-304))
	},
	"1.0.0-rc1": func(folder *diotest.FS) (err error) {
		for _, name := range fileNames(folder, ".") {
			if strings.HasPrefix(name, "panda-") && strings.HasSuffix(name, ".new") {
				err = errors.Join(err, folder.Remove(name))
			}
		}
		return err
	},
}

func TestStaleRenameJournalIsRefused(t *testing.T) {
	_, crashed := loggedSwap.crashAt(t, "remove", "test/tmp.pnd") // the tables are swapped, and the journal is not committed
	changes := map[string]func(*diotest.FS) error{
		"MySQL": otherServers["MySQL"], "1.0.0-rc1": otherServers["1.0.0-rc1"],
		"a table of an earlier rename is gone": func(folder *diotest.FS) error { return folder.Remove("test/a.frm") },
		"the journal is damaged":               func(folder *diotest.FS) error { return overwrite(folder, journalOf(folder), 3, []byte("?")) },
	}
	for name, change := range changes {
		folder := crashed.Crash(keepAll)
		mustSucceed(t, change(folder))
		for range 2 {
			if _, err := openDir(folder); !errors.Is(err, datadir.ErrStaleRecovery) || !strings.Contains(err.Error(), journalOf(folder)) {
				t.Fatalf("%s: %v", name, err)
			}
			folder = folder.Crash(keepAll)
		}
		if name == "MySQL" { // follow the error's advice
			mustSucceed(t, folder.Remove(journalOf(folder)))
			if state := loggedSwap.recover(t, folder); !strings.HasPrefix(state, "a: id\n2\nb: id\n1\n") || !strings.Contains(state, loggedIncident) {
				t.Errorf("without the journal:\n%s", state)
			}
		}
	}
}

func TestRenameIsUndoneOnFullDisk(t *testing.T) {
	r := loggedSwap
	r.setup += "; CREATE TRIGGER g BEFORE INSERT ON `a` FOR EACH ROW SET @n = 1"
	before, folder := r.crashAt(t, "rename", "test/tmp.frm")
	free, total, _ := folder.Space()
	folder.SetSpace(total - free)
	dir, err := openDir(folder)
	mustSucceed(t, err)
	var warnings []string
	if dir.Audit(func(text string) { warnings = append(warnings, text) }); len(warnings) != 1 || !strings.Contains(warnings[0], "test.a TO test.tmp, test.b TO test.a") {
		t.Errorf("warnings: %q", warnings)
	}
	folder = folder.Crash(keepAll)
	folder.SetSpace(0)
	if have, want := r.recover(t, folder), r.recover(t, before); have != want {
		t.Errorf("have:\n%s\nwant:\n%s", have, want)
	}
}

// The journal cannot be committed, and then the renames cannot be undone. Slaves must stop, also after a crash.
func TestRenameThatCannotBeUndoneIsAnIncident(t *testing.T) {
	for _, canCut := range []bool{true, false} {
		var isSwapped bool
		var crashed *diotest.FS
		_, after, err := loggedSwap.runHooked(t, func(folder *diotest.FS, e diotest.Event) error {
			switch {
			case !isSwapped:
				isSwapped = e.Call == "remove" && e.Name == "test/tmp.pnd"
			case e.Call == "write" && strings.HasPrefix(e.Name, "panda-rename-"), e.Call == "truncate" && isJournal(e.Name) && !canCut:
				return syscall.ENOSPC
			case e.Call == "write" && strings.HasSuffix(e.Name, ".pnd"):
				crashed = folder.Crash(keepAll)
				return syscall.ENOSPC
			}
			return nil
		})
		if state := loggedSwap.recover(t, after); err == nil || !strings.Contains(state, loggedIncident) {
			t.Fatalf("%v\n%s", err, state)
		}
		if state := loggedSwap.recover(t, crashed); strings.Contains(state, loggedIncident) == canCut || strings.HasPrefix(state, "a: id\n1\n") != canCut {
			t.Errorf("after a crash, with the journal %t:\n%s", canCut, state)
		}
	}
}

// Recovery must not repeat TRUNCATE TABLE after the table has been in use without the binary log.
func TestStaleIntentIsNotRepeated(t *testing.T) {
	r := loggedSwap
	r.statement = "TRUNCATE TABLE a"
	var crashed *diotest.FS
	_, _, err := r.runHooked(t, func(folder *diotest.FS, e diotest.Event) error {
		if e.Call == "sync" && strings.Contains(e.Name, ".ddl") && crashed == nil { // the intent is written, and the table is not yet empty
			crashed = folder.Crash(keepAll)
		}
		return nil
	})
	mustSucceed(t, err)
	if state := r.recover(t, crashed.Crash(keepAll)); strings.HasPrefix(state, "a: id\n1\n") || strings.Contains(state, loggedIncident) {
		t.Fatalf("without another server:\n%s", state)
	}
	users := map[string]func(*diotest.FS) error{"MySQL": otherServers["MySQL"], "1.0.0-rc1": otherServers["1.0.0-rc1"],
		"no log": func(folder *diotest.FS) error {
			dir, err := openDir(folder)
			mustSucceed(t, err)
			s, err := sql.Open(dir)
			mustSucceed(t, err)
			mustSucceed(t, s.OmitBinaryLog())
			c := connect(t, s, "test")
			must(t, c, "INSERT a VALUES (3)")
			c.Close()
			return (&server{s, dir}).close()
		}}
	for name, use := range users {
		folder := crashed.Crash(keepAll)
		mustSucceed(t, use(folder))
		if state := r.recover(t, folder); !strings.HasPrefix(state, "a: id\n1\n") || !strings.Contains(state, loggedIncident) {
			t.Errorf("%s:\n%s", name, state)
		}
	}
}
