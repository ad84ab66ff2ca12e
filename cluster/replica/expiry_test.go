package replica

import (
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects/record"
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire"
)

const (
	endMS  = nowMS + 4000     // when the keys of these tests expire
	lateMS = nowMS + 3600_000 // long after that
)

// An expiringPair is an owner, node 1, and its replica, node 2, with keys in the slot of "a". The test sets the clocks
// of their stores.
type expiringPair struct {
	*nodes
	owner, replica *node
	space          *object.Space // the owner's
	hasNoLease     atomic.Bool
}

func newExpiringPair(t *testing.T) *expiringPair {
	p := &expiringPair{nodes: &nodes{t: t, list: map[route.NodeID]*node{}}}
	shared := object.NewShared()
	p.configure = func(env *Env) {
		env.Store.UseObjects(object.NewKeeper(env.Store, shared, 1))
		env.Hints, env.HintsMaxBytes, env.HintsMaxAge = diotest.New(), 1<<20, time.Hour
		env.Leased = func() bool { return !p.hasNoLease.Load() }
	}
	p.owner, p.replica = p.open(1, nil), p.open(2, nil)
	p.list[1], p.list[2] = p.owner, p.replica
	p.space = object.NewSpace(p.owner.store, p.owner.store.Handle(0), shared)
	table := new(route.Table).With(1, []uint16{slotOfA}, func(uint16) []route.NodeID { return []route.NodeID{1, 2} })
	p.publish(&topology.State{Epoch: 1, Table: table, Target: table, Copies: 2, Members: []topology.Member{
		{ID: 1, Generation: 1, Phase: topology.Serving}, {ID: 2, Generation: 2, Phase: topology.Serving},
	}})
	t.Cleanup(func() { p.replica.isDeaf.Store(false) })
	p.push("a", "old")
	p.expire("a", endMS)
	p.run(nowMS, nowMS)
	return p
}

func (p *expiringPair) command(key string, f func(key []byte) error) {
	p.owner.loop.Lock()
	defer p.owner.loop.Unlock()
	p.space.Lock([]byte(key), nowMS)
	defer p.space.Unlock()
	if err := f([]byte(key)); err != nil {
		p.t.Fatal(err)
	}
}

func (p *expiringPair) push(key, element string) {
	p.command(key, func(key []byte) error {
		list, err := p.space.EditList(key)
		if err != nil {
			return err
		}
		return list.Insert(list.Len(), []byte(element))
	})
}

func (p *expiringPair) expire(key string, atMS int64) {
	p.command(key, func(key []byte) error {
		_, err := p.space.Expire(key, atMS)
		return err
	})
}

// run lets both stores sweep at the given times, for long enough to send a watermark.
func (p *expiringPair) run(ownerMS, replicaMS int64) {
	for range 3 {
		p.owner.sweep(ownerMS)
		p.replica.sweep(replicaMS)
		<-time.After(watermarkEvery * 3 / 4) // virtual time
		synctest.Wait()
	}
	p.replica.sweep(replicaMS)
}

func (p *expiringPair) next(change func(*topology.State)) {
	s := p.state.Clone()
	change(s)
	s.Epoch++
	p.publish(s)
}

func (n *node) sweep(atMS int64) {
	n.loop.Lock()
	defer n.loop.Unlock()
	for range n.store.Shards() {
		n.store.Handle(0).Tick(atMS)
	}
}

func (n *node) stores(key string) (stored bool) {
	k := n.store.Handle(0).Key(0, []byte(key))
	n.store.Handle(0).Look(&k, 0, func(slab.Item) { stored = true })
	return stored
}

// elements returns a list as a client would see it at lateMS.
func (n *node) elements(t *testing.T, key string) (all []string) {
	n.loop.Lock()
	defer n.loop.Unlock()
	space := object.NewSpace(n.store, n.store.Handle(0), object.NewShared())
	space.Lock([]byte(key), lateMS)
	defer space.Unlock()
	list, err := space.ReadList([]byte(key))
	if err != nil {
		t.Fatal(err)
	}
	for i := 0; list != nil && i < list.Len(); i++ {
		all = append(all, string(list.At(i)))
	}
	return all
}

// The owner changes a list and removes its TTL in time, but the replica gets these changes after the old expiry.
func TestLateExtensionSurvivesFailover(t *testing.T) {
	for name, delay := range map[string]func(p *expiringPair, extend func()){
		"the replica's clock is ahead": func(p *expiringPair, extend func()) {
			p.run(nowMS, lateMS)
			extend()
		},
		"the replica lags": func(p *expiringPair, extend func()) {
			p.replica.isDeaf.Store(true)
			extend()
			p.run(lateMS, lateMS)
			p.replica.isDeaf.Store(false)
		},
		"the replica gets hints": func(p *expiringPair, extend func()) {
			table := p.state.Table
			p.next(func(s *topology.State) { s.MarkDown(2) })
			p.run(nowMS, nowMS)
			extend()
			if p.run(lateMS, lateMS); len(p.owner.Hints()) == 0 {
				p.t.Fatal("the owner stores no hints")
			}
			p.next(func(s *topology.State) { s.MarkUp(2, 2, true) })
			if p.run(lateMS, lateMS); p.replica.copies.Load() > 0 {
				p.t.Fatal("the replica has got a full copy")
			}
			p.next(func(s *topology.State) { s.Table = s.Table.With(s.Epoch+1, []uint16{slotOfA}, table.Replicas) })
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := newExpiringPair(t)
				delay(p, func() {
					p.push("a", "new")
					p.expire("a", 0)
				})
				p.run(lateMS, lateMS)
				p.ownerDies()
				if got := p.replica.elements(t, "a"); !slices.Equal(got, []string{"old", "new"}) {
					t.Errorf("the next owner has %q", got)
				}
			})
		})
	}
}

