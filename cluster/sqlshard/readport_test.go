package sqlshard

import (
	"testing"

	"github.com/pandabeardb/panda/disk/sql/results"
)

// These commands have no AST when they begin. They must wait for the replica like statements.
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
