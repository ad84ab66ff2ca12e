package mysqlfiles

import (
	"testing"

	"github.com/pandabeardb/panda/disk/datadir"
)

// wantIntact verifies a directory as `panda check` does, and expects no problems.
func wantIntact(t *testing.T, dir string) {
	t.Helper()
	damaged := func(err error) { t.Errorf("check: %v", err) }
	d, err := datadir.Open(dir, datadir.Options{Force: true, Damaged: damaged})
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	checker, err := d.NewChecker(func(int64) {})
	if err != nil {
		t.Fatal(err)
	}
	names, err := d.Tables("")
	if err != nil {
		t.Fatal(err)
	}
	for _, n := range names {
		if table, err := d.Definition(n); err == nil {
			checker.CheckTable(table, damaged)
		}
	}
	checker.CheckSystem(damaged)
}
