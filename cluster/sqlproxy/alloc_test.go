package sqlproxy

import (
	"testing"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/internal/alloctest"
	"github.com/pandabeardb/panda/wire/mysql"
)

// Neither the local nor the remote path adds an allocation to those of the statement.
func TestNoAllocations(t *testing.T) {
	alloctest.SkipUnderRace(t)
	c := startCluster(t, time.Minute)
	c.connect(t, 1, "root", "").expect("CREATE DATABASE d; CREATE TABLE d.t (id INT PRIMARY KEY, v CHAR(9)); INSERT INTO d.t VALUES (1, 'a')")
	count := func(node route.NodeID, e mysql.Engine) float64 {
		s, err := e.Connect(&sql.Client{ID: uint64(node)*idsPerNode + 1, User: "root", Host: "localhost", AccountUser: "root", AccountHost: "localhost"}, func() {})
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		query := []byte("SELECT v FROM d.t WHERE id = 1")
		run := func() {
			if err := s.Run(query, results.Discard{}); err != nil {
				t.Fatal(err)
			}
		}
		// The first background probe of the leader makes thousands of allocations, and can overlap two measurements.
		return min(testing.AllocsPerRun(500, run), testing.AllocsPerRun(500, run), testing.AllocsPerRun(500, run))
	}
	direct := count(0, testReplica{testShard: c.shards[sql.HomeShard]}.Engine())
	for _, node := range []route.NodeID{1, 2} {
		if got := count(node, c.fronts[node].Protocol(false).Engine); got > direct {
			t.Errorf("a point select through node %d makes %v allocations, and %v without a front", node, got, direct)
		}
	}
}
