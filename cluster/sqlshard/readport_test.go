package sqlshard

import (
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/results"
)

// These commands have no AST when they begin. Like statements, they must wait for the replica.
func TestFollowerPreparesAndListsFields(t *testing.T) {
	simulate(t, 2, func(c *cluster) {
		c.run(accounts)
		reader := c.connect(c.followers()[0], true)
		reader.run("USE d")
		c.run("CREATE TABLE d.first (a INT, b INT)")
		p, err := reader.session.Prepare([]byte("SELECT * FROM d.first WHERE a = ?"))
		if c.check(err); len(p.Columns()) != 2 {
			c.t.Errorf("the columns are %v", p.Columns())
		}
		c.run("CREATE TABLE d.second (a INT)")
		c.check(reader.session.Fields("second", "", results.Discard{}))
	})
}

// The leader is partitioned after running DDL that may be missing from the log. It ends the statements that could see
// that DDL.
func TestReaderOfADeposedLeaderIsNotToldOfAKill(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		c.run(accounts)
		n := c.leader()
		writer, reader := c.connect(n, false), c.connect(n, true)
		defer reader.close()
		c.isolateAtMark(n, n)
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			defer writer.close()
			writer.try("CREATE TABLE d.other (v INT)")
		}()
		elapse(2 * time.Second) // the lease has expired, but the term continues
		reader.refuses("SELECT * FROM d.t", errno.GetTemporaryErrmsg)
		<-ended
	})
}
