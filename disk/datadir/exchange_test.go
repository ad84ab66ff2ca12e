package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/internal/testenv"
)

// makeFilled creates a table with one column and some rows.
func makeFilled(d *Dir, name, engine string, rows int) (*disk.Table, error) {
	t := &disk.Table{Schema: "s", Name: name, Engine: engine, Collation: 8,
		Columns: []disk.Column{{Name: "c", Type: disk.TypeLong, Length: 11, Flags: disk.FlagSigned, Collation: 8}}}
	details := &disk.Details{}
	if engine == partitionedKind {
		t.Partitions, t.PartitionsEngine = []byte(" PARTITION BY HASH (c)"), disk.EngineNumber("InnoDB")
		details.Partitions = []string{"p0", "p1"}
	}
	err := frm.Layout(t, nil)
	if err == nil {
		err = d.Create(t, details)
	}
	if err != nil {
		return nil, err
	}
	opened, err := d.Open(t)
	if err != nil {
		return nil, err
	}
	if p, ok := opened.(disk.Partitioned); ok {
		p.Route(func([][]byte) (int, error) { return 1, nil }, nil)
	}
	x, err := d.Begin(disk.TransactionOptions{})
	for range rows {
		if err == nil {
			err = x.Insert(opened, [][]byte{{1, 0, 0, 1}})
		}
	}
	if err == nil {
		err = x.Commit()
	}
	return t, errors.Join(err, opened.Close())
}

// rowsOf counts a table's rows.
func rowsOf(d *Dir, name string) (n int, err error) {
	found, err := d.Find("s", name)
	if err != nil {
		return 0, err
	}
	t, err := d.Definition(found)
	if err != nil {
		return 0, err
	}
	rows, err := d.Open(t)
	if err != nil {
		return 0, err
	}
	c, err := rows.Scan(&disk.Scan{Index: -1})
	for err == nil {
		var row *disk.Row
		if row, err = c.Next(); row == nil {
			break
		}
		n++
	}
	if c != nil {
		c.Close()
	}
	return n, errors.Join(err, rows.Close())
}

// leftOf returns the name of a leftover file that belongs to neither the database nor the table t, or the reason why
// the database cannot be dropped.
func leftOf(d *Dir) string {
	for _, folder := range []string{".", "s"} {
		files, err := d.disk.List(folder)
		if err != nil {
			return err.Error()
		}
		for _, f := range files {
			if name := f.Name(); isLeftover(name) || folder == "s" && name != schemaFile && !strings.HasPrefix(name, "t.") && !strings.HasPrefix(name, "t#P#") {
				return name
			}
		}
	}
	found, err := d.Find("s", "t")
	var t *disk.Table
	if err == nil {
		t, err = d.Definition(found)
	}
	if err == nil {
		err = d.Drop(t)
	}
	if err = errors.Join(err, d.DropSchema("s")); err != nil {
		files, _ := d.disk.List("s")
		return fmt.Sprint(err, files)
	}
	return ""
}

