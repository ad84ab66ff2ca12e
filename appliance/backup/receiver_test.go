package backup

import (
	"testing"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/slab/effects/record"
)

// An election of the voters interrupts the lease for a moment.
func TestReceiverWaitsForTheLease(t *testing.T) {
	for _, isReplaced := range []bool{false, true} {
		keys, err := newReplay(&NodeKeys{}, 0)
		if err != nil {
			t.Fatal(err)
		}
		defer keys.store.Close()
		view, checks := ownerView{table: ownedBy(1)}, 0
		s := view.service()
		s.Keys = &Keyspace{Store: keys.store, OnLoop: func(f func()) { f() }, LogIsFull: func() bool { return false }}
		s.Cluster.Self, s.Cluster.HasKeys = func() route.NodeID { return 1 }, func(uint16) bool { return true }
		s.Cluster.Ready = func(uint16) bool { // the lease lapses after the first item
			if checks++; checks == 3 && isReplaced {
				view.table = ownedBy(2)
			}
			return checks == 1 || checks > 3
		}
		var items []byte
		for _, key := range []string{"a", "b", "c"} {
			items = record.Append(items, &record.Record{Kind: record.KindSet, Key: []byte(key)})
		}
		r := &receiver{service: s, done: make(chan error, 1), written: map[uint16]generation{}}
		err = r.store(t.Context(), items)
		want := int64(3)
		if isReplaced {
			want = 1
		}
		if stored := keys.store.Stats().TotalItems; (err != nil) != isReplaced || stored != want {
			t.Errorf("replaced: %t; %d items are stored, wanted %d: %v", isReplaced, stored, want, err)
		}
	}
}
