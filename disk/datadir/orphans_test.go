package datadir

import (
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/internal/testenv"
)

func mustSucceed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestInterruptedCreateLeavesNoOrphan(t *testing.T) {
	base := diotest.New()
	d, err := open(base, "", Options{Write: true, LogFileBytes: 1 << 20})
	mustSucceed(t, err)
	mustSucceed(t, d.CreateSchema("s", 8))
	model, err := makeFilled(d, "model", "MyISAM", 0)
	mustSucceed(t, err)
	mustSucceed(t, d.Close())
	tears := diotest.Tears(1)
	for _, engine := range []string{"MyISAM", "CSV", "ARCHIVE", "MRG_MYISAM"} {
		for stop, failed := 1, true; failed; stop += testenv.Scale(4, 1) {
			m, table := base.Crash(tears[0]), *model
			d, err := open(m, "", Options{Write: true})
			mustSucceed(t, err)
			m.StopAt(stop)
			table.Name, table.Engine = "t", engine
			failed = d.Create(&table, nil) != nil
			tear := tears[stop%len(tears)]
			d, err = open(m.Crash(tear), "", Options{Write: true})
			mustSucceed(t, err)
			if orphans, _ := d.Orphans(""); len(orphans) > 0 {
				t.Errorf("%s, call %d, %s: %v", engine, stop, tear.Name, orphans)
			}
			mustSucceed(t, d.Close())
		}
	}
}

func TestStagedDefinitionIsKept(t *testing.T) {
	root := t.TempDir()
	d, err := Open(root, Options{Write: true, LogFileBytes: 1 << 20})
	mustSucceed(t, err)
	mustSucceed(t, d.CreateSchema("s", 8))
	engines := []string{"MyISAM", "CSV", "ARCHIVE", "InnoDB", partitionedKind}
	for _, engine := range engines {
		_, err := makeFilled(d, engine, engine, 2)
		mustSucceed(t, errors.Join(err, d.disk.Rename("s/"+engine+".frm", "s/"+engine+".frm.new")))
	}
	mustSucceed(t, d.Close())
	d, err = Open(root, Options{Write: true})
	mustSucceed(t, err)
	defer d.Close()
	for _, engine := range engines {
		mustSucceed(t, d.disk.Rename("s/"+engine+".frm.new", "s/"+engine+".frm"))
		if n, err := rowsOf(d, engine); n != 2 || err != nil {
			t.Errorf("%s: %d rows, %v", engine, n, err)
		}
	}
}

func TestInterruptedRenameLeavesOneTable(t *testing.T) {
	tears := diotest.Tears(1)
	for _, engine := range []string{"MyISAM", "CSV", "ARCHIVE"}[:testenv.Scale(1, 3)] {
		base := diotest.New()
		d, err := open(base, "", Options{Write: true, LogFileBytes: 1 << 20})
		mustSucceed(t, err)
		mustSucceed(t, d.CreateSchema("s", 8))
		table, err := makeFilled(d, "t", engine, 2)
		mustSucceed(t, errors.Join(err, d.Close()))
		for stop, failed := 1, true; failed; stop++ {
			m := base.Crash(tears[0])
			d, err := open(m, "", Options{Write: true})
			mustSucceed(t, err)
			m.StopAt(stop)
			failed = d.Rename(table, &disk.Table{Schema: "s", Name: "u"}) != nil
			tear := tears[stop%len(tears)]
			d, err = open(m.Crash(tear), "", Options{Write: true})
			mustSucceed(t, err)
			before, _ := rowsOf(d, "t")
			after, _ := rowsOf(d, "u")
			if orphans, _ := d.Orphans(""); len(orphans) > 0 || before+after != 2 || !failed && after != 2 {
				t.Errorf("%s, call %d, %s: %d and %d rows, %v", engine, stop, tear.Name, before, after, orphans)
			}
			mustSucceed(t, d.Close())
		}
	}
}

func TestAudit(t *testing.T) {
	root := t.TempDir()
	d, err := Open(root, Options{Write: true})
	mustSucceed(t, err)
	mustSucceed(t, d.CreateSchema("s", 8))
	for _, name := range []string{"a", "b", "c", "whole"} {
		_, err := makeFilled(d, name, "MyISAM", 1)
		mustSucceed(t, err)
		mustSucceed(t, d.SetTriggers(Name{"s", name, "s/" + name}, []frm.Trigger{{Create: "CREATE TRIGGER g" + name + " AFTER INSERT ON " + name + " FOR EACH ROW DO 1"}}))
	}
	mustSucceed(t, d.Close())
	for _, file := range []string{"a.frm", "b.TRG", "gc.TRN"} {
		mustSucceed(t, os.Remove(root+"/s/"+file))
	}
	for _, spare := range []string{"whole.old.MYD", "copy.MYD", "whole-old.MYD", "whole-old.MYI", "copy.ibd", "report.CSV", "#sql-1_2.ARZ"} {
		mustSucceed(t, os.WriteFile(root+"/s/"+spare, []byte("1"), 0o600))
	}
	d, err = Open(root, Options{Write: true})
	mustSucceed(t, err)
	defer d.Close()
	for _, want := range [][]string{{"s/a.frm", "s/b.TRG", "s/gc.TRN was missing"}, {"s/a.frm", "s/b.TRG"}} {
		var have []string
		if d.Audit(func(text string) { have = append(have, text) }); !slices.EqualFunc(have, want, strings.HasPrefix) {
			t.Errorf("the warnings are %q, want %q", have, want)
		}
	}
}

// Copying a snapshot must detect damage in a MyISAM table that has grown since its checksums were saved, and was not
// closed.
func TestCopyChecksUnclosedMyISAM(t *testing.T) {
	for name, damage := range map[string]func(rows []byte) []byte{
		"none":         func(rows []byte) []byte { return rows },
		"an old row":   func(rows []byte) []byte { rows[2] ^= 1; return rows },
		"the new rows": func(rows []byte) []byte { return rows[:len(rows)/2] },
	} {
		root, killed := t.TempDir(), t.TempDir()
		d, err := Open(root, Options{Write: true, LogFileBytes: 1 << 20})
		mustSucceed(t, err)
		mustSucceed(t, d.CreateSchema("s", 8))
		table, err := makeFilled(d, "t", "MyISAM", 3)
		mustSucceed(t, err)
		opened, err := d.Open(table)
		mustSucceed(t, err)
		x, err := d.Begin(disk.TransactionOptions{})
		mustSucceed(t, err)
		for range 3 {
			mustSucceed(t, x.Insert(opened, [][]byte{{2, 0, 0, 2}}))
		}
		mustSucceed(t, errors.Join(x.Commit(), os.CopyFS(killed, os.DirFS(root)), opened.Close(), d.Close()))
		rows, err := os.ReadFile(killed + "/s/t.MYD")
		mustSucceed(t, errors.Join(err, os.WriteFile(killed+"/s/t.MYD", damage(rows), 0)))
		d, err = Open(killed, Options{Write: true})
		mustSucceed(t, err)
		s, err := d.Snapshot()
		mustSucceed(t, err)
		d.ExpectWhole(s)
		if err := s.CopyChecked(func([]byte) error { return nil }); (err == nil) != (name == "none") || err != nil && !strings.Contains(err.Error(), "s/t.MYD") {
			t.Errorf("damage to %s: %v", name, err)
		}
		mustSucceed(t, errors.Join(s.Close(), d.Close()))
	}
}
