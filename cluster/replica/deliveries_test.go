package replica

import (
	"sync/atomic"
	"testing"

	"github.com/pandabeardb/panda/cluster/route"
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

func TestDeliveriesShareAProbe(t *testing.T) {
	r := newReplicator(Env{Confirmed: new(atomic.Uint64)})
	f := &follower{sender: &r.sender, id: 2}
	r.sender.followers = map[route.NodeID]*follower{2: f}
	v := review{probes: map[*follower]uint64{}}
	list := []*openDelivery{{via: 2, age: settleAfter}, {via: 2, age: settleAfter}}
	for _, want := range []bool{false, true} {
		for i, d := range list {
			if r.sender.isDue(d, &v) != want || f.sealed != 1 {
				t.Errorf("delivery %d: want due %v after one frame, have %d frames", i, want, f.sealed)
			}
		}
		f.acked = f.sealed
	}
}
