package datadir

import (
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb/page"
)

// closedDirectory returns a directory with the tables s.m (MyISAM) and s.i (InnoDB), which have two rows each.
func closedDirectory(t *testing.T) (root string) {
	root = t.TempDir()
	d, err := Open(root, Options{Write: true, LogFileBytes: 1 << 20})
	mustSucceed(t, err)
	mustSucceed(t, d.CreateSchema("s", 8))
	for name, engine := range map[string]string{"m": "MyISAM", "i": "InnoDB"} {
		_, err = makeFilled(d, name, engine, 2)
		mustSucceed(t, err)
	}
	mustSucceed(t, d.Close())
	return root
}

// openAudited opens a directory as a server does, and returns the warnings, one per line.
func openAudited(t *testing.T, root string) (d *Dir, warnings string) {
	d, err := Open(root, Options{Write: true})
	mustSucceed(t, err)
	t.Cleanup(func() { mustSucceed(t, d.Close()) })
	d.Audit(func(text string) { warnings += text + "\n" })
	return d, warnings
}

func TestTableWithTwoNames(t *testing.T) {
	root, elsewhere := closedDirectory(t), t.TempDir()
	mustSucceed(t, errors.Join(os.Symlink("s", root+"/a"), os.CopyFS(elsewhere, os.DirFS(root+"/s")), os.Remove(elsewhere+"/i.ibd"), os.Symlink(elsewhere, root+"/far")))
	for _, end := range []string{".frm", ".MYD", ".MYI"} {
		mustSucceed(t, errors.Join(os.Symlink("m"+end, root+"/s/link"+end), os.Link(root+"/s/m"+end, root+"/s/z"+end)))
	}
	d, warnings := openAudited(t, root)
	for _, name := range []string{"a.m", "a.i", "s.link", "s.z"} {
		schema, table, _ := strings.Cut(name, ".")
		if _, err := d.Find(schema, table); err == nil || !strings.Contains(err.Error(), "the same file") || !strings.Contains(warnings, err.Error()) {
			t.Errorf("%s: %v; the warnings are %q", name, err, warnings)
		}
	}
	for _, name := range []string{"m", "i"} {
		if n, err := rowsOf(d, name); n != 2 || err != nil {
			t.Errorf("%s: %d rows, %v", name, n, err)
		}
	}
	_, err := d.Find("far", "m")
	mustSucceed(t, errors.Join(err, os.Remove(root+"/a"), d.CreateSchema("a", 8), os.Rename(elsewhere+"/m.frm", root+"/a/m.frm")))
	_, err = d.Find("a", "m")
	mustSucceed(t, err)
}

func TestCopyOfDatabaseFolder(t *testing.T) {
	root := closedDirectory(t)
	mustSucceed(t, os.CopyFS(root+"/spare", os.DirFS(root+"/s")))
	d, warnings := openAudited(t, root)
	if !strings.Contains(warnings, "s/i.ibd and spare/i.ibd") {
		t.Errorf("the warnings are %q", warnings)
	}
	backUp := func() error {
		s, err := d.Snapshot()
		mustSucceed(t, err)
		defer s.Close()
		d.ExpectWhole(s)
		return s.CopyChecked(func([]byte) error { return nil })
	}
	if err := backUp(); err == nil || !strings.Contains(err.Error(), "spare/i.ibd") {
		t.Errorf("a backup that cannot be restored: %v", err)
	}
	copied, err := d.Definition(nameOfPath("spare/i"))
	mustSucceed(t, err)
	mustSucceed(t, d.Drop(copied))
	mustSucceed(t, backUp())
	if n, err := rowsOf(d, "i"); n != 2 || err != nil {
		t.Errorf("%d rows, %v", n, err)
	}
}

func TestUnencodedNames(t *testing.T) {
	root := closedDirectory(t)
	mustSucceed(t, errors.Join(os.Mkdir(root+"/s-old", 0o700), os.Mkdir(root+"/s@002dold", 0o700), os.Link(root+"/s/m.frm", root+"/s-old/m.frm"), os.Link(root+"/s/m.frm", root+"/s/m.old.frm")))
	d, warnings := openAudited(t, root)
	if !strings.Contains(warnings, "s-old/m.frm is not served") || !strings.Contains(warnings, "s/m.old.frm is not served") {
		t.Errorf("the warnings are %q", warnings)
	}
	if schemas, err := d.Schemas(); err != nil || !slices.Equal(schemas, []Schema{{"s"}, {"s-old"}}) {
		t.Errorf("the databases are %v, %v", schemas, err)
	}
}

func TestDropSchemaWithLeftoversOfMySQL(t *testing.T) {
	root := closedDirectory(t)
	d, _ := openAudited(t, root)
	e, err := innodbOf(d)
	mustSucceed(t, err)
	mustSucceed(t, errors.Join(e.Rename(&disk.Table{Path: "s/i"}, &disk.Table{Path: "s/#sql-1_2"}), os.Rename(root+"/s/i.frm", root+"/s/#sql-1_2.frm")))
	for _, end := range []string{".frm", ".MYD", ".MYI"} {
		mustSucceed(t, os.Rename(root+"/s/m"+end, root+"/s/#sql2-1-2"+end))
	}
	mustSucceed(t, os.WriteFile(root+"/s/m.TMD", nil, 0o600))
	if stray := d.StrayFiles("s"); len(stray) > 0 {
		t.Errorf("%q prevent DROP DATABASE", stray)
	}
	mustSucceed(t, d.DropSchema("s"))
	if e.Has("s/#sql-1_2") {
		t.Error("the dictionary still has the table")
	}
}

func TestStartRemovesEachLeftoverOfARepair(t *testing.T) {
	root := closedDirectory(t)
	for _, end := range []string{".MYI", ".MYD", ".crc.opt"} {
		leftover := root + "/s/m#repaired" + end
		mustSucceed(t, os.WriteFile(leftover, nil, 0o600))
		d, err := Open(root, Options{Write: true})
		mustSucceed(t, err)
		mustSucceed(t, d.Close())
		if _, err := os.Stat(leftover); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("%s remains: %v", leftover, err)
		}
	}
}

func TestMissingSystemFile(t *testing.T) {
	root := closedDirectory(t)
	whole, err := os.ReadFile(root + "/ibdata1")
	mustSucceed(t, err)
	first := len(whole) - page.ExtentPages*page.Size
	mustSucceed(t, os.Truncate(root+"/ibdata1", int64(first)))
	if d, err := Open(root, Options{Write: true}); err == nil {
		d.Close()
		t.Error("the directory opens without ibdata2")
	} else if !strings.Contains(err.Error(), "a further ibdata file is missing") {
		t.Error(err)
	}
	mustSucceed(t, os.WriteFile(root+"/ibdata2", whole[first:], 0o600))
	openAudited(t, root)
}
