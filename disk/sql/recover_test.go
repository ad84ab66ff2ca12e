package sql_test

import (
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/sqltest"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// broken is an Output that panics at the first row.
type broken struct{ sql.Output }

func (broken) Columns([]sql.Column) error { return nil }
func (broken) Row([]values.Value) error   { panic("a bug") }

// TestPanicEndsTheSession checks that the session's changes are rolled back, and that its error closes the connection.
func TestPanicEndsTheSession(t *testing.T) {
	s, err := sqltest.Connect()
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{"CREATE TABLE t (n INT) ENGINE=InnoDB", "INSERT INTO t VALUES (1)", "BEGIN", "INSERT INTO t VALUES (2)"} {
		if have := sqltest.Run(s, text); strings.Contains(have, "rror") {
			t.Fatalf("%s: %s", text, have)
		}
	}
	if err := s.Run([]byte("SELECT * FROM t"), broken{}); err == nil || !strings.Contains(err.Error(), "Internal error") || !s.Released() {
		t.Fatalf("the panic returned %v", err)
	}
	if have := sqltest.Run(s, "SELECT n FROM t"); !strings.Contains(have, "1") || strings.Contains(have, "2") {
		t.Errorf("afterwards: %s", have)
	}
}
