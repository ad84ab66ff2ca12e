package replica

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/pandabeardb/panda/cluster/link"
)

// A review has one state for each socket, so the test can supply it.
func TestDeliveriesBehindAFullSocketGoBack(t *testing.T) {
	r := newReplicator(Env{Confirmed: new(atomic.Uint64)})
	for _, c := range []struct {
		name    string
		barrier uint64
		unacked int
		want    bool
	}{
		{"the socket is full", 0, 100, true},
		{"the loop is busy", 0, 0, false},
		{"the reply is held back", 1, 100, false},
	} {
		d := &openDelivery{fd: -1, replied: true, barrier: c.barrier}
		v := review{passed: returnUnacked, sockets: map[int]socketState{-1: {unacked: c.unacked, isAsked: true, isCounted: true}}}
		for range 3 {
			if r.sender.isReceived(d, &v) {
				t.Errorf("%s: an unwritten reply counts as received", c.name)
			}
		}
		if d.returned != c.want {
			t.Errorf("%s: returned is %v", c.name, d.returned)
		}
	}
}

func TestReceiptsDecideTunneledDeliveries(t *testing.T) {
	const end, open, settled, returned = 100, "open", "settled", "returned"
	for _, c := range []struct {
		name     string
		delivery openDelivery
		receipt  link.Receipt
		passed   time.Duration // at each of three reviews
		isFresh  bool          // the node still answers
		want     string
	}{
		{"the reply is on its way", openDelivery{taken: true}, link.Receipt{Bytes: end - 1, State: link.ClientOpen}, time.Second, true, open},
		{"the client is cut off", openDelivery{taken: true}, link.Receipt{Bytes: end - 1, State: link.ClientOpen}, returnUnacked, true, returned},
		{"it closed too early", openDelivery{}, link.Receipt{Bytes: end - 1, State: link.ClientReset}, 0, true, returned},
		{"its node has restarted", openDelivery{taken: true}, link.Receipt{}, 0, true, returned},
		{"it has the reply", openDelivery{}, link.Receipt{Bytes: end, State: link.ClientOpen}, 0, true, open},
		{"and has had time", openDelivery{}, link.Receipt{Bytes: end, State: link.ClientOpen}, settleAfter, true, settled},
		{"but its node is silent", openDelivery{}, link.Receipt{Bytes: end, State: link.ClientOpen}, settleAfter, false, open},
		{"but the reply was late", openDelivery{late: true}, link.Receipt{Bytes: end, State: link.ClientOpen}, settleAfter, true, open},
		{"and has sent a request", openDelivery{taken: true}, link.Receipt{Bytes: end, State: link.ClientClosed}, 0, true, settled},
		{"and has closed in order", openDelivery{blocking: true}, link.Receipt{Bytes: end, State: link.ClientFinished}, 0, true, settled},
		{"a reset after LPOP", openDelivery{}, link.Receipt{Bytes: end, State: link.ClientReset}, 0, true, settled},
		{"a reset after BLPOP", openDelivery{blocking: true}, link.Receipt{Bytes: end, State: link.ClientReset}, 0, true, returned},
	} {
		d, v, got := &c.delivery, review{now: time.Unix(1, 0), passed: c.passed}, open
		d.endBytes = end
		for i, askedAt := 0, v.now; i < 3 && got == open; i++ {
			if v.now = v.now.Add(c.passed); c.isFresh {
				askedAt = v.now
			}
			if d.reviewTunneled(c.receipt, askedAt, &v) {
				got = settled
			} else if d.returned {
				got = returned
			}
		}
		if got != c.want {
			t.Errorf("%s: the delivery is %s, want %s", c.name, got, c.want)
		}
	}
}
