package sql_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/sqltest"
)

func TestLoadDataRefusesAnotherEncoding(t *testing.T) {
	file := filepath.Join(t.TempDir(), "latin1.csv")
	if err := os.WriteFile(file, []byte("M\xfcller\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	server, err := sql.Open(directory84{sqltest.New()})
	if err != nil {
		t.Fatal(err)
	}
	s, err := server.Connect(&sql.Client{ID: 1, User: "root", Schema: "test", Collation: 33}, func() {})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	sqltest.Run(s, "CREATE TABLE t (name VARCHAR(9), n INT DEFAULT 9) CHARSET utf8mb4")
	load := "LOAD DATA INFILE '" + file + "' IGNORE INTO TABLE t CHARACTER SET "
	if got := sqltest.Run(s, load+"utf8mb4 (name)"); !strings.Contains(got, "Invalid utf8mb4 character string") {
		t.Errorf("as utf8mb4: %q", got)
	}
	sqltest.Run(s, load+"latin1 FIELDS TERMINATED BY ''")
	if got := sqltest.Run(s, "SELECT CONCAT(name, n) v FROM t"); got != "v\nMüller9\n" {
		t.Errorf("as latin1, with a short line: %q", got)
	}
}
