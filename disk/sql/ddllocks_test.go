package sql_test

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/pandabeardb/panda/disk/sql/sqltest"
)

// start runs a statement until it ends or waits. The returned function waits for its answer.
func (g *guest) start(statement string) (expect func(want string)) {
	done := make(chan string, 1)
	go func() { done <- sqltest.Run(g.Session, statement) }()
	synctest.Wait()
	return func(want string) {
		g.t.Helper()
		if said := <-done; !strings.Contains(said, want) || want == "" && strings.Contains(said, "ERROR") {
			g.t.Errorf("%s: %s", statement, said)
		}
	}
}

func TestAlterOfRelatedTables(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHouse84(t)
		a, b, reader := h.guest("test"), h.guest("test"), h.guest("test")
		a.run("CREATE TABLE parent (id INT PRIMARY KEY) SELECT 1 AS id", "")
		a.run("CREATE TABLE child (id INT, n INT, FOREIGN KEY (id) REFERENCES parent (id) ON DELETE CASCADE)", "")
		a.run("INSERT child VALUES (1, 1)", "")

		reader.run("BEGIN", "")
		reader.run("TABLE child", "")
		first, second := a.start("ALTER TABLE child ADD KEY (n)"), b.start("ALTER TABLE parent ADD m INT")
		reader.run("COMMIT", "")
		first("")
		second("")

		// The ALTER waits for the reader, the reader for a row, and that row's cascade for the ALTER.
		reader.run("BEGIN", "")
		reader.run("TABLE child", "")
		b.run("BEGIN", "")
		altered, deleted := a.start("ALTER TABLE child MODIFY n BIGINT"), b.start("DELETE FROM parent")
		reader.run("UPDATE parent SET m = 1", "1 affected")
		reader.run("COMMIT", "")
		deleted("Deadlock")
		altered("1 affected")
	})
}

// A client that repeats its transaction after error 1213 must not commit the first half twice.
func TestDeadlockEndsTransaction(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHouse84(t)
		victim, other := h.guest("test"), h.guest("test")
		other.run("CREATE TABLE t (n INT)", "")
		other.run("CREATE TABLE trail (step TEXT)", "")
		victim.run("BEGIN", "")
		victim.run("INSERT trail SELECT CONCAT('before', COUNT(*)) FROM t", "")
		altered := other.start("ALTER TABLE t MODIFY n BIGINT")
		victim.run("INSERT t VALUES (1)", "Deadlock")
		altered("")
		victim.run("INSERT trail VALUES ('after')", "")
		other.run("SELECT GROUP_CONCAT(step) FROM trail", "\nafter\n")
	})
}
