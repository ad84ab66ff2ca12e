package replica

import (
	"context"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects/record"
)

// TestReadsWaitForReplication checks that a read waits until the value that it returns is replicated, even if another
// client wrote it. Otherwise the value could be lost with the owner.
func TestReadsWaitForReplication(t *testing.T) {
	r, store := newReceiver(t)
	r.Close() // the test takes the place of the sender's goroutine
	r.stop = make(chan struct{})
	r.env.Confirmed = new(atomic.Uint64)
	r.env.Stream.TrackSlots()
	r.env.Stream.Follow(r.queue)
	h := store.Handle(0)
	k := h.Key(0, []byte("a"))
	it, err := h.Reserve(&k, slab.Spec{ValueLen: 1})
	if err != nil {
		t.Fatal(err)
	}
	locked := h.Lock(&k)
	locked.Put(it, nowMS)
	locked.Unlock()
	l := r.Log(0)
	read := func(key string) uint64 {
		l.BeginTurn()
		l.Observe(route.Slot([]byte(key)), 0)
		return l.EndTurn()
	}
	waits := read("a")
	if waits == 0 || read("b") != 0 {
		t.Errorf("the read of key a waits for barrier %d, and the read of key b for %d", waits, read("b"))
	}
	if r.env.Confirmed.Store(waits); read("a") != 0 {
		t.Error("the read of key a waits for a change that all replicas have")
	}
}

// TestRepliesDoNotWaitForCopies checks that replies do not wait for the copying of unchanged data, only for changes
// that follow it.
func TestRepliesDoNotWaitForCopies(t *testing.T) {
	r := newReplicator(Env{Confirmed: new(atomic.Uint64), OnConfirmed: func() {}})
	f := &follower{sender: &r.sender, id: 2}
	r.sender.followers = map[route.NodeID]*follower{2: f}
	f.addSyncRecord(frameItems, 1, []byte("an item"))
	if r.sender.advanceCommitPoint(1); r.env.Confirmed.Load() != 1 {
		t.Error("a reply waits for a copy")
	}
	f.add([]byte("a change"))
	f.addSyncRecord(frameItems, 1, []byte("an item"))
	if r.sender.advanceCommitPoint(2); r.env.Confirmed.Load() != 1 {
		t.Error("a reply does not wait for its change")
	}
	f.addSyncRecord(frameItems, 1, []byte("an item"))
	f.seal()
	f.acked = 2
	if r.sender.advanceCommitPoint(0); r.env.Confirmed.Load() != 2 {
		t.Error("a reply waits for data that was copied after its change")
	}
}

// TestRepliesDoNotWaitForSyncingReplica checks that no reply waits for a node that is still receiving a copy, because
// that node's disk may be full. Before the copy is reported to the voters, the node must acknowledge all changes that
// were confirmed to clients.
func TestRepliesDoNotWaitForSyncingReplica(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAway(t, 1<<20)
		defer a.gone.client.Close()
		gotReport := false
		a.env.Confirmed, a.env.OnConfirmed = new(atomic.Uint64), func() {}
		a.env.ReportSynced = func(context.Context, *topology.Copy) error { gotReport = true; return nil }
		s := a.state.Clone()
		s.Table = new(route.Table).With(1, []uint16{7}, func(uint16) []route.NodeID { return []route.NodeID{1} })
		a.sender.state, a.ownership.latest = s, s
		a.sender.planSyncs(s)
		c := a.sender.syncs[2]
		c.stage = stageAwaitAck
		a.sender.buildRoutes(s)
		change := func(group record.Group, waits bool) {
			t.Helper()
			a.sender.send(setOf(uint64(group), 7, 1))
			if a.sender.advanceCommitPoint(group); waits != (a.env.Confirmed.Load() < uint64(group)) {
				t.Errorf("in stage %d, reply waits: %v", c.stage, !waits)
			}
		}
		change(1, false)
		a.sender.stepSync(c)
		if synctest.Wait(); gotReport {
			t.Error("a copy that lacks an acknowledged change was reported as complete")
		}
		change(2, true)
		a.gone.acked = a.gone.sealed
		a.sender.advanceCommitPoint(0)
		a.sender.stepSync(c)
		if synctest.Wait(); !gotReport {
			t.Error("the copy was never reported as complete")
		}
		c.stage = stageScan
		a.gone.fail()
		change(3, false)
	})
}

// A replica that acknowledges nothing is marked as stale. If the voters do not remove it, the waiting clients are
// disconnected.
func TestStalledRepliesEnd(t *testing.T) {
	cuts := 0
	r := newReplicator(Env{Confirmed: new(atomic.Uint64), OnConfirmed: func() {}, Cut: func() { cuts++ }, Log: slog.New(slog.DiscardHandler)})
	snd := &r.sender
	f := snd.follower(2)
	defer func() { f.client.Close() }()
	f.add([]byte("a change"))
	snd.advanceCommitPoint(1)
	began := snd.commitPoints[0].at
	f.ackedAt = began.Add(ackTimeout / 2) // the follower acknowledged an earlier frame
	for _, step := range []struct {
		after           time.Duration
		stalled, failed bool
		cuts            int
	}{
		{stallAfter / 2, false, false, 0}, {ackTimeout + time.Second, true, false, 0}, {2 * ackTimeout, true, true, 0},
		{2*ackTimeout + cutAfter/2, true, true, 0}, {2*ackTimeout + 2*cutAfter, true, true, 1},
	} {
		if snd.endStalls(began.Add(step.after)); r.Stalled() > 0 != step.stalled || f.failed != step.failed || cuts != step.cuts {
			t.Errorf("after %v: stalled for %v, failed %v, %d disconnections", step.after, r.Stalled(), f.failed, cuts)
		}
	}
}
