package appliance

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/redis/redistest"
)

// A replica loses one group of slots after another, as if checks had found that the slots differ from the owner's. It
// is synced in parts while a client writes. The owner is then killed, and the replica must have every acknowledged
// write.
func TestReplicaSyncedInPartsTakesOver(t *testing.T) {
	testenv.LongOnly(t)
	const replica, groups, reportFor = 2, 8, 3 * time.Second // the leader reviews the table twice a second
	redis := []string{ports.Address(t), ports.Address(t)}
	owner := launchNode(t, "a", "--set", "cluster.level=quorum", "--redis-listen", redis[0])
	next := launchNode(t, "b", "--set", "cluster.level=quorum", "--redis-listen", redis[1])
	owner.order(t, "init", "--one-owner", "--copies", "2")
	next.order(t, "join", owner.nodes, owner.order(t, "token"))
	spare := startMember(t, "c", "cluster.level", "quorum").member // it votes and sends the reports, but has no keys
	if err := spare.Join(t.Context(), owner.nodes, owner.order(t, "token")); err != nil {
		t.Fatal(err)
	}
	untilWhole(t, owner, 3)
	testenv.Await(t, "three voters", func() bool { return len(spare.State().Voters) == 3 })

	var stop atomic.Bool
	var writer sync.WaitGroup
	var acknowledged []int
	defer writer.Wait()
	defer stop.Store(true)
	writer.Go(func() {
		i := 0
		repeat(redis[0], &stop, func(call func(string, int) (string, error)) error {
			i++
			reply, err := call(fmt.Sprintf("set key%d %d\r\n", i, i), 1)
			if err == nil && reply == "+OK" {
				acknowledged = append(acknowledged, i)
			}
			return err
		})
	})
	for i, began := 0, time.Now(); time.Since(began) < reportFor; i++ {
		report := &topology.Copy{From: 1, To: replica}
		for slot := 1 + i%groups; slot < route.Slots; slot += groups {
			report.Slots = append(report.Slots, uint16(slot))
		}
		if err := spare.ReportStale(t.Context(), report); err != nil {
			t.Fatal(err)
		}
		if !spare.State().Table.Has(0, replica) {
			t.Fatal("the replica has lost a slot that was in sync")
		}
		<-time.After(time.Duration(i%groups) * 10 * time.Millisecond) // so that reports arrive at every stage of a sync
	}
	untilWhole(t, owner, 3)
	owner.Process.Kill()
	owner.exit(t)
	stop.Store(true)
	writer.Wait()

	testenv.Await(t, "the failover", func() bool { return isAnswered(redis[1], "set alive 1", "+OK") })
	c, lost := redistest.Connect(t, "tcp", redis[1]), 0
	for _, i := range acknowledged {
		if !strings.HasSuffix(string(c.Call("get", fmt.Sprint("key", i))), fmt.Sprintf("\n%d\r\n", i)) {
			lost++
		}
	}
	if lost > 0 || len(acknowledged) == 0 {
		t.Errorf("%d of %d acknowledged writes are lost", lost, len(acknowledged))
	}
}
