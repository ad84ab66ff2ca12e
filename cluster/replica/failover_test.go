package replica

import (
	"context"
	"encoding/binary"
	"log/slog"
	"net"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pandabeardb/panda/cluster/link"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects"
	"github.com/pandabeardb/panda/slab/effects/record"
	"github.com/pandabeardb/panda/wire"
)

// nodes is a set of connected replicators, at level quorum and in virtual time. Node 1 has no replicator; the test
// delivers its frames.
type nodes struct {
	t     *testing.T
	state *topology.State
	list  map[route.NodeID]*node

	configure func(*Env) // may be nil
}

type node struct {
	*Replicator
	store  *slab.Store
	server link.Server
	loop   sync.Mutex
	disk   *disk // nil if the node keeps no log

	life    context.Context // ends when the node's loop stops
	end     context.CancelFunc
	serving sync.WaitGroup // the goroutines that serve connections

	isDeaf    atomic.Bool  // the node's input is delayed
	readDelay atomic.Int64 // the time that each read takes
}

// newNodes returns three nodes that all replicate one slot, the slot of the key "a". Node 1 owns that slot.
func newNodes(t *testing.T, disks ...*disk) *nodes {
	all := &nodes{t: t, list: map[route.NodeID]*node{}}
	row := func(uint16) []route.NodeID { return []route.NodeID{1, 2, 3} }
	table := new(route.Table).With(1, []uint16{route.Slot([]byte("a"))}, row)
	all.state = &topology.State{Epoch: 1, Table: table, Target: table, Copies: 3}
	for id := route.NodeID(1); id <= 3; id++ {
		all.state.Members = append(all.state.Members, topology.Member{ID: id, Generation: int64(id), Phase: topology.Serving})
	}
	for id := route.NodeID(2); id <= 3; id++ {
		var d *disk
		if len(disks) > 0 {
			d = disks[id-2]
		}
		all.list[id] = all.open(id, d)
	}
	all.publish(all.state)
	return all
}

func (all *nodes) open(id route.NodeID, disk *disk) *node {
	store, err := slab.New(slab.Config{LimitBytes: slab.MinLimit, Loops: 1, StartMS: nowMS, Evict: true})
	if err != nil {
		all.t.Fatal(err)
	}
	n := &node{store: store, disk: disk}
	n.life, n.end = context.WithCancel(context.Background())
	stream := effects.New(store, effects.Config{Loops: 1})
	stream.TrackSlots()
	env := Env{
		Store: store, Stream: stream, Loops: 1, Router: new(route.Router), Self: func() route.NodeID { return id }, Generation: int64(id),
		WaitTurns: func() {}, WaitWoken: func() {}, Wake: func() {}, Leased: func() bool { return true }, Confirmed: new(atomic.Uint64), OnConfirmed: func() {}, Cut: func() {},
		ReportStale: func(context.Context, *topology.Copy) error { return nil }, ReportSynced: func(context.Context, *topology.Copy) error { return nil },
		Dial: all.dial, Log: slog.New(slog.DiscardHandler),
	}
	if disk != nil {
		env.HasLog, env.Logged, env.WakeLoop = true, &disk.group, func(int) {}
		stream.Log(disk.hurry)
	}
	if all.configure != nil {
		all.configure(&env)
	}
	n.Replicator = New(env)
	n.server = link.Server{
		Secrets: func() [][]byte { return [][]byte{make([]byte, link.SecretLen)} }, Owns: n.Owns, Log: slog.New(slog.DiscardHandler),
		Open: []func(int, wire.Peer) wire.Session{Protocol: n.Open},
	}
	stop, writer := make(chan struct{}), sync.WaitGroup{}
	if disk != nil {
		writer.Go(func() { disk.run(n.Replicator, stop) })
	}
	all.t.Cleanup(func() {
		n.stopLoop()
		n.serving.Wait()
		n.Close()
		close(stop)
		writer.Wait()
		store.Close()
	})
	return n
}

// dial connects to a node's loop.
func (all *nodes) dial(_ context.Context, id route.NodeID) (net.Conn, error) {
	n := all.list[id]
	if n == nil {
		return nil, errUnreachable
	}
	return n.accept(func(c net.Conn) net.Conn { return c })
}

