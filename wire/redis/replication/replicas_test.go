package replication

import (
	"testing"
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
