package mysqlcluster

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// insertRows commits a number of single-row transactions into d.t, with 16 clients.
func insertRows(t *testing.T, n *Node, count int) {
	var left atomic.Int64
	left.Store(int64(count))
	w := NewWorkload(t)
	for range 16 {
		w.Go(n, Port, 0, func(conn *mysqld.Conn) error {
			if left.Add(-1) < 0 {
				Rest(100 * time.Millisecond)
				return nil
			}
			err := conn.Each("INSERT d.t (text) VALUES (REPEAT(MD5(RAND()), 8))", nil)
			if err != nil {
				left.Add(1)
			}
			return err
		})
	}
	for before := left.Load(); before > 0; before = left.Load() {
		testenv.Await(t, "more commits", func() bool { return left.Load() < before })
	}
	w.Stop()
}

const createRows = "CREATE DATABASE d; CREATE TABLE d.t (id INT AUTO_INCREMENT PRIMARY KEY, text VARCHAR(300))"

func TestAbsentNodeCatchesUpFromHints(t *testing.T) {
	c := Start(t, Options{})
	leader := c.Leader(0)
	leader.Must(createRows)
	checkReplicasEqual(t, c, "SELECT COUNT(*) FROM d.t") // a replica that is killed during DDL may need a copy
	absent := c.Others(leader)[0]
	absent.Kill()
	count := testenv.Scale(1000, 100_000)
	for range 2 {
		insertRows(t, leader, count/2)
		others := c.Others(absent)
		others[0].Stop()
		others[1].Kill()
		others[0].Start()
		others[1].Start()
		leader = c.Leader(0)
	}
	testenv.Await(t, "the status to show hints", func() bool {
		for _, r := range c.Status().MySQL.Shards[0].Replicas {
			for _, f := range r.Followers {
				if f.HintBytes > int64(count)*128 {
					return true
				}
			}
		}
		return false
	})
	t.Logf("\n%s", leader.Order("hints"))
	start := time.Now()
	absent.Start()
	c.AwaitSettled()
	testenv.Await(t, "a read on the returned node", func() bool {
		conn, err := absent.Dial(ReadPort)
		if err != nil {
			return false
		}
		defer conn.Close()
		return conn.Each("SELECT 1 FROM d.t LIMIT 1", nil) == nil
	})
	t.Logf("caught up with %d transactions in %v", count, time.Since(start))
	checkReplicasEqual(t, c, "SELECT COUNT(*), SUM(CRC32(CONCAT(id, text))) FROM d.t")
	for _, r := range c.Status().MySQL.Shards[0].Replicas {
		if r.Copies > 0 {
			t.Errorf("node %d fetched a copy", r.Node)
		}
	}
}

func TestStoppedFollowerCostsLittleThroughput(t *testing.T) {
	testenv.BenchOnly(t)
	c := Start(t, Options{})
	leader := c.Leader(0)
	leader.Must(createRows)
	follower, count := c.Others(leader)[0], testenv.Scale(0, 50_000)
	measure := func() float64 {
		start := time.Now()
		insertRows(t, leader, count)
		return float64(count) / time.Since(start).Seconds()
	}
	var ratios []float64
	for range 3 {
		running := measure()
		follower.Pause()
		stopped := measure()
		follower.Resume()
		checkReplicasEqual(t, c, "SELECT COUNT(*) FROM d.t")
		t.Logf("%.0f commits a second, and %.0f with a stopped follower", running, stopped)
		ratios = append(ratios, stopped/running)
	}
	if ratio := middle(ratios); ratio < 0.9 {
		t.Errorf("with a stopped follower, the throughput drops to %.2f of normal", ratio)
	}
}
