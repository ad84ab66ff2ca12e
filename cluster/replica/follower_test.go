package replica

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pandabeardb/panda/cluster/link"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/slab/effects/record"
)

// TestStaleReplicaReportIsRepeated checks that the report of a stale replica is repeated. Until the voters decide, the replica
// still counts as in sync.
func TestStaleReplicaReportIsRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gotReport := 0
		r := newReplicator(Env{
			Self: func() route.NodeID { return 1 }, Log: slog.New(slog.DiscardHandler),
			ReportStale: func(context.Context, *topology.Copy) error {
				gotReport++
				return errors.New("no leader")
			},
		})
		members := []route.Member{{ID: 1, Host: "a", Capacity: 1}, {ID: 2, Host: "b", Capacity: 1}}
		r.sender.state = &topology.State{Table: route.Place(nil, members, 2)}
		f := &follower{sender: &r.sender, id: 2, failed: true}
		for want := 1; want <= 3; want++ {
			f.reportFailure()
			f.reportFailure()
			synctest.Wait()
			if gotReport != want {
				t.Errorf("the stale replica was reported %d times, want %d", gotReport, want)
			}
			<-time.After(reportRetry) // virtual time
		}
	})
}

// TestLongValueWaits checks that one long value, followed by a few changes, does not exceed a follower's queue limit,
// but that a long absence exceeds the limit.
func TestLongValueWaits(t *testing.T) {
	f := &follower{sender: &sender{ownership: &ownership{}, env: &Env{Log: slog.New(slog.DiscardHandler)}}}
	f.add(make([]byte, waitingMax+1))
	f.add(make([]byte, frameBytes))
	if f.failed {
		t.Error("one long value exceeded the follower's queue limit")
	}
	for range waitingMax / frameBytes {
		f.add(make([]byte, frameBytes))
	}
	if !f.failed {
		t.Errorf("the follower has not failed, although %d bytes are queued", f.bytes)
	}
}

// TestNodeOfAnotherVersion checks that a node's refusal of a copy is logged once, and that the copy is retried later.
func TestNodeOfAnotherVersion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		r := newReplicator(Env{Self: func() route.NodeID { return 1 }, Log: slog.New(slog.NewTextHandler(&log, nil))})
		r.sender.state = &topology.State{Table: route.Place(nil, []route.Member{{ID: 1, Host: "a", Capacity: 1}}, 1)}
		f := &follower{sender: &r.sender, id: 2, sealed: 1}
		f.connect()
		defer func() { f.client.Close() }()
		f.inFlight = []sentFrame{{call: &link.Call{Batch: &link.Batch{}, State: link.Closed, Reply: []byte("another version\r\n")}, frame: newFrame(frameRecords)}}
		for range 3 {
			f.pump()
		}
		if !f.failed || r.sender.replan || strings.Count(log.String(), `says="another version"`) != 1 {
			t.Errorf("failed: %v, copied again: %v, log: %s", f.failed, r.sender.replan, &log)
		}
		<-time.After(incompatibleBackoff) // virtual time
		if f.pump(); f.failed || !r.sender.replan {
			t.Error("the copy was never retried")
		}
	})
}

// TestDeposedOwnerDisconnectsClients checks that a deposed owner closes its client connections before it counts rejected
// changes as acknowledged.
func TestDeposedOwnerDisconnectsClients(t *testing.T) {
	cut := false
	r := newReplicator(Env{Log: slog.New(slog.DiscardHandler), Cut: func() { cut = true }, WaitWoken: func() {}})
	f := &follower{sender: &r.sender, id: 2, sealed: 1, client: link.NewClient(func(context.Context) (net.Conn, error) { return nil, errors.New("connection refused") })}
	defer f.client.Close()
	f.inFlight = []sentFrame{{call: &link.Call{Batch: &link.Batch{}, State: link.Answered, Reply: []byte(replyRejected)}}}
	if f.pump(); !cut || f.acked != 1 || f.failed {
		t.Errorf("disconnected: %v, confirmed frames: %d, failed: %v", cut, f.acked, f.failed)
	}
}

// TestPartsOfAContainer checks that the parts of a container, which share one sequence, are sent in order and are
// applied even if they arrive in several frames.
func TestPartsOfAContainer(t *testing.T) {
	a := newAway(t, 1<<20)
	var records, mixed []byte
	for i := range 100 {
		kind := record.KindPart
		if i == 0 {
			kind = record.KindSet
		}
		from := len(records)
		records = record.Append(records, &record.Record{Kind: kind, Stamp: 3<<slotBits | 7, Key: []byte("a"), Value: []byte{byte(i)}})
		mixed = record.Append(mixed, &record.Record{Kind: record.KindDelete, Stamp: uint64(200-i)<<slotBits | 9, Key: []byte("b")})
		mixed = append(mixed, records[from:]...)
	}
	a.sender.send(mixed)
	if got := a.gone.building[frameHead:]; !bytes.HasPrefix(got, records) {
		t.Error("the parts were sent out of order")
	}
	to, _ := newReceiver(t)
	for b := records; len(b) > 0; {
		_, _, n := record.Peek(b)
		f, err := to.filterRecords(frameRecords, 0, bytes.Clone(b[:n]))
		if err != nil || !bytes.Equal(f.records, b[:n]) {
			t.Fatalf("the record %d bytes before the end was not applied: %v", len(b), err)
		}
		to.advanceByRecords(f.records)
		b = b[n:]
	}
	if f, _ := to.filterRecords(frameRecords, 0, bytes.Clone(records)); bytes.Contains(f.records, records[:record.Head]) {
		t.Error("the container's first part was applied twice")
	}
}

