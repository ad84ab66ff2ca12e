package cli

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

func TestSQLSendsUTF8ToServerThatIgnoresHandshake(t *testing.T) {
	s := mysqld.Start(t, mysqld.NewDir(t), "--skip-character-set-client-handshake", "--character-set-server=latin1")
	expectOutput(t, 0, `{"n":1}`, "sql", s.Socket(), "--format", "json", "-e", "SELECT CHAR_LENGTH('ä') AS n")
}

func TestToolsOnADirectoryOfMySQL84(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, datadir.PersonalityFile), []byte("8.4\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	expectOutput(t, 0, "", "sql", dir, "-e", "CREATE DATABASE d; CREATE TABLE d.t (a INT) COLLATE utf8mb4_general_ci; SET PERSIST autocommit = 0")
	expectOutput(t, 0, "", "sql", dir, "-e", "INSERT INTO d.t VALUES (1), (2)")
	expectOutput(t, 0, `{"a":2}`, "sql", dir, "--format", "json", "-e", "SELECT a FROM d.t")
	expectOutput(t, 0, "COLLATE=utf8mb4_general_ci", "inspect", "frm", filepath.Join(dir, "d", "t.frm"))
}
