package sql_test

import (
	"os"
	"path/filepath"
	"testing"
)

func TestFailedExportLeavesNoFile(t *testing.T) {
	g, path := newHouse(t).guest("test"), filepath.Join(t.TempDir(), "rows")
	g.run("CREATE TABLE t (n INT)", "")
	g.run("INSERT INTO t VALUES (1), (2), (3)", "")
	for query, refusal := range map[string]string{
		"SELECT 9223372036854775805 + n FROM t INTO OUTFILE": "out of range",
		"SELECT n FROM t INTO DUMPFILE":                      "more than one row",
	} {
		g.run(query+" '"+path+"'", refusal)
		if err := os.Remove(path); !os.IsNotExist(err) {
			t.Errorf("%s left its file: %v", query, err)
		}
	}
	g.run("SELECT n FROM t INTO OUTFILE '"+path+"'", "3 affected")
	g.run("SELECT 4 INTO OUTFILE '"+path+"'", "already exists")
	if content, err := os.ReadFile(path); string(content) != "1\n2\n3\n" {
		t.Errorf("the existing file has %q, %v", content, err)
	}
}
