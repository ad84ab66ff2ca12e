package replication

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/slab/effects/record"
)

// A Replica is a server that replicates from this one. The replica's session updates this struct; any goroutine may
// read it.
type Replica struct {
	ID            string // the replication ID; each replica has its own stream
	Address, Port string
	Feed          *Feed
	wake          atomic.Pointer[func()]

	sent    atomic.Int64 // the offset up to which the stream has been sent
	acked   atomic.Int64 // the offset that the replica has acknowledged
	ackedMS atomic.Int64 // the time of the last acknowledgement; 0: the replica is still reading the dump

	group atomic.Uint64 // the last group of changes in the stream

	ackRequest uint64      // the number of the last AckRequest that was sent
	answered   ackProgress // what the replica has received
	synced     ackProgress // what the replica has synced to its log
	backlog    []byte      // the most recent bytes that were sent
	leftMS     int64       // when its connection broke
	over       bool        // the replica needs a full resynchronization; guarded by Replicas.mu

	// These two track groups of changes in place of requests, from the offsets that a replica reports unasked.
	receivedGroups, syncedGroups ackProgress
}

// Wake makes the replica's current session check the Feed. Any goroutine may call it.
func (c *Replica) Wake() {
	if f := c.wake.Load(); f != nil {
		(*f)()
	}
}

// SetWake sets the function that wakes the replica's session. f is nil if there is no session.
func (c *Replica) SetWake(f func()) {
	if f == nil {
		c.wake.Store(nil)
	} else {
		c.wake.Store(&f)
	}
}

// RecordSent records that b has been sent. `backlog` is the minimum number of bytes to keep for resuming after a
// disconnect.
func (c *Replica) RecordSent(b []byte, backlog int) {
	c.group.Store(uint64(c.Feed.group)) // first, because Replicas.lead reads it last
	c.sent.Add(int64(len(b)))
	if c.backlog = append(c.backlog, b...); len(c.backlog) > 2*backlog {
		c.backlog = append(c.backlog[:0], c.backlog[len(c.backlog)-backlog:]...)
	}
	offset := c.sent.Load()
	if n := c.Feed.LastAckRequest(); n != c.ackRequest {
		c.ackRequest, offset = n, offset-int64(len(GetAckCommand))
		c.answered.expect(sentRequest{n, offset})
		c.synced.expect(sentRequest{n, offset})
	}
	c.receivedGroups.expect(sentRequest{uint64(c.Feed.covered), offset})
	c.syncedGroups.expect(sentRequest{uint64(c.Feed.covered), offset})
}

// Acknowledge records the offset that the replica has reported.
func (c *Replica) Acknowledge(offset, nowMS int64) {
	c.acked.Store(min(offset, c.sent.Load()))
	c.ackedMS.Store(nowMS)
	c.answered.advance(offset)
	c.receivedGroups.advance(offset)
}

// AcknowledgeSync records the offset up to which the replica has synced its append-only file.
func (c *Replica) AcknowledgeSync(offset int64) {
	c.synced.advance(offset)
	c.syncedGroups.advance(offset)
}

// Replicas is the set of this server's replicas.
type Replicas struct {
	mu      sync.Mutex
	list    atomic.Pointer[[]*Replica] // nil if there are no replicas
	reached int64                      // the highest offset of removed replicas; guarded by mu
	left    []*Replica                 // disconnected replicas that may resume; guarded by mu

	asked AckRequest // the latest request; guarded by mu

	Full, Partial, Refused atomic.Int64 // counts of full, partial and refused partial synchronizations
}

// All returns the replicas in order of arrival. The list is immutable.
func (x *Replicas) All() []*Replica {
	if p := x.list.Load(); p != nil {
		return *p
	}
	return nil
}

// Add registers a replica and returns the replication offset of its dump.
func (x *Replicas) Add(c *Replica) (offset int64) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.Full.Add(1)
	offset = x.offset()
	c.sent.Store(offset)
	if c.Port != "" && c.Port != "0" { // Sentinel cannot promote other clients, such as panda import
		c.Feed.lead = func() (int64, record.Group) { return x.lead(c) }
	}
	x.add(c)
	return offset
}

