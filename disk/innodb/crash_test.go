package innodb

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// The constant `changing` lists the calls that modify the disk.
const changing = " write sync allocate truncate rename remove syncfolder makefolder "

const workSteps = 120 // of a workload

// onCalls calls `do` before each call that modifies the disk, with that call's number.
func (w *workload) onCalls(do func(call int) error) {
	var mu sync.Mutex // the page cleaner writes in parallel
	call := -1
	w.disk.Before(func(e diotest.Event) error {
		if !strings.Contains(changing, " "+e.Call+" ") {
			return nil
		}
		mu.Lock()
		defer mu.Unlock()
		call++
		return do(call)
	})
}

// finish runs the remaining steps and closes everything.
func (w *workload) finish(steps int) error {
	return errors.Join(w.run(steps), w.closeTables(), w.e.Close())
}

// callsOf counts how many of a workload's calls change the disk.
func callsOf(t *testing.T, seed uint64) (calls int) {
	w := newWorkload(t, seed)
	w.onCalls(func(int) error { calls++; return nil })
	if err := w.finish(workSteps); err != nil {
		t.Fatal(err)
	}
	if calls < 400 {
		t.Fatalf("only %d calls change the disk", calls)
	}
	return calls
}

// atCalls runs a workload, and calls `do` before some of the calls that change the disk.
func atCalls(t *testing.T, seed uint64, count int, do func(w *workload, call int)) {
	calls := callsOf(t, seed)
	count = min(count, calls)
	w, next := newWorkload(t, seed), 0
	w.onCalls(func(call int) error {
		if call == next*calls/count {
			do(w, call)
			next++
		}
		return nil
	})
	if err := w.finish(workSteps); err != nil {
		t.Fatal(err)
	}
}

// TestCrash simulates a power failure at any point of a workload or of its recovery. Every acknowledged change must
// survive. No other change may survive, except the one that was in progress.
func TestCrash(t *testing.T) {
	const seed = 1
	tears := diotest.Tears(seed)
	atCalls(t, seed, testenv.Scale(40, 2000), func(w *workload, call int) {
		tear := tears[call%len(tears)]
		what := fmt.Sprintf("call %d, %s", call, tear.Name)
		after := w.disk.Crash(tear)
		if call%3 == 0 { // a power failure during recovery
			if call%2 == 0 {
				what, after = fmt.Sprintf("call %d, kill", call), w.disk.Kill()
			}
			after.StopAt(1 + w.serial*call%200)
			if e, err := Open(after, buffer.New(0), Options{Write: true}); err == nil {
				e.Close()
			}
			again := tears[(call/3)%len(tears)]
			what += ", then " + again.Name
			after = after.Crash(again)
		}
		for range 2 { // and again after a clean close
			have, err := found(after, w.tables)
			if err != nil {
				t.Fatalf("%s: %v", what, err)
			}
			if !maps.Equal(have, w.after) && !maps.Equal(have, w.next) {
				t.Fatalf("%s: %d rows, want %d or %d: %v", what, len(have), len(w.after), len(w.next), differ(w.after, have))
			}
		}
	})
}

