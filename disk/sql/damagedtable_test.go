package sql_test

import (
	"os"
	"path/filepath"
	"testing"
)

func TestDropDamagedTables(t *testing.T) {
	root := t.TempDir()
	kinds := map[string]string{"inno": "", "isam": "ENGINE=MyISAM", "arch": "ENGINE=ARCHIVE", "parts": "PARTITION BY HASH (a) PARTITIONS 2", "nofile": ""}
	t.Run("create", func(t *testing.T) {
		g := openHouse(t, root).guest("test")
		g.run("SET GLOBAL innodb_file_per_table = 1", "")
		g.run("CREATE DATABASE other", "")
		for name, options := range kinds {
			g.run("CREATE TABLE test."+name+" (a INT) "+options, "")
			g.run("CREATE TABLE other."+name+" (a INT) "+options, "")
		}
	})
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	for schema, size := range map[string]int64{"test": 0, "other": 100} {
		at := filepath.Join(root, schema) + "/"
		must(os.Link(at+"nofile.frm", at+"orphan.frm"))
		must(os.Remove(at + "nofile.ibd"))
		for name := range kinds {
			if name != "nofile" {
				must(os.Truncate(at+name+".frm", size))
			}
		}
	}
	g := openHouse(t, root).guest("test")
	g.run("DROP TABLE inno, isam, arch, parts, nofile, orphan", "")
	g.run("DROP DATABASE other", "")
	if left, _ := filepath.Glob(filepath.Join(root, "test", "*")); len(left) != 2 {
		t.Errorf("files besides db.opt and db.required.opt: %v", left)
	}
	g.run("CREATE DATABASE other", "")
	for name, options := range kinds {
		g.run("CREATE TABLE test."+name+" (a INT) "+options, "")
		g.run("CREATE TABLE other."+name+" (a INT) "+options, "")
	}
}
