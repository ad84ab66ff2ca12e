package sql_test

import (
	"fmt"
	"testing"

	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/disk/sql/virtual"
)

// The type `endless` returns rows without end.
type endless struct{ rows int }

func (e *endless) Next(add func(cells ...values.Value)) (more bool, err error) {
	if e.rows++; e.rows > 1000 {
		panic("the scan generated more rows than the query needs")
	}
	add(values.OfString(fmt.Appendf(nil, "user:%d", e.rows)))
	return true, nil
}

// TestForeignRowsAreNotCollected checks that a key range is filtered while the rows are streamed, and that LIMIT ends
// the scan.
func TestForeignRowsAreNotCollected(t *testing.T) {
	h := newHouse(t)
	f, err := virtual.New("x", virtual.Table{Definition: "CREATE TABLE t (k VARBINARY(20) NOT NULL)", Read: func([]byte, func(int) bool) virtual.Reader { return &endless{} }})
	if err == nil {
		err = h.server.Attach(f)
	}
	if err != nil {
		t.Fatal(err)
	}
	g := h.guest("test")
	g.run("SELECT k FROM x.t LIMIT 2", "user:1\nuser:2\n")
	g.run("SELECT k FROM x.t WHERE k LIKE 'user:5%' LIMIT 2", "user:5\nuser:50\n")
	g.run("SELECT k FROM x.t WHERE k > 'user:7' LIMIT 1", "user:8\n")
}
