package mysqlcluster

import (
	"fmt"
	"net/http"
	"os"
	"slices"
	"testing"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
)

// A rolling restart stops the next node as soon as the restarted one is ready, or its shards are ok.
func TestRestartedNodeIsReadyOnlyAfterCatchingUp(t *testing.T) {
	testenv.LongOnly(t)
	health := []string{1: ports.Address(t), 2: ports.Address(t), 3: ports.Address(t)}
	c := Start(t, Options{Loopback: true, Env: func(number int) []string { return []string{"PANDA_HEALTH_LISTEN=" + health[number]} }})
	c.Leader(0).Must("%s; INSERT d.t (text) VALUES (REPEAT('x', 100))", createRows)
	for range 16 {
		c.Leader(0).Must("INSERT d.t (text) SELECT text FROM d.t")
	}
	passesProbe := func(n *Node) bool {
		reply, err := http.Get(fmt.Sprintf("http://%s/readyz", health[n.Number]))
		return err == nil && reply.Body.Close() == nil && reply.StatusCode == http.StatusOK
	}
	for name, isReady := range map[string]func(*Node) bool{
		"the probe":  passesProbe,
		"the status": func(*Node) bool { return c.Status().MySQL.Shards[0].State == "ok" },
	} {
		checkReplicasEqual(t, c, "SELECT COUNT(*) FROM d.t")
		leader := c.Leader(0)
		absent := c.Others(leader)[0]
		absent.Stop()
		for i := range 8 {
			leader.Must("UPDATE d.t SET text = REPEAT(MD5(id + %d), 3)", i)
		}
		var missed uint64
		for _, r := range c.Status().MySQL.Shards[0].Replicas {
			missed = max(missed, r.Applied)
		}
		absent.Start()
		testenv.Await(t, name+" to report the node as ready", func() bool { return isReady(absent) })
		if replicas := c.Status().MySQL.Shards[0].Replicas; len(replicas) != 3 || slices.ContainsFunc(replicas, func(r Replica) bool { return r.Applied < missed }) {
			t.Errorf("%s reports the node as ready before it has applied entry %d: %+v", name, missed, replicas)
		}
	}

	// A node that has lost its replica must also have its vote back, or the next stop takes the shard's majority.
	leader := c.Leader(0)
	wiped, next := c.Others(leader)[0], c.Others(leader)[1]
	wiped.Stop()
	if err := os.RemoveAll(wiped.ShardsDir()); err != nil {
		t.Fatal(err)
	}
	wiped.Start()
	testenv.Await(t, "the node with a new copy to be ready", func() bool { return passesProbe(wiped) })
	next.Kill()
	c.Leader(0).Must("DELETE FROM d.t WHERE id = 1")
}
