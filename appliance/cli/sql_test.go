package cli

import (
	"testing"

	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

func TestSQLSendsUTF8ToServerThatIgnoresHandshake(t *testing.T) {
	s := mysqld.Start(t, mysqld.NewDir(t), "--skip-character-set-client-handshake", "--character-set-server=latin1")
	expectOutput(t, 0, `{"n":1}`, "sql", s.Socket(), "--format", "json", "-e", "SELECT CHAR_LENGTH('ä') AS n")
}