func (n *node) isAlive() bool { return n.life.Err() == nil }

// stopLoop closes the node's connections and refuses new ones. The store must stay open until node.serving is done.
func (n *node) stopLoop() {
	n.loop.Lock()
	defer n.loop.Unlock()
	n.end()
}

// accept returns a new connection to the node, whose end of it is passed through `wrap`.
func (n *node) accept(wrap func(net.Conn) net.Conn) (net.Conn, error) {
	n.loop.Lock()
	defer n.loop.Unlock()
	if !n.isAlive() {
		return nil, errUnreachable
	}
	here, there := net.Pipe()
	n.serving.Go(func() {
		defer context.AfterFunc(n.life, func() { there.Close() })()
		n.serve(wrap(there))
	})
	return here, nil
}

// serve acts as the node's event loop for one connection.
func (n *node) serve(c net.Conn) {
	defer c.Close()
	s := n.server.Session(0, wire.Peer{})
	defer s.Close(wire.ByPeer)
	in, buf := make([]byte, link.SecretLen), make([]byte, 64<<10)
	for {
		for next := wire.Yield; len(in) > 0 && next != wire.More || next == wire.Yield; {
			out, used := &wire.Out{NowMS: time.Now().UnixMilli()}, 0
			n.loop.Lock()
			if next == wire.Wait {
				if next = s.(wire.Parked).Resume(out); next == wire.More && len(in) > 0 {
					next = wire.Yield // there is more to feed
				}
			} else {
				used, next = s.Feed(in, out)
			}
			n.loop.Unlock()
			if in = in[used:]; next == wire.Close || next == wire.Cut {
				return
			}
			if _, err := c.Write(out.Buf); err != nil {
				return
			}
			if next == wire.Wait {
				<-time.After(time.Millisecond) // virtual time
			}
		}
		size, err := c.Read(buf)
		if err != nil {
			return
		}
		if delay := n.readDelay.Load(); delay > 0 {
			<-time.After(time.Duration(delay)) // virtual time
		}
		for n.isDeaf.Load() {
			<-time.After(10 * time.Millisecond) // virtual time
		}
		in = append(in, buf[:size]...)
	}
}

// publish delivers a state to all nodes.
func (all *nodes) publish(s *topology.State) {
	all.state = s
	for _, n := range all.list {
		published := n.Follow(s)
		if s.Table == nil {
			n.env.Router.Clear()
		} else {
			n.env.Router.Store(s.Table)
		}
		published()
	}
}

// ownerDies publishes a state in which node 1 is dead, and returns once the next owner serves the slot.
func (all *nodes) ownerDies() {
	all.t.Helper()
	next := all.state.Clone()
	next.MarkDown(1)
	next.Member(1).Refuses, next.Epoch = true, next.Epoch+1
	all.publish(next)
	for from := time.Now(); !all.list[2].Ready(route.Slot([]byte("a"))); <-time.After(time.Millisecond) { // virtual time
		if time.Since(from) > time.Minute {
			all.t.Fatal("no node serves the slot")
		}
	}
}

// TestFailoverReconcilesReplicas gives each replica a different part of a dead owner's last changes. Before the next owner
// shows such a change to a client, the other replica must have it too. Otherwise the change would be lost if that owner
// also died.
func TestFailoverReconcilesReplicas(t *testing.T) {
	for _, ahead := range []route.NodeID{2, 3} {
		synctest.Test(t, func(t *testing.T) {
			all := newNodes(t)
			for id, n := range all.list {
				b := set(n.store, 1, "a", "old")
				if id == ahead {
					b = append(b, set(n.store, 2, "a", "new")...)
				}
				if got := play(n.Replicator, frameOf(frameRecords, 1, b), 1<<20); got != replyApplied {
					t.Fatal(got)
				}
			}
			all.ownerDies()
			second, _ := value(all.list[2].store, "a")
			third, _ := value(all.list[3].store, "a")
			if second != third {
				t.Errorf("node %d was ahead: the next owner has %q, the other replica %q", ahead, second, third)
			}
		})
	}
}

