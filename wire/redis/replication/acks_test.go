package replication

import "testing"

func TestAcknowledgementCountsWhileLaterRequestsArePending(t *testing.T) {
	var x Replicas
	c := &Replica{Feed: &Feed{}}
	x.Add(c)
	offsets := map[uint64]int64{}
	for n := uint64(1); n <= 2*pendingRequestsMax; n++ {
		offsets[n], c.Feed.answered = c.sent.Load(), n
		c.RecordSent([]byte(GetAckCommand), 0)
	}
	for _, n := range []uint64{1, 5, 2 * pendingRequestsMax} {
		if c.Acknowledge(offsets[n], 1); x.Have(n) != 1 || x.Have(n+1) != 0 || x.HaveSynced(n) != 0 {
			t.Errorf("wrong counts after request %d was acknowledged", n)
		}
		if c.AcknowledgeSync(offsets[n]); x.HaveSynced(n) != 1 || x.HaveSynced(n+1) != 0 {
			t.Errorf("wrong counts after request %d was synced", n)
		}
	}
}
