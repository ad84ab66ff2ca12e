package sqlscript

import (
	"path/filepath"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

const sqlPackage = "../../../disk/sql"

// TestScripts runs the scripts of disk/sql and of the packages below it. A test inside one of those packages would make
// go test compile most of the server again for it.
func TestScripts(t *testing.T) {
	folders, err := filepath.Glob(sqlPackage + "/*/testdata/scripts")
	if err != nil || len(folders) == 0 {
		t.Fatalf("no scripts: %v", err)
	}
	for _, folder := range append(folders, sqlPackage+"/testdata/scripts") {
		owner := filepath.Dir(filepath.Dir(folder))
		t.Run(filepath.Base(owner), func(t *testing.T) {
			t.Chdir(owner)
			Run(t)
		})
	}
}

// TestScriptsOnPartitions expects the planner's scripts to give the same answers on partitioned tables.
func TestScriptsOnPartitions(t *testing.T) {
	testenv.Slow(t)
	t.Chdir(sqlPackage + "/planner")
	RunPartitioned(t, map[string]string{
		"SELECT * FROM stock": "a failed UPDATE of a MyISAM table keeps its changes to the rows that it read first, and partitions change that order",
	})
}