// TestCrashDuringDDL simulates a power failure before each disk call of every kind of DDL. The table must be in
// the state before or after the interrupted operation.
func TestCrashDuringDDL(t *testing.T) {
	w, tears := newWorkload(t, 4), diotest.Tears(4)
	temp, other := w.tables[2], *w.tables[2]
	other.Name, other.Path = "other", "d/other"
	tables, step := []*disk.Table{temp, &other}, 0
	w.onCalls(func(call int) error {
		tear := tears[call%len(tears)]
		if have, err := found(w.disk.Crash(tear), tables); err != nil || !w.may(have) {
			t.Errorf("step %d, call %d, %s: %v; %v", step, call, tear.Name, err, differ(w.after, have))
		}
		return nil
	})
	insert := func(table *disk.Table, id int) error {
		rows, err := w.e.Open(table)
		if err != nil {
			return err
		}
		tx, err := w.e.Begin(disk.TransactionOptions{})
		if err == nil {
			err = errors.Join(tx.Insert(rows, [][]byte{integer(id), integer(id), []byte("v"), nil}), tx.Commit(), rows.Close())
		}
		return err
	}
	const one, two = "1 1vv - ", "2 1vv - "
	for i, c := range []struct {
		do    func() error
		makes world
	}{
		{func() error { return w.e.Create(temp, nil) }, world{tempThere: ""}},
		{func() error { return insert(temp, 1) }, world{tempThere: "", "temp 1": one}},
		{func() error { return w.e.Create(&other, nil) }, world{tempThere: "", "temp 1": one}},
		{func() error { return insert(&other, 2) }, world{tempThere: "", "temp 1": one, "other 2": two}},
		{func() error { return w.e.Replace(temp, &other) }, world{tempThere: "", "temp 2": two}},
		{func() error { return w.e.Truncate(temp) }, world{tempThere: ""}},
		{func() error { return insert(temp, 1) }, world{tempThere: "", "temp 1": one}},
		{func() error { return w.e.Rename(temp, &other) }, world{"other 1": one}},
		{func() error { return w.e.Drop(&other) }, world{}},
	} {
		step, w.next = i, c.makes
		if err := c.do(); err != nil {
			t.Fatal(err)
		}
		w.after = w.next
	}
}

// TestCrashes crashes one directory repeatedly. Some rounds use delayed syncs, which may lose the last commits but never
// leave a gap in the sequence of commits.
func TestCrashes(t *testing.T) {
	seed := 1 + testenv.Seed(t)
	tears := diotest.Tears(seed)
	w := newWorkload(t, seed)
	for i := range testenv.Scale(20, 500) {
		w.disk.StopAt(1 + w.r.IntN(300))
		for err := error(nil); err == nil; {
			err = w.run(1)
		}
		tear := tears[w.r.IntN(len(tears))]
		checked := w.disk.Crash(tear)
		if w.r.IntN(3) == 0 { // the next round begins with the unsynced changes, and must not lose what it has read
			tear.Name, checked, w.disk = "kill", w.disk.Kill(), w.disk.Kill()
		} else {
			w.disk = checked
		}
		w.open = map[string]disk.OpenTable{}
		have, err := found(checked, w.tables)
		if err != nil || !w.may(have) {
			t.Fatalf("crash %d, %s: %v; %v", i, tear.Name, err, differ(w.after, have))
		}
		w.later, w.past = i%2 == 0, nil
		if w.after = have; w.start() != nil {
			t.Fatal("the directory cannot be opened")
		}
	}
}

// TestServerRecovers checks that MySQL can recover a directory after panda crashed.
func TestServerRecovers(t *testing.T) {
	mysqld.Home(t, "mysql-5.5.9")
	const seed = 3
	tears := diotest.Tears(seed)
	atCalls(t, seed, testenv.Scale(3, 100), func(w *workload, call int) {
		tear := tears[call%len(tears)]
		after := w.disk.Crash(tear)
		if torn, err := tornForServers(after); err != nil || torn {
			return
		}
		what := fmt.Sprintf("call %d, %s", call, tear.Name)
		t.Log(what)
		s, _ := recoverWithServer(t, after)
		have := world{}
		for _, table := range w.tables {
			rows, err := s.Rows("select * from d." + table.Name)
			if refused := (*mysqld.Error)(nil); errors.As(err, &refused) && refused.Code == 1146 { // there is no such table
				continue
			}
			if err != nil {
				t.Fatalf("%s: %v\n%s", what, err, s.Log())
			}
			if table.Name == tempThere {
				have[tempThere] = ""
			}
			for _, row := range rows {
				number, _ := strconv.Atoi(string(row[1]))
				row[1] = integer(number)
				have[table.Name+" "+string(row[0])] = textOf(row)
			}
			if check := s.Query("check table d." + table.Name + " extended"); string(check[len(check)-1][3]) != "OK" {
				t.Errorf("%s: %q\n%s", what, check, s.Log())
			}
		}
		if !maps.Equal(have, w.after) && !maps.Equal(have, w.next) {
			t.Errorf("%s: %d rows, want %d or %d: %v", what, len(have), len(w.after), len(w.next), differ(w.after, have))
		}
		if s.Wrong() {
			t.Errorf("%s: the server's log contains\n%s", what, s.Log())
		}
		s.Kill()
	})
}

