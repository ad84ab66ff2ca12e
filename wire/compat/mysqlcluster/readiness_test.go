package mysqlcluster

import (
	"fmt"
	"net/http"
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
	for name, isReady := range map[string]func(*Node) bool{
		"the probe": func(n *Node) bool {
			reply, err := http.Get(fmt.Sprintf("http://%s/readyz", health[n.Number]))
			return err == nil && reply.Body.Close() == nil && reply.StatusCode == http.StatusOK
		},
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
}
