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
	"github.com/pandabeardb/panda/disk/innodb"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

func TestOlderDefinition(t *testing.T) {
	root := t.TempDir()
	d, err := Open(root, Options{Write: true, LogFileBytes: 1 << 20})
	mustSucceed(t, err)
	mustSucceed(t, d.CreateSchema("s", 8))
	define := func(change func(c []disk.Column) []disk.Column) *disk.Table {
		number := disk.Column{Name: "a", Type: disk.TypeLong, Length: 11, Flags: disk.FlagSigned | disk.FlagNumber, Collation: 8}
		columns := []disk.Column{number, number, {Name: "v", Type: disk.TypeVarChar, Length: 20, Collation: 8}}
		columns[1].Name = "b"
		table := &disk.Table{Schema: "s", Name: "t", Path: "s/t", Engine: "InnoDB", Collation: 8, Columns: change(columns)}
		mustSucceed(t, frm.Layout(table, nil))
		return table
	}
	mustSucceed(t, d.Create(define(slices.Clone), nil))
	for range 2 { // the second time, the columns come from SYS_COLUMNS
		for name, change := range map[string]func(c []disk.Column) []disk.Column{
			"ok: same":     slices.Clone[[]disk.Column],
			"ok: renamed":  func(c []disk.Column) []disk.Column { c[0].Name, c[1].Name = "b", "x"; return c },
			"ok: extended": func(c []disk.Column) []disk.Column { c[2].Length = 255; return c },
			"fewer":        func(c []disk.Column) []disk.Column { return c[:2] },
			"more":         func(c []disk.Column) []disk.Column { c = append(c, c[0]); c[3].Name = "x"; return c },
			"reordered":    func(c []disk.Column) []disk.Column { c[0], c[1] = c[1], c[0]; return c },
			"unsigned":     func(c []disk.Column) []disk.Column { c[0].Flags &^= disk.FlagSigned; return c },
			"nullable":     func(c []disk.Column) []disk.Column { c[0].Flags |= disk.FlagNullable; return c },
			"wider":        func(c []disk.Column) []disk.Column { c[0].Type = disk.TypeLongLong; return c },
			"float":        func(c []disk.Column) []disk.Column { c[0].Type = disk.TypeFloat; return c },
			"char":         func(c []disk.Column) []disk.Column { c[2].Type = disk.TypeString; return c },
			"shorter":      func(c []disk.Column) []disk.Column { c[2].Length = 10; return c },
			"much longer":  func(c []disk.Column) []disk.Column { c[2].Length = 256; return c },
		} {
			rows, err := d.Open(define(change))
			if err == nil {
				mustSucceed(t, rows.Close())
			}
			if isGood := strings.HasPrefix(name, "ok"); isGood && err != nil || !isGood && !(errors.Is(err, innodb.ErrOtherColumns) && IsDataLost(err)) {
				t.Errorf("%s: %v", name, err)
			}
		}
		mustSucceed(t, d.Close())
		d, err = Open(root, Options{Write: true})
		mustSucceed(t, err)
	}
	mustSucceed(t, d.Close())
}

// MySQL changes the dictionary before the .frm file, so a failed ALTER TABLE leaves them with different indexes.
func TestDefinitionWithOtherIndexes(t *testing.T) {
	m := diotest.New()
	d := openWithSchema(t, m)
	define := func(keys ...disk.Index) *disk.Table {
		table := &disk.Table{Schema: "s", Name: "t", Path: "s/t", Engine: "InnoDB", Collation: 8, Indexes: keys,
			Columns: []disk.Column{{Name: "c", Type: disk.TypeLong, Length: 11, Flags: disk.FlagSigned, Collation: 8}}}
		mustSucceed(t, frm.Layout(table, nil))
		return table
	}
	key := func(name string, unique bool) disk.Index {
		return disk.Index{Name: name, Unique: unique, Parts: []disk.KeyPart{{Column: 0}}}
	}
	a, b := key("a", true), key("b", true)
	same, fewer, more, swapped := define(a, b), define(a), define(a, b, key("c", false)), define(b, a)
	mustSucceed(t, d.Create(same, nil))
	mustSucceed(t, d.Protect(same, nil))
	if err := d.Protect(fewer, nil); err == nil || !strings.Contains(err.Error(), "index b") {
		t.Errorf("CHECK TABLE with an undefined index: %v", err)
	}
	for _, table := range []*disk.Table{more, swapped} {
		if _, err := d.Open(table); !errors.Is(err, innodb.ErrOtherColumns) {
			t.Errorf("%d indexes, first %s: %v", len(table.Indexes), table.Indexes[0].Name, err)
		}
	}
	mustSucceed(t, d.Close())

	var reported error
	report := func(err error) { reported = err }
	d, err := OpenFolder(m, Options{Force: true, Damaged: report, PoolBytes: 1})
	mustSucceed(t, err)
	checker, err := d.NewChecker(func(int64) {})
	mustSucceed(t, err)
	if _, err = checker.readRows(more); err != nil || !errors.Is(reported, innodb.ErrOtherColumns) {
		t.Errorf("a forced read with a missing index: %v; reported: %v", err, reported)
	}
	for table, isGood := range map[*disk.Table]bool{same: true, fewer: false, more: false} {
		reported = nil
		if checker.CheckTable(table, report); isGood != (reported == nil) {
			t.Errorf("the check with %d indexes: %v", len(table.Indexes), reported)
		}
	}
	mustSucceed(t, d.Close())
}

