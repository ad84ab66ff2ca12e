package replication

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/slab/effects/record"
)

// A Replica is a server that replicates from this one. Its session updates it; any goroutine may read it.
type Replica struct {
	ID            string // of its history: each copy is told of changes in words of its own
	Address, Port string
	Feed          *Feed
	wake          atomic.Pointer[func()]

	told    atomic.Int64 // up to where in our history it was told
	acked   atomic.Int64 // up to where it has it
	ackedMS atomic.Int64 // when it last said so; 0: it is still reading the dump

	question uint64        // the last one that it was told
	until    int64         // and where that begins in our history
	answered atomic.Uint64 // the last one that it has
	synced   atomic.Uint64 // the last one that its own log has on disk
	backlog  []byte        // the last that it was told
	leftMS   int64         // when its connection broke
	over     bool          // it has to begin anew; under Copies.mu
}

// Wake has the Feed looked at, by the session that the copy has now. Any goroutine may call it.
func (c *Replica) Wake() {
	if f := c.wake.Load(); f != nil {
		(*f)()
	}
}

// SetWake is for a session that takes the copy over; nil: it has none.
func (c *Replica) SetWake(f func()) {
	if f == nil {
		c.wake.Store(nil)
	} else {
		c.wake.Store(&f)
	}
}

// Tell notes what it was told. backlog is how much of that is kept, should the connection break.
func (c *Replica) Tell(b []byte, backlog int) {
	c.told.Add(int64(len(b)))
	if c.backlog = append(c.backlog, b...); len(c.backlog) > 2*backlog {
		c.backlog = append(c.backlog[:0], c.backlog[len(c.backlog)-backlog:]...)
	}
	if n := c.Feed.Told(); n != c.question {
		c.question, c.until = n, c.told.Load()-int64(len(GetAckCommand))
	}
}

// Acknowledge notes what it says that it has.
func (c *Replica) Acknowledge(offset, nowMS int64) {
	c.acked.Store(min(offset, c.told.Load()))
	c.ackedMS.Store(nowMS)
	if offset >= c.until {
		c.answered.Store(c.question)
	}
}

// AcknowledgeSync notes up to where it says that its append-only file is synced.
func (c *Replica) AcknowledgeSync(offset int64) {
	if offset >= c.until {
		c.synced.Store(c.question)
	}
}

// Replicas is the set of this server's replicas.
type Replicas struct {
	mu      sync.Mutex
	list    atomic.Pointer[[]*Replica] // nil: there is none
	reached int64                      // by those that have gone; under mu
	left    []*Replica                 // that may come back; likewise

	asked AckRequest // the last one; likewise

	Full, Partial, Refused atomic.Int64 // synchronizations: from the beginning; gone on; that would have gone on
}

// All are the copies in the order in which they came. The list does not change.
func (x *Replicas) All() []*Replica {
	if p := x.list.Load(); p != nil {
		return *p
	}
	return nil
}

// Add takes a copy in, and returns where in our history its dump is.
func (x *Replicas) Add(c *Replica) (offset int64) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.Full.Add(1)
	offset = x.offset()
	c.told.Store(offset)
	x.add(c)
	return offset
}

// add asks it what the others were asked: somebody may wait for as many as there are with it.
func (x *Replicas) add(c *Replica) {
	list := append(slices.Clone(x.All()), c)
	x.list.Store(&list)
	last := x.asked
	c.Feed.Ask(&last)
}

// Remove forgets one.
func (x *Replicas) Remove(c *Replica) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.remove(c)
}

func (x *Replicas) remove(c *Replica) {
	x.reached = x.offset()
	list := slices.DeleteFunc(slices.Clone(x.All()), func(o *Replica) bool { return o == c })
	if len(list) == 0 {
		x.list.Store(nil)
		return
	}
	x.list.Store(&list)
}

// leftForMS is how long a copy whose connection broke may come back and go on.
const leftForMS = 60_000

// Leave is Remove for a copy that may come back.
func (x *Replicas) Leave(c *Replica, nowMS int64) {
	c.SetWake(nil)
	x.mu.Lock()
	defer x.mu.Unlock()
	x.remove(c)
	if c.leftMS = nowMS; c.over {
		c.leftMS = 0
	}
	x.left = append(x.left, c)
}