// TestLateFramesChangeNothing delivers frames from a closed connection and from a dead owner. Items that were deleted in
// the meantime must not reappear.
func TestLateFramesChangeNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := newNodes(t)
		slot := route.Slot([]byte("a"))
		deleted := record.Append(nil, &record.Record{Kind: record.KindDelete, Stamp: 2<<slotBits | uint64(slot), Key: []byte("a")})
		third := all.list[3]
		first := frameOf(frameRecords, 1, set(third.store, 1, "a", "old"))
		for _, n := range all.list {
			for _, b := range [][]byte{first, frameOf(frameRecords, 1, deleted), first} {
				if got := play(n.Replicator, append([]byte(nil), b...), 1<<20); got != replyApplied {
					t.Fatal(got)
				}
			}
		}
		if got, _ := value(third.store, "a"); got != "" {
			t.Errorf("the deleted item has reappeared with value %q", got)
		}
		all.ownerDies()
		if got := play(third.Replicator, frameOf(frameRecords, 1, set(third.store, 3, "a", "late")), 1<<20); got != replyRejected {
			t.Errorf("the reply to the dead owner's last change is %q", got)
		}
		if got, _ := value(third.store, "a"); got != "" {
			t.Errorf("the value is %q after the failover", got)
		}
	})
}

// TestRestartedNodeTakesNothingOver covers a restarted node, whose memory is empty. It must take over no slot while other
// nodes still mistake it for its previous process.
func TestRestartedNodeTakesNothingOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := newNodes(t)
		slot := route.Slot([]byte("a"))
		second, third := all.list[2], all.list[3]
		synctest.Wait() // the node's goroutines read the field
		second.env.Generation = 22
		if got := play(third.Replicator, frameOf(frameRecords, 1, set(third.store, 1, "a", "x")), 1<<20); got != replyApplied {
			t.Fatal(got)
		}
		next := all.state.Clone()
		next.MarkDown(1)
		next.Member(1).Refuses, next.Epoch = true, 2
		all.publish(next)
		if <-time.After(time.Minute); second.Ready(slot) { // virtual time
			t.Error("the restarted node serves a slot for which it has no data")
		}
		next = next.Clone()
		next.MarkUp(2, 22, false)
		next.Epoch = 3
		all.publish(next)
		if <-time.After(time.Minute); second.Ready(slot) && next.Table.Owner(slot) == 2 || !third.Ready(slot) {
			t.Errorf("node %d does not serve the slot", next.Table.Owner(slot))
		}
	})
}

// TestEvictionBeforeRelease makes a node evict or expire an item while it waits for the item's slot. That must not hide
// the previous owner's last changes, on this node or on another replica.
func TestEvictionBeforeRelease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := newNodes(t)
		slot := route.Slot([]byte("a"))
		send := func(b []byte) {
			t.Helper()
			for _, n := range all.list {
				if got := play(n.Replicator, frameOf(frameRecords, 1, append([]byte(nil), b...)), 1<<20); got != replyApplied {
					t.Fatal(got)
				}
			}
		}
		second := all.list[2]
		send(set(second.store, 1, "a", "old"))
		all.give(2, 1, 3)
		if second.Ready(slot) {
			t.Fatal("the node does not wait for the release")
		}
		second.lose("a")
		<-time.After(time.Second) // virtual time
		send(set(second.store, 2, "a", "new"))
		for id, n := range all.list {
			if got, _ := value(n.store, "a"); got != "new" {
				t.Errorf("node %d has %q", id, got)
			}
		}
	})
}

// TestAnotherCluster makes a node join a cluster with lower epochs. Releases and ownership from the previous cluster must
// not affect the new cluster's slots.
func TestAnotherCluster(t *testing.T) {
	for _, next := range []route.NodeID{2, 3} {
		synctest.Test(t, func(t *testing.T) {
			all := newNodes(t)
			slot := route.Slot([]byte("a"))
			release := func(to *node) {
				t.Helper()
				var slots slotSet
				slots.add(slot)
				epoch := binary.LittleEndian.AppendUint64(nil, all.state.Epoch)
				if got := play(to.Replicator, frameOf(frameRelease, all.state.Epoch, to.appendPositions(epoch, &slots)), 1<<20); got != replyApplied {
					t.Fatal(got)
				}
				if !to.Ready(slot) {
					t.Fatal("a released slot is not served")
				}
			}
			first := all.state
			all.give(2, 1, 3)
			release(all.list[2])
			all.publish(&topology.State{})
			all.publish(first)
			all.give(next, 1)
			if <-time.After(time.Second); all.list[next].Ready(slot) { // virtual time
				t.Errorf("node %d does not wait for the slot's previous owner", next)
			}
			release(all.list[next])
		})
	}
}