func TestWatermarkWaitsForEarlierChanges(t *testing.T) {
	for _, fails := range []bool{false, true} {
		n := newStepped(t, 1, 2)
		f := n.sender.follower(2)
		defer f.client.Close()
		n.change(t, "a", "v")
		due := n.sender.isWatermarkDue()
		if n.sender.flush(); due || !n.sender.isWatermarkDue() {
			t.Fatal("the watermark is not due exactly when its group is closed")
		}
		n.sender.queueWatermarks()
		if f.sendWatermark(); f.watermark.sent != nil {
			t.Fatal("the watermark overtakes a change")
		}
		if f.acked = f.sealed; fails {
			f.fail()
		}
		if f.sendWatermark(); (f.watermark.sent == nil) != fails {
			t.Errorf("the follower has failed: %v, and the watermark was sent: %v", fails, f.watermark.sent != nil)
		}
	}
}

func TestReplicaReclaimsWhatItsOwnerIsSlowToExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newExpiringPair(t)
		p.owner.store.SetCrawler(false)
		if p.run(endMS+slab.ExpiryGraceMS-1, lateMS); !p.replica.stores("a") {
			t.Error("the replica has removed the key within the grace period")
		}
		if p.run(endMS+slab.ExpiryGraceMS, lateMS); p.replica.stores("a") || !p.owner.stores("a") {
			t.Errorf("the replica has the key: %v, the owner: %v", p.replica.stores("a"), p.owner.stores("a"))
		}
	})
}

// An owner without a lease may have a successor, which may have extended the TTL.
func TestNothingExpiresWithoutALease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newExpiringPair(t)
		p.hasNoLease.Store(true)
		if p.run(lateMS, lateMS); !p.owner.stores("a") || !p.replica.stores("a") {
			t.Error("the key was removed")
		}
		p.hasNoLease.Store(false)
		if p.run(endMS, nowMS); p.owner.stores("a") || p.replica.stores("a") {
			t.Error("the key outlasts the owner's expiry")
		}
	})
}

func TestKeptKeysAreReclaimedWhenTheSlotMoves(t *testing.T) {
	sweep := func(n *stepped) { n.sweep(lateMS) }
	for name, change := range map[string]func(*stepped){
		"the node becomes the owner": func(n *stepped) {
			n.dies(2)
			sweep(n)
		},
		"the node loses its replica": func(n *stepped) {
			n.give(2, 3)
			sweep(n)
		},
		"the node gets a full copy": func(n *stepped) {
			n.next(func(s *topology.State) { s.RemoveStaleReplicas(&topology.Copy{To: 1, Slots: []uint16{slotOfA}}) })
			purge := n.newPurge(0, func(uint16) bool { return true }, func(slotFilter) {})
			for out := (&wire.Out{NowMS: lateMS}); !purge(out); {
			}
		},
	} {
		n := newStepped(t, 2, 1)
		n.receive(frame(frameRecords, record.Append(nil, &record.Record{Kind: record.KindSet, Stamp: 1<<slotBits | uint64(slotOfA), Key: []byte("a"), ExpiryMS: endMS})))
		n.receive(watermarkFrame(lateMS, 3, onlyA())) // not from the owner
		if sweep(n); !n.stores("a") {
			t.Fatal("the replica has removed the key")
		}
		if allocations := testing.AllocsPerRun(10, func() { n.ownerMS(slotOfA) }); allocations > 0 {
			t.Errorf("%v allocations for an expired key", allocations)
		}
		if change(n); n.stores("a") {
			t.Errorf("%s, and keeps the key", name)
		}
	}
}

// The owner's loops may be behind the system clock, and still extend the TTL.
func TestFullCopyHasKeysThatMayBeExtended(t *testing.T) {
	const longAgoMS = 1_000_000
	n := newFlashNode(t, 1, 2)
	n.restore(slab.KindSet, 1, "{a}live", "v", longAgoMS+1)
	n.restore(slab.KindSet, 2, "{a}dead", "v", longAgoMS-slab.ExpiryGraceMS)
	n.store.SetCrawler(false)
	n.sweep(longAgoMS)
	if sent := n.fullCopy(func() {}); len(sent) != 1 || sent["{a}live"].Key == nil {
		t.Errorf("the copy has %v", sent)
	}
}
