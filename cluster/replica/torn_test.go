package replica

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/slab/effects/record"
	"github.com/pandabeardb/panda/slab/object"
)

// newTorn returns a cluster at level one whose single owner, node 1, has sent two changes in one frame. The given node
// has applied only the first. Its requests to the voters arrive on the channel.
func newTorn(t *testing.T, torn route.NodeID, yieldErr error, row ...route.NodeID) (*nodes, chan string) {
	asked := make(chan string)
	ask := func(ctx context.Context, what string) {
		select {
		case asked <- what:
		case <-ctx.Done():
		}
	}
	all := &nodes{t: t, list: map[route.NodeID]*node{}, configure: func(env *Env) {
		env.Leased, env.Confirmed, env.Cut = nil, nil, nil
		env.Yield = func(ctx context.Context) error { ask(ctx, "yield"); return yieldErr }
		env.ReportStale = func(ctx context.Context, c *topology.Copy) error {
			if c.From == 0 {
				ask(ctx, "stale")
			}
			return nil
		}
	}}
	s := &topology.State{OneOwner: true, Copies: len(row)}
	for _, id := range row {
		s.Members = append(s.Members, topology.Member{ID: id, Host: string(rune('a' + id)), Generation: int64(id), Phase: topology.Serving})
		if id != 1 {
			all.list[id] = all.open(id, nil)
		}
	}
	s.Rebalance()
	s.Epoch++
	all.publish(s)
	<-time.After(time.Second) // virtual time
	n := all.list[torn]
	misfit := &record.Record{Kind: record.KindSet, Type: record.TypePacked, Stamp: 2<<slotBits | uint64(slotOfA), Key: []byte("{a}b"), Value: []byte{byte(object.TypeHash), 0, 0xff}}
	n.store.UseObjects(object.NewKeeper(n.store, object.NewShared(), 1))
	reply := play(n.Replicator, frameOf(frameRecords, 1, slices.Concat(set(n.store, 1, "a", "half"), record.Append(nil, misfit))), 1<<20)
	if got, _ := value(n.store, "a"); reply == replyApplied || got != "half" {
		t.Fatalf("the reply is %q, and the value %q", reply, got)
	}
	return all, asked
}

// repeatPartOfChange sends a hash a change whose second step fails, and then the whole change, which the hash ignores.
func repeatPartOfChange(t *testing.T, n *node) {
	send := func(kind record.Kind, seq uint64, steps ...byte) string {
		r := &record.Record{Kind: kind, Type: record.TypePacked, Stamp: seq<<slotBits | uint64(slotOfA), Key: []byte("{a}h"), Value: append([]byte{byte(object.TypeHash), 0}, steps...)}
		return play(n.Replicator, frameOf(frameRecords, 1, record.Append(nil, r)), 1<<20)
	}
	const put = byte(object.PutEntry)
	created := send(record.KindSet, 3, put, 1, 'a', 1, 'v')
	failed := send(record.KindChange, 4, put, 1, 'b', 1, 'v', 0xff)
	repeated := send(record.KindChange, 4, put, 1, 'b', 1, 'v', put, 1, 'c', 1, 'v')
	if created != replyApplied || failed == replyApplied || repeated != replyApplied {
		t.Fatalf("the replies are %q, %q and %q", created, failed, repeated)
	}
}

func TestReplicaWithPartOfAFrame(t *testing.T) {
	for _, c := range []struct {
		name       string
		torn       route.NodeID
		row        []route.NodeID
		yieldErr   error
		isRepaired bool
		hasPart    bool // a container has a part of a later change
		asks       string
		serves     bool
	}{
		{name: "another replica is left", torn: 2, row: []route.NodeID{1, 2, 3}, asks: "yield"},
		{name: "another replica takes over", torn: 3, row: []route.NodeID{1, 2, 3}, asks: "stale", serves: true},
		{name: "it is the last copy", torn: 2, row: []route.NodeID{1, 2}, serves: true},
		{name: "the voter is older", torn: 2, row: []route.NodeID{1, 2, 3}, yieldErr: errors.ErrUnsupported, asks: "yield", serves: true},
		{name: "the frame was repeated", torn: 2, row: []route.NodeID{1, 2, 3}, isRepaired: true, serves: true},
		{name: "a partly applied change was repeated", torn: 2, row: []route.NodeID{1, 2, 3}, isRepaired: true, hasPart: true, asks: "yield"},
	} {
		synctest.Test(t, func(t *testing.T) {
			all, asked := newTorn(t, c.torn, c.yieldErr, c.row...)
			n := all.list[c.torn]
			if c.isRepaired {
				play(n.Replicator, frameOf(frameRecords, 1, set(n.store, 2, "a", "whole")), 1<<20)
			}
			if c.hasPart {
				repeatPartOfChange(t, n)
			}
			next := all.state.Clone()
			next.MarkDown(1)
			next.Epoch++
			all.publish(next)
			<-time.After(time.Second) // virtual time
			got := ""
			select {
			case got = <-asked:
			default:
			}
			if synctest.Wait(); got != c.asks || all.list[2].Ready(slotOfA) != c.serves {
				t.Errorf("%s: the node asks for %q, and node 2 serves: %v", c.name, got, all.list[2].Ready(slotOfA))
			}
		})
	}
}