// TestExchangeAfterCrash simulates a power failure while a new table is created and replaces an old one. Afterwards
// exactly one of the two must exist, with all its rows, and no file of the other may remain.
func TestExchangeAfterCrash(t *testing.T) {
	for i, engines := range [][2]string{{"MyISAM", "MyISAM"}, {"InnoDB", "MyISAM"}, {"MyISAM", "InnoDB"}, {partitionedKind, "InnoDB"}, {"InnoDB", partitionedKind}, {"InnoDB", "InnoDB"}, {"CSV", "MyISAM"}, {"InnoDB", "CSV"}} {
		begun, filled := 0, 0
		run := func(m *diotest.FS, stop int) error {
			d, err := open(m, "", Options{Write: true})
			if err != nil {
				return err
			}
			if err = d.CreateSchema("s", 8); err != nil {
				return err
			}
			old, err := makeFilled(d, "t", engines[0], 2)
			if err != nil {
				return err
			}
			begun = m.Calls()
			if stop > 0 {
				m.StopAt(stop)
			}
			by, err := makeFilled(d, "#sql-65a0b1c2_1", engines[1], 3)
			if err != nil {
				return err
			}
			filled = m.Calls() - begun
			return d.Replace(old, by)
		}
		m := diotest.New()
		if err := run(m, 0); err != nil {
			t.Fatal(err)
		}
		calls, tears := m.Calls()-begun, diotest.Tears(1)
		first, apart := 1, 1
		if !testenv.Long() { // only crashes within Replace
			first, apart = filled+1+i, 29
		}
		for stop := first; stop <= calls; stop += apart {
			m := diotest.New()
			if err := run(m, stop); err == nil {
				continue
			}
			tear := tears[stop%len(tears)]
			d, err := open(m.Crash(tear), "", Options{Write: true})
			if err != nil {
				t.Fatalf("%v, call %d, %s: %v", engines, stop, tear.Name, err)
			}
			if n, err := rowsOf(d, "t"); err != nil || n < 2 {
				t.Errorf("%v, call %d, %s: %d rows, %v", engines, stop, tear.Name, n, err)
			}
			if left := leftOf(d); left != "" {
				t.Errorf("%v, call %d, %s: %s was left behind", engines, stop, tear.Name, left)
			}
			if err = d.Close(); err != nil {
				t.Error(err)
			}
		}
	}
}

// TestLostIndex checks that a table's rows can be recovered without its .MYI file, and that the table can be dropped
// when its files are missing.
func TestLostIndex(t *testing.T) {
	m := diotest.New()
	d, err := open(m, "", Options{Write: true})
	if err == nil {
		err = d.CreateSchema("s", 8)
	}
	if err != nil {
		t.Fatal(err)
	}
	made, err := makeFilled(d, "t", "MyISAM", 2)
	if err == nil {
		err = m.Remove("s/t.MYI")
	}
	if err != nil {
		t.Fatal(err)
	}
	if _, err = d.Open(made); err == nil || err.Error() != "Can't find file: 't' (errno: 2)" {
		t.Errorf("opening the table without its index file returned %v", err)
	}
	if warnings, err := d.Rebuild(made); len(warnings) != 1 || warnings[0] != "Number of rows changed from 0 to 2" || err != nil {
		t.Errorf("%q, %v", warnings, err)
	}
	if n, err := rowsOf(d, "t"); n != 2 || err != nil {
		t.Errorf("%d rows, %v", n, err)
	}
	if err = errors.Join(m.Remove("s/t.MYI"), m.Remove("s/t.MYD")); err != nil {
		t.Fatal(err)
	}
	if left := leftOf(d); left != "" {
		t.Errorf("%s stays", left)
	}
}

// TestOrphanedDataIsKept checks that a table whose .frm is lost cannot be created again, and that the refusal keeps its rows.
func TestOrphanedDataIsKept(t *testing.T) {
	m := diotest.New()
	d, err := open(m, "", Options{Write: true})
	if err == nil {
		err = d.CreateSchema("s", 8)
	}
	if err != nil {
		t.Fatal(err)
	}
	made, err := makeFilled(d, "t", "InnoDB", 2)
	if err == nil {
		err = m.Rename("s/t.frm", "s/kept")
	}
	if err != nil {
		t.Fatal(err)
	}
	if err = d.Create(made, nil); err == nil {
		t.Fatal("the table was created")
	}
	if err = errors.Join(d.Close(), m.Rename("s/kept", "s/t.frm")); err != nil {
		t.Fatal(err)
	}
	if d, err = open(m, "", Options{Write: true}); err != nil {
		t.Fatal(err)
	}
	if n, err := rowsOf(d, "t"); err != nil || n != 2 {
		t.Errorf("%d rows, %v", n, err)
	}
	if err = d.Close(); err != nil {
		t.Error(err)
	}
}

