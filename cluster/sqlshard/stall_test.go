package sqlshard

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

func TestLeaderWithHungDiskStepsDown(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		c.run(accounts)
		hung, thawed := c.leader(), make(chan struct{})
		stuck := c.connect(hung, false)
		hung.data.Before(func(diotest.Event) error { <-thawed; return nil })
		var running sync.WaitGroup
		var outcome error
		running.Go(func() { _, outcome = stuck.try("UPDATE d.t SET v = 1") })
		elapse(time.Second)
		hung.Group().SetStalled(errors.New("it hangs"))
		c.await("another replica leads", func() bool { return c.leader() != hung })
		c.run("UPDATE d.t SET v = v + 2")
		if err := hung.Group().Status().Err; err == nil {
			c.t.Error("the status does not report the stall")
		}
		close(thawed)
		hung.Group().SetStalled(nil)
		if running.Wait(); outcome == nil {
			c.t.Error("the former leader has acknowledged a write")
		}
		c.wantEverywhere("SELECT v FROM d.t", "2\n2")
	})
}

func TestLastReplicaLeadsDespiteAStall(t *testing.T) {
	simulate(t, 1, func(c *cluster) {
		term := c.leader().Group().Status().Term
		c.leader().Group().SetStalled(errors.New("it hangs"))
		if elapse(10 * time.Second); c.leader().Group().Status().Term != term {
			c.t.Error("the leader stepped down although no replica could take over")
		}
	})
}

func TestReadersLearnThatTheirReplicaIsHeldUp(t *testing.T) {
	simulate(t, 2, func(c *cluster) {
		c.run(accounts)
		n := c.followers()[0]
		n.deaf = true
		report := c.connect(n, true)
		report.refuses("SELECT GET_LOCK('job', 0)", errno.NotSupportedYet)
		report.run("BEGIN; SELECT * FROM d.t")
		c.run("ALTER TABLE d.t ADD w INT")
		began := time.Now() // the time is virtual
		if err := n.CatchUp(context.Background()); err == nil || time.Since(began) > time.Second {
			c.t.Errorf("got %v after %v", err, time.Since(began))
		}
		report.run("COMMIT")
		c.await("the replica catches up", func() bool { return n.CatchUp(context.Background()) == nil })
	})
}
