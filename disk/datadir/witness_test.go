package datadir

import (
	"errors"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

var keepAll = diotest.Tears(1)[2]

func reopen(m *diotest.FS) (*Dir, error) { return OpenFolder(m, Options{Write: true, PoolBytes: 1}) }

// crashAtRemoval returns the disk as it is just before an action removes a file.
func crashAtRemoval(t *testing.T, m *diotest.FS, file string, action func() error) (crashed *diotest.FS) {
	m.Before(func(e diotest.Event) error {
		if e.Call == "remove" && e.Name == file && crashed == nil {
			crashed = m.Crash(keepAll)
		}
		return nil
	})
	defer m.Before(nil)
	if mustSucceed(t, action()); crashed == nil {
		t.Fatalf("%s was not removed", file)
	}
	return crashed
}

// MySQL destroys the stamp even if it runs no statement, and however it ends. Panda's own starts keep it.
func TestMySQLBreaksWitness(t *testing.T) {
	mysqld.Home(t, "mysql-5.5.9")
	for _, isKilled := range []bool{true, false}[:testenv.Scale(1, 2)] {
		dir := mysqld.NewDir(t)
		d, err := Open(dir, Options{Write: true, PoolBytes: 1})
		mustSucceed(t, err)
		witness, err := d.Witness()
		mustSucceed(t, errors.Join(err, d.Close()))
		expect := func(want, write bool) {
			t.Helper()
			d, err := Open(dir, Options{Write: write, PoolBytes: 1})
			mustSucceed(t, err)
			defer d.Close()
			if have, err := d.IsWitnessIntact(witness); have != want || err != nil {
				t.Fatalf("killed %t: intact %t, %v", isKilled, have, err)
			}
		}
		expect(true, true)
		if server := mysqld.Start(t, dir); isKilled {
			server.Kill()
		} else {
			server.Stop()
		}
		expect(false, false)
	}
}

// The stamp is requested after a checkpoint has read its block, and before it writes the block back.
func TestCheckpointKeepsNewStamp(t *testing.T) {
	m := diotest.New()
	d := openWithSchema(t, m)
	_, err := makeFilled(d, "t", "InnoDB", 2)
	mustSucceed(t, err)
	var stamp string
	var hasRead, hasBegun bool
	done := make(chan struct{})
	m.Before(func(e diotest.Event) error {
		switch {
		case e.Name != firstRedoLog || e.Size != page.LogBlock:
		case e.Call == "read":
			hasRead = true
		case hasRead && !hasBegun:
			hasBegun = true
			go func() {
				defer close(done)
				stamp, err = d.ensureStamp()
			}()
			select {
			case <-done:
			case <-time.After(50 * time.Millisecond): // it waits for this checkpoint
			}
		}
		return nil
	})
	if mustSucceed(t, d.Close()); !hasBegun {
		t.Fatal("no checkpoint was written")
	}
	<-done
	mustSucceed(t, err)
	if have, err := d.readStamp(); have != stamp || have == "" || err != nil {
		t.Errorf("the stamp is %q, want %q; %v", have, stamp, err)
	}
}

func TestStaleLogIsRefused(t *testing.T) {
	for log, engine := range map[string]string{ddlLogFile: partitionedKind, exchangeLogFile: "MyISAM"} {
		m := diotest.New()
		d := openWithSchema(t, m)
		old, err := makeFilled(d, "t", engine, 2)
		by, failed := makeFilled(d, copyName, partitionedKind, 3)
		mustSucceed(t, errors.Join(err, failed))
		crashed := crashAtRemoval(t, m, log, func() error { return d.Replace(old, by) })
		if n, err := recoveredRows(crashed.Crash(keepAll)); n != 3 || err != nil {
			t.Errorf("%s: %d rows, %v", log, n, err)
		}
		lost := crashed.Crash(keepAll)
		mustSucceed(t, lost.Remove(firstRedoLog))
		if _, err = reopen(lost); err == nil || !strings.Contains(err.Error(), firstRedoLog+" is missing") {
			t.Errorf("%s, without the redo log: %v", log, err)
		}
		f, err := crashed.Open(firstRedoLog, 0)
		mustSucceed(t, err)
		_, err = f.WriteAt(make([]byte, stampBytes), int64(page.CheckpointOffsets[1]+stampOffset))
		mustSucceed(t, err)
		if _, err = reopen(crashed); !errors.Is(err, ErrStaleRecovery) || !strings.Contains(err.Error(), log) {
			t.Errorf("%s: %v", log, err)
		}
	}
}

// The markers are put back after the changes, as a server that ignores them leaves them.
func TestStaleMarkers(t *testing.T) {
	m := diotest.New()
	d := openWithSchema(t, m)
	keep := func(file string, action func() error) (putBack func()) {
		text, err := frm.ReadFile(crashAtRemoval(t, m, file, action), file)
		mustSucceed(t, err)
		return func() { mustSucceed(t, d.writeNamedFile(file, text)) }
	}
	trigger := func(name string) []frm.Trigger {
		return []frm.Trigger{{Create: "CREATE TRIGGER " + name + " BEFORE INSERT ON u FOR EACH ROW DO 1"}}
	}
	table, err := makeFilled(d, "t", "InnoDB", 2)
	mustSucceed(t, err)
	from, to := nameOfPath("s/t"), nameOfPath("s/u")
	putMarkerBack := keep("s/t.pnd", func() error { return d.Rename(table, &disk.Table{Schema: "s", Name: "u"}) })
	mustSucceed(t, d.SetTriggers(from, trigger("older")))
	putTriggersBack := keep("s/t.pnt", func() error { return d.MoveTriggers(from, to, trigger("older"), func() error { return nil }) })

	mustSucceed(t, d.SetTriggers(to, trigger("newer")))
	putTriggersBack()
	after, err := reopen(m.Crash(keepAll))
	mustSucceed(t, err)
	if have, err := after.Triggers(to); err != nil || len(have) != 1 || TriggerName(have[0]) != "newer" {
		t.Errorf("triggers: %v, %v", have, err)
	}

	_, err = makeFilled(d, "t", "MyISAM", 5)
	mustSucceed(t, err)
	putMarkerBack()
	after, err = reopen(m.Crash(keepAll))
	mustSucceed(t, err)
	for name, want := range map[string]int{"t": 5, "u": 2} {
		if n, err := rowsOf(after, name); n != want || err != nil {
			t.Errorf("%s: %d rows, %v", name, n, err)
		}
	}
}

// A crash in ALTER TABLE leaves the copy's .frm file behind, and the table is then created anew.
func TestStaleMarkerOfReplacement(t *testing.T) {
	m := diotest.New()
	d := openWithSchema(t, m)
	old, err := makeFilled(d, "t", "InnoDB", 2)
	by, failed := makeFilled(d, copyName, "InnoDB", 3)
	mustSucceed(t, errors.Join(err, failed))
	m.Before(func(e diotest.Event) error {
		if e.Call == "rename" && e.Name == by.Path+".frm" {
			return syscall.EIO
		}
		return nil
	})
	if d.Replace(old, by) == nil {
		t.Fatal("the replacement succeeds")
	}
	m.Before(nil)
	if n, err := recoveredRows(m.Crash(keepAll)); n != 3 || err != nil {
		t.Fatalf("%d rows, %v", n, err)
	}
	d.halfDone.Store(nil)
	mustSucceed(t, d.Drop(old))
	_, err = makeFilled(d, "t", "InnoDB", 5)
	mustSucceed(t, err)
	if _, err = reopen(m.Crash(keepAll)); !errors.Is(err, ErrStaleRecovery) {
		t.Error(err)
	}
}