// TestLeaveWhileASlotAwaitsItsRelease checks that a node does not take over a slot of a cluster that it has left.
func TestLeaveWhileASlotAwaitsItsRelease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := newNodes(t)
		all.give(2, 1, 3)
		all.publish(&topology.State{})
		if !all.list[2].Ready(route.Slot([]byte("a"))) {
			t.Error("the slot still waits for a node of the former cluster")
		}
		<-time.After(2 * livingMax) // virtual time
	})
}

// A node learns of its removal without a new table, so it must already know which keys to drop.
func TestLeavingNodeIsReleasedOnceItsSlotsAreStale(t *testing.T) {
	all := newNodes(t)
	leaving := all.list[3]
	testenv.Await(t, "the node to adopt its state", leaving.Resigned)
	if leaving.Released() {
		t.Error("the node is released while it has a replica")
	}
	all.give(1, 2)
	testenv.Await(t, "the node to be released", leaving.Released)

	unregistered := all.state.Clone()
	unregistered.Epoch++
	unregistered.Member(3).Generation--
	all.publish(unregistered)
	testenv.Await(t, "the node to adopt that state", leaving.Resigned)
	if leaving.Released() {
		t.Error("the node is released before the voters have registered its process")
	}
}

// After `leave --force`, an unfinished copy may be all that is left of a slot.
func TestOnlyARemovedNodeDropsAnUnfinishedCopy(t *testing.T) {
	for _, isRemoved := range []bool{true, false} {
		all := newNodes(t)
		n, copying := all.list[3], &round{number: 1}
		n.env.RefuseWrites = func(bool) {}
		const synced, unfinished = "a", "b" // the table has only the slot of the first key
		copying.slots.add(route.Slot([]byte(synced)))
		copying.slots.add(route.Slot([]byte(unfinished)))
		n.applyMu.Lock()
		n.beginRound(copying)
		n.applyMu.Unlock()
		n.change(t, synced, "value")
		n.change(t, unfinished, "value")
		if isRemoved {
			n.Removed()
			n.applyMu.Lock()
			if copying.number++; n.beginRound(copying) {
				t.Error("the removed node has begun another sync")
			}
			n.applyMu.Unlock()
		}
		all.publish(&topology.State{})
		for key, want := range map[string]bool{synced: true, unfinished: !isRemoved} {
			h := n.store.Handle(0)
			k := h.Key(0, []byte(key))
			l := h.Lock(&k)
			if _, found := l.Find(nowMS); (found == slab.Hit) != want {
				t.Errorf("removed %v: the key %q is kept: %v", isRemoved, key, !want)
			}
			l.Unlock()
		}
	}
}

// give publishes a state in which the slot has another owner, while all nodes are alive.
func (all *nodes) give(row ...route.NodeID) {
	next := all.state.Clone()
	next.Epoch++
	next.Table = next.Table.With(next.Epoch, []uint16{route.Slot([]byte("a"))}, func(uint16) []route.NodeID { return row })
	next.Target = next.Table
	all.publish(next)
}

// lose makes a node evict an item.
func (n *node) lose(key string) {
	h := n.store.Handle(0)
	k := h.Key(0, []byte(key))
	source := n.env.Stream.Source(0)
	source.BeginTurn(false)
	l := h.Lock(&k)
	if it, found := l.Find(nowMS); found == slab.Hit {
		l.Lose(it)
	}
	l.Unlock()
	source.EndTurn()
}