// recoverWithServer starts MySQL on a copy of a directory, and waits until it has rolled back the uncommitted
// transactions.
func recoverWithServer(t *testing.T, folder dio.FS, options ...string) (s *mysqld.Server, dir string) {
	dir = mysqld.NewDir(t)
	if err := unload(folder, dir); err != nil {
		t.Fatal(err)
	}
	s = mysqld.Start(t, dir, append(options, "--innodb-file-per-table")...)
	for deadline := time.Now().Add(time.Minute); strings.Contains(s.Log(), "must be rolled back") && !strings.Contains(s.Log(), "transactions completed"); {
		if s.Query("do sleep(0.02)"); time.Now().After(deadline) {
			t.Fatalf("the rollback did not finish:\n%s", s.Log())
		}
	}
	return s, dir
}

// TestServerRollsBack crashes the model while some transactions are spilled and some undo logs await purge. Both panda
// and MySQL must recover the committed rows, and panda must find them again after MySQL has purged.
func TestServerRollsBack(t *testing.T) {
	testenv.Slow(t)
	mysqld.Home(t, "mysql-5.5.9")
	for i := range uint64(testenv.Scale(1, 24)) {
		m := newModel(t, testenv.Seed(t)+i)
		m.e.store.SpillBytes = 1
		for m.serial < 600 || len(m.e.store.history.logs) == 0 || !slices.ContainsFunc(m.active, func(x *modelTrx) bool { return x.Spilled() > 2+m.ids/10 }) {
			m.step()
		}
		m.must(m.e.store.log.Sync())
		after := m.e.disk.(*diotest.FS).Crash(diotest.Tears(1)[0])
		s, dir := recoverWithServer(t, after, "--innodb-log-file-size=1M", "--innodb-fast-shutdown=0", "--innodb-file-format=Barracuda")
		for _, name := range []string{"parents", "children"} {
			if check := s.Query("check table d." + name + " extended"); len(check) != 1 || string(check[0][3]) != "OK" {
				t.Errorf("%q\n%s", check, s.Log())
			}
		}
		if s.Stop(); !strings.Contains(s.Log(), "must be rolled back") || strings.Contains(strings.ToLower(s.Log()), "innodb: error") {
			t.Errorf("the server's log contains\n%s", s.Log())
		}
		purged, err := dio.Folder(dir)
		m.must(err)
		m.checkRecovered(after)
		m.checkRecovered(purged)
	}
}

// tornForServers checks the page that MySQL reads before its doublewrite recovery, and reports whether that page is
// torn. If it is, MySQL exits, regardless of which server wrote the page.
func tornForServers(folder dio.FS) (bool, error) {
	f, err := folder.Open("ibdata1", dio.ReadOnly)
	if err != nil {
		return false, err
	}
	defer f.Close()
	p := make([]byte, page.Size)
	_, err = f.ReadAt(p, tablespace.TrxSystemPage*page.Size)
	return !page.Valid(p, page.NewChecksum(p)), err
}

// unload copies an in-memory directory to the disk.
func unload(m dio.FS, dir string) error {
	for _, folder := range []string{".", "d"} {
		files, err := m.List(folder)
		if err != nil {
			return err
		}
		for _, info := range files {
			if info.IsDir() {
				if err = os.MkdirAll(filepath.Join(dir, info.Name()), 0o755); err != nil {
					return err
				}
				continue
			}
			f, err := m.Open(filepath.Join(folder, info.Name()), dio.ReadOnly)
			if err != nil {
				return err
			}
			data := make([]byte, info.Size())
			if _, err = f.ReadAt(data, 0); err == nil {
				err = os.WriteFile(filepath.Join(dir, folder, info.Name()), data, 0o644)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}
