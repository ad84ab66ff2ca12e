package redis

import (
	"strings"
	"testing"
)

// A replica's stream has neither the keys that come with a slot, nor the changes that another owner makes.
func TestReplicaStartsOverWhenOwnSlotsChange(t *testing.T) {
	r, lost := newRigWith(t, 64<<20, true), map[uint16]bool{1: true}
	r.server.env.Cluster = movingCluster{lost: lost}
	id := "?"
	for _, move := range []func(){func() { lost[2] = true }, func() { delete(lost, 1) }, func() { clear(lost) }} {
		replica := r.dial()
		replica.send("psync", id, "1")
		head, _ := replica.out.Plain()
		if !strings.HasPrefix(string(head), "+FULLRESYNC") {
			t.Fatalf("the replica got %.40q", head)
		}
		id = strings.Fields(string(head))[1]
		r.server.SlotsChanged()
		if r.resume(); replica.closed {
			t.Fatal("the replica was closed although the node's slots are the same")
		}
		move()
		r.server.SlotsChanged()
		if r.resume(); !replica.closed {
			t.Fatalf("the replica is still connected, with the lost slots %v", lost)
		}
	}
}