// TestContainerIsSentInOneFrame checks that a replica has received all parts of a container or none when its owner dies.
func TestContainerIsSentInOneFrame(t *testing.T) {
	a := newAway(t, 1<<20)
	var container []byte
	for _, kind := range []record.Kind{record.KindSet, record.KindPart, record.KindPart} {
		container = record.Append(container, &record.Record{Kind: kind, Stamp: 3<<slotBits | 7, Key: []byte("a"), Value: make([]byte, frameBytes)})
	}
	next := record.Append(nil, &record.Record{Kind: record.KindDelete, Stamp: 4<<slotBits | 7, Key: []byte("b")})
	a.sender.send(slices.Concat(container, next))
	frames := a.gone.unacked()
	if n := len(frames); n < 2 || !bytes.Equal(frames[n-2][frameHead:], container) || !bytes.Equal(frames[n-1][frameHead:], next) {
		t.Errorf("%d frames, want one for the container and one for the next change", n)
	}
}

// TestLeftNodeStopsReplicating makes a node leave a cluster whose other nodes are gone. The node must send them nothing more, and
// no reply may wait for them.
func TestLeftNodeStopsReplicating(t *testing.T) {
	a := newAway(t, 1<<20)
	a.env.Confirmed, a.env.OnConfirmed = new(atomic.Uint64), func() {}
	a.Follow(a.state)
	a.sender.send(set(a.store, 1, "a", "x"))
	a.sender.advanceCommitPoint(1)
	a.gone.fail()
	if a.sender.pumpFollowers(); a.env.Confirmed.Load() != 0 {
		t.Fatal("a reply does not wait")
	}
	a.gone.reportAt = time.Time{}
	alone := &topology.State{}
	a.Follow(alone)
	a.sender.adopt(alone)
	if a.sender.pumpFollowers(); a.env.Confirmed.Load() != 1 {
		t.Error("a reply waits for a node that is in another cluster")
	}
	if a.sender.send(set(a.store, 2, "a", "x")); len(a.sender.followers)+len(a.sender.early) != 0 {
		t.Error("changes are still queued for the former cluster's node")
	}
}

// TestNewClusterWithSameNodeIDs makes a node join a cluster that uses the same node IDs as its previous cluster.
// Changes must not go to the previous cluster's nodes.
func TestNewClusterWithSameNodeIDs(t *testing.T) {
	a := newAway(t, 1<<20)
	a.env.WaitWoken = func() {}
	for _, s := range []*topology.State{{}, a.state} {
		a.Follow(s)()
	}
	if a.sender.adoptLatest(); a.sender.followers[2] == nil || a.sender.followers[2] == a.gone {
		t.Error("changes go to a node of the previous cluster")
	}
}

// TestFollowerFailsDuringSyncReport makes a follower fail while its copy is being reported to the voters as complete.
// Replies must wait until the report is corrected. The follower must not take over its slots while any change that it lacks could
// still be acknowledged.
func TestFollowerFailsDuringSyncReport(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAway(t, 1<<20)
		defer a.gone.client.Close()
		cut, agree := 0, make(chan struct{})
		a.env.Confirmed, a.env.OnConfirmed, a.env.Cut, a.env.WaitWoken = new(atomic.Uint64), func() {}, func() { cut++ }, func() {}
		var gotReport atomic.Pointer[topology.Copy]
		a.env.ReportStale = func(_ context.Context, c *topology.Copy) error {
			gotReport.Store(c)
			<-agree
			return nil
		}
		s := a.state.Clone()
		s.Table = new(route.Table).With(1, []uint16{7, 8}, func(slot uint16) []route.NodeID { return []route.NodeID{route.NodeID(slot - 6)} })
		a.sender.state, a.ownership.latest = s, s
		a.sender.planSyncs(s)
		a.sender.syncs[2].stage = stageReport
		a.sender.buildRoutes(s)
		a.sender.send(setOf(1, 7, 1))
		a.sender.advanceCommitPoint(1)
		var given slotSet
		given.add(8)
		a.sender.handOver(2, &given, 2)
		a.gone.fail()
		for range 2 {
			a.sender.pumpFollowers()
			<-time.After(reportRetry) // virtual time
		}
		if c := gotReport.Load(); c == nil || !slices.Equal(c.Slots, []uint16{7}) || a.env.Confirmed.Load() != 0 || len(a.sender.handovers) != 1 {
			t.Fatalf("reported %+v, confirmed %d, %d handovers are pending", c, a.env.Confirmed.Load(), len(a.sender.handovers))
		}
		agree <- struct{}{}
		synctest.Wait()
		if a.sender.pumpFollowers(); cut != 1 || a.env.Confirmed.Load() != 1 || len(a.sender.handovers) != 0 {
			t.Errorf("connections were cut %d times, confirmed %d, %d handovers are pending", cut, a.env.Confirmed.Load(), len(a.sender.handovers))
		}
		agree <- struct{}{} // the report was sent twice
		synctest.Wait()
		gotReport.Store(nil)
		a.gone.fail()
		a.sender.pumpFollowers()
		if synctest.Wait(); gotReport.Load() == nil {
			t.Error("the voters received no report that the follower had missed changes again")
		}
		agree <- struct{}{}
	})
}
