package member

import (
	"context"
	"time"
)

// While its lease is valid, a node may assume that its state is current: other nodes take over its slots only after the
// lease has expired or its process is gone. The lease is maintained only where reads depend on it.
const (
	leaseFor       = 1500 * time.Millisecond // counted from just before the request is sent; gossip needs 2.5 s to declare a node dead
	renewEvery     = 400 * time.Millisecond
	leaseLostAfter = 5 * time.Second // how long a node lacks a lease before the status reports it; longer than an election
)

// Leased reports whether the lease is valid, by the monotonic clock.
func (n *Node) Leased() bool {
	return !n.leaseEnded.Load() && time.Since(n.started) < time.Duration(n.lease.Load())
}

// hasLostLease reports whether the node needs a lease and has had none for leaseLostAfter.
func (n *Node) hasLostLease() bool {
	return n.config.Lease && time.Since(n.started)-time.Duration(n.lease.Load()) > leaseLostAfter
}

// EndLease gives up the lease of a stopping node. Other nodes take over as soon as this node's port closes, even though
// its clients may still be connected.
func (n *Node) EndLease() { n.leaseEnded.Store(true) }

// renewLease renews the lease with the voters periodically. The parameter is confirmCurrent, except in tests.
func (n *Node) renewLease(confirm func() bool) {
	for {
		from, wait := time.Now(), renewEvery/8 // after a failure, there may be a new leader in a moment
		if n.Self() == 0 || confirm() {
			n.lease.Store(int64(from.Add(leaseFor).Sub(n.started)))
			wait = renewEvery - time.Since(from) // a slow answer has used up part of the lease
		}
		select {
		case <-n.stop:
			return
		case <-time.After(wait):
		}
	}
}

// confirmCurrent reports whether the node has applied everything that the voters had committed before the call.
func (n *Node) confirmCurrent() bool {
	ctx, cancel := context.WithTimeout(context.Background(), leaseFor)
	defer cancel()
	var epoch uint64
	if err := n.callVoter(ctx, "confirm", nil, &epoch); err != nil {
		return false
	}
	return n.awaitTable(ctx, epoch)
}

// awaitTable waits until the table of an epoch has taken effect. Knowing the state is not enough, because loops may
// still execute requests of slots that have moved.
func (n *Node) awaitTable(ctx context.Context, epoch uint64) bool {
	for n.publishedEpoch.Load() < epoch {
		n.nudge()
		select {
		case <-ctx.Done():
			return false
		case <-time.After(renewEvery / 40):
		}
	}
	return true
}
