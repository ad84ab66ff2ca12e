package datadir

import (
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/disktest"
)

// TestUpperCaseFileNames reads a directory that was copied through a file system with only upper-case names, and that
// contains stray files from other programs.
func TestUpperCaseFileNames(t *testing.T) {
	folder := disktest.Folder{"F/._COMPACT.FRM": nil, "lost+found/x.frm": nil}
	for name, data := range disktest.Files() {
		folder[strings.ToUpper(name)] = data
	}
	d, err := openMemory(folder, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	for name, want := range disktest.Rows() {
		have, err := readTable(d, name, -1, 1000)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		have, want = slices.Sorted(slices.Values(have)), slices.Sorted(slices.Values(want))
		if !slices.Equal(have, want) {
			t.Errorf("%s: got %d rows, want %d, or their values differ", name, len(have), len(want))
		}
	}
	names, err := d.Tables("")
	if err != nil {
		t.Fatal(err)
	}
	for _, n := range names {
		if n.Schema != "F" || strings.HasPrefix(n.Table, ".") {
			t.Errorf("%s is listed", n)
		}
	}
}

// TestStrayTableFile checks that the databases are still found when a table's file lies among their directories.
func TestStrayTableFile(t *testing.T) {
	d, err := openMemory(disktest.Folder{"t.frm": nil, "mysql/db.frm": nil, "shop/u.frm": nil}, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	if names, err := d.Tables("shop"); len(names) != 1 || names[0].Table != "u" {
		t.Errorf("got %v (%v)", names, err)
	}
}

// TestTablesThatDifferInCase checks that a table does not get the files of another.
func TestTablesThatDifferInCase(t *testing.T) {
	files := disktest.Folder{"d/t.frm": nil, "d/T.frm": nil, "d/T.TRG": nil, "d/T.ibd": nil, "d/T#P#p.ibd": nil, "d/u.frm": nil, "d/U.IBD": nil}
	folder := &caseFoldingFS{FS: files.FS()}
	for name, want := range map[string]bool{"d/t.TRG": false, "d/t.ibd": false, "d/t#P#p.ibd": false, "d/T.ibd": true, "d/T#P#P.ibd": true, "d/u.ibd": true} {
		if _, err := folder.Open(name, dio.ReadOnly); (err == nil) != want {
			t.Errorf("%s: %v", name, err)
		}
	}
}
