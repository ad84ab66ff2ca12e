package replica

import (
	"context"
	"encoding/binary"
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

// newTorn returns a cluster whose single owner, node 1, has sent two changes in one frame. The given node
// has applied only the first. Its requests to the voters arrive on the channel.
func newTorn(t *testing.T, quorum bool, torn route.NodeID, yieldErr error, row ...route.NodeID) (*nodes, chan string) {
	asked := make(chan string)
	ask := func(ctx context.Context, what string) {
		select {
		case asked <- what:
		case <-ctx.Done():
		}
	}
	all := &nodes{t: t, list: map[route.NodeID]*node{}, configure: func(env *Env) {
		if !quorum {
			env.Leased, env.Confirmed, env.Cut = nil, nil, nil
		}
		env.Yield = func(ctx context.Context) error { ask(ctx, "yield"); return yieldErr }
		env.ReportStale = func(ctx context.Context, c *topology.Copy) error {
			if c.From == 0 {
				ask(ctx, "stale")
			} else if quorum {
				ask(ctx, "drop another replica")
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

const putEntry = byte(object.PutEntry)

func hashRecord(kind record.Kind, seq uint64, steps ...byte) []byte {
	value := append([]byte{byte(object.TypeHash), 0}, steps...)
	return record.Append(nil, &record.Record{Kind: kind, Type: record.TypePacked, Stamp: seq<<slotBits | uint64(slotOfA), Key: []byte("{a}h"), Value: value})
}

// applyHalfOfChange sends a hash a change whose second step fails. It returns the change without the damage.
func applyHalfOfChange(t *testing.T, r *Replicator, epoch uint64) (whole []byte) {
	created := play(r, frameOf(frameRecords, epoch, hashRecord(record.KindSet, 3, putEntry, 1, 'a', 1, 'v')), 1<<20)
	failed := play(r, frameOf(frameRecords, epoch, hashRecord(record.KindChange, 4, putEntry, 1, 'b', 1, 'v', 0xff)), 1<<20)
	if created != replyApplied || failed == replyApplied {
		t.Fatalf("the replies are %q and %q", created, failed)
	}
	return hashRecord(record.KindChange, 4, putEntry, 1, 'b', 1, 'v', putEntry, 1, 'c', 1, 'v')
}

// The owner repeats a frame on a new connection if the old one broke before the refusal arrived.
func TestHalfAppliedChangeNeedsFullCopy(t *testing.T) {
	r, store := newReceiver(t)
	store.UseObjects(object.NewKeeper(store, object.NewShared(), 1))
	whole := applyHalfOfChange(t, r, 0)
	if got := play(r, frame(frameRecords, whole), 1<<20); got != errGap.Error() {
		t.Errorf("the reply to the repeated change is %q", got)
	}
	var slots slotSet
	slots.add(slotOfA)
	reply := play(r, frame(frameQuery, r.appendRound(make([]byte, 8), 1, &slots)), 1<<20)
	if seq := binary.LittleEndian.Uint64([]byte(reply[8*int(slotOfA):])); seq != seqUnknown {
		t.Errorf("the replica reports the sequence %d", seq)
	}
	play(r, frame(frameReset, r.appendRound(nil, 2, &slots)), 1<<20)
	if got := play(r, frame(frameRecords, set(store, 5, "a", "x")), 1<<20); got != replyApplied {
		t.Errorf("the reply after a reset is %q", got)
	}
}

// A node that has served a slot must not refuse its changes when it becomes a replica again.
func TestInheritedSlotIsNoLongerHalfApplied(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all, _ := newTorn(t, false, 2, nil, 1, 2)
		n := all.list[2]
		applyHalfOfChange(t, n.Replicator, 1)
		all.failFirst()
		<-time.After(time.Second) // virtual time
		if !n.Ready(slotOfA) || n.ownership.halfApplied.has(slotOfA) {
			t.Errorf("the node serves: %v, and needs a full copy: %v", n.Ready(slotOfA), n.ownership.halfApplied.has(slotOfA))
		}
	})
}

// A node inherits a slot before its loops use the new table, and until then it accepts the old owner's frames.
func TestHalfAppliedChangeDuringFailover(t *testing.T) {
	for _, failsFirst := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			all, _ := newTorn(t, false, 2, nil, 1, 2)
			n := all.list[2]
			var whole []byte
			if failsFirst {
				whole = applyHalfOfChange(t, n.Replicator, 1)
			}
			next := all.withoutFirst()
			published := n.Follow(next)
			<-time.After(time.Second) // virtual time
			if !failsFirst {
				whole = applyHalfOfChange(t, n.Replicator, 1)
			}
			if got := play(n.Replicator, frameOf(frameRecords, 1, whole), 1<<20); got != errGap.Error() {
				t.Errorf("the reply to the repeated change is %q", got)
			}
			n.env.Router.Store(next.Table)
			published()
			<-time.After(time.Second) // virtual time
			if !n.Ready(slotOfA) || n.ownership.halfApplied.has(slotOfA) {
				t.Errorf("the node serves: %v, and needs a full copy: %v", n.Ready(slotOfA), n.ownership.halfApplied.has(slotOfA))
			}
		})
	}
}

// At level quorum, a new owner drops a replica that is ahead and cannot supply the difference.
func TestTornOwnerKeepsWholeReplica(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all, asked := newTorn(t, true, 2, nil, 1, 2, 3)
		whole := all.list[3]
		play(whole.Replicator, frameOf(frameRecords, 1, set(whole.store, 2, "a", "whole")), 1<<20)
		whole.applyMu.Lock()
		whole.backlog = backlog{}
		whole.applyMu.Unlock()
		all.failFirst()
		<-time.After(silentMax + time.Second) // virtual time
		for range 3 {
			if got := <-asked; got != "yield" {
				t.Fatalf("the node asks for %q", got)
			}
		}
	})
}

// failFirst publishes the death of node 1.
func (all *nodes) failFirst() { all.publish(all.withoutFirst()) }

// withoutFirst returns the next state, in which node 1 is dead.
func (all *nodes) withoutFirst() *topology.State {
	next := all.state.Clone()
	next.MarkDown(1)
	next.Epoch++
	return next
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
			all, asked := newTorn(t, false, c.torn, c.yieldErr, c.row...)
			n := all.list[c.torn]
			if c.isRepaired {
				play(n.Replicator, frameOf(frameRecords, 1, set(n.store, 2, "a", "whole")), 1<<20)
			}
			if c.hasPart {
				whole := applyHalfOfChange(t, n.Replicator, 1)
				n.ownership.halfApplied.remove(slotOfA) // as takeInherited does, even if the node then yields
				if got := play(n.Replicator, frameOf(frameRecords, 1, whole), 1<<20); got != errGap.Error() {
					t.Errorf("%s: the reply is %q", c.name, got)
				}
			}
			all.failFirst()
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
