package member

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
)

// TestNoLeaseBeforeTheTable checks that a node gets no lease until the new table is in effect. After a partition, the
// node may know its slots' new owners before its loops do, and the loops' reads would be stale.
func TestNoLeaseBeforeTheTable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		goOn := make(chan struct{})
		n := &Node{wake: make(chan struct{}, 1), stateChanged: make(chan struct{}), changed: func(*topology.State) func() {
			<-goOn
			return func() {}
		}}
		n.state.Store(&topology.State{})
		go n.publish(&topology.State{Epoch: 2, Table: &route.Table{Epoch: 2}})
		synctest.Wait()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second) // virtual time
		defer cancel()
		if n.State().Epoch != 2 || n.awaitTable(ctx, 2) {
			t.Error("awaitTable succeeded before the table was in effect")
		}
		close(goOn)
		if !n.awaitTable(t.Context(), 2) || n.Router.Load() == nil {
			t.Error("awaitTable did not succeed after the table took effect")
		}
	})
}

// TestStoppingNodeGivesUpLease checks that a stopping node gives up its lease. Its port closes before its client connections
// do, and other nodes consider the node dead as soon as the port closes.
func TestStoppingNodeGivesUpLease(t *testing.T) {
	n := &Node{started: time.Now()}
	n.lease.Store(int64(time.Minute))
	if !n.Leased() {
		t.Fatal("the node has no lease before EndLease")
	}
	if n.EndLease(); n.Leased() {
		t.Error("a stopping node still holds its lease")
	}
}

func TestLeaseOutlastsSlowRenewals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, renewals := &Node{started: time.Now(), stop: make(chan struct{})}, 0
		n.self.Store(&identity{ID: 1})
		n.renewLease(func() bool {
			<-time.After(leaseFor/2 - time.Millisecond) // virtual time
			if renewals++; renewals > 1 && !n.Leased() {
				t.Errorf("the lease has expired before renewal %d", renewals)
			}
			if renewals == 5 {
				close(n.stop)
			}
			return true
		})
	})
}