// TestFailedRename checks that the dictionary, the .ibd file and the .frm file agree after one of them could not be
// changed.
func TestFailedRename(t *testing.T) {
	m := diotest.New()
	d, err := open(m, "", Options{Write: true})
	if err == nil {
		err = d.CreateSchema("s", 8)
	}
	if err != nil {
		t.Fatal(err)
	}
	made, err := makeFilled(d, "t", "InnoDB", 2)
	if err != nil {
		t.Fatal(err)
	}
	failed := false
	m.Before(func(e diotest.Event) error {
		if e.Call == "rename" && e.Name == "s/t.frm" && !failed {
			failed = true
			return errors.New("the disk does not answer")
		}
		return nil
	})
	if err = d.Rename(made, &disk.Table{Schema: "s", Name: "u"}); err == nil || !failed {
		t.Fatalf("the rename did not fail (%v)", err)
	}
	if n, err := rowsOf(d, "u"); err != nil || n != 2 {
		t.Errorf("%d rows, %v", n, err)
	}
	if _, err = m.Open(ddlLogFile, dio.ReadOnly); err == nil {
		t.Error("the intent was not removed")
	}
	if err = d.Close(); err != nil {
		t.Error(err)
	}
}

// TestMarkedBeforeChanged checks that a MyISAM table is durably marked as open before its rows change. After a power
// failure, the mark makes the server check that the table's files are consistent.
func TestMarkedBeforeChanged(t *testing.T) {
	m := diotest.New()
	d, err := open(m, "", Options{Write: true})
	if err == nil {
		err = d.CreateSchema("s", 8)
	}
	if err != nil {
		t.Fatal(err)
	}
	last, changed := "", false
	m.Before(func(e diotest.Event) error {
		switch e.Name {
		case "s/t.MYI":
			last = e.Call
		case "s/t.MYD":
			if e.Call == "write" && !changed {
				changed = true
				if last != "sync" {
					t.Errorf("the last call for the index was %s", last)
				}
			}
		}
		return nil
	})
	if _, err = makeFilled(d, "t", "MyISAM", 1); err != nil || !changed {
		t.Errorf("no row was written (%v)", err)
	}
	if err = d.Close(); err != nil {
		t.Error(err)
	}
}

// The type `locked` is a disk with folders that only another user can read, such as lost+found.
type locked struct{ dio.FS }

func (l locked) List(folder string) ([]fs.FileInfo, error) {
	if folder == "lost+found" || folder == "private" {
		return nil, fs.ErrPermission
	}
	return l.FS.List(folder)
}

// TestUnreadableFoldersAreSkipped checks that startup cleans the readable directories, and does not fail on a directory that
// belongs to another user.
func TestUnreadableFoldersAreSkipped(t *testing.T) {
	m := diotest.New()
	const left = "z/@0023sql@002d65a0b1c2_1.MYD"
	for _, folder := range []string{"lost+found", "private", "z"} {
		if err := m.MakeFolder(folder); err != nil {
			t.Fatal(err)
		}
	}
	f, err := m.Open(left, dio.Create)
	if err == nil {
		err = f.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
	d, err := open(locked{m}, "", Options{Write: true})
	if err != nil {
		t.Fatal(err)
	}
	if exists, err := d.exists(left); exists || err != nil {
		t.Errorf("%s stays", left)
	}
	if err = d.Close(); err != nil {
		t.Error(err)
	}
}

// TestDamagedAlterCopy checks that the directory opens even if an intermediate table of ALTER TABLE is unreadable.
func TestDamagedAlterCopy(t *testing.T) {
	folder := t.TempDir()
	cutShort := append([]byte{0xfe, 1, 10}, make([]byte, 100)...)
	if _, err := frm.Parse(cutShort); !errors.Is(err, frm.ErrDamaged) {
		t.Fatal(err)
	}
	if err := errors.Join(os.Mkdir(folder+"/s", 0o700), os.WriteFile(folder+"/s/@0023sql@002d6b2ef407_1.frm", cutShort, 0o600)); err != nil {
		t.Fatal(err)
	}
	d, err := Open(folder, Options{Write: true})
	if err != nil {
		t.Fatal(err)
	}
	if err := d.Close(); err != nil {
		t.Error(err)
	}
}
