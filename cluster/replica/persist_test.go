package replica

import (
	"bytes"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/wire"
)

// A disk simulates the storage of a node's log. Whatever it has written survives a power failure.
type disk struct {
	takes time.Duration // time to write one group
	group atomic.Uint64 // the last group that has been written
	asked chan struct{}
	mu    sync.Mutex
	has   []byte
}

func newDisk(takes time.Duration) *disk { return &disk{takes: takes, asked: make(chan struct{}, 1)} }

func (d *disk) hurry() {
	select {
	case d.asked <- struct{}{}:
	default:
	}
}

// run is the log's writer.
func (d *disk) run(r *Replicator, stop <-chan struct{}) {
	for {
		select {
		case <-stop:
			return
		case <-d.asked:
		case <-time.After(20 * time.Millisecond): // virtual time
		}
		group, chunks := r.env.Stream.Cut()
		<-time.After(d.takes) // virtual time
		d.mu.Lock()
		for i := range chunks {
			d.has = append(d.has, bytes.Join(chunks[i].Pieces, nil)...)
		}
		d.mu.Unlock()
		r.env.Stream.Done()
		d.group.Store(uint64(group))
		r.Passed()
	}
}

// TestPowerFailsWhenASlotHasMoved checks that the slot's current owner has all acknowledged changes on its disk, and
// continues with them.
func TestPowerFailsWhenASlotHasMoved(t *testing.T) {
	for _, takes := range [][2]time.Duration{{time.Millisecond, 50 * time.Millisecond}, {50 * time.Millisecond, time.Millisecond}} {
		synctest.Test(t, func(t *testing.T) {
			all := newNodes(t, newDisk(takes[0]), newDisk(takes[1]))
			all.ownerDies()
			owner := all.list[2]
			log := owner.Log(0)
			log.BeginTurn()
			owner.change(t, "a", "answered")
			barrier := log.EndTurn()
			if owner.FlushNow(); barrier == 0 {
				t.Fatal("the reply has no barrier to wait for")
			}
			for from := time.Now(); owner.env.Confirmed.Load() < barrier; <-time.After(time.Millisecond) { // virtual time
				if time.Since(from) > time.Minute {
					t.Fatal("the reply was never released")
				}
			}
			for id, n := range all.list { // either node may own the slot
				n.disk.mu.Lock()
				if !bytes.Contains(n.disk.has, []byte("answered")) {
					t.Errorf("node %d does not have the acknowledged change on its disk", id)
				}
				n.disk.mu.Unlock()
			}
		})
	}
}

// TestManyWaitForASlowDisk checks that replies wait for at most two writes of a replica's slow disk: the group in
// flight, and their own group. This must hold for any number of clients.
func TestManyWaitForASlowDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const slow, clients, rounds = 50 * time.Millisecond, 20, 10
		all := newNodes(t, newDisk(time.Millisecond), newDisk(slow))
		all.ownerDies()
		owner, from := all.list[2], time.Now()
		log, loop, running := owner.Log(0), sync.Mutex{}, sync.WaitGroup{}
		for i := range clients {
			running.Go(func() {
				for range rounds {
					<-time.After(time.Duration(i) * time.Millisecond) // virtual time
					loop.Lock()
					log.BeginTurn()
					owner.change(t, "a", "value")
					barrier := log.EndTurn()
					loop.Unlock()
					for owner.FlushNow(); owner.env.Confirmed.Load() < barrier; {
						<-time.After(time.Millisecond) // virtual time
					}
				}
			})
		}
		if running.Wait(); time.Since(from) > 3*rounds*slow {
			t.Errorf("%d consecutive replies took %v", rounds, time.Since(from))
		}
	})
}

// change stores a value as a client would.
func (n *node) change(t *testing.T, key, value string) {
	t.Helper()
	h := n.store.Handle(0)
	k := h.Key(0, []byte(key))
	it, err := h.Reserve(&k, slab.Spec{ValueLen: len(value)})
	if err != nil {
		t.Fatal(err)
	}
	copy(it.Value(), value)
	l := h.Lock(&k)
	l.Put(it, nowMS)
	l.Unlock()
}

// TestChangesAreAcknowledgedOnceLogged checks that a replica acknowledges changes only once they are logged. A moment
// later, the replica may become the slot's owner, and all hosts may lose power. The release of a slot also waits for
// the log.
func TestChangesAreAcknowledgedOnceLogged(t *testing.T) {
	var woken atomic.Bool
	r, store := newReceiver(t, func(env *Env) {
		env.Stream.Log(func() {})
		env.HasLog, env.Confirmed, env.Logged, env.WakeLoop = true, new(atomic.Uint64), new(atomic.Uint64), func(int) { woken.Store(true) }
	})
	slots := new(slotSet)
	slots.add(route.Slot([]byte("a")))
	s, out := r.Open(0, wire.Peer{}), &wire.Out{NowMS: nowMS}
	defer s.Close(wire.ByPeer)
	changes := frame(frameRecords, set(store, 1, "a", "x"))
	used, next := s.Feed(changes, out)
	if next != wire.Wait || len(out.Buf) > 0 {
		t.Fatalf("got the reply %q before the changes were logged", out.Buf)
	}
	release := frame(frameRelease, r.appendPositions(make([]byte, 8), slots))
	other, otherOut := r.Open(0, wire.Peer{}), &wire.Out{NowMS: nowMS}
	defer other.Close(wire.ByPeer)
	begun, next := other.Feed(release, otherOut)
	if next != wire.Wait || r.ownership.holds.has(route.Slot([]byte("a"))) {
		t.Fatal("the slot was released before the node's log had all its changes")
	}
	r.env.Stream.Cut()
	r.env.Stream.Done()
	if r.Passed(); !woken.Load() {
		t.Error("the sessions are not notified")
	}
	for _, w := range []struct {
		s    wire.Session
		out  *wire.Out
		left []byte
	}{{s, out, changes[used:]}, {other, otherOut, release[begun:]}} {
		if w.s.(wire.Parked).Resume(w.out) == wire.More {
			w.s.Feed(w.left, w.out)
		}
		if string(w.out.Buf) != replyApplied {
			t.Errorf("got the reply %q after the changes were logged", w.out.Buf)
		}
	}
}

// TestRepliesWaitForTheDiskToo checks that, at level quorum, replies also wait for the owner's own disk.
func TestRepliesWaitForTheDiskToo(t *testing.T) {
	r := newReplicator(Env{Confirmed: new(atomic.Uint64), Logged: new(atomic.Uint64), OnConfirmed: func() {}})
	if r.sender.advanceCommitPoint(1); r.env.Confirmed.Load() != 0 {
		t.Error("a reply does not wait for this node's disk")
	}
	r.env.Logged.Store(1)
	if r.sender.advanceCommitPoint(0); r.env.Confirmed.Load() != 1 {
		t.Error("a reply still waits after its change is on disk")
	}
}