// add also sends the latest AckRequest to the new replica, because a WAIT may need its acknowledgement.
func (x *Replicas) add(c *Replica) {
	list := append(slices.Clone(x.All()), c)
	x.list.Store(&list)
	last := x.asked
	c.Feed.Ask(&last)
}

// Remove unregisters a replica.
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

// leftForMS is how long a disconnected replica may still resume.
const leftForMS = 60_000

// Leave is like Remove, for a replica that may resume later.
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

// ForceFullSync forces a full resynchronization of all replicas when they reconnect.
func (x *Replicas) ForceFullSync() {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, c := range slices.Concat(x.All(), x.left) {
		c.over, c.leftMS = true, 0
	}
}

// Return registers a reconnecting replica, and returns the bytes that it has missed. It returns nil if the
// replica needs a full resynchronization.
func (x *Replicas) Return(id string, offset int64) (c *Replica, rest []byte) {
	x.mu.Lock()
	defer x.mu.Unlock()
	i, missing := slices.IndexFunc(x.left, func(c *Replica) bool { return c.ID == id && !c.over }), int64(-1)
	if i >= 0 {
		missing = x.left[i].sent.Load() - offset
	}
	if missing < 0 || missing > int64(len(x.left[i].backlog)) {
		if i >= 0 {
			x.left[i].leftMS = 0 // lets Forget free its queue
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

// Forget drops the disconnected replicas that have not resumed in time.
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
		c.Feed.Close() // without x.mu: Close may wait for a loop that has locked keys and needs x.mu
	}
}

// offset returns the master's replication offset, which is the highest offset sent to any replica.
func (x *Replicas) offset() int64 {
	most := x.reached
	for _, c := range x.All() {
		most = max(most, c.sent.Load())
	}
	return most
}

// continueFrom continues the replication offset from where the former master's stream ended.
func (x *Replicas) continueFrom(offset int64) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.reached = max(x.reached, offset)
}

// Offset returns the master's replication offset. Any goroutine may call it.
func (x *Replicas) Offset() int64 {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.offset()
}

// QueueCommand queues a command for all replicas, including those that may resume. It is for commands that do not
// change a key.
func (x *Replicas) QueueCommand(words ...string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, c := range slices.Concat(x.All(), x.left) {
		c.Feed.QueueCommand(words...)
		c.Wake()
	}
}

// Ask requests an acknowledgement from all replicas and returns the request's number. `group` is the group of effects
// with the last change that must be acknowledged.
func (x *Replicas) Ask(group record.Group) uint64 {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.asked.Number++
	x.asked.Group = max(x.asked.Group, group) // another loop may have passed a later group
	q := x.asked
	for _, c := range x.All() {
		c.Feed.Ask(&q)
		c.Wake()
	}
	return q.Number
}

// Have returns how many replicas have acknowledged the given request, and so have all changes before it.
func (x *Replicas) Have(ackRequest uint64) (n int64) {
	for _, c := range x.All() {
		if c.answered.last.Load() >= ackRequest {
			n++
		}
	}
	return n
}

// HaveSynced is like Have, but counts only replicas that have the changes on disk.
func (x *Replicas) HaveSynced(ackRequest uint64) (n int64) {
	for _, c := range x.All() {
		if c.synced.last.Load() >= max(ackRequest, 1) {
			n++
		}
	}
	return n
}

// HaveGroup returns how many replicas have acknowledged all changes up to a group, and how many have them on disk.
func (x *Replicas) HaveGroup(group record.Group) (received, synced int64) {
	for _, c := range x.All() {
		if c.ackedMS.Load() != 0 && c.receivedGroups.last.Load() >= uint64(group) {
			received++
		}
		if c.syncedGroups.last.Load() >= uint64(max(group, 1)) {
			synced++
		}
	}
	return received, synced
}

// Good returns how many replicas have sent an acknowledgement in the last lagS seconds.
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

// The method `shown` returns the replica's offset for display: the master's offset, which is the argument, minus the
// replica's lag.
// Each replica has its own stream, and the padding does not make them exactly equal in length.
func (c *Replica) shown(most int64) int64 {
	if c.ackedMS.Load() == 0 {
		return 0
	}
	return most - (c.sent.Load() - c.acked.Load())
}