// Disown has all of them begin anew when they come back.
func (x *Replicas) Disown() {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, c := range slices.Concat(x.All(), x.left) {
		c.over, c.leftMS = true, 0
	}
}

// Return takes a copy in that comes back, with what it has not got of what it was told. nil: it has to begin anew.
func (x *Replicas) Return(id string, offset int64) (c *Replica, rest []byte) {
	x.mu.Lock()
	defer x.mu.Unlock()
	i, missing := slices.IndexFunc(x.left, func(c *Replica) bool { return c.ID == id && !c.over }), int64(-1)
	if i >= 0 {
		missing = x.left[i].told.Load() - offset
	}
	if missing < 0 || missing > int64(len(x.left[i].backlog)) {
		if i >= 0 {
			x.left[i].leftMS = 0 // Forget frees what waits for it
		}
		x.Refused.Add(1)
		return nil, nil
	}
	x.Partial.Add(1)
	c = x.left[i]
	x.left = slices.Delete(x.left, i, i+1)
	x.add(c)
	return c, c.backlog[len(c.backlog)-int(missing):]
}

// Forget forgets copies that did not come back.
func (x *Replicas) Forget(nowMS int64) {
	var gone []*Replica
	x.mu.Lock()
	x.left = slices.DeleteFunc(x.left, func(c *Replica) bool {
		if nowMS-c.leftMS <= leftForMS {
			return false
		}
		gone = append(gone, c)
		return true
	})
	x.mu.Unlock()
	for _, c := range gone {
		c.Feed.Close() // which may wait for who has keys locked, and he for x
	}
}

// offset is how long our history is: what the copy that was told most has heard.
func (x *Replicas) offset() int64 {
	most := x.reached
	for _, c := range x.All() {
		most = max(most, c.told.Load())
	}
	return most
}

// goOn has our history begin where that of another server ended.
func (x *Replicas) goOn(offset int64) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.reached = max(x.reached, offset)
}

// Offset is offset for anybody.
func (x *Replicas) Offset() int64 {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.offset()
}

// Say has all of them told something that is no change of a key, also those that may come back.
func (x *Replicas) Say(words ...string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, c := range slices.Concat(x.All(), x.left) {
		c.Feed.Say(words...)
		c.Wake()
	}
}

// Ask asks all how far they are, and returns the question's number. group has the last change that matters.
func (x *Replicas) Ask(group record.Group) uint64 {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.asked.Number++
	x.asked.Group = max(x.asked.Group, group) // another loop's may be later
	q := x.asked
	for _, c := range x.All() {
		c.Feed.Ask(&q)
		c.Wake()
	}
	return q.Number
}

// Have is how many have all changes before a question.
func (x *Replicas) Have(question uint64) (n int64) {
	for _, c := range x.All() {
		if c.answered.Load() >= question {
			n++
		}
	}
	return n
}

// HaveSynced is Have for changes that are on the replicas' disks.
func (x *Replicas) HaveSynced(question uint64) (n int64) {
	for _, c := range x.All() {
		if c.synced.Load() >= max(question, 1) {
			n++
		}
	}
	return n
}

// Good is how many have said in the last seconds that they follow.
func (x *Replicas) Good(nowMS, lagS int64) (n int64) {
	for _, c := range x.All() {
		if at := c.ackedMS.Load(); at != 0 && nowMS-at <= lagS*1000 {
			n++
		}
	}
	return n
}

func (x *Replicas) shown(nowMS int64) (list []shownReplica) {
	most := x.Offset()
	for _, c := range x.All() {
		state, lag, at := "online", int64(0), c.ackedMS.Load()
		if at == 0 {
			state = "send_bulk"
		} else {
			lag = max(0, nowMS-at) / 1000
		}
		list = append(list, shownReplica{c.Address, c.Port, state, c.shown(most), lag})
	}
	return list
}

// shown is how far a copy is in the common history: each is told of changes in words of its own.
func (c *Replica) shown(most int64) int64 {
	if c.ackedMS.Load() == 0 {
		return 0
	}
	return most - (c.told.Load() - c.acked.Load())
}
