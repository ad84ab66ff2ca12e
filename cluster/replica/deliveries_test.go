package replica

import (
	"testing"
	"time"

	"github.com/pandabeardb/panda/cluster/link"
)

func TestReceiptsDecideDeliveries(t *testing.T) {
	const end, open, settled, returned = 100, "open", "settled", "returned"
	for _, c := range []struct {
		name     string
		delivery openDelivery
		receipt  link.Receipt
		passed   time.Duration // time that passes before each of three reviews
		isFresh  bool          // the node still answers
		want     string
	}{
		{"the reply is on its way", openDelivery{taken: true}, link.Receipt{Bytes: end - 1, State: link.ClientOpen}, time.Second, true, open},
		{"the client reads slowly", openDelivery{taken: true}, link.Receipt{Bytes: end - 1, State: link.ClientOpen}, returnUnheard, true, open},
		{"the client's node is unreachable", openDelivery{taken: true}, link.Receipt{Bytes: end - 1, State: link.ClientOpen}, returnUnheard, false, returned},
		{"the client closed too early", openDelivery{}, link.Receipt{Bytes: end - 1, State: link.ClientReset}, 0, true, returned},
		{"the client's node has restarted", openDelivery{taken: true}, link.Receipt{}, 0, true, returned},
		{"reply to LPOP received", openDelivery{}, link.Receipt{Bytes: end, State: link.ClientOpen}, 0, true, settled},
		{"reply to a blocking pop received", openDelivery{blocking: true}, link.Receipt{Bytes: end, State: link.ClientOpen}, 0, true, open},
		{"reply received, and settleAfter has passed", openDelivery{blocking: true}, link.Receipt{Bytes: end, State: link.ClientOpen}, settleAfter, true, settled},
		{"reply received, but the client's node is silent", openDelivery{blocking: true}, link.Receipt{Bytes: end, State: link.ClientOpen}, settleAfter, false, open},
		{"reply received late", openDelivery{late: true}, link.Receipt{Bytes: end, State: link.ClientOpen}, settleAfter, true, open},
		{"reply received, then another request", openDelivery{taken: true}, link.Receipt{Bytes: end, State: link.ClientClosed}, 0, true, settled},
		{"reply received, then a clean close", openDelivery{blocking: true}, link.Receipt{Bytes: end, State: link.ClientFinished}, 0, true, settled},
		{"reply received, then a reset", openDelivery{}, link.Receipt{Bytes: end, State: link.ClientReset}, 0, true, settled},
		{"a reset after a delayed request", openDelivery{mayBeAbandoned: true}, link.Receipt{Bytes: end, State: link.ClientReset}, 0, true, returned},
		{"a reset after a late reply", openDelivery{late: true}, link.Receipt{Bytes: end, State: link.ClientReset}, 0, true, returned},
	} {
		d, v, got := &c.delivery, review{now: time.Unix(1, 0), passed: c.passed}, open
		d.endBytes = end
		for i, askedAt := 0, v.now; i < 3 && got == open; i++ {
			if v.now = v.now.Add(c.passed); c.isFresh {
				askedAt = v.now
			}
			if d.applyReceipt(c.receipt, askedAt, &v) {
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

func TestTrackingAPopAllocatesNothing(t *testing.T) {
	r, key, element := &Replicator{}, []byte("queue"), []byte("job")
	x := &r.deliveries
	allocations := testing.AllocsPerRun(1000, func() {
		x.settle(r.Deliver(1, 1, 0, 1, false, false, key, element))
		x.unsent = x.unsent[:0]
	})
	if allocations != 0 {
		t.Errorf("%v allocations", allocations)
	}
}
