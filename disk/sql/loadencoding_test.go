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

func TestLoadDataSkipsByteOrderMarkOnlyBeforeText(t *testing.T) {
	for _, c := range []struct{ column, file, options, want string }{
		{"INT", "\ufeff1\n", "", "1"},
		{"TEXT CHARSET utf8", "\ufeffa\n", "CHARACTER SET utf8", "61"},
		{"TEXT CHARSET latin1", "\ufeffa\n", "CHARACTER SET latin1", "61"},
		{"TEXT CHARSET latin1", "\ufeffa\n", "CHARACTER SET binary", "EFBBBF61"},
		{"TEXT", "\xff\xfea\x00", "", "UTF-16"},
		{"BLOB", "\ufeffa\n", "", "EFBBBF61"},
		{"BINARY(3)", "\xff\xfea\n", "", "FFFE61"},
		{"BIT(16)", "\xfe\xff\n", `FIELDS OPTIONALLY ENCLOSED BY '"'`, "FEFF"},
		{"BLOB", "\ufeff\"a\"\n", `FIELDS ENCLOSED BY '"'`, "61"},
		{"BIT(8)", "\ufeff\"a\"\n", `FIELDS ENCLOSED BY '"'`, "61"},
		{"BLOB", "\xff\xfe>\x00a\x00", "LINES STARTING BY '>'", "UTF-16"},
		{"BLOB", "\xff\xfet\x00\n\x00a\x00", "IGNORE 1 LINES", "UTF-16"},
		{"BLOB", "\ufeff61\n", "(@hex) SET c = UNHEX(@hex)", "61"},
	} {
		file := filepath.Join(t.TempDir(), "rows")
		if err := os.WriteFile(file, []byte(c.file), 0o644); err != nil {
			t.Fatal(err)
		}
		s, err := sqltest.Connect()
		if err != nil {
			t.Fatal(err)
		}
		sqltest.Run(s, "CREATE TABLE t (c "+c.column+")")
		loaded := sqltest.Run(s, "LOAD DATA INFILE '"+file+"' INTO TABLE t "+c.options)
		got := sqltest.Run(s, "SELECT HEX(c) v FROM t")
		if refused := c.want == "UTF-16"; refused && !strings.Contains(loaded, c.want) || !refused && got != "v\n"+c.want+"\n" {
			t.Errorf("%q into %s %s: %q, %q; want %s", c.file, c.column, c.options, loaded, got, c.want)
		}
		s.Close()
	}
}
