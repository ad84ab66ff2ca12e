package mysqlsql

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// TestUnparsableView checks that a view can be dropped or replaced even if its stored query cannot be parsed.
func TestUnparsableView(t *testing.T) {
	dir := t.TempDir()
	s := mysqld.StartPanda(t, dir)
	s.Must("create database d; create view d.dropped as select 1; create view d.replaced as select 1")
	for _, name := range []string{"dropped.frm", "replaced.frm"} {
		path := filepath.Join(dir, "d", name)
		text, err := os.ReadFile(path)
		if err == nil {
			err = os.WriteFile(path, bytes.Replace(text, []byte("query=select"), []byte("query=select ,"), 1), 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	s.Must("flush tables")
	if _, err := s.Rows("select * from d.dropped"); err == nil {
		t.Fatal("the damaged view can still be read")
	}
	s.Must("drop view d.dropped; create view d.dropped as select 2")
	s.Must("create or replace view d.replaced as select 2; select * from d.replaced")
}