// TestRestartedOwnerResumesSequences checks that a restarted owner resumes at the sequences in its data directory, so
// that its replicas can be compared with it.
func TestRestartedOwnerResumesSequences(t *testing.T) {
	a := newAway(t, 1<<20)
	slot := route.Slot([]byte("a"))
	at := make([]uint64, route.Slots)
	at[slot] = 7
	a.env.Store.RestoreSequences(at, 0)
	a.env.Generation = 11
	before := a.state.Clone()
	before.Member(1).Generation = 10
	before.MarkDown(1, 2)
	back := before.Clone()
	back.MarkUp(1, 11, true)
	back.Epoch++
	a.sender.state = &topology.State{}
	for _, s := range []*topology.State{before, back} {
		a.Follow(s)
		a.sender.adopt(s)
	}
	if got := a.last[slot].Load(); !a.ownership.isOpen(slot) || got != 7 {
		t.Errorf("slot open: %v, sequence %d", a.ownership.isOpen(slot), got)
	}
}

// TestReturnedOwnerHasNothingToRelease covers an owner that was declared dead before it had received the slot. When it
// returns it has nothing to release, so the slot must not wait for it.
func TestReturnedOwnerHasNothingToRelease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := newNodes(t)
		next := all.state.Clone()
		next.MarkDown(1)
		next.Epoch = 2
		all.publish(next)
		<-time.After(time.Second) // virtual time
		if all.list[2].Ready(route.Slot([]byte("a"))) {
			t.Error("the slot is served while its owner may have a lease")
		}
		next = next.Clone()
		next.MarkUp(1, 1, true)
		next.Epoch = 3
		all.publish(next)
		if <-time.After(2 * time.Second); !all.list[2].Ready(route.Slot([]byte("a"))) {
			t.Error("the slot waits for a node that was declared dead")
		}
	})
}

// The owner was killed before it had stored the state that lists its replica. The new process is empty, and the replica
// would discard that process's changes as duplicates, so the new process must not serve the slot.
func TestRestartedOwnerWithOutdatedStateWaits(t *testing.T) {
	for _, quorum := range []bool{false, true} {
		r, _ := newReceiver(t, func(env *Env) {
			if env.Generation = 2; quorum {
				env.Leased = func() bool { return true }
			}
		})
		r.Close()
		r.stop = make(chan struct{})
		n := &stepped{node: &node{Replicator: r}, t: t}
		n.state = &topology.State{Copies: 2, Table: new(route.Table), Members: []topology.Member{{ID: 1, Generation: 1}, {ID: 2}}}
		if n.give(1); n.Ready(slotOfA) == quorum {
			t.Errorf("quorum %v: the slot without a known replica is served: %v", quorum, quorum)
		}
		if n.give(1, 2); n.Ready(slotOfA) {
			t.Errorf("quorum %v: the slot is served although a replica has its keys", quorum)
		}
		if n.next(func(s *topology.State) { s.MarkUp(1, 2, false, 2) }); n.state.Table.Owner(slotOfA) != 1 || !n.Ready(slotOfA) {
			t.Errorf("quorum %v: the registered process does not serve its slot", quorum)
		}
	}
}

// TestFailoverOverASlowLink checks that a reconciliation ends although it needs more time than its first attempt has.
func TestFailoverOverASlowLink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := newNodes(t)
		all.list[3].readDelay.Store(int64(3 * reconcileTimeout))
		all.ownerDies()
	})
}

// TestComparisonWaitsLongerForManyKeys checks that a replica's time for its checksums grows with the number of keys.
func TestComparisonWaitsLongerForManyKeys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const keys = 10_000
		all := newNodes(t)
		for _, n := range all.list {
			var b []byte
			for i := range keys {
				b = append(b, set(n.store, uint64(i+1), "{a}"+strconv.Itoa(i), "")...)
			}
			if got := play(n.Replicator, frameOf(frameRecords, 1, b), 1<<20); got != replyApplied {
				t.Fatal(got)
			}
		}
		all.ownerDies()
		<-time.After(checkAgain / 2) // virtual time, in which the replica learns the new owner's sequence
		all.list[3].isDeaf.Store(true)
		time.AfterFunc(checkMax+keys*checkPerItem/2, func() { all.list[3].isDeaf.Store(false) })
		if c, err := all.list[2].Check(t.Context()); err != nil || c.Equal != 1 {
			t.Errorf("%+v, %v", c, err)
		}
	})
}