func TestOlderPartitionList(t *testing.T) {
	root := t.TempDir()
	d, err := Open(root, Options{Write: true, LogFileBytes: 1 << 20})
	mustSucceed(t, err)
	mustSucceed(t, d.CreateSchema("s", 8))
	table, err := makeFilled(d, "t", partitionedKind, 2) // the rows are in p1
	mustSucceed(t, errors.Join(err, d.Close()))
	for _, list := range []string{"p0 p1", "p1", "p0"} {
		mustSucceed(t, os.WriteFile(root+"/s/t.par", frm.AppendPartitions(nil, partitionList(strings.Fields(list), "InnoDB")), 0o600))
		expect := func(what string, err error) {
			t.Helper()
			if (err != nil) != (list == "p0") || err != nil && !strings.Contains(err.Error(), "s/t#P#p1") {
				t.Errorf("%s with the partition list %s: %v", what, list, err)
			}
		}
		d, err = Open(root, Options{Force: true, Damaged: func(err error) { t.Error(err) }})
		mustSucceed(t, err)
		checker, problem := d.NewChecker(func(int64) {})
		mustSucceed(t, problem)
		checker.CheckTable(table, func(err error) { problem = err })
		expect("the check", problem)
		mustSucceed(t, d.Close())

		d, problem = Open(root, Options{Write: true})
		mustSucceed(t, problem)
		d.Audit(func(text string) { problem = errors.New(text) })
		expect("the audit", problem)
		_, err = rowsOf(d, "t")
		expect("reading", err)
		s, err := d.Snapshot()
		mustSucceed(t, err)
		d.ExpectWhole(s)
		expect("a backup", s.CopyChecked(func([]byte) error { return nil }))
		mustSucceed(t, errors.Join(s.Close(), d.Close()))
	}
}

func TestLeftoverPartitionsAreIgnored(t *testing.T) {
	root := t.TempDir()
	d, err := Open(root, Options{Write: true, LogFileBytes: 1 << 20})
	mustSucceed(t, err)
	defer d.Close()
	mustSucceed(t, d.CreateSchema("s", 8))
	_, err = makeFilled(d, "t", partitionedKind, 2) // the rows are in p1
	mustSucceed(t, err)
	mustSucceed(t, os.WriteFile(root+"/s/t.par", frm.AppendPartitions(nil, partitionList([]string{"p0"}, "InnoDB")), 0o600))
	mustSucceed(t, os.WriteFile(root+"/s/#sql-t.par", nil, 0o600))
	if found := (&probe{dir: d}).findUnlisted([]Name{{Path: "s/"}}); found != nil {
		t.Errorf("after MySQL's crash in ALTER TABLE: %v", found)
	}
}

func TestOlderSystemFiles(t *testing.T) {
	root, old := t.TempDir(), t.TempDir()
	for _, name := range []string{"first", "second"} {
		d, err := Open(root, Options{Write: true, LogFileBytes: 1 << 20})
		mustSucceed(t, err)
		mustSucceed(t, d.CreateSchema("s", 8))
		_, err = makeFilled(d, name, "InnoDB", 1)
		mustSucceed(t, errors.Join(err, d.Close()))
		if name == "first" {
			mustSucceed(t, os.CopyFS(old, os.DirFS(root)))
		}
	}
	for file, want := range map[string]error{"/ibdata1": tablespace.ErrOldSystemSpace, "/ib_logfile0": tablespace.ErrOldLog} {
		mustSucceed(t, errors.Join(os.Rename(root+file, old+"/latest"), os.Rename(old+file, root+file)))
		if _, err := Open(root, Options{Write: true}); !errors.Is(err, want) {
			t.Fatalf("an older %s: %v", file, err)
		}
		mustSucceed(t, os.Rename(old+"/latest", root+file))
		d, err := Open(root, Options{Write: true})
		mustSucceed(t, err)
		if n, err := rowsOf(d, "second"); n != 1 || err != nil {
			t.Errorf("the latest %s: %d rows, %v", file, n, err)
		}
		mustSucceed(t, d.Close())
	}
}
