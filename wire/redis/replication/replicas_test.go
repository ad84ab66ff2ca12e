package replication

import (
	"testing"

	"github.com/pandabeardb/panda/slab/effects/record"
)

// TestLateReplicaGetsAckRequest checks that a replica that connects during a WAIT is asked for an acknowledgement, too.
func TestLateReplicaGetsAckRequest(t *testing.T) {
	var x Replicas
	ackRequest := x.Ask(7)
	c := &Replica{Feed: new(Feed)}
	if x.Add(c); !c.Feed.HasPendingAckRequest() || x.Have(ackRequest) != 0 {
		t.Error("the new replica was not asked")
	}
}

func TestGroupCountsOnceItsOffsetIsAcknowledged(t *testing.T) {
	var x Replicas
	c := &Replica{Feed: &Feed{covered: 7}}
	x.Add(c)
	want := func(group record.Group, received, synced int64) {
		t.Helper()
		if r, s := x.HaveGroup(group); r != received || s != synced {
			t.Errorf("group %d: %d received and %d synced, want %d and %d", group, r, s, received, synced)
		}
	}
	c.RecordSent(make([]byte, 10), 0)
	want(0, 0, 0)
	c.Acknowledge(9, 1)
	want(0, 1, 0)
	want(7, 0, 0)
	c.Acknowledge(10, 1)
	want(7, 1, 0)
	c.AcknowledgeSync(10)
	want(7, 1, 1)
	want(8, 0, 0)
}
