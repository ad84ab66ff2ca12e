package mysqlcluster

import (
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

// A restart changes the order in which InnoDB lists a table's foreign keys. The replica must still count as equal.
func TestRestartedReplicaWithForeignKeys(t *testing.T) {
	testenv.LongOnly(t)
	c := Start(t, Options{Loopback: true})
	leader, follower := c.Leader(0), c.Follower()
	leader.Must(`CREATE DATABASE d; CREATE TABLE d.t (id INT PRIMARY KEY, a INT, b INT,
		CONSTRAINT z FOREIGN KEY (a) REFERENCES d.t (id), CONSTRAINT y FOREIGN KEY (b) REFERENCES d.t (id))`)
	if err := c.CheckReplicas(c.Status()); err != nil {
		t.Fatal(err)
	}
	follower.Stop()
	follower.Start()
	before := c.AwaitSettled()
	leader.Must("ALTER TABLE d.t ADD KEY (a, b)")
	if err := c.CheckReplicas(before); err != nil {
		t.Error(err)
	}
}
