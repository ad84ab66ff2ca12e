package mysqlsql

import (
	"testing"

	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// Both servers prefix the message of an OK packet with its length. The client must not treat that prefix as part of the
// message.
func TestClientReadsInfo(t *testing.T) {
	for _, s := range []*mysqld.Server{mysqld.Start(t, mysqld.NewDir(t)), mysqld.StartPanda(t, mysqld.NewDir(t))} {
		s.Must("CREATE DATABASE d; CREATE TABLE d.t ENGINE=MyISAM SELECT 1 a")
		answer, err := s.Ask("UPDATE d.t SET a = 2")
		if want := "Rows matched: 1  Changed: 1  Warnings: 0"; err != nil || answer.Info != want {
			t.Errorf("have %q, %v; want %q", answer.Info, err, want)
		}
	}
}
